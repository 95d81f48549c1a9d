//! Rate limit, pause and progress of a job, shared by the job and the [`JobRegistry`](super::JobRegistry).
//!
//! Three things slow a job down, and each can change while it runs: the rate limit of the operator, the rate
//! limit that the job sets itself (a scrub is spread over days), and requests of clients: while there are
//! any, a job sleeps for a multiple of the time it worked.

use std::fmt::Display;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::time::Instant;

use parking_lot::Mutex;
use tokio::sync::watch;

use super::registry::Command;
use super::registry::JobStatus;
use super::registry::State;
use super::watchdog::Watchdog;
use super::worker::Step;
use crate::base::Timestamp;
use crate::meta::records;
use crate::store::ClientActivity;
use crate::store::Error;
use crate::store::Shard;
use crate::store::Throttle;
use crate::sys::clock::Clock;
use crate::sys::timer;

/// Unused part of the rate limit that a job can catch up on: a tenth of a second.
const BURST: Duration = Duration::from_millis(100);

/// Progress of a pass.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Progress {
    /// Bytes done.
    pub done_bytes: u64,
    /// Total bytes; 0 if unknown.
    pub total_bytes: u64,
    /// Files, blobs or rows done.
    pub done_items: u64,
    /// Total files, blobs or rows; 0 if unknown.
    pub total_items: u64,
}

/// Status and settings of a job, shared with the registry.
pub struct JobControl {
    name: &'static str,
    /// Factor of the sleep after work while there are requests of clients.
    yields: u32,
    traffic: Arc<ClientActivity>,
    clock: Arc<dyn Clock>,
    shared: Mutex<Shared>,
    changes: watch::Sender<()>,
    pub(super) watchdog: Watchdog,
}

struct Shared {
    shard: Shard,
    rate: u64,
    /// Rate limit that the job sets itself; 0 for no limit.
    own_rate: u64,
    /// The tasks of the job read this flag, too.
    paused: Arc<AtomicBool>,
    /// `true` if the last step found a hold. Operators see it as a pause.
    is_held: bool,
    /// `true` while a pause or a resume of an operator is not saved. The saved state must not replace it.
    has_unsaved_pause: bool,
    /// The same for the rate.
    has_unsaved_rate: bool,
    requested: bool,
    urgent: bool,
    state: State,
    progress: Progress,
    started: Option<Timestamp>,
    /// Time and progress when this process started or continued the pass.
    since: (Instant, Progress),
    last_finished: Option<Timestamp>,
    /// End of the last step that this process has run, if the job had no error then.
    last_success: Option<Timestamp>,
    last_error: Option<String>,
    /// Reason why a part of the work cannot be done, while the steps go on with the rest.
    obstacle: Option<String>,
    /// The first failure of a task in the running pass, and in the one before.
    task_failures: [Option<String>; 2],
    /// The rate limit is used up until this time.
    used_until: Instant,
}

impl JobControl {
    /// Creates the control of a job.
    pub fn new(name: &'static str, yields: u32, traffic: Arc<ClientActivity>, clock: Arc<dyn Clock>) -> Self {
        let now = timer::now();
        let shared = Shared {
            shard: Shard::ALL,
            rate: 0,
            own_rate: 0,
            paused: Arc::default(),
            is_held: false,
            has_unsaved_pause: false,
            has_unsaved_rate: false,
            requested: false,
            urgent: false,
            state: State::Idle,
            progress: Progress::default(),
            started: None,
            since: (now, Progress::default()),
            last_finished: None,
            last_success: None,
            last_error: None,
            obstacle: None,
            task_failures: [None, None],
            used_until: now,
        };
        let (changes, watchdog) = (watch::channel(()).0, Watchdog::default());
        Self { name, yields, traffic, clock, shared: Mutex::new(shared), changes, watchdog }
    }

