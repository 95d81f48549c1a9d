#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::api::s3::extract::tests::request;

fn read(headers: &[(&str, &str)]) -> Result<Option<RequestedAcl>, ErrorCode> {
    acl(&request("", headers)).map_err(|error| error.code)
}

#[test]
fn an_acl_is_canned_or_has_grants() {
    assert_eq!(read(&[]), Ok(None));
    assert_eq!(read(&[("x-amz-acl", "public-read")]), Ok(Some(RequestedAcl::Canned(CannedAcl::PublicRead))));
    let grants = [("x-amz-grant-write", "id=a"), ("x-amz-grant-read", "id=a, id=b")];
    let id = |id: &str| RequestedGrantee::Id(id.to_owned());
    let expected =
        vec![(id("a"), Permission::Read), (id("b"), Permission::Read), (id("a"), Permission::Write)];
    assert_eq!(read(&grants), Ok(Some(RequestedAcl::Grants(expected))));
    for (headers, code) in [
        (&[("x-amz-acl", "open")][..], ErrorCode::InvalidArgument),
        (&[("x-amz-acl", "")], ErrorCode::InvalidArgument),
        (&[("x-amz-acl", "aws-exec-read")], ErrorCode::NotImplemented),
        (&[("x-amz-acl", "private"), ("x-amz-grant-read", "id=a")], ErrorCode::InvalidRequest),
        (&[("x-amz-grant-read", "a")], ErrorCode::InvalidArgument),
        // A policy condition would check only one of the two values.
        (&[("x-amz-grant-read", "id=a"), ("x-amz-grant-read", "id=b")], ErrorCode::InvalidArgument),
    ] {
        assert_eq!(read(headers), Err(code), "{headers:?}");
    }
}

#[test]
fn an_acl_comes_from_headers_or_the_document() {
    let document =
        b"<AccessControlPolicy><Owner><ID>me</ID></Owner><AccessControlList/></AccessControlPolicy>";
    let canned = [("x-amz-acl", "private")];
    let of = |headers: &[(&'static str, &'static str)], document: &[u8]| {
        new_acl(&request("", headers), document).map_err(|error| error.code)
    };
    assert_eq!(of(&canned, b"").unwrap().acl, RequestedAcl::Canned(CannedAcl::Private));
    let acl = of(&[], document).unwrap();
    assert_eq!((acl.owner.as_deref(), acl.acl), (Some("me"), RequestedAcl::Grants(Vec::new())));
    assert_eq!(of(&canned, document).unwrap_err(), ErrorCode::UnexpectedContent);
    assert_eq!(of(&[], b"").unwrap_err(), ErrorCode::MissingSecurityHeader);
    assert_eq!(of(&[], b"<x/>").unwrap_err(), ErrorCode::MalformedACLError);
}

#[test]
fn objects_and_buckets_have_different_tag_limits() {
    let tags = |count: usize| {
        let tag = |number: usize| format!("<Tag><Key>{number}</Key><Value/></Tag>");
        format!("<Tagging><TagSet>{}</TagSet></Tagging>", (0..count).map(tag).collect::<String>())
    };
    assert_eq!(new_tags(tags(10).as_bytes(), tagging::OBJECT_TAGS_MAX).unwrap().len(), 10);
    let error = new_tags(tags(11).as_bytes(), tagging::OBJECT_TAGS_MAX).unwrap_err();
    assert_eq!(error.code, ErrorCode::InvalidTag);
    assert_eq!(new_tags(tags(50).as_bytes(), tagging::BUCKET_TAGS_MAX).unwrap().len(), 50);
    assert_eq!(new_tags(b"<Tagging><Tag/></Tagging>", 10).unwrap_err().code, ErrorCode::MalformedXML);
}
