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
