//! Record of an object: the head for listings, and the body for reads and copies.

use bytes::Bytes;
use serde::Deserialize;
use serde::Serialize;

use super::Encryption;
use super::ObjectReplication;
use super::Record;
use crate::base::BlobId;
use crate::base::Md5Digest;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::meta::Error;
use crate::meta::codec;
use crate::s3::acl::Grant;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::checksum::ObjectChecksum;
use crate::s3::etag::ETag;
use crate::s3::object_lock::Retention;
use crate::s3::object_lock::RetentionMode;
use crate::s3::tagging::Tags;

/// Maximum number of parts in the row of a multipart object. More parts are in a separate manifest, so that
/// listings do not read them.
pub const PARTS_IN_ROW_MAX: usize = 16;

/// A version of an object.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Object {
    /// Head. It is first in the row, so that it can be decoded alone.
    pub head: ObjectHead,
    /// Body.
    pub body: ObjectBody,
}

impl Record for Object {
    // Since format 5, a version id can be a UUID.
    const FORMAT: u8 = 5;

    fn added_since(format: u8) -> usize {
        match format {
            0 | 1 => 7,
            // Format 2 already had these fields, but they were always absent.
            2 | 3 => 1,
            // The last two fields of ObjectReplication. Unused zeros at the end of a row are ignored.
            4 => 2,
            _ => 0,
        }
    }
}

/// Type of a reserved field. It has no values, so the field is always absent. A later release can use the
/// field without a new format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reserved {}

/// Head of an object, for listings and preconditions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ObjectHead {
    /// Length in bytes.
    pub size: u64,
    /// Entity tag.
    pub etag: ETag,
    /// Time of the last modification.
    pub modified: Timestamp,
    /// Version id.
    pub version: VersionId,
    /// `true` if this is a delete marker, which has no data.
    pub is_delete_marker: bool,
    /// Storage class as the client sent it. Empty for `STANDARD`.
    pub storage_class: String,
    /// Algorithm and type of the checksum, for listings.
    pub checksum: Option<(ChecksumAlgorithm, ChecksumType)>,
    /// Canonical id of the owner.
    pub owner: String,
}

/// Body of an object's record, for reads and copies.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ObjectBody {
    /// Content headers.
    pub headers: ContentHeaders,
    /// User metadata: names in lower case without the prefix `x-amz-meta-`, in the order in which they were
    /// sent.
    pub user_metadata: Vec<(String, String)>,
    /// Checksum.
    pub checksum: Option<ObjectChecksum>,
    /// Location of the data.
    pub layout: Layout,
    /// Access control list. Without one, the owner has full control and others have no access.
    pub acl: Option<Vec<Grant>>,
    /// Tags.
    pub tags: Tags,
    /// Retention.
    pub retention: Option<Retention>,
    /// Legal hold. `None` if it was never set.
    pub legal_hold: Option<bool>,
    /// Encryption of the data.
    pub encryption: Option<Box<Encryption>>,
    /// Location in the archive, if the part files are there.
    pub archived: Option<Box<Archived>>,
    /// Copies at other servers, or the origin of this one.
    pub replication: Option<Box<ObjectReplication>>,
}

impl ObjectBody {
    /// Creates a body without optional fields.
    pub fn new(layout: Layout) -> Self {
        Self {
            headers: ContentHeaders::default(),
            user_metadata: Vec::new(),
            checksum: None,
            layout,
            acl: None,
            tags: Tags::new(),
            retention: None,
            legal_hold: None,
            encryption: None,
            archived: None,
            replication: None,
        }
    }

    /// Returns whether the object's part files, if any, are on the volumes.
    pub fn is_on_volumes(&self) -> bool {
        let is_restored = |archived: &Archived| matches!(archived.restoration, Some(Restoration::Until(_)));
        self.archived.as_deref().is_none_or(is_restored)
    }

