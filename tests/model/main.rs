#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
//! Runs random steps on a store with simulated disks and on the model, and compares both after each step.
//!
//! A run has a few thousand steps on an empty store: requests of a client, background jobs, and faults
//! (volumes that fail, hang or lose their files, damaged copies, restarts, power cuts between and within
//! requests). The seed determines the complete run. If a run fails, its trace is shortened to the necessary
//! steps, and printed with the seed.
//!
//! One test keeps copies. The second has shards or compression, longer bodies, packs, recodings and changes of the parity.
//! The third has a trash, and restores buckets to earlier moments.
//!
//! `cargo test --test model` does a few runs. The long form is `make model`, or
//! `HOLDALL_MODEL_OPERATIONS=1000000 [HOLDALL_MODEL_SEED=7] cargo test --release --test model --
//! --nocapture`. With a seed and few operations, it repeats a single run.

#[path = "../rig/mod.rs"]
mod rig;
mod shrink;
mod trace;

use std::collections::BTreeMap;
use std::panic::AssertUnwindSafe;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;
use std::time::Instant;

use futures_util::FutureExt as _;
use parking_lot::Mutex;
use rig::Storage;
use rig::world::Shape;
use rig::world::Step;
use rig::world::World;
use shrink::RunFailure;

/// Number of parallel runs. Most steps wait for threads of the store.
const PARALLEL_RUNS: usize = 4;

/// Runs of one test.
struct Series {
    /// The seed of a run selects one of them.
    shapes: &'static [Shape],
    /// Number of steps in a run: enough for combinations of faults, and few enough to shorten the trace.
    steps: usize,
    /// Number of steps in the short form: enough to reach every shape.
    short_form: usize,
}

const COPIES: Series = Series {
    shapes: &[
        Shape::new(3, Storage::copies(3)),
        Shape::new(1, Storage::copies(1)),
        Shape::new(3, Storage::copies(2)),
        Shape::new(5, Storage::copies(3)),
        Shape::new(2, Storage::copies(2)),
        Shape { metadata_replicas: 3, ..Shape::new(3, Storage::copies(3)) },
    ],
    steps: 4000,
    short_form: 48_000,
};

const CODED: Series = Series {
    shapes: &[
        Shape::new(3, Storage::copies(3).compressed()),
        Shape::new(6, Storage::parity(2)),
        Shape::new(4, Storage::parity(1)),
        Shape::new(6, Storage::parity(2).compressed()),
        Shape { metadata_replicas: 3, ..Shape::new(4, Storage::parity(2)) },
        Shape::new(7, Storage::parity(3)),
        Shape::new(5, Storage::parity(1).compressed()),
    ],
    steps: 1000,
    short_form: 7000,
};

const TRASH: Series = Series {
    shapes: &[Shape::new(3, Storage::copies(3).with_trash()), Shape::new(1, Storage::copies(1).with_trash())],
    steps: 1000,
    short_form: 8000,
};

/// Parameters of a run.
struct TestRun {
    seed: u64,
    shape: Shape,
}

/// Number of events by type.
type Tally = BTreeMap<&'static str, usize>;

impl TestRun {
    /// Runs the steps on a new store.
    fn run(&self, steps: &[Step]) -> Result<Tally, RunFailure> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let mut world = World::new(self.shape, self.seed).await;
            for (at, step) in steps.iter().enumerate() {
                let result = AssertUnwindSafe(world.run(step)).catch_unwind().await;
                let comparison = result.unwrap_or_else(|_| Err("panicked".to_owned()));
                comparison.map_err(|message| RunFailure { at, message })?;
            }
            Ok(world.tally)
        })
    }
}

/// Does one run. If it fails, panics with the information to repeat it.
fn run_seed(series: &Series, seed: u64, steps: usize) -> Tally {
    let run = TestRun { seed, shape: series.shapes[seed as usize % series.shapes.len()] };
    let steps = trace::steps(seed, steps, run.shape);
    run.run(&steps).unwrap_or_else(|failure| {
        let (trace, message) = shrink::shrink(&steps, &failure, |steps| run.run(steps).map(drop));
        let lines: String = trace.iter().map(|step| format!("  {step:?}\n")).collect();
        panic!(
            "seed {seed}, {:?}, step {} of {}: {}\nshortened to {} steps:\n{lines}with the result: {message}",
            run.shape,
            failure.at,
            steps.len(),
            failure.message,
            trace.len()
        );
    })
}

fn setting(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|text| text.parse().expect("a number"))
}

/// Returns the first seed, if the environment has one for the model or for all tests.
fn chosen_seed() -> Option<u64> {
    setting("HOLDALL_MODEL_SEED").or_else(holdall_core::sys::entropy::given_seed)
}

/// Does runs with consecutive seeds until the number of operations is reached.
fn run_seeds(series: &Series) -> Tally {
    let seed = chosen_seed().unwrap_or(1);
    let operations =
        setting("HOLDALL_MODEL_OPERATIONS").map_or(series.short_form, |operations| operations as usize);
    let tally = Mutex::new(Tally::new());
    let (runs, done, begun) = (AtomicU64::new(0), AtomicU64::new(0), Instant::now());
    let worker = || {
        loop {
            let run = runs.fetch_add(1, Ordering::Relaxed);
            let steps = series.steps.min(operations.saturating_sub(run as usize * series.steps)) as u64;
            if steps == 0 {
                break;
            }
            for (event, count) in run_seed(series, seed + run, steps as usize) {
                *tally.lock().entry(event).or_default() += count;
            }
            let so_far = done.fetch_add(steps, Ordering::Relaxed) + steps;
            if so_far / 100_000 != (so_far - steps) / 100_000 {
                println!("{so_far} operations in {:.0?}", begun.elapsed());
            }
        }
    };
    std::thread::scope(|scope| {
        let workers: Vec<_> = (0..PARALLEL_RUNS).map(|_| scope.spawn(worker)).collect();
        for worker in workers {
            worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        }
    });
    let (done, duration) = (done.into_inner(), begun.elapsed());
    println!(
        "{done} operations in {} runs from seed {seed}, 0 differences, {duration:.0?}, {:.0} operations/s",
        done.div_ceil(series.steps as u64),
        done as f64 / duration.as_secs_f64()
    );
    let tally = tally.into_inner();
    println!("events: {tally:?}");
    tally
}

#[test]
fn the_store_and_the_model_give_the_same_results() {
    run_seeds(&COPIES);
}

#[test]
fn the_results_are_the_same_with_shards_and_compression() {
    let tally = run_seeds(&CODED);
    // A single repeated run cannot have every event.
    let is_repeated = chosen_seed().is_some();
    for event in [
        "blobs verified as shards",
        "blobs verified as compressed shards",
        "blobs verified as compressed copies",
        "blobs recoded",
        "packs written",
        "shards damaged",
        "volumes broken",
        "volumes hung",
        "volumes lost",
        "requests interrupted",
    ] {
        assert!(is_repeated || tally.get(event).is_some_and(|count| *count > 0), "no {event}");
    }
}

#[test]
fn a_restored_bucket_has_the_objects_that_the_model_had() {
    let (tally, is_repeated) = (run_seeds(&TRASH), chosen_seed().is_some());
    for event in ["buckets restored", "deleted buckets restored", "restores interrupted", "trash emptied"] {
        assert!(is_repeated || tally.get(event).is_some_and(|count| *count > 0), "no {event}");
    }
}
