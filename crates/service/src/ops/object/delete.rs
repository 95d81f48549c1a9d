//! DeleteObject (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteObject.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::condition::WriteConditions;
use crate::s3::error_code::ErrorCode;
use crate::store::Bucket;
use crate::store::DeleteOutcome;
use crate::store::has_event_rules;

use super::ObjectRef;
use super::check_write_conditions;
use super::not_arrived;
use super::object_lock::check_deletable;

/// Input of DeleteObject.
#[derive(Debug, Clone)]
pub struct Input {
    /// The object. If the request names a version, that version is deleted permanently.
    pub name: ObjectRef,
    /// `If-Match`.
    pub if_match: Option<String>,
    /// `x-amz-bypass-governance-retention`.
    pub bypass_governance: bool,
}

/// Deletes an object. This succeeds if the object does not exist.
pub async fn run(call: &OperationContext<'_>, input: &Input) -> Result<DeleteOutcome, Error> {
    let bucket = call.bucket(&input.name.bucket).await?;
    delete_object(call, &bucket, input).await
}

/// Deletes an object of this bucket if the conditions of the request are met.
pub(super) async fn delete_object(
    call: &OperationContext<'_>,
    bucket: &Bucket,
    input: &Input,
) -> Result<DeleteOutcome, Error> {
    let (store, key) = (call.store(), &input.name.key);
    let conditions = WriteConditions { if_match: input.if_match.clone(), if_none_match: None };
    let elsewhere = match call.service.has_old_server() {
        // Rare, and its future would enlarge that of every request.
        true => Box::pin(not_arrived::delete(call, bucket, input)).await?,
        false => None,
    };
    let Some(version) = input.name.version else {
        let check_current =
            |current: Option<&_>| check_write_conditions(&conditions, key, current, elsewhere.as_ref());
        let cause = call.cause();
        let deleted_by = (call.authorized.canonical_id(), &cause);
        if let Some(original) = cause.original() {
            let marker = store.objects().put_replica_marker::<Error>(bucket, key, deleted_by, original);
            // Copies are rare, and their future would enlarge that of every request.
            return Ok(Box::pin(marker).await?);
        }
        let outcome = store.objects().delete_object(bucket, key, deleted_by, check_current).await?;
        if is_unnoticed(bucket, &outcome, elsewhere.is_some())? {
            Box::pin(call.note_nothing_removed(bucket, &input.name)).await?;
        }
        return Ok(outcome);
    };
    let may_bypass = call.may_bypass_governance(&input.name, input.bypass_governance, None).await?;
    let now = call.service.clock.now();
    let cause = call.cause();
    let check_current = |current: Option<&crate::store::records::Object>| {
        if current.is_some_and(|current| cause.is_outdated_import(current)) {
            let message = "The version was not imported, or has changed since.";
            return Err(Error::with(ErrorCode::PreconditionFailed, message));
        }
        let head = current.map(|current| &current.head);
        check_write_conditions(&conditions, key, head, elsewhere.as_ref())?;
        current.map_or(Ok(()), |current| check_deletable(current, now, may_bypass))
    };
    let delete = store.objects().delete_object_version(bucket, key, version, &cause, check_current);
    let outcome = Box::pin(delete).await?;
    if is_unnoticed(bucket, &outcome, elsewhere.is_some())? {
        Box::pin(call.note_nothing_removed(bucket, &input.name)).await?;
    }
    Ok(outcome)
}

/// Returns whether a delete has changed nothing in a bucket that may want an event for that.
fn is_unnoticed(bucket: &Bucket, outcome: &DeleteOutcome, was_elsewhere: bool) -> Result<bool, Error> {
    Ok(!outcome.existed && !outcome.is_delete_marker && !was_elsewhere && has_event_rules(&bucket.record)?)
}
