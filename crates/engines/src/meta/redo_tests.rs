#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::path::Path;
use std::path::PathBuf;

use super::*;
use crate::base::Timestamp;
use crate::meta::Durability;
use crate::meta::Options;
use crate::meta::db::Setup;

const fn options(replicas: usize) -> Options {
    Options {
        durability: Durability::Relaxed,
        cache_bytes: 4 << 20,
        write_buffer_bytes: 4 << 20,
        voters: replicas,
        open_files: None,
    }
}

fn open(path: &Path, replicas: usize) -> Database {
    Database::open(path, 0, &Setup::new(&options(replicas), replicas, Timestamp::from_secs(1))).unwrap()
}

fn write(database: &Database, rows: &[(ColumnFamily, &str, Option<&str>)]) {
    let mut batch = WriteBatch::new();
    for (family, key, value) in rows {
        let family = database.family(*family).unwrap();
        match value {
            Some(value) => batch.put_cf(family, key, value),
            None => batch.delete_cf(family, key),
        }
    }
    database.db.write(batch).unwrap();
}

fn read(database: &Database, family: ColumnFamily, key: &str) -> Option<Vec<u8>> {
    database.db.get_cf(database.family(family).unwrap(), key).unwrap()
}

/// Returns the logs in a directory, oldest first.
fn logs(path: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path());
    let mut logs: Vec<_> = entries.filter(|path| path.extension().is_some_and(|end| end == "log")).collect();
    logs.sort_unstable();
    logs
}

fn log(path: &Path) -> PathBuf {
    logs(path).remove(0)
}

fn begin(path: &Path, replicas: usize) -> Database {
    let database = open(path, replicas);
    write(
        &database,
        &[(ColumnFamily::Current, "row", Some("1")), (ColumnFamily::BlobRef, "reference", Some("1"))],
    );
    database
}

/// Returns a database whose log ends with a write that one column family lacks, although the log is obsolete
/// for this family.
fn torn(directory: &Path, replicas: usize) -> PathBuf {
    let (whole, torn) = (directory.join("whole"), directory.join("torn"));
    let database = begin(&whole, replicas);
    write(
        &database,
        &[
            (ColumnFamily::Current, "row", None),
            (ColumnFamily::BlobRef, "reference", None),
            (ColumnFamily::Outbox, "remove", Some("1")),
        ],
    );
    drop(database);
    let database = begin(&torn, replicas);
    database.db.flush_cf(database.family(ColumnFamily::Current).unwrap()).unwrap();
    drop(database);
    assert_eq!(log(&whole).file_name(), log(&torn).file_name());
    std::fs::copy(log(&whole), log(&torn)).unwrap();
    torn
}

/// Failpoints apply to the complete process, so these tests run one after the other.
static ONE_AT_A_TIME: parking_lot::Mutex<()> = parking_lot::Mutex::new(());

fn is_whole(path: &Path, replicas: usize) {
    let database = open(path, replicas);
    assert_eq!(read(&database, ColumnFamily::Outbox, "remove").as_deref(), Some(&b"1"[..]));
    assert_eq!(read(&database, ColumnFamily::BlobRef, "reference"), None);
    assert_eq!(read(&database, ColumnFamily::Current, "row"), None, "{replicas} replicas");
}

#[test]
fn a_partial_write_is_completed() {
    let _alone = ONE_AT_A_TIME.lock();
    for replicas in [1, 3] {
        let directory = tempfile::tempdir().unwrap();
        let path = torn(directory.path(), replicas);
        for _ in 0..2 {
            is_whole(&path, replicas);
        }
    }
}

