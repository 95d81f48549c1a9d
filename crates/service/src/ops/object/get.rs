//! GetObject (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetObject.html>).

use std::ops::Range;

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::encryption::EncryptionInfo;
use crate::ops::old_server::OldServerResponse;
use crate::s3::checksum::Checksum;
use crate::s3::condition::Conditions;
use crate::s3::condition::ReadConditionResult;
use crate::s3::encryption::CustomerKey;
use crate::s3::error_code::ErrorCode;
use crate::s3::event::EventType;
use crate::s3::event_match::EventName;
use crate::s3::range;
use crate::s3::range::ResolvedRange;
use crate::store::Object;
use crate::store::ObjectReader;
use crate::store::OpenError;

use super::ObjectInfo;
use super::ObjectRef;
use super::not_arrived;
use super::veeam;
use super::veeam::SystemDocument;

/// The part of the object that the request selects.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Selection {
    /// All content.
    #[default]
    Whole,
    /// The range of a `Range` header.
    Range(String),
    /// One part of the object: `partNumber`.
    Part(u16),
}

/// Input of GetObject.
#[derive(Debug, Clone)]
pub struct Input {
    /// The object that the request names.
    pub name: ObjectRef,
    /// The part of the object that the reply contains.
    pub selection: Selection,
    /// Conditional headers, such as `If-Match`.
    pub conditions: Conditions,
    /// SSE-C key that the object is encrypted with.
    pub customer_key: Option<CustomerKey>,
}

/// Output of GetObject.
pub enum Output {
    /// The conditions are not met: the reply is 304 without content.
    NotModified(Box<ObjectInfo>),
    /// Metadata and content.
    Found(Box<ObjectInfo>, SelectedRange, ObjectReader),
    /// The response of the old server, which still has the object.
    NotArrived(Box<OldServerResponse>),
}

/// The byte range of the reply.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SelectedRange {
    /// Start and end of the range, in bytes.
    pub range: Range<u64>,
    /// `true` if the reply has the status 206 and a `Content-Range`.
    pub is_partial: bool,
    /// Checksum of exactly this range: that of the part, or that of the object if the range contains all
    /// content.
    pub checksum: Option<Checksum>,
}

/// Attempts to open an object that other requests overwrite at the same time.
const ATTEMPTS_MAX: usize = 16;

/// Opens an object for reading. All bytes come from one version, even if the object is overwritten during the
/// read.
pub async fn run(call: &OperationContext<'_>, input: &Input) -> Result<Output, Error> {
    for _ in 0..ATTEMPTS_MAX {
        let (bucket, object) = match call.object(&input.name).await {
            Err(error) if error.code == ErrorCode::NoSuchKey && veeam::is_system_document(&input.name) => {
                let SystemDocument { info, selected, bytes } =
                    Box::pin(veeam::system_document(call, &input.name)).await?;
                return Ok(Output::Found(info, selected, ObjectReader::from_bytes(bytes)));
            }
            Err(missing) if call.may_be_elsewhere.get() => {
                return Ok(Output::NotArrived(
                    Box::pin(not_arrived::read(call, "GET", input, missing)).await?,
                ));
            }
            result => result?,
        };
        call.check_restored(&bucket, &input.name.key, &object.record).await?;
        let selected = evaluate(call, &object, &input.conditions, &input.selection).await?;
        let (encryption, customer_key) =
            (object.record.body.encryption.as_deref(), input.customer_key.as_ref());
        let Some(selected) = selected else {
            call.check_key(encryption, customer_key).await?;
            return Ok(Output::NotModified(Box::new(ObjectInfo::of(&bucket, &object.record)?)));
        };
        let data_key = call.data_key(encryption, customer_key).await?;
        match call
            .store()
            .blobs()
            .open_for_reply(&bucket, &object, selected.range.clone(), data_key.as_ref())
            .await
        {
            Ok(reader) => {
                let mut info = call.object_info(&input.name, &bucket, &object.record).await?;
                info.encryption = EncryptionInfo::of(encryption, customer_key);
                let length = Some(selected.range.end - selected.range.start);
                call.note_read((&bucket, &input.name), EventName::Typed(EventType::Get), length, &object)?;
                return Ok(Output::Found(info, selected, reader));
            }
            Err(OpenError::Changed) => {}
            Err(OpenError::Store(error)) => return Err(error.into()),
        }
    }
    Err(OpenError::Changed.into())
}

/// Evaluates the conditions, then the selection, in the same order as S3. `None` means not modified.
pub(super) async fn evaluate(
    call: &OperationContext<'_>,
    object: &Object,
    conditions: &Conditions,
    selection: &Selection,
) -> Result<Option<SelectedRange>, Error> {
    let head = &object.record.head;
    match conditions.at(|| call.service.clock.now()).read(&head.etag, head.modified) {
        ReadConditionResult::Holds => {}
        ReadConditionResult::NotModified => return Ok(None),
        ReadConditionResult::Failed(condition) => return Err(Error::precondition(condition)),
    }
    select_range(call, object, selection).await.map(Some)
}

async fn select_range(
    call: &OperationContext<'_>,
    object: &Object,
    selection: &Selection,
) -> Result<SelectedRange, Error> {
    let size = object.record.head.size;
    match selection {
        Selection::Whole => Ok(byte_range(object, 0..size, false)),
        Selection::Range(header) => match range::resolve(header, size) {
            ResolvedRange::Whole => Ok(byte_range(object, 0..size, false)),
            ResolvedRange::Part(range) => Ok(byte_range(object, range, true)),
            ResolvedRange::Unsatisfiable => Err(Error::new(ErrorCode::InvalidRange)
                .element("RangeRequested", header.as_str())
                .element("ActualObjectSize", size.to_string())),
        },
        Selection::Part(number) => part_range(call, object, *number).await,
    }
}

/// Returns a range that is not a part. It has a checksum only if it contains all content.
fn byte_range(object: &Object, range: Range<u64>, is_partial: bool) -> SelectedRange {
    let is_whole = range == (0..object.record.head.size);
    let checksum = object.record.body.checksum.as_ref().filter(|_| is_whole);
    SelectedRange { range, is_partial, checksum: checksum.map(|checksum| checksum.checksum.clone()) }
}

/// Returns the range of a part. An object from a single upload has one part, with the number 1. Parts of a
/// completed multipart object are numbered from 1, whatever numbers they were uploaded with.
async fn part_range(
    call: &OperationContext<'_>,
    object: &Object,
    number: u16,
) -> Result<SelectedRange, Error> {
    if object.record.body.layout.parts_count().is_none() {
        let size = object.record.head.size;
        return if number == 1 {
            Ok(byte_range(object, 0..size, true))
        } else {
            Err(no_such_part(number, 1))
        };
    }
    let parts = call.store().blobs().parts_of(&object.record).await?;
    let index = usize::from(number).wrapping_sub(1);
    let part = parts.get(index).ok_or_else(|| no_such_part(number, parts.len()))?;
    let start: u64 = parts.iter().take(index).map(|part| part.size).sum();
    Ok(SelectedRange { range: start..start + part.size, is_partial: true, checksum: part.checksum.clone() })
}

fn no_such_part(number: u16, count: usize) -> Error {
    Error::new(ErrorCode::InvalidPartNumber)
        .element("PartNumberRequested", number.to_string())
        .element("ActualPartCount", count.to_string())
}
