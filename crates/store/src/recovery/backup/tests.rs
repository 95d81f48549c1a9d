#![allow(clippy::unwrap_used, clippy::disallowed_methods, reason = "tests")]
//! Packs are small in these tests, so that few rows have many segments. `conformance/bad-days` tests whole backups.

use std::collections::BTreeMap;
use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use proptest::prelude::*;
use tempfile::TempDir;

use super::BackupOptions;
use super::parts::referenced_by;
use crate::auth::Secret;
use crate::auth::sign::Credentials;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::crypto::KeyRing;
use crate::crypto::MasterKey;
use crate::local::temporary_id;
use crate::meta::Row;
use crate::meta::keys;
use crate::meta::records::BackupPlan;
use crate::meta::records::BackupSummary;
use crate::meta::records::Cursor;
use crate::recovery::Recovery as _;
use crate::recovery::RecoveryError;
use crate::recovery::restore::tests::with_overdue_rule;
use crate::s3::name::BucketName;
use crate::store::KeyRingCodec;
use crate::store::NewObject;
use crate::store::RecoveryKeys;
use crate::store::Throttle;
use crate::store::Unthrottled;
use crate::store::fixture::Fixture;
use crate::store::fixture::LARGE;
use crate::store::fixture::Memory;
use crate::store::fixture::always;
use crate::store::fixture::body;
use crate::store::fixture::name;

use super::catalog::RowSegment;
use super::description::DESCRIPTION;
use super::description::SPARE;
use super::repository::Repository;
use super::segments::SegmentWriter;
use super::target::BackupTarget;
use super::watch::BackupWatch;

pub(super) async fn open(folder: &TempDir, passphrase: Option<&str>) -> Result<Repository, RecoveryError> {
    let location = folder.path().to_str().unwrap().to_owned();
    let target = BackupTarget {
        location,
        passphrase: passphrase.map(|text| text.to_owned().into()),
        ..BackupTarget::default()
    };
    Repository::open_or_create(&target, &Fixture::new(1, 1).store.machine()).await
}

/// Writes rows with these values after an earlier backup, and checks that the segments give exactly these rows.
async fn write(
    repository: &Repository,
    previous: Vec<RowSegment>,
    values: &BTreeMap<u16, u8>,
) -> Vec<RowSegment> {
    let row = |(number, value): (&u16, &u8)| {
        let name = format!("{number:05}");
        let key = if *number < 500 { keys::bucket(&name) } else { keys::current(BucketId(1), &name) };
        Row::of(key, &Cursor { position: vec![*value; 100] })
    };
    let (rows, mut found): (Vec<Row>, Vec<Row>) = (values.iter().map(row).collect(), Vec::new());
    let mut writer = SegmentWriter::new(repository, previous).await.unwrap();
    for row in &rows {
        writer.add(row.clone()).await.unwrap();
    }
    let segments = writer.finish().await.unwrap();
    for segment in &segments {
        found.extend(repository.rows(segment).await.unwrap());
    }
    let digests = |rows: &[Row]| rows.iter().map(|row| row.digest(b"")).collect::<Vec<_>>();
    assert_eq!(digests(&found), digests(&rows));
    segments
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 8, ..ProptestConfig::default() })]

    #[test]
    fn each_backup_has_exactly_its_rows(rounds in prop::collection::vec(prop::collection::vec((0_u16..1000, any::<Option<u8>>()), 0..400), 1..8)) {
        tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(async {
            let folder = tempfile::tempdir().unwrap();
            let (repository, mut values, mut segments) = (open(&folder, None).await.unwrap(), BTreeMap::new(), Vec::new());
            for changes in rounds {
                for (number, value) in changes {
                    values.remove(&number);
                    values.extend(value.map(|value| (number, value)));
                }
                segments = write(&repository, segments, &values).await;
            }
        });
    }
}

