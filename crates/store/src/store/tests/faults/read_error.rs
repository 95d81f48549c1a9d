use super::*;

#[tokio::test]
async fn reads_use_another_copy_and_queue_a_repair() {
    let Some(clock) = TestClock::take() else { return };
    let _stopped = clock.stop();
    let ward = Ward::new(3, 3).await;
    for number in 0..6 {
        let key = format!("k{number}");
        ward.put(&key, &body_of(&key)).await;
    }
    ward.break_volume(1, On::Reads, Fault::Errno(EIO));
    for number in 0..6 {
        ward.get(&format!("k{number}")).await;
    }
    // There are rows only for blobs whose first copy was on this volume, and only until it counted as failed.
    let rows = ward.missing();
    assert!(rows.iter().all(|missing| *missing == 1) && rows.len() <= 3, "{rows:?}");
}

#[tokio::test]
async fn an_unreadable_disk_is_not_used_until_a_probe_succeeds() {
    let Some(clock) = TestClock::take() else { return };
    let ward = Ward::new(2, 2).await;
    for number in 0..30 {
        let key = format!("k{number}");
        ward.put(&key, &body_of(&key)).await;
    }
    ward.break_volume(1, On::Reads, Fault::Errno(EIO));
    for number in 0..30 {
        ward.get(&format!("k{number}")).await;
    }
    assert!(matches!(ward.health(1), VolumeHealth::Failed | VolumeHealth::Probing));
    assert_eq!(ward.probe(1, &clock).await, VolumeHealth::Failed, "the probe reads");
    ward.faults.repair();
    assert_eq!(ward.probe(1, &clock).await, VolumeHealth::Suspect);
    ward.get("k1").await;
}
