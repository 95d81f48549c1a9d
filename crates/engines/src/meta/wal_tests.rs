#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use tempfile::TempDir;

use super::*;
use crate::base::BlobId;
use crate::meta::CommitError;
use crate::meta::Lookup;
use crate::meta::MetadataStore;
use crate::meta::Options;
use crate::meta::ReadLevel;
use crate::meta::ReplicaPlace;
use crate::meta::Transaction;
use crate::meta::keys::ColumnFamily;
use crate::sys::clock::SystemClock;
use crate::sys::disk::RealDisk;
use crate::sys::metrics::Metrics;

const COMMITS: u8 = 12;

fn open(path: &Path) -> Result<MetadataStore, Error> {
    open_with(path, Durability::Strict)
}

fn open_with(path: &Path, durability: Durability) -> Result<MetadataStore, Error> {
    let options = Options {
        durability,
        cache_bytes: 1 << 20,
        write_buffer_bytes: 8 << 20,
        voters: 1,
        open_files: None,
    };
    MetadataStore::open(
        &[ReplicaPlace::new("one", path)],
        &options,
        Arc::new(Metrics::new().unwrap()),
        &SystemClock,
    )
}

/// Commits an inline body. Its log record has a few hundred bytes, or several blocks for every third number.
fn commit(meta: &MetadataStore, number: u8) -> Result<u64, CommitError> {
    let mut transaction = Transaction::new();
    let length = if number.is_multiple_of(3) { 100_000 } else { 500 };
    transaction.put_inline(BlobId::from_bytes([number; 16]), &Bytes::from(vec![number; length]));
    meta.commit(transaction)
}

/// Returns a database as it is after the process is killed: copied while it is open.
fn killed() -> (TempDir, PathBuf) {
    let directory = tempfile::tempdir().unwrap();
    let (live, left) = (directory.path().join("live"), directory.path().join("left"));
    let meta = open(&live).unwrap();
    for number in 1..=COMMITS {
        commit(&meta, number).unwrap();
    }
    std::fs::create_dir(&left).unwrap();
    for entry in std::fs::read_dir(&live).unwrap() {
        let entry = entry.unwrap();
        // The directory with obsolete logs.
        if entry.file_type().unwrap().is_dir() {
            continue;
        }
        std::fs::copy(entry.path(), left.join(entry.file_name())).unwrap();
    }
    (directory, left)
}

fn log(database: &Path) -> PathBuf {
    let mut logs: Vec<_> = std::fs::read_dir(database)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "log"))
        .collect();
    logs.sort();
    logs.pop().unwrap()
}

/// Copies `database` to another directory and changes the newest log.
fn with_log(database: &Path, name: &str, change: impl FnOnce(&mut Vec<u8>)) -> PathBuf {
    let copy = database.with_file_name(name);
    std::fs::create_dir(&copy).unwrap();
    for entry in std::fs::read_dir(database).unwrap() {
        let entry = entry.unwrap();
        // The directory with obsolete logs.
        if entry.file_type().unwrap().is_dir() {
            continue;
        }
        std::fs::copy(entry.path(), copy.join(entry.file_name())).unwrap();
    }
    let path = log(&copy);
    let mut bytes = std::fs::read(&path).unwrap();
    change(&mut bytes);
    #[expect(clippy::disallowed_methods, reason = "damage from outside")]
    std::fs::write(path, bytes).unwrap();
    copy
}

/// Returns the number of commits in the database. They must be the first ones, without a gap.
fn found(meta: &MetadataStore) -> u8 {
    let exists = |number: u8| {
        let body = meta.get_inline(BlobId::from_bytes([number; 16]), ReadLevel::Any).unwrap();
        matches!(body, Lookup::Found(_))
    };
    let count = (1..=COMMITS).take_while(|number| exists(*number)).count() as u8;
    assert!((count + 1..=COMMITS).all(|number| !exists(number)), "a gap behind commit {count}");
    count
}