/// The log was replayed and is obsolete, so the next start does not replay it. The repeated write may be torn
/// too.
#[cfg(feature = "failpoints")]
#[test]
fn a_crash_during_the_completion_is_repaired_by_the_next_start() {
    use crate::sys::failpoint::Action;
    use crate::sys::failpoint::set;
    let _alone = ONE_AT_A_TIME.lock();
    for (replicas, step, cut) in
        [1, 3].into_iter().flat_map(|count| [(count, "before", 0), (count, "after", 0), (count, "after", 5)])
    {
        let directory = tempfile::tempdir().unwrap();
        let path = torn(directory.path(), replicas);
        let point = format!("meta::redo::{step}_write");
        set(&point, Some(Action::Error));
        for _ in 0..if step == "before" { 3 } else { 1 } {
            let options = options(replicas);
            let setup = Setup::new(&options, replicas, Timestamp::from_secs(1));
            assert!(Database::open(&path, 0, &setup).is_err(), "{step}");
        }
        set(&point, None);
        if cut > 0 {
            let newest = logs(&path).pop().unwrap();
            let log = std::fs::OpenOptions::new().write(true).open(newest).unwrap();
            log.set_len(log.metadata().unwrap().len() - cut).unwrap();
        }
        for _ in 0..2 {
            is_whole(&path, replicas);
        }
    }
}

/// The readable part of the log ends with a write whose rows have changed since. It must not be repeated.
#[test]
#[expect(clippy::disallowed_methods, reason = "damage from outside")]
fn a_damaged_or_missing_log_restores_nothing() {
    let _alone = ONE_AT_A_TIME.lock();
    for replicas in [1, 3] {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("meta");
        let database = begin(&path, replicas);
        write(&database, &[(ColumnFamily::Current, "row", Some("2"))]);
        write(
            &database,
            &[(ColumnFamily::Current, "row", Some("3")), (ColumnFamily::BlobRef, "reference", None)],
        );
        let newest = database.db.latest_sequence_number();
        drop(database);
        drop(open(&path, replicas));
        let holds = || {
            let database = open(&path, replicas);
            assert_eq!(read(&database, ColumnFamily::Current, "row").as_deref(), Some(&b"3"[..]));
            assert_eq!(read(&database, ColumnFamily::BlobRef, "reference"), None);
            assert_eq!(database.db.latest_sequence_number(), newest);
        };
        let archived = logs(&path.join("archive")).pop().unwrap();
        let mut bytes = std::fs::read(&archived).unwrap();
        *bytes.last_mut().unwrap() ^= 1;
        std::fs::write(&archived, bytes).unwrap();
        holds();
        std::fs::remove_dir_all(path.join("archive")).unwrap();
        holds();
    }
}

#[test]
fn a_complete_write_is_not_repeated() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("meta");
    let database = begin(&path, 3);
    let newest = database.db.latest_sequence_number();
    drop(database);
    for _ in 0..2 {
        assert_eq!(open(&path, 3).db.latest_sequence_number(), newest);
    }
}

/// A write that failed on a full disk leaves an incomplete end, and its log stays in use while the disk is full.
#[test]
fn a_log_with_an_incomplete_end_can_be_replayed_again_and_again() {
    let _alone = ONE_AT_A_TIME.lock();
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("meta");
    let database = begin(&path, 1);
    // RocksDB compares the tables of idle column families with the logs.
    write(&database, &[(ColumnFamily::Outbox, "old", Some("1"))]);
    drop(database);
    let database = open(&path, 1);
    let reference = (ColumnFamily::BlobRef, "reference", Some("2"));
    write(&database, &[(ColumnFamily::Current, "row", Some("2")), reference]);
    write(&database, &[(ColumnFamily::Current, "row", Some("3"))]);
    drop(database);
    let newest = logs(&path).pop().unwrap();
    let log = std::fs::OpenOptions::new().write(true).open(newest).unwrap();
    log.set_len(log.metadata().unwrap().len() - 5).unwrap();
    for attempt in 0..4 {
        let setup = Setup::new(&options(1), 1, Timestamp::from_secs(1));
        let database = Database::open_with(&path, 0, &setup, false);
        let database = database.unwrap_or_else(|error| panic!("start {attempt}: {error}"));
        assert_eq!(read(&database, ColumnFamily::Current, "row").as_deref(), Some(&b"2"[..]));
        assert_eq!(read(&database, ColumnFamily::Outbox, "old").as_deref(), Some(&b"1"[..]));
        // A checkpoint flushes one family after the other, and can be interrupted.
        database.db.flush_cf(database.family(ColumnFamily::BlobRef).unwrap()).unwrap();
    }
    assert_eq!(read(&open(&path, 1), ColumnFamily::Current, "row").as_deref(), Some(&b"2"[..]));
}
