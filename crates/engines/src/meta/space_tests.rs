#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::sys::disk::Lasts;
use crate::sys::disk::SimDisk;

/// Creates a replica with a log of this length.
fn replica(log_bytes: usize) -> (SimDisk, &'static Path) {
    let (disk, replica) = (SimDisk::default(), Path::new("/disk/meta"));
    disk.create_dirs(replica).unwrap();
    let log = disk.create(&replica.join("000007.log"), NewFile::default()).unwrap();
    log.write_at(&vec![1; log_bytes], 0).unwrap();
    (disk, replica)
}

/// Returns the number of complete portions of the reserve.
fn portions(disk: &SimDisk, replica: &Path) -> usize {
    let is_complete = |name: &&&str| portion(replica, name).all(|(path, _)| disk.stat(&path).is_ok());
    PORTIONS.iter().filter(is_complete).count()
}

#[test]
fn the_reserve_exists_until_the_disk_is_full() {
    let (disk, replica) = replica(1);
    let portions = || portions(&disk, replica);
    disk.set_available(FREE_FACTOR * RESERVE_BYTES - 1);
    assert!(!keep_reserve(&disk, replica).unwrap());
    assert_eq!(portions(), 0, "there is too little free space");
    disk.set_available(FREE_FACTOR * RESERVE_BYTES);
    assert!(keep_reserve(&disk, replica).unwrap() && keep_reserve(&disk, replica).unwrap());
    assert_eq!(portions(), PORTIONS.len());
    disk.set_available(FILE_BYTES);
    assert!(!release_reserve(&disk, replica), "the disk is not full");
    disk.set_available(FILE_BYTES - 1);
    for left in (0..PORTIONS.len()).rev() {
        assert!(release_reserve(&disk, replica));
        assert_eq!(portions(), left);
    }
    assert!(!release_reserve(&disk, replica), "nothing is left");
}

#[test]
fn the_logs_need_their_own_size_and_the_reserve() {
    let (disk, replica) = replica(3 << 20);
    disk.set_available(RESERVE_BYTES + (3 << 20));
    assert!(has_room_for_logs(&disk, replica));
    disk.set_available(RESERVE_BYTES + (3 << 20) - 1);
    assert!(!has_room_for_logs(&disk, replica));
}

/// The free space of a file system does not show the quota of a user or a project.
#[test]
fn a_disk_that_refuses_files_is_full() {
    const ENOSPC: i32 = 28;
    let (disk, replica) = replica(1);
    assert!(keep_reserve(&disk, replica).unwrap() && has_room_for_logs(&disk, replica));
    disk.inject(1, ENOSPC, Lasts::Everywhere);
    assert!(!has_room_for_logs(&disk, replica));
    assert!(release_reserve(&disk, replica));
    assert!(!keep_reserve(&disk, replica).unwrap(), "the quota is used up");
    assert_eq!(portions(&disk, replica), PORTIONS.len() - 1);
}

#[test]
fn an_exceeded_quota_counts_as_full() {
    const EDQUOT: i32 = 122;
    assert!(is_full(&io::Error::from_raw_os_error(EDQUOT)));
}

#[test]
fn the_limit_for_memtables_is_raised_until_the_last_replica_has_room() {
    let buffers = WriteBuffers::new(1 << 20, Cache::new_lru_cache(1 << 20));
    let first = buffers.raise();
    let second = buffers.raise();
    drop(first);
    assert_eq!(buffers.manager.get_buffer_size(), ROWS_IN_MEMORY_MAX_BYTES);
    drop(second);
    assert_eq!(buffers.manager.get_buffer_size(), 1 << 20);
}
