use futures_util::future::join_all;

use super::*;
use crate::sys::timer;

#[tokio::test]
async fn a_hung_volume_delays_only_the_first_requests() {
    let Some(clock) = TestClock::take() else { return };
    for on in [On::Everything, On::Creates, On::Writes, On::Syncs] {
        let (_stopped, ward) = (clock.stop(), Ward::new(3, 3).await);
        // A hung volume is overtaken soon only by one that is known to be fast.
        while (0..3).any(|number| ward.slot(number).latencies().reads().is_zero()) {
            ward.put("old", &body_of("old")).await;
            ward.get("old").await;
        }
        ward.break_volume(1, on, Fault::Hang);
        for key in ["a", "b", "c"] {
            select(pin!(ward.put(key, &body_of(key))), pin!(clock.pass(MAX_WAIT))).await;
            ward.get_past(1, key, &clock).await;
            // After the longest time that a call may take, the volume would have failed at once.
            assert!(key != "a" || ward.health(1) == VolumeHealth::Suspect, "{on:?}");
        }
        assert!(!matches!(ward.health(1), VolumeHealth::Healthy | VolumeHealth::Suspect), "{on:?}");
        for key in ["d", "e", "f"] {
            ward.put(key, &body_of(key)).await;
            ward.get_past(1, key, &clock).await;
            ward.get_past(1, "old", &clock).await;
        }
        assert_eq!(ward.missing(), [1; 6], "{on:?}");
        ward.faults.repair();
        assert_eq!(ward.probe(1, &clock).await, VolumeHealth::Suspect);
        ward.put("g", &body_of("g")).await;
        assert_eq!(ward.missing().len(), 6, "it takes copies again");
    }
}

/// Concurrent uploads wait for the hung volume at the same time, so they share one delay.
#[tokio::test]
async fn uploads_on_a_hung_volume_share_one_delay_and_return_their_buffers() {
    let ward = Ward::new(3, 3).await;
    ward.break_volume(1, On::Writes, Fault::Hang);
    let size = 3 * BUFFER_BYTES;
    let uploads = (0..40).map(|number| {
        let ward = &ward;
        async move {
            let body = body(number, size);
            ward.stage(&body).await
        }
    });
    let staged = join_all(uploads).await;
    // Three buffers for each do not fit. An upload that waits for a buffer continues when others have dropped their copies
    // on the hung volume, and fails when that takes ten seconds.
    assert!(staged.iter().all(Result::is_ok));
    drop(staged);
    let free = ward.fixture.store.transfers.upload_buffers.free();
    assert_eq!(free, (64 << 20) / BUFFER_BYTES, "although threads still hang in their writes");
}

#[tokio::test]
async fn another_volume_takes_the_copy_of_a_hung_one() {
    let ward = Ward::new(3, 2).await;
    ward.break_volume(1, On::Creates, Fault::Hang);
    // Blobs are placed at random, so a third of the writes do not meet the hung volume.
    for key in (0..40).map(|number| format!("k{number}")) {
        let is_first = ward.hits() == 0;
        ward.put(&key, &body_of(&key)).await;
        assert!(ward.missing().is_empty());
        if ward.health(1) == VolumeHealth::ReadOnly {
            // After the longest time that a call may take, the volume would have failed at once.
            assert!(!is_first);
            return;
        }
    }
    panic!("the hung volume is {:?}", ward.health(1));
}

#[tokio::test]
async fn writes_fail_soon_if_the_quorum_needs_a_hung_volume() {
    let Some(clock) = TestClock::take() else { return };
    let ward = Ward::new(2, 2).await;
    ward.break_volume(1, On::Everything, Fault::Hang);
    let uploads = (0..4).map(|_| ward.stage(b"x".repeat(LARGE).leak()));
    let staged = timer::timeout(MAX_WAIT, join_all(uploads)).await.unwrap();
    assert!(staged.iter().all(|staged| matches!(staged, Err(StageError::Store(Error::Unavailable { .. })))));
    // The volume has failed: the next upload is refused without a call that may hang.
    let _stopped = clock.stop();
    for _ in 0..3 {
        assert!(ward.stage(&body_of("late")).await.is_err());
    }
}