    /// Returns whether retention or a legal hold prevents the deletion at this time. `bypasses_governance`
    /// ignores retention in governance mode.
    pub fn is_locked(&self, now: Timestamp, bypasses_governance: bool) -> bool {
        let is_bypassed =
            |retention: &Retention| retention.mode == RetentionMode::Governance && bypasses_governance;
        self.legal_hold == Some(true)
            || self.retention.is_some_and(|retention| retention.holds(now) && !is_bypassed(&retention))
    }
}

/// Location of an object in the archive.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Archived {
    /// Id that all part files of the object share in the archive.
    pub id: BlobId,
    /// State of additional copies on the volumes.
    pub restoration: Option<Restoration>,
}

/// State of copies on the volumes of an archived object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Restoration {
    /// A client requested a restore for this many days.
    Asked(u32),
    /// The copies are on the volumes until this time.
    Until(Timestamp),
}

/// Headers that are stored and returned as the client sent them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContentHeaders {
    /// `Content-Type`.
    pub content_type: Option<String>,
    /// `Cache-Control`.
    pub cache_control: Option<String>,
    /// `Content-Disposition`.
    pub content_disposition: Option<String>,
    /// `Content-Encoding`, without `aws-chunked`.
    pub content_encoding: Option<String>,
    /// `Content-Language`.
    pub content_language: Option<String>,
    /// `Expires`.
    pub expires: Option<String>,
    /// `x-amz-website-redirect-location`.
    pub website_redirect: Option<String>,
}

impl ContentHeaders {
    /// Returns the size of all values in bytes.
    #[doc(hidden)]
    pub fn bytes(&self) -> usize {
        let Self {
            content_type,
            cache_control,
            content_disposition,
            content_encoding,
            content_language,
            expires,
            website_redirect,
        } = self;
        let values = [
            content_type,
            cache_control,
            content_disposition,
            content_encoding,
            content_language,
            expires,
            website_redirect,
        ];
        values.into_iter().flatten().map(String::len).sum()
    }
}

/// Location of an object's data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Layout {
    /// The object is empty.
    Empty,
    /// The data is in the column family `inline`.
    Inline(BlobId),
    /// The data is in one part file.
    Blob(BlobId),
    /// Multipart object with few parts.
    Parts(Vec<PartEntry>),
    /// Multipart object with many parts. Their list, the manifest, is in the column family `inline`.
    Manifest {
        /// Id of the manifest.
        id: BlobId,
        /// Number of parts.
        count: u16,
    },
}

impl Layout {
    /// Returns the number of parts of a multipart object, or `None` for other objects.
    pub const fn parts_count(&self) -> Option<usize> {
        match self {
            Self::Parts(parts) => Some(parts.len()),
            Self::Manifest { count, .. } => Some(*count as usize),
            Self::Empty | Self::Inline(_) | Self::Blob(_) => None,
        }
    }
}

/// One part of a multipart object.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartEntry {
    /// Part number: 1 to 10,000.
    pub number: u16,
    /// Length in bytes.
    pub size: u64,
    /// MD5 of the part.
    pub md5: Md5Digest,
    /// Checksum.
    pub checksum: Option<Checksum>,
    /// Location of the data.
    pub body: PartBody,
}

/// Location of a part's data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum PartBody {
    /// The part is empty.
    Empty,
    /// The data is in the column family `inline`.
    Inline(BlobId),
    /// The data is in one part file.
    Blob(BlobId),
}

/// Encodes a manifest: `format (1) | parts (postcard)`. It is stored as an inline value.
pub fn encode_manifest(parts: &[PartEntry]) -> Bytes {
    codec::append(vec![1], parts).into()
}

/// Decodes a manifest.
pub fn decode_manifest(manifest: &[u8]) -> Result<Vec<PartEntry>, Error> {
    match manifest.split_first() {
        Some((1, parts)) => {
            postcard::from_bytes(parts).map_err(|_| Error::corrupt("a manifest", "the list of parts"))
        }
        _ => Err(Error::corrupt("a manifest", "its format")),
    }
}

#[cfg(test)]
#[path = "object_tests.rs"]
mod tests;
