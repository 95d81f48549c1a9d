#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

const ID: BlobId = BlobId::from_bytes([1; 16]);
const DAY: u64 = 86_400;
const POLICY: PackPolicy = PackPolicy {
    effort: PackEffort::Full,
    now: Timestamp::from_secs(100 * DAY),
    doubts_clock: false,
    merges: true,
    is_nearly_full: false,
    bytes_max: PACK_BYTES_MAX,
};

/// Returns a pack of 20 MiB with this percentage of garbage since this day.
fn pack(percent: u64, day: u64) -> Pack {
    let (bytes, garbage_since) = (20 << 20, (percent > 0).then(|| Timestamp::from_secs(day * DAY)));
    Pack {
        state: PackState::Merged,
        bytes,
        live_bytes: bytes - bytes * percent / 100,
        live_members: 9,
        garbage_since,
        has_erased: false,
    }
}

#[test]
fn garbage_is_removed_by_its_share_or_by_its_age() {
    let is_due =
        |policy: PackPolicy, pack| policy.of_pack(ID, &pack).is_some_and(|candidate| candidate.is_due);
    for policy in [POLICY, PackPolicy { merges: false, ..POLICY }] {
        assert!(is_due(policy, pack(25, 100)) && !is_due(policy, pack(24, 94)));
        assert!(is_due(policy, pack(1, 93)), "after a week");
        assert!(is_due(policy, Pack { has_erased: true, ..pack(1, 100) }));
        assert!(!is_due(policy, Pack { has_erased: true, ..pack(0, 0) }), "another object has the content");
        assert!(is_due(policy, pack(1, 200)), "the clock was wrong");
        assert!(is_due(policy, Pack { state: PackState::Damaged, ..pack(0, 0) }));
    }
    let full = PackPolicy { is_nearly_full: true, ..POLICY };
    assert!(is_due(full, pack(5, 100)) && !is_due(full, pack(4, 100)));
    let everything = PackPolicy { effort: PackEffort::Everything, ..POLICY };
    assert!(is_due(everything, pack(1, 100)) && everything.of_pack(ID, &pack(0, 0)).is_none());
}

#[test]
fn a_plan_ends_at_either_limit() {
    for (bytes, count) in [(1 << 20, 32), (100, 4096)] {
        let (mut plan, single) = (PackPlan::new(None), POLICY.of_single(ID, 1, bytes).unwrap());
        let full: Vec<_> = (0..=count).filter_map(|_| plan.add(&single, PACK_BYTES_MAX)).collect();
        assert_eq!((full.len(), full[0].sources.len(), plan.sources.len()), (1, count, 1));
    }
}

#[test]
fn the_smallest_volume_limits_the_size_of_packs() {
    let mib = |volumes: &[u64]| pack_bytes_max(volumes.iter().map(|mib| mib << 20)) >> 20;
    assert_eq!([mib(&[1280, 1 << 20]), mib(&[640, 1280]), mib(&[100]), mib(&[0])], [32, 16, 4, 32]);
}

#[test]
fn little_content_waits_and_a_single_file_is_left_alone() {
    let (mut plan, single) = (PackPlan::new(None), POLICY.of_single(ID, 1, 800_000).unwrap());
    let efforts = [(); 3].map(|()| plan.add(&single, PACK_BYTES_MAX).map_or(plan.effort(), |_| None));
    assert_eq!(efforts, [None, Some(PackEffort::Everything), Some(PackEffort::Waiting)]);
}

#[test]
fn an_adopted_pack_keeps_its_garbage_for_a_day() {
    let adopted = |day| Pack { state: PackState::Adopted, ..pack(95, day) };
    assert!(POLICY.of_pack(ID, &adopted(100)).is_none() && POLICY.of_pack(ID, &adopted(99)).is_some());
    assert!(PackPolicy { effort: PackEffort::Everything, ..POLICY }.of_pack(ID, &adopted(100)).is_none());
    assert!(POLICY.of_pack(ID, &Pack { has_erased: true, ..adopted(100) }).is_none());
    assert!(PackPolicy { doubts_clock: true, ..POLICY }.of_pack(ID, &adopted(9)).is_none());
}

#[test]
fn without_a_parity_shards_become_copies_only_after_damage() {
    let (code, forgotten) =
        (ErasureCode { data: 4, parity: 2, cell_blocks: 8 }, PackPolicy { merges: false, ..POLICY });
    let stored_mib = |policy: PackPolicy, pack, code| {
        policy
            .with_code(policy.of_pack(ID, &pack).unwrap(), code, 3)
            .map(|candidate| candidate.stored_bytes >> 20)
    };
    assert_eq!(stored_mib(POLICY, pack(30, 90), Some(code)), Some(30));
    assert_eq!(stored_mib(forgotten, pack(30, 90), Some(code)), None);
    assert_eq!(stored_mib(forgotten, pack(30, 90), None), Some(60));
    assert!(stored_mib(forgotten, Pack { state: PackState::Damaged, ..pack(0, 0) }, Some(code)).is_some());
    assert_eq!(
        stored_mib(PackPolicy { effort: PackEffort::Everything, ..forgotten }, pack(1, 100), Some(code)),
        None
    );
}
