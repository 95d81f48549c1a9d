//! Lists all versions in a bucket with two parallel scans: of current objects, and of all other versions.
//! Both seek past common prefixes, so the cost of a page depends neither on its position nor on the number of
//! versions under a prefix.

use super::Error;
use super::ReplicaReader;
use super::codec;
use super::cursor::RowCursor;
use super::keys;
use super::keys::ColumnFamily;
use super::keys::ParsedKey;
use super::keys::RowKey;
use super::list::ListItem;
use super::list::ListPage;
use super::list::common_prefix;
use super::records::Object;
use super::records::ObjectHead;
use crate::base::BucketId;
use crate::base::VersionId;

/// Parameters of a listing of versions.
#[derive(Debug, Clone, Default)]
pub struct ListVersionsQuery {
    /// Only keys that begin with this prefix are listed.
    pub prefix: String,
    /// Keys that contain the delimiter after the prefix are grouped into common prefixes.
    pub delimiter: Option<String>,
    /// The listing begins after all versions of this key or common prefix, …
    pub key_marker: Option<String>,
    /// … or after this version of the key.
    pub version_marker: Option<VersionId>,
    /// Maximum number of versions and common prefixes together.
    pub limit: usize,
}

/// Item of a listing of versions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum VersionItem {
    /// A version, or a delete marker.
    Version {
        /// Key of the version.
        key: String,
        /// Head of the object.
        head: ObjectHead,
        /// `true` if this is the latest version of its key.
        is_latest: bool,
    },
    /// A common prefix of at least one version.
    CommonPrefix(String),
}

impl VersionItem {
    /// Returns the key if the item is a version.
    pub fn into_key(self) -> Option<String> {
        match self {
            Self::Version { key, .. } => Some(key),
            Self::CommonPrefix(_) => None,
        }
    }

    /// Returns the head if the item is a version of this key.
    pub fn into_head_of(self, expected_key: &str) -> Option<ObjectHead> {
        match self {
            Self::Version { key, head, .. } if key == expected_key => Some(head),
            _ => None,
        }
    }
}

/// A page of versions.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct VersionPage {
    /// Versions and common prefixes, by key and then newest first.
    pub items: Vec<VersionItem>,
    /// `true` if more items follow.
    pub truncated: bool,
}

/// Converts a page of current objects, each of which is the latest version of its key.
impl From<ListPage> for VersionPage {
    fn from(page: ListPage) -> Self {
        let version = |item| match item {
            ListItem::Object(key, head) => VersionItem::Version { key, head, is_latest: true },
            ListItem::CommonPrefix(prefix) => VersionItem::CommonPrefix(prefix),
        };
        Self { items: page.items.into_iter().map(version).collect(), truncated: page.truncated }
    }
}

impl ReplicaReader {
    /// Returns a page of all versions in a bucket.
    pub fn list_versions(&self, bucket: BucketId, query: &ListVersionsQuery) -> Result<VersionPage, Error> {
        // A version can move from one column family to the other. In a snapshot, it is in exactly one of
        // them.
        let snapshot = self.snapshot();
        let [current, other_versions] = starts(bucket, query);
        let cursors = [self.cursor_at(&snapshot, &current)?, self.cursor_at(&snapshot, &other_versions)?];
        list(cursors, bucket, query)
    }
}

/// Returns the prefixes of the rows that a listing reads: of current objects, and of all other versions.
pub(super) fn starts(bucket: BucketId, query: &ListVersionsQuery) -> [RowKey; 2] {
    [keys::current(bucket, &query.prefix), keys::versions_from(bucket, &query.prefix)]
}

/// Returns a page of all versions in a bucket. The cursors cover the rows with the prefixes [`starts`], in the
/// same snapshot.
pub(super) fn list<C: RowCursor>(
    cursors: [C; 2],
    bucket: BucketId,
    query: &ListVersionsQuery,
) -> Result<VersionPage, Error> {
    let mut scan = VersionScan::new(cursors, bucket, query)?;
    let mut page = VersionPage::default();
    loop {
        let item = match scan.next_version()? {
            Some(version) => version,
            None => {
                let Some(key) = scan.next_key()? else { break };
                match common_prefix(&key, &query.prefix, query.delimiter.as_deref()) {
                    Some(prefix) => {
                        scan.skip_prefix(prefix);
                        VersionItem::CommonPrefix(prefix.to_owned())
                    }
                    None => {
                        scan.enter_key(key, None)?;
                        continue;
                    }
                }
            }
        };
        if page.items.len() == query.limit {
            page.truncated = true;
            break;
        }
        page.items.push(item);
    }
    Ok(page)
}

/// Position of both scans.
struct VersionScan<C> {
    bucket: BucketId,
    current: C,
    other_versions: C,
    current_key: Option<CurrentKey>,
}

/// The key whose versions are being listed, with the versions that are not in order in the second scan.
struct CurrentKey {
    key: String,
    /// Prefix of the keys of its other versions.
    prefix: RowKey,
    latest: Option<ObjectHead>,
    null: Option<ObjectHead>,
}

impl<C: RowCursor> VersionScan<C> {
    fn new(cursors: [C; 2], bucket: BucketId, query: &ListVersionsQuery) -> Result<Self, Error> {
        let [current, other_versions] = cursors;
        let mut scan = Self { bucket, current, other_versions, current_key: None };
        let Some(marker) = query.key_marker.as_deref().filter(|marker| *marker >= query.prefix.as_str())
        else {
            let [current, other_versions] = starts(bucket, query);
            scan.current.seek(current.bytes());
            scan.other_versions.seek(other_versions.bytes());
            return Ok(scan);
        };
        if common_prefix(marker, &query.prefix, query.delimiter.as_deref()) == Some(marker) {
            scan.skip_prefix(marker);
        } else if let Some(version) = query.version_marker {
            scan.current.seek(keys::current(bucket, marker).bytes());
            scan.other_versions.seek(keys::versions_of(bucket, marker).bytes());
            scan.enter_key(marker.to_owned(), Some(version))?;
        } else {
            scan.current.seek(&[keys::current(bucket, marker).bytes(), &[0]].concat());
            seek_behind(&mut scan.other_versions, &keys::versions_of(bucket, marker));
        }
        Ok(scan)
    }

