#![allow(clippy::unwrap_used, reason = "tests")]

use futures_util::future::try_join_all;

use super::*;
use crate::sys::timer;

#[test]
fn only_a_few_requests_pass_without_the_queue() {
    let queue = RequestQueue::new();
    let mut turns = Vec::from_iter((0..1000).filter_map(|_| queue.try_enter()));
    assert_eq!(turns.len(), UNQUEUED_MAX);
    turns.pop();
    assert!(queue.try_enter().is_some());
}

#[tokio::test(start_paused = true)]
async fn a_busy_caller_delays_only_itself_and_a_slow_request_loses_its_turn() {
    let (queue, begun) = (RequestQueue::new(), timer::now());
    let mut slow = try_join_all((0..QUEUED.share).map(|_| queue.enter("ann".to_owned()))).await.unwrap();
    let _other = queue.enter("bob".to_owned()).await.unwrap();
    slow.pop();
    slow.push(queue.enter("ann".to_owned()).await.unwrap());
    assert_eq!(timer::since(begun), Duration::ZERO);
    let _next = queue.enter("ann".to_owned()).await.unwrap();
    assert_eq!(timer::since(begun), TURN_MAX);
}
