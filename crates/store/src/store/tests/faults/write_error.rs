use super::*;

#[tokio::test]
async fn a_failed_copy_is_dropped_and_queued_for_repair() {
    let Some(clock) = TestClock::take() else { return };
    let _stopped = clock.stop();
    for on in [On::Creates, On::Writes, On::Syncs] {
        let ward = Ward::new(3, 3).await;
        ward.break_volume(1, on, Fault::Errno(EIO));
        for (number, key) in ["a", "b", "c", "d"].into_iter().enumerate() {
            ward.put(key, &body_of(key)).await;
            assert_eq!(ward.missing(), vec![1; number + 1], "{on:?}");
            ward.get(key).await;
        }
        assert!(matches!(ward.health(1), VolumeHealth::ReadOnly), "{on:?}");
        ward.faults.repair();
        assert_eq!(ward.probe(1, &clock).await, VolumeHealth::Suspect);
        ward.put("e", &body_of("e")).await;
        assert_eq!(ward.health(1), VolumeHealth::Healthy);
        assert_eq!(ward.missing().len(), 4);
    }
}

#[tokio::test]
async fn a_write_below_the_quorum_fails_and_is_invisible() {
    let ward = Ward::new(3, 3).await;
    ward.break_volume(1, On::Writes, Fault::Errno(EIO));
    ward.break_volume(2, On::Writes, Fault::Errno(EIO));
    let staged = ward.stage(&body_of("key")).await;
    assert!(matches!(staged.err(), Some(StageError::Store(Error::Unavailable { .. }))));
    assert!(ward.fixture.object(&ward.bucket, "key").await.is_none());
}
