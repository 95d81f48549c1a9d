#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::auth::Secret;
use crate::auth::sign::Credentials;
use crate::ops::object::ObjectRef;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::sys::clock::SystemClock;

fn transport(endpoint: &str) -> OldServerTransport {
    let (access_key, secret) = ("old".to_owned(), Secret::new("secret".to_owned()));
    let credentials = Credentials { access_key, secret, region: "us-east-1".to_owned() };
    let connection = S3Endpoint { endpoint: endpoint.to_owned(), credentials };
    OldServerTransport::new(connection, Arc::new(SystemClock))
}

#[test]
fn requests_name_the_object_its_version_and_the_part() {
    let object = ObjectRef {
        bucket: BucketName::new("photos").unwrap(),
        key: ObjectKey::new("a b/ü+%").unwrap(),
        version: Some("null".parse().unwrap()),
    };
    let parameter = Some(("partNumber", "3".to_owned()));
    let request = OldServerRequest { method: "GET", object: Some(&object), parameter, headers: Vec::new() };
    let sent = transport("http://old").request(&request);
    assert_eq!(
        (sent.path.as_str(), sent.query.as_str()),
        ("/photos/a%20b/%C3%BC%2B%25", "partNumber=3&versionId=null")
    );
    assert_eq!(sent.headers, [(READ_THROUGH_HEADER.to_owned(), b"forwarded".to_vec())]);
}

#[test]
fn keys_of_clients_need_https() {
    let name = "x-amz-server-side-encryption-customer-key";
    for (endpoint, is_sent) in [("https://old", true), ("http://old", false)] {
        let headers = vec![(name, "key".to_owned()), ("range", "bytes=1-2".to_owned())];
        let request = OldServerRequest { method: "GET", object: None, parameter: None, headers };
        let sent = transport(endpoint).request(&request);
        assert_eq!(sent.headers.iter().any(|(sent, _)| sent == name), is_sent, "{endpoint}");
        assert!(sent.headers.contains(&("range".to_owned(), b"bytes=1-2".to_vec())));
    }
}
