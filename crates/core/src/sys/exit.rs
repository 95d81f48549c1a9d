//! The end of the process.
//!
//! `exit` destroys the static objects of C++ while other threads still run. A thread that then calls RocksDB aborts the process,
//! and the exit code is lost. Such a thread cannot always be joined, because its disk may hang.

use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;

static GUARDS: AtomicUsize = AtomicUsize::new(0);

/// While it exists, [`with`] runs no exit handler. As the last field of a struct, it also covers the drop of the others.
pub struct StaticsGuard(());

impl Default for StaticsGuard {
    fn default() -> Self {
        GUARDS.fetch_add(1, Ordering::SeqCst);
        Self(())
    }
}

impl Drop for StaticsGuard {
    fn drop(&mut self) {
        GUARDS.fetch_sub(1, Ordering::SeqCst);
    }
}

/// Ends the process with an exit code. Exit handlers, such as those of a profiler, run if that is safe.
#[expect(unsafe_code, reason = "no dependency wraps `_exit`")]
pub fn with(code: i32) -> ! {
    if GUARDS.load(Ordering::SeqCst) == 0 {
        std::process::exit(code);
    }
    // SAFETY: the call takes a number and accesses no memory.
    unsafe { libc::_exit(code) }
}

/// A reason outside its input for which a child process ends. The exit codes are those of `sysexits.h`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EarlyExit {
    /// An allocation has failed.
    NoMemory = 71,
    /// Its directory is full.
    NoSpace = 74,
    /// A signal has cancelled a call that cannot be repeated.
    Interrupted = 75,
}

impl EarlyExit {
    /// Returns the reason that an exit code stands for.
    pub fn of(code: i32) -> Option<Self> {
        [Self::NoMemory, Self::NoSpace, Self::Interrupted].into_iter().find(|reason| *reason as i32 == code)
    }

    /// Ends the process with this reason.
    pub(super) fn exit(self) -> ! {
        with(self as i32)
    }
}
