//! RestoreObject (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_RestoreObject.html>): copies an
//! archived object back to the volumes for some days. Without a restoration, the object can be read too, but
//! more slowly.

use std::cell::Cell;

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::error_code::ErrorCode;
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

/// Restores an object for `days`, which is at least 1.
pub async fn run(call: &OperationContext<'_>, name: &ObjectRef, days: u32) -> Result<Output, Error> {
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
