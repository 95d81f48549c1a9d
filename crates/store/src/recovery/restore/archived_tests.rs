//! Archived versions have the same history as others, and their files stay until the last row of their key is gone.

use std::time::Duration;

use super::*;
use crate::meta::Transaction;
use crate::meta::records::ArchiveDeleteTask;
use crate::store::NewObject;
use crate::store::Unthrottled;
use crate::store::fixture::LARGE;
use crate::store::fixture::Memory;
use crate::store::trash::tests::configure;
use crate::store::trash::tests::keeping;

/// Returns a store whose bucket has a trash, and the archived object `key`.
async fn with_archived_object() -> (Fixture, Arc<Bucket>, Arc<Memory>) {
    let remote = Arc::new(Memory::default());
    let fixture = Fixture::new(1, 1).with_archive(remote.clone());
    let bucket = configure(&fixture, &*fixture.bucket("bucket").await, keeping(DAY)).await;
    let new = NewObject { storage_class: "GLACIER".to_owned(), ..NewObject::default() };
    let staged = fixture.stage(&body(1, LARGE)).await;
    fixture.store.objects().put_object(&bucket, &name("key"), new, staged, always).await.unwrap();
    settle(&fixture).await;
    assert!(fixture.files().is_empty());
    (fixture, bucket, remote)
}

/// Runs the moves to the archive, and the deletions on the volumes.
async fn settle(fixture: &Fixture) {
    let archive = fixture.store.archive_queue();
    for task in archive.moves(100).await.unwrap() {
        archive.settle_move(&task, &Unthrottled).await.unwrap();
    }
    fixture.reclaim_all().await;
}

/// Returns whether archived files wait for their deletion.
async fn is_released(fixture: &Fixture) -> bool {
    !fixture.store.archive_queue().discards(None, 1).await.unwrap().is_empty()
}

async fn empty_trash(fixture: &Fixture, bucket: &Bucket) {
    let entries = fixture.store.trash().list(bucket.record.id, "", None, 100).await.unwrap();
    fixture.store.trash().delete_entries(&entries, None).await.unwrap();
    settle(fixture).await;
}

#[tokio::test]
async fn the_restore_of_an_archived_object_can_be_repeated_and_undone() {
    for versioning in [None, Some(Versioning::Suspended), Some(Versioning::Enabled)] {
        let (fixture, mut bucket, _) = with_archived_object().await;
        let archived = moment(&fixture).await;
        fixture.put(&bucket, "key", b"junk").await;
        if let Some(versioning) = versioning {
            bucket = set(&fixture, &bucket, versioning).await;
        }
        let overwritten = moment(&fixture).await;
        for (time, content) in [archived, archived, overwritten, archived]
            .map(|time| (time, if time == archived { body(1, LARGE) } else { b"junk".to_vec() }))
        {
            moment(&fixture).await;
            restore(&fixture, time).await;
            settle(&fixture).await;
            assert!(fixture.get(&bucket, "key").await.unwrap() == content, "{versioning:?}");
            assert!(!is_released(&fixture).await);
        }
    }
}

#[tokio::test]
async fn archived_files_are_deleted_with_the_last_row_that_uses_them() {
    for trash_goes_first in [true, false] {
        let (fixture, bucket, _) = with_archived_object().await;
        let archived = moment(&fixture).await;
        for _ in 0..2 {
            fixture.delete(&bucket, "key").await;
            moment(&fixture).await;
            restore(&fixture, archived).await;
        }
        let bucket = configure(&fixture, &bucket, keeping(Duration::ZERO)).await;
        if trash_goes_first {
            empty_trash(&fixture, &bucket).await;
            assert!(!is_released(&fixture).await);
        }
        fixture.delete(&bucket, "key").await;
        settle(&fixture).await;
        assert_eq!(is_released(&fixture).await, trash_goes_first);
        empty_trash(&fixture, &bucket).await;
        assert!(is_released(&fixture).await);
    }
}

