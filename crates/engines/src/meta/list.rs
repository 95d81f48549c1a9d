//! Lists a bucket: a range scan that seeks past common prefixes. So the cost of a page depends neither on its
//! position nor on the number of keys under a prefix.

use super::Error;
use super::ReplicaReader;
use super::codec;
use super::cursor::RowCursor;
use super::keys;
use super::records::Object;
use super::records::ObjectHead;
use crate::base::BucketId;

/// Parameters of a listing of objects.
#[derive(Debug, Clone, Default)]
pub struct ListQuery {
    /// Only keys that begin with this prefix are listed.
    pub prefix: String,
    /// Keys that contain the delimiter after the prefix are grouped into common prefixes.
    pub delimiter: Option<String>,
    /// The listing begins after this key. If it is a common prefix, the listing begins after all keys under
    /// it.
    pub after: Option<String>,
    /// Maximum number of keys and common prefixes together.
    pub limit: usize,
}

/// Item of a listing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ListItem {
    /// An object.
    Object(String, ObjectHead),
    /// A common prefix of at least one object.
    CommonPrefix(String),
}

impl ListItem {
    /// Returns the key or the common prefix. The next page begins after it.
    pub fn name(&self) -> &str {
        match self {
            Self::Object(key, _) => key,
            Self::CommonPrefix(prefix) => prefix,
        }
    }
}

/// A page of a listing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ListPage {
    /// Objects and common prefixes, in the byte order of their names.
    pub items: Vec<ListItem>,
    /// `true` if more items follow.
    pub truncated: bool,
}

/// Returns the common prefix that `key` is grouped into, if any.
pub(super) fn common_prefix<'a>(key: &'a str, prefix: &str, delimiter: Option<&str>) -> Option<&'a str> {
    let delimiter = delimiter.filter(|delimiter| !delimiter.is_empty())?;
    let rest = key.get(prefix.len()..)?;
    let at = rest.find(delimiter)?;
    Some(&key[..prefix.len() + at + delimiter.len()])
}

impl ReplicaReader {
    /// Returns a page of the bucket's current objects.
    pub fn list(&self, bucket: BucketId, query: &ListQuery) -> Result<ListPage, Error> {
        list(self.cursor(&keys::current(bucket, &query.prefix))?, bucket, query)
    }
}

/// Returns a page of the bucket's current objects. The cursor covers all keys with the prefix of the query.
pub(super) fn list(
    mut cursor: impl RowCursor,
    bucket: BucketId,
    query: &ListQuery,
) -> Result<ListPage, Error> {
    let start = keys::current(bucket, &query.prefix);
    match query.after.as_deref().filter(|after| *after >= query.prefix.as_str()) {
        Some(after) => cursor.seek(&behind(bucket, after, query)),
        None => cursor.seek(start.bytes()),
    }
    let mut page = ListPage::default();
    while let Some((bytes, row)) = cursor.item() {
        if page.items.len() == query.limit {
            page.truncated = true;
            break;
        }
        let key = std::str::from_utf8(&bytes[8..])
            .map_err(|_| Error::corrupt(start.describe(), "a key is not UTF-8"))?;
        if let Some(prefix) = common_prefix(key, &query.prefix, query.delimiter.as_deref()) {
            let prefix = prefix.to_owned();
            let next = keys::successor(keys::current(bucket, &prefix).bytes());
            page.items.push(ListItem::CommonPrefix(prefix));
            match next {
                Some(next) => cursor.seek(&next),
                None => break,
            }
        } else {
            let row_key = keys::RowKey::from_parts(keys::ColumnFamily::Current, bytes.to_vec());
            let (_, record) = codec::split::<Object>(&row_key, row)?;
            let (head, _) = postcard::take_from_bytes::<ObjectHead>(record)
                .map_err(|_| Error::corrupt(row_key.describe(), "the head of an object"))?;
            page.items.push(ListItem::Object(key.to_owned(), head));
            cursor.next();
        }
    }
    cursor.status(&start)?;
    Ok(page)
}

/// Returns the first key of a page that begins after `after`.
fn behind(bucket: BucketId, after: &str, query: &ListQuery) -> Vec<u8> {
    let key = keys::current(bucket, after);
    let rolled_up = common_prefix(after, &query.prefix, query.delimiter.as_deref()) == Some(after);
    match keys::successor(key.bytes()) {
        Some(next) if rolled_up => next,
        _ => [key.bytes(), &[0]].concat(),
    }
}
