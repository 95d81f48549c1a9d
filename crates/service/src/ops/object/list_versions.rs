//! ListObjectVersions (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_ListObjectVersions.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::store::ListVersionsQuery;
use crate::store::VersionItem;

use super::list;
use super::list::MAX_KEYS;
use super::listed_metadata;
use super::listed_metadata::ListedMetadata;

/// Input of ListObjectVersions.
#[derive(Debug, Clone)]
pub struct Input {
    /// Parameters that ListObjects has too. The marker is `key-marker`.
    pub base: list::Input,
    /// `version-id-marker`, as the client sent it. `None` starts after all versions of the marker's key.
    pub version_marker: Option<String>,
}

/// A page of the list.
#[derive(Debug, Clone)]
pub struct Output {
    /// Versions and common prefixes, sorted by key. The newest version of a key comes first.
    pub items: Vec<VersionItem>,
    /// `true` if there are more pages.
    pub is_truncated: bool,
    /// Canonical id of the owner of all objects if ownership is enforced; `None` if each object has its own
    /// owner.
    pub owner: Option<String>,
    /// Optional parts of each item, if the request asks for any.
    pub metadata: Vec<ListedMetadata>,
}

/// Returns one page.
pub async fn run(call: &OperationContext<'_>, input: &Input) -> Result<Output, Error> {
    let (bucket, base) = (call.bucket(&input.base.bucket).await?, &input.base);
    let invalid =
        |text: &str| Error::invalid_argument("version-id-marker", text, "Invalid version id specified");
    let version_marker = match input.version_marker.as_deref() {
        Some(text) => Some(text.parse().map_err(|_| invalid(text))?),
        None => None,
    };
    let access_control = call.service.access_control(&bucket).await?;
    let owner = (!access_control.acls_enabled()).then(|| access_control.owner().to_owned());
    let limit = base.max_keys.min(MAX_KEYS);
    if limit == 0 {
        return Ok(Output { items: Vec::new(), is_truncated: false, owner, metadata: Vec::new() });
    }
    let query = ListVersionsQuery {
        prefix: base.prefix.clone(),
        delimiter: base.delimiter.clone(),
        key_marker: (!base.marker.is_empty()).then(|| base.marker.clone()),
        version_marker,
        limit,
    };
    let mut page = call.store().objects().list_versions(bucket.record.id, query).await?;
    let entries = page.items.iter().map(|item| match item {
        VersionItem::Version { key, head, .. } if !head.is_delete_marker => Some((key.as_str(), head)),
        _ => None,
    });
    let metadata = Box::pin(listed_metadata::load(call, &base.bucket, entries, (base.parts, true))).await?;
    page.truncated |= listed_metadata::cut_page(&mut page.items, &metadata);
    Ok(Output { items: page.items, is_truncated: page.truncated, owner, metadata })
}
