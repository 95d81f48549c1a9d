//! Erasure coding: a power cut at each disk operation of a write, a repair or a recoding, and each pattern of failed volumes.
//!
//! After a cut, all acknowledged changes must exist. After the background jobs, each blob must have exactly one complete
//! set of files.

use std::collections::BTreeSet;

use holdall::sys::disk::Lasts;

use crate::FAILPOINTS_IN_USE;
use crate::block_on;
use crate::for_each;
use crate::is_long;
use crate::rig::SHARDS_FROM;
use crate::rig::Storage;
use crate::rig::client::Request;
use crate::rig::model::Condition;
use crate::rig::part_files::Scheme;
use crate::rig::world::Comparison;
use crate::rig::world::Shape;
use crate::rig::world::Step;
use crate::rig::world::World;
use crate::seed_of_cut;

const EIO: i32 = 5;

/// Length for two data shards, which ends inside a block.
const LENGTH: usize = SHARDS_FROM + 7;

const COPIES: Storage = Storage::copies(3);
const PARITY_1: Storage = Storage::parity(1);
const PARITY_2: Storage = Storage::parity(2);

/// Steps on four volumes.
pub struct Case {
    pub name: &'static str,
    /// Steps that create the initial state from any state of this case.
    pub before: Vec<Step>,
    /// Steps that the power cut interrupts.
    pub work: Vec<Step>,
    /// Scheme of all blobs after the work.
    pub scheme: Scheme,
}

/// Writes an object. An even seed gives a body that compression shrinks.
fn put(key: usize, seed: u64) -> Step {
    Step::Request(Request::Put((0, key), (seed, LENGTH), Condition::Always))
}

fn writes_and_repairs() -> Vec<Case> {
    let case = |name, before: &[Step], work: &[Step]| Case {
        name,
        before: before.to_vec(),
        work: work.to_vec(),
        scheme: Some((2, 2)),
    };
    let delete = || Step::Request(Request::Delete((0, 0)));
    let part = |number, length| Step::Request(Request::Part(0, number, (number.into(), length)));
    let [abort, begin, complete] =
        [Request::Abort(0), Request::Begin((0, 0)), Request::Complete(0)].map(Step::Request);
    vec![
        case("put", &[delete()], &[put(0, 1)]),
        case("put compressed", &[Step::Configure(PARITY_2.compressed()), delete()], &[put(0, 2)]),
        case("overwrite", &[put(0, 1)], &[put(0, 3), Step::Reclaim]),
        case("multipart", &[abort, delete(), begin], &[part(1, LENGTH), part(2, 100), complete]),
        case("delete", &[put(0, 1), put(1, 3)], &[delete(), Step::Reclaim]),
        case("repair a lost shard", &[put(0, 1), Step::Remove((0, 0))], &[Step::Repair]),
        case("repair a damaged shard", &[put(0, 1), Step::Damage((0, 0))], &[Step::Repair]),
    ]
}

fn recodings() -> Vec<Case> {
    let case = |name, from, to, scheme| Case {
        name,
        before: vec![Step::Configure(from), put(0, 2), Step::Reclaim, Step::Configure(to)],
        work: vec![Step::Recode],
        scheme,
    };
    let mut cases = vec![
        case("copies to shards", COPIES, PARITY_2, Some((2, 2))),
        case("to a higher parity", PARITY_1, PARITY_2, Some((2, 2))),
        case("shards to copies", PARITY_2, COPIES, None),
    ];
    if is_long() {
        cases.push(case("to a lower parity", PARITY_2, PARITY_1, Some((2, 1))));
        cases.push(case("compressed copies to shards", COPIES.compressed(), PARITY_2, Some((2, 2))));
    }
    cases
}

