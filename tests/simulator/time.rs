//! Moves the test clock whenever the servers have nothing to do.

use std::cell::Cell;
use std::fs::File;
use std::fs::Permissions;
use std::io::Read as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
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
    let is_in_time = || begun.elapsed() < BUSY_MAX;
    let mut idle_looks = 0;
    while idle_looks < 2 && is_in_time() {
        let (running, awaits_database) = (running_thread(), || AWAITED.load(Ordering::SeqCst) > 0);
        idle_looks = if running.is_none() && !awaits_database() { idle_looks + 1 } else { 0 };
        // A look at all threads costs more than most of their work.
        while (awaits_database() || running.as_deref().is_some_and(is_running)) && is_in_time() {
            std::thread::sleep(Duration::from_millis(1));
        }
    }
}

/// Returns the status file of another thread that runs.
fn running_thread() -> Option<PathBuf> {
    let own = std::fs::read_link("/proc/thread-self").unwrap();
    let others = std::fs::read_dir("/proc/self/task")
        .unwrap()
        .flatten()
        .filter(|thread| !own.ends_with(thread.file_name()));
    others.map(|thread| thread.path().join("stat")).find(|status| is_running(status))
}

fn is_running(status: &Path) -> bool {
    // The thread can have ended.
    let mut start = [0; 48];
    let length = File::open(status).and_then(|mut file| file.read(&mut start)).unwrap_or(0);
    start[..length].windows(4).any(|field| field == b") R " || field == b") D ")
}
