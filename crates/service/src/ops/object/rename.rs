//! RenameObject (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_RenameObject.html>). AWS supports this
//! only in directory buckets. Here it works in every bucket, and takes the same time at any size.

use crate::base::Caller;
use crate::base::VersionId;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::authorization::attributes::RequestedAttribute;
use crate::ops::authorization::inherited::Inheritance;
use crate::s3::condition::Conditions;
use crate::s3::condition::WriteConditions;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::store::CopyOutcome;
use crate::store::OpenError;
use crate::store::RenameInput;
use crate::store::receipts::Receipt;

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
    rename(call, input, None).await
}

/// Like [`run`]. If the caller has made this rename with the same client token before, it gets the same reply, and nothing is renamed.
pub async fn run_once(
    call: &OperationContext<'_>,
    input: &Input,
    token: &str,
) -> Result<Option<VersionId>, Error> {
    let bucket = call.bucket(&input.bucket).await?;
    let caller = call.authorized.caller().map(Caller::user_id).unwrap_or_default();
    let receipt = Receipt::of_rename(bucket.record.id, (&input.from, &input.to), &caller, token);
    match rename(call, input, Some(&receipt)).await {
        // The first request may have finished while this one ran.
        Err(error) => call.store().receipts().written_version(&receipt).await?.ok_or(error),
        done => done,
    }
}

async fn rename(
    call: &OperationContext<'_>,
    input: &Input,
    receipt: Option<&Receipt>,
) -> Result<Option<VersionId>, Error> {
    if input.from == input.to {
        return Err(Error::with(ErrorCode::InvalidRequest, "An object cannot be renamed to its own name."));
    }
    let name = ObjectRef { bucket: input.bucket.clone(), key: input.from.clone(), version: None };
    let permissions = [name.permission(Operation::GetObject), name.permission(Operation::DeleteObject)];
    let condition = RequestedAttribute::SourceMatch(input.source_conditions.if_match.as_deref());
    call.require_with(&permissions, condition).await?;
    for _ in 0..ATTEMPTS_MAX {
        if let Some(receipt) = receipt
            && let Some(version) = call.store().receipts().written_version(receipt).await?
        {
            return Ok(version);
        }
        let (bucket, source) = call.object(&name).await?;
        call.require_inherited(&input.bucket, &input.to, &source.record, Inheritance::All).await?;
        let head = &source.record.head;
        call.check_source_conditions(&input.source_conditions, head)?;
        if source.record.body.archived.is_some() {
            return Err(archived_error("renamed"));
        }
        if call.service.has_old_server() {
            Box::pin(super::not_arrived::check_rename(call, &bucket, &name)).await?;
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
        match call.store().objects().rename_shared(renamed, keeps_shares, receipt, check_current).await? {
            CopyOutcome::Done(committed) => return Ok(committed.version),
            CopyOutcome::SourceChanged => {}
        }
    }
    Err(OpenError::Changed.into())
}
