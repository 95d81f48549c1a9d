//! Records of multipart uploads and their parts.

use serde::Deserialize;
use serde::Serialize;

use super::ContentHeaders;
use super::Encryption;
use super::PartBody;
use super::Record;
use super::Reserved;
use crate::base::Md5Digest;
use crate::base::Timestamp;
use crate::base::UploadId;
use crate::base::VersionId;
use crate::s3::acl::Grant;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::checksum::ObjectChecksum;
use crate::s3::etag::ETag;
use crate::s3::object_lock::Retention;
use crate::s3::tagging::Tags;

/// An open upload.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Upload {
    /// Id of the upload.
    pub id: UploadId,
    /// Key of the future object.
    pub key: String,
    /// Time when the upload was created.
    pub initiated: Timestamp,
    /// Canonical id of the future object's owner.
    pub owner: String,
    /// Headers of the future object.
    pub headers: ContentHeaders,
    /// User metadata of the future object.
    pub user_metadata: Vec<(String, String)>,
    /// Storage class of the future object. Empty for `STANDARD`.
    pub storage_class: String,
    /// Requested checksum. `None` if the client requested none.
    pub checksum: Option<(ChecksumAlgorithm, ChecksumType)>,
    /// Initiator: the canonical id of an account, or the ARN of a user or role. Empty if the initiator is the
    /// owner.
    pub initiator: String,
    /// Access control list of the future object.
    pub acl: Option<Vec<Grant>>,
    /// Tags of the future object.
    pub tags: Tags,
    /// Retention of the future object.
    pub retention: Option<Retention>,
    /// Legal hold of the future object.
    pub legal_hold: Option<bool>,
    /// Encryption of the parts.
    pub encryption: Option<Box<Encryption>>,
    /// Reserved.
    pub restoration: Option<Reserved>,
}

impl Upload {
    /// Creates an upload without optional fields.
    pub fn new(id: UploadId, key: &str, initiated: Timestamp, owner: &str) -> Self {
        Self {
            id,
            key: key.to_owned(),
            initiated,
            owner: owner.to_owned(),
            headers: ContentHeaders::default(),
            user_metadata: Vec::new(),
            storage_class: String::new(),
            checksum: None,
            initiator: String::new(),
            acl: None,
            tags: Tags::new(),
            retention: None,
            legal_hold: None,
            encryption: None,
            restoration: None,
        }
    }
}

impl Record for Upload {
    const FORMAT: u8 = 3;

    /// A row with details begins with the upload.
    fn reads(format: u8) -> bool {
        DetailedUpload::reads(format)
    }

    fn added_since(format: u8) -> usize {
        // Format 2 already had the last four fields, but they were always absent.
        if format < 2 { 7 } else { 0 }
    }
}

/// The headers of CreateMultipartUpload that conditions of policies can read, with their values.
pub type CreationHeaders = Vec<(String, String)>;

/// An open upload, with what its key and its request were when it began.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DetailedUpload {
    pub upload: Upload,
    /// `None` in the uploads of earlier releases.
    pub predecessor: Option<Predecessor>,
    /// Empty in the uploads of earlier releases.
    pub headers: CreationHeaders,
}

impl Record for DetailedUpload {
    const FORMAT: u8 = 5;

    fn added_since(format: u8) -> usize {
        Upload::added_since(format) + usize::from(format < 4) + usize::from(format < 5)
    }
}

/// Date and entity tag of the current object of a key, if it has one. They change with every write, and not with tags or locks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Predecessor(Option<(Timestamp, ETag)>);

impl Predecessor {
    pub fn of(current: Option<&super::ObjectHead>) -> Self {
        Self(current.map(|head| (head.modified, head.etag)))
    }
}

/// Result of an ended upload. It is kept for a day, so that a repeated completion or abort gets the same answer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndedUpload {
    /// Id of the upload.
    pub id: UploadId,
    /// Time when the upload ended.
    pub at: Timestamp,
    /// Result.
    pub outcome: UploadOutcome,
}

impl Record for EndedUpload {
    // Since format 3, a version id can be a UUID.
    const FORMAT: u8 = 3;

    /// A row with details begins with the result.
    fn reads(format: u8) -> bool {
        DetailedEndedUpload::reads(format)
    }

    fn added_since(format: u8) -> usize {
        usize::from(format < 2)
    }
}

/// An ended upload, with what authorizes a repetition of its completion or abort.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DetailedEndedUpload {
    pub ended: EndedUpload,
    pub headers: CreationHeaders,
    /// Canonical id or ARN of the initiator. Empty in the rows of earlier releases.
    pub initiator: String,
    /// The composite checksum of the completion, if the object has another checksum.
    pub composite: Option<Checksum>,
}

impl Record for DetailedEndedUpload {
    const FORMAT: u8 = 5;

    fn added_since(format: u8) -> usize {
        EndedUpload::added_since(format) + 2 * usize::from(format < 4) + usize::from(format < 5)
    }
}

/// Result of an upload.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum UploadOutcome {
    /// The upload was completed, and created this object.
    Completed {
        /// Entity tag of the object.
        etag: ETag,
        /// Length in bytes.
        size: u64,
        /// Time of the last modification.
        modified: Timestamp,
        /// Checksum.
        checksum: Option<ObjectChecksum>,
        /// Version id, if the bucket has versioning enabled.
        version: Option<VersionId>,
    },
    /// The upload was aborted.
    Aborted,
}

/// A part of an open upload.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part {
    /// Part number: 1 to 10,000.
    pub number: u16,
    /// Length in bytes.
    pub size: u64,
    /// MD5 of the part.
    pub md5: Md5Digest,
    /// Time when the part was written.
    pub modified: Timestamp,
    /// Checksum.
    pub checksum: Option<Checksum>,
    /// Location of the data.
    pub body: PartBody,
    /// `true` if the data is encrypted, as specified by the upload.
    pub is_encrypted: bool,
}

impl Record for Part {
    const FORMAT: u8 = 2;

    /// A row with details begins with the part.
    fn reads(format: u8) -> bool {
        DetailedPart::reads(format)
    }

    fn added_since(format: u8) -> usize {
        usize::from(format < 2)
    }
}

/// A part, with the checksum that its client has sent if the part keeps another one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DetailedPart {
    pub part: Part,
    pub sent_checksum: Option<Checksum>,
}

impl Record for DetailedPart {
    const FORMAT: u8 = 3;

    fn added_since(format: u8) -> usize {
        Part::added_since(format) + usize::from(format < Self::FORMAT)
    }
}

impl Upload {
    /// Returns the canonical id or the ARN of the initiator.
    #[doc(hidden)]
    pub fn initiator_id(&self) -> &str {
        if self.initiator.is_empty() { &self.owner } else { &self.initiator }
    }

    /// Returns the names of the chunks, in the order of their part numbers. The name of a deleted chunk is empty.
    #[doc(hidden)]
    pub fn chunk_names(&self) -> Vec<&str> {
        self.tags.first().map(|(_, names)| names.split_terminator('/').collect()).unwrap_or_default()
    }
}