#[tokio::test]
async fn an_entry_that_expires_during_its_restore_keeps_the_archived_files() {
    let (fixture, bucket, _) = with_archived_object().await;
    let (archived, trash) = (moment(&fixture).await, fixture.store.trash());
    fixture.delete(&bucket, "key").await;
    let (entries, mut expiry) =
        (trash.list(bucket.record.id, "", None, 1).await.unwrap(), Transaction::new());
    trash.delete_entry(&mut expiry, &entries[0]).await.unwrap();
    restore(&fixture, archived).await;
    assert!(!fixture.store.try_commit(expiry).await.unwrap());
}

#[tokio::test]
async fn a_version_that_the_archive_has_lost_replaces_no_object() {
    let (fixture, bucket, remote) = with_archived_object().await;
    fixture.put(&bucket, "key", b"sound").await;
    remote.objects.lock().clear();
    let entries = fixture.store.trash().list(bucket.record.id, "", None, 1).await.unwrap();
    let refusal = fixture.store.restores().restore_entry(&bucket, &entries[0].name).await.unwrap_err();
    assert!(refusal.to_string().contains("its content is damaged"), "{refusal}");
    assert_eq!(fixture.get(&bucket, "key").await.unwrap(), b"sound");
}

#[tokio::test]
async fn a_version_in_which_the_scrub_has_found_damage_replaces_no_object() {
    let (fixture, bucket, remote) = with_archived_object().await;
    fixture.put(&bucket, "key", b"sound").await;
    if let Some(slice) = remote.objects.lock().values_mut().max_by_key(|file| file.len()) {
        *slice = [&[!slice[0]], &slice[1..]].concat().into();
    }
    let (store, mut scrub) = (&fixture.store, crate::recovery::archive_scrub::ArchiveScrub::default());
    scrub.begin(store, true, DAY);
    while scrub.begin(store, false, DAY) {
        scrub.advance(store, &Unthrottled).await.unwrap();
    }
    let entries = store.trash().list(bucket.record.id, "", None, 1).await.unwrap();
    let refusal = store.restores().restore_entry(&bucket, &entries[0].name).await.unwrap_err();
    assert!(refusal.to_string().contains("its content is damaged"), "{refusal}");
    assert_eq!(fixture.get(&bucket, "key").await.unwrap(), b"sound");
}

#[tokio::test]
async fn writes_to_its_key_do_not_hold_up_the_expiry_of_an_archived_entry() {
    let (fixture, bucket, _) = with_archived_object().await;
    fixture.delete(&bucket, "key").await;
    let (trash, mut expiry) = (fixture.store.trash(), Transaction::new());
    trash
        .delete_entry(&mut expiry, &trash.list(bucket.record.id, "", None, 1).await.unwrap()[0])
        .await
        .unwrap();
    fixture.put(&bucket, "key", b"new").await;
    assert!(fixture.store.try_commit(expiry).await.unwrap());
    assert!(is_released(&fixture).await);
}

#[tokio::test]
async fn a_version_that_keeps_becoming_the_latest_one_keeps_its_archived_files() {
    let (fixture, bucket, _) = with_archived_object().await;
    let (archived, trash) = (moment(&fixture).await, fixture.store.trash());
    fixture.delete(&bucket, "key").await;
    restore(&fixture, archived).await;
    let bucket = set(&fixture, &bucket, Versioning::Enabled).await;
    let entries = trash.list(bucket.record.id, "", None, 100).await.unwrap();
    let entry = entries.iter().find(|entry| entry.version.record.body.archived.is_some()).unwrap();
    let task =
        crate::meta::keys::archive_delete_task(entry.version.record.body.archived.as_ref().unwrap().id);
    let (store, runtime) = (Arc::clone(&fixture.store), tokio::runtime::Handle::current());
    let toggle = async move || {
        let (objects, key, origin) = (store.objects(), name("key"), &crate::store::ChangeOrigin::Server);
        for _ in 0..300 {
            objects.delete_object(&bucket, &key, ("owner", origin), always).await.unwrap();
            let versions = objects.all_versions(bucket.record.id, "key").await.unwrap();
            let marker =
                versions.iter().find(|it| it.record.head.is_delete_marker).unwrap().record.head.version;
            let allow = |_: Option<&crate::meta::records::Object>| Ok::<(), ()>(());
            objects.delete_object_version(&bucket, &key, marker, origin, allow).await.unwrap();
        }
    };
    let client = std::thread::spawn(move || runtime.block_on(toggle()));
    while !client.is_finished() {
        let mut expiry = Transaction::new();
        trash.delete_entry(&mut expiry, entry).await.unwrap();
        let releases = expiry.changed_rows().any(|row| *row == task);
        assert!(!(releases && fixture.store.try_commit(expiry).await.unwrap()));
        tokio::task::yield_now().await;
    }
    client.join().unwrap();
}

