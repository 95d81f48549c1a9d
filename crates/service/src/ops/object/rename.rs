//! RenameObject (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_RenameObject.html>). AWS supports this
//! only in directory buckets. Here it works in every bucket, and takes the same time at any size.

use crate::base::VersionId;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::authorization::RequestedChange;
use crate::s3::condition::Conditions;
use crate::s3::condition::WriteConditions;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::store::CopyOutcome;
use crate::store::OpenError;
use crate::store::RenameInput;

use super::ObjectRef;
use super::archived_error;
use super::check_write_conditions;

/// Input of RenameObject.
#[derive(Debug, Clone)]
pub struct Input {
    /// Name of the bucket.
    pub bucket: BucketName,
    /// Current key of the object.
    pub from: ObjectKey,
    /// New key of the object.
    pub to: ObjectKey,
    /// `x-amz-rename-source-if-…`.
    pub source_conditions: Conditions,
    /// `If-Match` and `If-None-Match`, compared with the current object of the new key.
    pub conditions: WriteConditions,
}

/// Attempts to open an object that other requests overwrite at the same time.
const ATTEMPTS_MAX: usize = 64;

/// Renames an object. The caller needs the permissions to write the new key, and to read and delete the old
/// key.
pub async fn run(call: &OperationContext<'_>, input: &Input) -> Result<Option<VersionId>, Error> {
    if input.from == input.to {
        return Err(Error::with(ErrorCode::InvalidRequest, "An object cannot be renamed to its own name."));
    }
    let name = ObjectRef { bucket: input.bucket.clone(), key: input.from.clone(), version: None };
    let permissions = [name.permission(Operation::GetObject), name.permission(Operation::DeleteObject)];
    call.require(&permissions, RequestedChange::default()).await?;
    for _ in 0..ATTEMPTS_MAX {
        let (bucket, source) = call.object(&name).await?;
        let head = &source.record.head;
        input.source_conditions.copy_source(&head.etag, head.modified).map_err(Error::precondition)?;
        if source.record.body.archived.is_some() {
            return Err(archived_error("renamed"));
        }
        let elsewhere =
            call.current_elsewhere(&bucket, (&input.bucket, &input.to), &input.conditions).await?;
        let check_current = |current: Option<&_>| {
            check_write_conditions(&input.conditions, &input.to, current, elsewhere.as_ref())
        };
        let renamed = RenameInput {
            bucket: &bucket,
            from: &input.from,
            source: &source,
            to: &input.to,
            retention: call.new_object_retention(&bucket, None, None)?,
            owner: call.authorized.canonical_id(),
            cause: &call.cause(),
        };
        // Links and shares must not lead to a key that the caller cannot read.
        let new_name = ObjectRef { key: input.to.clone(), ..name.clone() };
        let keeps_shares = call.is_allowed(&new_name.permission(Operation::GetObject)).await?;
        match call.store().objects().rename_shared(renamed, keeps_shares, check_current).await? {
            CopyOutcome::Done(committed) => return Ok(committed.version),
            CopyOutcome::SourceChanged => {}
        }
    }
    Err(OpenError::Changed.into())
}
