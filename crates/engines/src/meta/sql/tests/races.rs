//! Transactions of two servers at the same time.

use super::*;
use crate::meta::records::Quota;
use crate::s3::versioning::Versioning;

const ROUNDS: usize = 40;

fn current(round: usize) -> RowKey {
    keys::current(BUCKET, &format!("key {round}"))
}

fn marker(round: usize) -> RowKey {
    keys::delete_marker(BUCKET, &format!("key {round}"))
}

/// Returns a transaction that makes one of the rows the latest version of a key without versions.
fn first(round: usize, written: RowKey) -> Transaction {
    let mut transaction = Transaction::new();
    transaction.expect(Expect::Absent(current(round)));
    transaction.expect(Expect::Absent(marker(round)));
    transaction.put(written, &object(1));
    transaction
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn an_object_and_a_delete_marker_are_never_both_the_latest() {
    let database = TestDatabase::create("skew");
    let (one, other) = (database.connect(), database.connect());
    database.run(async {
        for round in 0..ROUNDS {
            let (put, delete) = tokio::join!(
                one.commit(first(round, current(round))),
                other.commit(first(round, marker(round)))
            );
            assert!(put.is_ok() != delete.is_ok(), "{put:?} {delete:?}");
        }
        for round in ROUNDS..2 * ROUNDS {
            let revision = one.commit(first(round, current(round))).await.unwrap();
            let mut delete = expecting(Transaction::new(), [Expect::Revision(current(round), revision)]);
            delete.delete(current(round));
            delete.put(marker(round), &object(0));
            let (delete, put) = tokio::join!(one.commit(delete), other.commit(first(round, current(round))));
            assert!(delete.is_ok() && put.is_err(), "{delete:?} {put:?}");
        }
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_bucket_is_deleted_or_gets_an_object() {
    let database = TestDatabase::create("delete");
    let (one, other) = (database.connect(), database.connect());
    database.run(async {
        for round in 0..ROUNDS {
            one.commit(counted(0, 0)).await.unwrap();
            let mut delete = expecting(Transaction::new(), [Expect::NoObjects(BUCKET)]);
            delete.drop_usage(BUCKET);
            let mut put = expecting(counted(1, 1), [Expect::BucketExists(BUCKET)]);
            put.put(current(round), &object(1));
            let (deleted, put) = tokio::join!(one.commit(delete), other.commit(put));
            assert!(deleted.is_ok() != put.is_ok(), "{deleted:?} {put:?}");
            assert_eq!(other.usage(BUCKET).await.unwrap().is_some(), put.is_ok());
            if put.is_ok() {
                other.commit(expecting(counted(-1, -1), [Expect::BucketExists(BUCKET)])).await.unwrap();
            }
        }
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn no_commit_uses_an_old_versioning_state() {
    let database = TestDatabase::create("versioning");
    let (one, other) = (database.connect(), database.connect());
    database.run(async {
        one.commit(counted(0, 0)).await.unwrap();
        for state in [Versioning::Enabled, Versioning::Suspended].into_iter().cycle().take(10) {
            let before = one.usage(BUCKET).await.unwrap().unwrap().versioning;
            let puts: Vec<_> = (0..16)
                .map(|round| {
                    let server = [&one, &other][round % 2].clone();
                    let put = expecting(counted(1, 0), [Expect::Versioning(BUCKET, before)]);
                    tokio::spawn(async move { server.commit(put).await })
                })
                .collect();
            let mut change = Transaction::new();
            change.set_versioning(BUCKET, state);
            other.commit(change).await.unwrap();
            let late = one.commit(expecting(counted(1, 0), [Expect::Versioning(BUCKET, before)])).await;
            assert!(matches!(late, Err(CommitError::Conflict { which: 0 })), "{late:?}");
            let objects = one.usage(BUCKET).await.unwrap().unwrap().objects;
            for put in puts {
                assert!(matches!(put.await.unwrap(), Ok(_) | Err(CommitError::Conflict { which: 0 })));
            }
            assert_eq!(one.usage(BUCKET).await.unwrap().unwrap().objects, objects);
        }
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_quota_is_never_exceeded() {
    let database = TestDatabase::create("quota");
    let servers = [database.connect(), database.connect()];
    database.run(async {
        servers[0].commit(counted(0, 0)).await.unwrap();
        let puts = |count: usize| -> Vec<_> {
            let put = |index: usize| {
                let server = servers[index % 2].clone();
                let delta = UsageDelta::new(1, 10);
                let expects = [Expect::BucketExists(BUCKET), Expect::Quota(BUCKET, delta)];
                tokio::spawn(async move { server.commit(expecting(counted(1, 10), expects)).await })
            };
            (0..count).map(put).collect()
        };
        for put in puts(30) {
            put.await.unwrap().unwrap();
        }
        let running = puts(40);
        let mut limit = Transaction::new();
        limit.set_quota(BUCKET, Quota { objects: Some(100), bytes: None });
        servers[1].commit(limit).await.unwrap();
        for put in running.into_iter().chain(puts(100)) {
            assert!(matches!(put.await.unwrap(), Ok(_) | Err(CommitError::Conflict { which: 1 })));
        }
        let usage = servers[0].usage(BUCKET).await.unwrap().unwrap();
        assert_eq!((usage.objects, usage.bytes), (100, 1000));
    });
    assert_eq!(database.sql("SELECT count(*) FROM holdall.usage"), [["1"]]);
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn several_servers_start_on_an_empty_database() {
    let database = TestDatabase::create("start");
    std::thread::scope(|scope| {
        for index in 0..6 {
            let database = &database;
            scope.spawn(move || {
                let meta = database.connect();
                database.run(meta.commit(put(&format!("key {index}"), 1))).unwrap();
            });
        }
    });
    assert_eq!(database.sql("SELECT count(*) FROM holdall.current"), [["6"]]);
    database.sql("UPDATE holdall.generation SET format = 15 WHERE id = 1");
    let newer = SqlMetadataStore::connect(&database.url).err().unwrap().to_string();
    assert!(newer.contains("newer than this release"), "{newer}");
}
