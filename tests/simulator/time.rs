//! Moves the test clock whenever the servers have nothing to do.

use std::cell::Cell;
use std::cell::RefCell;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::time::Duration;

use holdall::base::Timestamp;
use holdall::sys::clock::Clock as _;
use holdall::sys::clock::SystemClock;
use holdall_core::sys::timer::TestClock;
use tempfile::TempDir;

use crate::threads::Threads;

pub const DAY: Duration = Duration::from_secs(24 * 3600);

/// Shortest and longest move of the clock while the simulator waits. The longest is below the timeouts of calls to disks, and
/// below the time without a step of their job after which the consumers of queues stop.
const TICK_MIN: Duration = Duration::from_millis(250);
const TICK_MAX: Duration = Duration::from_secs(4);

/// Moves after which a condition counts as never met. They add up to 15 minutes.
const TICKS_MAX: u32 = 236;

pub struct Time {
    clock: TestClock,
    skipped: Cell<Duration>,
    threads: RefCell<Threads>,
    /// A directory that PostgreSQL can read.
    directory: TempDir,
}

impl Time {
    pub fn new(clock: TestClock) -> Self {
        let directory =
            tempfile::Builder::new().permissions(Permissions::from_mode(0o755)).tempdir().unwrap();
        let time = Self { clock, skipped: Cell::default(), threads: RefCell::default(), directory };
        time.advance(Duration::ZERO);
        time
    }

    /// Returns the path of a file with the lead of the test clock, as an interval of SQL.
    pub fn offset_file(&self) -> PathBuf {
        self.directory.path().join("offset")
    }

    fn advance(&self, time: Duration) {
        self.skipped.set(self.skipped.get() + time);
        let next = self.directory.path().join("next");
        std::fs::write(&next, format!("{} seconds", self.skipped.get().as_secs_f64())).unwrap();
        std::fs::set_permissions(&next, Permissions::from_mode(0o644)).unwrap();
        std::fs::rename(next, self.offset_file()).unwrap();
        self.clock.advance(time);
    }

    /// Moves the clock once the servers are idle, and waits until they are idle again.
    pub fn pass(&self, time: Duration) {
        self.threads.borrow_mut().wait_until_idle();
        self.advance(time);
        self.threads.borrow_mut().wait_until_idle();
    }

    /// Sets the wall clock ahead by these days, or back. Zero corrects it.
    pub fn set_wrong(&self, days: i64) {
        self.threads.borrow_mut().wait_until_idle();
        self.clock.set_wall_error(days * DAY.as_millis() as i64);
    }

    /// Moves the clock to the next noon. Lifecycle rules act at midnight UTC, which a run then reaches only with a jump.
    pub fn pass_until_noon(&self) {
        let day = DAY.as_millis() as u64;
        self.advance(Duration::from_millis(day - (SystemClock.now().as_millis() + day / 2) % day));
    }

    /// Returns a time after all earlier changes, and before all later ones.
    pub fn moment(&self) -> Timestamp {
        self.advance(Duration::from_millis(2));
        let now = SystemClock.now();
        self.advance(Duration::from_millis(2));
        now
    }

    /// Lets time pass until an attempt succeeds. Returns the last error if none does.
    pub fn until<T>(&self, attempt: impl FnMut() -> Result<T, String>) -> Result<T, String> {
        self.within(0..TICKS_MAX, attempt)
    }

    /// The same with a few long moves.
    pub fn briefly<T>(&self, attempt: impl FnMut() -> Result<T, String>) -> Result<T, String> {
        self.within(TICKS_MAX - 8..TICKS_MAX, attempt)
    }

    fn within<T>(
        &self,
        ticks: std::ops::Range<u32>,
        mut attempt: impl FnMut() -> Result<T, String>,
    ) -> Result<T, String> {
        for tick in ticks {
            if let Ok(value) = attempt() {
                return Ok(value);
            }
            self.pass(TICK_MAX.min(TICK_MIN * (1 << (tick / 3).min(4))));
        }
        attempt()
    }
}
