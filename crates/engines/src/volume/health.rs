//! Health of a volume: two circuit breakers, one for reads and one for writes. They limit how many requests
//! wait for a disk that hangs or fails.
//!
//! ```text
//!            failure               third in a row               probe begins
//!   Healthy ─────────▶ Suspect(n) ───────────────▶ Failed ────────────────────▶ Probing
//!    │  ▲                │  │  ▲                    ▲  ▲                         │  │
//!    │  ├─── success ────┘  │  │                    │  └────── probe failed ─────┘  │
//!    │  │                   │  └──── probe passed, one failure from failed ────────┘
//!    │  │                   │                       │
//!    └──┼─── refused ───────┴───────────────────────┘
//!       └─── attached again, from every state
//! ```
//!
//! - A failure is an I/O error, or a copy that was so much slower than those on other volumes that the write
//!   finished without it. A full disk and a missing or corrupt file are no failures, because the disk
//!   answered.
//! - After a failure is counted, failures of requests that began earlier are ignored. One short interruption
//!   that affects a hundred requests is one failure. A disk that hangs is failed after three timeouts,
//!   however many requests wait for it.
//! - A refusal opens the circuit immediately. It is a read-only file system (`EROFS`), or a call without an
//!   answer within the longest time allowed.
//! - Reads need the circuit for reads; writes need both circuits. A frozen or read-only disk may still return
//!   its data, so successful reads do not close the circuit for writes.
//! - No client request is used to test a failed volume. A probe does that, every [`PROBE_AFTER`], and late
//!   answers to earlier requests are ignored. After a passed probe, the next failure opens the circuit again.

use std::time::Duration;
use std::time::Instant;

use parking_lot::Mutex;

use crate::sys::timer;

/// Time from a failure of a volume, or of its probe, to the next probe.
pub const PROBE_AFTER: Duration = Duration::from_secs(5);

/// Consecutive failures that open a circuit. A single slow sync or bad sector does not mean that the disk is
/// broken.
const FAILURES_MAX: u8 = 3;

/// State of a circuit breaker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CircuitState {
    /// Requests succeed.
    Healthy,
    /// This many requests failed in a row. The volume still gets requests.
    Suspect(u8),
    /// The volume gets no requests.
    Failed {
        /// Time of the next probe.
        until: Instant,
    },
    /// A probe is running. If it hangs, no other probe starts.
    Probing,
}

/// Event that changes the state of a circuit breaker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CircuitEvent {
    /// A request succeeded.
    Success,
    /// A request failed or timed out.
    Failure,
    /// The volume refused a request, and will refuse later ones too.
    Refused,
    /// A probe started.
    ProbeBegins,
    /// The probe passed.
    ProbePassed,
    /// The probe failed.
    ProbeFailed,
    /// The disk was attached again.
    Attached,
}

/// Returns the state after an event. This is the only place that changes states.
pub fn next(state: CircuitState, event: CircuitEvent, now: Instant) -> CircuitState {
    let failed = CircuitState::Failed { until: now + PROBE_AFTER };
    match (state, event) {
        (_, CircuitEvent::Attached) => CircuitState::Healthy,
        (CircuitState::Healthy | CircuitState::Suspect(_), CircuitEvent::Success) => CircuitState::Healthy,
        (CircuitState::Healthy, CircuitEvent::Failure) => CircuitState::Suspect(1),
        (CircuitState::Suspect(count), CircuitEvent::Failure) if count + 1 < FAILURES_MAX => {
            CircuitState::Suspect(count + 1)
        }
        (CircuitState::Suspect(_), CircuitEvent::Failure) => failed,
        (CircuitState::Healthy | CircuitState::Suspect(_), CircuitEvent::Refused) => failed,
        (CircuitState::Failed { until }, CircuitEvent::ProbeBegins) if now >= until => CircuitState::Probing,
        (CircuitState::Probing, CircuitEvent::ProbePassed) => CircuitState::Suspect(FAILURES_MAX - 1),
        (CircuitState::Probing, CircuitEvent::ProbeFailed) => failed,
        // Late answers to earlier requests, and probes that are not due.
        (state, _) => state,
    }
}

/// Kind of a request to a volume. It determines which circuit counts the result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DiskOperation {
    /// Reads a directory or the footer of a file. This is mostly cached, so success does not prove that the
    /// disk can be read.
    Look,
    /// Reads bytes of a file.
    Read,
    /// Writes without a sync. The page cache accepts this even if the disk is failing.
    Write,
    /// Makes a change durable.
    Sync,
}

