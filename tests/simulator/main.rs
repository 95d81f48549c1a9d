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
use std::ops::Range;

use holdall_core::sys::timer::TestClock;

use plan::Plan;
use plan::Step;
use shrink::RunFailure;
use time::Time;
use world::World;

/// The seeds of `make test`, each with steps that its run must play.
const SEEDS: [(u64, &[&str]); 6] = [
    (1, &["put", "delete", "delete version", "create bucket", "delete bucket", "pass seconds", "settle"]),
    (10, &["add standby", "fail over", "restore to a time", "empty the trash"]),
    (22, &["upload", "append", "copy", "tag", "restart"]),
    (26, &["rename", "set member"]),
    (38, &["cut", "pass days"]),
    (41, &["back up", "restore a backup", "take over"]),
];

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

/// Runs some seeds. Returns how often each step had an effect.
fn simulate(clock: TestClock, seeds: Range<u64>) -> BTreeMap<&'static str, usize> {
    let (time, plans) = (Time::new(clock), Vec::from_iter(seeds.map(Plan::of_seed)));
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
    played
}

/// Runs one of the fixed seeds.
fn simulate_fixed(index: usize) {
    let Some(clock) = TestClock::take() else { return };
    let (seed, steps) = SEEDS[index];
    let played = simulate(clock, seed..seed + 1);
    assert!(steps.iter().all(|name| played.contains_key(name)), "seed {seed} must play {steps:?}");
}

/// Runs the seeds that the environment selects, or else the first fixed one.
#[test]
fn the_servers_keep_the_promises_of_the_manual() {
    match (setting("HOLDALL_SIMULATOR_SEED"), setting("HOLDALL_SIMULATOR_RUNS")) {
        (None, None) => simulate_fixed(0),
        (first, count) => {
            let Some(clock) = TestClock::take() else { return };
            let first = first.unwrap_or(1);
            simulate(clock, first..first + count.unwrap_or(1));
        }
    }
}

#[test]
fn restores_follow_failovers() {
    simulate_fixed(1);
}

#[test]
fn writes_meet_restarts() {
    simulate_fixed(2);
}

#[test]
fn teams_meet_a_standby() {
    simulate_fixed(3);
}

#[test]
fn replication_meets_cut_links() {
    simulate_fixed(4);
}

#[test]
fn backups_meet_a_takeover() {
    simulate_fixed(5);
}

#[test]
fn the_fixed_seeds_play_every_step() {
    let played: BTreeSet<_> = SEEDS.iter().flat_map(|(_, steps)| steps.iter().copied()).collect();
    assert_eq!(played, BTreeSet::from(plan::STEP_NAMES));
}
