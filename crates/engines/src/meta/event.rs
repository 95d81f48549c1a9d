//! Messages between the sequencer and the threads of the replicas.

use std::sync::Arc;
use std::thread::JoinHandle;

use crossbeam_channel::Sender;

use super::Error;
use super::ReplicaPlace;
use super::keys::RowKey;
use super::records::Commit;
use super::vote::ReplicaPosition;

/// Write batch of a group of transactions, built by the sequencer.
pub(super) struct ReplicatedBatch {
    /// The last commit that a replica must have before it applies the batch.
    pub(super) previous: Commit,
    pub(super) commit: Commit,
    /// Bytes of the batch.
    pub(super) batch: Vec<u8>,
}

/// Bytes of a row, or `None` if it does not exist.
pub(super) type RowRead = Result<Option<Vec<u8>>, Error>;

/// Command for a replica, which executes its commands one after the other.
pub(super) enum ReplicaCommand {
    /// Apply the batch, make it durable, and report it.
    Write(Arc<ReplicatedBatch>),
    /// Read a row for the sequencer.
    Row(RowKey, Sender<RowRead>),
    /// Promise an epoch.
    Promise(u64),
    /// Report the position.
    Report,
    /// Catch up with the leader until few commits are missing, and report it.
    CatchUp,
    /// Catch up to exactly this commit. The writes after it follow in the queue.
    Join(Commit),
    /// Close the database and open it again as soon as the disk can be written to.
    Reopen,
    /// Rebuild the replica from the leader.
    Rebuild(Error),
}

/// Action that repairs a failed replica.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ReplicaRecovery {
    Reopen,
    Rebuild,
}

/// Event for the sequencer. The first number is the slot of the replica.
pub(super) enum ReplicaEvent {
    /// The replica is open and has this position.
    Opened(u64, ReplicaPosition),
    /// The replica cannot be opened.
    Unopened(u64, Error),
    /// The replica promised an epoch.
    Promised(u64, u64),
    /// The commit is durable in the replica.
    Applied(u64, Commit),
    /// The replica has almost caught up.
    Near(u64),
    /// The replica has caught up to the requested commit, and follows the leader.
    CaughtUp(u64),
    /// The replica no longer follows the leader.
    Failed(u64, Error, ReplicaRecovery),
    /// The replica did not answer a reader, or could not be copied, although no damage is known. Another one should lead.
    Silent(u64),
    /// A reader or the scrub found damage in the replica.
    Damaged(u64, Error),
    /// A replica is added; `true` for a voter.
    Attach(ReplicaPlace, bool),
    /// A learner becomes a voter.
    Promote(String),
    /// A replica is removed. The answer contains its thread.
    Detach(String, Sender<Result<Option<JoinHandle<()>>, Error>>),
}
