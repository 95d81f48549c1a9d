#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::auth::Settings;
use crate::auth::Verifier;
use crate::auth::fixture::OneKey;
use crate::auth::fixture::extra;
use crate::auth::fixture::lenient;

fn verifier() -> Verifier {
    let domains = vec!["s3.us-west-1.amazonaws.com".to_owned()];
    Verifier::new(Settings { version2: Version2Requests::All, domains, ..Settings::default() })
}

fn now() -> Timestamp {
    date::parse_http("Tue, 27 Mar 2007 19:36:42 GMT").unwrap()
}

type Headers<'a> = Vec<(&'a str, &'a [u8])>;

fn check(
    verifier: &Verifier,
    (method, path, query): (&str, &str, &str),
    headers: &Headers<'_>,
    now: Timestamp,
) -> Result<(), AuthError> {
    let head = RequestHead { method, path, query, headers };
    verifier.authenticate(&head, &OneKey, now).map(drop)
}

/// Examples of the AWS documentation. Their secret key is the same as in the examples of version 4.
#[test]
fn the_examples_of_the_documentation_are_accepted() {
    let host: (&str, &[u8]) = ("host", b"awsexamplebucket1.s3.us-west-1.amazonaws.com");
    let date = |text: &'static str| -> (&str, &[u8]) { ("date", text.as_bytes()) };
    let by = |signature: &'static str| -> (&str, &[u8]) { ("authorization", signature.as_bytes()) };
    let get = vec![
        host,
        date("Tue, 27 Mar 2007 19:36:42 +0000"),
        by("AWS AKIAIOSFODNN7EXAMPLE:qgk2+6Sv9/oM7G3qLEjTH1a1l1g="),
    ];
    check(&verifier(), ("GET", "/photos/puppy.jpg", ""), &get, now()).unwrap();
    let put = vec![
        ("content-type", &b"image/jpeg"[..]),
        ("content-length", b"94328"),
        host,
        date("Tue, 27 Mar 2007 21:15:45 +0000"),
        by("AWS AKIAIOSFODNN7EXAMPLE:iqRzw+ileNPu1fhspnRs8nOjjIA="),
    ];
    let later = date::parse_http("Tue, 27 Mar 2007 21:15:45 GMT").unwrap();
    check(&verifier(), ("PUT", "/photos/puppy.jpg", ""), &put, later).unwrap();
    let acl = vec![
        ("host", &b"johnsmith.s3.us-west-1.amazonaws.com"[..]),
        date("Tue, 27 Mar 2007 19:44:46 +0000"),
        by("AWS AKIAIOSFODNN7EXAMPLE:c2WLPFtWHVgbEmeEG93a4cG37dM="),
    ];
    check(&verifier(), ("GET", "/", "acl"), &acl, now()).unwrap();
}

#[test]
fn a_modified_request_is_rejected() {
    let headers: Headers<'_> = vec![
        ("host", b"awsexamplebucket1.s3.us-west-1.amazonaws.com"),
        ("date", b"Tue, 27 Mar 2007 19:36:42 +0000"),
        ("authorization", b"AWS AKIAIOSFODNN7EXAMPLE:qgk2+6Sv9/oM7G3qLEjTH1a1l1g="),
    ];
    let code = |line, headers: &Headers<'_>, now| check(&verifier(), line, headers, now).unwrap_err().code;
    let line = ("GET", "/photos/puppy.jpg", "");
    for changed in [("PUT", line.1, ""), ("GET", "/photos/other", ""), ("GET", line.1, "versionId=1")] {
        assert_eq!(code(changed, &headers, now()), ErrorCode::SignatureDoesNotMatch, "{changed:?}");
    }
    // Parameters that the signature does not cover must not change the effect of a request.
    let unsigned = check(&verifier(), ("GET", line.1, "attributes"), &headers, now()).unwrap_err();
    assert_eq!(
        (unsigned.code, extra(&unsigned, "HeadersNotSigned")),
        (ErrorCode::AccessDenied, "attributes")
    );
    let mut added = headers.clone();
    added.push(("x-amz-acl", b"public-read"));
    assert_eq!(code(line, &added, now()), ErrorCode::SignatureDoesNotMatch);
    *added.last_mut().unwrap() = ("x-holdall-original", b"0 0 -");
    assert_eq!(code(line, &added, now()), ErrorCode::AccessDenied, "this version cannot sign it");
    let mut elsewhere = headers.clone();
    elsewhere[0].1 = b"other.s3.us-west-1.amazonaws.com";
    assert_eq!(code(line, &elsewhere, now()), ErrorCode::SignatureDoesNotMatch);
    assert_eq!(
        code(line, &headers, now().plus(std::time::Duration::from_secs(1000))),
        ErrorCode::RequestTimeTooSkewed
    );
    let refused = check(&lenient(), line, &headers, now()).unwrap_err();
    assert_eq!(refused.code, ErrorCode::InvalidRequest, "unless the operator allows it");
}

