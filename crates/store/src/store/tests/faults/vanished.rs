use super::*;

#[expect(clippy::disallowed_methods, reason = "damage from outside")]
fn rename(from: &Path, to: &Path) {
    std::fs::rename(from, to).unwrap();
}

fn make_directory(path: &Path) {
    std::fs::create_dir(path).unwrap();
}

#[tokio::test]
async fn nothing_is_written_to_the_mount_point_of_a_vanished_volume() {
    let Some(clock) = TestClock::take() else { return };
    let _stopped = clock.stop();
    let ward = Ward::new(3, 3).await;
    ward.put("old", &body_of("old")).await;
    let root = ward.fixture.volumes[1].root().to_owned();
    let away = root.with_extension("away");
    rename(&root, &away);
    make_directory(&root);
    for (number, key) in ["a", "b", "c", "d"].into_iter().enumerate() {
        ward.put(key, &body_of(key)).await;
        ward.get(key).await;
        ward.get("old").await;
        assert!(ward.missing().len() > number);
    }
    assert!(!matches!(ward.health(1), VolumeHealth::Healthy));
    assert_ne!(ward.probe(1, &clock).await, VolumeHealth::Healthy);
    assert_eq!(std::fs::read_dir(&root).unwrap().count(), 0, "nothing was written where no volume is");
    std::fs::remove_dir(&root).unwrap();
    rename(&away, &root);
    // If the periodic check has found the volume absent by now, it takes another check to attach it again.
    ward.fixture.store.volumes().check_now().await.unwrap();
    assert!(ward.probe(1, &clock).await.is_usable());
    let rows = ward.missing().len();
    ward.put("e", &body_of("e")).await;
    assert_eq!(ward.missing().len(), rows, "it takes copies again");
}
