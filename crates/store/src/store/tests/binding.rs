//! A database and a part store belong to each other: copies of either, adoptions and trials. `conformance/fleet` tries the same
//! with copies of the files of PostgreSQL, and with failovers.

use std::ops::Range;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::mpsc::Sender;

use super::shared_mode::read;
use super::shared_mode::reclaim;
use super::shared_mode::stage;
use super::*;
use crate::meta::SqlMetadataStore;
use crate::meta::TestDatabase;
use crate::s3::error_code::ErrorCode;
use crate::store::RemoteFuture;
use crate::store::RemoteStorage;
use crate::store::ServerDescription;
use crate::sys::timer;

/// A part store that counts its requests, lists its objects, and can refuse writes.
#[derive(Default)]
pub(super) struct ObservedStore {
    pub(super) objects: Memory,
    requests: AtomicUsize,
    is_full: AtomicBool,
}

impl ObservedStore {
    async fn copy(&self) -> Arc<Self> {
        let copy = Self::default();
        for name in self.objects.names() {
            let object = self.objects.get(&name, None).await.unwrap().unwrap();
            copy.objects.put(&name, vec![object]).await.unwrap();
        }
        Arc::new(copy)
    }

    pub(super) fn part_names(&self) -> Vec<String> {
        self.objects.names().into_iter().filter(|name| name != "deployment").collect()
    }
}

impl RemoteStorage for ObservedStore {
    fn put<'a>(&'a self, name: &'a str, body: Vec<Bytes>) -> RemoteFuture<'a, ()> {
        self.requests.fetch_add(1, Ordering::Relaxed);
        match self.is_full.load(Ordering::Relaxed) {
            true => Box::pin(async { Err("it takes nothing".to_owned()) }),
            false => self.objects.put(name, body),
        }
    }

    fn get<'a>(&'a self, name: &'a str, range: Option<Range<u64>>) -> RemoteFuture<'a, Option<Bytes>> {
        self.requests.fetch_add(1, Ordering::Relaxed);
        self.objects.get(name, range)
    }

    fn list_all(&self, pages: Sender<Vec<String>>) -> RemoteFuture<'_, ()> {
        Box::pin(async move {
            // Short pages part the objects of one blob.
            for page in self.objects.names().chunks(2) {
                let _ = pages.send(page.to_vec()).await;
            }
            Ok(())
        })
    }

    fn delete<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, ()> {
        self.requests.fetch_add(1, Ordering::Relaxed);
        self.objects.delete(name)
    }
}

fn unbound(database: SqlMetadataStore, parts: &Arc<ObservedStore>) -> Store {
    Store::shared(database, Arc::clone(parts) as _, machine(), settings(1), DELAY).unwrap()
}

/// Starts a server, or returns the reason why it does not start.
async fn start_at(database: &TestDatabase, parts: &Arc<ObservedStore>, url: &str) -> Result<Store, String> {
    let store = unbound(database.connect(), parts);
    store.engines().bind_engines(url).await.map(|()| store).map_err(|error| error.to_string())
}

pub(super) async fn start(database: &TestDatabase, parts: &Arc<ObservedStore>) -> Result<Store, String> {
    start_at(database, parts, "s3://parts").await
}

pub(super) async fn bucket(store: &Store) -> Arc<Bucket> {
    let record = records::Bucket { id: store.new_bucket_id(), name: "shared".to_owned(), ..bucket_record() };
    store.buckets().create(record, None).await.unwrap().unwrap();
    store.buckets().get(&BucketName::new("shared").unwrap()).await.unwrap().unwrap()
}

pub(super) async fn put(store: &Store, bucket: &Bucket, key: &str, length: usize) {
    let staged = stage(store, &body(1, length)).await;
    store.objects().put_object(bucket, &name(key), NewObject::default(), staged, always).await.unwrap();
}

