//! Permissions that an operation requires: an action on a resource
//! (<https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazons3.html>).

use std::borrow::Cow;

use crate::base::VersionId;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;

/// An IAM action on a resource.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequiredPermission<'a> {
    /// Name of the action, such as `s3:GetObject`.
    pub action: &'a str,
    /// Resource of the action.
    pub resource: Resource<'a>,
    /// Version of the object; `None` for the latest.
    pub version: Option<VersionId>,
}

/// Resource of an action.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Resource<'a> {
    /// No particular resource.
    Any,
    /// A bucket.
    Bucket(&'a BucketName),
    /// An object.
    Object(&'a BucketName, &'a ObjectKey),
    /// Any other resource, such as a user, by its ARN.
    Arn(String),
}

impl<'a> RequiredPermission<'a> {
    /// Returns the permission for `action` on an object, on a bucket, or on no particular resource.
    pub const fn new(action: &'a str, bucket: Option<&'a BucketName>, key: Option<&'a ObjectKey>) -> Self {
        let resource = match (bucket, key) {
            (Some(bucket), Some(key)) => Resource::Object(bucket, key),
            (Some(bucket), None) => Resource::Bucket(bucket),
            (None, _) => Resource::Any,
        };
        Self { action, resource, version: None }
    }

    /// Returns the permission for one version of the object.
    #[must_use]
    pub const fn of_version(mut self, version: Option<VersionId>) -> Self {
        self.version = version;
        self
    }

    /// Returns the permission for `action` on the resource with this ARN.
    pub const fn named(action: &'a str, arn: String) -> Self {
        Self { action, resource: Resource::Arn(arn), version: None }
    }
}

impl Resource<'_> {
    /// Returns the ARN as policies contain it, such as `arn:aws:s3:::bucket/key`; `*` for no particular
    /// resource.
    pub fn arn(&self) -> Cow<'_, str> {
        match self {
            Self::Any => "*".into(),
            Self::Bucket(bucket) => format!("arn:aws:s3:::{bucket}").into(),
            Self::Object(bucket, key) => {
                ["arn:aws:s3:::", bucket.as_str(), "/", key.as_str()].concat().into()
            }
            Self::Arn(arn) => arn.into(),
        }
    }
}
