//! Delivery of the events for one target: loads them into a window, and stores the results of the lanes that send them.
//!
//! Loading and storing take turns. So an event that is loaded always finds the earlier events of its object, either in the window or
//! among the rows that are set aside.

use std::cell::Cell;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use super::lanes::Lanes;
use super::lanes::object_of;
use super::refusals::Refusals;
use super::refusals::after_refusal;
use super::sender::EventSender;
use super::status::Target;
use super::window::EventPlace;
use super::window::LoadedEvent;
use super::window::SendResults;
use crate::base::Timestamp;
use crate::jobs::consumer::PassError;
use crate::jobs::consumer::QueueConsumer;
use crate::meta::ParsedKey;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::records::RefusedEvent;
use crate::meta::records::RetryState;
use crate::s3::event::DetailedEvent;
use crate::s3::event::MessageFormat;
use crate::store::Error;
use crate::store::EventId;
use crate::store::QueueCursor;
use crate::store::Store;
use crate::sys::backoff::Backoff;
use crate::sys::timer;

/// Number of events that are read at once, and the number in the window from which none are read.
const BATCH: usize = 500;

/// Time for which the backlogs of a few objects may fill the window. Then they are set aside.
const FULL_MAX: Duration = Duration::from_millis(if cfg!(test) { 500 } else { 5000 });

/// Time for which the storing of results is repeated. A failover of a database takes less.
const STORING_MAX: Duration = Duration::from_secs(30);

/// Delays between these attempts. They are short, because no events are loaded meanwhile.
const STORING_BACKOFF: Backoff = Backoff::new(Duration::from_millis(250), Duration::from_secs(1));

/// Delivery to one target.
pub(super) struct Delivery {
    store: Arc<Store>,
    target: Arc<Target>,
    consumer: QueueConsumer,
    sender: Box<dyn EventSender>,
    arn: String,
    format: MessageFormat,
    started: Timestamp,
    /// Time at which the target last confirmed an event.
    confirmed: Cell<Option<Timestamp>>,
}

/// A pass over the queues. It lasts until nothing is left to send, or the target is unavailable.
struct DeliveryPass<'a> {
    delivery: &'a Delivery,
    lanes: &'a Lanes,
    cursors: &'a mut [QueueCursor],
    refusals: Refusals,
    /// Time of the last read of the queues; `None` if that read has left events behind.
    read: Option<Instant>,
    /// Last time at which the window had room for the events of the queues.
    had_room: Instant,
}

/// Changes of rows.
#[derive(Default)]
struct EventChanges {
    deleted: Vec<RowKey>,
    set_aside: Vec<(RowKey, EventId, RefusedEvent)>,
    updated: Vec<(EventId, Stored<RefusedEvent>)>,
    /// The rows that leave a queue, with its index.
    leaving: Vec<(usize, RowKey)>,
}

impl Delivery {
    pub(super) fn new(
        store: Arc<Store>,
        target: Arc<Target>,
        consumer: QueueConsumer,
        sender: Box<dyn EventSender>,
    ) -> Self {
        let format = if target.definition.is_aws { MessageFormat::Aws } else { MessageFormat::Minio };
        let (arn, started) = (target.definition.arn(), store.shared_time());
        Self { store, target, consumer, sender, arn, format, started, confirmed: Cell::new(None) }
    }

    /// Delivers the events for all ARNs of the target until the task is aborted.
    pub(super) async fn run(self) {
        let mut cursors: Vec<_> = self.target.definition.arns().into_iter().map(QueueCursor::new).collect();
        let mut refusals = Refusals::default();
        let pass = async || {
            // After a pass that fails or is dropped, another server may set events aside. So the next one knows nothing.
            let outcome = self.pass(&mut cursors, std::mem::take(&mut refusals)).await;
            if let Err(PassError::Failed(reason)) = &outcome {
                self.target.fail(reason.clone());
            }
            outcome.map(|known| refusals = known)
        };
        self.consumer.run(pass).await;
    }

    async fn pass(&self, cursors: &mut [QueueCursor], refusals: Refusals) -> Result<Refusals, PassError> {
        cursors.iter_mut().for_each(QueueCursor::rewind);
        let lanes = Lanes::default();
        let pass = DeliveryPass {
            delivery: self,
            lanes: &lanes,
            cursors,
            refusals,
            read: None,
            had_room: timer::now(),
        };
        tokio::select! {
            outcome = pass.run() => outcome,
            never = lanes.run(&*self.sender, self.format) => match never {},
        }
    }

