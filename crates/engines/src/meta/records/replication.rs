//! Records of replication: the state of copies in the rows of objects, and the targets.

use serde::Deserialize;
use serde::Serialize;

use super::Record;
use crate::base::Timestamp;

/// Copies of a version at other servers, or its origin there.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ObjectReplication {
    /// `true` if another server has created the version, and this one has a copy.
    pub is_replica: bool,
    /// Copies at the targets of this server.
    pub copies: Vec<ObjectCopy>,
    /// Time of the last change of the tags. If two servers change them, the later change wins. Zero if they were never changed.
    pub tags_changed: Timestamp,
    /// The same for the retention.
    pub retention_changed: Timestamp,
    /// The same for the legal hold.
    pub legal_hold_changed: Timestamp,
    /// `true` for a delete marker of a lifecycle rule, which is not copied.
    pub is_local: bool,
    /// `true` if the version was imported, and the source may still delete it.
    pub is_imported: bool,
}

/// Copy of a version at one target.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ObjectCopy {
    /// Number of the target's queue.
    pub queue: u64,
    /// State of the copy.
    pub state: CopyState,
    /// Version id of the copy, if the target has version ids of its own.
    pub version: Option<String>,
}

/// State of a copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum CopyState {
    /// The version or its last change waits in the queue of the target.
    Pending,
    /// The target has it.
    Completed,
    /// The last attempt failed because of this object, and will be repeated.
    Failed,
}

impl super::Object {
    /// Returns whether this is a delete marker that a lifecycle rule of this deployment has written.
    #[doc(hidden)]
    pub fn is_marker_of_rule(&self) -> bool {
        self.head.is_delete_marker && self.body.replication.as_ref().is_some_and(|it| it.is_local)
    }
}

impl ObjectReplication {
    /// Returns the copy at the target with this queue.
    pub fn copy(&self, queue: u64) -> Option<&ObjectCopy> {
        self.copies.iter().find(|copy| copy.queue == queue)
    }

    /// Sets the state of the copy at the target with this queue.
    pub fn set_state(&mut self, queue: u64, state: CopyState) {
        match self.copies.iter_mut().find(|copy| copy.queue == queue) {
            Some(copy) => copy.state = state,
            None => self.copies.push(ObjectCopy { queue, state, version: None }),
        }
    }

    /// Returns whether the tags or the locks have changed since the version was written.
    #[doc(hidden)]
    pub fn has_changes(&self) -> bool {
        [self.tags_changed, self.retention_changed, self.legal_hold_changed] != [Timestamp::default(); 3]
    }

    /// Returns the value of `x-amz-replication-status`, which summarizes all targets.
    pub fn status(&self) -> Option<&'static str> {
        let has = |state| self.copies.iter().any(|copy| copy.state == state);
        // Every new replica passes the queues of this site, also if the only target is its origin.
        let is_new_replica = self.is_replica && !self.has_changes();
        match () {
            () if has(CopyState::Failed) => Some("FAILED"),
            () if has(CopyState::Pending) && !is_new_replica => Some("PENDING"),
            () if self.is_replica => Some("REPLICA"),
            () if has(CopyState::Completed) => Some("COMPLETED"),
            () => None,
        }
    }
}

/// Bucket of another server that gets copies of the objects of a bucket.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicationTarget {
    /// Id, which is part of the ARN.
    pub id: String,
    /// Name of the bucket whose objects are copied.
    pub bucket: String,
    /// URL of the other server.
    pub endpoint: String,
    /// Name of the bucket there.
    pub remote_bucket: String,
    /// Region for signatures.
    pub region: String,
    /// Access key id.
    pub access_key: String,
    /// Secret key, sealed with the master key for the ARN of this target.
    pub secret: Vec<u8>,
    /// Treatment of the ids of copied versions, as it was found out when the target was added.
    pub kind: TargetKind,
    /// Time at which the target was added.
    pub added: Timestamp,
}

/// Treatment of the ids and dates of copied versions by a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum TargetKind {
    /// Another Holdall. It keeps them, so both sides are equal.
    Holdall,
    /// MinIO, or a server with the same headers. It keeps them.
    Minio,
    /// Any other server. It gives each copy an id and a date of its own.
    Other,
}

impl TargetKind {
    /// Returns whether copies have the version ids of their originals.
    pub const fn keeps_versions(self) -> bool {
        matches!(self, Self::Holdall | Self::Minio)
    }
}

impl ReplicationTarget {
    /// Returns whether the target was added for this bucket, and not for an earlier one with its name.
    #[doc(hidden)]
    pub fn belongs_to(&self, bucket: &super::Bucket) -> bool {
        bucket.name == self.bucket && bucket.created <= self.added
    }

    /// Returns the ARN, which replication rules name.
    pub fn arn(&self) -> String {
        format!("{}:{}:{}", crate::s3::replication::TARGET_ARN, self.id, self.remote_bucket)
    }
}

impl Record for ReplicationTarget {}

/// Pass over all versions of a bucket, which copies or compares them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicationScan {
    /// `true` if the versions are compared with those of the target, `false` if missing copies are made.
    pub compares: bool,
    /// `true` if differences are repaired.
    pub repairs: bool,
    /// Time at which the pass began.
    pub begun: Timestamp,
    /// Time at which it ended; zero while it runs.
    pub ended: Timestamp,
    /// Last key that is done.
    pub cursor: String,
    /// Number of versions that were checked.
    pub checked: u64,
    /// Number of versions that were put into the queue of the target.
    pub queued: u64,
    /// Number of versions that the target does not have.
    pub missing: u64,
    /// Number of versions whose copy is different.
    pub different: u64,
    /// Number of versions that only the target has.
    pub extra: u64,
    /// Some of the keys with differences.
    pub examples: Vec<String>,
}

impl Record for ReplicationScan {}

impl ReplicationScan {
    #[doc(hidden)]
    pub fn is_running(&self) -> bool {
        self.ended == Timestamp::default()
    }

    /// Returns whether the pass puts versions into the queue.
    #[doc(hidden)]
    pub const fn copies(&self) -> bool {
        !self.compares || self.repairs
    }
}
