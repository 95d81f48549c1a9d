//! Keys of the system rows of the file layer: shares, the paths that they are bound to, tasks, locks, and the marks for sync clients.

use twox_hash::XxHash3_64;

use super::ColumnFamily;
use super::RowKey;
use super::SystemRow;
use super::suspended;
use crate::base::AccountId;
use crate::base::BucketId;

/// Returns the key of the list of links and shares of a file or folder. It is also the prefix of the lists of all longer keys,
/// without the [`suspended`] ones.
pub fn shared_path(bucket: BucketId, key: &str) -> RowKey {
    match suspended::parse(key) {
        Some((key, entry)) => suspended::list(bucket, key, entry),
        None => SystemRow::SharedPath.key(format_args!("{:016x}/{key}", bucket.0)),
    }
}

/// Returns the object key in a key of [`shared_path`].
pub fn path_in(row: &RowKey) -> Option<&str> {
    std::str::from_utf8(&row.bytes).ok()?.splitn(3, '/').nth(2)
}

/// Returns the key of a share. Its id is `account/unique id of the recipient/random text`.
pub fn share(id: &str) -> RowKey {
    SystemRow::Share.key(id)
}

/// Returns the prefix of the shares that a user or group has got.
pub fn shares_for(account: AccountId, recipient: &str) -> RowKey {
    share(&format!("{account}/{recipient}/"))
}

/// Returns the id in the key of a share, or `None` for other rows.
pub fn share_in(row: &RowKey) -> Option<&str> {
    let id = row
        .bytes
        .strip_prefix(&SystemRow::Share.row().bytes[..])
        .filter(|_| row.family == ColumnFamily::System)?;
    std::str::from_utf8(id).ok()
}

/// Returns the key of a task. Without an id, it is the prefix of all tasks of the user.
pub fn task(user: &str, id: &str) -> RowKey {
    SystemRow::FileTask.key(format_args!("{user}/{id}"))
}

/// Returns the prefix of the tasks of all users.
pub fn tasks() -> RowKey {
    SystemRow::FileTask.row()
}

/// Returns the key of the row that shows that all homes and links have the rows of format 11.
pub fn upgraded() -> RowKey {
    SystemRow::FilesUpgraded.row()
}

/// Returns the key of the WebDAV locks of a bucket.
pub fn locks(bucket: BucketId) -> RowKey {
    SystemRow::FileLocks.key(format_args!("{:016x}", bucket.0))
}

/// Returns the key of the mark of a folder. All folders share about a million marks, so no mark has to be deleted.
pub fn folder_mark(bucket: BucketId, folder: &str) -> RowKey {
    SystemRow::FolderMark.key(format_args!("{:05x}", slot_of(bucket, folder)))
}

/// Returns the key of the row that a folder leaves behind when it moves. Folders share these rows as they share their marks.
pub fn folder_moved(bucket: BucketId, folder: &str) -> RowKey {
    SystemRow::FolderMoved.key(format_args!("{:05x}", slot_of(bucket, folder)))
}

fn slot_of(bucket: BucketId, folder: &str) -> u64 {
    XxHash3_64::oneshot_with_seed(bucket.0, folder.as_bytes()) >> 44
}

/// Returns the key of the row that a restore of the bucket with this name writes.
pub fn restored(bucket: &str) -> RowKey {
    SystemRow::SyncRestored.key(bucket)
}

/// Returns the key of the restores of which the sync clients of a user were told.
pub fn restore_told(user: &str) -> RowKey {
    SystemRow::SyncTold.key(user)
}

/// Returns the key of the random number of this metadata. Neither a backup nor a migration copies it.
pub fn sync_history() -> RowKey {
    SystemRow::SyncHistory.row()
}