    /// Returns the next version of the current key, or `None` after the last one.
    fn next_version(&mut self) -> Result<Option<VersionItem>, Error> {
        let Some(current_key) = &mut self.current_key else { return Ok(None) };
        let latest = current_key.latest.take();
        let is_latest = latest.is_some();
        let other = place(&self.other_versions, &current_key.prefix)?;
        let is_next = |null: &mut ObjectHead| {
            other.is_none_or(|other| null.version.position() > VersionId::from_position(!other).position())
        };
        let head = match latest.or_else(|| current_key.null.take_if(is_next)) {
            None if other.is_some() => take_head(&mut self.other_versions, ColumnFamily::Version)?,
            head => head,
        };
        let version = head.map(|head| VersionItem::Version { key: current_key.key.clone(), head, is_latest });
        if version.is_none() {
            self.current_key = None;
        }
        Ok(version)
    }

    /// Returns the next key of both scans.
    fn next_key(&self) -> Result<Option<String>, Error> {
        let named = |cursor: &C, family| match cursor.key() {
            None => cursor.status(&keys::objects(self.bucket)).map(|()| None),
            Some(bytes) => match RowKey::from_parts(family, bytes.to_vec()).parse() {
                Some(
                    ParsedKey::Current(_, key)
                    | ParsedKey::DeleteMarker(_, key)
                    | ParsedKey::Version(_, key, _),
                ) => Ok(Some(key)),
                _ => Err(Error::corrupt(bytes.escape_ascii().to_string(), "the key of a version")),
            },
        };
        let next = [
            named(&self.current, ColumnFamily::Current)?,
            named(&self.other_versions, ColumnFamily::Version)?,
        ];
        Ok(next.into_iter().flatten().min())
    }

    /// Begins with the versions of a key, where both scans are. Only versions after the marker are listed. If the
    /// marker is the null version and no longer exists, all are listed, so that the listing omits none.
    fn enter_key(&mut self, key: String, marker: Option<VersionId>) -> Result<(), Error> {
        let (row, prefix) = (keys::current(self.bucket, &key), keys::versions_of(self.bucket, &key));
        let mut latest = match self.current.key() == Some(row.bytes()) {
            true => take_head(&mut self.current, ColumnFamily::Current)?,
            false => None,
        };
        if self.other_versions.key() == Some(keys::delete_marker(self.bucket, &key).bytes()) {
            latest = take_head(&mut self.other_versions, ColumnFamily::Version)?;
        }
        let mut null = match self.other_versions.key()
            == Some(keys::version(self.bucket, &key, VersionId::NULL).bytes())
        {
            true => take_head(&mut self.other_versions, ColumnFamily::Version)?,
            false => None,
        };
        let place = |marker: VersionId| match marker.is_null() {
            true => [&latest, &null].into_iter().flatten().map(|head| head.version).find(|id| id.is_null()),
            false => Some(marker),
        };
        if let Some(before) = marker.and_then(place).map(VersionId::position) {
            match before.checked_sub(1) {
                Some(last) => self
                    .other_versions
                    .seek(keys::version(self.bucket, &key, VersionId::from_position(last)).bytes()),
                None => seek_behind(&mut self.other_versions, &prefix),
            }
            let is_before = |head: &ObjectHead| head.version.position() < before;
            (latest, null) = (latest.filter(is_before), null.filter(is_before));
        }
        self.current_key = Some(CurrentKey { key, prefix, latest, null });
        Ok(())
    }

    /// Moves both scans past all keys that begin with `prefix`.
    fn skip_prefix(&mut self, prefix: &str) {
        seek_behind(&mut self.current, &keys::current(self.bucket, prefix));
        seek_behind(&mut self.other_versions, &keys::versions_from(self.bucket, prefix));
    }
}

fn seek_behind(cursor: &mut impl RowCursor, prefix: &RowKey) {
    // The prefix of a bucket always has a successor: no bucket id is all ones, and keys are UTF-8.
    cursor.seek(&keys::successor(prefix.bytes()).unwrap_or_else(|| vec![0xff; 32]));
}

/// Returns the place of the version at the cursor, if its key begins with this prefix.
fn place(cursor: &impl RowCursor, prefix: &RowKey) -> Result<Option<u128>, Error> {
    cursor.status(prefix)?;
    let place = cursor.key().and_then(|key| key.strip_prefix(prefix.bytes()));
    Ok(place.and_then(|place| place.try_into().ok()).map(u128::from_be_bytes))
}

/// Decodes the head of the object at the cursor, and moves the cursor to the next row.
fn take_head(cursor: &mut impl RowCursor, family: ColumnFamily) -> Result<Option<ObjectHead>, Error> {
    let Some((key, row)) = cursor.item() else { return Ok(None) };
    let key = RowKey::from_parts(family, key.to_vec());
    let (_, record) = codec::split::<Object>(&key, row)?;
    let (head, _) = postcard::take_from_bytes::<ObjectHead>(record)
        .map_err(|_| Error::corrupt(key.describe(), "the head of an object"))?;
    cursor.next();
    Ok(Some(head))
}