/// Example of the AWS documentation
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/RESTAuthentication.html#RESTAuthenticationQueryStringAuth>).
#[test]
fn a_signed_url_is_valid_until_it_expires() {
    let query =
        "AWSAccessKeyId=AKIAIOSFODNN7EXAMPLE&Signature=NpgCjnDzrM%2BWFzoENXmpNDUsSn8%3D&Expires=1175139620";
    let headers: Headers<'_> = vec![("host", b"johnsmith.s3.us-west-1.amazonaws.com")];
    let at = |seconds| {
        check(&verifier(), ("GET", "/photos/puppy.jpg", query), &headers, Timestamp::from_secs(seconds))
    };
    at(1_175_139_620).unwrap();
    assert_eq!(at(1_175_139_621).unwrap_err().code, ErrorCode::AccessDenied);
}

/// botocore signs upload URLs this way: the URL repeats the value of the header.
#[test]
fn a_signed_url_can_contain_the_content_type() {
    let sign = |content_type: &str| {
        let message = format!("PUT\n\n{content_type}\n1175139620\n/johnsmith/photos/puppy.jpg");
        let mut hmac = Hmac::<Sha1>::new_from_slice(b"wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY").unwrap();
        hmac.update(message.as_bytes());
        let signature = BASE64.encode(hmac.finalize().into_bytes());
        format!(
            "AWSAccessKeyId=AKIAIOSFODNN7EXAMPLE&Signature={}&content-type=text%2Fplain&Expires=1175139620",
            signature.replace('+', "%2B").replace('=', "%3D")
        )
    };
    let host: (&str, &[u8]) = ("host", b"johnsmith.s3.us-west-1.amazonaws.com");
    let put = |query: &str, headers: &Headers<'_>| {
        check(&verifier(), ("PUT", "/photos/puppy.jpg", query), headers, Timestamp::from_secs(1_175_139_620))
    };
    put(&sign("text/plain"), &vec![host, ("content-type", b"text/plain")]).unwrap();
    for others in [vec![host], vec![host, ("content-type", b"text/html")]] {
        assert_eq!(put(&sign("text/plain"), &others).unwrap_err().code, ErrorCode::SignatureDoesNotMatch);
    }
}

#[test]
fn a_final_slash_is_optional_for_a_bucket_but_not_for_a_key() {
    let get = |signed: &str, host: &str, path| {
        let mut hmac = Hmac::<Sha1>::new_from_slice(b"wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY").unwrap();
        hmac.update(format!("GET\n\n\n1175139620\n{signed}").as_bytes());
        let signature = BASE64.encode(hmac.finalize().into_bytes()).replace('+', "%2B");
        let query = format!("AWSAccessKeyId=AKIAIOSFODNN7EXAMPLE&Signature={signature}&Expires=1175139620");
        check(&verifier(), ("GET", path, &query), &vec![("host", host.as_bytes())], now())
    };
    get("/johnsmith/", "s3.us-west-1.amazonaws.com", "/johnsmith").unwrap();
    let key = |path| get("/johnsmith/photos/", "johnsmith.s3.us-west-1.amazonaws.com", path);
    key("/photos/").unwrap();
    assert_eq!(key("/photos").unwrap_err().code, ErrorCode::SignatureDoesNotMatch);
}

#[test]
fn the_setting_decides_which_requests_are_accepted() {
    let url =
        "AWSAccessKeyId=AKIAIOSFODNN7EXAMPLE&Signature=NpgCjnDzrM%2BWFzoENXmpNDUsSn8%3D&Expires=1175139620";
    let host: (&str, &[u8]) = ("host", b"johnsmith.s3.us-west-1.amazonaws.com");
    let signed: Headers<'_> = vec![
        ("host", b"awsexamplebucket1.s3.us-west-1.amazonaws.com"),
        ("date", b"Tue, 27 Mar 2007 19:36:42 +0000"),
        ("authorization", b"AWS AKIAIOSFODNN7EXAMPLE:qgk2+6Sv9/oM7G3qLEjTH1a1l1g="),
    ];
    for (version2, accepts_url, accepts_headers) in [
        (Version2Requests::None, false, false),
        (Version2Requests::PresignedUrls, true, false),
        (Version2Requests::All, true, true),
    ] {
        let domains = vec!["s3.us-west-1.amazonaws.com".to_owned()];
        let verifier = Verifier::new(Settings { version2, domains, ..Settings::default() });
        let by_url = check(&verifier, ("GET", "/photos/puppy.jpg", url), &vec![host], now());
        let by_headers = check(&verifier, ("GET", "/photos/puppy.jpg", ""), &signed, now());
        assert_eq!((by_url.is_ok(), by_headers.is_ok()), (accepts_url, accepts_headers), "{version2:?}");
        for refused in [by_url, by_headers].into_iter().filter_map(Result::err) {
            assert_eq!(refused.code, ErrorCode::InvalidRequest, "{version2:?}");
        }
    }
}
