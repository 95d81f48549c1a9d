//! The counters of many buckets move like other rows.

use super::*;
use crate::meta::UsageDelta;
use crate::meta::records::Usage;

/// More buckets than two pages have.
const BUCKETS: u64 = 11_000;

/// Spreads the ids over all numbers, which the database stores with a sign.
const fn id(number: u64) -> BucketId {
    BucketId(number * (u64::MAX / BUCKETS))
}

async fn counters(store: &Store) -> Vec<Usage> {
    store.buckets().usages(&(0..BUCKETS).map(id).collect::<Vec<_>>()).await.unwrap()
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn the_end_of_a_migration_copies_only_the_counters_that_have_changed() {
    let (engines, old) = (Engines::create("migration_counters"), Fixture::new(1, 1));
    let mut migration = Migration::default();
    engines.database.run(async {
        let mut transaction = Transaction::new();
        (0..BUCKETS).for_each(|number| transaction.count(id(number), UsageDelta::new(1, number as i64)));
        old.store.try_commit(transaction).await.unwrap();
        old.store.migrate(engines.target()).await.unwrap();
        while migration.phase != Phase::End {
            migration.step(&old.store, &Unthrottled).await.unwrap();
            assert_eq!(migration.unexplained, 0);
        }
    });
    // A comparison of all counters would remove this mark.
    engines.database.sql("UPDATE holdall.usage SET bytes = 77 WHERE bucket = 0");
    engines.database.run(async {
        let mut transaction = Transaction::new();
        transaction.count(id(BUCKETS - 1), UsageDelta::new(2, 5));
        transaction.drop_usage(id(1));
        old.store.try_commit(transaction).await.unwrap();
        let mut expected = counters(&old.store).await;
        expected[0].bytes = 77;
        finish(&mut migration, &old, async |_| {}).await;
        assert!(counters(&engines.open()).await == expected);

        let (back, MigrationTarget { metadata, parts, .. }) = (Fixture::new(1, 1), engines.target());
        back.store.copy_from_shared(metadata, parts).await.unwrap();
        assert!(counters(&back.store).await == expected);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_database_records_new_changed_and_deleted_counters() {
    let database = TestDatabase::create("migration_recorded_counters");
    let (metadata, bucket) = (database.connect(), id(BUCKETS - 1));
    database.run(metadata.record_changes()).unwrap();
    database.run(metadata.copy_usage(vec![(bucket, Some(Usage::default()))])).unwrap();
    database.sql("UPDATE holdall.usage SET bytes = 1");
    database.sql("DELETE FROM holdall.usage");
    assert_eq!(database.run(metadata.take_changes(10)).unwrap(), vec![keys::usage(bucket); 3]);
}