impl DiskOperation {
    /// Returns the name in traces.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Look => "look up part",
            Self::Read => "read part",
            Self::Write => "write part",
            Self::Sync => "sync part",
        }
    }

    const fn is_read(self) -> bool {
        matches!(self, Self::Look | Self::Read)
    }
}

/// Health of one volume, shared by all threads that use it.
pub struct Health(Mutex<Circuits>);

#[derive(Clone, Copy)]
struct Circuits {
    reads: CircuitState,
    writes: CircuitState,
    /// Time of the last counted failure of writes and of reads, in this order.
    counted: [Option<Instant>; 2],
}

impl Default for Health {
    fn default() -> Self {
        Self(Mutex::new(Circuits {
            reads: CircuitState::Healthy,
            writes: CircuitState::Healthy,
            counted: [None; 2],
        }))
    }
}

impl Health {
    /// Returns whether the volume may be read.
    pub fn may_read(&self) -> bool {
        is_closed(self.0.lock().reads)
    }

    /// Returns whether the volume may be written to.
    pub fn may_write(&self) -> bool {
        let circuits = self.0.lock();
        is_closed(circuits.reads) && is_closed(circuits.writes)
    }

    /// Returns whether the volume may be used for this operation.
    pub fn may(&self, used: DiskOperation) -> bool {
        if used.is_read() { self.may_read() } else { self.may_write() }
    }

    /// Records a successful operation.
    pub fn succeeded(&self, used: DiskOperation) {
        if matches!(used, DiskOperation::Read | DiskOperation::Sync) {
            self.apply(used, CircuitEvent::Success);
        }
    }

    /// Records that an operation, which began at `since`, failed or timed out. Returns whether this opened
    /// the circuit.
    pub fn failed(&self, used: DiskOperation, since: Instant) -> bool {
        {
            let mut circuits = self.0.lock();
            let counted = &mut circuits.counted[usize::from(used.is_read())];
            if counted.is_some_and(|counted| since < counted) {
                return false;
            }
            *counted = Some(timer::now());
        }
        self.apply(used, CircuitEvent::Failure)
    }

    /// Records that the volume became read-only, or left an operation unanswered. Returns whether this opened
    /// the circuit.
    pub fn refused(&self, used: DiskOperation) -> bool {
        self.apply(used, CircuitEvent::Refused)
    }

    /// Records that the disk was attached again.
    pub fn attached(&self) {
        self.apply(DiskOperation::Read, CircuitEvent::Attached);
        self.apply(DiskOperation::Sync, CircuitEvent::Attached);
    }

    /// Returns whether the caller must probe the volume now, and then report the result with
    /// [`Health::probed`].
    pub fn begin_probe(&self, now: Instant) -> bool {
        let mut circuits = self.0.lock();
        if matches!(circuits.reads, CircuitState::Probing) || matches!(circuits.writes, CircuitState::Probing)
        {
            return false;
        }
        circuits.reads = next(circuits.reads, CircuitEvent::ProbeBegins, now);
        circuits.writes = next(circuits.writes, CircuitEvent::ProbeBegins, now);
        matches!(circuits.reads, CircuitState::Probing) || matches!(circuits.writes, CircuitState::Probing)
    }

    /// Records the result of a probe: whether reads and whether writes work.
    pub fn probed(&self, read: bool, written: bool, now: Instant) {
        let event = |passed| if passed { CircuitEvent::ProbePassed } else { CircuitEvent::ProbeFailed };
        let mut circuits = self.0.lock();
        circuits.reads = next(circuits.reads, event(read), now);
        circuits.writes = next(circuits.writes, event(written), now);
    }

    /// Returns the state of the circuit for reads.
    pub fn reads(&self) -> CircuitState {
        self.0.lock().reads
    }

    /// Returns the state of the circuit for writes.
    pub fn writes(&self) -> CircuitState {
        self.0.lock().writes
    }

    /// Applies an event to the circuit of this operation. Returns whether the event opened it.
    fn apply(&self, used: DiskOperation, event: CircuitEvent) -> bool {
        let mut circuits = self.0.lock();
        let state = if used.is_read() { &mut circuits.reads } else { &mut circuits.writes };
        let before = *state;
        *state = next(before, event, timer::now());
        is_closed(before) && !is_closed(*state)
    }
}

/// Returns whether the circuit is closed, so that requests pass.
const fn is_closed(state: CircuitState) -> bool {
    matches!(state, CircuitState::Healthy | CircuitState::Suspect(_))
}

#[cfg(test)]
#[path = "health_tests.rs"]
mod tests;
