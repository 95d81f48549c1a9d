#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::sys::disk::SimDisk;

const ROOT: &str = "/vol";

fn roster(revision: u64) -> Roster {
    let volume = |number: u8| VolumeId::from_bytes([number; 16]);
    let mut first = RosterMember::new(volume(1), "/mnt/disk one".into(), 1 << 40, Timestamp::from_secs(7));
    first.metadata = true;
    let mut second = RosterMember::new(volume(2), "/mnt/ü\"2".into(), 1 << 41, Timestamp::from_secs(8));
    (second.state, second.place) = (VolumeState::Draining, volume(3));
    let mut third = RosterMember::new(volume(3), "/mnt/3".into(), 1 << 39, Timestamp::from_secs(9));
    third.state = VolumeState::Removed;
    let members = vec![first, second, third];
    Roster { revision, ..Roster::forming(DeploymentId::from_bytes([9; 16]), members) }
}

#[test]
fn rosters_are_read_as_written() {
    let disk = SimDisk::default();
    disk.create_dirs(Path::new(ROOT)).unwrap();
    assert_eq!(Roster::read(&disk, Path::new(ROOT)).unwrap(), None);
    for revision in [0, 1, u64::MAX] {
        roster(revision).write(&disk, Path::new(ROOT)).unwrap();
        assert_eq!(Roster::read(&disk, Path::new(ROOT)).unwrap(), Some(roster(revision)));
    }
    let roster = roster(3);
    assert_eq!((roster.belonging().count(), roster.voters().count(), roster.majority()), (2, 1, 2));
}

#[test]
fn recoveries_are_stored_and_identify_a_branch() {
    let recovered = |ids: &[u64]| Roster { recoveries: ids.to_vec(), ..roster(1) };
    let (disk, mut valid) = (SimDisk::default(), recovered(&[1, u64::MAX]));
    valid.members[2].diverged = true;
    disk.create_dirs(Path::new(ROOT)).unwrap();
    valid.write(&disk, Path::new(ROOT)).unwrap();
    assert_eq!(Roster::read(&disk, Path::new(ROOT)).unwrap().as_ref(), Some(&valid));
    let is_fork = |ids: &[u64]| valid.is_forked_by(&recovered(ids));
    assert!(!is_fork(&[]) && !is_fork(&[1]) && !is_fork(&[1, u64::MAX]));
    assert!(is_fork(&[2]) && is_fork(&[1, 2]) && is_fork(&[1, u64::MAX, 3]));
}

/// Interrupts the write at each operation, first by an error and then by a crash. The roster is the old one
/// or the new one afterwards.
#[test]
fn an_interrupted_write_leaves_the_old_or_the_new_roster() {
    for number in 1.. {
        let disk = SimDisk::default();
        disk.create_dirs(Path::new(ROOT)).unwrap();
        roster(1).write(&disk, Path::new(ROOT)).unwrap();
        disk.fail_at(number, 5);
        let written = roster(2).write(&disk, Path::new(ROOT));
        let happened = disk.take_fault();
        let running = Roster::read(&disk, Path::new(ROOT)).unwrap().unwrap();
        disk.crash();
        let found = Roster::read(&disk, Path::new(ROOT)).unwrap().unwrap();
        assert!([1, 2].contains(&running.revision) && running == roster(running.revision));
        assert_eq!(found, roster(found.revision), "operation {number}");
        match written {
            Ok(()) => assert_eq!(found.revision, 2),
            Err(_) => assert!([1, 2].contains(&found.revision)),
        }
        // The next write succeeds after the interrupted one.
        roster(3).write(&disk, Path::new(ROOT)).unwrap();
        assert_eq!(Roster::read(&disk, Path::new(ROOT)).unwrap(), Some(roster(3)));
        if !happened {
            return;
        }
    }
}

#[test]
fn damaged_rosters_and_newer_formats_are_refused() {
    let disk = SimDisk::default();
    disk.create_dirs(Path::new(ROOT)).unwrap();
    roster(5).write(&disk, Path::new(ROOT)).unwrap();
    let path = Path::new(ROOT).join(NAME);
    let text = String::from_utf8(read_file(&disk, &path).unwrap()).unwrap();
    disk.remove(&Path::new(ROOT).join(SPARE_NAME)).unwrap();
    for at in (0..text.len()).step_by(7) {
        disk.corrupt(&path, |bytes| bytes[at] ^= 4);
        // Changed white space is accepted. All other changes must be refused.
        match Roster::read(&disk, Path::new(ROOT)) {
            Ok(read) => assert_eq!(read, Some(roster(5)), "byte {at}"),
            Err(error) => assert!(
                matches!(error.kind(), VolumeErrorKind::Corrupt(_) | VolumeErrorKind::Newer(_)),
                "{error}"
            ),
        }
        disk.corrupt(&path, |bytes| bytes[at] ^= 4);
    }
    disk.corrupt(&path, |bytes| *bytes = b"{\"format\": 3, \"other\": []}".to_vec());
    let newer = Roster::read(&disk, Path::new(ROOT)).unwrap_err();
    assert!(matches!(newer.kind(), VolumeErrorKind::Newer(3)), "{newer}");
}

#[test]
fn the_spare_replaces_a_damaged_or_missing_roster() {
    let (disk, root) = (SimDisk::default(), Path::new(ROOT));
    disk.create_dirs(root).unwrap();
    roster(5).write(&disk, root).unwrap();
    disk.corrupt(&root.join(NAME), |bytes| bytes.truncate(100));
    assert_eq!(Roster::read(&disk, root).unwrap(), Some(roster(5)));
    disk.remove(&root.join(NAME)).unwrap();
    assert_eq!(Roster::read(&disk, root).unwrap(), Some(roster(5)));
}

/// Released servers read this file, so its text never changes.
#[test]
fn exact_text_of_the_file() {
    let disk = SimDisk::default();
    disk.create_dirs(Path::new(ROOT)).unwrap();
    roster(5).write(&disk, Path::new(ROOT)).unwrap();
    let text = String::from_utf8(read_file(&disk, &Path::new(ROOT).join(NAME)).unwrap()).unwrap();
    assert_eq!(text, EXPECTED);
}

const EXPECTED: &str = r#"{
  "format": 1,
  "crc32": 3768754788,
  "roster": {
    "deployment": "09090909090909090909090909090909",
    "revision": 5,
    "point_bytes": 2505397589,
    "members": [
      {
        "volume": "01010101010101010101010101010101",
        "path": "/mnt/disk one",
        "state": "active",
        "metadata": true,
        "capacity_bytes": 1099511627776,
        "place": "01010101010101010101010101010101",
        "added_ms": 7000
      },
      {
        "volume": "02020202020202020202020202020202",
        "path": "/mnt/ü\"2",
        "state": "draining",
        "metadata": false,
        "capacity_bytes": 2199023255552,
        "place": "03030303030303030303030303030303",
        "added_ms": 8000
      },
      {
        "volume": "03030303030303030303030303030303",
        "path": "/mnt/3",
        "state": "removed",
        "metadata": false,
        "capacity_bytes": 549755813888,
        "place": "03030303030303030303030303030303",
        "added_ms": 9000
      }
    ]
  }
}"#;
