use std::collections::BTreeSet;

use super::*;

const BACKOFF: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(5));

#[test]
fn delays_double_up_to_the_maximum() {
    let mut backoff = BACKOFF;
    for bound in [1, 2, 4, 5, 5].map(Duration::from_secs) {
        let delay = backoff.next_delay();
        assert!((bound / 2..=bound).contains(&delay), "{delay:?} for {bound:?}");
    }
}

#[test]
fn clients_that_fail_together_wait_for_different_times() {
    let delays: BTreeSet<Duration> = [BACKOFF; 100].iter_mut().map(Backoff::next_delay).collect();
    assert!(delays.len() > 20, "{delays:?}");
}
