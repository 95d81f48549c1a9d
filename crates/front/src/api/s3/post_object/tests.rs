#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::s3::etag::ETag;
use crate::s3::name::BucketName;

fn form(fields: &[(&str, &str)]) -> PostForm {
    let fields = fields.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    PostForm { fields, filename: "photo.jpg".to_owned() }
}

fn post_reply() -> PostReply {
    let (bucket, key) = ("bkt".to_owned(), "a b/é".to_owned());
    PostReply { location: "http://h/bkt/a%20b%2F%C3%A9".to_owned(), bucket, key }
}

fn output() -> put::Output {
    put::Output {
        etag: ETag::plain([0; 16]),
        checksum: None,
        size: 0,
        version: None,
        expiration: None,
        encryption: None,
    }
}

fn header(reply: &Reply, name: &str) -> Option<String> {
    reply.headers.get(name).map(|value| value.to_str().unwrap().to_owned())
}

#[test]
fn the_file_name_is_expanded_except_in_signature_fields() {
    let mut form =
        form(&[("key", "u/${filename}"), ("policy", "${filename}"), ("x-amz-meta-n", "${filename}!")]);
    expand_filename(&mut form).unwrap();
    assert_eq!(form.get("key"), Some("u/photo.jpg"));
    assert_eq!(form.get("policy"), Some("${filename}"));
    assert_eq!(form.get("x-amz-meta-n"), Some("photo.jpg!"));
}

#[test]
fn a_form_must_contain_a_key() {
    assert_eq!(key(&form(&[("key", "k")])).unwrap().as_str(), "k");
    for fields in [&[("key", "")][..], &[("name", "k")]] {
        assert_eq!(key(&form(fields)).unwrap_err().code, ErrorCode::InvalidArgument);
    }
    let long = "k".repeat(1025);
    assert_eq!(key(&form(&[("key", &long)])).unwrap_err().code, ErrorCode::KeyTooLongError);
}

#[test]
fn fields_contain_expected_digests() {
    let expected = expected_digests(&form(&[
        ("content-md5", "1B2M2Y8AsgTpgAmY7PhCfg=="),
        ("x-amz-checksum-crc32", "AAAAAA=="),
    ]));
    let expected = expected.unwrap();
    assert!(expected.md5.is_some() && expected.algorithm == Some(ChecksumAlgorithm::Crc32));
    let md5 = expected_digests(&form(&[("x-amz-checksum-md5", "1B2M2Y8AsgTpgAmY7PhCfg==")])).unwrap();
    assert!(md5.md5.is_none() && md5.algorithm == Some(ChecksumAlgorithm::Md5));
    assert_eq!(expected_digests(&form(&[("content-md5", "x")])).unwrap_err().code, ErrorCode::InvalidDigest);
    let several = form(&[("x-amz-checksum-crc32", "AAAAAA=="), ("x-amz-checksum-crc32c", "AAAAAA==")]);
    assert_eq!(expected_digests(&several).unwrap_err().code, ErrorCode::InvalidRequest);
}

#[test]
fn fields_select_the_reply() {
    for (fields, status) in [
        (&[][..], 204),
        (&[("success_action_status", "200")][..], 200),
        (&[("success_action_status", "201")], 201),
        (&[("success_action_status", "404")], 204),
        (&[("success_action_redirect", "http://h/done"), ("success_action_status", "201")], 303),
        (&[("redirect", "https://h/done?a=b")], 303),
        (&[("success_action_redirect", "javascript:alert(1)")], 204),
        (&[("success_action_redirect", "http://h/\r\nx: y")], 204),
    ] {
        let reply = post_reply().reply(&form(fields), &output());
        assert_eq!(reply.status.as_u16(), status, "{fields:?}");
        assert_eq!(header(&reply, "etag").as_deref(), Some("\"00000000000000000000000000000000\""));
        assert!(header(&reply, "location").is_some());
    }
    let reply = post_reply().reply(&form(&[("redirect", "https://h/done?a=b")]), &output());
    assert_eq!(
        header(&reply, "location").as_deref(),
        Some("https://h/done?a=b&bucket=bkt&key=a%20b%2F%C3%A9&etag=%2200000000000000000000000000000000%22")
    );
}

#[test]
fn the_location_is_the_url_of_the_object() {
    let input = put::Input {
        bucket: BucketName::new("bkt").unwrap(),
        key: ObjectKey::new("a b").unwrap(),
        attributes: attributes::attributes(&form(&[])).unwrap(),
        conditions: WriteConditions::default(),
        algorithm: None,
    };
    assert_eq!(PostReply::new("https://h:9000/bkt/", &input).location, "https://h:9000/bkt/a%20b");
}

#[test]
fn conditions_read_the_client_from_headers_and_the_object_from_fields() {
    use policy::RequestValues as _;

    let headers = vec![("referer", &b"https://real.example/"[..]), ("x-amz-storage-class", b"GLACIER")];
    let request = Request::parse("POST", "/bkt", "", headers).unwrap();
    let forged =
        ["referer", "user-agent", "if-none-match", "x-amz-content-sha256"].map(|name| (name, "forged"));
    let form = form(&[&forged[..], &[("acl", "private")]].concat());
    let values = FormValues { form: &form, request: &request };
    assert_eq!(values.header("referer").as_deref(), Some("https://real.example/"));
    assert_eq!(values.header("x-amz-acl").as_deref(), Some("private"));
    for name in ["user-agent", "if-none-match", "x-amz-content-sha256", "x-amz-storage-class"] {
        assert_eq!(values.header(name), None, "{name}");
    }
}
