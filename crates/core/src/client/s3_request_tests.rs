#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::s3::checksum::ChecksumAlgorithm;

#[test]
fn names_and_parameters_are_encoded_and_sorted() {
    let request = S3Request::new("GET", "b", "a b/ä?").with("versions", "").with("key-marker", "x y/+");
    let OutgoingRequest { path, query, .. } = request.with_optional("versionId", "").encode();
    assert_eq!((&*path, &*query), ("/b/a%20b/%C3%A4%3F", "key-marker=x%20y%2F%2B&versions="));
    assert_eq!(S3Request::new("GET", "", "minio/admin/v3/info").encode().path, "/minio/admin/v3/info");
    assert_eq!(S3Request::new("GET", "", "").encode().path, "/");
}

#[test]
fn the_list_of_parts_has_their_checksums() {
    let checksum = Checksum::from_base64(ChecksumAlgorithm::Crc32, "AQIDBA==");
    let parts = [UploadedPart { checksum, ..UploadedPart::new(1, "\"a\"") }, UploadedPart::new(2, "b")];
    let OutgoingBody::Bytes(list) = S3Request::complete_upload("b", "k", "id", &parts).body else { panic!() };
    let list = crate::s3::xml::read::parse(&list).unwrap();
    let listed: Vec<_> =
        list.all("Part").map(|part| (part.text_of("ETag"), part.text_of("ChecksumCRC32"))).collect();
    assert_eq!(listed, [(Some("\"a\""), Some("AQIDBA==")), (Some("\"b\""), None)]);
}