#[tokio::test]
async fn unchanged_rows_are_not_written_again() {
    let folder = tempfile::tempdir().unwrap();
    let (repository, values) =
        (open(&folder, None).await.unwrap(), (0..1000).map(|number| (number, 1)).collect());
    let first = write(&repository, Vec::new(), &values).await;
    let written = repository.transferred().0;
    assert_eq!(write(&repository, first.clone(), &values).await, first);
    assert_eq!(repository.transferred().0, written);
}

#[tokio::test]
async fn a_file_under_another_name_is_damaged() {
    for passphrase in [None, Some("passphrase")] {
        let folder = tempfile::tempdir().unwrap();
        let repository = open(&folder, passphrase).await.unwrap();
        repository.put("one", "text".to_owned()).await.unwrap();
        repository.files.put("other", repository.files.get("one").await.unwrap().unwrap()).await.unwrap();
        assert_eq!(repository.get::<String>("one").await.unwrap(), "text");
        assert!(matches!(repository.get::<String>("other").await, Err(RecoveryError::Damaged { .. })));
        assert!(matches!(open(&folder, Some("another")).await, Err(RecoveryError::Refused(_))));
    }
}

#[tokio::test]
async fn no_repository_is_created_among_the_files_of_another() {
    let id = crate::base::BlobId::from_bytes([0xab; 16]);
    let own = [
        "owner",
        "backups/20270104T120000-000Z",
        &format!("digests/{id}"),
        &format!("pages/{id}"),
        &format!("packs/{id}"),
        &format!("parts/ab/{id}-0-1"),
    ];
    let foreign = ["notes.txt", "backups/1999.tar.Z", "pages/index.html", "parts/list.csv", "parts/01/a"];
    for name in own.iter().chain(&foreign) {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, "content").unwrap();
        let is_refused = matches!(open(&folder, None).await, Err(RecoveryError::Damaged { .. }));
        assert_eq!(is_refused, own.contains(name), "{name}");
        assert_eq!(folder.path().join("holdall-backup.json").exists(), !is_refused, "{name}");
    }
}

#[tokio::test]
async fn a_second_deployment_must_take_a_target_over() {
    let folder = tempfile::tempdir().unwrap();
    let repository = open(&folder, None).await.unwrap();
    repository.claim("first", false).await.unwrap();
    assert!(repository.claim("second", false).await.is_err());
    repository.claim("second", true).await.unwrap();
    assert!(repository.check_owner("first").await.is_err());
}

/// Gives a store the keys that a server would give it.
pub(super) fn with_keys(fixture: Fixture) -> Fixture {
    let root =
        Credentials { access_key: String::new(), secret: Secret::new(String::new()), region: String::new() };
    let sealing = MasterKey::new([1; 32]);
    fixture.store.set_recovery_keys(RecoveryKeys {
        sealing,
        fingerprint: 0,
        root,
        generated_root: None,
        ids: Vec::new(),
        codec: Box::new(Unsealed),
    });
    fixture
}

/// Backs up an object of two slices on three volumes, calls `damage` with the backup and the part files, and restores the bucket
/// as `restored`. Returns the error of the restore.
async fn restore_after(
    fixture: &Fixture,
    content: &[u8],
    damage: impl FnOnce(&Path, &[PathBuf]),
) -> Option<String> {
    let (backups, folder) = (fixture.store.backups(), tempfile::tempdir().unwrap());
    fixture.put(&*fixture.bucket("bucket").await, "key", content).await;
    let target =
        BackupTarget { location: folder.path().to_str().unwrap().to_owned(), ..BackupTarget::default() };
    let plan = backups.request(&target, BackupOptions::default()).await.unwrap();
    backups.run(&plan, &Unthrottled).await.unwrap();
    damage(folder.path(), &fixture.files().into_iter().map(|(_, path)| path).collect::<Vec<_>>());
    fixture.store.volumes().check_now().await.unwrap();
    let (name, into) = (BucketName::new("bucket").unwrap(), BucketName::new("restored").unwrap());
    let (id, mut task) = backups.start_restore((&target, None), &name, Some(&into)).await.unwrap();
    while task.ended.is_none() {
        match fixture.store.restores().advance(&id, &Unthrottled).await {
            Ok(advanced) => task = advanced.unwrap(),
            // The job would try again.
            Err(error) => return Some(error.to_string()),
        }
    }
    task.error
}

