//! GetObjectAttributes (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetObjectAttributes.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::checksum::Checksum;
use crate::s3::encryption::CustomerKey;
use crate::s3::event_match::EventName;
use crate::store::OpenError;
use crate::store::records::PartEntry;

use super::ObjectInfo;
use super::ObjectRef;

/// Input of GetObjectAttributes.
#[derive(Debug, Clone)]
pub struct Input {
    /// The object that the request names.
    pub name: ObjectRef,
    /// `true` if the reply contains the parts.
    pub with_parts: bool,
    /// `x-amz-max-parts`.
    pub max_parts: usize,
    /// `x-amz-part-number-marker`: the page starts after this part.
    pub part_marker: u16,
    /// SSE-C key that the object is encrypted with.
    pub customer_key: Option<CustomerKey>,
}

/// A part of the list.
#[derive(Debug, Clone)]
pub struct Part {
    /// Part number.
    pub number: u16,
    /// Length in bytes.
    pub size: u64,
    /// Checksum.
    pub checksum: Option<Checksum>,
}

/// A page of the parts of a multipart object.
#[derive(Debug, Clone)]
pub struct Parts {
    /// Number of parts of the object.
    pub total: usize,
    /// Parts, sorted by number.
    pub page: Vec<Part>,
    /// `true` if there are more pages.
    pub is_truncated: bool,
}

/// Output of GetObjectAttributes.
#[derive(Debug, Clone)]
pub struct Output {
    /// Metadata of the object.
    pub facts: ObjectInfo,
    /// Parts of a multipart object, if the request includes them.
    pub parts: Option<Parts>,
}

/// Attempts to open an object that other requests overwrite at the same time.
const ATTEMPTS_MAX: usize = 16;

/// Returns the metadata of an object, and its parts if requested.
pub async fn run(call: &OperationContext<'_>, input: &Input) -> Result<Output, Error> {
    for _ in 0..ATTEMPTS_MAX {
        let (bucket, object) = call.object(&input.name).await?;
        call.check_key(object.record.body.encryption.as_deref(), input.customer_key.as_ref()).await?;
        let facts = ObjectInfo::of(&bucket, &object.record)?;
        let parts = match input.with_parts && facts.parts_count.is_some() {
            true => match call.store().blobs().parts_of(&object.record).await {
                Ok(entries) => Some(page(&entries, input)),
                Err(OpenError::Changed) => continue,
                Err(OpenError::Store(error)) => return Err(error.into()),
            },
            false => None,
        };
        call.note_read((&bucket, &input.name), EventName::ATTRIBUTES, None, &object)?;
        return Ok(Output { facts, parts });
    }
    Err(OpenError::Changed.into())
}

fn page(entries: &[PartEntry], input: &Input) -> Parts {
    // Parts of a completed object are numbered from 1, whatever numbers they were uploaded with.
    let behind = || (1_u16..).zip(entries).skip(usize::from(input.part_marker));
    let page: Vec<Part> = behind()
        .take(input.max_parts)
        .map(|(number, entry)| Part { number, size: entry.size, checksum: entry.checksum.clone() })
        .collect();
    Parts { total: entries.len(), is_truncated: behind().count() > page.len(), page }
}
