//! The events of a target that are in memory, and the choice of those that are sent next.
//!
//! Only the first event of each object can be sent. So the events of an object arrive in their order, and a slow one delays no
//! other object.

use std::collections::HashMap;
use std::collections::VecDeque;
use std::time::Duration;
use std::time::Instant;

use super::sender::SendError;
use crate::meta::RowKey;
use crate::meta::records::RetryState;
use crate::s3::event::DetailedEvent;
use crate::store::EventId;

/// While new events wait, retries get one of this many calls.
const RETRY_SHARE: usize = 8;

/// Pause of all retries after one was refused. It bounds the load that many refused events put on the target.
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// An event in memory.
pub(super) struct LoadedEvent {
    pub(super) id: EventId,
    pub(super) event: DetailedEvent,
    pub(super) place: EventPlace,
}

/// Where an event is stored.
pub(super) enum EventPlace {
    /// In this row of the queue with this index.
    Queue(usize, RowKey),
    /// Among the refused events, with this revision.
    Aside(u64, RetryState),
}

/// One call of the sender. It has the first event of each of these objects.
pub(super) struct SendCall {
    pub(super) objects: Vec<u64>,
    is_retry: bool,
}

/// Results that are not stored yet.
#[derive(Default)]
pub(super) struct SendResults {
    pub(super) confirmed: Vec<LoadedEvent>,
    /// The events of each object whose first one was refused, with the reason.
    pub(super) refused: Vec<(VecDeque<LoadedEvent>, String)>,
}

#[derive(Default)]
pub(super) struct EventWindow {
    /// Events by the hash of their object. An object stays until its results are taken, so that its rows are not loaded twice.
    objects: HashMap<u64, ObjectEvents>,
    /// Objects whose first event is new and can be sent.
    ready: VecDeque<u64>,
    /// The same for objects of a group that the target has refused. Each is sent alone, to find the refused ones.
    alone: VecDeque<u64>,
    /// The same for objects whose events were set aside.
    retries: VecDeque<u64>,
    retries_paused_until: Option<Instant>,
    confirmed: Vec<LoadedEvent>,
    refused: Vec<(u64, String)>,
    /// Numbers of running calls: all, and retries.
    running: usize,
    running_retries: usize,
    /// Number of calls since the last retry.
    since_retry: usize,
    /// Numbers of events in `objects`: from the queues, and retries.
    lengths: [usize; 2],
    /// `true` while no call may begin.
    pub(super) is_suspended: bool,
    /// Reason why no more calls begin in this pass.
    pub(super) failure: Option<String>,
}

struct ObjectEvents {
    events: VecDeque<LoadedEvent>,
    is_retry: bool,
}

impl EventWindow {
    /// Returns `None` if the object is not in the window, and otherwise whether its events are retries.
    pub(super) fn is_retry(&self, object: u64) -> Option<bool> {
        self.objects.get(&object).map(|object| object.is_retry)
    }

    /// Returns the number of retries, or that of the other events.
    pub(super) fn length(&self, of_retries: bool) -> usize {
        self.lengths[usize::from(of_retries)]
    }

    pub(super) fn is_empty(&self) -> bool {
        self.objects.is_empty()
    }

    /// Returns whether no call runs, and all results were taken.
    pub(super) fn is_settled(&self) -> bool {
        self.running == 0 && self.confirmed.is_empty() && self.refused.is_empty()
    }

    /// Adds an event behind those of its object, which must be in the same kind of place.
    pub(super) fn add(&mut self, event: LoadedEvent) {
        let (hash, is_retry) = (event.id.object, matches!(event.place, EventPlace::Aside(..)));
        let object = self.objects.entry(hash).or_insert(ObjectEvents { events: VecDeque::new(), is_retry });
        object.events.push_back(event);
        self.lengths[usize::from(is_retry)] += 1;
        if object.events.len() == 1 {
            if is_retry { &mut self.retries } else { &mut self.ready }.push_back(hash);
        }
    }