    /// Returns the name of the job.
    pub const fn name(&self) -> &'static str {
        self.name
    }

    /// Returns the part of the tasks that this server processes.
    pub fn shard(&self) -> Shard {
        self.shared.lock().shard
    }

    pub(super) fn set_shard(&self, shard: Shard) {
        self.shared.lock().shard = shard;
    }

    pub(super) fn set_held(&self, is_held: bool) {
        self.shared.lock().is_held = is_held;
    }

    /// Shows the job as failed, whatever its steps return, until it is called with `None`.
    pub(super) fn set_obstacle(&self, obstacle: Option<String>) {
        self.shared.lock().obstacle = obstacle;
    }

    /// Reports a task that the job leaves to its next pass, so that the others go on. The job shows as failed until a whole pass
    /// has had no such task.
    pub(super) fn report_task_failure(&self, reason: impl Display) {
        let (mut shared, reason) = (self.shared.lock(), reason.to_string());
        if shared.task_failures.iter().all(Option::is_none) {
            tracing::warn!(job = self.name, reason, "a task of the job failed; its next pass will retry");
        }
        shared.task_failures[0].get_or_insert(reason);
    }

    /// Ends a pass over all tasks. Returns whether one of them has failed.
    pub(super) fn end_pass(&self) -> bool {
        let failures = &mut self.shared.lock().task_failures;
        *failures = [None, failures[0].take()];
        failures[1].is_some()
    }

    /// Forgets the obstacle and the failed tasks, because another server runs the job.
    pub(super) fn forget_failures(&self) {
        let mut shared = self.shared.lock();
        (shared.obstacle, shared.task_failures) = (None, [None, None]);
    }

    pub(super) fn is_held(&self) -> bool {
        self.shared.lock().is_held
    }

    /// Returns the status of the job.
    pub fn status(&self) -> JobStatus {
        let alarm = self.watchdog.alarm().map(str::to_owned);
        let shared = self.shared.lock();
        let Progress { done_bytes, total_bytes, done_items, total_items } = shared.progress;
        let state = match shared.state {
            _ if shared.is_paused() || shared.is_held => State::Paused,
            _ if alarm.is_some() || shared.lasting_failure().is_some() => State::Failed,
            state => state,
        };
        JobStatus {
            name: self.name,
            state,
            rate_bytes_per_second: shared.rate,
            done_bytes,
            total_bytes,
            done_items,
            total_items,
            started: shared.started,
            eta_seconds: (state == State::Running).then(|| shared.eta_seconds()).flatten(),
            last_finished: shared.last_finished,
            last_error: alarm
                .or_else(|| shared.last_error.clone())
                .or_else(|| shared.lasting_failure().cloned()),
        }
    }

    pub(super) fn command(&self, command: Command) {
        let mut shared = self.shared.lock();
        match command {
            Command::Start => {
                shared.requested = true;
                shared.set_paused(false);
            }
            Command::Pause => shared.set_paused(true),
            Command::Resume => shared.set_paused(false),
            Command::Rate(rate) => (shared.rate, shared.has_unsaved_rate) = (rate, true),
        }
        // A waiting job calculates its wait again with the new rate.
        shared.used_until = timer::now();
        drop(shared);
        self.changes.send_replace(());
    }

    /// Starts a pass, or continues one of an earlier process, with this progress.
    pub fn begin(&self, progress: Progress) {
        self.watchdog.note_progress();
        let mut shared = self.shared.lock();
        shared.state = State::Running;
        shared.started = Some(self.clock.now());
        shared.progress = progress;
        shared.since = (timer::now(), progress);
    }

    /// Adds to the progress of the pass.
    pub fn advance(&self, bytes: u64, items: u64) {
        self.watchdog.note_progress();
        let mut shared = self.shared.lock();
        shared.progress.done_bytes += bytes;
        shared.progress.done_items += items;
    }

    /// Sets the totals of the pass, which may become known only while it runs.
    pub fn set_total(&self, bytes: u64, items: u64) {
        let mut shared = self.shared.lock();
        shared.progress.total_bytes = bytes;
        shared.progress.total_items = items;
    }

    /// Returns the progress of the pass.
    pub fn progress(&self) -> Progress {
        self.shared.lock().progress
    }

    /// Sets the rate limit of the job itself, in bytes per second; 0 for no limit. The limit of the operator
    /// also applies.
    pub fn set_own_rate(&self, rate: u64) {
        self.shared.lock().own_rate = rate;
    }

    #[cfg(test)]
    pub(super) fn own_rate(&self) -> u64 {
        self.shared.lock().own_rate
    }

    /// Returns whether an operator has requested a pass since the last call. A requested pass runs at full
    /// speed.
    pub fn take_request(&self) -> bool {
        let mut shared = self.shared.lock();
        let requested = std::mem::take(&mut shared.requested);
        shared.urgent |= requested;
        requested
    }

    /// Returns whether an operator requested the current pass.
    pub fn is_urgent(&self) -> bool {
        self.shared.lock().urgent
    }

    /// Returns the end time of the last complete pass, which may be before a restart.
    pub fn last_finished(&self) -> Option<Timestamp> {
        self.shared.lock().last_finished
    }

    /// Restores the state that an earlier process saved.
    pub(super) fn restore(&self, row: &records::Job) {
        let mut shared = self.shared.lock();
        if !shared.has_unsaved_rate {
            shared.rate = row.rate_bytes_per_second;
        }
        if !shared.has_unsaved_pause {
            shared.paused.store(row.paused, Ordering::Relaxed);
        }
        shared.last_finished = row.last_finished;
    }

    /// Records that this row is saved.
    pub(super) fn note_saved(&self, row: &records::Job) {
        let mut shared = self.shared.lock();
        let is_paused = shared.is_paused();
        shared.has_unsaved_pause &= is_paused != row.paused;
        shared.has_unsaved_rate &= shared.rate != row.rate_bytes_per_second;
    }

    /// Returns a flag that is `true` while the job is paused.
    pub(super) fn pause_flag(&self) -> Arc<AtomicBool> {
        Arc::clone(&self.shared.lock().paused)
    }

    /// Returns the row to save for the next process.
    pub(super) fn state_row(&self, cursor: Vec<u8>) -> records::Job {
        let shared = self.shared.lock();
        records::Job {
            cursor,
            rate_bytes_per_second: shared.rate,
            paused: shared.is_paused(),
            last_finished: shared.last_finished,
        }
    }

    /// Records the result of a step. Returns how long the job sleeps.
    pub(super) fn finish_step(&self, outcome: Result<Step, Error>, pause: Duration) -> Duration {
        let mut shared = self.shared.lock();
        match outcome {
            Ok(Step::Busy) => {
                shared.state = State::Running;
                Duration::ZERO
            }
            Ok(Step::Idle) => {
                // A step that found nothing to do does not end a pass.
                if shared.state == State::Running {
                    shared.last_finished = Some(self.clock.now());
                    shared.urgent = false;
                }
                shared.last_error = None;
                shared.state = State::Idle;
                pause
            }
            Err(error) => {
                shared.last_error = Some(error.to_string());
                shared.state = State::Failed;
                pause
            }
        }
    }

    /// Records the end of a step as a success, unless the job has an error or has not run.
    pub(super) fn note_step(&self) {
        let mut shared = self.shared.lock();
        let has_run = !shared.is_held && !shared.is_paused();
        if has_run && shared.last_error.is_none() && shared.lasting_failure().is_none() {
            shared.last_success = Some(self.clock.now());
        }
    }

    pub(super) fn last_success(&self) -> Option<Timestamp> {
        self.shared.lock().last_success
    }

    /// Waits while the job is paused.
    pub(super) async fn while_paused(&self) {
        let mut changes = self.changes.subscribe();
        while self.shared.lock().is_paused() {
            // The sender is a field of `self`, so it cannot be closed.
            let _ = changes.changed().await;
        }
    }

    /// Returns a receiver that is notified of every command.
    pub(super) fn changes(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }

    /// Returns whether a pass is requested that has not started.
    pub(super) fn is_requested(&self) -> bool {
        self.shared.lock().requested
    }

    /// Clears the request for a pass, which the job has seen.
    pub(super) fn clear_request(&self) {
        self.shared.lock().requested = false;
    }

    /// Takes `bytes` from the rate limit. Returns the time until which the job must wait, if it must.
    fn reserve(&self, bytes: u64) -> Option<Instant> {
        let mut shared = self.shared.lock();
        let rate = match (shared.rate, shared.own_rate) {
            (0, own) => own,
            (rate, 0) => rate,
            (rate, own) => rate.min(own),
        };
        if rate == 0 {
            return None;
        }
        let now = timer::now();
        let from = now.checked_sub(BURST).map_or(shared.used_until, |saved| shared.used_until.max(saved));
        shared.used_until = from + Duration::from_secs_f64(bytes as f64 / rate as f64);
        (shared.used_until > now).then_some(shared.used_until)
    }
}