pub(super) async fn delete(store: &Store, bucket: &Bucket, key: &str) {
    store
        .objects()
        .delete_object(bucket, &name(key), ("owner", &crate::store::ChangeOrigin::Server), always)
        .await
        .unwrap();
}

/// Gives another database the same rows, as the restore of a dump does.
fn restore(database: &TestDatabase, name: &str) -> TestDatabase {
    let copy = TestDatabase::create(name);
    drop(copy.connect());
    for table in database.sql("SELECT tablename FROM pg_tables WHERE schemaname = 'holdall'").concat() {
        let table = format!("holdall.\"{table}\"");
        let rows = &database.sql(&format!("SELECT coalesce(json_agg(t), '[]') FROM {table} AS t"))[0][0];
        copy.sql(&format!("DELETE FROM {table}; INSERT INTO {table} SELECT * FROM json_populate_recordset(NULL::{table}, '{rows}')"));
    }
    copy
}

/// A server with the objects `old` and `new`, and a copy of its database from between them.
struct RestoredCopy {
    live: Store,
    bucket: Arc<Bucket>,
    parts: Arc<ObservedStore>,
    original: TestDatabase,
    copy: TestDatabase,
}

impl RestoredCopy {
    fn make(name: &str) -> Self {
        let (original, parts) = (TestDatabase::create(name), Arc::default());
        let live = original.run(start(&original, &parts)).unwrap();
        let bucket = original.run(bucket(&live));
        // The second upload reserves another id, so the copy has a reclaim row.
        ["older", "old"].iter().for_each(|key| original.run(put(&live, &bucket, key, LARGE)));
        let copy = restore(&original, &format!("{name}_copy"));
        original.run(put(&live, &bucket, "new", LARGE));
        Self { live, bucket, parts, original, copy }
    }
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_copy_of_the_database_is_refused_and_can_be_tried() {
    let RestoredCopy { live, bucket, parts, original, copy } = &RestoredCopy::make("tried");
    original.run(async {
        let refusal = start(copy, parts).await.err().unwrap();
        for advice in ["is a copy", "holdall serve --trial", "holdall engines adopt"] {
            assert!(refusal.contains(advice), "{refusal}");
        }
        let trial = unbound(SqlMetadataStore::connect_read_only(&copy.url).unwrap(), parts);
        assert!(trial.engines().inspect_engines("s3://parts").await.unwrap().unwrap().contains("is a copy"));
        assert!(read(&trial, bucket, "old").await.is_some() && read(&trial, bucket, "new").await.is_none());
        let refused = trial.blobs().register_new(BucketId(1)).await.err().unwrap();
        assert_eq!(crate::s3::error::Error::from(refused).code, ErrorCode::AccessDenied);
        assert!(trial.health().check_serving().is_ok() && trial.check_ready().is_err());
        timer::sleep(DELAY * 2).await;
        assert!(reclaim(&trial).await > 0);
        assert!(read(live, bucket, "new").await.is_some());
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn an_adoption_holds_deletions_and_stops_the_original() {
    let RestoredCopy { live, bucket, parts, original, copy } = &RestoredCopy::make("adopted");
    original.run(async {
        let adopt = async |hold| {
            unbound(copy.connect(), parts).engines().adopt_engines("s3://parts", Some(hold)).await.unwrap()
        };
        delete(live, bucket, "old").await;
        live.engines().leave().await;
        adopt(Duration::from_secs(3600)).await;
        let (restored, names) = (start(copy, parts).await.unwrap(), parts.part_names());
        timer::sleep(DELAY * 2).await;
        assert!(reclaim(&restored).await > 0, "the part of `new` is held");
        assert!(restored.health().engine_health().await.unwrap().database.hold_until.is_some());

        // The original would delete the part of `old`, which the adopted database needs.
        live.refresh().await.unwrap();
        let rows = live.maintenance().reclaim_queue(None, 1000).await.unwrap();
        assert!(live.maintenance().reclaim_many(&rows).await.iter().all(Result::is_err) && !rows.is_empty());
        assert_eq!(parts.part_names(), names);
        assert!(live.health().check_readable().unwrap_err().to_string().contains("is a copy"));
        assert!(live.objects().get(bucket.record.id, &name("new")).await.is_err());
        assert!(start(original, parts).await.is_err());

        adopt(Duration::ZERO).await;
        let server = start(copy, parts).await.unwrap();
        assert!(server.health().engine_health().await.unwrap().is_unverified);
        server.maintenance().sweep_parts(names.clone()).await.unwrap();
        timer::sleep(DELAY * 2).await;
        assert_eq!(reclaim(&server).await, 0);
        assert_eq!(parts.part_names().len(), names.len() - 1);
        assert!(read(&restored, bucket, "old").await.is_some());
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_forgotten_server_acknowledges_nothing_after_an_adoption_and_a_longer_hold_stays() {
    let RestoredCopy { live, bucket, parts, original, copy } = &RestoredCopy::make("forgotten");
    original.run(async {
        let idle = start(original, parts).await.unwrap();
        live.engines().hold_parts("s3://parts", Duration::from_secs(7 * 86_400)).await.unwrap();
        live.engines().leave().await;
        let until = live.health().engine_health().await.unwrap().database.hold_until.unwrap();
        unbound(copy.connect(), parts).engines().adopt_engines("s3://parts", None).await.unwrap();
        let staged = stage(&idle, &body(1, 10)).await;
        assert!(
            idle.objects()
                .put_object(bucket, &name("lost"), NewObject::default(), staged, always)
                .await
                .is_err()
        );
        assert!(live.health().engine_health().await.unwrap().database.failure.unwrap().contains("is a copy"));
        let restored = start(copy, parts).await.unwrap();
        assert_eq!(restored.health().engine_health().await.unwrap().database.hold_until, Some(until));
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_database_that_went_back_in_time_is_refused() {
    let (database, parts) = (TestDatabase::create("earlier"), Arc::default());
    let server = database.run(start(&database, &parts)).unwrap();
    let mark = database.sql("SELECT v FROM holdall.system WHERE k = 'deployment'").concat().concat();
    database.run(async {
        put(&server, &*bucket(&server).await, "later", LARGE).await;
        server.engines().leave().await;
    });
    drop(server);
    database.sql(&format!("UPDATE holdall.system SET v = '{mark}' WHERE k = 'deployment'"));
    let refusal = database.run(start(&database, &parts)).err().unwrap();
    assert!(refusal.contains("lacks changes"), "{refusal}");
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn any_part_identifies_a_part_store_that_has_lost_its_identity() {
    let (database, parts) = (TestDatabase::create("sampled"), Arc::<ObservedStore>::default());
    database.run(async {
        let server = start(&database, &parts).await.unwrap();
        let bucket = bucket(&server).await;
        for key in ["a", "b", "c"] {
            put(&server, &bucket, key, LARGE).await;
        }
        let blobs = server.maintenance().referenced_blob_page(None, 9).await.unwrap();
        parts.objects.delete("deployment").await.unwrap();
        for (lost, blob) in blobs.iter().enumerate() {
            for name in parts.part_names().iter().filter(|name| name.contains(&blob.to_string())) {
                parts.objects.delete(name).await.unwrap();
            }
            assert_eq!(server.engines().inspect_engines("s3://parts").await.is_ok(), lost < 2, "{lost}");
        }
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_copy_of_the_part_store_is_refused_but_another_url_is_not() {
    let (database, parts) = (TestDatabase::create("stores"), Arc::<ObservedStore>::default());
    database.run(async {
        let server = start(&database, &parts).await.unwrap();
        server.engines().announce(&ServerDescription::default()).await.unwrap();
        let equal = parts.copy().await;
        let refusal = start_at(&database, &equal, "s3://backup").await.err().unwrap();
        assert!(refusal.contains("the running servers use another part store"), "{refusal}");
        start_at(&database, &parts, "s3://another-name").await.unwrap();

        let older = parts.copy().await;
        put(&server, &*bucket(&server).await, "later", LARGE).await;
        server.engines().leave().await;
        drop(server);
        let refusal = start_at(&database, &older, "s3://backup").await.err().unwrap();
        assert!(refusal.contains("the part store is older"), "{refusal}");
        // The operator has stopped all servers, and has then moved all objects.
        let moved = start_at(&database, &parts.copy().await, "s3://new-home").await.unwrap();
        assert!(moved.health().engine_health().await.unwrap().is_unverified, "the copy may be incomplete");
        assert!(moved.job_state().has_request("scrub").await.unwrap());
        assert!(start(&database, &parts).await.is_err(), "one server still has the former URL");
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_part_store_that_is_rolled_back_under_a_server_is_verified() {
    let (database, parts) = (TestDatabase::create("rollback"), Arc::<ObservedStore>::default());
    database.run(async {
        let server = start(&database, &parts).await.unwrap();
        let (bucket, backup) = (bucket(&server).await, parts.get("deployment", None).await.unwrap().unwrap());
        let change = async |key| {
            put(&server, &bucket, key, LARGE).await;
            server.engines().shared_engines().unwrap().0.mark_last_changes().await.unwrap();
            server.health().engine_health().await.unwrap().is_unverified
        };
        assert!(!change("a").await && !change("b").await);
        parts.put("deployment", vec![backup]).await.unwrap();
        assert!(change("c").await && server.job_state().has_request("scrub").await.unwrap());
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_restore_that_broke_off_is_not_adopted() {
    let RestoredCopy { live, bucket, parts, original, .. } = &RestoredCopy::make("incomplete");
    original.run(put(live, bucket, "small", 100));
    // The first page of objects has no parts, so it does not show that their references are gone.
    for number in 0..1000 {
        original.run(put(live, bucket, &format!("0/{number}"), 1));
    }
    assert_eq!(original.run(live.maintenance().check_rows(10)).unwrap().examples, [""; 0]);
    for table in ["blobref", "current", "inline", "bucket", "usage"] {
        let copy = restore(original, "incomplete_table");
        copy.sql(&format!("TRUNCATE holdall.\"{table}\""));
        let adopted =
            original.run(unbound(copy.connect(), parts).engines().adopt_engines("s3://parts", None));
        assert!(adopted.unwrap_err().to_string().contains("incomplete"), "{table}");
        copy.sql("ALTER TABLE holdall.system DROP CONSTRAINT system_pkey");
        assert!(
            SqlMetadataStore::connect_read_only(&copy.url).err().unwrap().to_string().contains("incomplete")
        );
    }
    original.run(start(original, parts)).unwrap();
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn empty_tables_are_found_if_other_rows_need_them() {
    let (database, parts) = (TestDatabase::create("empty_tables"), Arc::<ObservedStore>::default());
    let server = database.run(start(&database, &parts)).unwrap();
    let found = || {
        let mut findings = database.run(server.maintenance().check_rows(10)).unwrap();
        database.run(server.maintenance().check_empty_tables(&mut findings)).unwrap();
        findings.examples.join("; ")
    };
    let (main, mut profile) = (crate::base::AccountId::MAIN, records::UserProfile::default());
    let row = || crate::meta::keys::identity::profile(main, "mia");
    database.run(server.put_row(row(), &profile)).unwrap();
    assert_eq!(found(), "");
    profile.email = Some("mia@example.com".to_owned());
    database.run(server.put_row(row(), &profile)).unwrap();
    assert!(found().contains("no accounts, users or keys"), "{}", found());

    database.run(bucket(&server));
    assert!(found().contains("but the bucket"), "{}", found());
    database.run(server.put_row(crate::meta::keys::identity::user(main, "mia"), &records::Empty)).unwrap();
    assert_eq!(found(), "");

    database
        .run(server.put_row(crate::meta::keys::part(&server.new_upload_id(), 1), &records::Empty))
        .unwrap();
    let mut findings = crate::store::RowFindings::default();
    database.run(server.maintenance().check_empty_tables(&mut findings)).unwrap();
    assert_eq!(findings.count, 1, "a part without any upload");
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_hold_keeps_parts_until_it_is_ended() {
    let (database, parts) = (TestDatabase::create("hold"), Arc::<ObservedStore>::default());
    database.run(async {
        let hold = async |time| {
            unbound(database.connect(), &parts).engines().hold_parts("s3://parts", time).await.unwrap()
        };
        std::mem::forget(stage(&start(&database, &parts).await.unwrap(), &body(1, LARGE)).await);
        hold(Duration::from_secs(3600)).await;
        timer::sleep(DELAY * 2).await;
        assert_eq!(reclaim(&start(&database, &parts).await.unwrap()).await, 1);
        hold(Duration::ZERO).await;
        assert_eq!(reclaim(&start(&database, &parts).await.unwrap()).await, 0);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_server_starts_on_a_read_only_database_and_serves_reads() {
    let (database, parts) = (TestDatabase::create("read_only"), Arc::<ObservedStore>::default());
    let server = database.run(start(&database, &parts)).unwrap();
    let bucket = database.run(bucket(&server));
    database.run(put(&server, &bucket, "key", LARGE));
    let name = database.sql("SELECT current_database()").concat().concat();
    database.sql(&format!("ALTER DATABASE {name} SET default_transaction_read_only TO on"));
    database.run(async {
        let server = start(&database, &parts).await.unwrap();
        assert!(
            server.blobs().register_new(BucketId(1)).await.err().unwrap().to_string().contains("read-only")
        );
        for _ in 0..30 {
            let _ = server.try_commit(crate::meta::Transaction::new()).await;
            timer::sleep(Duration::from_millis(100)).await;
        }
        assert!(server.health().check_serving().is_ok() && server.check_ready().is_err());
        let refused = server.try_commit(crate::meta::Transaction::new()).await.unwrap_err().to_string();
        assert!(refused.contains("acknowledges no commits"), "writes fail without an attempt: {refused}");
        assert!(read(&server, &bucket, "key").await.is_some());
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn the_status_names_a_mark_that_the_part_store_refuses() {
    let (database, parts) = (TestDatabase::create("unmarked"), Arc::<ObservedStore>::default());
    database.run(async {
        let server = start(&database, &parts).await.unwrap();
        let bucket = bucket(&server).await;
        let is_named = async || {
            let problems = server.health().engine_health().await.unwrap().problems();
            problems.iter().any(|problem| problem.contains("cannot record the state"))
        };
        assert!(!is_named().await);
        parts.is_full.store(true, Ordering::Relaxed);
        put(&server, &bucket, "key", 1).await;
        for is_full in [true, false] {
            parts.is_full.store(is_full, Ordering::Relaxed);
            while is_named().await != is_full {
                timer::sleep(Duration::from_millis(100)).await;
            }
        }
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_mark_that_only_reached_the_database_stops_neither_a_start_nor_deletions() {
    let (database, parts) = (TestDatabase::create("pending"), Arc::<ObservedStore>::default());
    database.run(async {
        let server = start(&database, &parts).await.unwrap();
        let bucket = bucket(&server).await;
        put(&server, &bucket, "key", LARGE).await;
        parts.is_full.store(true, Ordering::Relaxed);
        delete(&server, &bucket, "key").await;
        server.engines().leave().await;
        drop(server);
        let server = start(&database, &parts).await.unwrap();
        timer::sleep(DELAY * 2).await;
        assert_eq!((reclaim(&server).await, parts.part_names().len()), (0, 0));
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn the_engines_of_an_earlier_release_are_bound_and_keep_their_orphans_for_a_day() {
    let (database, parts) = (TestDatabase::create("upgraded"), Arc::<ObservedStore>::default());
    database.run(async {
        let old = unbound(database.connect(), &parts);
        let row = crate::meta::keys::system("deployment");
        old.put_row(row.clone(), &records::Cursor { position: vec![7; 16] }).await.unwrap();
        parts.put("deployment", vec![vec![7; 16].into()]).await.unwrap();
        let bucket = bucket(&old).await;
        put(&old, &bucket, "key", LARGE).await;
        let new = start(&database, &parts).await.unwrap();
        assert!(read(&new, &bucket, "key").await.is_some());
        assert_eq!(new.maintenance().sweep_parts(vec!["ab".repeat(16)]).await.unwrap(), 0);
        // An earlier release starts if row and object are equal.
        let row = new.metadata.get::<records::Cursor>(&row).await.unwrap().unwrap().record.position;
        assert!(row.len() > 16 && parts.get("deployment", None).await.unwrap().unwrap() == row);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_quiet_server_sends_the_part_store_no_request() {
    let (database, parts) = (TestDatabase::create("quiet"), Arc::<ObservedStore>::default());
    database.run(async {
        let server = start(&database, &parts).await.unwrap();
        let bucket = bucket(&server).await;
        // The third commit reserves four ids, of which three stay unused.
        for key in ["a", "b", "c", "d"] {
            put(&server, &bucket, key, LARGE).await;
        }
        server.engines().shared_engines().unwrap().0.mark_last_changes().await.unwrap();
        let before = parts.requests.load(Ordering::Relaxed);
        timer::sleep(DELAY * 2).await;
        server.engines().release_expired_blobs().await;
        server.job_state().hold_lease("job").await.unwrap();
        server.engines().announce(&ServerDescription::default()).await.unwrap();
        server.engines().shared_engines().unwrap().0.mark_last_changes().await.unwrap();
        assert_eq!((reclaim(&server).await, parts.requests.load(Ordering::Relaxed)), (0, before));
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn the_longest_reclaim_delay_of_all_servers_counts() {
    let (database, parts) = (TestDatabase::create("delays"), Arc::<ObservedStore>::default());
    database.run(async {
        let (hasty, patient) =
            (start(&database, &parts).await.unwrap(), start(&database, &parts).await.unwrap());
        let description =
            ServerDescription { name: "b".to_owned(), reclaim_delay_seconds: 3600, ..Default::default() };
        std::mem::forget(stage(&hasty, &body(1, LARGE)).await);
        timer::sleep(DELAY * 2).await;
        patient.engines().announce(&description).await.unwrap();
        assert_eq!(hasty.engines().announce(&ServerDescription::default()).await.unwrap().len(), 2);
        assert_eq!(reclaim(&hasty).await, 1);
        patient.engines().leave().await;
        hasty.engines().announce(&ServerDescription::default()).await.unwrap();
        assert_eq!(reclaim(&hasty).await, 0);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_running_server_stops_at_a_newer_format() {
    let (database, parts) = (TestDatabase::create("format"), Arc::default());
    let server = database.run(start(&database, &parts)).unwrap();
    database.sql("UPDATE holdall.generation SET format = 15 WHERE id = 1");
    assert!(database.run(server.engines().may_delete(crate::meta::Garbage::Reclaimed)).is_err());
    assert!(server.health().check_readable().unwrap_err().to_string().contains("format 15 is newer"));
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn only_a_starting_server_raises_the_format_of_a_database() {
    let (database, parts) = (TestDatabase::create("raise"), Arc::default());
    let format = || database.sql("SELECT format FROM holdall.generation WHERE id = 1").concat().concat();
    let server = database.run(start(&database, &parts)).unwrap();
    assert_eq!(format(), "14");
    database.sql("UPDATE holdall.generation SET format = 1 WHERE id = 1");
    drop(database.run(start(&database, &parts)).unwrap());
    assert_eq!(format(), "1", "commands open the database while servers of the earlier release run");
    database.run(server.engines().raise_shared_format()).unwrap();
    assert_eq!(format(), "14");
}
