//! Packs: a power cut at each disk operation of a batch, of a merge and of a rewrite, and each pair of failed volumes.
//!
//! After a cut, all acknowledged changes must exist. After the background jobs, each pack must have exactly one complete set
//! of files, and there must be no other file.

use std::collections::BTreeSet;

use crate::FAILPOINTS_IN_USE;
use crate::block_on;
use crate::for_each;
use crate::rig::Storage;
use crate::rig::client::Request;
use crate::rig::model::Condition;
use crate::rig::world::Shape;
use crate::rig::world::Step;
use crate::rig::world::World;
use crate::shards::Case;
use crate::shards::run_all;

/// Length of which three fill two data shards. It ends inside a block.
const LENGTH: usize = 180_001;

fn put(key: usize) -> Request {
    Request::Put((0, key), (2 * key as u64 + 1, LENGTH), Condition::Always)
}

fn delete(key: usize) -> Step {
    Step::Request(Request::Delete((0, key)))
}

fn cases() -> Vec<Case> {
    let emptied = || (0..4).map(delete).chain([Step::Pack, Step::Reclaim]);
    let (singles, batch) =
        ((0..4).map(|key| Step::Request(put(key))), Step::Together((0..4).map(put).collect()));
    let packed = || emptied().chain(singles.clone()).chain([Step::Pack, Step::Reclaim]);
    let case = |name, before, work: &[Step], scheme| Case { name, before, work: work.to_vec(), scheme };
    let (merge, shards) = ([Step::Pack, Step::Reclaim], Some((2, 2)));
    vec![
        case("write a batch", emptied().collect(), std::slice::from_ref(&batch), None),
        case("merge single blobs", emptied().chain(singles.clone()).collect(), &merge, shards),
        case("merge a batch", emptied().chain([batch]).collect(), &merge, shards),
        case(
            "remove garbage",
            packed().collect(),
            &[delete(1), Step::Reclaim, Step::Pack, Step::Reclaim],
            shards,
        ),
        case("repair a pack", packed().chain([Step::Remove((0, 0))]).collect(), &[Step::Repair], shards),
    ]
}

#[test]
fn a_power_cut_in_any_step_of_a_pack_loses_nothing() {
    let _shared = FAILPOINTS_IN_USE.read();
    for_each(&cases(), |case| block_on(case.cut_at_each_operation()));
}

#[test]
fn packed_objects_can_be_read_with_each_pair_of_failed_volumes() {
    let _shared = FAILPOINTS_IN_USE.read();
    block_on(async {
        let mut world = World::new(Shape::new(6, Storage::parity(2)), 1).await;
        run_all(&mut world, &[Step::Together((0..7).map(put).collect()), Step::Pack, Step::Reclaim])
            .await
            .unwrap();
        assert_eq!(world.schemes().await.unwrap(), BTreeSet::from([Some((4, 2))]));
        for (one, other) in (0..6).flat_map(|one| (0..one).map(move |other| (one, other))) {
            run_all(&mut world, &[Step::Break(one), Step::Break(other)]).await.unwrap();
            world.compare().await.unwrap_or_else(|message| panic!("without {one} and {other}: {message}"));
            world.run(&Step::Restart(false)).await.unwrap();
        }
    });
}
