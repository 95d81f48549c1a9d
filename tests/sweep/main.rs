#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
//! Interrupts short workloads at each disk operation: with a power cut ([`crash_states`]) or with an error
//! ([`faults`]). [`shards`] has the power cuts with erasure coding, and [`packs`] those with packs.
//!
//! RocksDB does its own file access, which is not included. The drills in `conformance/` let its system calls
//! fail one by one, with a server in a child process.
//!
//! `HOLDALL_SWEEP=long` tries everything. The short form takes about a minute.

mod crash_states;
mod faults;
mod packs;
#[path = "../rig/mod.rs"]
mod rig;
mod shards;

/// Failpoints apply to the complete process. A test that sets one needs the write lock, and all other tests
/// need the read lock.
static FAILPOINTS_IN_USE: parking_lot::RwLock<()> = parking_lot::RwLock::new(());

/// Returns whether to try everything.
fn is_long() -> bool {
    std::env::var("HOLDALL_SWEEP").is_ok_and(|mode| mode == "long")
}

/// Returns the seed that decides which unsynced data a power cut at this operation keeps.
fn seed_of_cut(at: usize, variant: u64) -> u64 {
    let given = holdall_core::sys::entropy::given_seed().unwrap_or(0);
    rig::Random(given.rotate_left(32) ^ ((at as u64) << 8 | variant << 1) | 1).next()
}

/// Number of parallel tests. They mostly wait for threads of the store.
const PARALLEL_TESTS: usize = 4;

/// Calls a function for each item in parallel, and returns the sum of the results.
fn for_each<T: Sync>(items: &[T], work: impl Fn(&T) -> usize + Sync) -> usize {
    use std::sync::atomic::AtomicUsize;
    use std::sync::atomic::Ordering;
    let (next, sum) = (AtomicUsize::new(0), AtomicUsize::new(0));
    std::thread::scope(|scope| {
        let worker = || {
            while let Some(item) = items.get(next.fetch_add(1, Ordering::Relaxed)) {
                sum.fetch_add(work(item), Ordering::Relaxed);
            }
        };
        let workers: Vec<_> = (0..PARALLEL_TESTS).map(|_| scope.spawn(worker)).collect();
        workers.into_iter().for_each(|w| w.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
    });
    sum.into_inner()
}

/// Runs a future on this thread.
fn block_on<T>(work: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(work)
}
