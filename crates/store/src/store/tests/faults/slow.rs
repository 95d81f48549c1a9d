//! Slow volumes. A volume that hangs cannot have answered, so a request that ends meanwhile did not wait for it, even on a
//! busy machine.

use std::time::Instant;

use futures_util::future::join;

use super::*;
use crate::sys::timer;

/// The longest time that a request waits for a volume that it can do without (`LAG_MAX` in `store::volumes::local`).
const LAG: Duration = Duration::from_secs(1);

/// The shortest time between two trials of a suspended volume, in tests (`TRIAL_INTERVAL_MIN` in `store::volumes::local`).
const REST: Duration = Duration::from_millis(200);

/// The trials in a row that end a suspension (`TRIALS` in `local::lag`).
const TRIALS: usize = 8;

impl Ward {
    fn copies_dropped(&self) -> u64 {
        self.fixture.store.local_volumes.metrics().copies_dropped.get()
    }
}

/// Returns the maximum number of trials of a suspended volume in this time.
fn tries_max(since: Instant) -> usize {
    1 + (timer::since(since).as_millis() / REST.as_millis()) as usize
}

#[tokio::test]
async fn a_slow_read_is_overtaken_by_another_copy() {
    let ward = Ward::new(2, 2).await;
    ward.put("key", &body_of("key")).await;
    ward.break_volume(ward.first_volume(), On::Reads, Fault::Hang);
    ward.get("key").await;
    assert!(ward.hedged() > 0);
    assert!(ward.missing().is_empty(), "a slow copy is not a bad copy");
}

#[tokio::test]
async fn a_volume_that_was_overtaken_and_answers_in_time_is_healthy() {
    let Some(clock) = TestClock::take() else { return };
    let _stopped = clock.stop();
    let ward = Ward::new(2, 2).await;
    ward.put("key", &body_of("key")).await;
    let (first, runtime) = (ward.first_volume(), tokio::runtime::Handle::current().metrics());
    let tasks = runtime.num_alive_tasks();
    ward.break_volume(first, On::Reads, Fault::Hang);
    ward.get_past(first, "key", &clock).await;
    assert!(ward.hedged() > 0);
    ward.faults.repair();
    // A task waits for the read that was overtaken, and judges it.
    clock.wait_until(|| runtime.num_alive_tasks() <= tasks).await;
    clock.pass(LAG + LAG / 4).await;
    assert_eq!(ward.health(first), VolumeHealth::Healthy);
}

#[tokio::test]
async fn a_slow_read_ahead_is_overtaken_as_well() {
    let ward = Ward::new(2, 2).await;
    ward.put("key", &body_of("key")).await;
    let object = ward.fixture.object(&ward.bucket, "key").await.unwrap();
    let mut reader = ward.fixture.store.blobs().open(&object, 0..LARGE as u64).await.ok().unwrap();
    let mut read = std::future::poll_fn(|cx| reader.poll_next(cx)).await.unwrap().unwrap().to_vec();
    // The second chunk is being read ahead or has been read; the third is read ahead when the second is handed out.
    ward.break_volume(ward.first_volume(), On::Reads, Fault::Hang);
    read.extend(drain(&mut reader).await.unwrap());
    assert!(read == body_of("key"));
    assert!(ward.hedged() > 0);
}

#[tokio::test]
async fn a_volume_whose_reads_hang_is_not_read_any_more() {
    // With memory for them, blocks would not be read from the volume a second time.
    let ward = Ward::with(2, Settings { hot_memory_bytes: 0, ..settings(2) }).await;
    let keys: Vec<_> = (0..12).map(|number| format!("k{number}")).collect();
    for key in &keys {
        ward.put(key, &body_of(key)).await;
    }
    let first = ward.first_volume();
    ward.break_volume(first, On::Reads, Fault::Hang);
    let begun = timer::now();
    while matches!(ward.health(first), VolumeHealth::Healthy | VolumeHealth::Suspect) {
        assert!(timer::since(begun) < MAX_WAIT);
        for key in &keys {
            ward.get(key).await;
        }
    }
    let hedged = ward.hedged();
    for key in &keys {
        ward.get(key).await;
    }
    assert_eq!(ward.hedged(), hedged);
}

#[tokio::test]
async fn a_slow_sync_is_waited_for() {
    let Some(clock) = TestClock::take() else { return };
    let _stopped = clock.stop();
    let ward = Ward::new(3, 3).await;
    ward.break_volume(1, On::Syncs, Fault::Hang);
    let delay = async {
        clock.wait_until(|| ward.hits() > 0).await;
        clock.pass(LAG * 2 / 5).await;
        ward.faults.repair();
    };
    join(ward.put("key", &body_of("key")), delay).await;
    assert!(ward.missing().is_empty());
}

