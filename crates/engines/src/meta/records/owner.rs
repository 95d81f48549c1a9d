//! Owner section of part files, which allows rebuilding the metadata from part files alone.

use serde::Deserialize;
use serde::Serialize;
use sha2::Digest as _;
use sha2::Sha256;

use super::ContentHeaders;
use super::Encryption;
use super::Record;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::base::UploadId;
use crate::meta::codec;
use crate::meta::transfer;
use crate::s3::checksum::Checksum;
use crate::s3::etag::ETag;

/// Owner section of a part file. Size, MD5 and time of writing are in the footer of the file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BlobOwner {
    /// Id of the bucket.
    pub bucket: BucketId,
    /// Name of the bucket.
    pub bucket_name: String,
    /// Key of the object.
    pub key: String,
    /// Multipart upload and part number. `None` for objects that were written in one piece. An append is part 2 of an upload of its own.
    pub part: Option<(UploadId, u16)>,
    /// Time when the object or upload was begun.
    pub begun: Timestamp,
    /// Canonical id of the owner.
    pub owner: String,
    /// Headers of the object.
    pub headers: ContentHeaders,
    /// User metadata of the object.
    pub user_metadata: Vec<(String, String)>,
    /// Storage class of the object; empty for `STANDARD`.
    pub storage_class: String,
    /// S3 checksum of the payload. `None` in files of format 1.
    pub checksum: Option<Checksum>,
    /// Encryption of the payload. A copy of the object may seal the data key again, which does not change
    /// this section.
    pub encryption: Option<Box<Encryption>>,
}

impl Record for BlobOwner {
    const FORMAT: u8 = 3;

    fn added_since(format: u8) -> usize {
        usize::from(Self::FORMAT.saturating_sub(format))
    }
}

/// First bytes of the upload id of an append. Those of real uploads are a time, or random.
const APPEND: [u8; 6] = *b"append";

impl BlobOwner {
    /// Returns the upload id for bytes that are appended to an object. It is a digest of that object, so a rebuild joins them
    /// to no other content.
    #[doc(hidden)]
    pub fn append_id(bucket: BucketId, key: &str, etag: ETag, encryption: Option<&Encryption>) -> UploadId {
        let (digest, mut id) = (Sha256::digest(transfer::encode(&(bucket, key, etag, encryption))), [0; 16]);
        id.copy_from_slice(&digest[..16]);
        id[..APPEND.len()].copy_from_slice(&APPEND);
        UploadId::from_bytes(id)
    }

    /// Returns whether an upload id is that of an append.
    #[doc(hidden)]
    pub fn is_append(id: UploadId) -> bool {
        id.as_bytes().starts_with(&APPEND)
    }

    /// Encodes the section: `format (1) | record (postcard)`.
    pub fn encode(&self) -> Vec<u8> {
        codec::append(vec![Self::FORMAT], self)
    }

    /// Decodes the section. Returns `None` if it is damaged or has an unknown format.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let (format, record) = bytes.split_first()?;
        if (1..=Self::FORMAT).contains(format) { codec::read(*format, record) } else { None }
    }
}

#[cfg(test)]
#[path = "owner_tests.rs"]
mod tests;
