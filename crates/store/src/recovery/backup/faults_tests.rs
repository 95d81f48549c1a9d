#![allow(clippy::unwrap_used, clippy::disallowed_methods, reason = "tests")]
//! Backups, restores and rescues when the archive or the target has lost something.

use std::cell::RefCell;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tempfile::TempDir;

use super::BackupOptions;
use super::target::BackupTarget;
use super::tests::open;
use super::tests::with_keys;
use crate::meta::keys::recovery::unfinished_restore;
use crate::meta::records::Cursor;
use crate::meta::records::Restoration;
use crate::recovery::Recovery as _;
use crate::recovery::rescue::RescueSources;
use crate::s3::name::BucketName;
use crate::store::Bucket;
use crate::store::ChangeOrigin;
use crate::store::NewObject;
use crate::store::Unthrottled;
use crate::store::fixture::Fixture;
use crate::store::fixture::LARGE;
use crate::store::fixture::Memory;
use crate::store::fixture::always;
use crate::store::fixture::body;
use crate::store::fixture::name;
use crate::sys::timer::TestClock;

async fn run_moves(fixture: &Fixture) {
    for task in fixture.store.archive_queue().moves(100).await.unwrap() {
        fixture.store.archive_queue().settle_move(&task, &Unthrottled).await.unwrap();
    }
    fixture.reclaim_all().await;
}

/// Returns a store with archived objects, whose keys are the numbers below `count`.
async fn with_archived(count: u8) -> (Fixture, Arc<Bucket>, Arc<Memory>) {
    let remote = Arc::new(Memory::default());
    let fixture = with_keys(Fixture::new(1, 1).with_archive(remote.clone()));
    let bucket = fixture.bucket("bucket").await;
    for number in 0..count {
        let new = NewObject { storage_class: "GLACIER".to_owned(), ..NewObject::default() };
        let staged = fixture.stage(&body(number.into(), LARGE)).await;
        fixture
            .store
            .objects()
            .put_object(&bucket, &name(&number.to_string()), new, staged, always)
            .await
            .unwrap();
    }
    run_moves(&fixture).await;
    (fixture, bucket, remote)
}

#[tokio::test]
async fn a_lost_retrieved_copy_is_rescued_from_the_archive() {
    let (fixture, bucket, remote) = with_archived(1).await;
    let mut object = fixture.object(&bucket, "0").await.unwrap();
    object.record.body.archived.as_mut().unwrap().restoration = Some(Restoration::Asked(1));
    fixture.store.objects().update_object(&bucket, &name("0"), &object, &ChangeOrigin::Server).await.unwrap();
    run_moves(&fixture).await;
    let (_, path) = fixture.files().pop().unwrap();
    std::fs::write(&path, "damage").unwrap();

    let lost = [path.file_name().unwrap().to_str().unwrap().parse().unwrap()].into();
    let report = RescueSources::of(&fixture.store).await.unwrap().unwrap().rescue(lost, &Unthrottled).await;
    assert_eq!((report.rescued, report.lost.len()), (1, 0), "{:?}", report.error);
    remote.objects.lock().clear();
    assert!(fixture.get(&bucket, "0").await.unwrap() == body(0, LARGE));
}

/// Makes a backup with archived content, and returns its error.
async fn back_up(fixture: &Fixture, folder: &TempDir) -> Option<String> {
    let target = target_in(folder);
    let options = BackupOptions { includes_archived: Some(true), ..BackupOptions::default() };
    let backups = fixture.store.backups();
    backups.run(&backups.request(&target, options).await.unwrap(), &Unthrottled).await.unwrap();
    backups.plans().await.unwrap()[0].error().cloned()
}

#[tokio::test]
async fn the_parts_of_archived_objects_outlast_the_deletion_of_their_only_backup() {
    let ((fixture, _, remote), folder) = (with_archived(12).await, tempfile::tempdir().unwrap());
    assert_eq!(back_up(&fixture, &folder).await, None);
    let repository = open(&folder, None).await.unwrap();
    repository.delete_backups(&repository.backup_ids().await.unwrap()).await.unwrap();
    remote.objects.lock().clear();
    assert_eq!(back_up(&fixture, &folder).await, None);
}