#[tokio::test]
async fn a_restore_names_the_deletion_that_it_waits_for_and_then_continues() {
    let (fixture, folder) = (with_keys(Fixture::new(1, 1)), tempfile::tempdir().unwrap());
    let (backups, bucket, content) =
        (fixture.store.backups(), fixture.bucket("bucket").await, body(1, LARGE));
    fixture.put(&bucket, "key", &content).await;
    let target =
        BackupTarget { location: folder.path().to_str().unwrap().to_owned(), ..BackupTarget::default() };
    let plan = backups.request(&target, BackupOptions::default()).await.unwrap();
    backups.run(&plan, &Unthrottled).await.unwrap();
    let download = fixture.store.guards.active_reads.enter(fixture.store.metadata.newest_commit());
    fixture.delete(&bucket, "key").await;
    let (name, into) = (BucketName::new("bucket").unwrap(), BucketName::new("restored").unwrap());
    backups.start_restore((&target, None), &name, Some(&into)).await.unwrap();
    let waiting = fixture.store.finish_restores().await.unwrap_err().to_string();
    assert!(waiting.contains("a running download"), "{waiting}");
    drop(download);
    fixture.store.finish_restores().await.unwrap();
    let restored = fixture.store.buckets().get_by_name("restored").await.unwrap().unwrap();
    assert!(fixture.get(&restored, "key").await.unwrap() == content);
}

#[tokio::test]
async fn a_lost_volume_holds_up_no_restore_of_deleted_objects() {
    for fixture in [Fixture::new(3, 3), Fixture::new(4, 3).coded(2)] {
        let (fixture, folder) = (with_keys(fixture), tempfile::tempdir().unwrap());
        let (backups, bucket, content) =
            (fixture.store.backups(), fixture.bucket("bucket").await, body(1, 2 << 20));
        fixture.put(&bucket, "key", &content).await;
        let target =
            BackupTarget { location: folder.path().to_str().unwrap().to_owned(), ..BackupTarget::default() };
        let plan = backups.request(&target, BackupOptions::default()).await.unwrap();
        backups.run(&plan, &Unthrottled).await.unwrap();
        fixture.set_reachable(2, false);
        fixture.delete(&bucket, "key").await;
        let (name, into) = (BucketName::new("bucket").unwrap(), BucketName::new("restored").unwrap());
        backups.start_restore((&target, None), &name, Some(&into)).await.unwrap();
        fixture.store.finish_restores().await.unwrap();
        // The volume returns with its old file.
        fixture.set_reachable(2, true);
        fixture.reclaim_all().await;
        fixture.sweep_all().await;
        let restored = fixture.store.buckets().get_by_name("restored").await.unwrap().unwrap();
        assert!(fixture.get(&restored, "key").await.unwrap() == content);
    }
}

/// Changes a byte in the second slice of each file.
fn rot(files: &[PathBuf]) {
    for path in files {
        let mut bytes = std::fs::read(path).unwrap();
        bytes[TWO_SLICES - 10] ^= 1;
        std::fs::write(path, bytes).unwrap();
    }
}

const TWO_SLICES: usize = (4 << 20) + 1000;

#[tokio::test]
async fn a_restored_bucket_has_sound_content_although_the_server_has_lost_it() {
    let delete = |files: &[PathBuf]| files.iter().for_each(|path| std::fs::remove_file(path).unwrap());
    let content = body(1, TWO_SLICES);
    for damage in [(|_| {}) as fn(&[PathBuf]), rot, delete] {
        let fixture = with_keys(Fixture::new(3, 2));
        assert_eq!(restore_after(&fixture, &content, |_, files| damage(files)).await, None);
        for name in ["restored", "bucket"] {
            let bucket = fixture.store.buckets().get_by_name(name).await.unwrap().unwrap();
            assert!(fixture.get(&bucket, "key").await.unwrap() == content, "{name}");
        }
        assert_eq!(fixture.files().len(), 2);
    }
}

