//! Moves the test clock whenever the servers have nothing to do.

use std::time::Duration;
use std::time::Instant;

use holdall::base::Timestamp;
use holdall::sys::clock::Clock as _;
use holdall::sys::clock::SystemClock;
use holdall_core::sys::timer::TestClock;

pub const DAY: Duration = Duration::from_secs(24 * 3600);

/// Shortest and longest move of the clock while the simulator waits. The longest is below the timeouts of calls to disks.
const TICK_MIN: Duration = Duration::from_millis(250);
const TICK_MAX: Duration = Duration::from_secs(8);

/// Moves after which a condition counts as never met. They add up to 15 minutes.
const TICKS_MAX: u32 = 140;

/// Time of the machine after which the clock moves although a thread still runs. That thread then sees a jump of the clock.
const BUSY_MAX: Duration = Duration::from_secs(5);

pub struct Time(TestClock);

impl Time {
    pub const fn new(clock: TestClock) -> Self {
        Self(clock)
    }

    /// Moves the clock once the servers are idle, and waits until they are idle again.
    pub fn pass(&self, time: Duration) {
        wait_until_idle();
        self.0.advance(time);
        wait_until_idle();
    }

    /// Moves the clock to the next noon. Lifecycle rules act at midnight UTC, which a run then reaches only with a jump.
    pub fn pass_until_noon(&self) {
        let day = DAY.as_millis() as u64;
        self.0.advance(Duration::from_millis(day - (SystemClock.now().as_millis() + day / 2) % day));
    }

    /// Returns a time after all earlier changes, and before all later ones.
    pub fn moment(&self) -> Timestamp {
        self.0.advance(Duration::from_millis(2));
        let now = SystemClock.now();
        self.0.advance(Duration::from_millis(2));
        now
    }

    /// Lets time pass until an attempt succeeds. Returns the last error if none does.
    pub fn until<T>(&self, mut attempt: impl FnMut() -> Result<T, String>) -> Result<T, String> {
        for tick in 0..TICKS_MAX {
            if let Ok(value) = attempt() {
                return Ok(value);
            }
            self.pass(TICK_MAX.min(TICK_MIN * (1 << (tick / 5))));
        }
        attempt()
    }
}

/// Waits until no other thread of this process runs or waits for a disk. Work can pass from one thread to another during a look,
/// so two looks in a row must find none.
fn wait_until_idle() {
    let begun = Instant::now();
    while (is_busy() || is_busy()) && begun.elapsed() < BUSY_MAX {
        std::thread::sleep(Duration::from_millis(2));
    }
}

#[allow(clippy::disallowed_methods, reason = "the states of the threads are files of the kernel")]
fn is_busy() -> bool {
    let is_running = |thread: &std::fs::DirEntry| {
        // A thread can end between the listing and the read.
        let status = std::fs::read_to_string(thread.path().join("stat")).unwrap_or_default();
        status.rsplit_once(") ").is_some_and(|(_, fields)| fields.starts_with(['R', 'D']))
    };
    // One running thread is the caller.
    std::fs::read_dir("/proc/self/task").unwrap().flatten().filter(is_running).nth(1).is_some()
}
