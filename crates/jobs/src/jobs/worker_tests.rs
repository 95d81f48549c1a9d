#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::FutureExt as _;

use super::Job;
use super::JobRunner;
use super::Step;
use super::StepFuture;
use crate::base::Timestamp;
use crate::jobs::Command;
use crate::jobs::JobControl;
use crate::jobs::NoSuchJob;
use crate::jobs::Progress;
use crate::jobs::State;
use crate::jobs::worker::Sharing;
use crate::store::Store;
use crate::store::Throttle as _;
use crate::store::fixture::Fixture;
use crate::sys::clock::SystemClock;
use crate::sys::timer;
use crate::sys::timer::TestClock;

const STEP_BYTES: u64 = 1000;
const STEPS: usize = 5;

/// Passes of a few steps, begun on demand.
struct Walk {
    at: usize,
    running: bool,
    passes: Arc<AtomicUsize>,
}

impl Walk {
    fn new(passes: &Arc<AtomicUsize>) -> Self {
        Self { at: 0, running: false, passes: Arc::clone(passes) }
    }

    async fn walk(&mut self, control: &JobControl) -> Step {
        if control.take_request() {
            self.running = true;
            let total_bytes = STEPS as u64 * STEP_BYTES;
            control.begin(Progress {
                done_bytes: self.at as u64 * STEP_BYTES,
                total_bytes,
                ..Progress::default()
            });
        }
        if !self.running {
            return Step::Idle;
        }
        self.at += 1;
        control.advance(STEP_BYTES, 1);
        control.spent(STEP_BYTES, Duration::from_millis(1)).await;
        if self.at < STEPS {
            return Step::Busy;
        }
        (self.at, self.running) = (0, false);
        self.passes.fetch_add(1, Ordering::Relaxed);
        Step::Idle
    }
}

impl Job for Walk {
    fn name(&self) -> &'static str {
        "walk"
    }

    fn pause(&self) -> Duration {
        Duration::from_secs(3600)
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    fn cursor(&self) -> Vec<u8> {
        vec![self.at as u8]
    }

    fn resume(&mut self, cursor: &[u8]) {
        self.at = cursor.first().copied().unwrap_or(0).into();
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(async { Ok(self.walk(control).await) })
    }
}

fn start(fixture: &Fixture, passes: &Arc<AtomicUsize>) -> JobRunner {
    start_on(&fixture.store, passes)
}

fn start_on(store: &Arc<Store>, passes: &Arc<AtomicUsize>) -> JobRunner {
    let passes = Arc::clone(passes);
    let make = move || -> Vec<Box<dyn Job>> { vec![Box::new(Walk::new(&passes))] };
    JobRunner::start(Arc::clone(store), Arc::new(SystemClock), make).unwrap()
}

/// Waits for the thread of the jobs. Only a broken one takes minutes, not a busy machine.
async fn until(condition: impl Fn() -> bool) {
    let begun = timer::now();
    while !condition() {
        assert!(timer::since(begun) < Duration::from_secs(120), "waited in vain");
        timer::sleep(Duration::from_millis(5)).await;
    }
}