#[tokio::test]
async fn a_restore_keeps_a_damaged_file_if_no_new_one_can_be_written() {
    let fixture = with_keys(Fixture::new(1, 1));
    let block_the_new_file = |_: &Path, files: &[PathBuf]| {
        rot(files);
        let blob = files[0].file_name().unwrap().to_str().unwrap().parse().unwrap();
        std::fs::create_dir(files[0].with_file_name(temporary_id(blob).to_string())).unwrap();
    };
    assert!(restore_after(&fixture, &body(1, TWO_SLICES), block_the_new_file).await.is_some());
    let bucket = fixture.store.buckets().get_by_name("bucket").await.unwrap().unwrap();
    let object = fixture.object(&bucket, "key").await.unwrap();
    assert!(fixture.read(&object, 0..1000).await.unwrap() == body(1, 1000), "the sound blocks stay");
}

#[tokio::test]
async fn a_restore_keeps_damaged_files_that_it_cannot_replace() {
    let content = body(1, TWO_SLICES);
    let first = |path: PathBuf| std::fs::read_dir(path).unwrap().next().unwrap().unwrap().path();
    let fixture = with_keys(Fixture::new(3, 2));
    let damage_both = |backup: &Path, files: &[PathBuf]| {
        rot(files);
        std::fs::write(first(first(backup.join("parts"))), "damage").unwrap();
    };
    assert!(restore_after(&fixture, &content, damage_both).await.unwrap().contains("damaged"));
    assert_eq!(fixture.files().len(), 2);

    let fixture = with_keys(Fixture::new(3, 3));
    let (volume, unplugged) =
        (fixture.directory.path().join("disk2"), fixture.directory.path().join("unplugged"));
    let unplug_the_sound_copy = |_: &Path, files: &[PathBuf]| {
        rot(&files[..2]);
        std::fs::rename(&volume, &unplugged).unwrap();
    };
    assert!(restore_after(&fixture, &content, unplug_the_sound_copy).await.unwrap().contains("unreachable"));
    assert!(fixture.store.buckets().get_by_name("restored").await.unwrap().is_none());
}

#[tokio::test]
async fn a_backup_has_archived_content_and_omits_it_while_the_archive_is_unreachable() {
    let (remote, folder) = (Arc::new(Memory::default()), tempfile::tempdir().unwrap());
    let fixture = with_keys(Fixture::new(1, 1).with_archive(remote.clone()));
    let (store, bucket) = (&fixture.store, fixture.bucket("bucket").await);
    for number in 0..20 {
        let storage_class = if number < 15 { "GLACIER" } else { "" }.to_owned();
        let (new, staged) =
            (NewObject { storage_class, ..NewObject::default() }, fixture.stage(&body(number, LARGE)).await);
        store.objects().put_object(&bucket, &name(&number.to_string()), new, staged, always).await.unwrap();
    }
    for task in store.archive_queue().moves(100).await.unwrap() {
        store.archive_queue().settle_move(&task, &Unthrottled).await.unwrap();
    }
    fixture.reclaim_all().await;
    let target =
        BackupTarget { location: folder.path().to_str().unwrap().to_owned(), ..BackupTarget::default() };
    let options = BackupOptions { includes_archived: Some(true), ..BackupOptions::default() };
    for (is_down, omitted) in [(true, 15), (false, 0), (true, 0)] {
        remote.fails.store(is_down, Ordering::Relaxed);
        store
            .backups()
            .run(&store.backups().request(&target, options).await.unwrap(), &Unthrottled)
            .await
            .unwrap();
        let repository = open(&folder, None).await.unwrap();
        let (manifest, mut rows) = (repository.manifest(None).await.unwrap(), Vec::new());
        for segment in repository.segments(&manifest.pages).await.unwrap() {
            rows.extend(repository.rows(&segment).await.unwrap());
        }
        let (blobs, findings) = (referenced_by(&rows), repository.verify(&manifest, false).await.unwrap());
        assert_eq!(
            (blobs.len(), blobs.is_sorted(), findings.damaged, findings.omitted.len()),
            (20, true, 0, omitted)
        );
    }
    store.backups().forget(&BackupPlan::id_of(&target.location), false).await.unwrap();
    assert!(store.backups().request(&target, BackupOptions::default()).await.unwrap().includes_archived);
}

