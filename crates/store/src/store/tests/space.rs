use super::*;

#[tokio::test]
async fn blobs_of_running_reads_are_not_reclaimed() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "key", &body(1, LARGE)).await;
    let object = fixture.object(&bucket, "key").await.unwrap();
    let range = 0..LARGE as u64;
    let mut reader = fixture.store.blobs().open(&object, range.clone()).await.ok().unwrap();
    fixture.delete(&bucket, "key").await;
    assert_eq!(fixture.reclaim_all().await, 0);
    assert!(drain(&mut reader).await.unwrap() == body(1, LARGE));
    drop(reader);
    assert_eq!(fixture.reclaim_all().await, 1);
    assert!(fixture.files().is_empty());
    let late = fixture.store.blobs().open(&object, range).await;
    assert!(matches!(late.err(), Some(OpenError::Changed)));
}

/// A replica can return a commit that no majority has yet. If that commit is lost, the object exists again.
#[tokio::test]
async fn blobs_of_unacknowledged_deletes_are_not_reclaimed() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "key", &body(1, LARGE)).await;
    fixture.delete(&bucket, "key").await;
    let (key, mut row) = fixture.store.maintenance().reclaim_queue(None, 10).await.unwrap().remove(0);
    let revision = std::mem::replace(&mut row.revision, fixture.meta.newest_commit() + 1);
    assert!(!fixture.store.maintenance().reclaim(&key, &row).await.unwrap());
    assert_eq!(fixture.files().len(), 1);
    row.revision = revision;
    assert!(fixture.store.maintenance().reclaim(&key, &row).await.unwrap());
    assert!(fixture.files().is_empty());
}

#[tokio::test]
async fn the_sweep_deletes_only_old_orphans() {
    let fixture = Fixture::new(2, 2);
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "named", &body(1, LARGE)).await;
    fixture.put(&bucket, "deleted", &body(2, LARGE)).await;
    fixture.delete(&bucket, "deleted").await;
    let id = fixture.begin(&bucket, "upload").await;
    fixture.part(&bucket, "upload", &id, 1, &body(3, LARGE)).await;
    let staged = fixture.stage(&body(4, LARGE)).await;
    let (number, named) = fixture.files().first().unwrap().clone();
    let orphan = crate::base::BlobId::from_bytes([7; 16]);
    let path = fixture.volumes[number].root().join("blobs/07").join(orphan.to_string());
    std::fs::copy(named, &path).unwrap();
    let volume = fixture.store.volumes().ids()[number];
    let young =
        fixture.store.maintenance().sweep_volume(volume, None, 100, Timestamp::from_secs(1)).await.unwrap();
    assert_eq!(young.1, 0, "it has just been written");
    let lock = fixture.lock_blob(orphan);
    assert_eq!(fixture.sweep_all().await, 0, "a job may be writing it");
    drop(lock);
    assert_eq!(fixture.sweep_all().await, 1);
    assert!(!path.exists());
    let done = fixture
        .store
        .objects()
        .put_object(&bucket, &name("late"), NewObject::default(), staged, always)
        .await;
    done.unwrap();
    assert!(fixture.get(&bucket, "late").await.unwrap() == body(4, LARGE));
    assert!(fixture.get(&bucket, "named").await.unwrap() == body(1, LARGE));
    assert!(matches!(fixture.complete(&bucket, "upload", &id).await, CompleteOutcome::Done(_)));
    assert!(fixture.get(&bucket, "upload").await.unwrap() == body(3, LARGE));
}

#[tokio::test]
async fn new_metadata_with_existing_blobs_is_refused() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "key", &body(1, LARGE)).await;
    let Fixture { store, volumes, meta, directory, .. } = fixture;
    drop((store, meta));
    std::fs::remove_dir_all(directory.path().join("disk0/meta")).unwrap();
    let options = meta::Options {
        durability: Durability::Relaxed,
        cache_bytes: 1 << 20,
        write_buffer_bytes: 1 << 20,
        voters: 1,
        open_files: None,
    };
    let metrics = Arc::new(Metrics::new().unwrap());
    let path = directory.path().join("disk0/meta");
    let meta = Arc::new(
        MetadataStore::open(&[meta::ReplicaPlace::new("0", path)], &options, metrics.clone(), &SystemClock)
            .unwrap(),
    );
    let machine = Machine { clock: Arc::new(SystemClock), entropy: Arc::new(seeded()), metrics };
    let refused = Store::on_volumes(meta, volumes, machine, settings(1)).err().unwrap();
    assert!(refused.to_string().contains("was the metadata lost?"), "{refused}");
}