    /// Commits changes. It retries, because confirmed events would otherwise be sent again.
    async fn commit(&self, changes: &EventChanges) -> Result<(), Error> {
        let attempt = async || {
            let state = self.store.job_state();
            if !changes.deleted.is_empty() {
                state.forget_events(changes.deleted.iter().cloned()).await?;
            }
            state.set_events_aside(&self.arn, &changes.set_aside).await?;
            state.update_refused_events(&self.arn, &changes.updated).await
        };
        let (begun, mut backoff) = (timer::now(), STORING_BACKOFF);
        while let Err(error) = attempt().await {
            if timer::since(begun) > STORING_MAX {
                return Err(error);
            }
            timer::sleep(backoff.next_delay()).await;
        }
        Ok(())
    }
}

impl DeliveryPass<'_> {
    /// Stores results and loads events in turn. It waits for all running calls before it ends, unless results cannot be stored.
    async fn run(mut self) -> Result<Refusals, PassError> {
        let poll = self.delivery.store.job_state().queue_poll_interval();
        loop {
            self.store_results().await?;
            let has_failed = self.lanes.window.borrow().failure.is_some();
            let loaded = if has_failed { Ok(false) } else { self.load().await };
            let has_more = loaded == Ok(true);
            if let Some(outcome) = self.outcome(loaded) {
                return outcome.map(|()| self.refusals);
            }
            self.lanes.has_events.notify_one();
            if has_more {
                tokio::task::yield_now().await;
            } else {
                timer::timeout(poll, self.lanes.has_results.notified()).await.unwrap_or_default();
            }
        }
    }

    /// Takes the result of [`Self::load`]. Returns the outcome of the pass if it is over.
    fn outcome(&self, loaded: Result<bool, PassError>) -> Option<Result<(), PassError>> {
        let mut window = self.lanes.window.borrow_mut();
        let has_more = loaded == Ok(true);
        window.is_suspended = loaded == Err(PassError::Suspended);
        if let Err(PassError::Failed(reason)) = loaded {
            window.failure = Some(reason);
        }
        if !window.is_settled() {
            return None;
        }
        if let Some(reason) = window.failure.take() {
            return Some(Err(PassError::Failed(reason)));
        }
        if window.is_suspended {
            return Some(Err(PassError::Suspended));
        }
        (window.is_empty() && !has_more).then(|| {
            self.delivery.target.recover(self.refusals.reason());
            Ok(())
        })
    }

    /// Deletes the events that the target has confirmed, and sets those aside that it has refused.
    async fn store_results(&mut self) -> Result<(), Error> {
        let SendResults { confirmed, refused } = self.lanes.window.borrow_mut().take_results();
        if confirmed.is_empty() && refused.is_empty() {
            return Ok(());
        }
        let Delivery { store, target, arn, .. } = self.delivery;
        let (count, now, mut changes) = (confirmed.len(), store.shared_time(), EventChanges::default());
        for event in confirmed {
            changes.delete(event, arn);
        }
        for (mut events, reason) in refused {
            let Some(first) = events.pop_front() else { continue };
            changes
                .set_aside(first, |state| after_refusal(state, &reason, now, self.delivery.confirmed.get()));
            for later in events.into_iter().filter(|later| matches!(later.place, EventPlace::Queue(..))) {
                changes.set_aside(later, RetryState::clone);
            }
        }
        self.commit(&changes).await?;
        if count > 0 {
            self.delivery.confirmed.set(Some(now));
            self.delivery.consumer.note_progress();
            target.succeed(count, now);
            store.metrics().events_delivered.inc_by(count as u64);
        }
        if self.lanes.window.borrow().failure.is_none() {
            target.recover(self.refusals.reason());
        }
        Ok(())
    }

    async fn commit(&mut self, changes: &EventChanges) -> Result<(), Error> {
        self.delivery.commit(changes).await?;
        for (queue, row) in &changes.leaving {
            self.cursors[*queue].acknowledge(std::slice::from_ref(row));
        }
        let updated = changes.updated.iter().map(|(id, row)| (id, &row.record));
        for (id, event) in changes.set_aside.iter().map(|(_, id, event)| (id, event)).chain(updated) {
            self.refusals.add(id.object, &event.state);
        }
        Ok(())
    }

    /// Loads events if the window has room. Returns whether it can load more at once.
    async fn load(&mut self) -> Result<bool, PassError> {
        let Delivery { store, consumer, arn, started, .. } = self.delivery;
        consumer.check().await?;
        let window = &self.lanes.window;
        let has_room = |for_retries| window.borrow().length(for_retries) < BATCH;
        if has_room(true) && self.refusals.is_sweeping() {
            let mut due = self.refusals.sweep(store, arn, *started).await?;
            due.retain(|event| window.borrow().is_retry(event.id.object).is_none());
            due.into_iter().for_each(|event| window.borrow_mut().add(event));
        }
        if has_room(false) {
            self.had_room = timer::now();
        } else if timer::since(self.had_room) > FULL_MAX {
            self.set_backlogs_aside().await?;
        }
        let is_due =
            self.read.is_none_or(|read| timer::since(read) >= store.job_state().queue_poll_interval());
        if has_room(false) && (is_due || window.borrow().is_empty()) {
            self.read = Some(timer::now());
            for queue in 0..self.cursors.len() {
                let rows = store.job_state().read_queue(&mut self.cursors[queue], BATCH).await?;
                self.read = self.read.filter(|_| rows.len() < BATCH);
                self.admit(queue, rows).await?;
            }
        }
        Ok(has_room(true) && self.refusals.is_sweeping() || has_room(false) && self.read.is_none())
    }

    async fn set_backlogs_aside(&mut self) -> Result<(), Error> {
        let events = self.lanes.window.borrow_mut().take_backlogs(self.delivery.sender.limits().1);
        let mut changes = EventChanges::default();
        for event in events {
            changes.set_aside(event, RetryState::clone);
        }
        self.commit(&changes).await
    }

    /// Adds the events of a queue to the window. Those of objects with refused events are set aside behind them.
    async fn admit(&mut self, queue: usize, rows: Vec<(RowKey, DetailedEvent)>) -> Result<(), Error> {
        if rows.is_empty() {
            return Ok(());
        }
        // A promotion can raise the base during a pass, so it is read after the events.
        let sequencers = self.delivery.store.job_state().sequencers().await?;
        let (mut changes, mut held) = (EventChanges::default(), HashSet::new());
        for (row, event) in rows {
            let (commit, number) = match row.parse() {
                Some(ParsedKey::Event(_, commit, number)) => (commit, number),
                _ => (0, 0),
            };
            let object = EventId::hash(&object_of(&event.event));
            let id = EventId { object, sequencer: sequencers.of(commit), number };
            let event = LoadedEvent { id, event, place: EventPlace::Queue(queue, row) };
            if !event.event.is_sent_in(self.delivery.format) {
                changes.delete(event, &self.delivery.arn);
            } else if held.contains(&object) || self.has_refused_events(object).await? {
                held.insert(object);
                changes.set_aside(event, RetryState::clone);
            } else {
                self.lanes.window.borrow_mut().add(event);
            }
        }
        self.commit(&changes).await
    }

    async fn has_refused_events(&self, object: u64) -> Result<bool, Error> {
        let Delivery { store, arn, .. } = self.delivery;
        let in_window = self.lanes.window.borrow().is_retry(object);
        match in_window {
            Some(is_retry) => Ok(is_retry),
            None if !self.refusals.may_contain(object) => Ok(false),
            None => Ok(!store.job_state().refused_events(arn, Some(object), None, 1).await?.is_empty()),
        }
    }
}

impl EventChanges {
    fn delete(&mut self, event: LoadedEvent, arn: &str) {
        match event.place {
            EventPlace::Queue(queue, row) => {
                self.leaving.push((queue, row.clone()));
                self.deleted.push(row);
            }
            EventPlace::Aside(..) => self.deleted.push(event.id.row(arn)),
        }
    }

    /// Stores an event among the refused ones. `change` gets its state and returns the new one.
    fn set_aside(&mut self, loaded: LoadedEvent, change: impl FnOnce(&RetryState) -> RetryState) {
        let LoadedEvent { id, event, place } = loaded;
        match place {
            EventPlace::Queue(queue, row) => {
                let state = change(&RetryState::new(event.event.at));
                self.leaving.push((queue, row.clone()));
                self.set_aside.push((row, id, RefusedEvent { state, event }));
            }
            EventPlace::Aside(revision, state) => {
                self.updated
                    .push((id, Stored { revision, record: RefusedEvent { state: change(&state), event } }));
            }
        }
    }
}