#[tokio::test]
async fn the_first_scheduled_backup_of_a_week_finds_damage_and_the_next_one_repairs_it() {
    let (fixture, folder) = (with_keys(Fixture::new(1, 1)), tempfile::tempdir().unwrap());
    fixture.put(&*fixture.bucket("bucket").await, "key", &body(1, LARGE)).await;
    let target =
        BackupTarget { location: folder.path().to_str().unwrap().to_owned(), ..BackupTarget::default() };
    let options = BackupOptions {
        every: Some(Duration::from_secs(3600)),
        reads_back: true,
        ..BackupOptions::default()
    };
    let (backups, old) = (fixture.store.backups(), Some(BackupSummary::default()));
    let plan = BackupPlan { last: old, ..backups.request(&target, options).await.unwrap() };
    let problem_after_backup = async || {
        backups.run(&plan, &Unthrottled).await.unwrap();
        backups.plans().await.unwrap()[0].problem(fixture.store.now())
    };
    assert_eq!(problem_after_backup().await, None);

    let first = |path: PathBuf| std::fs::read_dir(path).unwrap().next().unwrap().unwrap().path();
    std::fs::write(first(first(folder.path().join("parts"))), "damage").unwrap();
    assert!(problem_after_backup().await.unwrap().contains("is damaged; it belongs to bucket/key"));
    assert_eq!(problem_after_backup().await, None);
}

#[tokio::test]
#[cfg(target_os = "linux")]
async fn a_backup_in_memory_has_a_hazard() {
    let fixture = with_keys(Fixture::new(1, 1));
    let folder = tempfile::tempdir_in(crate::sys::scratch::PARENT).unwrap();
    let target =
        BackupTarget { location: folder.path().to_str().unwrap().to_owned(), ..BackupTarget::default() };
    let backups = fixture.store.backups();
    backups
        .run(&backups.request(&target, BackupOptions::default()).await.unwrap(), &Unthrottled)
        .await
        .unwrap();
    assert_eq!(backups.plans().await.unwrap()[0].hazard, Some(crate::sys::disk::StorageHazard::InMemory));
}

#[tokio::test]
async fn a_request_that_finds_no_disk_fails_the_schedule_and_a_wrong_one_does_not() {
    let (fixture, folder) = (with_keys(Fixture::new(1, 1)), tempfile::tempdir().unwrap());
    let location = folder.path().join("backups").to_str().unwrap().to_owned();
    let target = BackupTarget {
        location,
        passphrase: Some("a long phrase".to_owned().into()),
        ..BackupTarget::default()
    };
    let options = BackupOptions { every: Some(Duration::from_secs(86_400)), ..BackupOptions::default() };
    let backups = fixture.store.backups();
    backups.run(&backups.request(&target, options).await.unwrap(), &Unthrottled).await.unwrap();
    let problem = async || backups.plans().await.unwrap()[0].problem(fixture.store.now());

    backups.request(&BackupTarget { passphrase: None, ..target.clone() }, options).await.unwrap_err();
    assert_eq!(problem().await, None);
    std::fs::remove_dir_all(&target.location).unwrap();
    backups.request(&target, options).await.unwrap_err();
    assert!(problem().await.unwrap().contains("has failed"));
}

