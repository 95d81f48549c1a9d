//! Records of counters, cursors and the last commit.

use serde::Deserialize;
use serde::Serialize;

use super::Record;
use crate::base::Timestamp;
use crate::meta::UsageDelta;
use crate::s3::versioning::Versioning;

/// Record without fields. Any row can be decoded as this type, if only its key is needed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Empty;

impl Record for Empty {
    /// Nothing is read, so the format of the row does not matter.
    fn reads(_: u8) -> bool {
        true
    }
}

/// Exact counters of a bucket, and the settings that each commit into the bucket depends on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Usage {
    /// Number of objects, which includes all versions and delete markers.
    pub objects: i64,
    /// Total size of the objects in bytes, with all charges for open uploads and large metadata.
    pub bytes: i64,
    /// Versioning state, the same as in the bucket's row.
    pub versioning: Versioning,
    /// Quota of the bucket.
    pub quota: Quota,
}

impl Record for Usage {
    const FORMAT: u8 = 2;

    fn added_since(format: u8) -> usize {
        if format < 2 { 3 } else { 0 }
    }
}

/// Limits for the contents of a bucket. `None` means unlimited.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Quota {
    /// Maximum number of objects, which are counted as in [`Usage`].
    pub objects: Option<u64>,
    /// Maximum total size in bytes.
    pub bytes: Option<u64>,
}

impl Quota {
    /// Bytes of a quota for each object that it allows, if it has no limit on objects.
    #[doc(hidden)]
    pub const BYTES_PER_OBJECT: u64 = 1024;

    /// Objects that the smallest quota on bytes allows.
    #[doc(hidden)]
    pub const OBJECTS_MIN: u64 = 1000;

    /// Returns the limit on objects. A quota on bytes implies one, because empty objects take space too.
    #[doc(hidden)]
    pub fn objects_max(self) -> Option<u64> {
        self.objects.or_else(|| Some((self.bytes? / Self::BYTES_PER_OBJECT).max(Self::OBJECTS_MIN)))
    }
}

/// Bytes that the usage of a bucket contains for an open upload, or for the metadata of a version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct QuotaCharge {
    /// Bytes in the usage.
    pub bytes: u64,
    /// Number of parts of the upload.
    pub parts: u64,
    /// Size of these parts in bytes.
    pub part_bytes: u64,
}

impl Record for QuotaCharge {}

/// The last deletion or change of any row in one slot. Unlike the date of an object, it remains after a deletion.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastChange {
    /// Time of the change.
    pub at: Timestamp,
    /// Id of the request that made it.
    pub request: u64,
}

impl Record for LastChange {}

impl Usage {
    /// Returns whether the bucket is empty, so that it can be deleted.
    pub const fn is_empty(&self) -> bool {
        self.objects == 0
    }

    /// Returns whether the quota allows this change. A bucket above its quota may still shrink in one respect
    /// or the other.
    pub fn allows(&self, delta: UsageDelta) -> bool {
        let fits = |now: i64, more: i64, max: Option<u64>| {
            more <= 0 || max.is_none_or(|max| i128::from(now) + i128::from(more) <= i128::from(max))
        };
        fits(self.objects, delta.objects, self.quota.objects_max())
            && fits(self.bytes, delta.bytes, self.quota.bytes)
    }
}

/// The last commit of a database.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Commit {
    /// Number of the commit.
    pub number: u64,
    /// CRC-32 of the previous chain value and the rows of this write. Two databases with the same number and
    /// chain value contain the same rows.
    pub chain: u32,
}

impl Record for Commit {}

/// Number of the start of the deployment. Only starts with a majority of the replicas count.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Epoch {
    /// Number of the epoch. Two starts that committed anything never have the same number.
    pub number: u64,
}

impl Record for Epoch {}

/// Position of a job.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Cursor {
    /// Position, in an encoding that only the job knows.
    pub position: Vec<u8>,
}

impl Record for Cursor {}

/// State of a job that is kept over a restart.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Job {
    /// Position in the current pass, in an encoding that only the job knows.
    pub cursor: Vec<u8>,
    /// Limit for reads and writes in bytes per second. 0 means unlimited.
    pub rate_bytes_per_second: u64,
    /// `true` if the job is paused.
    pub paused: bool,
    /// Time when the last pass ended.
    pub last_finished: Option<Timestamp>,
}

impl Record for Job {}

/// A target of event notifications that an administrator has added at run time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddedEventTarget {
    /// URL, sealed with the master key for `event-target/` and the id of the target.
    pub url: Vec<u8>,
}

impl Record for AddedEventTarget {}

/// Delivery to a target of event notifications, for servers that do not deliver to it themselves.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct EventDelivery {
    /// Number of events that the server has delivered since it started or got the definition of the target.
    pub delivered: u64,
    /// Number of events in the last minute.
    pub last_minute: u64,
    /// Time of the last delivery.
    pub last_delivered: Option<Timestamp>,
    /// Error of the last attempt; `None` if it succeeded.
    pub last_error: Option<String>,
}

impl Record for EventDelivery {}

/// Right of one server to run a job, in shared mode.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lease {
    /// Random id of the server's process.
    pub server: [u8; 16],
    /// End of the lease, by the clock of the database.
    pub until: Timestamp,
}

impl Record for Lease {}
