//! Keys of the system rows of the file layer: shares, the paths that they are bound to, tasks, locks, and the marks for sync clients.

use twox_hash::XxHash3_64;

use super::ColumnFamily;
use super::RowKey;
use super::system;
use crate::base::AccountId;
use crate::base::BucketId;

const SHARE: &str = "share/";

/// Returns the key of the list of links and shares of a file or folder. It is also the prefix of the lists of all longer keys.
pub fn shared_path(bucket: BucketId, key: &str) -> RowKey {
    system(&format!("shared-path/{:016x}/{key}", bucket.0))
}

/// Returns the object key in a key of [`shared_path`].
pub fn path_in(row: &RowKey) -> Option<&str> {
    std::str::from_utf8(&row.bytes).ok()?.splitn(3, '/').nth(2)
}

/// Returns the key of a share. Its id is `account/unique id of the recipient/random text`.
pub fn share(id: &str) -> RowKey {
    system(&format!("{SHARE}{id}"))
}

/// Returns the prefix of the shares that a user or group has got.
pub fn shares_for(account: AccountId, recipient: &str) -> RowKey {
    share(&format!("{account}/{recipient}/"))
}

/// Returns the id in the key of a share, or `None` for other rows.
pub fn share_in(row: &RowKey) -> Option<&str> {
    let id = row.bytes.strip_prefix(SHARE.as_bytes()).filter(|_| row.family == ColumnFamily::System)?;
    std::str::from_utf8(id).ok()
}

/// Returns the key of a task. Without an id, it is the prefix of all tasks of the user.
pub fn task(user: &str, id: &str) -> RowKey {
    system(&format!("file-task/{user}/{id}"))
}

/// Returns the prefix of the tasks of all users.
pub fn tasks() -> RowKey {
    system("file-task/")
}

/// Returns the key of the row that shows that all homes and links have the rows of format 11.
pub fn upgraded() -> RowKey {
    system("files-upgraded")
}

/// Returns the key of the WebDAV locks of a bucket.
pub fn locks(bucket: BucketId) -> RowKey {
    system(&format!("file-locks/{:016x}", bucket.0))
}

/// Returns the key of the mark of a folder. All folders share about a million marks, so no mark has to be deleted.
pub fn folder_mark(bucket: BucketId, folder: &str) -> RowKey {
    system(&format!("sync/mark/{:05x}", slot_of(bucket, folder)))
}

/// Returns the key of the row that a folder leaves behind when it moves. Folders share these rows as they share their marks.
pub fn folder_moved(bucket: BucketId, folder: &str) -> RowKey {
    system(&format!("sync/moved/{:05x}", slot_of(bucket, folder)))
}

fn slot_of(bucket: BucketId, folder: &str) -> u64 {
    XxHash3_64::oneshot_with_seed(bucket.0, folder.as_bytes()) >> 44
}

/// Returns the key of the row that a restore of the bucket with this name writes.
pub fn restored(bucket: &str) -> RowKey {
    system(&format!("sync/restored/{bucket}"))
}

/// Returns the key of the restores of which the sync clients of a user were told.
pub fn restore_told(user: &str) -> RowKey {
    system(&format!("sync/told/{user}"))
}

/// Returns the key of the random number of this metadata. Neither a backup nor a migration copies it.
pub fn sync_history() -> RowKey {
    system("sync/history")
}
