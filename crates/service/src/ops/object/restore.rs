//! RestoreObject (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_RestoreObject.html>): copies an
//! archived object back to the volumes for some days. Without a restoration, the object can be read too, but
//! more slowly.
//!
//! An object of a cold storage class that is not in an archive can be restored too, because clients cannot see where its content
//! is. That restoration finishes at once, and only its expiry date is recorded.

use std::cell::Cell;

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::object::public_version;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::ObjectKey;
use crate::store::Bucket;
use crate::store::OpenError;
use crate::store::receipts::is_cold;
use crate::store::records;
use crate::store::records::Restoration;

use super::ObjectRef;

/// Output of RestoreObject.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Output {
    /// The restoration was requested.
    Begun,
    /// The object is restored already. The restoration now ends this number of days from now.
    Extended,
}

/// Longest restoration of an object that is not in an archive, in days.
const DAYS_MAX: u32 = 30_000;

/// Attempts to restore an object that other requests change at the same time.
const ATTEMPTS_MAX: usize = 16;

/// Restores an object for `days`, which is at least 1.
pub async fn run(call: &OperationContext<'_>, name: &ObjectRef, days: u32) -> Result<Output, Error> {
    for _ in 0..ATTEMPTS_MAX {
        let (bucket, object) = call.object(name).await?;
        let record = &object.record;
        if !is_cold(&record.head)
            || record.body.archived.is_some()
            || call.store().archive_queue().is_pending(record)
        {
            return from_archive(call, name, days).await;
        }
        let was_restored = call.restoration(&bucket, &name.key, record).await?.is_some();
        let until = call.store().calendar().midnight(call.service.clock.now(), days.min(DAYS_MAX));
        let place = (&*bucket, &name.key, public_version(&bucket, record.head.version)?);
        if call.store().receipts().restore(place, &object, until, &call.cause()).await? {
            return Ok(if was_restored { Output::Extended } else { Output::Begun });
        }
    }
    Err(OpenError::Changed.into())
}

async fn from_archive(call: &OperationContext<'_>, name: &ObjectRef, days: u32) -> Result<Output, Error> {
    let output = Cell::new(Output::Begun);
    call.update_metadata(name, async |_, object| {
        if call.store().archive_queue().is_pending(&object.record) {
            let message = "The object is being moved to the archive. Please try again.";
            return Err(Error::with(ErrorCode::SlowDown, message));
        }
        let Some(archived) = &mut object.record.body.archived else {
            let message = "Restore is not allowed for the object's current storage class";
            return Err(Error::with(ErrorCode::InvalidObjectState, message));
        };
        let (restoration, outcome) = match archived.restoration {
            None => (Restoration::Asked(days), Output::Begun),
            Some(Restoration::Asked(_)) => return Err(Error::new(ErrorCode::RestoreAlreadyInProgress)),
            Some(Restoration::Until(_)) => {
                let until = call.store().calendar().midnight(call.service.clock.now(), days);
                (Restoration::Until(until), Output::Extended)
            }
        };
        archived.restoration = Some(restoration);
        output.set(outcome);
        Ok(())
    })
    .await?;
    Ok(output.get())
}

impl OperationContext<'_> {
    /// Returns the state of the restoration of an object, in an archive or not.
    pub(super) async fn restoration(
        &self,
        bucket: &Bucket,
        key: &ObjectKey,
        object: &records::Object,
    ) -> Result<Option<Restoration>, Error> {
        Ok(match &object.body.archived {
            Some(archived) => archived.restoration,
            None if is_cold(&object.head) => self
                .store()
                .receipts()
                .restored_until(bucket.record.id, key, &object.head)
                .await?
                .map(Restoration::Until),
            None => None,
        })
    }

    /// Refuses to read a cold object that is not restored, if the server is set to do so.
    pub(super) async fn check_restored(
        &self,
        bucket: &Bucket,
        key: &ObjectKey,
        object: &records::Object,
    ) -> Result<(), Error> {
        let must_be_restored = self.service.requires_restore && is_cold(&object.head);
        if !must_be_restored
            || matches!(Box::pin(self.restoration(bucket, key, object)).await?, Some(Restoration::Until(_)))
        {
            return Ok(());
        }
        let error = Error::with(
            ErrorCode::InvalidObjectState,
            "The operation is not valid for the object's storage class",
        );
        Err(error.element("StorageClass", object.head.storage_class.as_str()))
    }
}
