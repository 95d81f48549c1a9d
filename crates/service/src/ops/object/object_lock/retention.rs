//! GetObjectRetention and PutObjectRetention
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetObjectRetention.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectRetention.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::authorization::attributes::RequestedAttribute;
use crate::s3::error_code::ErrorCode;
use crate::s3::event_match::EventName;
use crate::s3::object_lock::Retention;
use crate::s3::object_lock::RetentionMode;

use crate::ops::object::ObjectRef;
use crate::ops::object::not_arrived;

/// Returns the retention of a version.
pub async fn get(call: &OperationContext<'_>, name: &ObjectRef) -> Result<Retention, Error> {
    let retention = match call.object(name).await {
        Err(missing) if call.may_be_elsewhere.get() => not_arrived::retention(call, name, missing).await?,
        result => {
            let (bucket, object) = result?;
            call.require_object_lock(&bucket)?;
            if object.record.body.retention.is_some() {
                call.note_read((&bucket, name), EventName::GET_RETENTION, None, &object)?;
            }
            object.record.body.retention
        }
    };
    retention.ok_or_else(|| Error::new(ErrorCode::NoSuchObjectLockConfiguration))
}

/// Sets the retention of a version; `None` removes it. An active retention can only be extended, unless
/// governance retention is bypassed.
pub async fn put(
    call: &OperationContext<'_>,
    name: &ObjectRef,
    retention: Option<Retention>,
    bypass_governance: bool,
) -> Result<(), Error> {
    call.set_attribute(name, RequestedAttribute::Retention(retention), async |bucket, object| {
        call.require_object_lock(bucket)?;
        let may_bypass = call.may_bypass_governance(name, bypass_governance, retention).await?;
        let body = &mut object.record.body;
        if let Some(retention) = retention {
            call.check_future(retention)?;
        }
        let current = body.retention.filter(|current| current.holds(call.service.clock.now()));
        let can_replace = |current: Retention| {
            current.allows(retention) || current.mode == RetentionMode::Governance && may_bypass
        };
        if !current.is_none_or(can_replace) {
            let message = "Access Denied because object protected by object lock.";
            return Err(Error::with(ErrorCode::AccessDenied, message));
        }
        body.retention = retention;
        Ok(())
    })
    .await
}