    /// Begins a call, if the limits of the sender allow one and an event can be sent.
    pub(super) fn begin(&mut self, (at_once, lanes): (usize, usize), now: Instant) -> Option<SendCall> {
        if self.is_suspended || self.failure.is_some() || self.running >= lanes.max(1) {
            return None;
        }
        let has_new = !self.ready.is_empty() || !self.alone.is_empty();
        // Half of the lanes stay free for new events, because retries may take long to fail.
        let is_retry = !self.retries.is_empty()
            && self.running_retries < (lanes / 2).max(1)
            && self.retries_paused_until.is_none_or(|until| until <= now)
            && (!has_new || self.since_retry + 1 >= RETRY_SHARE);
        let objects = match (is_retry, self.alone.is_empty()) {
            (true, _) => vec![self.retries.pop_front()?],
            (false, false) => vec![self.alone.pop_front()?],
            (false, true) if has_new => self.ready.drain(..self.ready.len().min(at_once.max(1))).collect(),
            (false, true) => return None,
        };
        self.since_retry = if is_retry { 0 } else { self.since_retry + 1 };
        self.running += 1;
        self.running_retries += usize::from(is_retry);
        Some(SendCall { objects, is_retry })
    }

    /// Returns the events of a call.
    pub(super) fn events_of<'a>(&'a self, call: &'a SendCall) -> impl Iterator<Item = &'a LoadedEvent> {
        call.objects.iter().filter_map(|object| self.objects.get(object)?.events.front())
    }

    /// Records the end of a call.
    pub(super) fn end(&mut self, call: &SendCall, outcome: Result<(), SendError>, now: Instant) {
        self.running -= 1;
        self.running_retries -= usize::from(call.is_retry);
        match (outcome, call.objects.as_slice()) {
            (Ok(()), objects) => objects.iter().for_each(|object| self.confirm(*object)),
            (Err(SendError::Refused(reason)), [object]) => {
                self.refused.push((*object, reason));
                if call.is_retry {
                    self.retries_paused_until = Some(now + RETRY_PAUSE);
                }
            }
            (Err(SendError::Refused(_)), objects) => self.alone.extend(objects),
            (Err(SendError::Unavailable(reason)), _) => self.failure = Some(reason),
        }
    }

    fn confirm(&mut self, hash: u64) {
        let Some(object) = self.objects.get_mut(&hash) else { return };
        self.confirmed.extend(object.events.pop_front());
        self.lengths[usize::from(object.is_retry)] -= 1;
        if !object.events.is_empty() {
            if object.is_retry { &mut self.retries } else { &mut self.ready }.push_back(hash);
        }
    }

    /// Takes the events of the objects with a backlog, if a lane is free and nothing is left for it. They must be set aside before
    /// the next results are stored. The first event of each object stays, because it is being sent.
    pub(super) fn take_backlogs(&mut self, lanes: usize) -> Vec<LoadedEvent> {
        let mut taken = Vec::new();
        if !self.ready.is_empty() || self.running >= lanes {
            return taken;
        }
        for object in self.objects.values_mut().filter(|object| !object.is_retry && object.events.len() > 1) {
            // Its revision is not known, so a refusal is not stored, and the sweep sends the event again.
            let place = EventPlace::Aside(0, RetryState::new(object.events[0].event.event.at));
            let first = LoadedEvent { id: object.events[0].id, event: object.events[0].event.clone(), place };
            self.lengths = [self.lengths[0] - object.events.len(), self.lengths[1] + 1];
            taken.extend(
                std::mem::replace(object, ObjectEvents { events: [first].into(), is_retry: true }).events,
            );
        }
        taken
    }

    /// Takes the results, and removes the objects that are done or refused. They must be stored before more events are loaded.
    pub(super) fn take_results(&mut self) -> SendResults {
        let mut results = SendResults { confirmed: std::mem::take(&mut self.confirmed), refused: Vec::new() };
        for (hash, reason) in self.refused.drain(..) {
            let Some(object) = self.objects.remove(&hash) else { continue };
            self.lengths[usize::from(object.is_retry)] -= object.events.len();
            results.refused.push((object.events, reason));
        }
        self.objects.retain(|_, object| !object.events.is_empty());
        results
    }
}

#[cfg(test)]
#[path = "window_tests.rs"]
mod tests;
