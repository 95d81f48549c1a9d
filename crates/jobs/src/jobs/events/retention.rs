//! Limits the queues of event notifications: deletes events that are too old, and the oldest ones if too many wait for a target.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::refused_retention::RefusedRetention;
use super::status::EventTargets;
use crate::base::Timestamp;
use crate::config::LiveSetting;
use crate::jobs::JobControl;
use crate::jobs::worker::Job;
use crate::jobs::worker::Sharing;
use crate::jobs::worker::Step;
use crate::jobs::worker::StepFuture;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::records::Event;
use crate::s3::notification::LOCAL_TARGET;
use crate::store::Error;
use crate::store::LISTENER;
use crate::store::Store;
use crate::sys::clock::Clock;

/// Rows read at once. Tests have queues of several batches.
const BATCH: usize = if cfg!(test) { 4 } else { 1000 };

/// Limits for the events that wait for a target.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EventLimits {
    /// Maximum age.
    pub keep: Duration,
    /// Number to which a queue is cut when a tenth more events wait.
    pub waiting_max: usize,
}

/// Limits for events whose target has been missing for a day.
const WITHOUT_TARGET: EventLimits =
    EventLimits { keep: Duration::from_secs(24 * 3600), waiting_max: 100_000 };

/// Limits for the events of a client that listens. It reads them several times a second.
const LISTENING: EventLimits = EventLimits { keep: Duration::from_secs(60), waiting_max: 100_000 };

/// Deletes events that are too old or too many.
pub struct EventRetentionJob {
    store: Arc<Store>,
    clock: Arc<dyn Clock>,
    targets: Arc<EventTargets>,
    limits: LiveSetting<EventLimits>,
    /// Counters of the queues by the ARN of their target.
    counters: BTreeMap<String, Counter>,
    /// Times since which this job has seen events wait for ARNs that no target has.
    missing_since: BTreeMap<String, Timestamp>,
    refused: RefusedRetention,
}

/// Counts the events in a queue. When the number is too high, it starts again at the beginning of the queue, because many may have
/// been delivered since they were counted.
#[derive(Default)]
struct Counter {
    /// Number of counted events, without those that this job has dropped since then.
    counted: usize,
    /// Last row that is counted.
    newest: Option<RowKey>,
    /// Last row of each batch of [`BATCH`] events, until the whole queue is counted.
    batches: Vec<RowKey>,
    /// `true` if the whole queue is counted, and only new events are added.
    is_complete: bool,
    /// Last event that is too old to stay. More events than the maximum were counted after it, so it is right to drop it, however many
    /// are delivered meanwhile.
    surplus_end: Option<RowKey>,
}

impl Counter {
    /// Counts the next batch of events. Returns whether more follow.
    async fn advance(&mut self, store: &Store, arn: &str, waiting_max: usize) -> Result<bool, Error> {
        let new = store.job_state().events_for(arn, self.newest.clone(), BATCH).await?;
        let is_behind = new.len() == BATCH;
        self.counted += new.len();
        if let Some((last, _)) = new.into_iter().last() {
            if !self.is_complete {
                self.batches.push(last.clone());
            }
            self.newest = Some(last);
        }
        if is_behind {
            return Ok(true);
        }
        if !self.is_complete {
            self.surplus_end = self.find_surplus_end(store, arn, waiting_max).await?;
            (self.batches, self.is_complete) = (Vec::new(), true);
        } else if self.surplus_end.is_none() && self.counted > waiting_max + waiting_max / 10 {
            // Without this tolerance, the full queue of a target that is away would be counted again for each new event.
            *self = Self::default();
            return Ok(true);
        }
        Ok(false)
    }

    /// Returns the last event after which `waiting_max` others were counted.
    async fn find_surplus_end(
        &self,
        store: &Store,
        arn: &str,
        waiting_max: usize,
    ) -> Result<Option<RowKey>, Error> {
        let surplus = self.counted.saturating_sub(waiting_max);
        if surplus == 0 {
            return Ok(None);
        }
        let complete = surplus / BATCH;
        let before = complete.checked_sub(1).map(|last| self.batches[last].clone());
        let Some(end) = self.batches.get(complete) else { return Ok(before) };
        // Some events of this batch are surplus. Those that stay are its last ones, however many were delivered meanwhile.
        let staying = self.counted.min((complete + 1) * BATCH) - surplus;
        let mut batch = store.job_state().events_for(arn, before.clone(), BATCH).await?;
        batch.retain(|(row, _)| row.order(end).is_le());
        let last = batch.len().checked_sub(staying + 1);
        Ok(last.map(|last| batch.swap_remove(last).0).or(before))
    }
}

