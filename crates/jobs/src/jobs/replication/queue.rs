//! Copies the changes in the queues of a target: several objects at a time, the changes of one in order.

use std::cell::Cell;
use std::cell::RefCell;
use std::collections::HashSet;
use std::collections::VecDeque;
use std::time::Duration;
use std::time::Instant;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;

use super::copier::Change;
use super::copier::Copier;
use super::remote::CopyError;
use super::status::TargetStatus;
use crate::jobs::consumer::PassError;
use crate::jobs::consumer::QueueConsumer;
use crate::jobs::consumer::TARGET_BACKOFF;
use crate::meta::RowKey;
use crate::meta::records::ChangeNotes;
use crate::meta::records::CopyState;
use crate::meta::records::Event;
use crate::s3::event::EventType;
use crate::store::QueueCursor;
use crate::store::refused_queue;
use crate::store::skipped_queue;
use crate::sys::timer;

/// Number of objects that are copied at the same time.
const PARALLEL: usize = 16;

/// Number of objects at the same time among those that the target has refused before.
const PARALLEL_REFUSED: usize = 4;

/// Number of changes that are read ahead.
const WINDOW: usize = 1000;

/// Longest time until running copies are joined by new changes, or dropped because the job is paused.
const TICK: Duration = Duration::from_secs(1);

/// Number of retries of a change after transient errors.
const RETRIES: usize = 3;

/// Number of such retries for all changes in [`RETRY_REFUSED`]. If many fail, others must not wait for them.
const RETRY_BUDGET: usize = 32;

/// Time between two passes over the changes that the target has refused.
const RETRY_REFUSED: Duration = Duration::from_secs(60);

/// Queues of one target: that of new changes, and that of refused ones.
pub(super) struct Queue<'a> {
    copier: &'a Copier,
    status: &'a TargetStatus,
    consumer: &'a QueueConsumer,
    /// Keys of the objects that are being copied, from either queue.
    busy: RefCell<HashSet<String>>,
    /// `true` until a pass is complete. The target may have changes that an interrupted pass has sent.
    is_repeated: Cell<bool>,
    /// Start of the current period of [`RETRY_BUDGET`], and the number of retries in it.
    retries: Cell<(Instant, usize)>,
}

/// Changes that were read, in the order of the queue.
#[derive(Default)]
struct Window {
    waiting: VecDeque<(RowKey, Event)>,
}

/// Keeps other changes of an object waiting until it is dropped.
struct BusyKey<'a>(&'a RefCell<HashSet<String>>, String);

impl Drop for BusyKey<'_> {
    fn drop(&mut self) {
        self.0.borrow_mut().remove(&self.1);
    }
}

impl<'a> Queue<'a> {
    pub(super) fn new(copier: &'a Copier, status: &'a TargetStatus, consumer: &'a QueueConsumer) -> Self {
        let (busy, retries) = (RefCell::default(), Cell::new((timer::now(), 0)));
        Self { copier, status, consumer, busy, is_repeated: Cell::new(true), retries }
    }

    /// Copies new changes until the task is aborted.
    pub(super) async fn run(&self) {
        let mut cursor = QueueCursor::new(self.copier.arn.clone());
        let pass = async || {
            let outcome = self.pass(&mut cursor, false).await;
            self.is_repeated.set(outcome.is_err());
            match &outcome {
                Ok(()) | Err(PassError::Suspended) => self.status.recover(),
                Err(PassError::Failed(reason)) => self.status.fail(reason.clone()),
            }
            outcome
        };
        self.consumer.run(pass).await;
    }

    /// Retries refused changes, in parallel with the main queue: every minute, and when an operator asks.
    pub(super) async fn run_refused(&self, id: &str) {
        let (mut cursor, mut skipped) = (QueueCursor::new(refused_queue(&self.copier.arn)), None);
        let requests = async || {
            self.copier.store.job_state().replication_state(id).await.ok().map(|state| state.retries)
        };
        loop {
            let before = requests().await;
            let outcome = async {
                self.pass(&mut cursor, true).await?;
                self.copier.store.job_state().prune_removals(&self.copier.arn, id).await?;
                self.prune_skipped(&mut skipped).await
            };
            // The watch of the target shows why it does not answer.
            let pause = if outcome.await == Err(PassError::Suspended) { TICK } else { RETRY_REFUSED };
            let begun = timer::now();
            while timer::since(begun) < pause && requests().await == before {
                timer::sleep(TICK).await;
            }
        }
    }

    /// Removes versions that were deleted or copied from the next page of the skipped ones. If a repair has skipped a version
    /// again, its later row stays.
    async fn prune_skipped(&self, after: &mut Option<RowKey>) -> Result<(), PassError> {
        let jobs = self.copier.store.job_state();
        let rows = jobs.queued::<Event>(&skipped_queue(&self.copier.arn), after.take(), WINDOW).await?;
        *after = rows.get(WINDOW - 1).map(|(row, _)| row.clone());
        let (mut outdated, mut listed) = (Vec::new(), HashSet::new());
        for (row, event) in rows.into_iter().rev() {
            let object = jobs.changed_version(&event.record).await?;
            let state = object.and_then(|object| self.copier.state(&object.record).map(|copy| copy.state));
            if state != Some(CopyState::Failed)
                || !listed.insert((event.record.key, event.record.version.map(|id| id.to_string())))
            {
                outdated.push(row);
            }
        }
        if !outdated.is_empty() {
            jobs.forget_events(outdated).await?;
        }
        Ok(())
    }

