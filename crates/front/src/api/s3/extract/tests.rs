#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::gateway::query::Query;
use crate::gateway::read_marks::ReadMarks;

/// Creates a request with this query and these headers.
pub(super) fn request<'a>(query: &'a str, headers: &[(&'a str, &'a str)]) -> Request<'a> {
    Request {
        method: "GET",
        path: "/bkt/k",
        raw_query: query,
        query: Query::parse(query).unwrap(),
        headers: headers.iter().map(|(name, value)| (*name, value.as_bytes())).collect(),
        hoisted: Vec::new(),
        read: ReadMarks::default(),
    }
}

/// Target of all requests in these tests.
pub(super) fn target() -> Target {
    Target { bucket: Some(BucketName::new("bkt").unwrap()), key: Some(ObjectKey::new("k").unwrap()) }
}

#[test]
fn version_ids_are_validated() {
    for query in ["versionId=abc", "versionId="] {
        assert_eq!(
            name_of(&request(query, &[]), &target()).unwrap_err().code,
            ErrorCode::InvalidArgument,
            "{query}"
        );
    }
    assert_eq!(name_of(&request("versionId=null", &[]), &target()).unwrap().version, Some(VersionId::NULL));
    assert_eq!(name_of(&request("", &[]), &target()).unwrap().version, None);
}

#[test]
fn checksum_algorithms_are_case_insensitive() {
    let named =
        |name| algorithm(&request("", &[("x-amz-checksum-algorithm", name)]), "x-amz-checksum-algorithm");
    assert_eq!(named("crc32c").unwrap(), Some(ChecksumAlgorithm::Crc32c));
    assert_eq!(named("MD6").unwrap_err().code, ErrorCode::InvalidRequest);
}