impl Case {
    /// Runs the case with a power cut at disk operation `at`. Returns whether the work reached this operation.
    async fn run(&self, world: &mut World, at: usize, seed: u64) -> Result<bool, String> {
        run_all(world, &self.before).await?;
        world.clear_quarantine();
        world.disk.inject(at, EIO, Lasts::Everywhere);
        for step in &self.work {
            match world.attempt(step).await {
                Ok(comparison) => comparison?,
                Err(failure) if !world.disk.has_failed() => return Err(failure.text),
                Err(_) => break,
            }
        }
        let reached = world.disk.has_failed();
        world.cut(seed).await?;
        // The job continues after the start. It may come before or after the census.
        let is_recoding = matches!(self.work[..], [Step::Recode]);
        if is_recoding && at.is_multiple_of(2) {
            world.run(&Step::Recode).await?;
        }
        world.run(&Step::Settle).await?;
        if is_recoding && reached {
            world.run(&Step::Recode).await?;
            world.compare().await?;
        }
        if is_recoding || !reached {
            let schemes = world.schemes().await?;
            if schemes != BTreeSet::from([self.scheme]) {
                return Err(format!("the blobs are stored as {schemes:?}"));
            }
        }
        Ok(reached)
    }

    /// Cuts the power at each disk operation. Returns the number of tested states.
    pub async fn cut_at_each_operation(&self) -> usize {
        let mut world = World::new(Shape::new(4, PARITY_2), 1).await;
        world.finds_damage_directly = true;
        let mut states = 0;
        for keep in 0..if is_long() { 8 } else { 1 } {
            for at in 1.. {
                let seed = seed_of_cut(at, keep);
                match self.run(&mut world, at, seed).await {
                    Ok(true) => states += 1,
                    Ok(false) => break,
                    Err(message) => panic!("{}, cut at operation {at}, seed {seed}: {message}", self.name),
                }
            }
        }
        println!("{:28} {states} crash states", self.name);
        assert!(states >= 4, "{} must reach each of the four volumes", self.name);
        states
    }
}

pub async fn run_all(world: &mut World, steps: &[Step]) -> Comparison {
    for step in steps {
        world.run(step).await?;
    }
    Ok(())
}

#[test]
fn a_power_cut_in_a_write_or_a_repair_of_shards_loses_nothing() {
    let _shared = FAILPOINTS_IN_USE.read();
    for_each(&writes_and_repairs(), |case| block_on(case.cut_at_each_operation()));
}

#[test]
fn a_power_cut_in_a_recoding_loses_nothing() {
    let _shared = FAILPOINTS_IN_USE.read();
    for_each(&recodings(), |case| block_on(case.cut_at_each_operation()));
}

/// Reads a long and a short object while each possible set of volumes fails. Returns the number of sets.
async fn read_without_volumes(parity: u8) -> usize {
    let mut world = World::new(Shape::new(6, Storage::parity(parity)), 1).await;
    let put = |key, length| Step::Request(Request::Put((0, key), (1, length), Condition::Always));
    run_all(&mut world, &[put(0, 1_400_000), put(1, 9000)]).await.unwrap();
    let shards = Some((6 - usize::from(parity), parity.into()));
    assert_eq!(world.schemes().await.unwrap(), BTreeSet::from([None, shards]));
    let patterns: Vec<u32> = (1..64_u32).filter(|pattern| pattern.count_ones() <= parity.into()).collect();
    for pattern in &patterns {
        let broken: Vec<Step> = (0..6).filter(|volume| pattern >> volume & 1 == 1).map(Step::Break).collect();
        run_all(&mut world, &broken).await.unwrap();
        world.compare().await.unwrap_or_else(|message| panic!("parity {parity}, {broken:?}: {message}"));
        world.run(&Step::Restart(false)).await.unwrap();
    }
    patterns.len()
}

#[test]
fn objects_can_be_read_with_each_pattern_of_as_many_failed_volumes_as_the_parity() {
    let _shared = FAILPOINTS_IN_USE.read();
    let patterns = for_each(&[1, 2, 3, 4], |parity| block_on(read_without_volumes(*parity)));
    assert_eq!(patterns, 6 + 21 + 41 + 56);
}
