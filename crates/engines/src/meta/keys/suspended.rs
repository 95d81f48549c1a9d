//! Keys for the links and shares of a deleted file or folder, which are suspended until it is restored.
//!
//! Such a grant keeps its rows, so all that revokes grants still finds it. Only its object key changes, to one that names the entry of
//! the trash. That key is too long for an object and is no folder, so the grant gives no access even where nothing checks for it.

use super::RowKey;
use super::SystemRow;
use super::trash::TrashId;
use super::trash::TrashKey;
use crate::base::BucketId;
use crate::s3::name::KEY_BYTES_MAX;

/// Returns the object key that the grants of a key get with this entry of the trash.
pub fn key(key: &str, entry: TrashId) -> String {
    format!("{key}/{entry:->KEY_BYTES_MAX$}", entry = entry.to_string())
}

/// Returns the earlier object key and the entry, or `None` if the grant with this key is not suspended.
pub fn parse(key: &str) -> Option<(&str, TrashId)> {
    let (earlier, entry) = key.rsplit_once('/').filter(|(_, entry)| entry.len() == KEY_BYTES_MAX)?;
    Some((earlier, entry.trim_start_matches('-').parse().ok()?))
}

/// Returns whether the grant with this object key is suspended.
pub fn is_suspended(key: &str) -> bool {
    parse(key).is_some()
}

/// Returns the object key that people know a grant by.
pub fn shown(key: &str) -> &str {
    parse(key).map_or(key, |(earlier, _)| earlier)
}

/// Returns the key of the list of the grants that were suspended with an entry.
pub(super) fn list(bucket: BucketId, key: &str, entry: TrashId) -> RowKey {
    lists(bucket, &format!("{key}/{entry}"))
}

/// Returns a prefix of the lists of all object keys that begin with `prefix`. The list of a file can have that of a folder.
pub fn lists(bucket: BucketId, prefix: &str) -> RowKey {
    SystemRow::SuspendedPath.key(format_args!("{:016x}/{prefix}", bucket.0))
}

/// Returns the entry of the trash that the key of a list names.
pub fn entry_in(row: &RowKey) -> Option<TrashKey> {
    let (_, rest) = std::str::from_utf8(&row.bytes).ok()?.split_once('/')?;
    let (bucket, rest) = rest.split_once('/')?;
    let (key, id) = rest.rsplit_once('/')?;
    let bucket = BucketId(u64::from_str_radix(bucket, 16).ok()?);
    Some(TrashKey { bucket, key: key.to_owned(), id: id.parse().ok()? })
}

#[cfg(test)]
#[path = "suspended_tests.rs"]
mod tests;
