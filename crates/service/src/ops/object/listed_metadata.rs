//! Optional parts of the entries in listings. Each is read from the row of its object.

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::s3::tagging::Tags;
use crate::store::authors::client_metadata;
use crate::store::records::ContentHeaders;
use crate::store::records::KeyHolder;
use crate::store::records::ObjectHead;

use super::ObjectRef;
use super::Restoration;

/// Size of keys and metadata after which a page with metadata ends early, in bytes.
const PAGE_BYTES_MAX: usize = 512 << 10;

/// Optional parts that a request asks for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ListedParts {
    /// Metadata and tags: `metadata=true`, an extension of MinIO that `mc find` and `mc mirror` use.
    pub metadata: bool,
    /// `RestoreStatus`.
    pub restoration: bool,
}

/// Metadata of a listed object. The caller only gets what it may read with GetObject and GetObjectTagging.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ListedMetadata {
    /// Content headers and `x-amz-meta-…`: names without the prefix.
    pub metadata: Option<(ContentHeaders, Vec<(String, String)>)>,
    /// Tags; empty if the object has none.
    pub tags: Tags,
    /// State of the copy of an archived object.
    pub restoration: Option<Restoration>,
}

impl ListedMetadata {
    fn bytes(&self) -> usize {
        let pairs = self.metadata.iter().flat_map(|(_, pairs)| pairs).chain(&self.tags);
        let headers = self.metadata.as_ref().map_or(0, |(headers, _)| headers.bytes());
        headers + pairs.map(|(name, value)| name.len() + value.len()).sum::<usize>()
    }
}

/// Ends a page after the last entry whose optional parts were loaded. Returns whether it has removed entries.
pub(super) fn cut_page<T>(items: &mut Vec<T>, loaded: &[ListedMetadata]) -> bool {
    let is_cut = !loaded.is_empty() && loaded.len() < items.len();
    if is_cut {
        items.truncate(loaded.len());
    }
    is_cut
}

/// Returns these parts of listed objects in the same order, or nothing if the request asks for none. Other entries, such as
/// common prefixes, are `None` and get none. `with_version` is set for listings of versions. If the result is
/// shorter than the page, the page must end with it.
pub(super) async fn load<'a>(
    call: &OperationContext<'_>,
    bucket: &BucketName,
    entries: impl Iterator<Item = Option<(&'a str, &'a ObjectHead)>>,
    (parts, with_version): (ListedParts, bool),
) -> Result<Vec<ListedMetadata>, Error> {
    if parts == ListedParts::default() {
        return Ok(Vec::new());
    }
    let row = call.bucket(bucket).await?;
    let (mut listed, mut bytes) = (Vec::new(), 0);
    for entry in entries {
        if parts.metadata && bytes > PAGE_BYTES_MAX {
            break;
        }
        let mut metadata = ListedMetadata::default();
        // Only objects with a storage class can be archived.
        if let Some((key, head)) = entry.filter(|(_, head)| parts.metadata || !head.storage_class.is_empty())
            && let Ok(key) = ObjectKey::new(key)
        {
            let name =
                ObjectRef { bucket: bucket.clone(), key, version: with_version.then_some(head.version) };
            if let Some(object) = call.service.find_object(row.record.id, &name.key, name.version).await? {
                if parts.restoration {
                    metadata.restoration = call.restoration(&row, &name.key, &object.record).await?;
                }
                let body = object.record.body;
                // HeadObject needs the key of the customer, which a listing does not have.
                let is_sealed = body.encryption.is_some_and(|one| matches!(one.holder, KeyHolder::Customer));
                let has_metadata = parts.metadata && !is_sealed;
                if has_metadata && call.has_permission(Operation::GetObject, &name).await? {
                    metadata.metadata =
                        Some((body.headers, client_metadata(&body.user_metadata).cloned().collect()));
                }
                let has_tags = parts.metadata && !body.tags.is_empty();
                if has_tags && call.has_permission(Operation::GetObjectTagging, &name).await? {
                    metadata.tags = body.tags;
                }
            }
        }
        bytes += entry.map_or(0, |(key, _)| key.len()) + metadata.bytes();
        listed.push(metadata);
    }
    Ok(listed)
}
