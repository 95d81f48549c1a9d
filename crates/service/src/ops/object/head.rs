//! HeadObject (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_HeadObject.html>): GetObject without
//! content.

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::encryption::EncryptionInfo;
use crate::ops::old_server::OldServerResponse;
use crate::s3::error_code::ErrorCode;
use crate::s3::event::EventType;
use crate::s3::event_match::EventName;

use super::ObjectInfo;
use super::get;
use super::get::Input;
use super::get::SelectedRange;
use super::not_arrived;
use super::veeam;
use super::veeam::SystemDocument;

/// Output of HeadObject.
pub enum Output {
    /// The conditions are not met: the reply is 304 without content.
    NotModified(Box<ObjectInfo>),
    /// Metadata and range that GetObject would return.
    Found(Box<ObjectInfo>, SelectedRange),
    /// The response of the old server, which still has the object.
    NotArrived(Box<OldServerResponse>),
}

/// Returns the metadata of an object.
pub async fn run(call: &OperationContext<'_>, input: &Input) -> Result<Output, Error> {
    let (bucket, object) = match call.object(&input.name).await {
        Err(error) if error.code == ErrorCode::NoSuchKey && veeam::is_system_document(&input.name) => {
            let SystemDocument { info, selected, .. } =
                Box::pin(veeam::system_document(call, &input.name)).await?;
            return Ok(Output::Found(info, selected));
        }
        Err(missing) if call.may_be_elsewhere.get() => {
            return Ok(Output::NotArrived(Box::pin(not_arrived::read(call, "HEAD", input, missing)).await?));
        }
        result => result?,
    };
    let selected = get::evaluate(call, &object, &input.conditions, &input.selection).await?;
    let (encryption, customer_key) = (object.record.body.encryption.as_deref(), input.customer_key.as_ref());
    call.check_key(encryption, customer_key).await?;
    let mut info = call.object_info(&input.name, &bucket, &object.record).await?;
    info.encryption = EncryptionInfo::of(encryption, customer_key);
    if let Some(selected) = &selected {
        let length = Some(selected.range.end - selected.range.start);
        call.note_read((&bucket, &input.name), EventName::Typed(EventType::Head), length, &object)?;
    }
    Ok(match selected {
        Some(selected) => Output::Found(info, selected),
        None => Output::NotModified(info),
    })
}
