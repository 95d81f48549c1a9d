//! Runs frequent operations one after the other, so that callgrind can count their instructions.
//! `benches/instructions.sh` runs this program and compares the numbers.
//!
//! The number of instructions does not depend on the speed and load of the machine. Each operation runs on a
//! single thread without waiting. A few runs before the measured one fill the caches. Without callgrind, this
//! program only checks that all operations work.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "as in tests")]

mod digests;
mod metadata;
mod replies;
mod requests;
mod world;

/// The server uses the same allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// A single run of an operation, which is measured.
type Run = Box<dyn FnOnce()>;

/// Name of an operation, and a function that prepares a run. The preparation is not measured.
type Operation = (&'static str, Box<dyn FnMut() -> Run>);

/// Number of runs before the measured one.
const WARM_UP_RUNS: usize = 3;

/// Runs of each operation, of which the cheapest counts. A single one can meet the slow path of the allocator, or a hash table that grows.
const MEASURED_RUNS: usize = 5;

fn main() {
    let directory = tempfile::tempdir().unwrap();
    // The test data is used until the process ends.
    let world: &'static world::World = Box::leak(Box::new(world::World::new(directory.path())));
    let all = [
        requests::operations(),
        digests::operations(world),
        metadata::operations(world),
        replies::operations(world),
        world::operations(world),
    ];
    for (name, mut prepare) in all.into_iter().flatten() {
        (0..WARM_UP_RUNS).for_each(|_| prepare()());
        for _ in 0..MEASURED_RUNS {
            let run = prepare();
            use_up_last_blocks();
            // The numbers of callgrind have the same order.
            println!("{name}");
            measured(run);
        }
    }
}

/// Takes one small block of each size for good. If a page of the allocator has only one free block, every run meets the slow path.
fn use_up_last_blocks() {
    for bytes in (8..=1024).step_by(8) {
        std::hint::black_box(vec![0_u8; bytes].leak());
    }
}

/// callgrind counts the instructions inside this function.
#[inline(never)]
fn measured(run: Run) {
    run();
    // Without this line, the compiler could replace the call with a jump.
    std::hint::black_box(());
}
