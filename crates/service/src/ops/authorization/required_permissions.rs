//! Required permissions of each S3 operation: IAM actions with their resources. This includes the source of a
//! copy, and actions that request headers need
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/using-with-s3-policy-actions.html>).

use crate::base::VersionId;
use crate::ops::original;
use crate::policy::RequestValues;
use crate::policy::RequiredPermission;
use crate::s3::acl::Permission;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::s3::replication::ORIGINAL_HEADER;

/// An S3 operation with the bucket, key and copy source that the request names.
#[derive(Clone, Copy)]
pub struct OperationRequest<'a> {
    /// The operation.
    pub operation: Operation,
    /// Name of the bucket; `None` for operations on the service, such as ListBuckets.
    pub bucket: Option<&'a BucketName>,
    /// Key of the object; `None` for operations on a bucket.
    pub key: Option<&'a ObjectKey>,
    /// Source object of a copy.
    pub source: Option<SourceObject<'a>>,
}

impl<'a> OperationRequest<'a> {
    /// Returns a request of the server itself for a bucket, or for one of its objects.
    pub(in crate::ops) const fn new(
        operation: Operation,
        bucket: &'a BucketName,
        key: Option<&'a ObjectKey>,
    ) -> Self {
        Self { operation, bucket: Some(bucket), key, source: None }
    }
}

/// Source object of a copy.
#[derive(Clone, Copy)]
pub struct SourceObject<'a> {
    /// Name of the source bucket.
    pub bucket: &'a BucketName,
    /// Key of the source object.
    pub key: &'a ObjectKey,
    /// Version of the source object; `None` for the latest.
    pub version: Option<VersionId>,
}

/// Returns all permissions that a request needs. The list is empty only for DeleteObjects, because its body
/// names the objects.
pub(in crate::ops) fn required_permissions<'a>(
    operation_request: &OperationRequest<'a>,
    request: &dyn RequestValues,
) -> Vec<RequiredPermission<'a>> {
    let OperationRequest { operation, bucket, key, source } = *operation_request;
    if operation == Operation::DeleteObjects {
        return Vec::new();
    }
    let version_id = request.parameter("versionId").filter(|version| !version.is_empty());
    let (is_version, version) = (version_id.is_some(), version_id.and_then(|version| version.parse().ok()));
    let on_target = |action| RequiredPermission::new(action, bucket, key).of_version(version);
    let mut permissions = vec![on_target(action(operation, is_version))];
    let mut add = |action| permissions.push(on_target(action));
    if let Some(action) = original::permission(operation)
        && request.header(ORIGINAL_HEADER).is_some()
    {
        add(action);
    }
    if operation == Operation::GetObjectAttributes {
        add(if is_version { "s3:GetObjectVersion" } else { "s3:GetObject" });
    }
    if writes_object(operation) {
        attribute_actions(request).for_each(&mut add);
    }
    if operation == Operation::CreateBucket {
        if sets_acl(request) {
            add("s3:PutBucketAcl");
        }
        if request.header("x-amz-object-ownership").is_some() {
            add("s3:PutBucketOwnershipControls");
        }
        if request
            .header("x-amz-bucket-object-lock-enabled")
            .is_some_and(|value| value.eq_ignore_ascii_case("true"))
        {
            add("s3:PutBucketObjectLockConfiguration");
            add("s3:PutBucketVersioning");
        }
    }
    if let Some(source) = source {
        let action = if source.version.is_some() { "s3:GetObjectVersion" } else { "s3:GetObject" };
        let read = RequiredPermission::new(action, Some(source.bucket), Some(source.key));
        permissions.push(read.of_version(source.version));
    }
    permissions
}

/// Request headers that need a further action if the operation creates an object.
const HEADER_ACTIONS: [(&str, &str); 4] = [
    ("x-amz-tagging", "s3:PutObjectTagging"),
    ("x-amz-object-lock-mode", "s3:PutObjectRetention"),
    ("x-amz-object-lock-retain-until-date", "s3:PutObjectRetention"),
    ("x-amz-object-lock-legal-hold", "s3:PutObjectLegalHold"),
];

/// Returns the actions that the attributes of a new object need besides `s3:PutObject`.
pub(super) fn attribute_actions(request: &dyn RequestValues) -> impl Iterator<Item = &'static str> {
    let sent = HEADER_ACTIONS.into_iter().filter(|(header, _)| request.header(header).is_some());
    sent.map(|(_, action)| action).chain(sets_acl(request).then_some("s3:PutObjectAcl"))
}

/// Returns whether the request sets an ACL. `private` is the default and needs no permission.
pub(super) fn sets_acl(request: &dyn RequestValues) -> bool {
    let canned = request.header("x-amz-acl").is_some_and(|acl| acl != "private");
    canned || Permission::ALL.iter().any(|permission| request.header(permission.header()).is_some())
}

/// Returns whether the operation creates the bucket or object that the request names.
pub(in crate::ops) const fn creates_resource(operation: Operation) -> bool {
    writes_object(operation) || matches!(operation, Operation::CreateBucket)
}

/// Returns whether only identities of the bucket owner's account can use the operation
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketPolicy.html>).
pub(in crate::ops) const fn is_reserved_for_owner(operation: Operation) -> bool {
    matches!(
        operation,
        Operation::GetBucketPolicy | Operation::PutBucketPolicy | Operation::DeleteBucketPolicy
    )
}

const fn writes_object(operation: Operation) -> bool {
    matches!(
        operation,
        Operation::PutObject
            | Operation::PostObject
            | Operation::CopyObject
            | Operation::RenameObject
            | Operation::CreateMultipartUpload
    )
}

/// Returns the IAM action of an operation. Many operations have another action if the request names a
/// version.
pub(in crate::ops) fn action(operation: Operation, is_version: bool) -> &'static str {
    if !is_version {
        return operation.action();
    }
    match operation {
        Operation::GetObject | Operation::HeadObject | Operation::SelectObjectContent => {
            "s3:GetObjectVersion"
        }
        Operation::DeleteObject => "s3:DeleteObjectVersion",
        Operation::GetObjectAcl => "s3:GetObjectVersionAcl",
        Operation::PutObjectAcl => "s3:PutObjectVersionAcl",
        Operation::GetObjectTagging => "s3:GetObjectVersionTagging",
        Operation::PutObjectTagging => "s3:PutObjectVersionTagging",
        Operation::DeleteObjectTagging => "s3:DeleteObjectVersionTagging",
        Operation::GetObjectAttributes => "s3:GetObjectVersionAttributes",
        Operation::GetObjectTorrent => "s3:GetObjectVersionTorrent",
        _ => operation.action(),
    }
}

#[cfg(test)]
#[path = "required_permissions_tests.rs"]
mod tests;
