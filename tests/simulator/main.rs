#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
//! Runs random steps on whole servers in one process, and compares them with a model of what the manual promises.
//!
//! A seed selects some features and the steps of a run (`plan`). The servers (`world`) run on the test clock (`time`), with their
//! real jobs. Each step changes them and the model (`clients`, `operator`). From time to time all faults end, and every copy
//! must then become equal to the model (`checks`). A failed run is shortened, and printed with its seed.
//!
//! `make simulate` runs more seeds. `HOLDALL_SIMULATOR_SEED=7 HOLDALL_SIMULATOR_RUNS=1 make simulate` repeats one run. The seed
//! determines the steps, but not the order in which the threads of the servers run.

mod cable;
mod checks;
mod clients;
#[path = "../it/harness/mod.rs"]
#[allow(dead_code, clippy::disallowed_methods, reason = "shared with the tests of the APIs")]
mod harness;
mod model;
mod operator;
mod plan;
mod receiver;
#[path = "../model/shrink.rs"]
mod shrink;
mod time;
mod world;

use std::collections::BTreeMap;
use std::collections::BTreeSet;

use holdall_core::sys::timer::TestClock;

use plan::Plan;
use plan::Step;
use shrink::RunFailure;
use time::Time;
use world::World;

/// The seeds of `make test`. Together they play every step.
const SEEDS: [u64; 6] = [1, 10, 22, 26, 38, 41];

/// Runs steps on new servers. Returns the names of the steps that had an effect.
fn run(time: &Time, plan: &Plan, steps: &[Step]) -> Result<Vec<&'static str>, RunFailure> {
    let mut world = World::start(time, &plan.features).map_err(|message| RunFailure { at: 0, message })?;
    let mut played = Vec::new();
    for (at, step) in steps.iter().enumerate() {
        let name = world.play(step).map_err(|message| RunFailure { at, message })?;
        played.extend(name);
    }
    world
        .settle()
        .and_then(|()| world.check_disks())
        .map_err(|message| RunFailure { at: steps.len().saturating_sub(1), message })?;
    Ok(played)
}

/// Returns the report of a failed run, with the shortest list of steps that still fails.
fn report(time: &Time, plan: &Plan, failure: &RunFailure) -> String {
    let first = format!("seed {}, {:?}, step {}: {}", plan.seed, plan.features, failure.at, failure.message);
    if setting("HOLDALL_SIMULATOR_SHRINK") == Some(0) {
        return first;
    }
    let (steps, message) = shrink::shrink(&plan.steps, failure, |steps| run(time, plan, steps).map(drop));
    let lines: String = steps.iter().map(|step| format!("  {step:?}\n")).collect();
    format!("{first}\nshortened to {} steps:\n{lines}with the result: {message}", steps.len())
}

fn setting(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|text| text.parse().expect("a number"))
}

/// Prints how often each step had an effect, and in how many runs each pair of features met.
fn print_coverage(played: &BTreeMap<&str, usize>, plans: &[Plan]) {
    println!("{} runs, {} steps with an effect: {played:?}", plans.len(), played.values().sum::<usize>());
    for one in plan::FEATURES {
        let met = |other| {
            plans.iter().filter(|plan| plan.features.is_superset(&BTreeSet::from([one, other]))).count()
        };
        let counts: String = plan::FEATURES.iter().map(|other| format!("{:5}", met(*other))).collect();
        println!("{:12}{counts}", format!("{one:?}"));
    }
}

#[test]
fn the_servers_keep_the_promises_of_the_manual() {
    let Some(clock) = TestClock::take() else { return };
    let time = Time::new(clock);
    let (first, count) = (setting("HOLDALL_SIMULATOR_SEED"), setting("HOLDALL_SIMULATOR_RUNS"));
    let seeds = match (first, count) {
        (None, None) => SEEDS.to_vec(),
        _ => (first.unwrap_or(1)..).take(count.unwrap_or(1) as usize).collect(),
    };
    let plans: Vec<Plan> = seeds.iter().copied().map(Plan::of_seed).collect();
    let (mut played, mut failed) = (BTreeMap::new(), Vec::new());
    for plan in &plans {
        match run(&time, plan, &plan.steps) {
            Ok(names) => names.into_iter().for_each(|name| *played.entry(name).or_default() += 1),
            Err(failure) => {
                println!("{}", report(&time, plan, &failure));
                failed.push(plan.seed);
            }
        }
    }
    print_coverage(&played, &plans);
    assert!(failed.is_empty(), "the runs with the seeds {failed:?} have failed");
    if seeds == SEEDS {
        let missing: Vec<_> = plan::STEP_NAMES.iter().filter(|name| !played.contains_key(*name)).collect();
        assert!(missing.is_empty(), "the fixed seeds never play {missing:?}");
    }
}