#[tokio::test]
async fn a_paused_scrub_holds_up_no_restore() {
    struct Paused(tokio::sync::Notify);
    impl crate::store::Throttle for Paused {
        async fn spent(&self, _: u64, _: Duration) {
            self.0.notify_one();
            std::future::pending::<()>().await;
        }
    }
    let (fixture, bucket, _) = with_archived_object().await;
    let (version, paused) =
        (fixture.object(&bucket, "key").await.unwrap(), Paused(tokio::sync::Notify::new()));
    let id = version.record.body.archived.as_ref().unwrap().id;
    let mut scrub = crate::recovery::archive_repair::ArchiveRepair::new(&fixture.store, &paused);
    let mut scrub = Box::pin(scrub.mend(id, (&version.row, &version.record), true));
    tokio::select! {
        _ = &mut scrub => panic!("the scrub has not paused"),
        () = paused.0.notified() => {}
    }
    fixture.delete(&bucket, "key").await;
    let entries = fixture.store.trash().list(bucket.record.id, "", None, 1).await.unwrap();
    fixture.store.restores().restore_entry(&bucket, &entries[0].name).await.unwrap();
    assert!(fixture.object(&bucket, "key").await.is_some());
}

#[tokio::test]
async fn a_restore_withdraws_the_deletion_that_another_site_has_queued_unless_it_has_run() {
    for has_run in [false, true] {
        let (fixture, bucket, remote) = with_archived_object().await;
        let id = fixture.object(&bucket, "key").await.unwrap().record.body.archived.unwrap().id;
        fixture.delete(&bucket, "key").await;
        let task = ArchiveDeleteTask { at: fixture.store.now() };
        fixture.store.put_row(crate::meta::keys::archive_delete_task(id), &task).await.unwrap();
        remote.objects.lock().retain(|_, _| !has_run);
        let entries = fixture.store.trash().list(bucket.record.id, "", None, 1).await.unwrap();
        let restored = fixture.store.restores().restore_entry(&bucket, &entries[0].name).await;
        assert_eq!((restored.is_err(), is_released(&fixture).await), (has_run, has_run));
    }
}

#[tokio::test]
async fn the_scrub_remembers_a_damaged_version_that_becomes_current_during_its_pass() {
    let (fixture, bucket, remote) = with_archived_object().await;
    let (bucket, store) = (set(&fixture, &bucket, Versioning::Enabled).await, &fixture.store);
    fixture.delete(&bucket, "key").await;
    remote.objects.lock().clear();
    let mut scrub = crate::recovery::archive_scrub::ArchiveScrub::default();
    for moves in [false, true] {
        scrub.begin(store, true, DAY);
        // The first step reads the current objects.
        scrub.advance(store, &Unthrottled).await.unwrap();
        if moves {
            let marker =
                store.objects().all_versions(bucket.record.id, "key").await.unwrap()[0].record.head.version;
            let allow = |_: Option<&crate::meta::records::Object>| Ok::<(), ()>(());
            let origin = &crate::store::ChangeOrigin::Server;
            store
                .objects()
                .delete_object_version(&bucket, &name("key"), marker, origin, allow)
                .await
                .unwrap();
        }
        while scrub.begin(store, false, DAY) {
            scrub.advance(store, &Unthrottled).await.unwrap();
        }
        assert!(scrub.problem().is_some(), "{moves}");
    }
}

