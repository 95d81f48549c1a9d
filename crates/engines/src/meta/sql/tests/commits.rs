use super::*;

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn rows_are_written_read_and_deleted() {
    let database = TestDatabase::create("rows");
    let meta = database.connect();
    database.run(async {
        let first = meta.commit(put("a", 1)).await.unwrap();
        let key = keys::current(BUCKET, "a");
        let row = meta.get::<Object>(&key).await.unwrap().unwrap();
        assert_eq!((row.revision, row.record), (first, object(1)));
        let stale = expecting(put("a", 3), [Expect::Revision(key.clone(), first - 1)]);
        assert!(matches!(meta.commit(stale).await, Err(CommitError::Conflict { which: 0 })));
        let second =
            meta.commit(expecting(put("a", 3), [Expect::Revision(key.clone(), first)])).await.unwrap();
        assert!(second > first);
        let exists = expecting(put("a", 4), [Expect::Absent(key.clone())]);
        assert!(matches!(meta.commit(exists).await, Err(CommitError::Conflict { which: 0 })));
        let mut delete = expecting(Transaction::new(), [Expect::Revision(key.clone(), second)]);
        delete.delete(key.clone());
        meta.commit(delete).await.unwrap();
        assert_eq!(meta.get::<Object>(&key).await.unwrap(), None);
        meta.commit(expecting(put("a", 4), [Expect::Absent(key.clone())])).await.unwrap();
        meta.commit(put("b", 5)).await.unwrap();
        let rows = meta.scan::<Object>(keys::objects(BUCKET), Some(key), 10).await.unwrap();
        assert_eq!(rows.iter().map(|(_, row)| row.record.head.size).collect::<Vec<_>>(), [5]);
        let id = BlobId::from_bytes([4; 16]);
        let body = Bytes::from(vec![7; 64 << 10]);
        let mut inline = Transaction::new();
        inline.put_inline(id, &body);
        meta.commit(inline).await.unwrap();
        assert_eq!(meta.inline(id).await.unwrap(), Some(body));
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_small_object_is_read_with_one_statement() {
    let database = TestDatabase::create("bodies");
    let meta = database.connect();
    database.run(async {
        let (id, body) = (BlobId::from_bytes([0; 16]), Bytes::from_static(b"body"));
        let mut transaction = Transaction::new();
        transaction.put_inline(id, &body);
        let key = keys::current(BUCKET, "small");
        transaction.put(key.clone(), &Object { body: ObjectBody::new(Layout::Inline(id)), ..object(4) });
        meta.commit(transaction).await.unwrap();
        assert_eq!(meta.get_with_body::<Object>(&key).await.unwrap().unwrap().record.head.size, 4);
        let mut delete = Transaction::new();
        delete.delete(keys::inline(id));
        meta.commit(delete).await.unwrap();
        assert_eq!(meta.inline(id).await.unwrap(), Some(body), "it came with the object");
        assert_eq!(meta.inline(id).await.unwrap(), None);
        assert_eq!(meta.get_with_body::<Object>(&keys::current(BUCKET, "none")).await.unwrap(), None);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn counters_are_exact_and_a_commit_checks_its_bucket() {
    let database = TestDatabase::create("counters");
    let meta = database.connect();
    database.run(async {
        let exists = || Expect::BucketExists(BUCKET);
        assert_eq!(meta.usage(BUCKET).await.unwrap(), None);
        let missing = meta.commit(expecting(counted(1, 1), [exists()])).await;
        assert!(matches!(missing, Err(CommitError::Conflict { which: 0 })));
        meta.commit(counted(0, 0)).await.unwrap();
        let commits = (0..200).map(|bytes| {
            let meta = meta.clone();
            tokio::spawn(async move { meta.commit(expecting(counted(1, bytes), [exists()])).await.unwrap() })
        });
        for commit in commits.collect::<Vec<_>>() {
            commit.await.unwrap();
        }
        let usage = meta.usage(BUCKET).await.unwrap().unwrap();
        assert_eq!((usage.objects, usage.bytes), (200, 199 * 100));
    });
    assert!(database.sql("SELECT count(*) FROM holdall.usage")[0][0].parse::<u64>().unwrap() > 1);
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_refresh_shows_changes_of_other_servers() {
    let database = TestDatabase::create("refresh");
    let (one, other) = (database.connect(), database.connect());
    database.run(async {
        one.refresh().await.unwrap();
        let before = (one.bucket_generation(), one.identity_generation());
        let mut transaction = Transaction::new();
        transaction.put_empty(keys::bucket("bucket"));
        let revision = other.commit(transaction).await.unwrap();
        one.refresh().await.unwrap();
        assert!(one.newest_commit() > revision);
        assert!(one.bucket_generation() > before.0);
        assert_eq!(one.identity_generation(), before.1);
    });
}

/// pgbouncer may forget what was prepared. Then each statement after a failed `BEGIN` would commit by itself.
#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_commit_does_not_depend_on_a_prepared_begin() {
    let database = TestDatabase::create("begin");
    let meta = database.connect();
    database.run(async {
        meta.commit(put("a", 1)).await.unwrap();
        let link = meta.engine.committing().await.unwrap();
        let forget = "DO $$ DECLARE s text; BEGIN FOR s IN SELECT name FROM pg_prepared_statements \
                      WHERE statement LIKE 'BEGIN%' LOOP EXECUTE 'DEALLOCATE ' || s; END LOOP; END $$";
        link.batch(forget).await.unwrap();
        link.give_back();
        let absent = [Expect::Absent(keys::current(BUCKET, "b"))];
        meta.commit(expecting(put("b", 1), absent)).await.unwrap();
    });
}

/// The library gives statements the same names in all servers.
#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_new_connection_has_no_prepared_statements_unless_pgbouncer_mixes_them_up() {
    let database = TestDatabase::create("names");
    let meta = database.connect();
    database.run(async {
        let link = meta.engine.committing().await.unwrap();
        assert!(!crate::meta::sql::link::has_statements(&link.client).await.unwrap());
        link.rows(&Step::new(Statement::Time, [])).await.unwrap();
        assert!(crate::meta::sql::link::has_statements(&link.client).await.unwrap());
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn the_role_has_timeouts_even_if_the_tables_are_older() {
    let database = TestDatabase::create("settings");
    drop(database.connect());
    let name = database.sql("SELECT current_database()").concat().concat();
    database.sql(&format!("ALTER ROLE CURRENT_USER IN DATABASE {name} RESET lock_timeout"));
    database.sql(&format!("ALTER ROLE CURRENT_USER IN DATABASE {name} SET jit = on"));
    drop(database.connect());
    assert_eq!(database.sql("SHOW lock_timeout"), [["10s"]]);
    assert_eq!(database.sql("SHOW idle_in_transaction_session_timeout"), [["30s"]]);
    assert_eq!(database.sql("SHOW jit"), [["on"]], "what an operator has set stays");
}

#[test]
fn the_time_follows_the_clock_of_a_new_primary() {
    let freshness = freshness::Freshness::default();
    freshness.note([1, 1], 5_000_000, &[]);
    freshness.note([1, 1], 4_900_000, &[]);
    assert_eq!(freshness.newest(), 4_900_000);
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn the_read_of_a_small_object_brings_its_body() {
    let database = TestDatabase::create("with_body");
    let (store, blob, key) =
        (database.connect(), BlobId::from_bytes([9; 16]), keys::current(BucketId(1), "small"));
    let mut transaction = Transaction::new();
    transaction.put(key.clone(), &Object { body: ObjectBody::new(Layout::Inline(blob)), ..object(4) });
    transaction.put_inline(blob, &Bytes::from_static(b"body"));
    database.run(async {
        store.commit(transaction).await.unwrap();
        store.get_with_body::<Object>(&key).await.unwrap().unwrap();
    });
    assert!(
        store.engine.prefetched.take(blob).is_some(),
        "a new field of the record moves the id of the body"
    );
}
