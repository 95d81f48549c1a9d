//! Objects whose events a target has refused. They wait, and those of other objects go on.

use std::collections::HashMap;
use std::time::Duration;
use std::time::Instant;

use crate::sys::backoff::Backoff;

/// Delays until the events of an object are retried.
const RETRY: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(300));

/// Number of refused objects at which the target counts as unavailable.
const OBJECTS_MAX: usize = 1000;

#[derive(Default)]
pub(super) struct Refusals {
    objects: HashMap<String, Refusal>,
}

struct Refusal {
    reason: String,
    backoff: Backoff,
    /// Time of the next attempt.
    next: Instant,
}

impl Refusals {
    /// Records refusals with their reasons. `begun` is the start of the pass.
    pub(super) fn add(&mut self, refused: HashMap<String, String>, begun: Instant) {
        let now = Instant::now();
        // Clear the backoff of objects whose retry succeeded.
        self.objects.retain(|object, refusal| refusal.next > begun || refused.contains_key(object));
        for (object, reason) in refused {
            let mut backoff = self.objects.get(&object).map_or(RETRY, |refusal| refusal.backoff);
            let next = now + backoff.next_delay();
            self.objects.insert(object, Refusal { reason, backoff, next });
        }
    }

    /// Returns whether the events of an object must wait in the pass that began at `begun`. This does not
    /// change during a pass, because later events would overtake those that the pass has skipped.
    pub(super) fn is_waiting(&self, object: &str, begun: Instant) -> bool {
        self.objects.get(object).is_some_and(|refusal| refusal.next > begun)
    }

    pub(super) fn are_too_many(&self) -> bool {
        self.objects.len() >= OBJECTS_MAX
    }

    /// Returns the reason of a refusal whose retry is not due. The events of the others may have expired.
    pub(super) fn reason(&self) -> Option<String> {
        let now = Instant::now();
        self.objects.values().find(|refusal| refusal.next > now).map(|refusal| refusal.reason.clone())
    }
}
