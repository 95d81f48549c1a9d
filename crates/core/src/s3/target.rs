//! Operation, bucket and object that a request names.

use super::name::BucketName;
use super::name::ObjectKey;
use super::operation::Operation;

/// Bucket and object of an operation.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Target {
    /// Bucket; `None` if the request is about the service.
    pub bucket: Option<BucketName>,
    /// Key of the object; `None` if the request is about the bucket.
    pub key: Option<ObjectKey>,
}

/// Operation and target of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Route {
    /// Operation that the request calls.
    pub operation: Operation,
    /// Bucket and object of the operation.
    pub target: Target,
}
