#![allow(clippy::unwrap_used, clippy::disallowed_methods, reason = "tests, which also damage files")]
//! Census, repair and recoding of blobs with shards.

use std::sync::Arc;

use super::JobControl;
use super::RebalanceJob;
use super::RecodeJob;
use super::RepairJob;
use super::fixture::steps_until_idle;
use super::fixture::until_idle;
use super::worker::Job as _;
use crate::base::VolumeClass;
use crate::base::VolumeLabel;
use crate::base::VolumeRole;
use crate::meta;
use crate::meta::Transaction;
use crate::store::ChangeOrigin;
use crate::store::RepairOutcome;
use crate::store::Unthrottled;
use crate::store::fixture::Fixture;
use crate::store::fixture::LONG;
use crate::store::fixture::body;
use crate::store::fixture::name;
use crate::store::fixture::with_one_blob;
use crate::sys::clock::SystemClock;

/// Runs census, repair and the recode queue until nothing changes.
async fn run_jobs(fixture: &Fixture) {
    for _ in 0..2 {
        let store = || Arc::clone(&fixture.store);
        until_idle(&mut RebalanceJob::new(store(), Arc::new(SystemClock))).await;
        until_idle(&mut RepairJob::new(store())).await;
        until_idle(&mut RecodeJob::new(store())).await;
    }
}

#[tokio::test]
async fn shards_are_found_without_their_location() {
    let (fixture, bucket) = with_one_blob(7).await;
    let (files, mut transaction) = (fixture.part_files(), Transaction::new());
    transaction.delete(meta::keys::location(files[0].1.blob));
    fixture.meta.commit(transaction).unwrap();
    assert!(fixture.get(&bucket, "key").await.unwrap() == body(1, LONG));
    run_jobs(&fixture).await;
    assert!(fixture.has_location(files[0].1.blob).await);
    assert_eq!(fixture.part_files(), files);
}

#[tokio::test]
async fn a_blob_that_was_written_without_two_volumes_is_widened_when_they_return() {
    let fixture = Fixture::new(6, 3).coded(2);
    let bucket = fixture.bucket("bucket").await;
    let paths = [4, 5].map(|number| fixture.volumes[number].root().to_owned());
    paths.iter().for_each(|path| std::fs::rename(path, path.with_extension("away")).unwrap());
    fixture.put(&bucket, "key", &body(1, LONG)).await;
    assert_eq!((fixture.widths(), fixture.repairs().len()), (vec![(2, 4)], 0));
    fixture.store.volumes().check_now().await.unwrap();
    paths.iter().for_each(|path| std::fs::rename(path.with_extension("away"), path).unwrap());
    fixture.store.volumes().check_now().await.unwrap();
    run_jobs(&fixture).await;
    assert_eq!(fixture.widths(), [(4, 6)]);
    assert!(fixture.get(&bucket, "key").await.unwrap() == body(1, LONG));
}

#[tokio::test]
async fn a_drain_moves_shards_or_makes_their_blob_narrower() {
    for (volumes, widths) in [(6, (3, 5)), (7, (4, 6))] {
        let fixture = Fixture::new(volumes, 3).coded(2);
        let bucket = fixture.bucket("bucket").await;
        fixture.put(&bucket, "key", &body(1, 1 << 20)).await;
        let drained = fixture.part_files().into_iter().map(|(number, ..)| number).max().unwrap();
        fixture.store.volumes().drain(fixture.volumes[drained].id(), false).await.unwrap();
        run_jobs(&fixture).await;
        assert_eq!(fixture.widths(), [widths]);
        fixture.store.volumes().remove(fixture.volumes[drained].id(), false).await.unwrap();
        let maintenance = fixture.store.maintenance();
        let protection = maintenance.protection(&maintenance.redundancy().await.unwrap()).await.unwrap();
        assert_eq!(protection.data_tolerance, Some(2), "a removed volume has not failed");
        assert!(fixture.get(&bucket, "key").await.unwrap() == body(1, 1 << 20));
    }
}

#[tokio::test]
async fn a_new_volume_gets_its_share_of_the_shards() {
    let fixture = Fixture::new(4, 3).coded(2);
    let bucket = fixture.bucket("bucket").await;
    let content = body(1, 512 << 10);
    for number in 0..20 {
        fixture.put(&bucket, &format!("k{number}"), &content).await;
    }
    let fixture = fixture.reopen_with(5).coded(2);
    run_jobs(&fixture).await;
    let files = fixture.part_files();
    assert_eq!((files.len(), files.iter().filter(|(number, ..)| *number == 4).count()), (80, 16));
    assert!(fixture.get(&bucket, "k7").await.unwrap() == content);
}

