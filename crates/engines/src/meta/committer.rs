//! Queue to the sequencer's thread.

use std::panic::AssertUnwindSafe;
use std::panic::catch_unwind;
use std::sync::Arc;
use std::sync::mpsc;
use std::thread::JoinHandle;

use crossbeam_channel::Receiver;
use crossbeam_channel::Sender;
use crossbeam_channel::TrySendError;

use super::CommitError;
use super::Error;
use super::ReplicaPlace;
use super::db::Setup;
use super::event::ReplicaEvent;
use super::replica_set::ReplicaSet;
use super::sequencer::Sequencer;
use super::transaction::Transaction;
use crate::sys::metrics::Metrics;

/// Maximum number of queued transactions. This is far more than the gateway lets requests be in progress, so a full queue means
/// that the disk has stopped.
const QUEUE_MAX: usize = 16_384;

pub(super) type CommitCallback = Box<dyn FnOnce(Result<u64, CommitError>) + Send>;

pub(super) struct PendingCommit {
    pub(super) transaction: Transaction,
    pub(super) done: CommitCallback,
}

impl PendingCommit {
    fn refuse(self) {
        (self.done)(Err(CommitError::Unavailable(Error::stopped("the committer has stopped"))));
    }
}

/// Queue to the thread that commits.
pub(super) struct Committer {
    queue: Option<Sender<PendingCommit>>,
    thread: Option<JoinHandle<()>>,
}

/// Arguments of the sequencer.
pub(super) struct Start<'a> {
    pub(super) places: &'a [ReplicaPlace],
    pub(super) voters: usize,
    pub(super) setup: Setup,
    pub(super) metrics: Arc<Metrics>,
    pub(super) set: Arc<ReplicaSet>,
    pub(super) events: Receiver<ReplicaEvent>,
}

impl Committer {
    /// Opens the replicas. Returns when reads work, and commits too if the present replicas are enough for
    /// them.
    pub(super) fn start(start: Start<'_>) -> Result<Self, Error> {
        let (queue, waiting) = crossbeam_channel::bounded(QUEUE_MAX);
        let (opened, opening) = mpsc::channel();
        let sequencer = Sequencer::new(start, opened)?;
        let thread = std::thread::Builder::new()
            .name("commit".to_owned())
            .spawn(move || {
                // After a panic, the queue would keep its transactions, and their callers would wait for ever.
                let _ = catch_unwind(AssertUnwindSafe(|| sequencer.run(&waiting)));
                waiting.into_iter().for_each(PendingCommit::refuse);
            })
            .map_err(|error| Error::stopped(error.to_string()))?;
        let committer = Self { queue: Some(queue), thread: Some(thread) };
        opening.recv().unwrap_or_else(|_| Err(Error::stopped("the committer has stopped")))?;
        Ok(committer)
    }

    pub(super) fn submit(&self, transaction: Transaction, done: CommitCallback) {
        let Some(queue) = &self.queue else { return };
        match queue.try_send(PendingCommit { transaction, done }) {
            Ok(()) => {}
            Err(TrySendError::Full(waiting)) => (waiting.done)(Err(CommitError::Overloaded)),
            Err(TrySendError::Disconnected(waiting)) => waiting.refuse(),
        }
    }
}

/// Commits the queued transactions, then stops.
impl Drop for Committer {
    fn drop(&mut self) {
        self.queue = None;
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}
