//! Flipped bits in each kind of file.

use std::path::Path;
use std::path::PathBuf;

use super::replicas::Places;
use super::replicas::check;
use super::replicas::flush;
use super::replicas::wait_for;
use super::replicas::wait_for_all;
use super::replicas::write;
use super::*;
use crate::sys::timer;

/// Returns the files of a replica whose names contain `kind`, largest first.
fn files(replica: &Path, kind: &str) -> Vec<PathBuf> {
    let mut files: Vec<_> = std::fs::read_dir(replica)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.file_name().unwrap().to_string_lossy().contains(kind))
        .collect();
    files.sort_by_key(|path| std::cmp::Reverse(path.metadata().unwrap().len()));
    files
}

/// Flips bits in the largest file of a kind. The inode stays the same, because RocksDB has the file open.
#[expect(clippy::disallowed_methods, reason = "damage from outside")]
fn flip(replica: &Path, kind: &str) {
    let path = files(replica, kind).first().unwrap_or_else(|| panic!("no {kind}")).clone();
    let mut bytes = std::fs::read(&path).unwrap();
    let middle = bytes.len() / 2;
    let span = middle.min(40);
    bytes[middle..middle + span].iter_mut().for_each(|byte| *byte ^= 0x21);
    std::fs::write(path, bytes).unwrap();
}

const KINDS: [&str; 6] = [".sst", ".blob", ".log", "MANIFEST", "CURRENT", "OPTIONS"];

/// One replica is damaged while the server is down. The next start returns all rows, and repairs the replica.
#[test]
fn a_damaged_replica_is_repaired_after_the_start() {
    for kind in KINDS {
        let places = Places::new("down", 3);
        let meta = places.open();
        write(&meta, 0..40).unwrap();
        wait_for_all(&meta, 3);
        flush(&meta);
        write(&meta, 40..60).unwrap();
        drop(meta);
        flip(places.path(0), kind);
        let meta = places.open();
        check(&meta, 0..60);
        write(&meta, 60..65).unwrap();
        wait_for_all(&meta, 3);
        meta.verify("down0", &|_| {}).unwrap();
        wait_for_all(&meta, 3);
        let verified = meta.verify("down0", &|_| {}).unwrap();
        assert_eq!((verified.damage, verified.log_damage), (vec![], vec![]), "{kind}");
        check(&meta, 0..65);
    }
}

/// The scrub finds damage while the server runs, in the leader and in a follower.
#[test]
fn the_scrub_finds_damage_in_every_kind_of_file() {
    for (which, kinds) in [(0, &KINDS[..5]), (1, &KINDS[..1])] {
        for kind in kinds {
            let places = Places::new("scrub", 3);
            let meta = places.open();
            write(&meta, 0..40).unwrap();
            wait_for_all(&meta, 3);
            flush(&meta);
            write(&meta, 40..60).unwrap();
            wait_for_all(&meta, 3);
            let name = format!("scrub{which}");
            let paced = std::cell::Cell::new(0);
            let clean = meta.verify(&name, &|bytes| paced.set(paced.get() + bytes)).unwrap();
            assert_eq!((clean.damage, clean.log_damage), (vec![], vec![]), "{kind}");
            // The bodies alone have 180,000 bytes.
            assert!(clean.bytes > 150_000, "{}", clean.bytes);
            // The first scrub flushed the log.
            write(&meta, 60..80).unwrap();
            flip(places.path(which), kind);
            let found = meta.verify(&name, &|_| {}).unwrap();
            match *kind {
                ".log" => assert!(found.log_damage.len() == 1 && found.damage.is_empty(), "{found:?}"),
                _ => assert!(!found.damage.is_empty() && found.log_damage.is_empty(), "{kind} {found:?}"),
            }
            let verify = || meta.verify(&name, &|_| {}).is_ok_and(|found| found.damage.is_empty());
            wait_for("it is sound again", verify);
            wait_for_all(&meta, 3);
            write(&meta, 80..82).unwrap();
            check(&meta, 0..82);
            drop(meta);
            let meta = places.open();
            check(&meta, 0..82);
        }
    }
}

