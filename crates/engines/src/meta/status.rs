//! Location and status of replicas.

use std::path::PathBuf;
use std::time::Duration;

use super::MetadataStore;
use crate::sys::timer;

/// Time without progress after which a replica counts as stalled.
const STALL_MAX: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Location of a replica.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReplicaPlace {
    /// Name of the replica, which is never reused in a deployment: the id of its volume.
    pub name: String,
    /// Directory of the replica. The directories beside it with the suffixes `.new` and `.old` belong to the
    /// replica as well.
    pub path: PathBuf,
}

impl ReplicaPlace {
    /// Creates a location.
    pub fn new(name: impl Into<String>, path: impl Into<PathBuf>) -> Self {
        Self { name: name.into(), path: path.into() }
    }
}

/// Role of a replica.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Role {
    /// The replica answers reads.
    Leader,
    /// The replica has every commit, or will have it in a moment.
    Follower,
    /// The replica is valid, and is catching up.
    Lagging {
        /// Number of missing commits.
        behind: u64,
    },
    /// The replica is being rebuilt from the leader.
    Rebuilding {
        /// Number of copied bytes.
        done_bytes: u64,
        /// Total number of bytes to copy.
        total_bytes: u64,
    },
    /// The replica cannot be used. It is tried again every few seconds.
    Failed {
        /// Reason of the failure.
        reason: String,
    },
    /// The replica is a voter, and its volume is missing.
    Absent,
}

/// Status of a replica for operators.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReplicaStatus {
    /// Name of the replica: the id of its volume.
    pub name: String,
    /// Directory of the replica.
    pub path: PathBuf,
    /// Role of the replica.
    pub role: Role,
    /// Number of the newest commit that is durable in the replica.
    pub commit: u64,
    /// `true` if the replica counts for the majority.
    pub voter: bool,
}

impl MetadataStore {
    /// Waits for the replicas that lag, because a commit needs only a majority. Returns the complete ones, and those that have stalled.
    #[doc(hidden)]
    pub fn wait_for_replicas(&self) -> (Vec<ReplicaStatus>, Vec<ReplicaStatus>) {
        let is_complete = |replica: &ReplicaStatus| {
            matches!(replica.role, Role::Leader | Role::Follower) && replica.commit == self.newest_commit()
        };
        let copied = |replica: &ReplicaStatus| match replica.role {
            Role::Rebuilding { done_bytes, .. } => done_bytes,
            _ => 0,
        };
        let (mut furthest, mut advanced) = ((0_u64, 0_u64), timer::now());
        loop {
            let replicas = self.replicas();
            let progress =
                (replicas.iter().map(|replica| replica.commit).sum(), replicas.iter().map(copied).sum());
            if progress > furthest {
                (furthest, advanced) = (progress, timer::now());
            }
            if replicas.iter().all(is_complete) || timer::since(advanced) > STALL_MAX {
                return replicas.into_iter().partition(is_complete);
            }
            timer::block_for(POLL_INTERVAL);
        }
    }
}