#[tokio::test]
async fn a_start_without_the_archive_forgets_no_damage() {
    use crate::meta::transfer::encode;
    use crate::recovery::archive_scrub::ArchiveScrub;
    let (fixture, _, remote) = with_archived_object().await;
    remote.objects.lock().clear();
    let mut scrub = ArchiveScrub::default();
    scrub.begin(&fixture.store, true, DAY);
    scrub.advance(&fixture.store, &Unthrottled).await.unwrap();
    let unfinished = encode(&scrub);
    while scrub.begin(&fixture.store, false, DAY) {
        scrub.advance(&fixture.store, &Unthrottled).await.unwrap();
    }
    let without_archive = fixture.reopen();
    for saved in [unfinished, encode(&scrub)] {
        let mut resumed = ArchiveScrub::resume(&without_archive.store, &saved);
        assert!(resumed.begin(&without_archive.store, false, DAY));
        resumed.advance(&without_archive.store, &Unthrottled).await.unwrap_err();
        assert!(resumed.problem().unwrap().contains("archive: 1 "));
    }
}

#[tokio::test]
async fn an_archived_version_returns_under_another_key_with_files_of_its_own() {
    let (fixture, bucket, remote) = with_archived_object().await;
    let (trash, files) = (fixture.store.trash(), remote.objects.lock().len());
    fixture.delete(&bucket, "key").await;
    fixture.put(&bucket, "renamed", b"new").await;
    let entries = trash.list(bucket.record.id, "", None, 1).await.unwrap();
    let sender = crate::store::file_tasks::TaskSender::root();
    let (key, entry) = (name("renamed"), &entries[0].version);
    trash.put_back_as(&bucket, &key, (entry, None), &sender).await.unwrap_err();
    let retrieved = trash.retrieve_for(&bucket, &key, entry).await.unwrap();
    trash.put_back_as(&bucket, &key, (entry, retrieved), &sender).await.unwrap();
    settle(&fixture).await;
    assert_eq!((remote.objects.lock().len(), fixture.files().len()), (2 * files, 0));
    empty_trash(&fixture, &bucket).await;
    let archive = fixture.store.archive_queue();
    for (row, task) in archive.discards(None, 100).await.unwrap() {
        assert!(archive.discard(&row, &task, task.record.at).await.unwrap());
    }
    assert_eq!(remote.objects.lock().len(), files);
    assert!(fixture.get(&bucket, "renamed").await.unwrap() == body(1, LARGE));
}

#[tokio::test]
async fn a_batch_with_a_conflict_expires_entry_by_entry() {
    let (fixture, bucket, _) = with_archived_object().await;
    let (archived, trash) = (moment(&fixture).await, fixture.store.trash());
    fixture.put(&bucket, "other", b"content").await;
    for key in ["key", "other"] {
        fixture.delete(&bucket, key).await;
    }
    let due = trash.list(bucket.record.id, "", None, 100).await.unwrap();
    restore(&fixture, archived).await;
    trash.delete_entries(&due, None).await.unwrap_err();
    let mut deleted = Default::default();
    trash.expire_singly(&due, &mut deleted).await.unwrap();
    assert_eq!(deleted.entries, 2);
    assert!(!is_released(&fixture).await);
}

#[tokio::test]
#[expect(clippy::disallowed_methods, reason = "damage from outside")]
async fn a_damaged_part_on_the_volumes_does_not_stand_in_for_an_archived_one() {
    let (fixture, bucket, _) = with_archived_object().await;
    let (trash, sender) = (fixture.store.trash(), crate::store::file_tasks::TaskSender::root());
    fixture.delete(&bucket, "key").await;
    let entry = &trash.list(bucket.record.id, "", None, 1).await.unwrap()[0].version;
    let retrieved = trash.retrieve_for(&bucket, &name("first"), entry).await.unwrap();
    trash.put_back_as(&bucket, &name("first"), (entry, retrieved), &sender).await.unwrap();
    std::fs::write(&fixture.files()[0].1, "damage").unwrap();
    let refusal = trash.retrieve_for(&bucket, &name("second"), entry).await;
    assert!(matches!(refusal, Err(crate::store::UpdateError::Refused(_))));
}
