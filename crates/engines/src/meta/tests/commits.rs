use std::sync::mpsc;

use super::*;
use crate::base::BlobId;
use crate::meta::records::Usage;

fn expecting(mut transaction: Transaction, expects: impl IntoIterator<Item = Expect>) -> Transaction {
    expects.into_iter().for_each(|expect| transaction.expect(expect));
    transaction
}

fn counted(objects: i64, bytes: i64) -> Transaction {
    let mut transaction = Transaction::new();
    transaction.count(BUCKET, UsageDelta::new(objects, bytes));
    transaction
}

fn revision(meta: &MetadataStore, key: &str) -> Option<u64> {
    let row = meta.get::<Object>(&keys::current(BUCKET, key), ReadLevel::Any).unwrap();
    row.into_option().map(|row| row.revision)
}

#[test]
fn a_refused_transaction_changes_nothing_and_returns_the_failed_expectation() {
    let directory = tempfile::tempdir().unwrap();
    let meta = open(&directory);
    let first = meta.commit(put("a", 1)).unwrap();
    let key = || keys::current(BUCKET, "a");
    let mut refused = expecting(put("b", 2), [Expect::Revision(key(), first), Expect::Absent(key())]);
    refused.delete(key());
    refused.count(BUCKET, UsageDelta::new(1, 2));
    assert!(matches!(meta.commit(refused), Err(CommitError::Conflict { which: 1 })));
    assert_eq!((revision(&meta, "a"), revision(&meta, "b")), (Some(first), None));
    assert_eq!(meta.usage(BUCKET).unwrap(), Usage::default());
    assert_eq!(meta.newest_commit(), first, "refused transactions have no number");
    let stale = expecting(put("a", 3), [Expect::Revision(key(), first - 1)]);
    assert!(matches!(meta.commit(stale), Err(CommitError::Conflict { which: 0 })));
    let second = meta.commit(expecting(put("a", 3), [Expect::Revision(key(), first)])).unwrap();
    assert_eq!((second, revision(&meta, "a")), (first + 1, Some(second)));
}

/// Transactions that wait together see those before them in the group, as if each had been written alone.
#[test]
fn expectations_are_checked_against_earlier_transactions_of_the_group() {
    let directory = tempfile::tempdir().unwrap();
    let meta = open(&directory);
    let key = || keys::current(BUCKET, "a");
    let (answers, answer) = mpsc::channel();
    let (hold, held) = mpsc::channel::<()>();
    // The committer waits in the answer of the first, so the rest arrives as one group.
    meta.submit(put("first", 0), move |_| assert!(held.recv().is_err()));
    let submit = |number: usize, transaction: Transaction| {
        let answers = answers.clone();
        meta.submit(transaction, move |result| answers.send((number, result.ok())).unwrap());
    };
    submit(0, counted(0, 0));
    submit(1, expecting(put("a", 1), [Expect::Absent(key()), Expect::BucketExists(BUCKET)]));
    submit(2, expecting(put("a", 2), [Expect::Absent(key())]));
    submit(3, expecting(counted(1, 5), [Expect::Revision(key(), 4)]));
    submit(4, expecting(Transaction::new(), [Expect::NoObjects(BUCKET)]));
    submit(5, {
        let mut delete = expecting(counted(-1, -5), [Expect::Revision(key(), 4)]);
        delete.delete(key());
        delete
    });
    submit(6, expecting(put("a", 3), [Expect::Absent(key())]));
    submit(7, {
        let mut gone = expecting(Transaction::new(), [Expect::NoObjects(BUCKET)]);
        gone.drop_usage(BUCKET);
        gone
    });
    submit(8, expecting(put("a", 4), [Expect::BucketExists(BUCKET)]));
    drop(hold);
    drop(answers);
    let outcomes: Vec<_> = answer.iter().collect();
    let expected = [Some(3), Some(4), None, Some(5), None, Some(6), Some(7), Some(8), None];
    assert_eq!(outcomes, expected.into_iter().enumerate().collect::<Vec<_>>());
    assert_eq!(revision(&meta, "a"), Some(7));
    let stored = meta.get::<Object>(&key(), ReadLevel::Any).unwrap().into_option().unwrap();
    assert_eq!(stored.record.head.size, 3);
    assert_eq!(meta.get::<Usage>(&keys::usage(BUCKET), ReadLevel::Any).unwrap(), Lookup::Absent);
}

#[test]
fn numbers_and_counters_continue_after_a_restart() {
    let directory = tempfile::tempdir().unwrap();
    let mut last = 0;
    let mut chain = None;
    for round in 1..=4_i64 {
        let meta = open(&directory);
        assert_eq!(meta.newest_commit(), last + 1, "a start is a commit");
        let before = database(&meta).last_commit().unwrap();
        assert!(chain.is_none_or(|chain| chain != before.chain));
        for number in 0..10 {
            last = meta.commit(counted(1, number)).unwrap();
        }
        let after = database(&meta).last_commit().unwrap();
        assert_eq!(after.number, last);
        assert_ne!(after.chain, before.chain);
        chain = Some(after.chain);
        assert_eq!(
            meta.usage(BUCKET).unwrap(),
            Usage { objects: 10 * round, bytes: 45 * round, ..Usage::default() }
        );
    }
    assert_eq!(last, 44);
}

