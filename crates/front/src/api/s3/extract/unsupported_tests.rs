#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::super::tests::request;
use super::*;
use crate::s3::error_code::ErrorCode;

fn refusal(name: &str, operation: Operation) -> Option<ErrorCode> {
    let request = Request { method: "PUT", ..request("versionId=null", &[(name, "5")]) };
    refuse_unsupported(&request, operation).err().map(|error| error.code)
}

#[test]
fn headers_of_missing_features_are_refused() {
    for name in REFUSED.iter().chain([&"x-minio-source-replication-request"]) {
        assert_eq!(refusal(name, Operation::PutObject), Some(ErrorCode::NotImplemented), "{name}");
    }
}

#[test]
fn conditions_of_an_upload_are_refused_before_its_completion() {
    assert_eq!(refusal("if-match", Operation::UploadPart), Some(ErrorCode::NotImplemented));
    assert_eq!(refusal("if-match", Operation::CompleteMultipartUpload), None);
}

#[test]
fn other_headers_are_accepted() {
    for name in ["x-amz-bypass-governance-retention", "x-amz-meta-tagging", "x-amz-foo", "x-other"] {
        assert_eq!(refusal(name, Operation::PutObject), None, "{name}");
    }
}

#[test]
fn a_content_range_must_not_describe_a_part_of_the_object() {
    let is_whole = |range| refuse_partial_range(&request("", &[("content-length", "3")]), range).is_ok();
    for range in
        ["bytes 0-2/3", "bytes=0-2", "bytes 0-2/*", "bytes */0", "bytes */3", "bytes 0-/3", "bytes 0--1/0"]
    {
        assert!(is_whole(range), "{range}");
    }
    for range in ["bytes 0-2/4", "bytes 1-3/4", "bytes 5-", "bytes */100", "bytes 0-99/100"] {
        assert!(!is_whole(range), "{range}");
    }
    assert!(!is_whole("bytes 0-2/99999999999999999999"));
    let headers =
        [("content-range", "bytes */9"), ("content-length", "3"), ("x-amz-decoded-content-length", "9")];
    assert!(refuse_unsupported(&request("", &headers), Operation::PutObject).is_err());
}

#[test]
fn a_new_bucket_can_have_the_condition_that_it_is_new() {
    assert_eq!(refusal("if-none-match", Operation::CreateBucket), None);
}

#[test]
fn a_rename_refuses_attributes_that_it_would_not_set() {
    for name in [
        "x-amz-server-side-encryption-aws-kms-key-id",
        "x-amz-grant-read",
        "x-amz-object-lock-mode",
        "x-amz-tagging",
    ] {
        assert_eq!(refusal(name, Operation::RenameObject), Some(ErrorCode::InvalidRequest), "{name}");
        assert_eq!(refusal(name, Operation::PutObject), None, "{name}");
    }
}

#[test]
fn a_field_of_a_form_must_not_describe_a_part_of_the_object() {
    let check = |range| refuse_unsupported_fields(&request("", &[]), [("content-range", range)].into_iter());
    assert!(check("bytes 0-4/5").is_ok());
    assert_eq!(check("bytes 5-9/10").unwrap_err().code, ErrorCode::InvalidRequest);
}
