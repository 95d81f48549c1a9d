//! Adapts the number of requests and their time limit to a webhook. Pure: the caller passes the time.
//!
//! A hook with one thread lets requests wait in line. It handles each of them, also those that the client has given up. So the time
//! limit of a request begins again whenever an earlier one gets its reply, and the number of requests falls while they wait in line.

use std::collections::BTreeMap;
use std::time::Duration;
use std::time::Instant;

use crate::config::WebhookOptions;

/// Maximum number of requests at the same time, without the option `parallel`.
const PARALLEL: usize = 16;

/// The same while the hook is silent, because all running requests are slow.
const PARALLEL_IN_SILENCE: usize = 64;

/// Number of requests at the start. It is below the backlog of small servers: Python's `http.server` has 5.
const PARALLEL_AT_START: usize = 4;

/// Time limit without the option `timeout`. A request that reaches it doubles the limit.
const TIMEOUT: Duration = Duration::from_secs(120);

/// Maximum to which the time limit is doubled.
const TIMEOUT_MAX: Duration = Duration::from_secs(16 * 60);

/// Time for which a doubled limit lasts after the last request that needed it.
const EXTENSION: Duration = Duration::from_secs(3600);

/// A wait up to this time is no sign of a problem.
const SLACK: Duration = Duration::from_secs(2);

/// The way in which a request has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum RequestEnd {
    /// The hook has confirmed or refused the event.
    Answered,
    /// The hook has said that it is overloaded, or has broken the connection.
    Overloaded,
    TimedOut,
    /// The request has not reached the hook, or its future was dropped.
    Unknown,
}

pub(super) struct WebhookPace {
    options: WebhookOptions,
    limit: usize,
    /// Time that the hook needs for its fastest events.
    fastest: Duration,
    /// The last request has begun or got its reply at this time.
    last_activity: Option<Instant>,
    /// A doubled time limit, and the time at which it ends.
    extended: Option<(Duration, Instant)>,
    /// Requests by their numbers, which increase.
    running: BTreeMap<u64, RunningRequest>,
    next: u64,
}

struct RunningRequest {
    begun: Instant,
    /// Start of the time limit.
    waits_since: Instant,
    /// Number of requests that ran at its start, with itself.
    position: u32,
    /// `true` if a later request got its reply first, so that this one did not wait in line.
    is_overtaken: bool,
}

impl WebhookPace {
    pub(super) fn new(options: WebhookOptions) -> Self {
        Self {
            options,
            limit: options.parallel.unwrap_or(PARALLEL_AT_START),
            fastest: Duration::ZERO,
            last_activity: None,
            extended: None,
            running: BTreeMap::new(),
            next: 0,
        }
    }

    /// Returns the time within which a request that does not wait in line usually ends.
    fn usual(&self) -> Duration {
        self.fastest * 2 + SLACK
    }

    /// Returns how many requests may run now. If the hook is silent, one more may, because only their events may be slow.
    pub(super) fn lanes(&self, now: Instant) -> usize {
        let is_silent = self.last_activity.is_some_and(|last| now.duration_since(last) > self.usual());
        let in_silence = (self.running.len() + 1).min(self.options.parallel.unwrap_or(PARALLEL_IN_SILENCE));
        if is_silent { self.limit.max(in_silence) } else { self.limit }
    }

    /// Returns whether a request has been running for so long that it may wait for another connection to close.
    pub(super) fn has_slow_request(&self, now: Instant) -> bool {
        self.running.values().next().is_some_and(|oldest| now.duration_since(oldest.begun) > SLACK)
    }

    /// Records the start of a request, and returns its number.
    pub(super) fn begin(&mut self, now: Instant) -> u64 {
        let position = self.running.len() as u32 + 1;
        (self.next, self.last_activity) = (self.next + 1, Some(now));
        self.running.insert(
            self.next,
            RunningRequest { begun: now, waits_since: now, position, is_overtaken: false },
        );
        self.next
    }

    /// Returns the time limit.
    pub(super) fn timeout(&self, now: Instant) -> Duration {
        let extended = self.extended.filter(|(_, until)| *until > now).map(|(timeout, _)| timeout);
        self.options.timeout.or(extended).unwrap_or(TIMEOUT)
    }

    /// Returns the time that a request has left.
    pub(super) fn time_left(&self, number: u64, now: Instant) -> Duration {
        let waited = self.running.get(&number).map(|request| now.duration_since(request.waits_since));
        self.timeout(now).saturating_sub(waited.unwrap_or_default())
    }

    /// Records the end of a request. A second call for it does nothing.
    pub(super) fn end(&mut self, number: u64, end: RequestEnd, now: Instant) {
        let Some(request) = self.running.remove(&number) else { return };
        if matches!(end, RequestEnd::Answered | RequestEnd::Overloaded) {
            self.last_activity = Some(now);
            self.running.range_mut(..number).for_each(|(_, earlier)| earlier.is_overtaken = true);
            self.running.range_mut(number..).for_each(|(_, later)| later.waits_since = now);
        }
        match end {
            RequestEnd::Answered => self.adapt(&request, now),
            RequestEnd::Overloaded => self.limit = (self.limit / 2).max(1),
            RequestEnd::TimedOut => {
                self.extended = Some(((self.timeout(now) * 2).min(TIMEOUT_MAX), now + EXTENSION))
            }
            RequestEnd::Unknown => {}
        }
    }

    fn adapt(&mut self, request: &RunningRequest, now: Instant) {
        if now.duration_since(request.waits_since) > TIMEOUT {
            self.extended = self.extended.map(|(timeout, _)| (timeout, now + EXTENSION));
        }
        // The hook has needed at least its share of the time, even if it has one thread.
        let took = now.duration_since(request.begun);
        self.fastest = self.fastest.min(took).max(took / request.position);
        if took <= self.usual() {
            self.limit = (self.limit + 1).min(self.options.parallel.unwrap_or(PARALLEL));
        } else if !request.is_overtaken && self.limit > 2 {
            // Two requests stay, so that one slow event never stops the others.
            self.limit -= 1;
        }
    }
}

#[cfg(test)]
#[path = "webhook_pace_tests.rs"]
mod tests;
