use super::*;

#[tokio::test]
async fn a_read_only_volume_serves_reads_and_gets_no_writes() {
    let Some(clock) = TestClock::take() else { return };
    let ward = Ward::new(3, 3).await;
    ward.put("old", &body_of("old")).await;
    ward.break_volume(1, On::Changes, Fault::Errno(EROFS));
    ward.put("new", &body_of("new")).await;
    assert_eq!(ward.missing(), [1]);
    assert_eq!(ward.health(1), VolumeHealth::ReadOnly, "at once");
    ward.put("newer", &body_of("newer")).await;
    assert_eq!(ward.missing(), [1, 1]);
    // From here on, only the read-only volume has valid copies.
    for (number, path) in ward.fixture.files() {
        if number != 1 && path.file_name() == ward.fixture.files_of(1)[0].file_name() {
            change(&path, Vec::clear);
        }
    }
    ward.get("old").await;
    ward.faults.repair();
    assert_eq!(ward.probe(1, &clock).await, VolumeHealth::Suspect);
    ward.put("again", &body_of("again")).await;
    assert_eq!(ward.health(1), VolumeHealth::Healthy);
}

#[tokio::test]
async fn a_replaced_read_only_volume_is_still_a_source_for_repairs() {
    let ward = Ward::new(3, 3).await;
    ward.put("old", &body_of("old")).await;
    ward.break_volume(1, On::Changes, Fault::Errno(EROFS));
    ward.put("new", &body_of("new")).await;
    assert_eq!(ward.health(1), VolumeHealth::ReadOnly);
    // From here on, only the read-only volume has a valid copy.
    let old = ward.fixture.files_of(1)[0].file_name().unwrap().to_owned();
    for (number, path) in ward.fixture.files() {
        if number != 1 && path.file_name() == Some(&old) {
            change(&path, Vec::clear);
        }
    }
    let (store, id) = (&ward.fixture.store, ward.fixture.volumes[1].id());
    let fresh = store.volumes().replace(id, &ward.fixture.directory.path().join("fresh")).await.unwrap();
    let blob: BlobId = old.to_str().unwrap().parse().unwrap();
    let restored = store.maintenance().repair_blob(blob, &Unthrottled).await.unwrap();
    assert_eq!((restored.outcome, restored.copies), (RepairOutcome::Healthy, 3));
    assert!(store.volumes().list().iter().any(|volume| volume.id == fresh));
    // Its copies are no longer needed, because other volumes have them.
    store.volumes().remove(id, true).await.unwrap();
    ward.get("old").await;
}
