//! Data as a source has it: buckets with their settings, and the metadata of their content.

use std::cell::RefCell;
use std::ops::Range;
use std::rc::Rc;

use holdall_core::client::BodyStream;
pub use holdall_core::s3::version_list::ListedVersion as SourceVersion;

/// A bucket of the source.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SourceBucket {
    /// Name of the bucket.
    pub name: String,
    /// Settings as the S3 API has them, by the parameter that reads them: `versioning`, `object-lock`, `policy`, `lifecycle`,
    /// `tagging`, `encryption`, `cors`, `notification`, `replication`. A setting that the bucket does not have is missing.
    pub settings: Vec<(String, Vec<u8>)>,
    /// Maximum size in bytes.
    pub quota: Option<u64>,
}

/// Metadata of a version's content.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SourceObject {
    /// Headers as a response to GetObject has them, with names in lower case: content headers, `x-amz-meta-…`,
    /// `x-amz-storage-class`, `x-amz-object-lock-…`, `x-amz-server-side-encryption`, `x-amz-website-redirect-location`.
    pub headers: Vec<(String, Vec<u8>)>,
    /// Tags.
    pub tags: Vec<(String, String)>,
    /// Sizes of the parts of a multipart upload. Empty if the object was uploaded in one piece.
    pub parts: Vec<u64>,
}

/// Part of a multipart object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Part {
    /// Index, from 0.
    pub index: usize,
    /// Its bytes in the object.
    pub range: Range<u64>,
}

/// Error that a source finds while it sends content. The request that the content is for only breaks off.
pub type ContentError = Rc<RefCell<Option<String>>>;

/// Content of a version, or of a part of it.
pub struct Content {
    /// Metadata.
    pub object: SourceObject,
    /// Length in bytes.
    pub length: u64,
    /// The bytes.
    pub body: BodyStream,
    /// Set if the content is damaged at the source, so that it is useless to read it again.
    pub error: ContentError,
}

/// Something that the source has, but does not show.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Loss {
    /// Name of the bucket. It is empty for identities.
    pub(crate) bucket: String,
    /// The missing part and the reason, in one sentence.
    pub(crate) text: String,
}