/// Wherever the log ends, the database opens with the complete writes before that, and accepts new ones.
#[test]
fn a_truncated_log_opens_with_its_complete_writes() {
    let (_directory, left) = killed();
    let length = std::fs::metadata(log(&left)).unwrap().len() as usize;
    let mut last = 0;
    for (number, end) in (0..=length).step_by(length / 40).chain([length - 1, length]).enumerate() {
        let copy = with_log(&left, &format!("cut{number}"), |bytes| bytes.truncate(end));
        let meta = open(&copy).unwrap_or_else(|error| panic!("cut at {end} of {length}: {error}"));
        let count = found(&meta);
        assert!(count >= last || end == length - 1);
        last = count;
        let newest = meta.newest_commit();
        assert_eq!(commit(&meta, COMMITS + 1).unwrap(), newest + 1);
        drop(meta);
        assert_eq!(found(&open(&copy).unwrap()), count);
        std::fs::remove_dir_all(copy).unwrap();
    }
    assert_eq!(last, COMMITS);
}

#[test]
fn damage_at_the_end_of_a_log_is_refused_after_a_clean_stop_until_the_operator_accepts_it() {
    let directory = tempfile::tempdir().unwrap();
    let stopped = directory.path().join("stopped");
    let meta = open(&stopped).unwrap();
    (1..COMMITS).for_each(|number| _ = commit(&meta, number).unwrap());
    let before_last = std::fs::metadata(log(&stopped)).unwrap().len() as usize;
    commit(&meta, COMMITS).unwrap();
    drop(meta);
    for number in 0..3 {
        let copy = with_log(&stopped, &format!("damaged{number}"), |bytes| match number {
            0 => bytes.truncate(before_last),
            1 => _ = bytes.pop(),
            _ => *bytes.last_mut().unwrap() ^= 1,
        });
        let error = open(&copy).err().unwrap().to_string();
        assert!(error.contains("at the last stop") && error.contains(STOPPED), "{error}");
        assert!(open_with(&copy, Durability::Relaxed).is_err());
        let names = RealDisk.list(&copy).unwrap();
        RealDisk.remove(&copy.join(names.iter().find(|name| name.starts_with(STOPPED)).unwrap())).unwrap();
        assert_eq!(found(&open(&copy).unwrap()), COMMITS - 1);
    }
    assert!(open(&with_log(&stopped, "emptied", Vec::clear)).is_err());
    assert_eq!(found(&open(&stopped).unwrap()), COMMITS);
}

/// A power cut tears the last write: some of its pages are stored, others contain zeros or old bytes.
#[test]
fn a_last_write_with_gaps_is_dropped() {
    let (_directory, left) = killed();
    let length = std::fs::metadata(log(&left)).unwrap().len() as usize;
    for (number, (from, to)) in
        [(90_000, 100), (90_000, 60_000), (50_000, 40_000), (2_000, 0)].into_iter().enumerate()
    {
        for fill in [0, 0x5a] {
            let copy = with_log(&left, &format!("hole{number}-{fill}"), |bytes| {
                bytes[length - from..length - to].fill(fill);
            });
            let meta = open(&copy).unwrap_or_else(|error| panic!("{from} to {to}: {error}"));
            assert_eq!(found(&meta), COMMITS - 1);
        }
    }
}

/// Damage before the last write means that acknowledged rows are lost. The start fails, with the position of
/// the damage.
#[test]
fn damage_before_the_last_write_is_refused() {
    let (_directory, left) = killed();
    let length = std::fs::metadata(log(&left)).unwrap().len() as usize;
    let last_write = length - 101_000;
    for (number, at) in (0..last_write).step_by(last_write / 25).enumerate() {
        for (kind, damage) in [("bit", 1), ("zeros", 600)] {
            let copy = with_log(&left, &format!("{kind}{number}"), |bytes| match damage {
                1 => bytes[at] ^= 0x10,
                size => bytes[at..at + size].fill(0),
            });
            let error =
                open(&copy).err().unwrap_or_else(|| panic!("{kind} at {at} of {length} went unnoticed"));
            assert!(error.to_string().contains("acknowledged"), "{error}");
            std::fs::remove_dir_all(copy).unwrap();
        }
    }
}

#[test]
fn a_closed_database_has_a_clean_log() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("meta");
    commit(&open(&path).unwrap(), 3).unwrap();
    assert_eq!(scan(&RealDisk, &log(&path)).unwrap().log_end(), LogEnd::Clean);
}

