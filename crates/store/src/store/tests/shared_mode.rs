//! Shared mode: two servers with one database and one part store.

use super::*;
use crate::meta::TestDatabase;
use crate::meta::keys;
use crate::meta::records::ReclaimTask;
use crate::store::LeaseOutcome;
use crate::store::Shard;
use crate::sys::timer;

pub(super) async fn stage(store: &Store, bytes: &[u8]) -> crate::store::Staged {
    store.blobs().stage(&mut Body::new(bytes), plan(ExpectedDigests::default())).await.unwrap()
}

pub(super) async fn read(store: &Store, bucket: &Bucket, key: &str) -> Option<Vec<u8>> {
    let object = store.objects().get(bucket.record.id, &name(key)).await.unwrap()?;
    let mut reader = store.blobs().open(&object, 0..object.record.head.size).await.unwrap();
    Some(drain(&mut reader).await.unwrap())
}

/// Processes all reclaim rows once, as the job does. Returns the number of rows that are left.
pub(super) async fn reclaim(store: &Store) -> usize {
    store.refresh().await.unwrap();
    for (key, row) in store.maintenance().reclaim_queue(None, 1000).await.unwrap() {
        store.maintenance().reclaim(&key, &row).await.unwrap();
    }
    store.maintenance().reclaim_queue(None, 1000).await.unwrap().len()
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn each_server_serves_what_the_other_has_written() {
    let servers = Servers::start("both");
    servers.database.run(async {
        let bucket = servers.bucket().await;
        for (key, length) in [("inline", 1000), ("part", LARGE), ("pieces", 9_000_001)] {
            let bytes = body(length as u64, length);
            let staged = stage(&servers.first, &bytes).await;
            let new = NewObject::default();
            servers.first.objects().put_object(&bucket, &name(key), new, staged, always).await.unwrap();
            assert!(read(&servers.second, &bucket, key).await.unwrap() == bytes, "{key}");
        }
        assert_eq!(servers.second.buckets().usage(bucket.record.id).await.unwrap().objects, 3);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn the_part_of_a_crashed_upload_is_deleted() {
    // The first reclaim must come within the delay, also on a busy machine.
    let delay = DELAY * 10;
    let servers = Servers::with_delay("crashed", delay);
    servers.database.run(async {
        // The server is killed between the last byte and the commit, so nothing is dropped.
        std::mem::forget(stage(&servers.first, &body(1, 9_000_001)).await);
        assert!(servers.part_names().len() > 1);
        reclaim(&servers.second).await;
        assert!(servers.part_names().len() > 1, "the upload may still be running");
        timer::sleep(delay * 2).await;
        assert_eq!(reclaim(&servers.second).await, 0);
        assert_eq!(servers.part_names(), [""; 0]);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_deleted_part_is_never_referenced() {
    let servers = Servers::start("late");
    servers.database.run(async {
        let bucket = servers.bucket().await;
        let staged = stage(&servers.first, &body(1, LARGE)).await;
        // The server sleeps so long that others take its upload for abandoned.
        timer::sleep(DELAY * 2).await;
        reclaim(&servers.second).await;
        let put = servers
            .first
            .objects()
            .put_object(&bucket, &name("a"), NewObject::default(), staged, always)
            .await;
        assert!(matches!(put, Err(UpdateError::Store(Error::Unavailable { .. }))), "{put:?}");
        assert_eq!(read(&servers.second, &bucket, "a").await, None);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn slow_uploads_and_downloads_keep_their_parts() {
    let servers = Servers::start("slow");
    let Servers { first, second, .. } = &servers;
    servers.database.run(async {
        let bucket = servers.bucket().await;
        let bytes = body(1, 9_000_001);
        let staged = stage(first, &bytes).await;
        first.objects().put_object(&bucket, &name("a"), NewObject::default(), staged, always).await.unwrap();
        let object = first.objects().get(bucket.record.id, &name("a")).await.unwrap().unwrap();
        let mut reader = first.blobs().open(&object, 0..bytes.len() as u64).await.unwrap();
        let mut upload = first.blobs().register_new(BucketId(1)).await.unwrap();
        let server = crate::store::ChangeOrigin::Server;
        second.objects().delete_object(&bucket, &name("a"), ("owner", &server), always).await.unwrap();
        for _ in 0..8 {
            timer::sleep(DELAY / 3).await;
            first.engines().keep_reserved(&mut upload).await.unwrap();
            first.maintenance().protect_reads().await.unwrap();
            reclaim(second).await;
        }
        assert!(drain(&mut reader).await.unwrap() == bytes);
        let row = first.metadata.get::<ReclaimTask>(&keys::reclaim(upload.id())).await.unwrap();
        assert!(row.is_some(), "the upload can still be committed");
        drop((reader, upload));
        timer::sleep(DELAY * 2).await;
        assert_eq!(reclaim(second).await, 0);
        assert_eq!(servers.part_names(), [""; 0]);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_change_binds_the_other_server_from_its_next_request_on() {
    let servers = Servers::start("truth");
    servers.database.run(async {
        let bucket = servers.bucket().await;
        let name = BucketName::new("shared").unwrap();
        for round in 0..20 {
            servers.second.refresh().await.unwrap();
            let seen = servers.second.buckets().get(&name).await.unwrap().unwrap();
            assert_eq!(
                seen.record.region,
                if round == 0 { "us-east-1".to_owned() } else { round.to_string() }
            );
            let change = |record: &mut records::Bucket| {
                record.region = (round + 1).to_string();
                Ok::<_, Infallible>(())
            };
            servers.first.buckets().change(&bucket, change).await.unwrap();
        }
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn one_server_at_a_time_has_the_lease_of_a_job() {
    let servers = Servers::start("lease");
    let (first, second) = (servers.first.job_state(), servers.second.job_state());
    servers.database.run(async {
        assert_eq!(first.hold_lease("job").await.unwrap(), LeaseOutcome::Acquired);
        assert_eq!(second.hold_lease("job").await.unwrap(), LeaseOutcome::Taken);
        assert_eq!(second.hold_lease("other job").await.unwrap(), LeaseOutcome::Acquired);
        assert_eq!(first.hold_lease("job").await.unwrap(), LeaseOutcome::Held);
        second.release_lease("job").await.unwrap();
        assert_eq!(second.hold_lease("job").await.unwrap(), LeaseOutcome::Taken);
        first.release_lease("job").await.unwrap();
        assert_eq!(second.hold_lease("job").await.unwrap(), LeaseOutcome::Acquired);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn servers_divide_the_tasks_of_a_job() {
    let servers = Servers::start("shards");
    let (first, second) = (servers.first.job_state(), servers.second.job_state());
    // Returns how many shards contain each byte.
    let covered = |shards: &[Shard]| -> Vec<usize> {
        (0..=255).map(|byte| shards.iter().filter(|shard| shard.contains(byte)).count()).collect()
    };
    servers.database.run(async {
        assert_eq!(first.hold_shard("job").await.unwrap(), (LeaseOutcome::Acquired, Shard::ALL));
        let (outcome, of_second) = second.hold_shard("job").await.unwrap();
        let (renewed, of_first) = first.hold_shard("job").await.unwrap();
        assert_eq!((outcome, renewed), (LeaseOutcome::Acquired, LeaseOutcome::Held));
        assert_eq!(covered(&[of_first, of_second]), [1; 256]);
        for shard in [of_first, of_second] {
            let first = (0..=255).find(|byte| shard.contains(*byte));
            assert_eq!(first, Some(shard.first()));
        }
        first.release_shard("job").await.unwrap();
        assert_eq!(second.hold_shard("job").await.unwrap(), (LeaseOutcome::Held, Shard::ALL));
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn each_part_is_reclaimed_by_one_server() {
    let servers = Servers::start("reclaimed");
    servers.database.run(async {
        servers.first.engines().abandon((0..64).map(|_| servers.first.new_blob_id())).await;
        let mut found = Vec::new();
        for server in [&servers.first, &servers.second] {
            server.job_state().hold_shard("reclaim").await.unwrap();
        }
        for server in [&servers.first, &servers.second] {
            let (_, shard) = server.job_state().hold_shard("reclaim").await.unwrap();
            let rows = server.maintenance().reclaim_shard(shard, None, 1000).await.unwrap();
            assert!(!rows.is_empty() && rows.len() < 64, "{}", rows.len());
            found.extend(rows.into_iter().map(|(_, row)| row.record.blob));
        }
        let all = servers.first.maintenance().reclaim_queue(None, 1000).await.unwrap();
        found.sort_unstable();
        assert_eq!(found, all.into_iter().map(|(_, row)| row.record.blob).collect::<Vec<_>>());
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_server_with_the_wrong_part_store_does_not_start() {
    let servers = Servers::start("wrong");
    let other = Servers::start("other");
    let empty = TestDatabase::create("empty");
    for (database, part) in [(&other.database, "different deployments"), (&empty, "the database is empty")] {
        let server = server(database, &servers.parts);
        let error = database.run(server.check_shared_engines()).unwrap_err().to_string();
        assert!(error.contains(part), "{error}");
    }
    let mistyped = server(&servers.database, &Arc::new(Memory::default()));
    servers.database.run(async {
        let error = mistyped.check_shared_engines().await.unwrap_err().to_string();
        assert!(error.contains("the database has another one"), "before the first part: {error}");
        let bucket = servers.bucket().await;
        let (staged, new) = (stage(&servers.first, &body(1, LARGE)).await, NewObject::default());
        servers.first.objects().put_object(&bucket, &name("large"), new, staged, always).await.unwrap();
        let error = mistyped.check_shared_engines().await.unwrap_err().to_string();
        assert!(error.contains("the part store is empty"), "{error}");
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn the_damage_of_a_deleted_part_is_forgotten() {
    let servers = Servers::start("forgotten");
    let first = &servers.first;
    servers.database.run(async {
        let upload = first.blobs().register_new(BucketId(1)).await.unwrap();
        let (row, mut transaction) = (keys::repair(upload.id()), crate::meta::Transaction::new());
        first.outbox().enqueue_repair(&mut transaction, upload.id(), 1);
        assert!(first.try_commit(transaction).await.unwrap());
        std::mem::forget(upload);
        timer::sleep(DELAY * 2).await;
        reclaim(first).await;
        assert!(first.metadata.get::<records::Empty>(&row).await.unwrap().is_none());
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_read_reports_each_kind_of_damage_of_a_part() {
    let servers = Servers::start("damaged");
    let store = &servers.first;
    servers.database.run(async {
        let bucket = servers.bucket().await;
        let kinds = [("", None), (".0", None), (".0", Some(100)), (".0", Some(4 << 20)), ("", Some(4 << 20))];
        for (count, (suffix, zeros)) in (1..).zip(kinds) {
            let (key, staged) = (name("key"), stage(store, &body(count, 5 << 20)).await);
            store.objects().put_object(&bucket, &key, NewObject::default(), staged, always).await.unwrap();
            let object = store.objects().get(bucket.record.id, &key).await.unwrap().unwrap();
            let records::Layout::Blob(blob) = object.record.body.layout else { panic!("it is inline") };
            let piece = format!("{blob}{suffix}");
            match zeros {
                Some(length) => servers.parts.put(&piece, vec![vec![0; length].into()]).await.unwrap(),
                None => servers.parts.delete(&piece).await.unwrap(),
            }
            let error = store.blobs().open_for_reply(&bucket, &object, 0..5 << 20, None).await.err().unwrap();
            assert!(matches!(error, OpenError::Store(Error::Damaged { .. })), "{error}");
            assert!(error.to_string().ends_with("(bucket shared, key \"key\", version null)"), "{error}");
            let row = store.metadata.get::<records::RepairTask>(&keys::repair(blob)).await.unwrap().unwrap();
            assert_eq!((row.record.missing, store.metrics.copies_bad.get()), (1, count));
        }
    });
}