#[tokio::test]
async fn what_happens_to_a_target_is_reported_until_the_next_backup() {
    let first = |path: PathBuf| std::fs::read_dir(path).unwrap().next().unwrap().unwrap().path();
    for every in [None, Some(Duration::from_secs(86_400))] {
        let (fixture, folder) = (with_keys(Fixture::new(1, 1)), tempfile::tempdir().unwrap());
        fixture.put(&*fixture.bucket("bucket").await, "key", &body(1, LARGE)).await;
        let (root, unmounted) = (folder.path().join("backups"), folder.path().join("unmounted"));
        let target = BackupTarget { location: root.to_str().unwrap().to_owned(), ..BackupTarget::default() };
        let (backups, options) =
            (fixture.store.backups(), BackupOptions { every, ..BackupOptions::default() });
        let back_up = async || {
            backups.run(&backups.request(&target, options).await.unwrap(), &Unthrottled).await.unwrap();
        };
        let problem = async || {
            BackupWatch::default().examine(backups, &backups.plans().await.unwrap()).await.unwrap();
            backups.plans().await.unwrap()[0].problem(fixture.store.now()).unwrap_or_default()
        };
        back_up().await;
        std::fs::rename(&root, &unmounted).unwrap();
        assert_eq!(problem().await.contains("cannot be read"), every.is_some());
        std::fs::rename(&unmounted, &root).unwrap();
        assert_eq!(problem().await, "");

        let repository = Repository::open(&target, &fixture.store.machine()).await.unwrap();
        for removes in [false, true] {
            std::fs::write(first(first(root.join("parts"))), "damage").unwrap();
            repository.verify(&repository.manifest(None).await.unwrap(), removes).await.unwrap();
            assert!(problem().await.contains("has damaged files"));
            back_up().await;
            assert_eq!(problem().await, "");
        }
        // A damaged manifest hides the damage of a part from the repair.
        std::fs::write(first(first(root.join("parts"))), "damage").unwrap();
        repository.verify(&repository.manifest(None).await.unwrap(), false).await.unwrap();
        std::fs::write(
            root.join("backups").join(repository.backup_ids().await.unwrap().pop().unwrap()),
            "damage",
        )
        .unwrap();
        back_up().await;
        assert!(problem().await.contains("is damaged; it belongs to bucket/key"));
        back_up().await;
        assert_eq!(problem().await, "");
        assert_eq!(
            repository.verify(&repository.manifest(None).await.unwrap(), false).await.unwrap().damaged,
            0
        );

        repository.claim("another deployment", true).await.unwrap();
        assert!(problem().await.contains("another deployment"));
        repository.claim(&backups.deployment().await.unwrap(), true).await.unwrap();
        let newest = repository.backup_ids().await.unwrap().pop().unwrap();
        for file in [DESCRIPTION, SPARE, &format!("backups/{newest}")].map(|name| root.join(name)) {
            let sound = std::fs::read(&file).unwrap();
            std::fs::write(&file, "damage").unwrap();
            assert!(problem().await.contains("damaged"));
            std::fs::write(&file, sound).unwrap();
        }
        repository.delete_backups(&[newest]).await.unwrap();
        assert!(problem().await.contains("no longer has the last backup"));
        repository.delete_backups(&repository.backup_ids().await.unwrap()).await.unwrap();
        assert!(problem().await.contains("has no backup any more"));
        back_up().await;
        assert_eq!(problem().await, "");

        std::fs::rename(&root, &unmounted).unwrap();
        backups.request(&target, options).await.unwrap_err();
        assert!(problem().await.contains("has failed"));
    }
}

/// Records damage in a target whenever a backup has copied something.
struct ReaderWithDamage<'a>(&'a Repository);

impl Throttle for ReaderWithDamage<'_> {
    async fn spent(&self, _: u64, _: Duration) {
        self.0.mark_damaged().await;
    }
}

