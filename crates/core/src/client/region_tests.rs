#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::client::BufferedResponse;

/// Returns the route after a response. This sends no request.
fn route(host: &str, status: u16, (name, value): (&str, &str), body: &str) -> Option<(String, String)> {
    let headers = vec![(name.to_owned(), value.to_owned())];
    let reply = ErrorReply::new(BufferedResponse { status, headers, body: body.to_owned().into() });
    let tried = BucketRoute { endpoint: format!("https://{host}"), region: "us-east-1".to_owned() };
    let BucketRoute { endpoint, region } = Relocation::of(&reply)?.route(&tried)?;
    Some((endpoint.strip_prefix("https://").unwrap().to_owned(), region))
}

#[test]
fn only_the_endpoints_of_known_providers_change() {
    for (host, region, expected) in [
        ("s3.amazonaws.com", "eu-west-1", "s3.eu-west-1.amazonaws.com"),
        ("S3.us-east-1.amazonaws.com:443", "ap-southeast-2", "s3.ap-southeast-2.amazonaws.com"),
        ("s3-us-west-2.amazonaws.com", "eu-west-1", "s3.eu-west-1.amazonaws.com"),
        ("s3.dualstack.us-east-1.amazonaws.com", "eu-west-1", "s3.dualstack.eu-west-1.amazonaws.com"),
        ("s3-fips.us-gov-east-1.amazonaws.com", "us-gov-west-1", "s3-fips.us-gov-west-1.amazonaws.com"),
        ("s3.cn-north-1.amazonaws.com.cn", "cn-northwest-1", "s3.cn-northwest-1.amazonaws.com.cn"),
        ("s3.wasabisys.com", "eu-central-1", "s3.eu-central-1.wasabisys.com"),
        ("s3.amazonaws.com", "s3", ""),
        ("s3.amazonaws.com", "s3-eu-west-1", ""),
        ("s3.us-east-1.example.com", "eu-west-1", ""),
        ("s3.amazonaws.com.example.com", "eu-west-1", ""),
        ("bucket.vpce-1a.s3.us-east-1.vpce.amazonaws.com", "eu-west-1", ""),
    ] {
        let expected = if expected.is_empty() { host } else { expected };
        let found = route(host, 301, ("x-amz-bucket-region", region), "");
        assert_eq!(found, Some((expected.to_owned(), region.to_owned())));
    }
}

#[test]
fn a_host_in_a_response_only_tells_the_region() {
    let expected = Some(("s3.eu-west-1.amazonaws.com".to_owned(), "eu-west-1".to_owned()));
    let location = ("location", "http://other.s3-eu-west-1.amazonaws.com/key");
    assert_eq!(route("s3.amazonaws.com", 307, location, ""), expected);
    let body = "<Error><Endpoint>other.s3.eu-west-1.amazonaws.com</Endpoint></Error>";
    assert_eq!(route("s3.amazonaws.com", 301, ("", ""), body), expected);
    assert_eq!(route("s3.amazonaws.com", 307, ("location", "https://s3.eu-west-1.example.com/"), ""), None);
    assert_eq!(route("s3.amazonaws.com", 301, ("x-amz-bucket-region", "example.com/eu-west-1"), ""), None);
    let other = "<Error><Code>InvalidArgument</Code></Error>";
    assert_eq!(route("s3.amazonaws.com", 400, ("x-amz-bucket-region", "eu-west-1"), other), None);
}
