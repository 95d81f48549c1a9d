use super::*;

const GIB: u64 = 1 << 30;

/// Returns volumes on disks of 1000 GiB, from their devices and free GiB. The first three have the metadata.
fn volumes(disks: &[(u8, u64)]) -> Vec<VolumeSpace> {
    let volume = |(number, (device, free)): (usize, &(u8, u64))| VolumeSpace {
        path: format!("/{number}"),
        device: Some(format!("8:{device}")),
        capacity_bytes: 1000 * GIB,
        available_bytes: free * GIB,
        has_metadata: number < 3,
        is_outside_pool: false,
    };
    disks.iter().enumerate().map(volume).collect()
}

const ONE_COPY: StoredForm = StoredForm { data_shards: 1, parity: 0 };

fn shortage(gibs: u64, disks: &[(u8, u64)], copies: u64, shared: &str) -> Option<Shortage> {
    let mut need = SpaceNeed::default();
    need.add(gibs * GIB);
    need.estimate(&volumes(disks), StoredForm { data_shards: 1, parity: copies - 1 }, |volume| {
        volume.path == shared
    })
    .shortage
}

#[test]
fn every_copy_needs_room_on_a_volume_of_its_own() {
    let four = [(0, 400), (1, 400), (2, 400), (3, 400)];
    assert_eq!(shortage(500, &four, 3, ""), None);
    assert_eq!(shortage(540, &four, 3, ""), Some(Shortage::Volumes));
    assert_eq!(shortage(540, &four, 2, ""), None);
    assert_eq!(shortage(100, &[(0, 900), (1, 900), (2, 50)], 3, ""), Some(Shortage::Volumes));
}

#[test]
fn volumes_on_one_disk_share_its_space() {
    assert_eq!(shortage(200, &[(0, 400), (0, 400), (0, 400)], 3, ""), Some(Shortage::Volumes));
    assert_eq!(shortage(100, &[(0, 400), (0, 400), (0, 400)], 3, ""), None);
}

#[test]
fn the_old_server_keeps_room_on_each_of_its_disks() {
    assert_eq!(shortage(380, &[(0, 400)], 1, ""), None);
    assert_eq!(shortage(380, &[(0, 400)], 1, "/0"), Some(Shortage::OldServer("/0".to_owned())));
    let unequal = [(0, 900), (1, 100)];
    assert_eq!(shortage(300, &unequal, 1, ""), None);
    assert_eq!(shortage(300, &unequal, 1, "/1"), Some(Shortage::OldServer("/1".to_owned())));
    assert_eq!(shortage(300, &unequal, 1, "/0"), None);
}

#[test]
fn small_objects_are_in_each_replica_of_the_metadata() {
    let mut need = SpaceNeed::default();
    let full = volumes(&[(0, 0), (1, 0), (2, 0), (3, 9)]);
    assert_eq!(need.estimate(&full, ONE_COPY, |_| true).shortage, None, "nothing to copy");
    need.add(1024);
    let estimate = need.estimate(&full, ONE_COPY, |_| false);
    assert_eq!(
        (estimate.needed, estimate.free, estimate.shortage),
        (3 * 2048, 8 * GIB, Some(Shortage::Volumes))
    );
}

#[test]
fn shards_cost_by_the_size_of_each_object() {
    let six = volumes(&[(0, 400), (1, 400), (2, 400), (3, 400), (4, 400), (5, 400)]);
    let tenths = |size: u64| {
        let mut need = SpaceNeed::default();
        need.add(size);
        need.estimate(&six, StoredForm { data_shards: 4, parity: 2 }, |_| false).needed * 10 / size
    };
    assert_eq!([tenths(500 << 10), tenths(512 << 10), tenths(GIB)], [30, 23, 15]);
}

#[test]
fn with_shards_small_objects_need_no_room_in_the_metadata() {
    let mut disks = volumes(&[(0, 2), (1, 2), (2, 2), (3, 99), (4, 99), (5, 99), (6, 99)]);
    disks[..3].iter_mut().for_each(|disk| disk.is_outside_pool = true);
    let mut need = SpaceNeed::default();
    (0..100_000).for_each(|_| need.add(64 << 10));
    let shortage =
        |data_shards| need.estimate(&disks, StoredForm { data_shards, parity: 2 }, |_| false).shortage;
    assert_eq!([shortage(1), shortage(2)], [Some(Shortage::Volumes), None]);
}

#[test]
fn shards_fit_where_copies_do_not_but_only_on_the_volumes_of_their_pool() {
    let mut six = volumes(&[(0, 400), (1, 400), (2, 400), (3, 400), (4, 400), (5, 400)]);
    let mut need = SpaceNeed::default();
    need.add(1400 * GIB);
    let shortage = |volumes: &[VolumeSpace], data_shards| {
        need.estimate(volumes, StoredForm { data_shards, parity: 2 }, |_| false).shortage
    };
    assert_eq!((shortage(&six, 4), shortage(&six, 1)), (None, Some(Shortage::Volumes)));
    six[0].is_outside_pool = true;
    assert_eq!(shortage(&six, 4), Some(Shortage::Volumes));
}
