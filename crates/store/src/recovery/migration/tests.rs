#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
//! Migrations from real volumes to a real database and a part store in memory.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;

use super::pass::Phase;
use super::pass::UNSENT_MAX;
use super::*;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::meta::ColumnFamily;
use crate::meta::TestDatabase;
use crate::meta::records::BucketNotifications;
use crate::s3::name::BucketName;
use crate::s3::notification;
use crate::store::ListItem;
use crate::store::ListQuery;
use crate::store::Machine;
use crate::store::NewObject;
use crate::store::PutPartOutcome;
use crate::store::RemoteFuture;
use crate::store::Throttle;
use crate::store::Unthrottled;
use crate::store::fixture::Fixture;
use crate::store::fixture::LARGE;
use crate::store::fixture::always;
use crate::store::fixture::body;
use crate::store::fixture::drain;
use crate::store::fixture::name;
use crate::store::fixture::settings;
use crate::store::fixture::text;
use crate::store::tests::compression::mixed;
use crate::sys::clock::SystemClock;
use crate::sys::entropy::seeded;
use crate::sys::metrics::Metrics;
use crate::sys::timer;

/// Part store in memory.
#[derive(Default)]
struct Memory(Mutex<BTreeMap<String, Bytes>>);

impl RemoteStorage for Memory {
    fn put<'a>(&'a self, name: &'a str, body: Vec<Bytes>) -> RemoteFuture<'a, ()> {
        self.0.lock().insert(name.to_owned(), body.concat().into());
        Box::pin(async { Ok(()) })
    }

    fn get<'a>(&'a self, name: &'a str, range: Option<Range<u64>>) -> RemoteFuture<'a, Option<Bytes>> {
        let found = self.0.lock().get(name).cloned();
        Box::pin(async move {
            Ok(found.map(|found| {
                let end = |end: u64| usize::try_from(end).unwrap().min(found.len());
                range.map_or(found.clone(), |range| found.slice(end(range.start)..end(range.end)))
            }))
        })
    }

    fn delete<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, ()> {
        self.0.lock().remove(name);
        Box::pin(async { Ok(()) })
    }
}

/// New engines of a test.
struct Engines {
    database: TestDatabase,
    storage: Arc<Memory>,
}

impl Engines {
    fn create(name: &str) -> Self {
        Self { database: TestDatabase::create(name), storage: Arc::default() }
    }

    fn target(&self) -> MigrationTarget {
        let (metadata, storage) = (self.database.connect(), Arc::clone(&self.storage));
        MigrationTarget { name: "new engines".to_owned(), metadata, parts: storage }
    }

    /// Opens a server that uses the engines.
    fn open(&self) -> Store {
        let metrics = Arc::new(Metrics::new().unwrap());
        let machine = Machine { clock: Arc::new(SystemClock), entropy: Arc::new(seeded()), metrics };
        let MigrationTarget { metadata, parts, .. } = self.target();
        Store::shared(metadata, parts, machine, settings(1), Duration::from_secs(900)).unwrap()
    }
}

/// Objects of the bucket `bucket`.
type Contents = BTreeMap<String, Vec<u8>>;

async fn read_all(store: &Store) -> Contents {
    let bucket = store.buckets().get(&BucketName::new("bucket").unwrap()).await.unwrap().unwrap();
    let query = ListQuery { limit: 1000, ..Default::default() };
    let mut contents = Contents::new();
    for item in store.objects().list(bucket.record.id, query).await.unwrap().items {
        let ListItem::Object(key, _) = item else { continue };
        let object = store.objects().get(bucket.record.id, &name(&key)).await.unwrap().unwrap();
        let mut reader = store.blobs().open(&object, 0..object.record.head.size).await.unwrap();
        contents.insert(key, drain(&mut reader).await.unwrap());
    }
    let usage = store.buckets().usage(bucket.record.id).await.unwrap();
    assert_eq!(usage.objects, contents.len() as i64);
    contents
}

