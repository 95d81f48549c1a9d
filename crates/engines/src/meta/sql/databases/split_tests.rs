#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::base::BlobId;
use crate::meta::sql::databases::map::BucketMove;
use crate::meta::sql::databases::map::BucketPlace;
use crate::meta::sql::databases::map::MovedBuckets;
use crate::meta::sql::databases::map::tests::add;

const BLOB: BlobId = BlobId::from_bytes([9; 16]);

/// Returns a map in which the buckets 1 and 2 are in the databases with their numbers.
fn map() -> BucketMap {
    let mut map = BucketMap::default();
    for database in [1, 2] {
        add(&mut map);
        map.assign(&MovedBuckets::Pin(database.into()), BucketPlace { database, since: 0 });
    }
    map
}

fn overwrite() -> Transaction {
    let mut transaction = Transaction::new();
    transaction.expect(Expect::BucketExists(BucketId(1)));
    transaction.put_empty(keys::current(BucketId(1), "key"));
    transaction.put_empty(keys::files::folder_mark(BucketId(1), ""));
    transaction.put_empty(keys::reclaim(BLOB));
    transaction.delete(keys::inline(BLOB));
    transaction
}

fn split(transaction: Transaction, map: &BucketMap) -> Result<BTreeMap<u8, Branch>, SplitError> {
    RoutedTransaction::new(transaction).split(map, &TaskCopies::new())
}

#[test]
fn a_write_stays_in_the_database_of_its_bucket_and_a_copy_also_locks_its_source() {
    assert_eq!(RoutedTransaction::new(overwrite()).unlocated_tasks(), []);
    assert_eq!(Vec::from_iter(split(overwrite(), &map()).unwrap().into_keys()), [1]);
    let mut copy = overwrite();
    copy.expect(Expect::Revision(keys::current(BucketId(2), "source"), 5));
    let branches = split(copy, &map()).unwrap();
    assert_eq!((&branches[&2].indexes[..], branches[&2].transaction.writes.len()), (&[1][..], 0));
}

#[test]
fn a_row_that_could_belong_to_two_buckets_needs_a_scope() {
    let with_scope = |scope| {
        let mut transaction = overwrite();
        transaction.set_scope(scope);
        transaction.delete(keys::current(BucketId(2), "other"));
        transaction.delete(keys::inline(BlobId::from_bytes([8; 16])));
        split(transaction, &map())
    };
    assert_eq!(with_scope(RowScope::Transaction).unwrap_err(), SplitError::NoBucket(keys::inline(BLOB)));
    assert_eq!(with_scope(RowScope::Bucket(BucketId(2))).unwrap()[&2].transaction.writes.len(), 2);
}

#[test]
fn a_moving_bucket_logs_its_rows_and_waits_for_the_last_step() {
    let during = |phase| {
        let mut map = map();
        map.moving = Some(BucketMove { phase, ..BucketMove::new(MovedBuckets::Pin(1), 1, 2) });
        split(overwrite(), &map)
    };
    assert_eq!(
        during(MovePhase::Copying).unwrap()[&1].moving_rows,
        [keys::current(BucketId(1), "key"), keys::inline(BLOB)]
    );
    assert_eq!(during(MovePhase::Paused).unwrap_err(), SplitError::Paused);
}

#[test]
fn a_newer_copy_of_a_task_in_another_database_is_a_conflict() {
    let copies = TaskCopies::from([(keys::reclaim(BLOB), vec![(1, 10), (2, 20)])]);
    let claim = |revision| {
        let mut transaction = Transaction::new();
        transaction.expect(Expect::Revision(keys::reclaim(BLOB), revision));
        transaction.delete(keys::reclaim(BLOB));
        RoutedTransaction::new(transaction).split(&map(), &copies)
    };
    assert_eq!(claim(10).unwrap_err(), SplitError::Conflict(0));
    assert_eq!(Vec::from_iter(claim(20).unwrap().into_keys()), [1, 2]);
}