#[tokio::test]
async fn a_parity_changes_the_number_of_stored_copies_only_by_a_recoding() {
    for (parity, copies) in [(1, 2), (4, 5)] {
        let fixture = Fixture::new(6, 3);
        let bucket = fixture.bucket("bucket").await;
        fixture.put(&bucket, "old", &body(1, 99_000)).await;
        let (files, fixture) =
            (fixture.part_files(), Fixture { replicas: copies, ..fixture }.reopen().coded(parity));
        run_jobs(&fixture).await;
        assert_eq!(fixture.repair_as_suspect(files[0].1.blob).await, RepairOutcome::Healthy);
        assert_eq!(fixture.part_files(), files, "parity {parity}");
        let maintenance = fixture.store.maintenance();
        let protection = maintenance.protection(&maintenance.redundancy().await.unwrap()).await.unwrap();
        assert_eq!(protection.weaker_blobs, u64::from(copies > 3));

        assert!(maintenance.recode_blob(files[0].1.blob, &Unthrottled).await.unwrap());
        assert!(!maintenance.recode_blob(files[0].1.blob, &Unthrottled).await.unwrap());
        fixture.put(&bucket, "new", &body(2, 99_000)).await;
        assert_eq!(fixture.widths(), [(1, 2 * copies)]);
        fixture
            .part_files()
            .iter()
            .step_by(copies)
            .for_each(|(.., path)| std::fs::remove_file(path).unwrap());
        run_jobs(&fixture).await;
        assert_eq!(fixture.widths(), [(1, 2 * copies)], "lost copies are made again");
        assert!(fixture.get(&bucket, "old").await.unwrap() == body(1, 99_000));
    }
}

#[tokio::test]
async fn blobs_with_a_lower_parity_are_reported_before_the_first_census_ends() {
    // Shards are known from their locations at once. Copies on the ring are known when the census reaches them.
    for (fixture, scheme) in [(Fixture::new(6, 3).coded(2), "4+2"), (Fixture::new(6, 3), "copies")] {
        let bucket = fixture.bucket("bucket").await;
        fixture.put(&bucket, "key", &body(1, LONG)).await;
        let (blob, fixture) =
            (fixture.part_files()[0].1.blob, Fixture { replicas: 4, ..fixture }.reopen().coded(3));
        let mut job = RebalanceJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock));
        let control = JobControl::new(job.name(), 0, Arc::default(), Arc::new(SystemClock));
        for _ in (0..=blob.as_bytes()[0]).filter(|_| scheme == "copies") {
            job.step(&control).await.unwrap();
        }
        let maintenance = fixture.store.maintenance();
        let protection = maintenance.protection(&maintenance.redundancy().await.unwrap()).await.unwrap();
        assert_eq!((protection.data_tolerance, protection.weaker_blobs), (None, 1));
        assert_eq!(protection.blobs_by_scheme, [(scheme.to_owned(), 1)]);
    }
}

#[tokio::test]
async fn a_recoding_does_not_settle_for_a_narrower_code_if_a_volume_refuses_its_shard() {
    let fixture = Fixture::new(6, 3);
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "key", &body(1, LONG)).await;
    let (files, fixture) = (fixture.part_files(), fixture.reopen().coded(2));
    let (holder, name, path) = &files[0];
    let other = (0..6).find(|number| files.iter().all(|(holder, ..)| holder != number)).unwrap();
    let directory = path.parent().unwrap().strip_prefix(fixture.volumes[*holder].root()).unwrap();
    let directory = fixture.volumes[other].root().join(directory);
    std::fs::remove_dir(&directory).and_then(|()| std::fs::write(&directory, "")).unwrap();
    assert!(fixture.store.maintenance().recode_blob(name.blob, &Unthrottled).await.is_err());
    std::fs::remove_file(&directory).and_then(|()| std::fs::create_dir(&directory)).unwrap();
    // The threads of the other volumes delete their incomplete shards.
    while fixture.part_files().len() > files.len() {
        tokio::task::yield_now().await;
    }
    assert_eq!(fixture.part_files(), files);
    assert!(fixture.get(&bucket, "key").await.unwrap() == body(1, LONG));
}

#[tokio::test]
async fn a_recoding_of_all_blobs_passes_a_locked_one_to_the_queue() {
    let (fixture, _) = with_one_blob(6).await;
    let (blob, fixture) = (fixture.part_files()[0].1.blob, fixture.reopen());
    let mut job = RecodeJob::new(Arc::clone(&fixture.store));
    let control = JobControl::new(job.name(), 0, Arc::default(), Arc::new(SystemClock));
    job.resume(&[1]);
    let lock = fixture.lock_blob(blob);
    while !job.cursor().is_empty() {
        job.step(&control).await.unwrap();
    }
    assert_eq!(fixture.store.maintenance().recodes(None, 9).await.unwrap().len(), 1);
    drop(lock);
    steps_until_idle(&mut job, &control).await;
    assert_eq!(fixture.widths(), [(1, 3)]);
}

#[tokio::test]
async fn a_transition_moves_shards_to_the_other_class() {
    let fixture = Fixture::new(8, 3).coded(2);
    let hdd = VolumeLabel { role: VolumeRole::Data, class: Some(VolumeClass::Hdd) };
    let labels = fixture.volumes[4..].iter().map(|volume| (volume.id(), hdd)).collect();
    fixture.store.volumes().set_labels(labels).await.unwrap();
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "long", &body(1, LONG)).await;
    fixture.put(&bucket, "short", &body(2, 99_000)).await;
    let on_hdd = || fixture.part_files().iter().map(|(number, ..)| *number >= 4).collect::<Vec<_>>();
    assert_eq!(on_hdd(), [false; 7]);
    for key in ["long", "short"] {
        let mut object = fixture.object(&bucket, key).await.unwrap();
        object.record.head.storage_class = "STANDARD_IA".to_owned();
        assert!(
            fixture
                .store
                .objects()
                .update_object(&bucket, &name(key), &object, &ChangeOrigin::Server)
                .await
                .unwrap()
        );
    }
    run_jobs(&fixture).await;
    assert_eq!(on_hdd(), [true; 7]);
    assert!(fixture.get(&bucket, "long").await.unwrap() == body(1, LONG));
}
