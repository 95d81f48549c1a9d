//! GetObjectLegalHold and PutObjectLegalHold
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetObjectLegalHold.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectLegalHold.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::authorization::attributes::RequestedAttribute;
use crate::s3::error_code::ErrorCode;
use crate::s3::event_match::EventName;

use crate::ops::object::ObjectRef;
use crate::ops::object::not_arrived;

/// Returns whether a version has a legal hold.
pub async fn get(call: &OperationContext<'_>, name: &ObjectRef) -> Result<bool, Error> {
    let legal_hold = match call.object(name).await {
        Err(missing) if call.may_be_elsewhere.get() => not_arrived::legal_hold(call, name, missing).await?,
        result => {
            let (bucket, object) = result?;
            call.require_object_lock(&bucket)?;
            if object.record.body.legal_hold.is_some() {
                call.note_read((&bucket, name), EventName::GET_LEGAL_HOLD, None, &object)?;
            }
            object.record.body.legal_hold
        }
    };
    legal_hold.ok_or_else(|| Error::new(ErrorCode::NoSuchObjectLockConfiguration))
}

/// Sets or removes the legal hold of a version.
pub async fn put(call: &OperationContext<'_>, name: &ObjectRef, is_on: bool) -> Result<(), Error> {
    call.set_attribute(name, RequestedAttribute::LegalHold(is_on), async |bucket, object| {
        call.require_object_lock(bucket)?;
        object.record.body.legal_hold = Some(is_on);
        Ok(())
    })
    .await
}