#[tokio::test]
async fn a_sync_that_hangs_is_not_waited_for() {
    let ward = Ward::new(3, 3).await;
    ward.break_volume(1, On::Syncs, Fault::Hang);
    ward.put("key", &body_of("key")).await;
    assert_eq!(ward.missing(), [1]);
    // After the longest time that a call may take, the volume would have failed at once.
    assert_eq!(ward.health(1), VolumeHealth::Suspect);
}

#[tokio::test]
async fn a_slow_volume_without_others_is_waited_for() {
    let ward = Ward::new(1, 1).await;
    ward.break_volume(0, On::Changes, Fault::Slow(LAG + LAG / 5));
    for key in ["a", "b", "c", "d"] {
        ward.put(key, &body_of(key)).await;
    }
    assert_eq!(ward.health(0), VolumeHealth::Healthy, "there is no other volume to compare it with");
}

#[tokio::test]
async fn a_volume_whose_syncs_are_always_late_rests() {
    let ward = Ward::new(3, 3).await;
    // Twice for each write, and together still in time for the volume not to have failed.
    ward.break_volume(1, On::Syncs, Fault::Slow(LAG * 2 / 5));
    let begun = timer::now();
    while !ward.slot(1).is_suspended() {
        assert!(timer::since(begun) < MAX_WAIT);
        ward.put("key", &body_of("key")).await;
    }
}

#[tokio::test]
async fn writes_do_not_wait_for_a_resting_volume() {
    let ward = Ward::new(3, 3).await;
    ward.slot(1).suspend();
    let begun = timer::now();
    ward.break_volume(1, On::Syncs, Fault::Hang);
    for number in 0..40 {
        ward.put(&format!("k{number}"), &body_of("k")).await;
    }
    let (tries, tries_max) = (ward.hits(), tries_max(begun));
    assert!(tries <= tries_max, "{tries} of 40 writes used the volume, {tries_max} may try it");
    assert_eq!(ward.missing(), [1; 40], "each write without the third copy leaves a repair row");
}

#[tokio::test]
async fn reads_ask_a_resting_volume_last() {
    let Some(clock) = TestClock::take() else { return };
    let _stopped = clock.stop();
    let ward = Ward::with(3, Settings { hot_memory_bytes: 0, ..settings(3) }).await;
    let keys: Vec<_> = (0..24).map(|number| format!("k{number}")).collect();
    for key in &keys {
        ward.put(key, &body_of(key)).await;
    }
    ward.slot(1).suspend();
    ward.break_volume(1, On::Reads, Fault::Slow(LAG * 2 / 5));
    for key in &keys {
        ward.get(key).await;
    }
    assert_eq!(ward.hits(), 0);
}

#[tokio::test]
async fn a_resting_volume_that_keeps_pace_gets_copies_again() {
    let Some(clock) = TestClock::take() else { return };
    let _stopped = clock.stop();
    let ward = Ward::new(3, 3).await;
    ward.slot(1).suspend();
    assert_eq!(ward.health(1), VolumeHealth::Suspect);
    clock.advance(REST);
    for _ in 0..TRIALS {
        assert!(ward.slot(1).is_suspended());
        ward.put("key", &body_of("key")).await;
    }
    assert!(!ward.slot(1).is_suspended());
    ward.put("key", &body_of("key")).await;
    assert!(ward.missing().is_empty());
}

#[tokio::test]
async fn a_resting_volume_is_used_when_the_quorum_needs_it() {
    let ward = Ward::new(3, 3).await;
    ward.slot(1).suspend();
    ward.break_volume(2, On::Everything, Fault::Errno(EIO));
    for key in ["a", "b", "c", "d", "e", "f"] {
        ward.put(key, &body_of(key)).await;
        ward.get(key).await;
    }
}

#[tokio::test]
async fn a_spare_volume_takes_the_copies_of_a_resting_one() {
    let ward = Ward::new(4, 3).await;
    ward.slot(1).suspend();
    let begun = timer::now();
    ward.break_volume(1, On::Syncs, Fault::Hang);
    for number in 0..20 {
        ward.put(&format!("k{number}"), &body_of("k")).await;
    }
    let (tries, tries_max) = (ward.hits(), tries_max(begun));
    assert!(tries <= tries_max, "{tries} of 20 writes used the volume, {tries_max} may try it");
    let (missing, dropped) = (ward.missing().len(), ward.copies_dropped());
    assert!(missing as u64 <= dropped, "{missing} copies are missing, only {dropped} were tried in vain");
}
