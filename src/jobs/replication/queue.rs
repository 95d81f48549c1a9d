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
use crate::meta::records::Event;
use crate::s3::event::EventType;
use crate::store::QueueCursor;
use crate::store::refused_queue;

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
pub(super) struct Queue {
    copier: Copier,
    status: TargetStatus,
    consumer: QueueConsumer,
    /// `true` until a pass is complete. The target may have changes that an interrupted pass has sent.
    is_repeated: Cell<bool>,
    /// Start of the current period of [`RETRY_BUDGET`], and the number of retries in it.
    retries: Cell<(Instant, usize)>,
}

/// Changes that were read, in the order of the queue.
#[derive(Default)]
struct Window {
    waiting: VecDeque<(RowKey, Event)>,
    /// Keys of the objects that are being copied.
    busy: HashSet<String>,
}

impl Queue {
    pub(super) fn new(copier: Copier, status: TargetStatus, consumer: QueueConsumer) -> Self {
        let retries = Cell::new((Instant::now(), 0));
        Self { copier, status, consumer, is_repeated: Cell::new(true), retries }
    }

    /// Copies new changes until the task is aborted.
    pub(super) async fn run(&self) {
        let mut cursor = QueueCursor::new(self.copier.arn.clone());
        let pass = async || {
            let outcome = self.pass(&mut cursor, false).await;
            self.is_repeated.set(outcome.is_err());
            match &outcome {
                Ok(()) => self.status.recover(),
                Err(PassError::Failed(reason)) => self.status.fail(reason.clone()),
                Err(PassError::Suspended) => {}
            }
            outcome
        };
        self.consumer.run(pass).await;
    }

    /// Retries refused changes, in parallel with the main queue: every minute, and when an operator asks.
    pub(super) async fn run_refused(&self, wants_retry: &Cell<bool>) {
        let mut cursor = QueueCursor::new(refused_queue(&self.copier.arn));
        loop {
            let before = self.status.refusals();
            match self.pass(&mut cursor, true).await {
                Err(PassError::Failed(reason)) => self.status.fail(reason),
                Ok(()) | Err(PassError::Suspended) => self.status.forget_refusals(before),
            }
            let begun = Instant::now();
            while begun.elapsed() < RETRY_REFUSED && !wants_retry.take() {
                tokio::time::sleep(TICK).await;
            }
        }
    }

    /// Copies the changes of a queue. A change that the target refuses moves to the queue of refused ones, or
    /// stays there. After an error, the running copies are dropped, and their changes stay in the queue.
    async fn pass(&self, cursor: &mut QueueCursor, were_refused: bool) -> Result<(), PassError> {
        let (mut window, mut running) = (Window::default(), FuturesUnordered::new());
        let parallel = if were_refused { PARALLEL_REFUSED } else { PARALLEL };
        cursor.rewind();
        loop {
            self.consumer.check().await?;
            if window.first_ready().is_none() && window.waiting.len() < WINDOW / 2 {
                window.waiting.extend(self.consumer.read(cursor, WINDOW).await?);
            }
            while running.len() < parallel
                && let Some(change) = window.next(self.is_repeated.get(), were_refused)
            {
                running.push(async { (self.copy(&change).await, change) });
            }
            // New changes are read meanwhile, because a large object can take hours.
            let Ok(ended) = tokio::time::timeout(TICK, running.next()).await else { continue };
            let Some((result, change)) = ended else { return Ok(()) };
            match result {
                Ok(bytes) => {
                    cursor.acknowledge(&change.rows);
                    let metrics = self.copier.store.metrics();
                    metrics.replicated_changes.inc_by(change.rows.len() as u64);
                    metrics.replicated_bytes.inc_by(bytes);
                    self.status.succeed(change.rows.len(), bytes, self.copier.store.shared_time());
                }
                Err(CopyError::Unavailable(reason)) => return Err(PassError::Failed(reason)),
                Err(CopyError::Refused(reason)) => {
                    if !were_refused {
                        let moved = self.copier.refuse(&change).await;
                        moved.map_err(|error| PassError::Failed(error.to_string()))?;
                        cursor.acknowledge(&change.rows);
                    }
                    // This follows the move, so that a pass that counts this refusal also finds its change.
                    self.status.refuse(reason);
                }
            }
            window.busy.remove(&change.event.key);
        }
    }

    /// Copies a change. It is retried after transient errors, so that the changes of its object stay in order.
    /// If it still fails although the target answers other requests, it counts as refused.
    async fn copy(&self, change: &Change) -> Result<u64, CopyError> {
        let mut backoff = TARGET_BACKOFF;
        let mut result = self.copier.copy(change).await;
        for _ in 0..RETRIES {
            if !matches!(result, Err(CopyError::Unavailable(_))) || change.was_refused || !self.take_retry() {
                break;
            }
            tokio::time::sleep(backoff.next_delay()).await;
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
            if since.elapsed() > RETRY_REFUSED { (Instant::now(), 0) } else { (since, count) };
        self.retries.set((since, count + 1));
        count < RETRY_BUDGET
    }
}

impl Window {
    /// Returns the position of the first change of an object that is not being copied.
    fn first_ready(&self) -> Option<usize> {
        self.waiting.iter().position(|(_, event)| !self.busy.contains(&event.key))
    }

    /// Takes the first change that is ready, together with the next changes of the same version.
    fn next(&mut self, is_repeated: bool, was_refused: bool) -> Option<Change> {
        let mut index = self.first_ready()?;
        let (row, event) = self.waiting.remove(index)?;
        self.busy.insert(event.key.clone());
        let (mut rows, mut has_content) = (vec![row], event.kind == EventType::Put);
        while let Some((_, other)) = self.waiting.get(index).filter(|_| event.kind != EventType::Delete) {
            if other.key != event.key {
                index += 1;
            } else if other.version == event.version && other.kind != EventType::Delete {
                has_content |= other.kind == EventType::Put;
                rows.extend(self.waiting.remove(index).map(|(row, _)| row));
            } else {
                break;
            }
        }
        let (is_repeated, upload) = (Cell::new(is_repeated), RefCell::new(event.copy.clone()));
        Some(Change { rows, event, has_content, is_repeated, was_refused, upload })
    }
}

#[cfg(test)]
#[path = "queue_tests.rs"]
mod tests;