impl Shared {
    /// Returns a failure that steps without an error do not end.
    fn lasting_failure(&self) -> Option<&String> {
        self.obstacle.iter().chain(self.task_failures.iter().flatten()).next()
    }

    fn is_paused(&self) -> bool {
        self.paused.load(Ordering::Relaxed)
    }

    fn set_paused(&mut self, is_paused: bool) {
        self.paused.store(is_paused, Ordering::Relaxed);
        (self.has_unsaved_pause, self.is_held) = (true, false);
    }

    fn eta_seconds(&self) -> Option<u64> {
        let (begun, at_begin) = self.since;
        let Progress { done_bytes, total_bytes, done_items, total_items } = self.progress;
        let (done, before, total) = match total_bytes {
            0 => (done_items, at_begin.done_items, total_items),
            _ => (done_bytes, at_begin.done_bytes, total_bytes),
        };
        let lately = done.checked_sub(before).filter(|lately| *lately > 0)?;
        let left = total.checked_sub(done)?;
        Some((timer::since(begun).as_secs_f64() * left as f64 / lately as f64) as u64)
    }
}

impl Throttle for JobControl {
    async fn spent(&self, bytes: u64, took: Duration) {
        let _intended = self.watchdog.excuse_wait();
        if self.yields > 0 && self.traffic.is_busy() {
            timer::sleep(took * self.yields).await;
        }
        let mut changes = self.changes.subscribe();
        while let Some(until) = self.reserve(bytes) {
            tokio::select! {
                () = timer::sleep_until(until) => break,
                _ = changes.changed() => {}
            }
        }
        self.while_paused().await;
    }
}