/// Creates objects with inline bodies and with parts.
async fn fill(old: &Fixture) -> Contents {
    let bucket = old.bucket("bucket").await;
    let mut contents = Contents::new();
    for number in 0..40 {
        let body = body(number, if number % 4 == 0 { LARGE } else { 100 });
        old.put(&bucket, &format!("key{number}"), &body).await;
        contents.insert(format!("key{number}"), body);
    }
    contents
}

/// Runs a migration to its end. `between` runs after each step.
async fn finish(migration: &mut Migration, old: &Fixture, mut between: impl AsyncFnMut(&Migration)) {
    while !migration.step(&old.store, &Unthrottled).await.unwrap().is_idle {
        between(migration).await;
    }
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_deployment_moves_while_clients_write() {
    let engines = Engines::create("migration_moves");
    let queue = engines.database.run(async {
        let old = Fixture::new(2, 2);
        let mut contents = fill(&old).await;
        let bucket = old.store.buckets().get(&BucketName::new("bucket").unwrap()).await.unwrap().unwrap();
        let upload = old.begin(&bucket, "upload").await;
        assert!(matches!(
            old.part(&bucket, "upload", &upload, 1, &body(1, LARGE)).await,
            PutPartOutcome::Done { .. }
        ));
        old.store.migrate(engines.target()).await.unwrap();
        let metadata = engines.database.connect();
        let mut round = 0;
        finish(&mut Migration::default(), &old, async |migration| {
            if !matches!(migration.phase, Phase::Begin | Phase::Compare | Phase::End) {
                assert!(old.store.buckets().set_quota(&bucket, Default::default()).await.is_err());
                return;
            }
            assert!(is_incoming(&metadata).await.unwrap());
            round += 1;
            let (written, deleted) = (format!("new{}", round % 9), format!("key{round}"));
            let body = body(round, if round % 2 == 0 { LARGE } else { 10 });
            old.put(&bucket, &written, &body).await;
            contents.insert(written, body);
            assert_eq!(old.delete(&bucket, &deleted).await, contents.remove(&deleted).is_some());
            old.reclaim_all().await;
        })
        .await;
        assert!(round > 20, "{round}");
        assert!(!is_incoming(&metadata).await.unwrap());
        assert!(old.store.check_ready().is_err());
        let new = engines.open();
        new.check_shared_engines().await.unwrap();
        assert!(read_all(&new).await == contents);
        let (parts, _) = new.uploads().parts(&upload, 0, 10).await.unwrap();
        assert_eq!(parts.iter().map(|part| part.size).collect::<Vec<_>>(), [LARGE as u64]);
        let queue = new.maintenance().reclaim_queue(None, 1000).await.unwrap();
        let queue: Vec<String> = queue.iter().map(|(_, row)| row.record.blob.to_string()).collect();
        let refusal = old.store.migrate(engines.target()).await.unwrap_err().to_string();
        assert_eq!(refusal, "this deployment has moved to new engines");
        queue
    });
    // Each part that is left over has a reclaim row.
    for name in engines.storage.0.lock().keys().filter(|name| *name != "deployment") {
        let blob = name.split('.').next().unwrap();
        let references = format!("SELECT 1 FROM holdall.blobref WHERE substr(k, 1, 16) = '\\x{blob}'");
        let is_referenced = !engines.database.sql(&references).is_empty();
        assert!(is_referenced || queue.iter().any(|queued| queued == blob), "{name}");
    }
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn keys_of_changed_rows_need_limited_memory_and_a_comparison_finds_the_rows() {
    let engines = Engines::create("migration_many_changes");
    engines.database.run(async {
        let old = Fixture::new(1, 1);
        let change = async |content: u8| {
            for page in 0..=UNSENT_MAX / 1000 {
                let mut transaction = Transaction::new();
                for row in 0..1000 {
                    let key = keys::current(BucketId(7), &format!("{page}/{row}"));
                    transaction.put(key, &Cursor { position: vec![content] });
                }
                old.store.try_commit(transaction).await.unwrap();
            }
        };
        change(1).await;
        old.store.migrate(engines.target()).await.unwrap();
        let mut migration = Migration::default();
        while !(migration.is_copied && migration.phase == Phase::Compare) {
            migration.step(&old.store, &Unthrottled).await.unwrap();
        }
        change(2).await;
        let target = migration.target.clone().unwrap();
        migration.send_changes(&old.store, &target, &Unthrottled, Duration::ZERO).await.unwrap();
        assert!(migration.misses_changes);
        let reader = old.store.metadata.local().unwrap().store().reader().unwrap();
        let family = ColumnFamily::Current;
        let rows = reader.rows(family, None, (usize::MAX, usize::MAX)).unwrap().rows;
        drop(reader);
        assert!(rows.len() > UNSENT_MAX);
        finish(&mut migration, &old, async |migration| assert_eq!(migration.unexplained, 0)).await;
        assert!(engines.database.connect().rows(family, None, None, usize::MAX).await.unwrap() == rows);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn compressed_parts_move_to_a_part_store_and_back() {
    let engines = Engines::create("migration_compressed");
    engines.database.run(async {
        let old = Fixture::new(1, 1).with_compression();
        let bucket = old.bucket("bucket").await;
        let mut contents = Contents::from([("old".to_owned(), mixed(1))]);
        old.put(&bucket, "old", &contents["old"]).await;
        old.store.migrate(engines.target()).await.unwrap();
        finish(&mut Migration::default(), &old, async |_| {}).await;

        let mut shared = Fixture::new(1, 1);
        shared.store = Arc::new(engines.open().with_compression(true));
        shared.store.check_shared_engines().await.unwrap();
        contents.insert("new".to_owned(), [text(1, 3 << 20), mixed(2), mixed(3)].concat());
        shared.put(&bucket, "new", &contents["new"]).await;
        for (key, content) in &contents {
            shared.assert_ranges(&bucket, key, content).await;
        }
        for blob in shared.store.maintenance().referenced_blob_page(None, 10).await.unwrap() {
            let verdict = shared.store.maintenance().read_part(blob, &Unthrottled).await.unwrap();
            assert!(matches!(verdict, crate::store::PartVerdict::Sound(_)), "{verdict:?}");
        }

        let back = Fixture::new(1, 1);
        let MigrationTarget { metadata, parts, .. } = engines.target();
        back.store.copy_from_shared(metadata, parts).await.unwrap();
        assert!(read_all(&back.store).await == contents);
        assert!(back.stored_bytes() < contents.values().map(Vec::len).sum::<usize>() * 3 / 4);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn parts_come_back_to_the_volumes_of_their_storage_class() {
    let engines = Engines::create("migration_classes");
    engines.database.run(async {
        let old = Fixture::new(1, 1);
        let bucket = old.bucket("bucket").await;
        let cold = NewObject { storage_class: "GLACIER".to_owned(), ..NewObject::default() };
        let staged = old.stage(&body(1, LARGE)).await;
        old.store.objects().put_object(&bucket, &name("key"), cold, staged, always).await.unwrap();
        old.store.migrate(engines.target()).await.unwrap();
        finish(&mut Migration::default(), &old, async |_| {}).await;

        let back = Fixture::of_ssd_and_hard_disk().await;
        let MigrationTarget { metadata, parts, .. } = engines.target();
        back.store.copy_from_shared(metadata, parts).await.unwrap();
        let maintenance = back.store.maintenance();
        assert_eq!(maintenance.recodes(None, 10).await.unwrap().len(), 1);
        let blob = maintenance.referenced_blob_page(None, 10).await.unwrap()[0];
        maintenance.recode_blob(blob, &Unthrottled).await.unwrap();
        assert_eq!(back.files().iter().map(|(volume, _)| *volume).collect::<Vec<_>>(), [1]);
    });
}

/// Limits the copy, and so lets clients be faster.
struct Slow;

impl Throttle for Slow {
    async fn spent(&self, bytes: u64, _worked: Duration) {
        timer::sleep(Duration::from_millis(bytes >> 12)).await;
    }
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn clients_that_write_faster_than_the_copy_are_slowed_down() {
    let engines = Engines::create("migration_slows");
    engines.database.run(async {
        let old = Fixture::new(1, 1);
        let bucket = old.bucket("bucket").await;
        old.store.migrate(engines.target()).await.unwrap();
        let (mut migration, mut contents, mut refused) = (Migration::default(), Contents::new(), 0);
        let moving = async { while !migration.step(&old.store, &Slow).await.unwrap().is_idle {} };
        let writing = async {
            for number in 0_u64.. {
                let (key, body) = (format!("key{number}"), body(number, LARGE));
                // After the switch to the new engines, the old store refuses even the body.
                let Ok(staged) = old.try_stage(&body).await else { break };
                let (key_name, object) = (name(&key), NewObject::default());
                match old.store.objects().put_object(&bucket, &key_name, object, staged, always).await {
                    Ok(_) => drop(contents.insert(key, body)),
                    Err(_) => refused += 1,
                }
                timer::sleep(Duration::from_millis(5)).await;
            }
            std::future::pending::<()>().await;
        };
        tokio::select! {
            () = moving => {}
            () = writing => unreachable!("clients write until the end"),
        }
        println!("{} written, {refused} refused", contents.len());
        assert!(refused > 0);
        let new = engines.open();
        let bucket = new.buckets().get(&BucketName::new("bucket").unwrap()).await.unwrap().unwrap();
        assert_eq!(new.buckets().usage(bucket.record.id).await.unwrap().objects, contents.len() as i64);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn an_interrupted_migration_continues() {
    let engines = Engines::create("migration_continues");
    engines.database.run(async {
        let mut old = Fixture::new(1, 1);
        let contents = fill(&old).await;
        for steps in [2, 9, 17, 25] {
            old.store.migrate(engines.target()).await.unwrap();
            let mut migration = Migration::default();
            for _ in 0..steps {
                migration.step(&old.store, &Unthrottled).await.unwrap();
            }
            drop(migration);
            old = old.reopen();
            assert!(is_incoming(&engines.database.connect()).await.unwrap());
            assert_eq!(read_all(&old.store).await.len(), contents.len());
        }
        old.store.migrate(engines.target()).await.unwrap();
        let mut migration = Migration::default();
        while migration.phase != Phase::End {
            migration.step(&old.store, &Unthrottled).await.unwrap();
        }
        let target = migration.target.clone().unwrap();
        while migration.phase != Phase::Decide {
            migration.end(&old.store, &target, &Unthrottled).await.unwrap();
        }
        migration.decide(&old.store, &target).await.unwrap();
        assert!(old.store.check_ready().is_err() && is_incoming(&target.metadata).await.unwrap());
        drop((migration, target));
        old = old.reopen();
        let is_complete = false;
        let metadata = old.store.metadata.local().unwrap().store();
        assert_eq!(moved(metadata).unwrap(), Some(Moved { to: "new engines".to_owned(), is_complete }));
        old.store.migrate(engines.target()).await.unwrap();
        finish(&mut Migration::default(), &old, async |_| {}).await;
        assert!(read_all(&engines.open()).await == contents);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn the_second_comparison_repairs_rows_that_were_changed_by_hand() {
    let engines = Engines::create("migration_repairs");
    let old = Fixture::new(1, 1);
    let (contents, mut migration) = engines.database.run(async {
        let contents = fill(&old).await;
        old.store.migrate(engines.target()).await.unwrap();
        let mut migration = Migration::default();
        while !migration.is_copied {
            migration.step(&old.store, &Unthrottled).await.unwrap();
        }
        (contents, migration)
    });
    for change in [
        "UPDATE holdall.current SET v = v || '\\x00'::bytea WHERE k = (SELECT k FROM holdall.current ORDER BY k LIMIT 1)",
        "DELETE FROM holdall.current WHERE k = (SELECT k FROM holdall.current ORDER BY k DESC LIMIT 1)",
        "INSERT INTO holdall.current SELECT k || '\\x30'::bytea, v FROM holdall.current ORDER BY k LIMIT 1",
    ] {
        engines.database.sql(change);
    }
    engines.database.run(async {
        let mut found = 0;
        finish(&mut migration, &old, async |migration| found = found.max(migration.unexplained)).await;
        assert_eq!(found, 3);
        assert!(read_all(&engines.open()).await == contents);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn rows_of_many_pages_are_copied() {
    let engines = Engines::create("migration_pages");
    let old = Fixture::new(1, 1);
    const ROWS: usize = 40_000;
    engines.database.run(async {
        old.bucket("bucket").await;
        for page in 0..ROWS / 1000 {
            let mut transaction = Transaction::new();
            for row in 0..1000 {
                let key = format!("a rather usual key of an object/{page}/{row}");
                transaction.put(keys::current(BucketId(7), &key), &Cursor { position: vec![7; 250] });
            }
            old.store.try_commit(transaction).await.unwrap();
        }
        old.store.migrate(engines.target()).await.unwrap();
    });
    // An interrupted migration may have left more rows than the old metadata has.
    engines
        .database
        .sql("INSERT INTO holdall.due SELECT int8send(n), '\\x01' FROM generate_series(1, 450) n");
    engines.database.run(async {
        let reader = old.store.metadata.local().unwrap().store().reader().unwrap();
        let family = ColumnFamily::Current;
        let rows = reader.rows(family, None, (usize::MAX, usize::MAX)).unwrap().rows;
        drop(reader);
        let (begun, mut copied) = (timer::now(), None);
        finish(&mut Migration::default(), &old, async |migration| {
            copied = copied.or(migration.is_copied.then(|| timer::since(begun)));
        })
        .await;
        println!("{ROWS} rows were copied in {copied:?} and compared again until {:?}", timer::since(begun));
        let metadata = engines.database.connect();
        assert!(metadata.rows(family, None, None, usize::MAX).await.unwrap() == rows && rows.len() == ROWS);
        assert!(metadata.rows(ColumnFamily::Due, None, None, 9).await.unwrap().is_empty());
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
#[expect(clippy::disallowed_methods, reason = "a killed run has left the file")]
fn a_deployment_moves_back_while_clients_write() {
    let engines = Engines::create("migration_back");
    engines.database.run(async {
        let mut shared = Fixture::new(1, 1);
        let mut contents = fill(&shared).await;
        shared.store.migrate(engines.target()).await.unwrap();
        finish(&mut Migration::default(), &shared, async |_| {}).await;
        shared.store = Arc::new(engines.open());
        let bucket = shared.store.buckets().get(&BucketName::new("bucket").unwrap()).await.unwrap().unwrap();
        for (key, length) in [("key1", 5), ("large", LARGE)] {
            shared.put(&bucket, key, &body(77, length)).await;
            contents.insert(key.to_owned(), body(77, length));
        }
        let back = Fixture::new(2, 2);
        let MigrationTarget { metadata, parts, .. } = engines.target();
        // A killed run leaves copies that no row references.
        let references = metadata.scan::<Empty>(keys::all(ColumnFamily::BlobRef), None, 1000).await.unwrap();
        let left: BTreeSet<BlobId> =
            references.iter().filter_map(|(key, _)| pass::referenced_part(key)).collect();
        assert!(left.len() > 5);
        for blob in left {
            let file = format!("disk1/blobs/{}/{blob}", &blob.to_string()[..2]);
            std::fs::write(back.directory.path().join(file), "half a part").unwrap();
        }
        let mut written = 0;
        let writing = async {
            loop {
                let (key, body) = (format!("new{}", written % 20), body(written, 50));
                let staged = shared.stage(&body).await;
                let object = (name(&key), NewObject::default());
                let put =
                    shared.store.objects().put_object(&bucket, &object.0, object.1, staged, always).await;
                if put.is_ok() {
                    contents.insert(key, body);
                    written += 1;
                }
            }
        };
        let copied = tokio::select! {
            copied = back.store.copy_from_shared(metadata, parts) => copied.unwrap(),
            () = writing => unreachable!("clients write until the end"),
        };
        assert!(copied.rows > 40 && copied.bytes > 10 * LARGE as u64 && written > 0, "{copied:?} {written}");
        assert!(read_all(&back.store).await == contents);
        // No server can use the engines any more.
        shared.store.refresh().await.unwrap_err();
        let refusal = engines.open().check_shared_engines().await.unwrap_err().to_string();
        assert!(refusal.contains("has moved to volumes"), "{refusal}");
        let MigrationTarget { metadata, parts, .. } = engines.target();
        let refusal = back.store.copy_from_shared(metadata, parts).await.unwrap_err().to_string();
        assert!(refusal.contains("has moved to volumes"), "{refusal}");
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn events_that_wait_move_back_in_their_order() {
    let engines = Engines::create("migration_events");
    engines.database.run(async {
        let mut shared = Fixture::new(1, 1);
        let bucket = shared.bucket("bucket").await;
        let rule = "<NotificationConfiguration><QueueConfiguration><Queue>arn:aws:sqs:us-east-1:000000000000:q</Queue>\
                    <Event>s3:ObjectCreated:*</Event></QueueConfiguration></NotificationConfiguration>";
        let rule = BucketNotifications(notification::read(rule.as_bytes()).unwrap());
        let bucket = shared.configure(&bucket, |row| row.configure(&rule)).await;
        shared.put(&bucket, "first", b"x").await;
        shared.store.migrate(engines.target()).await.unwrap();
        finish(&mut Migration::default(), &shared, async |_| {}).await;
        shared.store = Arc::new(engines.open());
        for key in ["second", "third"] {
            shared.put(&bucket, key, b"x").await;
        }
        let back = Fixture::new(1, 1);
        let MigrationTarget { metadata, parts, .. } = engines.target();
        back.store.copy_from_shared(metadata, parts).await.unwrap();
        let events = back.store.job_state().events(None, 10).await.unwrap();
        let waiting: Vec<&str> = events.iter().map(|(_, event)| event.record.key.as_str()).collect();
        assert_eq!(waiting, ["first", "second", "third"]);
        assert!(back.store.job_state().sequencer_base().await.unwrap() > 1 << 50, "a time in microseconds");
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn engines_of_another_deployment_are_refused() {
    let engines = Engines::create("migration_refuses");
    let empty = Engines::create("migration_refuses_parts");
    engines.database.run(async {
        let old = Fixture::new(1, 1);
        engines.open().check_shared_engines().await.unwrap();
        let refusal = |outcome: Result<(), MigrationError>| outcome.unwrap_err().to_string();
        let other_parts = refusal(old.store.migrate(engines.target()).await);
        assert!(other_parts.starts_with("the part store belongs to another deployment"), "{other_parts}");
        let target = MigrationTarget { parts: empty.target().parts, ..engines.target() };
        let other_database = refusal(old.store.migrate(target).await);
        assert!(other_database.starts_with("the database belongs to another deployment"), "{other_database}");
        assert!(empty.storage.0.lock().is_empty());
        let shared = refusal(engines.open().migrate(empty.target()).await);
        assert!(shared.contains("shared engines already"), "{shared}");
        let archived = old.with_archive(Arc::new(Memory::default()));
        let archived = refusal(archived.store.migrate(empty.target()).await);
        assert!(archived.starts_with("an archive needs volumes"), "{archived}");
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn an_interrupted_copy_continues_with_the_same_engines_only() {
    let engines = Engines::create("migration_repeats");
    let other = Engines::create("migration_repeats_parts");
    engines.database.run(async {
        let old = Fixture::new(1, 1);
        let contents = fill(&old).await;
        let refusal = |outcome: Result<(), MigrationError>| outcome.unwrap_err().to_string();
        old.store.migrate(engines.target()).await.unwrap();
        let mut migration = Migration::default();
        while !migration.is_copied {
            migration.step(&old.store, &Unthrottled).await.unwrap();
        }
        let elsewhere =
            MigrationTarget { name: "others".to_owned(), parts: other.target().parts, ..engines.target() };
        let elsewhere = refusal(old.store.migrate(elsewhere).await);
        assert!(elsewhere.contains("a copy to new engines"), "{elsewhere}");
        // The parts of the rows that were copied would be missing.
        let emptied = MigrationTarget { parts: other.target().parts, ..engines.target() };
        let emptied = refusal(old.store.migrate(emptied).await);
        assert!(emptied.starts_with("the part store is empty"), "{emptied}");
        old.store.migrate(engines.target()).await.unwrap();
        finish(&mut migration, &old, async |_| {}).await;
        assert!(read_all(&engines.open()).await == contents);
    });
}

#[path = "counters_tests.rs"]
mod counters;

#[path = "faults_tests.rs"]
mod faults;
