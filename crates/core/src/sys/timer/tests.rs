#![allow(clippy::unwrap_used, reason = "tests")]

use std::future::pending;
use std::pin::pin;

use futures_util::FutureExt as _;

use super::*;
use crate::sys::clock::Clock as _;
use crate::sys::clock::SystemClock;

const DAY: Duration = Duration::from_secs(86_400);

#[tokio::test]
async fn the_test_clock_moves_both_times_and_ends_sleeps_and_timeouts() {
    let Some(clock) = TestClock::take() else { return };
    let (begun, date) = (now(), SystemClock.now());
    let (mut short, mut long) = (pin!(sleep(DAY)), pin!(sleep(DAY * 3)));
    let limited = tokio::spawn(timeout(DAY * 2, pending::<()>()));
    tokio::task::yield_now().await;
    assert_eq!(short.as_mut().now_or_never(), None);

    clock.advance(DAY * 2);
    assert!(since(begun) >= DAY * 2 && SystemClock.now().since(date) > DAY);
    short.await;
    assert_eq!(limited.await.unwrap(), Err(TimedOut));
    assert_eq!(long.as_mut().now_or_never(), None);
    assert_eq!(sleep(DAY).now_or_never(), None, "a new sleep begins at the moved time");
}

#[test]
fn the_test_clock_ends_the_wait_of_a_thread() {
    let Some(clock) = TestClock::take() else { return };
    let ((sender, channel), deadline) = (crossbeam_channel::unbounded(), now() + DAY);
    sender.send(1).unwrap();
    let waiting =
        std::thread::spawn(move || [receive_by(&channel, deadline), receive_by(&channel, deadline)]);
    clock.advance(DAY);
    assert_eq!(waiting.join().unwrap(), [Ok(1), Err(RecvTimeoutError::Timeout)]);
}

#[tokio::test]
async fn only_a_move_ends_a_sleep_on_a_stopped_clock() {
    let Some(clock) = TestClock::take() else { return };
    let (stopped, short) = (clock.stop(), Duration::from_millis(10));
    let (begun, mut first, mut second) = (now(), pin!(sleep(short)), pin!(sleep(short * 2)));
    block_for(short * 3);
    assert_eq!((since(begun), first.as_mut().now_or_never()), (Duration::ZERO, None));
    clock.pass(short).await;
    assert_eq!((since(begun), first.now_or_never(), second.as_mut().now_or_never()), (short, Some(()), None));
    drop(stopped);
    second.await;
}

#[tokio::test]
async fn work_that_never_waits_still_times_out() {
    let busy = async {
        loop {
            tokio::task::consume_budget().await;
        }
    };
    assert_eq!(timeout(Duration::from_millis(1), busy).await, Err::<(), _>(TimedOut));
    assert_eq!(timeout(Duration::MAX, async { 7 }).await, Ok(7));
}
