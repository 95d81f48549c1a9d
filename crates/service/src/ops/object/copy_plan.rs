//! Plans a copy of an object: the permissions that its tags need, and the treatment of its content and encryption.
//!
//! CopyObject, the console and WebDAV all follow this plan, so that no entrance passes a policy or a default that another one applies.

use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::encryption::key_name;
use crate::s3::operation::Operation;
use crate::store::records;
use crate::store::records::KeyHolder;

/// Maximum size of a multipart object whose copy is written again, in bytes. The copy of a larger one would take too
/// long, so it shares the parts and the ETag of its source.
const MULTIPART_BYTES_MAX: u64 = 64 << 20;

/// The sender of a copy, and its choices.
#[derive(Debug, Clone, Copy)]
pub(in crate::ops) enum CopyStyle {
    /// CopyObject. The copy gets the encryption of its request or its bucket.
    S3 { replaces_tags: bool, algorithm: Option<ChecksumAlgorithm>, is_onto_itself: bool },
    /// The file layer. The copy keeps the encryption of its source, if that meets the default of its bucket.
    File,
}

/// The plan of one copy.
#[derive(Debug, Clone, Copy)]
pub(in crate::ops) struct CopyPlan<'a> {
    pub(in crate::ops) source: &'a records::Object,
    pub(in crate::ops) style: CopyStyle,
}

/// The treatment of the content.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::ops) enum CopyContent {
    /// The copy shares the blobs, and the sealed data key if there is one.
    Shared,
    /// The copy shares the blobs. Their data key is sealed for the key holder of the copy.
    Resealed,
    /// The content is read and written again.
    Rewritten,
}

impl CopyPlan<'_> {
    /// Returns the operations whose permissions the copied tags need, at the source and at the destination.
    pub(in crate::ops) fn tag_operations(self) -> Option<(Operation, Operation)> {
        let copies_tags = !matches!(self.style, CopyStyle::S3 { replaces_tags: true, .. })
            && !self.source.body.tags.is_empty();
        copies_tags.then_some((Operation::GetObjectTagging, Operation::PutObjectTagging))
    }

    /// Returns the treatment of the content. `wanted` is the key holder that the request or the destination bucket selects.
    pub(in crate::ops) fn content(self, wanted: Option<&KeyHolder>) -> CopyContent {
        let holder = self.source.body.encryption.as_ref().map(|encryption| &encryption.holder);
        match self.style {
            _ if self.source.body.archived.is_some() => CopyContent::Rewritten,
            CopyStyle::File if wanted.is_none_or(|default| meets_default(holder, default)) => {
                CopyContent::Shared
            }
            CopyStyle::S3 { algorithm, is_onto_itself, .. }
                if self.lacks_checksum(algorithm) || self.is_small_multipart() && !is_onto_itself =>
            {
                CopyContent::Rewritten
            }
            _ => change_of_holder(holder, wanted),
        }
    }

    /// Returns whether the source is a multipart object that is small enough to be written again. The copy is then
    /// an object without parts, and its ETag the MD5 of its content, as on AWS.
    fn is_small_multipart(self) -> bool {
        self.source.body.layout.parts_count().is_some() && self.source.head.size <= MULTIPART_BYTES_MAX
    }

    /// Returns whether the requested checksum can only be computed from the content.
    fn lacks_checksum(self, algorithm: Option<ChecksumAlgorithm>) -> bool {
        let existing =
            self.source.body.checksum.as_ref().filter(|existing| existing.kind != ChecksumType::Composite);
        algorithm.is_some() && algorithm != existing.map(|existing| existing.checksum.algorithm())
    }
}

/// Returns whether an object with this holder of its key can be in a bucket with a default. SSE-C takes precedence over a default.
fn meets_default(holder: Option<&KeyHolder>, default: &KeyHolder) -> bool {
    match (holder, default) {
        (Some(KeyHolder::KeyService { key_id, .. }), KeyHolder::KeyService { key_id: default, .. }) => {
            key_name(key_id) == key_name(default)
        }
        (None, _) | (Some(KeyHolder::Deployment { .. }), KeyHolder::KeyService { .. }) => false,
        _ => true,
    }
}

/// Returns the treatment of content whose key gets another holder.
///
/// Blobs are never shared from or to SSE-C: no other key may open content that a customer encrypts, and the
/// customer's key must not open older blobs. A change from SSE-KMS to SSE-S3 needs new blobs, because the
/// ETag must become the MD5 of the content.
const fn change_of_holder(from: Option<&KeyHolder>, to: Option<&KeyHolder>) -> CopyContent {
    use KeyHolder as H;
    match (from, to) {
        (None, None) => CopyContent::Shared,
        (Some(H::Deployment { .. }), Some(H::Deployment { .. }))
        | (Some(H::Deployment { .. } | H::KeyService { .. }), Some(H::KeyService { .. })) => {
            CopyContent::Resealed
        }
        _ => CopyContent::Rewritten,
    }
}