/// A read that finds damage is answered by another replica, which becomes the leader.
#[test]
fn a_damaged_leader_is_replaced_by_the_first_read() {
    let places = Places::new("read", 3);
    let meta = places.open();
    write(&meta, 0..60).unwrap();
    wait_for_all(&meta, 3);
    flush(&meta);
    drop(meta);
    flip(places.path(0), ".blob");
    let meta = places.open();
    check(&meta, 0..60);
    wait_for("another leads", || places.role(&meta, 0) != Role::Leader);
    wait_for_all(&meta, 3);
    assert!(meta.verify("read0", &|_| {}).unwrap().damage.is_empty());
}

/// Requests need the other file descriptors.
#[test]
fn the_scrub_keeps_few_files_open() {
    let places = Places::new("few", 1);
    let meta = places.open();
    for file in 0..60 {
        write(&meta, file * 20..(file + 1) * 20).unwrap();
        flush(&meta);
    }
    assert!(files(places.path(0), ".blob").len() > 40);
    let checkpoint = places.path(0).canonicalize().unwrap().with_extension("checkpoint-verify");
    let most = std::cell::Cell::new(0);
    let count_files = |_| {
        let open =
            std::fs::read_dir("/proc/self/fd").unwrap().filter_map(|fd| fd.ok()?.path().read_link().ok());
        most.set(most.get().max(open.filter(|path| path.starts_with(&checkpoint)).count()));
    };
    assert!(meta.verify("few0", &count_files).unwrap().damage.is_empty());
    assert!((1..=20).contains(&most.get()), "{most:?}");
}

/// A replica that is rebuilt for want of file descriptors would lose good data.
#[test]
fn a_lack_of_file_descriptors_does_not_cost_a_replica_its_data() {
    const EMFILE: i32 = 24;
    const EIO: i32 = 5;
    let places = Places::new("descriptors", 3);
    let meta = places.open();
    write(&meta, 0..5).unwrap();
    wait_for_all(&meta, 3);
    let leader = meta.reader().unwrap().replica();
    let report = |errno| {
        let error = std::io::Error::from_raw_os_error(errno);
        meta.report_fault(leader, Error::io("read", Path::new("row"), &error));
        write(&meta, 5..15).unwrap();
        meta.reader().unwrap().replica()
    };
    assert_eq!(report(EMFILE), leader);
    assert_ne!(report(EIO), leader);
}

/// A leader that cannot read its own position is replaced when another replica is rebuilt from it, and is
/// then rebuilt itself.
#[test]
#[expect(clippy::disallowed_methods, reason = "damage from outside")]
fn a_leader_with_an_unreadable_position_does_not_prevent_a_rebuild() {
    let places = Places::new("own", 3);
    let meta = places.open();
    write(&meta, 0..60).unwrap();
    wait_for_all(&meta, 3);
    flush(&meta);
    for table in files(places.path(0), ".sst") {
        let mut bytes = std::fs::read(&table).unwrap();
        bytes[..40].iter_mut().for_each(|byte| *byte ^= 0x21);
        std::fs::write(table, bytes).unwrap();
    }
    std::fs::remove_dir_all(places.path(2)).unwrap();
    wait_for("it is there again", || places.path(2).join("holdall-promise").exists());
    wait_for("another leads", || places.role(&meta, 0) != Role::Leader);
    wait_for_all(&meta, 3);
    check(&meta, 0..60);
}

/// The only replica cannot be repaired, but its damage is reported.
#[test]
fn damage_in_the_only_replica_is_reported() {
    let places = Places::new("alone", 1);
    let meta = places.open();
    write(&meta, 0..60).unwrap();
    flush(&meta);
    flip(places.path(0), ".blob");
    assert!(!meta.verify("alone0", &|_| {}).unwrap().damage.is_empty());
    write(&meta, 60..61).unwrap();
    assert!(!meta.verify("alone0", &|_| {}).unwrap().damage.is_empty());
    assert_eq!(places.role(&meta, 0), Role::Leader);
}

