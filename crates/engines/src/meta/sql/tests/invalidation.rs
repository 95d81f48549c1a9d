//! Servers learn which cached rows the other servers have changed.

use super::*;
use crate::meta::invalidation::Dependencies;
use crate::meta::invalidation::hash_of_row;

async fn change(store: &SqlMetadataStore, bucket: &str) {
    let mut transaction = Transaction::new();
    transaction.put_empty(keys::bucket(bucket));
    store.commit(transaction).await.unwrap();
}

async fn cached(store: &SqlMetadataStore, bucket: &str) -> Dependencies {
    store.refresh().await.unwrap();
    Dependencies {
        checked_at: store.invalidations().last().into(),
        hashes: Some(hash_of_row(&keys::bucket(bucket)).into_iter().collect()),
    }
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn any_read_invalidates_the_rows_that_other_servers_have_changed_and_no_others() {
    let database = TestDatabase::create("invalidation");
    let (one, other) = (database.connect(), database.connect());
    database.run(async {
        let (changed, untouched) = (cached(&one, "b17").await, cached(&one, "untouched").await);
        let names: Vec<String> = (0..40).map(|number| format!("b{number}")).collect();
        futures_util::future::join_all(names.iter().map(|name| change(&other, name))).await;
        one.get::<Object>(&keys::current(BUCKET, "any")).await.unwrap();
        assert_eq!([&changed, &untouched].map(|value| one.invalidations().is_valid(value)), [false, true]);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_change_without_its_entry_invalidates_all_rows() {
    let database = TestDatabase::create("invalidation_gap");
    let (one, other) = (database.connect(), database.connect());
    let of_an_earlier_release = "UPDATE holdall.generation SET identities = identities + 1 WHERE id = 1";
    let lost_in_a_failover = "UPDATE holdall.generation SET buckets = buckets - 1 WHERE id = 1";
    for gap in [of_an_earlier_release, lost_in_a_failover, "DELETE FROM holdall.invalidation"] {
        for is_last in [false, true] {
            let value = database.run(cached(&one, "untouched"));
            database.run(change(&other, "before"));
            database.sql(gap);
            if !is_last {
                database.run(change(&other, "after"));
            }
            database.run(one.refresh()).unwrap();
            assert!(!one.invalidations().is_valid(&value), "{gap} {is_last}");
        }
    }
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn an_earlier_database_gets_the_table_and_old_entries_are_deleted() {
    let database = TestDatabase::create("invalidation_table");
    drop(database.connect());
    database.sql("DROP TABLE holdall.invalidation");
    let store = database.connect();
    database.run(change(&store, "first"));
    database.sql("INSERT INTO holdall.invalidation VALUES (5, 4, '')");
    database.run(change(&store, "second"));
    assert_eq!(database.sql("SELECT count(*) FROM holdall.invalidation"), [["2"]]);
}
