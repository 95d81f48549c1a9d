//! Finds the refused events of a target that are due, and decides when an event is sent again.
//!
//! The events are rows, and nothing here grows with their number. A sweep reads all of them page by page, again and again. So it
//! also notices what operators have changed through any server.

use std::collections::HashMap;
use std::collections::HashSet;
use std::time::Duration;
use std::time::Instant;

use super::window::EventPlace;
use super::window::LoadedEvent;
use crate::base::Timestamp;
use crate::meta::records::RetryState;
use crate::store::Error;
use crate::store::EventId;
use crate::store::Store;
use crate::sys::backoff::Backoff;
use crate::sys::timer;

/// Number of rows that are read at once. Tests have sweeps of several pages.
const PAGE: usize = if cfg!(test) { 50 } else { 500 };

/// Maximum number of events of one object that a sweep returns. It leaves room in the window for the retries of others.
const OF_OBJECT_MAX: usize = 100;

/// Pause between two sweeps, for each page that the first one has read.
const PAUSE_OF_PAGE: Duration = Duration::from_millis(if cfg!(test) { 50 } else { 500 });

/// Maximum pause between two sweeps.
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// Maximum delay of a retry if the target has confirmed other events since the first refusal.
const DELAY_MAX: Duration = Duration::from_secs(300);

/// Maximum delay otherwise. The target may refuse everything because it is out of order.
const DELAY_IN_OUTAGE_MAX: Duration = Duration::from_secs(30);

/// Maximum number of characters of a stored reason.
const REASON_MAX: usize = 1500;

/// The sweep over the refused events of a target, and its results.
#[derive(Default)]
pub(super) struct Refusals {
    /// Result of the last complete sweep, and the refusals since.
    known: Option<SweepSummary>,
    /// Result of the running sweep so far.
    found: SweepSummary,
    after: Option<EventId>,
    pages: u32,
    paused_until: Option<Instant>,
}

#[derive(Default)]
struct SweepSummary {
    /// 16 bits of the hash of each object.
    objects: HashSet<u16>,
    reason: Option<String>,
}

impl SweepSummary {
    fn add(&mut self, object: u64, state: &RetryState) {
        self.objects.insert(object as u16);
        if state.attempts > 0 {
            self.reason = Some(state.reason.clone());
        }
    }
}

impl Refusals {
    /// Returns `false` if no event of an object is set aside. Otherwise the rows must tell.
    pub(super) fn may_contain(&self, object: u64) -> bool {
        self.known.as_ref().is_none_or(|known| known.objects.contains(&(object as u16)))
    }

    /// Returns the reason of a refusal, if there are refused events.
    pub(super) fn reason(&self) -> Option<&str> {
        self.known.as_ref().unwrap_or(&self.found).reason.as_deref()
    }

    /// Records that an event was set aside.
    pub(super) fn add(&mut self, object: u64, state: &RetryState) {
        if self.known.as_ref().is_some_and(|known| known.objects.is_empty()) {
            self.paused_until = Some(timer::now() + PAUSE_OF_PAGE);
        }
        self.known.iter_mut().chain([&mut self.found]).for_each(|summary| summary.add(object, state));
    }

    /// Returns whether the sweep has a page to read now.
    pub(super) fn is_sweeping(&self) -> bool {
        self.paused_until.is_none_or(|until| until <= timer::now())
    }

    /// Reads the next page. Returns the events of the objects whose first event is due. Those that were refused before `started`
    /// are due at once, because the target may have another URL now.
    pub(super) async fn sweep(
        &mut self,
        store: &Store,
        arn: &str,
        started: Timestamp,
    ) -> Result<Vec<LoadedEvent>, Error> {
        let rows = store.job_state().refused_events(arn, None, self.after, PAGE).await?;
        // Each page begins with the first event of an object. The next sweep finds the events that this one skips.
        self.after = rows.get(PAGE - 1).map(|(id, _)| EventId::end_of(id.object));
        self.pages += 1;
        let (now, mut due, mut current) = (store.shared_time(), Vec::<LoadedEvent>::new(), None);
        let mut attempts = HashMap::new();
        for (id, row) in rows {
            let state = row.record.state;
            if current.is_none_or(|(object, _)| object != id.object) {
                self.found.add(id.object, &state);
                // A time far ahead means that the clock was set back.
                let is_older = state.last < started && started <= now;
                let is_due = state.next <= now || is_older || state.next > now.plus(DELAY_MAX);
                current = Some((id.object, is_due));
                attempts.insert(id.object, state.attempts);
            }
            let has_enough =
                due.iter().nth_back(OF_OBJECT_MAX - 1).is_some_and(|other| other.id.object == id.object);
            if current == Some((id.object, true)) && !has_enough {
                due.push(LoadedEvent {
                    id,
                    event: row.record.event,
                    place: EventPlace::Aside(row.revision, state),
                });
            }
        }
        // An event that ends the process of a hook fails again and again. It must not always come before the others.
        due.sort_by_key(|event| attempts.get(&event.id.object).copied());
        if self.after.is_none() {
            let (found, pages) = (std::mem::take(&mut self.found), std::mem::take(&mut self.pages));
            let pause =
                if found.objects.is_empty() { PAUSE_MAX } else { PAUSE_MAX.min(PAUSE_OF_PAGE * pages) };
            (self.known, self.paused_until) = (Some(found), Some(timer::now() + pause));
        }
        Ok(due)
    }
}

/// Returns the state of an event after another refusal. `confirmed` is the time at which the target last took an event.
pub(super) fn after_refusal(
    state: &RetryState,
    reason: &str,
    now: Timestamp,
    confirmed: Option<Timestamp>,
) -> RetryState {
    let first = if state.attempts == 0 { now } else { state.first };
    let max =
        if confirmed.is_some_and(|confirmed| confirmed > first) { DELAY_MAX } else { DELAY_IN_OUTAGE_MAX };
    let bound = Duration::from_secs(1 << state.attempts.min(16)).min(max);
    RetryState {
        happened: state.happened,
        attempts: state.attempts.saturating_add(1),
        first,
        last: now,
        next: now.plus(Backoff::new(bound, bound).next_delay()),
        reason: reason.chars().take(REASON_MAX).collect(),
    }
}

#[cfg(test)]
#[path = "refusals_tests.rs"]
mod tests;
