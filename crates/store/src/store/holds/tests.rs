#![allow(clippy::unwrap_used, reason = "tests")]

use std::time::Duration;

use super::*;
use crate::base::Timestamp;
use crate::meta::records::ClockReading;
use crate::store::fixture::Fixture;
use crate::sys::timer::TestClock;

const HOUR: Duration = Duration::from_secs(3600);

/// Returns a store that starts this many hours after its last run.
async fn started_after(hours: i64) -> Fixture {
    let fixture = Fixture::new(1, 1);
    let last = Timestamp::from_secs(fixture.store.now().as_secs().saturating_add_signed(-hours * 3600));
    fixture.store.put_row(SystemRow::Clock.row(), &ClockReading(last)).await.unwrap();
    fixture.store.holds().watch_clock().await.unwrap();
    fixture
}

#[tokio::test]
async fn a_jump_in_either_direction_holds_only_the_jobs_that_expire_data() {
    for (hours, is_held) in [(1, false), (-1, false), (24, true), (-24, true)] {
        let fixture = started_after(hours).await;
        assert_eq!(fixture.store.holds().is_held("trash").await.unwrap(), is_held, "{hours}");
        assert_eq!(fixture.store.holds().doubts_clock().await.unwrap(), is_held, "{hours}");
        assert!(!fixture.store.holds().is_held("replication").await.unwrap());
    }
}

#[tokio::test]
async fn the_hold_after_a_month_survives_a_restart_and_ends_without_a_command() {
    let Some(clock) = TestClock::take() else { return };
    let fixture = started_after(30 * 24).await;
    assert!(fixture.store.holds().is_held("lifecycle").await.unwrap());
    let fixture = fixture.reopen();
    fixture.store.holds().watch_clock().await.unwrap();
    clock.advance(14 * HOUR);
    assert!(fixture.store.holds().is_held("lifecycle").await.unwrap());
    clock.advance(2 * HOUR);
    assert!(!fixture.store.holds().is_held("lifecycle").await.unwrap());
}

#[tokio::test]
async fn only_a_full_correction_of_the_clock_ends_its_hold() {
    for (ahead, is_held) in [(0, false), (9000, true)] {
        let fixture = Fixture::new(1, 1);
        let (holds, now) = (fixture.store.holds(), fixture.store.now());
        holds.note_jump(now, now.plus(10_000 * HOUR)).await.unwrap();
        holds.note_jump(now.plus(10_000 * HOUR), now.plus(ahead * HOUR)).await.unwrap();
        assert_eq!(holds.is_held("trash").await.unwrap(), is_held);
    }
}

#[tokio::test]
async fn a_resumed_job_is_not_held_again_for_the_same_cause() {
    let fixture = Fixture::new(1, 1);
    let (holds, cause) = (fixture.store.holds(), HoldCause::Outdated("standby".to_owned()));
    holds.place(cause.clone()).await.unwrap();
    holds.release("archive").await.unwrap();
    holds.place(cause).await.unwrap();
    assert!(!holds.is_held("archive").await.unwrap() && holds.is_held("replication").await.unwrap());
}

#[tokio::test]
async fn the_correction_of_a_slow_clock_is_held() {
    let fixture = Fixture::new(1, 1);
    let (holds, now, past) = (fixture.store.holds(), fixture.store.now(), Timestamp::from_secs(1));
    holds.note_jump(now, past).await.unwrap();
    holds.note_jump(past, now).await.unwrap();
    assert!(holds.is_held("trash").await.unwrap());
}

#[tokio::test]
async fn later_jumps_neither_shorten_nor_lengthen_a_hold() {
    let Some(clock) = TestClock::take() else { return };
    let fixture = Fixture::new(1, 1);
    let (holds, now, past) = (fixture.store.holds(), fixture.store.now(), Timestamp::from_secs(1));
    let future = now.plus(100 * HOUR);
    for (from, to) in [(now, past), (past, now), (now, future), (future, now)] {
        holds.note_jump(from, to).await.unwrap();
    }
    clock.advance(23 * HOUR);
    assert!(holds.is_held("trash").await.unwrap());
    clock.advance(2 * HOUR);
    assert!(!holds.is_held("trash").await.unwrap());
}

#[tokio::test]
async fn a_stop_neither_renews_a_hold_nor_hides_the_correction_of_a_fast_clock() {
    let before = |now: Timestamp, hours: u64| Timestamp::from_secs(now.as_secs() - hours * 3600);
    let fixture = Fixture::new(1, 1);
    let (holds, now) = (fixture.store.holds(), fixture.store.now());
    // An outage of four days, and then runs that are too short to record their time.
    for (from, to) in [(145, 49), (49, 25), (25, 1)] {
        holds.note_jump(before(now, from), before(now, to)).await.unwrap();
    }
    assert!(!holds.is_held("trash").await.unwrap());
    let (fast, later) = (before(now, 3).plus(2400 * HOUR), now.plus(2400 * HOUR));
    for (from, to) in [(before(now, 3), fast), (fast, later), (later, now)] {
        holds.note_jump(from, to).await.unwrap();
    }
    assert!(!holds.is_held("trash").await.unwrap());
}

#[tokio::test]
async fn a_released_hold_does_not_return_with_the_correction_of_a_fast_clock() {
    let fixture = started_after(400 * 24).await;
    let (holds, now) = (fixture.store.holds(), fixture.store.now());
    holds.check_clock().await.unwrap();
    for job in EXPIRING_JOBS {
        holds.release(job).await.unwrap();
    }
    holds.note_jump(now, now.plus(100 * HOUR)).await.unwrap();
    assert!(holds.is_held("trash").await.unwrap());
    holds.note_jump(now.plus(100 * HOUR), now).await.unwrap();
    assert!(!holds.is_held("trash").await.unwrap());
}

#[tokio::test]
async fn a_jump_that_two_servers_notice_has_one_length() {
    let Some(clock) = TestClock::take() else { return };
    let fixture = Fixture::new(1, 1);
    for _ in 0..2 {
        fixture.store.holds().note_jump(Timestamp::from_secs(1), fixture.store.now()).await.unwrap();
    }
    clock.advance(25 * HOUR);
    assert!(!fixture.store.holds().is_held("trash").await.unwrap());
}

#[tokio::test]
async fn a_server_that_learns_of_a_later_state_tells_sync_clients_once() {
    let fixture = Fixture::new(1, 1);
    let mut fingerprints = Vec::new();
    for _ in 0..3 {
        fingerprints.push(fixture.store.folders().restore_fingerprint("user", &[], true).await.unwrap());
        fixture.store.holds().place(HoldCause::Outdated("standby".to_owned())).await.unwrap();
    }
    assert!(fingerprints[0] != fingerprints[1] && fingerprints[1] == fingerprints[2], "{fingerprints:?}");
}
