#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

fn entry(status: u16) -> TracedRequest {
    TracedRequest { status, path: "p".repeat(1000), ..TracedRequest::default() }
}

#[actix_rt::test]
async fn a_slow_follower_learns_how_many_entries_it_has_missed() {
    let trace = Arc::new(LiveTrace::default());
    let all = trace.follow(Box::new(|_| true)).unwrap();
    let errors = trace.follow(Box::new(|entry| entry.status >= 400)).unwrap();
    (0..5000).for_each(|_| trace.publish(entry(200)));
    trace.publish(entry(404));
    let batch = all.next().await;
    assert_eq!(batch.entries.len(), QUEUE_BYTES / entry(200).bytes());
    assert_eq!(batch.entries.len() as u64 + batch.dropped, 5001);
    // Entries that a follower does not want take no room in its queue.
    let batch = errors.next().await;
    assert_eq!((batch.entries.len(), batch.dropped), (1, 0));
    trace.publish(entry(200));
    let batch = all.next().await;
    assert_eq!((batch.entries.len(), batch.dropped), (1, 0));
}

#[test]
fn followers_are_limited_and_the_last_one_ends_the_trace() {
    let trace = Arc::new(LiveTrace::default());
    assert!(!trace.is_followed());
    let mut followers: Vec<_> =
        (0..FOLLOWERS_MAX).map(|_| trace.follow(Box::new(|_| true)).unwrap()).collect();
    assert!(trace.follow(Box::new(|_| true)).is_err());
    followers.truncate(1);
    assert!(trace.is_followed() && trace.follow(Box::new(|_| true)).is_ok());
    followers.clear();
    assert!(!trace.is_followed());
}