#[tokio::test]
async fn commands_are_done_and_settings_outlive_a_restart() {
    let fixture = Fixture::new(1, 1);
    let passes = Arc::new(AtomicUsize::new(0));
    let jobs = start(&fixture, &passes);
    let board = jobs.registry();
    assert_eq!(board.command("wlak", Command::Start), Err(NoSuchJob("wlak".to_owned())));
    let status = || board.list()[0].clone();
    assert_eq!((status().state, status().last_finished), (State::Idle, None));
    board.command("walk", Command::Start).unwrap();
    until(|| status().last_finished.is_some()).await;
    assert_eq!((status().done_bytes, passes.load(Ordering::Relaxed)), (5000, 1));
    // One byte a second: the next pass cannot end by itself.
    board.command("walk", Command::Rate(1)).unwrap();
    board.command("walk", Command::Start).unwrap();
    until(|| status().state == State::Running && status().done_bytes == 1000).await;
    board.command("walk", Command::Pause).unwrap();
    assert_eq!((status().state, status().done_bytes), (State::Paused, 1000));
    board.command("walk", Command::Rate(1 << 40)).unwrap();
    jobs.stop();
    let jobs = start(&fixture, &passes);
    let board = jobs.registry();
    let status = || board.list()[0].clone();
    until(|| status().state == State::Paused).await;
    assert_eq!(status().rate_bytes_per_second, 1 << 40);
    assert!(status().last_finished > Some(Timestamp::from_secs(1)));
    board.command("walk", Command::Start).unwrap();
    until(|| passes.load(Ordering::Relaxed) == 2).await;
    assert_eq!(status().done_bytes, 5000, "the pass continued at its cursor and finished");
    jobs.stop();
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_resting_job_starts_after_a_command_to_another_server() {
    let servers = crate::store::fixture::Servers::start("requested");
    let passes = Arc::new(AtomicUsize::new(0));
    let holder = start_on(&servers.first, &passes);
    holder.registry().command("walk", Command::Start).unwrap();
    servers.database.run(until(|| passes.load(Ordering::Relaxed) == 1));
    let other = start_on(&servers.second, &Arc::default());
    other.registry().command("walk", Command::Start).unwrap();
    servers.database.run(until(|| passes.load(Ordering::Relaxed) == 2));
    other.stop();
    holder.stop();
}

/// Polls once: a future that is ready did not have to wait.
fn is_ready(future: impl Future<Output = ()>) -> bool {
    future.now_or_never().is_some()
}

#[tokio::test(start_paused = true)]
async fn a_job_rests_while_clients_are_active() {
    let traffic = Arc::default();
    let control = JobControl::new("job", 4, Arc::clone(&traffic), Arc::new(SystemClock));
    let worked = Duration::from_millis(20);
    assert!(is_ready(control.spent(1, worked)));
    let client = traffic.enter();
    let begun = timer::now();
    control.spent(1, worked).await;
    assert!(timer::since(begun) >= worked * 4);
    drop(client);
    assert!(traffic.is_busy(), "for a moment longer");
}

#[tokio::test(start_paused = true)]
async fn concurrent_workers_share_one_rate() {
    let control = JobControl::new("job", 0, Arc::default(), Arc::new(SystemClock));
    control.set_own_rate(1_000_000);
    let work = || async {
        for _ in 0..10 {
            control.spent(10_000, Duration::ZERO).await;
        }
    };
    // 300,000 bytes, of which a tenth of a second may be saved up.
    let begun = timer::now();
    tokio::join!(work(), work(), work());
    let took = timer::since(begun);
    assert!((190..400).contains(&took.as_millis()), "{took:?}");
}

#[tokio::test]
async fn a_command_counts_for_a_job_that_waits_for_its_rate() {
    let control = JobControl::new("job", 0, Arc::default(), Arc::new(SystemClock));
    // One byte a second: these bytes take a quarter of an hour.
    control.command(Command::Rate(1));
    let mut step = std::pin::pin!(control.spent(1000, Duration::ZERO));
    assert!(!is_ready(&mut step));
    control.command(Command::Pause);
    control.command(Command::Rate(0));
    assert!(!is_ready(&mut step), "a paused job waits also without a rate");
    control.command(Command::Resume);
    assert!(is_ready(&mut step));
}

/// A command can arrive before the job has read its saved state.
#[test]
fn the_saved_state_does_not_undo_a_command() {
    let control = JobControl::new("job", 0, Arc::default(), Arc::new(SystemClock));
    let saved = crate::meta::records::Job { paused: true, rate_bytes_per_second: 7, ..Default::default() };
    let settings = |row: &crate::meta::records::Job| (row.rate_bytes_per_second, row.paused);
    control.command(Command::Resume);
    control.restore(&saved);
    assert_eq!(settings(&control.state_row(Vec::new())), (7, false));
    // After the command is saved, another server can change the row.
    control.note_saved(&control.state_row(Vec::new()));
    control.restore(&saved);
    assert_eq!(settings(&control.state_row(Vec::new())), (7, true));
}

struct Crashing;

impl Job for Crashing {
    fn name(&self) -> &'static str {
        "crashing"
    }

    fn pause(&self) -> Duration {
        Duration::ZERO
    }

    fn step<'a>(&'a mut self, _: &'a JobControl) -> StepFuture<'a> {
        std::panic::resume_unwind(Box::new(()))
    }
}

#[tokio::test]
async fn a_job_that_has_panicked_is_failed_while_the_others_run() {
    let fixture = Fixture::new(1, 1);
    let make = || -> Vec<Box<dyn Job>> { vec![Box::new(Walk::new(&Arc::default())), Box::new(Crashing)] };
    let runner = JobRunner::start(Arc::clone(&fixture.store), Arc::new(SystemClock), make).unwrap();
    let state = |name| runner.registry().list().into_iter().find(|job| job.name == name).unwrap().state;
    while state("crashing") != State::Failed {
        timer::sleep(Duration::from_millis(5)).await;
    }
    assert_eq!(state("walk"), State::Idle);
    runner.stop();
}

/// Its step waits for its rate limit, and then for ever.
struct Hanging;

impl Job for Hanging {
    fn name(&self) -> &'static str {
        "hanging"
    }

    fn pause(&self) -> Duration {
        Duration::ZERO
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(async {
            control.spent(1 << 20, Duration::ZERO).await;
            std::future::pending().await
        })
    }
}

#[tokio::test]
async fn a_step_that_hangs_becomes_silent_and_then_fails() {
    let Some(clock) = TestClock::take() else { return };
    let fixture = Fixture::new(1, 1);
    let control = JobControl::new("hanging", 0, Arc::default(), Arc::new(SystemClock));
    let (mut job, writer) = (Hanging, super::JobStateWriter::new(Arc::clone(&fixture.store), false));
    let health = || (control.watchdog.is_silent(), control.status().state == State::Failed);
    // One byte a second: the step waits for twelve days.
    control.command(Command::Rate(1));
    let mut step = Box::pin(super::step_unless_held(&mut job, &control, &writer));
    let mut pass = async |times: u32, time: Duration| {
        for _ in 0..times {
            clock.advance(time);
            assert!(timer::timeout(Duration::from_millis(5), &mut step).await.is_err());
        }
    };
    let minute = Duration::from_secs(61);
    pass(100, minute).await;
    assert_eq!(health(), (false, false), "a wait for the rate limit is intended");
    control.command(Command::Rate(0));
    pass(1, Duration::ZERO).await;
    pass(1, minute * 10_000).await;
    assert_eq!(health(), (true, false), "a jump of the clock is no failure");
    pass(60, minute).await;
    assert_eq!(health(), (true, true));
    assert!(control.status().last_error.unwrap().contains("no progress"));
    control.advance(1, 0);
    assert_eq!(health(), (false, false));
    drop(step);
    clock.advance(minute * 10_000);
    assert_eq!(health(), (false, false), "a job may rest for any time");
}
