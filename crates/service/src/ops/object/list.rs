//! ListObjects, version 1 (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_ListObjects.html>).

use super::list_not_arrived;
use super::listed_metadata;
use super::listed_metadata::ListedMetadata;
use super::listed_metadata::ListedParts;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::name::BucketName;
use crate::store::ListItem;
use crate::store::ListQuery;

/// Maximum number of keys and common prefixes in one page.
pub const MAX_KEYS: usize = 1000;

/// Input of ListObjects.
#[derive(Debug, Clone)]
pub struct Input {
    /// Name of the bucket.
    pub bucket: BucketName,
    /// Only keys with this prefix are listed.
    pub prefix: String,
    /// Groups keys that are equal up to the first delimiter after the prefix into a common prefix.
    pub delimiter: Option<String>,
    /// `marker`: the page starts after this key or common prefix.
    pub marker: String,
    /// Maximum number of keys and common prefixes in the page, up to [`MAX_KEYS`].
    pub max_keys: usize,
    /// Optional parts of the entries.
    pub parts: ListedParts,
}

/// A page of the list.
#[derive(Debug, Clone)]
pub struct Output {
    /// Keys and common prefixes, sorted by their bytes.
    pub items: Vec<ListItem>,
    /// `true` if there are more pages.
    pub is_truncated: bool,
    /// Last key or common prefix of the page; `None` on the last page.
    pub next_marker: Option<String>,
    /// Canonical id of the owner of all objects if ownership is enforced; `None` if each object has its own
    /// owner.
    pub owner: Option<String>,
    /// Optional parts of each item, if the request asks for any.
    pub metadata: Vec<ListedMetadata>,
}

/// Returns one page.
pub async fn run(call: &OperationContext<'_>, input: &Input) -> Result<Output, Error> {
    let after = (!input.marker.is_empty()).then(|| input.marker.clone());
    page(call, input, after).await
}

/// Returns the page after the key `after`. A page with a limit of 0 is never truncated, as on AWS.
pub(super) async fn page(
    call: &OperationContext<'_>,
    input: &Input,
    after: Option<String>,
) -> Result<Output, Error> {
    let bucket = call.bucket(&input.bucket).await?;
    let limit = input.max_keys.min(MAX_KEYS);
    if limit == 0 {
        let (items, metadata) = (Vec::new(), Vec::new());
        return Ok(Output { items, is_truncated: false, next_marker: None, owner: None, metadata });
    }
    let query = ListQuery { prefix: input.prefix.clone(), delimiter: input.delimiter.clone(), after, limit };
    let mut page = match call.service.has_old_server() {
        true => Box::pin(list_not_arrived::page(call, &input.bucket, query)).await?,
        false => call.store().objects().list(bucket.record.id, query).await?,
    };
    let access_control = call.service.access_control(&bucket).await?;
    let owner = (!access_control.acls_enabled()).then(|| access_control.owner().to_owned());
    let entries = page.items.iter().map(|item| match item {
        ListItem::Object(key, head) => Some((key.as_str(), head)),
        ListItem::CommonPrefix(_) => None,
    });
    let metadata =
        Box::pin(listed_metadata::load(call, &input.bucket, entries, (input.parts, false))).await?;
    page.truncated |= listed_metadata::cut_page(&mut page.items, &metadata);
    let next_marker = page.truncated.then(|| page.items.last().map(|item| item.name().to_owned())).flatten();
    Ok(Output { items: page.items, is_truncated: page.truncated, next_marker, owner, metadata })
}
