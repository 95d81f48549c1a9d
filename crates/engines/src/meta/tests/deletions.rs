//! Deleted rows cost neither time nor space for long, although nothing else is written.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use rocksdb::WaitForCompactOptions;
use rocksdb::perf::PerfContext;
use rocksdb::perf::PerfMetric;
use rocksdb::perf::PerfStatsLevel;
use rocksdb::perf::set_perf_stats;

use super::*;
use crate::base::BlobId;
use crate::base::Timestamp;
use crate::meta::db::Database;
use crate::meta::db::Setup;
use crate::meta::tombstones::TombstoneRemoval;
use crate::meta::upkeep::FileUpkeep;
use crate::sys::disk::Disk as _;
use crate::sys::disk::RealDisk;
use crate::sys::timer;

const ROWS: u32 = 2000;

/// Does the upkeep of this many seconds.
fn rest(meta: &MetadataStore, seconds: u64, needs_logs: bool) {
    let (database, mut removal, start) = (database(meta), TombstoneRemoval::default(), timer::now());
    for second in (0..seconds).step_by(2) {
        removal.update(&database, start + Duration::from_secs(second), needs_logs).unwrap();
        database.db.wait_for_compact(&WaitForCompactOptions::default()).unwrap();
    }
}

fn commit_each(meta: &MetadataStore, change: impl Fn(&mut Transaction, u32)) {
    for first in (0..ROWS).step_by(100) {
        let mut transaction = Transaction::new();
        (first..first + 100).for_each(|number| change(&mut transaction, number));
        meta.commit(transaction).unwrap();
    }
}

/// Returns the number of tombstones that a scan skips before its first row.
fn skipped(meta: &MetadataStore, prefix: &RowKey) -> u64 {
    set_perf_stats(PerfStatsLevel::EnableCount);
    let mut context = PerfContext::default();
    context.reset();
    assert!(meta.reader().unwrap().scan::<Object>(prefix, None, 1).unwrap().is_empty());
    context.metric(PerfMetric::InternalDeleteSkippedCount)
}

#[test]
fn scans_skip_no_tombstones_half_a_minute_after_the_deletions() {
    let kinds: [fn(&str) -> RowKey; 3] = [
        |name| keys::current(BUCKET, name),
        |name| keys::versions_from(BUCKET, name),
        |name| RowKey::from_parts(ColumnFamily::Outbox, name.as_bytes().to_vec()),
    ];
    // The rows of a queue are usually deleted before their first flush.
    for (key, is_flushed) in kinds.into_iter().flat_map(|key| [(key, false), (key, true)]) {
        let directory = tempfile::tempdir().unwrap();
        let (meta, prefix) = (open(&directory), key("row"));
        commit_each(&meta, |transaction, number| transaction.put(key(&format!("row{number}")), &object(1)));
        if is_flushed {
            let database = database(&meta);
            database.db.flush_cf(database.family(prefix.family()).unwrap()).unwrap();
        }
        commit_each(&meta, |transaction, number| transaction.delete(key(&format!("row{number}"))));
        assert!(skipped(&meta, &prefix) > 0);
        rest(&meta, 30, false);
        assert_eq!(skipped(&meta, &prefix), 0, "{}, flushed: {is_flushed}", prefix.describe());
    }
}

#[test]
fn deleted_bodies_leave_the_blob_files_and_the_logs_that_no_replica_needs() {
    const BODY_BYTES: u64 = 16 << 10;
    for needs_logs in [false, true] {
        let directory = tempfile::tempdir().unwrap();
        let (meta, body) = (open(&directory), Bytes::from(vec![7; BODY_BYTES as usize]));
        let id = |number| BlobId::from_bytes(u128::from(number).to_be_bytes());
        commit_each(&meta, |transaction, number| transaction.put_inline(id(number), &body));
        commit_each(&meta, |transaction, number| transaction.delete(keys::inline(id(number))));
        rest(&meta, 120, needs_logs);
        let database = database(&meta);
        assert_eq!(database.property(ColumnFamily::Inline, "rocksdb.live-blob-file-size").unwrap(), 0);
        let logs = RealDisk.list(&database.path.join("archive")).unwrap();
        assert_eq!(logs.len() > 1, needs_logs, "{logs:?}");
    }
}

#[test]
fn upkeep_that_keeps_failing_is_reported_until_it_works() {
    let directory = tempfile::tempdir().unwrap();
    let meta = open(&directory);
    let (database, mut upkeep, start) = (database(&meta), FileUpkeep::default(), timer::now());
    let setup = Setup::new(&options(), 1, Timestamp::from_secs(1));
    let mut failure_after = |seconds| {
        let now = start + Duration::from_secs(seconds);
        upkeep.run(&database, &setup, &meta.set, now);
        upkeep.lasting_failure(now)
    };
    let unreadable = database.path.join("archive/1.log");
    std::fs::create_dir_all(unreadable.parent().unwrap()).unwrap();
    std::os::unix::fs::symlink(&unreadable, &unreadable).unwrap();
    assert_eq!(failure_after(0), None);
    assert!(failure_after(30).unwrap().contains("archive"));
    RealDisk.remove(&unreadable).unwrap();
    assert_eq!(failure_after(32), None);
}

#[test]
fn tables_that_were_read_during_their_compaction_are_deleted() {
    let (directory, setup) =
        (tempfile::tempdir().unwrap(), Setup::new(&options(), 1, Timestamp::from_secs(1)));
    let database = Database::open(&directory.path().join("meta"), 0, &setup).unwrap();
    let (db, family, is_done) =
        (&database.db, database.family(ColumnFamily::Outbox).unwrap(), AtomicBool::new(false));
    let tables =
        || RealDisk.list(&database.path).unwrap().iter().filter(|name| name.ends_with(".sst")).count();
    // The loop ends with the first compaction whose end a read has overlapped, and that has not just moved a table to another level.
    while tables() == db.live_files().unwrap().len() {
        is_done.store(false, Ordering::Relaxed);
        db.put_cf(family, "slow to read", vec![1; 16 << 20]).unwrap();
        db.flush_cf(family).unwrap();
        std::thread::scope(|scope| {
            scope.spawn(|| {
                while !is_done.load(Ordering::Relaxed) {
                    database
                        .db
                        .get_pinned_cf(database.family(ColumnFamily::Outbox).unwrap(), "slow to read")
                        .unwrap();
                }
            });
            db.compact_range_cf(family, None::<&[u8]>, None::<&[u8]>);
            is_done.store(true, Ordering::Relaxed);
        });
        // The thread of a compaction looks for obsolete files after it has reported its end.
        db.wait_for_compact(&WaitForCompactOptions::default()).unwrap();
    }
    database.delete_obsolete_files().unwrap();
    assert_eq!(tables(), db.live_files().unwrap().len());
}
