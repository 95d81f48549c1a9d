#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::disallowed_methods,
    reason = "tests that use the real disks"
)]
//! Runs random steps on whole servers in one process, and compares them with a model of what the manual promises.
//!
//! A seed selects some features and the steps of a run (`plan`). The servers (`world`) run on the test clock (`time`), with their
//! real jobs. Each step changes them and the model. From time to time all faults end, and every copy must then become equal to the
//! model (`checks`). A failed run is shortened, and printed with its seed. `scripts` has runs that no seed generates.
//!
//! `make simulate` runs more seeds. `HOLDALL_SIMULATOR_SEED=7 HOLDALL_SIMULATOR_RUNS=1 make simulate` repeats one run. The seed
//! determines the steps, but not the order in which the threads of the servers run. `HOLDALL_SIMULATOR_LOG=info` prints their log,
//! and `HOLDALL_SIMULATOR_SHRINK=0` keeps a failed run as it is.

mod activity;
mod backups;
mod buckets;
mod cable;
mod checks;
mod chores;
mod clients;
mod database;
mod drive;
mod faults;
#[path = "../it/harness/mod.rs"]
#[allow(dead_code, reason = "shared with the tests of the APIs")]
mod harness;
mod model;
mod office;
mod operator;
mod people;
mod photos;
mod plan;
mod receiver;
mod saves;
mod scripts;
#[path = "../model/shrink.rs"]
mod shrink;
mod site;
mod step;
mod threads;
mod time;
mod traces;
mod volumes;
mod world;

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;
use std::time::Instant;

use holdall_core::sys::timer::TestClock;
use tracing_subscriber::Layer as _;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;

use plan::Feature;
use plan::Plan;
use shrink::RunFailure;
use step::Step;
use time::Time;
use world::World;

/// Number of steps of a run, unless `HOLDALL_SIMULATOR_STEPS` has another one.
const STEPS: u64 = 150;

/// How often each kind of step had an effect, and the time that the kind took.
type Tally = BTreeMap<String, (usize, Duration)>;

/// Plays steps, and checks the result.
fn play(world: &mut World<'_>, steps: &[Step], tally: &mut Tally) -> Result<(), RunFailure> {
    for (at, step) in steps.iter().enumerate() {
        let begun = Instant::now();
        tracing::warn!(at, ?step);
        if world.play_and_check(step).map_err(|message| RunFailure { at, message })? {
            let (count, time) = tally.entry(step.name()).or_default();
            (*count, *time) = (*count + 1, *time + begun.elapsed());
        }
    }
    world.settle().map_err(|message| RunFailure { at: steps.len().saturating_sub(1), message })
}

/// Runs steps on new servers, and then checks their disks.
fn run(
    time: &Time,
    features: &BTreeSet<Feature>,
    steps: &[Step],
    tally: &mut Tally,
) -> Result<(), RunFailure> {
    time.set_wrong(0);
    let mut world = World::start(time, features).map_err(|message| RunFailure { at: 0, message })?;
    play(&mut world, steps, tally)?;
    let checked = world.check_disks().and_then(|()| world.check_nothing_is_left());
    checked.map_err(|message| RunFailure { at: steps.len().saturating_sub(1), message })
}

/// Returns the report of a failed run, with the shortest list of steps that still fails.
fn report(time: &Time, plan: &Plan, failure: &RunFailure) -> String {
    let first =
        format!("seed {}, step {}: {}\n  with {:?}", plan.seed, failure.at, failure.message, plan.features);
    if setting("HOLDALL_SIMULATOR_SHRINK") == Some(0) {
        return format!("{first}\nafter these steps:\n{}", listed(&plan.steps[..=failure.at]));
    }
    let (steps, message) =
        shrink::shrink(&plan.steps, failure, |steps| run(time, &plan.features, steps, &mut Tally::new()));
    format!("{first}\nshortened to {} steps:\n{}with the result: {message}", steps.len(), listed(&steps))
}

fn listed(steps: &[Step]) -> String {
    steps.iter().map(|step| format!("  {step:?}\n")).collect()
}

fn setting(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|text| text.parse().expect("a number"))
}

/// Prints how often each step had an effect, and in how many runs each pair of features met.
fn print_coverage(tally: &Tally, plans: &[Plan]) {
    let steps: usize = tally.values().map(|(count, _)| count).sum();
    let kinds = tally.iter().map(|(name, (count, time))| format!("{name} {count} ({time:.1?})"));
    println!("{} runs, {steps} steps with an effect: {}", plans.len(), Vec::from_iter(kinds).join(", "));
    for one in plan::FEATURES {
        let met = |other| {
            plans.iter().filter(|plan| plan.features.contains(one) && plan.features.contains(other)).count()
        };
        let counts: String = plan::FEATURES.iter().map(|other| format!("{:5}", met(other))).collect();
        println!("{:12}{counts}", format!("{one:?}"));
    }
}

fn simulate(seeds: Range<u64>, length: u64) {
    let Some(clock) = TestClock::take() else { return };
    if let Ok(filter) = std::env::var("HOLDALL_SIMULATOR_LOG") {
        let lines =
            tracing_subscriber::fmt::layer().with_filter(filter.parse::<Targets>().expect("a filter"));
        tracing_subscriber::registry().with(lines).init();
    }
    let (time, plans) =
        (Time::new(clock), Vec::from_iter(seeds.map(|seed| Plan::of_seed(seed, length as usize))));
    let (mut tally, mut failed) = (Tally::new(), Vec::new());
    for plan in &plans {
        if let Err(failure) = run(&time, &plan.features, &plan.steps, &mut tally) {
            println!("{}", report(&time, plan, &failure));
            failed.push(format!("seed {}, step {}: {}", plan.seed, failure.at, failure.message));
        }
    }
    print_coverage(&tally, &plans);
    assert!(failed.is_empty(), "{}", failed.join("\n"));
}

/// Runs the seeds that the environment selects, or else the first one.
#[test]
fn the_servers_keep_the_promises_of_the_manual() {
    let (first, count) =
        (setting("HOLDALL_SIMULATOR_SEED").unwrap_or(1), setting("HOLDALL_SIMULATOR_RUNS").unwrap_or(1));
    simulate(first..first + count, setting("HOLDALL_SIMULATOR_STEPS").unwrap_or(STEPS));
}

/// Runs one seed. `make test` runs each in a test of its own, so that they share the processors.
fn simulate_seed(seed: u64) {
    simulate(seed..seed + 1, STEPS);
}

#[test]
fn seed_2() {
    simulate_seed(2);
}

#[test]
fn seed_3() {
    simulate_seed(3);
}

#[test]
fn seed_4() {
    simulate_seed(4);
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn seed_5_with_a_migration() {
    simulate_seed(5);
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn seed_10_on_postgresql() {
    simulate_seed(10);
}
