//! The wall clock.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;

use crate::base::Timestamp;

/// A source of the current time.
pub trait Clock: Send + Sync {
    /// Returns the wall-clock time. It can jump forwards and backwards.
    fn now(&self) -> Timestamp;
}

/// The clock of the machine.
pub struct SystemClock;

impl Clock for SystemClock {
    #[expect(clippy::disallowed_methods, reason = "this is the only place that reads the clock")]
    fn now(&self) -> Timestamp {
        let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
        let since = since.unwrap_or_default() + super::timer::skipped().unwrap_or_default();
        Timestamp::from_millis((since.as_millis() as u64).saturating_add_signed(super::timer::wall_error()))
    }
}

/// A clock for tests, which only changes when it is set.
pub struct ManualClock(AtomicU64);

impl ManualClock {
    /// Returns a clock with this time.
    pub const fn new(now: Timestamp) -> Self {
        Self(AtomicU64::new(now.as_millis()))
    }

    /// Sets the time.
    pub fn set(&self, now: Timestamp) {
        self.0.store(now.as_millis(), Ordering::Relaxed);
    }
}

impl Clock for ManualClock {
    fn now(&self) -> Timestamp {
        Timestamp::from_millis(self.0.load(Ordering::Relaxed))
    }
}

/// Returns whether the kernel says that a time service keeps the clock right; `None` if it does not say.
pub fn is_synchronized() -> Option<bool> {
    /// Result of `adjtimex` if no time service adjusts the clock (`adjtimex(2)`).
    const TIME_ERROR: i32 = 5;
    // `struct timex` has 208 bytes. Zeros only ask for the state.
    let mut state = [0; 32];
    match kernel::adjtimex(&mut state) {
        state if state < 0 => None,
        state => Some(state != TIME_ERROR),
    }
}

mod kernel {
    use std::ffi::c_int;

    #[expect(
        unsafe_code,
        reason = "no dependency declares it; it writes a struct that is smaller than the given memory"
    )]
    unsafe extern "C" {
        pub(super) safe fn adjtimex(state: &mut [u64; 32]) -> c_int;
    }
}
