//! Completes a listing with the objects that an import has not copied yet. Programs that synchronise or prune would take them for
//! deleted.

use std::collections::BTreeMap;

use super::list::MAX_KEYS;
use super::not_arrived::read_error;
use crate::base::VersionId;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::old_server::Answer;
use crate::ops::old_server::OldServer;
use crate::ops::old_server::is_plain_path;
use crate::s3::etag::ETag;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::version_list;
use crate::s3::version_list::ListedVersion;
use crate::s3::xml::read::parse;
use crate::store::Bucket;
use crate::store::ListItem;
use crate::store::ListPage;
use crate::store::ListQuery;
use crate::store::records::ObjectHead;

/// Size of a page with 1,000 encoded keys of the greatest length.
const PAGE_BYTES_MAX: usize = 4 << 20;

/// Stands for an ETag of another format. It has a number of parts, so that no client takes it for an MD5 digest.
const FOREIGN_ETAG: ETag = ETag::from_parts([0; 16], 1);

/// The end of MinIO's own markers. After a marker without it, MinIO can end a listing early, and call it complete.
const MINIO_MARKER_END: &str = "[minio_cache:v2,return:]";

/// Returns a page of the objects of both servers. For a key that both have, this server decides.
pub(super) async fn page(
    call: &OperationContext<'_>,
    name: &BucketName,
    query: ListQuery,
) -> Result<ListPage, Error> {
    let (bucket, after) = (call.bucket(name).await?, query.after.as_deref().unwrap_or_default());
    let own = call.store().objects().list(bucket.record.id, query.clone()).await?;
    let is_past_prefix = after > query.prefix.as_str() && !after.starts_with(&query.prefix);
    let old_server = call.service.old_server_at(call.context, name, &query.prefix).await?;
    let Some(old_server) = old_server.filter(|_| !is_past_prefix) else { return Ok(own) };
    // Behind the end of a truncated page, this server can have any key.
    let end = own.items.last().filter(|_| own.truncated).map(|last| last.name().to_owned());
    let mut items = BTreeMap::from_iter(own.items.into_iter().map(|item| (item.name().to_owned(), item)));
    let (mut token, mut added) = (Some(String::new()), 0);
    while let Some(current) = token.take() {
        let theirs;
        (theirs, token) = read_page(old_server, &bucket, &query, &current).await?;
        for item in
            theirs.into_iter().filter(|item| item.name() > after && item.name().starts_with(&query.prefix))
        {
            if !items.contains_key(item.name()) && !is_hidden(call, &bucket, &item).await? {
                items.insert(item.name().to_owned(), item.clone());
                added += 1;
            }
            if added > query.limit || end.as_deref().is_some_and(|end| item.name() >= end) {
                token = None;
                break;
            }
        }
    }
    let is_certain = |item: &ListItem| end.as_deref().is_none_or(|end| item.name() <= end);
    Ok(ListPage {
        truncated: own.truncated || items.len() > query.limit,
        items: items.into_values().take_while(is_certain).take(query.limit).collect(),
    })
}

/// Returns whether a delete marker on this server hides an object.
async fn is_hidden(call: &OperationContext<'_>, bucket: &Bucket, item: &ListItem) -> Result<bool, Error> {
    let (ListItem::Object(..), Ok(key)) = (item, ObjectKey::new(item.name())) else { return Ok(false) };
    Ok(call.store().objects().delete_marker(bucket.record.id, &key).await?.is_some())
}

/// Returns the items of a page of the old server in their order, and the token of its next page. The first page has an empty token.
async fn read_page(
    old_server: &OldServer,
    bucket: &Bucket,
    query: &ListQuery,
    token: &str,
) -> Result<(Vec<ListItem>, Option<String>), Error> {
    let count = if token.is_empty() { MAX_KEYS.min(query.limit + 2) } else { MAX_KEYS }.to_string();
    let start = query
        .after
        .as_deref()
        .filter(|_| token.is_empty())
        .and_then(|after| start_before(after, &query.prefix));
    let mut parameters = vec![
        ("list-type", "2"),
        ("encoding-type", "url"),
        ("max-keys", &count),
        ("prefix", &query.prefix),
        ("delimiter", query.delimiter.as_deref().unwrap_or_default()),
        ("start-after", start.as_deref().unwrap_or_default()),
        ("continuation-token", token),
    ];
    parameters.retain(|(_, value)| !value.is_empty());
    let response = match old_server.list(&bucket.record.name, &parameters).await? {
        Answer::Done(response) => response,
        Answer::Missing => return Ok(Default::default()),
        Answer::Refused(refusal) => return Err(read_error(&refusal)),
    };
    let body =
        response.read_up_to(PAGE_BYTES_MAX).await.map_err(|reason| old_server.unreadable(reason))?.body;
    let document = parse(&body).ok().filter(|document| document.name == "ListBucketResult");
    let document = document.ok_or_else(|| old_server.unreadable("its answer is no listing"))?;
    let page = version_list::read_objects(&document);
    if document.text_of("IsTruncated") == Some("true")
        && page.next.as_deref().is_none_or(|next| next.is_empty() || next == token)
    {
        return Err(old_server.unreadable("its listing does not name the next page"));
    }
    let objects = page.objects.into_iter().map(|object| item_of(object, &bucket.record.owner));
    let mut items =
        Vec::from_iter(objects.chain(page.common_prefixes.into_iter().map(ListItem::CommonPrefix)));
    items.sort_by(|left, right| left.name().cmp(right.name()));
    Ok((items, page.next))
}

/// Returns a marker shortly before a key. It sorts before the key with and without its end, so it is right for any server. MinIO also
/// requires a plain path inside the prefix.
fn start_before(key: &str, prefix: &str) -> Option<String> {
    let lowered = |(at, letter): (usize, char)| {
        let lower = ('!'..letter).rfind(|lower| !matches!(lower, '.' | '/' | '\\'))?;
        Some(format!("{}{lower}", &key[..at]))
    };
    let start = key.char_indices().rev().filter_map(lowered).find(|start| is_plain_path(start))?;
    start.starts_with(prefix).then(|| start + MINIO_MARKER_END)
}

fn item_of(object: ListedVersion, owner: &str) -> ListItem {
    let head = ObjectHead {
        size: object.size,
        etag: object.etag.parse().unwrap_or(FOREIGN_ETAG),
        modified: object.modified,
        version: VersionId::NULL,
        is_delete_marker: false,
        storage_class: String::new(),
        checksum: None,
        owner: owner.to_owned(),
    };
    ListItem::Object(object.key, head)
}
