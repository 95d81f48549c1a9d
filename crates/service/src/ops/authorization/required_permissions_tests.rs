#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::borrow::Cow;

use super::*;

/// Headers and query parameters of a request.
struct FakeRequest(&'static [(&'static str, &'static str)]);

impl RequestValues for FakeRequest {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        self.parameter(name).map(Cow::Borrowed)
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(key, _)| *key == name).map(|(_, value)| *value)
    }
}

fn permissions_of(operation: Operation, values: &'static [(&'static str, &'static str)]) -> Vec<String> {
    let (bucket, other) = (BucketName::new("bkt").unwrap(), BucketName::new("src").unwrap());
    let key = ObjectKey::new("k").unwrap();
    let copies = matches!(operation, Operation::CopyObject | Operation::UploadPartCopy);
    let source = copies.then_some(SourceObject { bucket: &other, key: &key, version: None });
    let operation_request = OperationRequest { operation, bucket: Some(&bucket), key: Some(&key), source };
    let permissions = required_permissions(&operation_request, &FakeRequest(values));
    permissions
        .iter()
        .map(|permission| format!("{} {}", permission.action, permission.resource.arn()))
        .collect()
}

#[test]
fn a_version_takes_an_action_of_its_own() {
    assert_eq!(permissions_of(Operation::GetObject, &[]), ["s3:GetObject arn:aws:s3:::bkt/k"]);
    assert_eq!(
        permissions_of(Operation::HeadObject, &[("versionId", "x")]),
        ["s3:GetObjectVersion arn:aws:s3:::bkt/k"]
    );
    assert_eq!(
        permissions_of(Operation::DeleteObject, &[("versionId", "null")]),
        ["s3:DeleteObjectVersion arn:aws:s3:::bkt/k"]
    );
}

#[test]
fn a_copy_reads_its_source() {
    let copy = permissions_of(Operation::CopyObject, &[]);
    assert_eq!(copy, ["s3:PutObject arn:aws:s3:::bkt/k", "s3:GetObject arn:aws:s3:::src/k"]);
    assert_eq!(permissions_of(Operation::UploadPartCopy, &[]), copy);
}

#[test]
fn some_headers_need_their_own_actions() {
    let put = permissions_of(Operation::PutObject, &[("x-amz-tagging", "a=b"), ("x-amz-acl", "public-read")]);
    let actions: Vec<&str> = put.iter().map(|permission| permission.split(' ').next().unwrap()).collect();
    assert_eq!(actions, ["s3:PutObject", "s3:PutObjectTagging", "s3:PutObjectAcl"]);
    assert_eq!(permissions_of(Operation::PutObject, &[("x-amz-acl", "private")]).len(), 1);
    assert_eq!(permissions_of(Operation::GetObject, &[("x-amz-tagging", "a=b")]).len(), 1);
}

#[test]
fn every_operation_except_delete_objects_needs_a_permission() {
    for operation in Operation::ALL {
        assert_eq!(
            permissions_of(*operation, &[]).is_empty(),
            *operation == Operation::DeleteObjects,
            "{operation:?}"
        );
    }
}