impl EventRetentionJob {
    /// Creates the job. It first counts the queues.
    pub fn new(
        store: Arc<Store>,
        clock: Arc<dyn Clock>,
        targets: Arc<EventTargets>,
        limits: impl Into<LiveSetting<EventLimits>>,
    ) -> Self {
        Self {
            store,
            clock,
            targets,
            limits: limits.into(),
            counters: BTreeMap::new(),
            missing_since: BTreeMap::new(),
            refused: RefusedRetention::default(),
        }
    }

    async fn advance(&mut self) -> Result<Step, Error> {
        let mut awaited = self.store.job_state().awaited_targets().await?;
        // Changes that wait for a copy are never dropped.
        let copied = self.store.job_state().replication_targets().await?;
        awaited.retain(|arn| !copied.iter().any(|target| arn.starts_with(&target.record.arn())));
        awaited.retain(|arn| arn != crate::store::STANDBY_QUEUE);
        self.counters.retain(|arn, _| awaited.contains(arn));
        self.missing_since.retain(|arn, _| awaited.contains(arn) && !self.targets.contains(arn));
        let mut step = Step::Idle;
        for arn in awaited {
            let is_missing = !arn.starts_with(LISTENER) && !self.targets.contains(&arn);
            if is_missing && !self.missing_since.contains_key(&arn) {
                tracing::warn!(
                    target = arn,
                    "events wait for an ARN that no target has; they are dropped after a day"
                );
                self.missing_since.insert(arn.clone(), self.clock.now());
            }
            if self.trim(arn).await? == Step::Busy {
                step = Step::Busy;
            }
        }
        // Only a target that has existed can have refused events, so they keep its limits.
        let is_behind =
            self.refused.advance(&self.store, &self.targets, self.clock.now(), self.limits.get()).await?;
        Ok(if is_behind { Step::Busy } else { step })
    }

    /// Returns the limits of a queue. A target can be missing by mistake, as after a start without its settings. So its events stay
    /// for a day from then on, unless they pass the usual limits.
    fn limits_of(&self, arn: &str) -> EventLimits {
        let limits = self.limits.get();
        match self.missing_since.get(arn) {
            _ if arn.starts_with(LISTENER) => LISTENING,
            Some(since) if self.clock.now().since(*since) > WITHOUT_TARGET.keep => WITHOUT_TARGET,
            // Any owner of a bucket can write rules with ARNs of AWS, and so create queues.
            Some(_) if !arn.starts_with(LOCAL_TARGET) => {
                EventLimits { waiting_max: WITHOUT_TARGET.waiting_max, ..limits }
            }
            _ => limits,
        }
    }

    /// Counts new events of a queue, and deletes those that are too old or too many.
    async fn trim(&mut self, arn: String) -> Result<Step, Error> {
        let limits = self.limits_of(&arn);
        let counter = self.counters.entry(arn.clone()).or_default();
        let is_behind = counter.advance(&self.store, &arn, limits.waiting_max).await?;
        let now = self.clock.now();
        let oldest = self.store.job_state().events_for(&arn, None, BATCH).await?;
        let is_expired = |(row, event): &(RowKey, Stored<Event>)| {
            let is_surplus = counter.surplus_end.as_ref().is_some_and(|end| row.order(end).is_le());
            is_surplus || now.since(event.record.at) > limits.keep
        };
        let expired: Vec<RowKey> = oldest.into_iter().take_while(is_expired).map(|(row, _)| row).collect();
        let count = expired.len();
        if counter.is_complete {
            counter.counted = counter.counted.saturating_sub(count);
        }
        if count < BATCH {
            counter.surplus_end = None;
        }
        if count > 0 {
            self.drop_events(&arn, expired).await.inspect_err(|_| self.counters.clear())?;
        }
        Ok(if is_behind || count == BATCH { Step::Busy } else { Step::Idle })
    }

    async fn drop_events(&self, arn: &str, rows: Vec<RowKey>) -> Result<(), Error> {
        // The events of a client that has stopped listening are not missed.
        if arn.starts_with(LISTENER) {
            return self.store.job_state().forget_events(rows).await;
        }
        let count = rows.len();
        self.store.job_state().drop_events(self.targets.arn_for_losses(arn).as_deref(), rows).await?;
        tracing::warn!(
            target = arn,
            count,
            "dropped events that waited too long for their target, or were too many"
        );
        Ok(())
    }
}

impl Job for EventRetentionJob {
    fn name(&self) -> &'static str {
        "events"
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    fn pause(&self) -> Duration {
        Duration::from_secs(10)
    }

    fn reset(&mut self) {
        self.counters.clear();
        self.missing_since.clear();
        self.refused = RefusedRetention::default();
    }

    fn step<'a>(&'a mut self, _control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance())
    }
}

#[cfg(test)]
#[path = "retention_tests.rs"]
mod tests;
