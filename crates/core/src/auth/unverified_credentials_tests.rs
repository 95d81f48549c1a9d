#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::auth::fixture::ACCESS_KEY;
use crate::auth::fixture::Request;
use crate::auth::fixture::at;
use crate::auth::sign::SignedPayload;

const DAY: &str = "20130524T000000Z";

fn claimed(request: &Request) -> Option<(String, Option<String>)> {
    request.with_head(|head| {
        UnverifiedCredentials::of(head)
            .map(|claimed| (claimed.access_key.into_owned(), claimed.token.map(Cow::into_owned)))
    })
}

#[test]
fn headers_contain_access_key_and_token() {
    let request = Request::new("GET", "/b/k", "", &[("host", "h")]);
    assert_eq!(claimed(&request), None);
    let signed = request.clone().signed(SignedPayload::Unsigned, at(DAY));
    assert_eq!(claimed(&signed), Some((ACCESS_KEY.to_owned(), None)));
    let with_token = signed.with("x-amz-security-token", "token");
    assert_eq!(claimed(&with_token), Some((ACCESS_KEY.to_owned(), Some("token".to_owned()))));
}

#[test]
fn the_parts_of_a_header_can_have_any_order() {
    let credential = "Credential=a/b/20130524/us-east-1/s3/aws4_request";
    for parts in [
        format!("{credential}, SignedHeaders=host, Signature=0"),
        format!("Signature=0,SignedHeaders=host,{credential}"),
    ] {
        let request = Request::new("GET", "/b/k", "", &[("host", "h")]);
        let request = request.with("authorization", &format!("AWS4-HMAC-SHA256 {parts}"));
        assert_eq!(claimed(&request), Some(("a/b".to_owned(), None)), "{parts}");
    }
}

#[test]
fn a_query_contains_access_key_and_token() {
    let query =
        "X-Amz-Credential=a%2Fb%2F20130524%2Fus-east-1%2Fs3%2Faws4_request&X-Amz-Security-Token=t%2Bu";
    let request = Request::new("GET", "/b/k", query, &[("host", "h")]);
    assert_eq!(claimed(&request), Some(("a/b".to_owned(), Some("t+u".to_owned()))));
    assert_eq!(claimed(&Request::new("GET", "/b/k", "X-Amz-Credential=a", &[("host", "h")])), None);
}