/// Returns a write of `count` rows, in one fragment.
fn write(first: u64, count: u32) -> Vec<u8> {
    let payload = [&first.to_le_bytes()[..], &count.to_le_bytes(), &[7; 50]].concat();
    let covered = [&[FULL], &payload[..]].concat();
    let crc = crc_fast::checksum(crc_fast::CrcAlgorithm::Crc32Iscsi, &covered) as u32;
    let masked = crc.rotate_right(15).wrapping_add(0xa282_ead8);
    [&masked.to_le_bytes()[..], &(payload.len() as u16).to_le_bytes(), &covered].concat()
}

/// Returns whether a database with these two logs can start. Their numbers are 9 and 10.
#[expect(clippy::disallowed_methods, reason = "damage from outside")]
fn may_start(ninth: &[u8], tenth: &[u8]) -> bool {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("000009.log"), ninth).unwrap();
    // This log is last by its number, and first by its name.
    std::fs::write(directory.path().join("10.log"), tenth).unwrap();
    check(&RealDisk, directory.path()).is_ok()
}

#[test]
fn a_torn_end_of_an_older_log_is_refused_if_it_was_acknowledged() {
    let older = [write(1, 2), write(3, 1)].concat();
    let torn = &older[..older.len() - 5];
    assert!(may_start(&older, &write(4, 1)));
    assert!(!may_start(torn, &write(4, 1)), "what was torn was acknowledged before the later log began");
    assert!(may_start(torn, &write(3, 1)), "it was torn by an earlier crash, and dropped then");
    assert!(may_start(torn, &[]));
    let torn_twice = [write(3, 1), write(4, 1)].concat();
    assert!(may_start(torn, &torn_twice[..torn_twice.len() - 5]));
}

/// RocksDB may read a damaged manifest forever.
#[test]
fn a_manifest_that_is_damaged_before_its_end_is_refused() {
    let (_directory, left) = killed();
    let named = std::fs::read_to_string(left.join("CURRENT")).unwrap();
    let manifest = left.join(named.trim_end());
    let whole = std::fs::read(&manifest).unwrap();
    #[expect(clippy::disallowed_methods, reason = "damage from outside")]
    let judge = |bytes: &[u8]| {
        std::fs::write(&manifest, bytes).unwrap();
        check_manifest(&RealDisk, &left)
    };
    judge(&whole).unwrap();
    // A crash tears the last record in this way.
    judge(&whole[..whole.len() - 1]).unwrap();
    for at in (0..whole.len() / 2).step_by(31) {
        let mut damaged = whole.clone();
        damaged[at] ^= 1 << (at % 8);
        assert!(judge(&damaged).is_err(), "byte {at} of {}", whole.len());
    }
}

#[test]
#[expect(clippy::disallowed_methods, reason = "damage from outside")]
fn a_start_without_the_newest_log_is_refused_and_works_when_it_is_back() {
    for flushes in [0, 2] {
        let directory = tempfile::tempdir().unwrap();
        let (path, aside) = (directory.path().join("meta"), directory.path().join("aside"));
        let meta = open(&path).unwrap();
        for number in 1..=COMMITS {
            commit(&meta, number).unwrap();
            // The other column families keep the earlier logs in use.
            if number <= flushes {
                let database = meta.set.leader().unwrap();
                database.db.flush_cf(database.family(ColumnFamily::Inline).unwrap()).unwrap();
            }
        }
        drop(meta);
        let mut logs = names_in(&RealDisk, &path).unwrap();
        logs.retain(|name| log_number(name).is_some());
        assert_eq!(logs.len(), usize::from(flushes) + 1);
        let newest = log(&path);
        std::fs::rename(&newest, &aside).unwrap();
        let error = open(&path).map(drop).unwrap_err().to_string();
        assert!(error.contains("newest log"), "{error}");
        std::fs::rename(&aside, &newest).unwrap();
        assert_eq!(found(&open(&path).unwrap()), COMMITS);
    }
}