/// Writes to deleted files are lost. The replica detects this, and is rebuilt.
#[test]
fn a_directory_removed_under_a_running_server_is_rebuilt() {
    for lost in [0, 2] {
        let places = Places::new("gone", 3);
        let meta = places.open();
        write(&meta, 0..20).unwrap();
        wait_for_all(&meta, 3);
        std::fs::remove_dir_all(places.path(lost)).unwrap();
        let mut number = 20;
        wait_for("it is there again", || {
            write(&meta, number..number + 1).unwrap();
            number += 1;
            places.path(lost).join("holdall-promise").exists()
        });
        wait_for_all(&meta, 3);
        check(&meta, 0..number);
        drop(meta);
        let meta = places.open_some(&[lost, 1]).unwrap();
        check(&meta, 0..number);
    }
}

/// An empty database must never replace the only one.
#[test]
fn the_only_replica_without_files_stops_commits() {
    let places = Places::new("last", 1);
    let meta = places.open();
    write(&meta, 0..20).unwrap();
    std::fs::remove_dir_all(places.path(0)).unwrap();
    wait_for("it is noticed", || meta.has_stopped());
    timer::block_for(std::time::Duration::from_secs(3));
    assert!(meta.has_stopped());
    let refused = write(&meta, 20..21).unwrap_err().to_string();
    assert!(refused.contains("its files are missing"), "{refused}");
    assert!(!places.path(0).exists());
}

/// Nothing is written to the path of a missing volume.
#[test]
#[expect(clippy::disallowed_methods, reason = "a disk that comes and goes")]
fn nothing_is_written_to_a_missing_volume() {
    let places = Places::new("mount", 3);
    let (mount, away) =
        (places.path(2).parent().unwrap(), places.path(2).parent().unwrap().with_extension("away"));
    std::fs::write(mount.join("holdall-volume.json"), "it is me").unwrap();
    let meta = places.open();
    write(&meta, 0..20).unwrap();
    wait_for_all(&meta, 3);
    std::fs::rename(mount, &away).unwrap();
    std::fs::create_dir(mount).unwrap();
    let failed = |role| matches!(role, Role::Failed { reason } if reason.contains("its volume is missing"));
    wait_for("it is noticed", || failed(places.role(&meta, 2)));
    write(&meta, 20..30).unwrap();
    timer::block_for(std::time::Duration::from_secs(2));
    assert_eq!(std::fs::read_dir(mount).unwrap().count(), 0);
    std::fs::remove_dir(mount).unwrap();
    std::fs::rename(&away, mount).unwrap();
    wait_for_all(&meta, 3);
    check(&meta, 0..30);
}

/// A table also has a filter, an index and properties, which no scan of its rows needs.
#[test]
#[expect(clippy::disallowed_methods, reason = "damage from outside")]
fn the_scrub_finds_damage_anywhere_in_a_table() {
    let places = Places::new("anywhere", 1);
    let meta = places.open();
    write(&meta, 0..40).unwrap();
    flush(&meta);
    drop(meta);
    let path = files(places.path(0), ".sst").remove(0);
    let sound = std::fs::read(&path).unwrap();
    let is_missed = |at: &usize| {
        let mut bytes = sound.clone();
        bytes[*at] ^= 0x21;
        std::fs::write(&path, bytes).unwrap();
        crate::meta::verify::check_copy(places.path(0)).is_ok()
    };
    let missed: Vec<usize> = (0..sound.len()).step_by(16).filter(is_missed).collect();
    assert!(missed.is_empty(), "{missed:?} of {}", sound.len());
}

/// A file system can be so damaged that its directories fail, while the open log still takes commits.
#[test]
#[expect(clippy::disallowed_methods, reason = "damage from outside")]
fn a_leader_that_cannot_be_copied_does_not_prevent_a_new_replica() {
    let (places, spare) = (Places::new("source", 3), Places::new("spare", 1));
    let meta = places.open();
    write(&meta, 0..10).unwrap();
    wait_for_all(&meta, 3);
    let leader = (0..3).find(|which| places.role(&meta, *which) == Role::Leader).unwrap();
    // RocksDB makes the checkpoint for the fourth replica in a directory of this name.
    std::fs::write(places.path(leader).with_extension("checkpoint-3.tmp"), "").unwrap();
    meta.attach(spare.places[0].clone(), false).unwrap();
    wait_for_all(&meta, 4);
    assert_ne!(places.role(&meta, leader), Role::Leader);
    check(&meta, 0..10);
}