#[tokio::test]
async fn damage_that_is_found_during_a_repair_stays_recorded() {
    let (fixture, folder) = (with_keys(Fixture::new(1, 1)), tempfile::tempdir().unwrap());
    let target =
        BackupTarget { location: folder.path().to_str().unwrap().to_owned(), ..BackupTarget::default() };
    let backups = fixture.store.backups();
    let request = async || backups.request(&target, BackupOptions::default()).await.unwrap();
    let problem = async || backups.plans().await.unwrap()[0].problem(fixture.store.now());
    backups.run(&request().await, &Unthrottled).await.unwrap();
    let reader = open(&folder, None).await.unwrap();
    reader.mark_damaged().await;

    backups.run(&request().await, &ReaderWithDamage(&reader)).await.unwrap();
    assert!(problem().await.unwrap().contains("has damaged files"));
    backups.run(&request().await, &Unthrottled).await.unwrap();
    assert_eq!((problem().await, reader.recorded_damage().await.unwrap()), (None, None));
}

#[test]
fn a_schedule_is_late_after_two_intervals() {
    let (hour, time) = (Duration::from_secs(3600), Timestamp::from_secs(1000));
    let plan = BackupPlan {
        every: Some(hour),
        created: time,
        last: Some(BackupSummary { time, ..BackupSummary::default() }),
        ..BackupPlan::default()
    };
    assert_eq!((plan.next(), plan.problem(time.plus(hour * 2))), (Some(time.plus(hour)), None));
    assert!(plan.problem(time.plus(hour * 3)).is_some());
    let ahead = BackupPlan {
        last: Some(BackupSummary { time: time.plus(hour * 9000), ..BackupSummary::default() }),
        ..plan.clone()
    };
    assert_eq!((plan.due_in(time), ahead.due_in(time)), (Some(hour), Some(Duration::ZERO)));
    assert!(ahead.problem(time).is_some());
}

#[test]
fn ids_increase_whatever_the_clock_does() {
    let mut newest = String::new();
    for seconds in [5000, 9000, 9000, 6000, 1000, 9001] {
        let id = super::catalog::next_id(&newest, Timestamp::from_secs(seconds));
        assert!(id > newest && id.ends_with('Z') && id.len() <= 50, "{id} after {newest}");
        newest = id;
    }
}

struct Unsealed;

impl KeyRingCodec for Unsealed {
    fn open(&self, stored: &[u8]) -> Result<KeyRing, String> {
        KeyRing::from_bytes(stored).ok_or_else(String::new)
    }

    fn seal(&self, ring: &KeyRing) -> Vec<u8> {
        ring.expose().to_vec()
    }
}

#[tokio::test]
async fn the_restore_of_a_bucket_counts_what_its_lifecycle_rules_can_delete_again() {
    let (fixture, folder) = (with_keys(Fixture::new(1, 1)), tempfile::tempdir().unwrap());
    let bucket = with_overdue_rule(&fixture, &*fixture.bucket("bucket").await).await;
    for key in ["new/a", "old/a"] {
        fixture.put(&bucket, key, b"content").await;
    }
    let (backups, name) = (fixture.store.backups(), BucketName::new("bucket").unwrap());
    let target =
        BackupTarget { location: folder.path().to_str().unwrap().to_owned(), ..BackupTarget::default() };
    let plan = backups.request(&target, BackupOptions::default()).await.unwrap();
    backups.run(&plan, &Unthrottled).await.unwrap();
    for key in ["new/a", "old/a"] {
        fixture.delete(&bucket, key).await;
    }
    fixture.store.buckets().delete(&name).await.unwrap();
    let (id, _) = backups.start_restore((&target, None), &name, None).await.unwrap();
    fixture.store.finish_restores().await.unwrap();
    let task = fixture.store.restores().get(&id).await.unwrap().unwrap();
    assert_eq!((task.counts.restored, task.expiring), (2, 1));
}
