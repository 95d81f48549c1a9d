//! ListParts (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_ListParts.html>).

use crate::base::Timestamp;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::object::Expiration;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::etag::ETag;

use super::UploadRef;
use super::initiator_of;

/// Maximum number of parts in one page.
pub const MAX_PARTS: usize = 1000;

/// Input of ListParts.
#[derive(Debug, Clone)]
pub struct Input {
    /// The upload that the request names.
    pub target: UploadRef,
    /// `part-number-marker`: the page starts after this part.
    pub marker: u16,
    /// Maximum number of parts in the page, up to [`MAX_PARTS`].
    pub max_parts: usize,
}

/// A part of the list.
#[derive(Debug, Clone)]
pub struct Entry {
    /// Part number.
    pub number: u16,
    /// Length in bytes.
    pub size: u64,
    /// Entity tag.
    pub etag: ETag,
    /// Upload time of the part.
    pub modified: Timestamp,
    /// Checksum of the part.
    pub checksum: Option<Checksum>,
}

/// A page of parts.
#[derive(Debug, Clone)]
pub struct Output {
    /// Parts, sorted by number.
    pub parts: Vec<Entry>,
    /// `true` if there are more pages.
    pub is_truncated: bool,
    /// Canonical id of the owner of the new object.
    pub owner: String,
    /// Caller that created the upload: the canonical id of an account, or the ARN of a user or role.
    pub initiator: String,
    /// Storage class of the new object; empty for `STANDARD`.
    pub storage_class: String,
    /// Algorithm and type of the checksum that the upload was created with.
    pub checksum: Option<(ChecksumAlgorithm, ChecksumType)>,
    /// Date on which a lifecycle rule will abort the upload, if there is one.
    pub abortion: Option<Expiration>,
}

/// Returns one page.
pub async fn run(call: &OperationContext<'_>, input: &Input) -> Result<Output, Error> {
    let open = call.open_upload(&input.target).await?;
    let limit = input.max_parts.min(MAX_PARTS);
    let (parts, more) =
        call.store().uploads().parts_in(Some(open.bucket.record.id), &open.id, input.marker, limit).await?;
    let entries = parts.into_iter().map(|part| Entry {
        number: part.number,
        size: part.size,
        etag: ETag::plain(part.md5),
        modified: part.modified,
        checksum: part.checksum,
    });
    Ok(Output {
        parts: entries.collect(),
        is_truncated: more && limit > 0,
        initiator: initiator_of(&open.upload).to_owned(),
        owner: open.upload.owner,
        storage_class: open.upload.storage_class,
        checksum: open.upload.checksum,
        abortion: call.abortion(&open.bucket, &input.target.key, open.upload.initiated)?,
    })
}
