//! Moves the test clock whenever the servers have nothing to do.

use std::cell::Cell;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::time::Instant;

use holdall::base::Timestamp;
use holdall::sys::clock::Clock as _;
use holdall::sys::clock::SystemClock;
use holdall_core::sys::timer::TestClock;
use tempfile::TempDir;

use crate::cable::AWAITED;

pub const DAY: Duration = Duration::from_secs(24 * 3600);

/// Shortest and longest move of the clock while the simulator waits. The longest is below the timeouts of calls to disks.
const TICK_MIN: Duration = Duration::from_millis(250);
const TICK_MAX: Duration = Duration::from_secs(8);

/// Moves after which a condition counts as never met. They add up to 15 minutes.
const TICKS_MAX: u32 = 140;

/// Time of the machine after which the clock moves although a thread still runs. That thread then sees a jump of the clock.
const BUSY_MAX: Duration = Duration::from_secs(5);

pub struct Time {
    clock: TestClock,
    skipped: Cell<Duration>,
    /// A directory that PostgreSQL can read.
    directory: TempDir,
}

impl Time {
    pub fn new(clock: TestClock) -> Self {
        let directory =
            tempfile::Builder::new().permissions(Permissions::from_mode(0o755)).tempdir().unwrap();
        let time = Self { clock, skipped: Cell::default(), directory };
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
        wait_until_idle();
        self.advance(time);
        wait_until_idle();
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
        self.within(TICKS_MAX - 4..TICKS_MAX, attempt)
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
            self.pass(TICK_MAX.min(TICK_MIN * (1 << (tick / 5))));
        }
        attempt()
    }
}

/// Waits until no other thread of this process runs, or waits for a disk or a database. Work can pass from one thread to another during a look,
/// so two looks in a row must find none.
fn wait_until_idle() {
    let begun = Instant::now();
    while (is_busy() || is_busy()) && begun.elapsed() < BUSY_MAX {
        std::thread::sleep(Duration::from_millis(2));
    }
}

fn is_busy() -> bool {
    if AWAITED.load(Ordering::SeqCst) > 0 {
        return true;
    }
    let is_running = |thread: &std::fs::DirEntry| {
        // A thread can end between the listing and the read.
        let status = std::fs::read_to_string(thread.path().join("stat")).unwrap_or_default();
        status.rsplit_once(") ").is_some_and(|(_, fields)| fields.starts_with(['R', 'D']))
    };
    // One running thread is the caller.
    std::fs::read_dir("/proc/self/task").unwrap().flatten().filter(is_running).nth(1).is_some()
}