#[test]
#[expect(clippy::disallowed_methods, reason = "damage from outside")]
fn a_start_without_an_older_log_is_refused_and_works_when_it_is_back() {
    // The oldest log is that of the first start, that of a later start, or one that a flush has begun.
    for (restarts, flushes_all) in [(false, false), (true, false), (false, true), (true, true)] {
        let directory = tempfile::tempdir().unwrap();
        let (path, aside) = (directory.path().join("meta"), directory.path().join("aside"));
        if restarts {
            drop(open(&path).unwrap());
        }
        let meta = open(&path).unwrap();
        let database = meta.set.leader().unwrap();
        let flush = |family| database.db.flush_cf(database.family(family).unwrap()).unwrap();
        for number in 1..=COMMITS {
            commit(&meta, number).unwrap();
            match number {
                1 if flushes_all => ColumnFamily::ALL.iter().copied().for_each(flush),
                2 | 3 => flush(ColumnFamily::Inline),
                _ => {}
            }
        }
        drop((database, meta));
        let mut logs = names_in(&RealDisk, &path).unwrap();
        logs.retain(|name| log_number(name).is_some());
        logs.sort_unstable();
        assert_eq!(logs.len(), 3, "{logs:?}");
        for (log, reason) in logs.iter().zip(["oldest log", "the log before"]) {
            std::fs::rename(path.join(log), &aside).unwrap();
            for durability in [Durability::Strict, Durability::Relaxed] {
                let error = open_with(&path, durability).map(drop).unwrap_err().to_string();
                assert!(error.contains(reason), "{error}");
            }
            std::fs::write(path.join(log), "").unwrap();
            let error = open(&path).map(drop).unwrap_err().to_string();
            assert!(error.contains("the log before"), "{error}");
            std::fs::rename(&aside, path.join(log)).unwrap();
        }
        assert_eq!(found(&open(&path).unwrap()), COMMITS);
    }
}

#[test]
fn logs_count_as_synced_only_after_a_strict_start() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("meta");
    for durability in [Durability::Relaxed, Durability::Strict, Durability::Strict, Durability::Relaxed] {
        drop(open_with(&path, durability).unwrap());
        assert_eq!(are_synced(&RealDisk, &path), durability == Durability::Strict);
    }
}

/// The first fragment of a write can be too short for its sequence number.
#[test]
fn the_last_write_of_an_older_log_may_begin_at_the_end_of_a_block() {
    for left in HEADER - 1..HEADER + 14 {
        let directory = tempfile::tempdir().unwrap();
        let mut options = rocksdb::Options::default();
        options.create_if_missing(true);
        options.create_missing_column_families(true);
        let db = rocksdb::DB::open_cf(&options, directory.path(), ["other"]).unwrap();
        let other = db.cf_handle("other").unwrap();
        // A batch has 12 bytes before its rows. This row has a type, a key of one byte, and two lengths.
        db.put("a", vec![0; BLOCK - HEADER - 12 - 6 - left]).unwrap();
        let older = log(directory.path());
        assert_eq!(log_end(&RealDisk, &older).unwrap().1, (BLOCK - left) as u64);
        db.put_cf(other, "b", "last").unwrap();
        db.flush_cf(other).unwrap();
        db.put("c", "in the next log").unwrap();
        drop(db);
        check(&RealDisk, directory.path()).unwrap_or_else(|error| panic!("with {left} bytes: {error}"));

        let (mut bytes, mut scan) = (read_file(&RealDisk, &older).unwrap(), Scan::default());
        bytes[100] ^= 1;
        (0..).zip(bytes.chunks(BLOCK)).for_each(|(number, block)| scan.block(number * BLOCK as u64, block));
        assert!(matches!(scan.log_end(), LogEnd::Lost { .. }), "damage before a write with {left} bytes");
    }
}

#[test]
fn the_numbers_of_logs_are_read_across_fragments() {
    let record = [LOG_NUMBER_TAG as u8, 0xac, 0x02, OLDEST_LOG_TAG as u8, 0xc8, 0x01];
    for split in 0..record.len() {
        let mut scan = Scan::default();
        scan.fragment(0, FIRST, &record[..split]);
        scan.fragment(BLOCK as u64, LAST, &record[split..]);
        assert_eq!((scan.unflushed_log, scan.oldest_log), (300, 200), "{split}");
    }
}