    /// Copies the changes of a queue. A change that the target refuses moves to the queue of refused ones, or
    /// stays there. After an error, the running copies are dropped, and their changes stay in the queue.
    async fn pass(&self, cursor: &mut QueueCursor, were_refused: bool) -> Result<(), PassError> {
        let (mut window, mut running) = (Window::default(), FuturesUnordered::new());
        let parallel = if were_refused { PARALLEL_REFUSED } else { PARALLEL };
        cursor.rewind();
        loop {
            self.consumer.check().await?;
            let is_blocked = window.first_ready(&self.busy.borrow()).is_none();
            if is_blocked && window.waiting.len() < WINDOW / 2 {
                window.waiting.extend(self.consumer.read(cursor, WINDOW).await?);
            }
            while running.len() < parallel {
                let next = window.next(&self.busy.borrow(), self.is_repeated.get(), were_refused);
                let Some(change) = next else { break };
                self.busy.borrow_mut().insert(change.event.key.clone());
                let key = BusyKey(&self.busy, change.event.key.clone());
                running.push(async { (self.copy(&change).await, change, key) });
            }
            if running.is_empty() && !window.waiting.is_empty() {
                // The other queue copies these objects.
                timer::sleep(TICK / 10).await;
                continue;
            }
            // New changes are read meanwhile, because a large object can take hours.
            let Ok(ended) = timer::timeout(TICK, running.next()).await else { continue };
            let Some((result, change, _key)) = ended else { return Ok(()) };
            self.record(cursor, &change, result).await?;
        }
    }

    async fn record(
        &self,
        cursor: &mut QueueCursor,
        change: &Change,
        result: Result<Option<u64>, CopyError>,
    ) -> Result<(), PassError> {
        match result {
            Ok(sent) => {
                cursor.acknowledge(&change.rows);
                self.copier.remote.seen.note_change();
                let Some(bytes) = sent else { return Ok(()) };
                self.consumer.note_progress();
                let metrics = self.copier.store.metrics();
                metrics.replicated_changes.inc_by(change.rows.len() as u64);
                metrics.replicated_bytes.inc_by(bytes);
                self.status.succeed(change.rows.len(), bytes, self.copier.store.shared_time());
            }
            Err(CopyError::Unavailable(reason)) => return Err(PassError::Failed(reason)),
            Err(CopyError::Refused(reason)) => {
                let noted = self.copier.refuse(change, &reason).await;
                noted.map_err(|error| PassError::Failed(error.to_string()))?;
                if !change.was_refused {
                    cursor.acknowledge(&change.rows);
                }
            }
        }
        Ok(())
    }

    /// Copies a change. It is retried after transient errors, so that the changes of its object stay in order.
    /// If it still fails although the target answers other requests, it counts as refused.
    async fn copy(&self, change: &Change) -> Result<Option<u64>, CopyError> {
        let mut backoff = TARGET_BACKOFF;
        let mut result = self.copier.copy(change).await;
        for _ in 0..RETRIES {
            if !matches!(result, Err(CopyError::Unavailable(_))) || change.was_refused || !self.take_retry() {
                break;
            }
            timer::sleep(backoff.next_delay()).await;
            // The attempt may have succeeded although its answer is lost.
            change.is_repeated.set(true);
            result = self.copier.copy(change).await;
        }
        match result {
            Err(CopyError::Unavailable(reason)) => {
                match self.copier.remote.setting("versioning", "Status").await {
                    Ok(_) => Err(CopyError::Refused(reason)),
                    Err(_) => Err(CopyError::Unavailable(reason)),
                }
            }
            result => result,
        }
    }

    /// Takes one retry from the budget of this minute. Returns `false` if none is left.
    fn take_retry(&self) -> bool {
        let (since, count) = self.retries.get();
        let (since, count) =
            if timer::since(since) > RETRY_REFUSED { (timer::now(), 0) } else { (since, count) };
        self.retries.set((since, count + 1));
        count < RETRY_BUDGET
    }
}

impl Window {
    /// Returns the position of the first change of an object that is not being copied.
    fn first_ready(&self, busy: &HashSet<String>) -> Option<usize> {
        self.waiting.iter().position(|(_, event)| !busy.contains(&event.key))
    }

    /// Takes the first change that is ready, together with the next changes of the same version.
    fn next(&mut self, busy: &HashSet<String>, is_repeated: bool, was_refused: bool) -> Option<Change> {
        let mut index = self.first_ready(busy)?;
        let (row, event) = self.waiting.remove(index)?;
        let mut notes = ChangeNotes::of(&event);
        let (mut rows, mut has_content) = (vec![row], event.kind == EventType::Put);
        while let Some((_, other)) = self.waiting.get(index).filter(|_| event.kind != EventType::Delete) {
            if other.key != event.key {
                index += 1;
                continue;
            }
            // A change has only one upload, so the second one would stay at the target.
            let later = ChangeNotes::of(other);
            let has_two_uploads = notes.upload.is_some() && later.upload.is_some();
            if other.version == event.version && other.kind != EventType::Delete && !has_two_uploads {
                has_content |= other.kind == EventType::Put;
                notes.join(later);
                rows.extend(self.waiting.remove(index).map(|(row, _)| row));
            } else {
                break;
            }
        }
        let (is_repeated, upload) = (Cell::new(is_repeated), RefCell::new(notes.upload.clone()));
        Some(Change { rows, event, notes, has_content, is_repeated, was_refused, upload })
    }
}

#[cfg(test)]
#[path = "queue_tests.rs"]
mod tests;