#[test]
fn all_queued_transactions_are_answered_before_the_database_closes() {
    let directory = tempfile::tempdir().unwrap();
    let meta = open(&directory);
    let (answers, answer) = mpsc::channel();
    for number in 0..500 {
        let answers = answers.clone();
        meta.submit(put(&format!("k{number}"), 1), move |result| answers.send(result.unwrap()).unwrap());
    }
    drop((meta, answers));
    assert_eq!(answer.iter().collect::<Vec<_>>(), (2..=501).collect::<Vec<_>>());
    assert_eq!(open(&directory).newest_commit(), 502);
}

#[test]
fn rows_of_newer_formats_and_truncated_rows_are_refused() {
    let directory = tempfile::tempdir().unwrap();
    let meta = open(&directory);
    meta.commit(put("a", 1)).unwrap();
    let key = keys::current(BUCKET, "a");
    let database = database(&meta);
    let family = database.family(key.family()).unwrap();
    let mut row = database.row(&key).unwrap().unwrap().to_vec();
    row[0] = Object::FORMAT + 1;
    database.db.put_cf(family, key.bytes(), &row).unwrap();
    let newer = meta.get::<Object>(&key, ReadLevel::Any).unwrap_err().to_string();
    assert!(newer.contains("newer than this release"), "{newer}");
    row[0] = Object::FORMAT;
    for length in 0..row.len() {
        database.db.put_cf(family, key.bytes(), &row[..length]).unwrap();
        assert!(meta.get::<Object>(&key, ReadLevel::Any).is_err(), "{length} bytes of {}", row.len());
    }
}

#[test]
fn the_deployment_of_a_database_is_stored() {
    let directory = tempfile::tempdir().unwrap();
    let meta = open(&directory);
    assert_eq!(meta.deployment().unwrap(), None);
    meta.bind(DeploymentId::from_bytes([3; 16])).unwrap();
    drop(meta);
    assert_eq!(open(&directory).deployment().unwrap(), Some(DeploymentId::from_bytes([3; 16])));
}

#[test]
fn inline_bodies_are_verified() {
    let directory = tempfile::tempdir().unwrap();
    let meta = open(&directory);
    let id = BlobId::from_bytes([4; 16]);
    for length in [0, 1, 1023, 1024, 32 << 10] {
        let body = bytes::Bytes::from(vec![7; length]);
        let mut transaction = Transaction::new();
        transaction.put_inline(id, &body);
        meta.commit(transaction).unwrap();
        assert_eq!(meta.get_inline(id, ReadLevel::Any).unwrap(), Lookup::Found(body));
    }
    let key = keys::inline(id);
    let database = database(&meta);
    let family = database.family(key.family()).unwrap();
    let mut value = database.row(&key).unwrap().unwrap().to_vec();
    value[1000] ^= 1;
    database.db.put_cf(family, key.bytes(), &value).unwrap();
    assert!(meta.get_inline(id, ReadLevel::Any).is_err());
}

/// A scan does not use the row cache. A read after it must not return an older row, and neither must a read after a commit.
#[test]
fn cached_rows_are_never_older_than_scanned_or_committed_ones() {
    let directory = tempfile::tempdir().unwrap();
    let (meta, key) = (open(&directory), keys::current(BUCKET, "a"));
    let cached =
        || meta.get::<Object>(&key, ReadLevel::Cached).unwrap().into_option().map(|row| row.revision);
    meta.commit(put("a", 0)).unwrap();
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            for size in 1..1000 {
                let committed = meta.commit(put("a", size)).unwrap();
                assert_eq!((cached(), cached()), (Some(committed), Some(committed)));
            }
        });
        while !writer.is_finished() {
            let scanned = meta.scan::<Object>(&key, None, 1).unwrap()[0].1.revision;
            assert!(cached() >= Some(scanned));
        }
    });
    let rows = &meta.set.rows;
    assert!(
        cached().is_some() && rows.get(&rows.begin_read(&key).unwrap(), |_| ()).is_some(),
        "the row is cached"
    );
    let mut deletion = Transaction::new();
    deletion.delete(key.clone());
    meta.commit(deletion).unwrap();
    assert_eq!(cached(), None);
}

#[test]
fn the_database_is_closed_with_its_store_although_a_read_still_runs() {
    let directory = TempDir::new().unwrap();
    let meta = open(&directory);
    let (held, set) = (database(&meta), Arc::clone(&meta.set));
    let database = Arc::downgrade(&held);
    std::thread::scope(|scope| {
        scope.spawn(move || {
            while set.leader().is_some() {
                std::thread::yield_now();
            }
            crate::sys::timer::block_for(std::time::Duration::from_millis(100));
            drop(held);
        });
        drop(meta);
        assert_eq!(database.strong_count(), 0);
    });
}
