#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::auth::canonical;
use crate::auth::canonical::SignedFields;
use crate::auth::canonical::ValueOrder;
use crate::auth::fixture::OneKey;
use crate::auth::fixture::Request;
use crate::auth::fixture::at;
use crate::auth::fixture::lenient;
use crate::auth::fixture::root;
use crate::auth::fixture::secret;
use crate::auth::signing_key::Scope;
use crate::auth::signing_key::SigningKey;
use crate::auth::signing_key::signature_text;

const TIME: &str = "20130524T000000Z";
const BODY: &[u8] = b"Action=ListUsers&Version=2010-05-08";

/// Signs a request like botocore: the signature covers the digest of the body, but no header contains it.
fn call(service: &str) -> Request {
    let request = Request::new("POST", "/", "", &[("host", "h"), ("x-amz-date", TIME)]);
    let scope = Scope { date: &TIME[..8], region: "us-east-1", service };
    let payload = hex::encode(Sha256::digest(BODY));
    let signed_fields = SignedFields {
        headers: &["host", "x-amz-date"],
        payload: &payload,
        accept_encoding: None,
        value_order: ValueOrder::Sorted,
    };
    let message = request.with_head(|head| {
        canonical::string_to_sign(TIME, &scope.text(), &canonical::request(head, &signed_fields))
    });
    let signature = SigningKey::derive(&secret(), &scope).sign(&message);
    let access_key = crate::auth::fixture::ACCESS_KEY;
    let authorization = format!(
        "AWS4-HMAC-SHA256 Credential={access_key}/{}, SignedHeaders=host;x-amz-date, Signature={}",
        scope.text(),
        signature_text(&signature)
    );
    request.with("authorization", &authorization)
}

fn identity(request: &Request, body: &[u8]) -> Result<Identity, ErrorCode> {
    let result = request.with_head(|head| lenient().authenticate_call(head, body, &OneKey, at(TIME)));
    result.map_err(|error| error.code)
}

#[test]
fn a_signature_covers_service_and_body() {
    assert_eq!(identity(&call("iam"), BODY), Ok(root()));
    assert_eq!(identity(&call("sts"), BODY), Ok(root()));
    assert_eq!(identity(&call("s3"), BODY), Err(ErrorCode::AuthorizationHeaderMalformed));
    assert_eq!(identity(&call("iam"), b"Action=DeleteUser"), Err(ErrorCode::SignatureDoesNotMatch));
    let declared = call("iam").with("x-amz-content-sha256", "UNSIGNED-PAYLOAD");
    assert_eq!(identity(&declared, BODY), Err(ErrorCode::XAmzContentSHA256Mismatch));
    assert_eq!(identity(&call("iam").without("authorization"), BODY), Ok(Identity::Anonymous));
}

#[test]
fn a_signature_for_iam_is_not_valid_for_s3() {
    let request = call("iam").with("x-amz-content-sha256", "UNSIGNED-PAYLOAD");
    assert_eq!(request.refusal(at(TIME)).code, ErrorCode::AuthorizationHeaderMalformed);
}

/// Signs a request in its query, like aws-iam-authenticator: with a further header, for a minute.
fn presigned(service: &str, action: &str) -> Request {
    let scope = Scope { date: &TIME[..8], region: "us-east-1", service };
    let credential = format!("{}/{}", crate::auth::fixture::ACCESS_KEY, scope.text()).replace('/', "%2F");
    let query = format!(
        "Action={action}&X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential={credential}&X-Amz-Date={TIME}\
         &X-Amz-Expires=60&X-Amz-SignedHeaders=host%3Bx-k8s-aws-id"
    );
    let headers = [("host", "h"), ("x-k8s-aws-id", "cluster")];
    let payload = hex::encode(Sha256::digest(b""));
    let signed_fields = SignedFields {
        headers: &["host", "x-k8s-aws-id"],
        payload: &payload,
        accept_encoding: None,
        value_order: ValueOrder::Sorted,
    };
    let message = Request::new("GET", "/", &query, &headers).with_head(|head| {
        canonical::string_to_sign(TIME, &scope.text(), &canonical::request(head, &signed_fields))
    });
    let signature = SigningKey::derive(&secret(), &scope).sign(&message);
    let query = format!("{query}&X-Amz-Signature={}", signature_text(&signature));
    Request::new("GET", "/", &query, &headers)
}

#[test]
fn a_presigned_call_is_valid_for_a_quarter_of_an_hour() {
    let call = presigned("sts", "GetCallerIdentity");
    let at_time = |request: &Request, body: &[u8], time| {
        let result = request.with_head(|head| lenient().authenticate_call(head, body, &OneKey, at(time)));
        result.map_err(|error| error.code)
    };
    assert_eq!(at_time(&call, b"", TIME), Ok(root()));
    assert_eq!(at_time(&call, b"", "20130524T001500Z"), Ok(root()));
    assert_eq!(at_time(&call, b"", "20130524T001501Z"), Err(ErrorCode::AccessDenied));
    assert_eq!(at_time(&call, BODY, TIME), Err(ErrorCode::SignatureDoesNotMatch));
    let other_cluster = call.without("x-k8s-aws-id").with("x-k8s-aws-id", "other");
    assert_eq!(at_time(&other_cluster, b"", TIME), Err(ErrorCode::SignatureDoesNotMatch));
    let for_s3 = presigned("s3", "GetCallerIdentity");
    assert_eq!(at_time(&for_s3, b"", TIME), Err(ErrorCode::AuthorizationQueryParametersError));
}
