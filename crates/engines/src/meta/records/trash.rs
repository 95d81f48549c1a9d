//! Records of the trash, and of restores. An entry of the trash itself is an [`Object`](super::Object).

use std::time::Duration;

use serde::Deserialize;
use serde::Serialize;

use super::Bucket;
use super::Configuration;
use super::Quota;
use super::Record;
use crate::base::BucketId;
use crate::base::Timestamp;

/// The trash setting of a bucket. No request of S3 changes it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct BucketTrash {
    /// Time for which entries are kept. Zero turns the trash off; `None` follows the server.
    pub keep: Option<Duration>,
    /// Size above which the oldest entries are deleted early, or [uploads are refused](super::Bucket::trash_bytes_for_uploads).
    pub bytes_max: Option<u64>,
    /// `true` if the account that owns the bucket may empty the trash.
    pub owner_may_empty: bool,
    /// Time since which the trash has been on without a break, as far as this setting knows.
    pub since: Timestamp,
}

impl super::Bucket {
    /// Returns the size of each budget of the trash. Homes and team folders have promised to keep each deleted file for its whole
    /// time, so their people empty a full trash themselves.
    #[doc(hidden)]
    pub fn trash_bytes_for_uploads(&self) -> Result<Option<u64>, crate::meta::Error> {
        let trash = self.configuration::<BucketTrash>()?.filter(|trash| trash.owner_may_empty);
        let Some(bytes_max) = trash.and_then(|trash| trash.bytes_max) else { return Ok(None) };
        Ok(self
            .configuration::<super::BucketFiles>()?
            .is_some_and(|files| files.is_net_disk)
            .then_some(bytes_max))
    }
}

impl Record for BucketTrash {}

impl Configuration for BucketTrash {
    const SUB_RESOURCE: &'static str = "trash";
}

/// The row that lists an entry of the trash by time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrashExpiry {
    /// Name of the bucket.
    pub bucket: String,
    /// Time until which the entry is kept at least, unless the trash has a size limit.
    pub expires: Timestamp,
}

impl Record for TrashExpiry {}

/// A point in time of the trash: its horizon, or the beginning of the server's default.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrashSince(pub Timestamp);

impl Record for TrashSince {}

/// Time at which an operator has erased an entry that referenced a blob.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ErasedAt(pub Timestamp);

impl Record for ErasedAt {}

/// Number and size of entries of the trash.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct TrashSize {
    pub entries: u64,
    pub bytes: u64,
}

impl Record for TrashSize {}

/// A bucket as it was before it was deleted, or before its settings changed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrashedBucket {
    pub bucket: Bucket,
    pub quota: Quota,
    /// Time of the change.
    pub at: Timestamp,
    pub expires: Timestamp,
    pub is_deleted: bool,
    /// Time since which the trash of a deleted bucket had been on. `None` if it was off.
    pub trash_since: Option<Timestamp>,
}

impl Record for TrashedBucket {}

/// A restore that the job `restore` runs, or has run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreTask {
    pub source: RestoreSource,
    /// Name of the bucket that gets the objects.
    pub bucket: String,
    pub bucket_id: BucketId,
    /// No object was changed up to this time, so a restore to it undoes this one.
    pub started: Timestamp,
    pub ended: Option<Timestamp>,
    /// Position of the work: the last key that is done. Its meaning depends on the source.
    pub after: Option<String>,
    pub counts: RestoreCounts,
    /// The first objects that were not restored, each with its reason.
    pub failures: Vec<String>,
    /// Reason why the restore was given up.
    pub error: Option<String>,
    /// Keys that were not restored, or only in part, because a client had changed them since the start.
    pub kept: u64,
    /// Restored versions that a lifecycle rule can delete again within a day.
    pub expiring: u64,
    /// `false` if an earlier release has begun the restore. The trash entries of its own work then look like those of clients.
    pub marks_entries: bool,
    /// Restored versions whose content is known to be lost.
    pub damaged: u64,
}

impl Record for RestoreTask {
    const FORMAT: u8 = 3;

    fn added_since(format: u8) -> usize {
        3 * usize::from(format < 2) + usize::from(format < 3)
    }
}

/// The place from which a restore takes objects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum RestoreSource {
    /// The versions and the trash of a bucket, as they were at a time.
    History { bucket: BucketId, name: String, prefix: String, to: Timestamp },
    /// A bucket in a backup. `target` is sealed with the master key.
    Backup { target: Vec<u8>, backup: String, name: String },
}

/// The work of a restore, in keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct RestoreCounts {
    /// Keys that were examined.
    pub keys: u64,
    /// Keys whose object, metadata or older versions come back.
    pub restored: u64,
    /// Size of the versions that come back.
    pub bytes: u64,
    /// Keys that lose their object, because they had none at that time.
    pub removed: u64,
    /// Keys that cannot be restored.
    pub failed: u64,
}