#[tokio::test]
async fn a_resumed_restore_tries_the_parts_again_that_it_has_skipped() {
    let (fixture, folder) = (with_keys(Fixture::new(1, 1)), tempfile::tempdir().unwrap());
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "key", &body(1, LARGE)).await;
    assert_eq!(back_up(&fixture, &folder).await, None);
    let first = |path: PathBuf| std::fs::read_dir(path).unwrap().next().unwrap().unwrap().path();
    let (repository, slice) = (open(&folder, None).await.unwrap(), first(first(folder.path().join("parts"))));
    let (manifest, sound) = (repository.manifest(None).await.unwrap(), std::fs::read(&slice).unwrap());
    std::fs::write(&slice, "damage").unwrap();

    let (new, marker) = (Fixture::new(1, 1), Cursor { position: manifest.summary.id.clone().into() });
    for _ in 0..2 {
        let skipped = RefCell::default();
        new.store.backups().restore_all(&repository, &manifest, Some(&skipped)).await.unwrap();
        assert_eq!(skipped.into_inner().len(), 1);
        // This is the state after a kill before the last commit.
        new.store.put_row(unfinished_restore(), &marker).await.unwrap();
    }
    new.store.backups().restore_all(&repository, &manifest, None).await.unwrap_err();
    std::fs::write(&slice, sound).unwrap();
    new.store.backups().restore_all(&repository, &manifest, None).await.unwrap();
    assert!(new.get(&bucket, "key").await.unwrap() == body(1, LARGE));
}

/// Makes a backup with a retention, and returns its id.
async fn back_up_keeping(fixture: &Fixture, target: &BackupTarget, keep: u32) -> String {
    let (backups, options) =
        (fixture.store.backups(), BackupOptions { keep: Some(keep), ..BackupOptions::default() });
    backups.run(&backups.request(target, options).await.unwrap(), &Unthrottled).await.unwrap();
    let plan = backups.plans().await.unwrap().remove(0);
    assert_eq!(plan.error(), None);
    plan.last.unwrap().id
}

fn target_in(folder: &TempDir) -> BackupTarget {
    BackupTarget { location: folder.path().to_str().unwrap().to_owned(), ..BackupTarget::default() }
}

#[tokio::test]
async fn retention_spares_a_backup_until_its_restore_has_ended() {
    let (fixture, folder) = (with_keys(Fixture::new(1, 1)), tempfile::tempdir().unwrap());
    let (target, bucket) = (target_in(&folder), fixture.bucket("bucket").await);
    fixture.put(&bucket, "key", &body(1, LARGE)).await;
    let good = back_up_keeping(&fixture, &target, 1).await;
    fixture.delete(&bucket, "key").await;
    fixture.reclaim_all().await;
    let [name, into] = ["bucket", "restored"].map(|name| BucketName::new(name).unwrap());
    fixture.store.backups().start_restore((&target, None), &name, Some(&into)).await.unwrap();
    back_up_keeping(&fixture, &target, 1).await;
    fixture.store.finish_restores().await.unwrap();
    let restored = fixture.store.buckets().get(&into).await.unwrap().unwrap();
    assert!(fixture.get(&restored, "key").await.unwrap() == body(1, LARGE));
    back_up_keeping(&fixture, &target, 1).await;
    assert!(!open(&folder, None).await.unwrap().backup_ids().await.unwrap().contains(&good));
}

#[tokio::test]
async fn archived_content_that_is_deleted_under_a_slow_clock_stays_as_long_as_its_backup() {
    const DAY: Duration = Duration::from_secs(86_400);
    let Some(clock) = TestClock::take() else { return };
    let ((fixture, bucket, remote), folder) = (with_archived(1).await, tempfile::tempdir().unwrap());
    let (target, archive) = (target_in(&folder), fixture.store.archive_queue());
    back_up_keeping(&fixture, &target, 2).await;
    clock.set_wall_error(-3 * DAY.as_millis() as i64);
    fixture.delete(&bucket, "0").await;
    clock.set_wall_error(0);
    for (keep, is_kept) in [(2, true), (1, false)] {
        back_up_keeping(&fixture, &target, keep).await;
        for (key, task) in archive.discards(None, 10).await.unwrap() {
            archive.discard(&key, &task, fixture.store.now()).await.unwrap();
        }
        assert_eq!(!remote.objects.lock().is_empty(), is_kept);
        clock.advance(2 * DAY);
    }
}
