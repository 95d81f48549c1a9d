//! A clock that tests move forward, instead of waiting.
#![expect(clippy::expect_used, reason = "only tests use it")]

use std::panic::catch_unwind;
use std::process::Command;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicI64;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;
use std::task::Waker;
use std::time::Duration;
use std::time::Instant;

use parking_lot::Mutex;

static IS_TAKEN: AtomicBool = AtomicBool::new(false);
static SKIPPED_NANOS: AtomicU64 = AtomicU64::new(0);

/// Milliseconds by which the wall clock is ahead.
static WALL_ERROR: AtomicI64 = AtomicI64::new(0);

static STOPPED_AT: Mutex<Option<Instant>> = Mutex::new(None);

/// Time of the machine after which a test counts as hung.
const HUNG_AFTER: Duration = Duration::from_secs(120);

/// The tasks that sleep.
static SLEEPERS: Mutex<Vec<Waker>> = Mutex::new(Vec::new());

/// Control of the time of the whole process: monotonic time, wall time, sleeps and timeouts. Between two moves, the time passes
/// as on the machine, unless it is stopped.
pub struct TestClock(());

/// Keeps the monotonic time from passing by itself. When this is dropped, the time catches up with the machine.
#[must_use = "the time passes again when this is dropped"]
pub struct StoppedClock {
    _watchdog: crossbeam_channel::Sender<()>,
}

impl TestClock {
    /// Takes control of the time. Call it first in a test: `let Some(clock) = TestClock::take() else { return };`
    ///
    /// If other tests may share the process, this runs the calling test in a process of its own, and returns `None`.
    ///
    /// # Panics
    /// The test has failed in that process.
    pub fn take() -> Option<Self> {
        let (thread, arguments) = (std::thread::current(), std::env::args().skip(1).collect::<Vec<_>>());
        let test = thread.name().expect("the thread of a test has its name");
        let filters: Vec<_> = arguments.iter().filter(|argument| !argument.starts_with("--")).collect();
        if filters == [test] && arguments.iter().any(|argument| argument == "--exact") {
            IS_TAKEN.store(true, Ordering::SeqCst);
            return Some(Self(()));
        }
        let program = std::env::current_exe().expect("the program of the tests");
        let alone = Command::new(program).args(["--exact", test, "--include-ignored"]).output();
        let alone = alone.expect("a process for the test");
        let output = String::from_utf8_lossy(&alone.stdout);
        assert!(alone.status.success() && output.contains(" 1 passed"), "{output}");
        None
    }

    /// Moves the time forward, and wakes what sleeps. Running calls to disks and servers seem to take this time too.
    pub fn advance(&self, time: Duration) {
        SKIPPED_NANOS.fetch_add(time.as_nanos().try_into().expect("less than 584 years"), Ordering::SeqCst);
        wake_sleepers();
    }

    /// Sets the wall clock ahead by these milliseconds, or back if they are negative. Monotonic time and sleeps are not affected.
    pub fn set_wall_error(&self, millis: i64) {
        WALL_ERROR.store(millis, Ordering::SeqCst);
    }

    /// Stops the monotonic time, so that only [`Self::advance`] ends a sleep or a timeout. A request that ends meanwhile has waited
    /// for no timer, and no disk seems slow, however busy the machine is. Wall time and the waits of blocked threads go on.
    ///
    /// A test that waits for a timer nevertheless is aborted after two minutes.
    pub fn stop(&self) -> StoppedClock {
        *STOPPED_AT.lock() = Some(Instant::now());
        let (watchdog, resumed) = crossbeam_channel::bounded(0);
        std::thread::spawn(move || {
            let is_hung = resumed.recv_timeout(HUNG_AFTER).is_err_and(|error| error.is_timeout());
            // A panic prints the reason, but ends only this thread.
            if catch_unwind(|| assert!(!is_hung, "the test waits for a timer, but its clock is stopped"))
                .is_err()
            {
                std::process::abort();
            }
        });
        StoppedClock { _watchdog: watchdog }
    }

    /// Waits until a condition is true, also if the clock is stopped.
    ///
    /// # Panics
    /// It is still false after two minutes.
    pub async fn wait_until(&self, mut condition: impl FnMut() -> bool) {
        let begun = Instant::now();
        while !condition() {
            assert!(begun.elapsed() < HUNG_AFTER, "waited in vain");
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    }

    /// Moves a stopped clock forward by exactly this time, in small steps and no faster than the time of the machine.
    pub async fn pass(&self, mut time: Duration) {
        while !time.is_zero() {
            let step = time.min(super::TEST_POLL);
            tokio::time::sleep(step).await;
            self.advance(step);
            time -= step;
        }
    }
}

impl Drop for StoppedClock {
    fn drop(&mut self) {
        *STOPPED_AT.lock() = None;
        wake_sleepers();
    }
}

fn wake_sleepers() {
    let sleepers = std::mem::take(&mut *SLEEPERS.lock());
    sleepers.into_iter().for_each(Waker::wake);
}

pub(super) fn stopped_at() -> Option<Instant> {
    IS_TAKEN.load(Ordering::SeqCst).then(|| *STOPPED_AT.lock())?
}

pub(super) fn skipped() -> Option<Duration> {
    IS_TAKEN.load(Ordering::SeqCst).then(|| Duration::from_nanos(SKIPPED_NANOS.load(Ordering::SeqCst)))
}

pub(super) fn wall_error() -> i64 {
    WALL_ERROR.load(Ordering::SeqCst)
}

/// Wakes a task at the next move of the clock.
pub(super) fn wake_when_moved(task: &Waker) {
    if IS_TAKEN.load(Ordering::SeqCst) {
        let mut sleepers = SLEEPERS.lock();
        if !sleepers.iter().any(|known| known.will_wake(task)) {
            sleepers.push(task.clone());
        }
    }
}
