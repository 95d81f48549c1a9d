//! The consumer of the queues of a target, for events and replication.
//!
//! It repeats passes over the queues, keeps the lease of the target, and backs off after errors. A pass only
//! decides what to do with the rows. A row stays in its queue until a pass deletes it, so each row is
//! processed at least once, even if a pass is dropped.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::time::Instant;

use tokio::sync::Mutex;
use tokio::task::JoinHandle;

use super::JobControl;
use crate::meta::RowKey;
use crate::meta::records::Event;
use crate::store::Error;
use crate::store::LeaseHolder;
use crate::store::LeaseOutcome;
use crate::store::QueueCursor;
use crate::store::Store;
use crate::sys::backoff::Backoff;
use crate::sys::timer;

/// Time after the last step of a job at which its consumers stop reading, because the database does not answer.
const HEARTBEAT_MAX: Duration = Duration::from_secs(5);

/// Delays between attempts to reach a target.
pub(super) const TARGET_BACKOFF: Backoff = Backoff::new(Duration::from_millis(500), Duration::from_secs(30));

/// Reason why a pass ended before its queue was empty.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum PassError {
    /// The job is paused, or another server has the lease of the target.
    Suspended,
    /// The target or the metadata has failed. Operators see the reason.
    Failed(String),
}

impl From<Error> for PassError {
    fn from(error: Error) -> Self {
        Self::Failed(error.to_string())
    }
}

/// Consumer of the queues of one target.
pub(super) struct QueueConsumer {
    store: Arc<Store>,
    /// Name of the job, for its holds.
    job: &'static str,
    /// Time of the last step of the job.
    heartbeat: Rc<Cell<Instant>>,
    paused: Arc<AtomicBool>,
    /// `true` if the target has confirmed something in the current pass.
    has_progress: Cell<bool>,
    /// The lock prevents two renewals at the same time, which would conflict with each other.
    lease: Option<Mutex<LeaseHolder>>,
    /// Gets `false` if another server has the lease, and `true` if this one has it.
    on_lease: Box<dyn Fn(bool)>,
}

impl QueueConsumer {
    /// Repeats a pass until the task is aborted. A pass is dropped if another server takes over.
    pub(super) async fn run(&self, mut pass: impl AsyncFnMut() -> Result<(), PassError>) {
        let mut backoff = TARGET_BACKOFF;
        loop {
            let outcome = tokio::select! {
                outcome = pass() => outcome,
                () = self.lose_lease() => Err(PassError::Suspended),
            };
            // A target that fails again and again between successes must not get longer and longer pauses.
            if self.has_progress.take() {
                backoff = TARGET_BACKOFF;
            }
            if let Err(PassError::Failed(_)) = outcome {
                timer::sleep(backoff.next_delay()).await;
            } else {
                backoff = TARGET_BACKOFF;
                timer::sleep(self.store.job_state().queue_poll_interval()).await;
            }
        }
    }

    /// Records that the target has confirmed a row.
    pub(super) fn note_progress(&self) {
        self.has_progress.set(true);
    }

    /// Returns the next rows of a pass, about `limit` of them, if this server serves the target now.
    pub(super) async fn read(
        &self,
        cursor: &mut QueueCursor,
        limit: usize,
    ) -> Result<Vec<(RowKey, Event)>, PassError> {
        self.check().await?;
        let rows = self.store.job_state().read_queue(cursor, limit).await?;
        // The rows can be newer than a pause that began during the read.
        if self.paused.load(Ordering::Relaxed) { Err(PassError::Suspended) } else { Ok(rows) }
    }

    /// Checks that this server serves the target now.
    pub(super) async fn check(&self) -> Result<(), PassError> {
        let is_running =
            !self.paused.load(Ordering::Relaxed) && timer::since(self.heartbeat.get()) < HEARTBEAT_MAX;
        let may_serve =
            is_running && !self.store.holds().is_held(self.job).await? && self.hold_lease().await?;
        if may_serve { Ok(()) } else { Err(PassError::Suspended) }
    }

    async fn hold_lease(&self) -> Result<bool, Error> {
        let Some(lease) = &self.lease else { return Ok(true) };
        let is_held = lease.lock().await.hold().await? != LeaseOutcome::Taken;
        (self.on_lease)(is_held);
        Ok(is_held)
    }

    /// Renews the lease while a pass waits for its target. Returns when another server has it. An error does
    /// not end the pass, because it would lose what the target has confirmed. The next read reports the error.
    async fn lose_lease(&self) {
        loop {
            timer::sleep(Duration::from_secs(1)).await;
            if let Ok(false) = self.hold_lease().await {
                return;
            }
        }
    }
}

/// Tasks of a job, one for each target. `T` is the definition that a task uses.
pub(super) struct TargetTasks<T> {
    job: &'static str,
    heartbeat: Rc<Cell<Instant>>,
    paused: Arc<AtomicBool>,
    by_arn: BTreeMap<String, (T, JoinHandle<()>)>,
}

impl<T> TargetTasks<T> {
    pub(super) fn new() -> Self {
        Self {
            job: "",
            heartbeat: Rc::new(Cell::new(timer::now())),
            paused: Arc::default(),
            by_arn: BTreeMap::new(),
        }
    }

    /// Records a step of the job. Consumers read only while the job makes steps.
    pub(super) fn beat(&self) {
        self.heartbeat.set(timer::now());
    }

    /// Lets the consumers that are created from now on stop as soon as an operator pauses this job.
    pub(super) fn follow(&mut self, control: &JobControl) {
        (self.job, self.paused) = (control.name(), control.pause_flag());
    }

    /// Creates a consumer that needs the lease with this name.
    pub(super) fn consumer(
        &self,
        store: &Arc<Store>,
        lease: &str,
        on_lease: impl Fn(bool) + 'static,
    ) -> QueueConsumer {
        let (heartbeat, lease) = (Rc::clone(&self.heartbeat), store.lease(lease).map(Mutex::new));
        let paused = Arc::clone(&self.paused);
        QueueConsumer {
            store: Arc::clone(store),
            job: self.job,
            heartbeat,
            paused,
            has_progress: Cell::new(false),
            lease,
            on_lease: Box::new(on_lease),
        }
    }

    pub(super) fn contains(&self, arn: &str) -> bool {
        self.by_arn.contains_key(arn)
    }

    pub(super) fn spawn(&mut self, arn: String, target: T, task: impl Future<Output = ()> + 'static) {
        self.by_arn.insert(arn, (target, tokio::task::spawn_local(task)));
    }

    /// Aborts the tasks of targets that were removed or changed, and forgets tasks that have panicked.
    pub(super) fn retain(&mut self, is_current: impl Fn(&T) -> bool) {
        let ended = self.by_arn.extract_if(.., |_, (target, task)| !is_current(target) || task.is_finished());
        ended.for_each(|(_, (_, task))| task.abort());
    }
}

impl<T> Drop for TargetTasks<T> {
    fn drop(&mut self) {
        self.retain(|_| false);
    }
}

#[cfg(test)]
#[path = "consumer_tests.rs"]
mod tests;
