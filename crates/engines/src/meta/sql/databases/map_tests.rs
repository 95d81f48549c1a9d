#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

pub(in crate::meta::sql::databases) fn add(map: &mut BucketMap) {
    let name = format!("db{}", map.databases.len());
    map.databases.push(MappedDatabase { name, ..map.databases[0].clone() });
}

/// Does all moves, and returns the groups that have moved.
fn balance(map: &mut BucketMap) -> Vec<u8> {
    let mut moved = Vec::new();
    while let Some(next) = map.next_move() {
        map.assign(&next.buckets, BucketPlace { database: next.to, since: 1 });
        let MovedBuckets::Groups(groups) = next.buckets else { panic!("{next:?}") };
        moved.extend(groups);
    }
    moved
}

#[test]
fn a_new_database_gets_its_share_and_nothing_else_moves() {
    let mut map = BucketMap::default();
    for count in 2..=32 {
        add(&mut map);
        assert_eq!(balance(&mut map).len(), map.groups_in(count - 1).len());
        let counts = Vec::from_iter(map.members().into_iter().map(|number| map.groups_in(number).len()));
        assert!(counts[1..].iter().all(|other| counts[1] - other <= 1), "{counts:?}");
        assert!(counts[0].abs_diff(counts[1] * 7 / 8) <= 1, "{counts:?}");
    }
    map.databases[3].role = DatabaseRole::Reserved;
    assert_eq!(map.groups_in(3), balance(&mut map));
    assert_eq!(BucketMap::decode(&map.encode()).unwrap(), map);
}

#[test]
fn the_ranges_of_a_move_have_its_buckets_and_the_counters_of_their_trash() {
    let moving = BucketMove::new(MovedBuckets::Groups(vec![0, 17, 255]), 0, 1);
    let map = BucketMap { moving: Some(moving.clone()), ..BucketMap::default() };
    for id in (1..512).flat_map(|edge: u64| [(edge << GROUP_SHIFT) - 1, edge << GROUP_SHIFT]) {
        let is_moving = map.move_of(BucketId(id)).is_some();
        assert_eq!(moving.ranges().iter().any(|range| range.contains(&id)), is_moving, "{id:x}");
        assert_eq!(map.move_of(BucketId(!id)).is_some(), is_moving);
    }
}

#[test]
fn a_pinned_bucket_does_not_move_with_its_group() {
    let mut map = BucketMap {
        moving: Some(BucketMove::new(MovedBuckets::Groups(vec![0]), 0, 1)),
        ..BucketMap::default()
    };
    map.assign(&MovedBuckets::Pin(5), BucketPlace::default());
    assert!(map.move_of(BucketId(5)).is_none() && map.move_of(BucketId(6)).is_some());
    assert!(BucketMap::decode(&map.encode()).is_err(), "the map names a database that it lacks");
}
