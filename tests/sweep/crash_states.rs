//! Tries a power cut at each disk operation in traces of up to three steps. None, all or any part of the
//! unsynced data remains. After the next start, all acknowledged changes must exist, no deleted object may
//! return, and listings must match the objects. After the background jobs have run, there must be no
//! unreferenced file.

use crate::FAILPOINTS_IN_USE;
use crate::block_on;
use crate::for_each;
use crate::is_long;
use crate::rig::Storage;
use crate::rig::client::Request;
use crate::rig::model::Condition;
use crate::rig::world::Shape;
use crate::rig::world::Step;
use crate::rig::world::World;
use crate::seed_of_cut;
use holdall::sys::disk::Lasts;

const EIO: i32 = 5;

/// Minimum number of tested states in the short form. Fewer would mean that something is no longer tested.
const STATES_MIN: usize = 2000;

const STEP_TYPES: usize = 8;

/// Returns one of the steps of the traces. At the start of a trace, the first bucket has a large object with
/// key 0, an object with key 6 that has a damaged copy in the repair queue, and an open upload with two
/// parts. The second bucket is empty.
fn step_of_type(number: usize) -> Step {
    Step::Request(match number {
        0 => Request::Put((1, 3), (1, 5000), Condition::IfAbsent),
        1 => Request::Put((0, 0), (2, 70_000), Condition::Always),
        2 => Request::Delete((0, 0)),
        3 => Request::Complete(0),
        4 => Request::Copy((0, 0), (1, 4)),
        5 => Request::DeleteBucket(1),
        6 => return Step::Reclaim,
        _ => return Step::Repair,
    })
}

/// Returns the steps that create the initial state from any state.
fn initial_steps() -> Vec<Step> {
    let requests = vec![
        Request::CreateBucket(1),
        Request::Delete((1, 3)),
        Request::Delete((1, 4)),
        Request::Delete((0, 5)),
        Request::Put((0, 0), (3, 6000), Condition::Always),
        Request::Abort(0),
        Request::Begin((0, 5)),
        Request::Part(0, 1, (4, 5000)),
        Request::Part(0, 2, (5, 100)),
        Request::Put((0, 6), (6, 5000), Condition::Always),
    ];
    requests.into_iter().map(Step::Request).chain([Step::Damage((0, 6))]).collect()
}

fn traces(length: usize) -> Vec<Vec<usize>> {
    let number =
        |number: usize| (0..length).map(|at| number / STEP_TYPES.pow(at as u32) % STEP_TYPES).collect();
    (0..STEP_TYPES.pow(length as u32)).map(number).collect()
}

/// Runs a trace with a power cut at disk operation `at`. Returns whether the trace reached this operation.
async fn run_with_power_cut(world: &mut World, trace: &[usize], at: usize, seed: u64) -> bool {
    for step in initial_steps() {
        world.run(&step).await.unwrap();
    }
    world.clear_quarantine();
    let context = |message: &str| panic!("{trace:?} cut at operation {at}, seed {seed}: {message}");
    world.disk.inject(at, EIO, Lasts::Everywhere);
    for number in trace {
        match world.attempt(&step_of_type(*number)).await {
            Ok(comparison) => comparison.unwrap_or_else(|message| context(&message)),
            Err(failure) if !world.disk.has_failed() => context(&failure.text),
            Err(_) => {}
        }
        if world.disk.has_failed() {
            break;
        }
    }
    let reached = world.disk.has_failed();
    world.cut(seed).await.unwrap_or_else(|message| context(&message));
    if reached {
        world.degraded();
    }
    world.run(&Step::Settle).await.unwrap_or_else(|message| context(&message));
    reached
}

/// Runs a trace with a power cut at each disk operation. Returns the number of tested states.
fn cut_at_each_operation(trace: &[usize], keeps: u64) -> usize {
    block_on(async {
        let mut world = World::new(Shape::new(3, Storage::copies(3)), 1).await;
        world.finds_damage_directly = true;
        let mut states = 0;
        for keep in 0..keeps {
            for at in 1.. {
                let seed = seed_of_cut(at, keep);
                if !run_with_power_cut(&mut world, trace, at, seed).await {
                    break;
                }
                states += 1;
            }
        }
        states
    })
}

#[test]
fn a_power_cut_at_any_operation_loses_no_acknowledged_change() {
    let _shared = FAILPOINTS_IN_USE.read();
    let mut chosen: Vec<Vec<usize>> = [traces(1), traces(2)].concat();
    let longest = traces(3);
    // The short form selects every eleventh trace, so that each step still appears at each position.
    let every = if is_long() { 1 } else { 11 };
    chosen.extend(longest.into_iter().step_by(every));
    let keeps = if is_long() { 4 } else { 1 };
    let states = for_each(&chosen, |trace| cut_at_each_operation(trace, keeps));
    println!("{states} crash states of {} traces, 0 lost, 0 revived, 0 unreferenced files", chosen.len());
    assert!(states >= STATES_MIN, "{states} states");
}

/// The simulated disk does not include the commit of metadata, so a failpoint interrupts it.
#[cfg(feature = "failpoints")]
#[test]
fn a_failed_commit_leaves_no_changes() {
    use holdall::sys::failpoint;
    use holdall::sys::failpoint::Action;
    let _exclusive = FAILPOINTS_IN_USE.write();
    let failpoint = "meta::commit::before_write";
    let chosen: Vec<Vec<usize>> = [traces(1), if is_long() { traces(2) } else { Vec::new() }].concat();
    for trace in &chosen {
        block_on(async {
            let mut world = World::new(Shape::new(3, Storage::copies(3)), 1).await;
            world.finds_damage_directly = true;
            for step in initial_steps() {
                world.run(&step).await.unwrap();
            }
            let (last, before) = trace.split_last().unwrap();
            for number in before {
                world.run(&step_of_type(*number)).await.unwrap();
            }
            failpoint::set(failpoint, Some(Action::Error));
            let attempted = world.attempt(&step_of_type(*last)).await;
            failpoint::set(failpoint, None);
            if let Ok(comparison) = attempted {
                comparison.unwrap();
            }
            world.restart(true, &mut |_| 0).await.unwrap_or_else(|message| panic!("{trace:?}: {message}"));
            world.degraded();
            world.run(&Step::Settle).await.unwrap_or_else(|message| panic!("{trace:?}: {message}"));
        });
    }
    println!("{} commits interrupted, 0 lost, 0 revived, 0 unreferenced files", chosen.len());
}
