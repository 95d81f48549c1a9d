//! A clock that tests move forward, instead of waiting.
#![expect(clippy::expect_used, reason = "only tests use it")]

use std::process::Command;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;
use std::task::Waker;
use std::time::Duration;

use parking_lot::Mutex;

static IS_TAKEN: AtomicBool = AtomicBool::new(false);
static SKIPPED_NANOS: AtomicU64 = AtomicU64::new(0);

/// The tasks that sleep.
static SLEEPERS: Mutex<Vec<Waker>> = Mutex::new(Vec::new());

/// Control of the time of the whole process: monotonic time, wall time, sleeps and timeouts. Between two moves, the time passes
/// as on the machine.
pub struct TestClock(());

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
        let sleepers = std::mem::take(&mut *SLEEPERS.lock());
        sleepers.into_iter().for_each(Waker::wake);
    }
}

pub(super) fn skipped() -> Option<Duration> {
    IS_TAKEN.load(Ordering::SeqCst).then(|| Duration::from_nanos(SKIPPED_NANOS.load(Ordering::SeqCst)))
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
