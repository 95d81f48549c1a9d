#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::sys::timer;

const SECOND: Duration = Duration::from_secs(1);

const TEN: Rate = Rate { tokens: 10, per: SECOND };

/// Returns how many of a hundred tokens can be taken at once.
fn taken(bucket: &TokenBucket, rate: Rate, now: Instant) -> usize {
    (0..100).take_while(|_| bucket.take(rate, now).is_ok()).count()
}

#[test]
fn a_token_bucket_limits_bursts_and_rate() {
    let start = timer::now();
    let bucket = TokenBucket::new(start);
    assert_eq!(taken(&bucket, TEN, start), 10);
    assert_eq!(bucket.take(TEN, start), Err(SECOND / 10));
    assert_eq!(bucket.take(TEN, start + SECOND / 20), Err(SECOND / 20));
    assert_eq!(taken(&bucket, TEN, start + SECOND / 10), 1);
    assert_eq!(taken(&bucket, TEN, start + SECOND), 9, "refusals take nothing");
    assert_eq!(taken(&bucket, TEN, start + 100 * SECOND), 10, "it holds no more than it holds");
}

#[test]
fn rates_that_do_not_divide_a_second_give_all_tokens() {
    let start = timer::now();
    for tokens in [1, 3, 7, 97] {
        let rate = Rate { tokens, per: SECOND };
        let bucket = TokenBucket::new(start);
        assert_eq!(taken(&bucket, rate, start), tokens as usize);
        assert!(bucket.take(rate, start).unwrap_err() <= SECOND);
    }
}

#[test]
fn tokens_can_be_charged_into_debt() {
    let start = timer::now();
    let bucket = TokenBucket::new(start);
    bucket.charge(10, TEN, start);
    assert_eq!(bucket.check(TEN, start), Ok(()), "empty is not in debt");
    bucket.charge(50, TEN, start);
    assert_eq!(bucket.check(TEN, start), Err(5 * SECOND));
    assert_eq!(bucket.check(TEN, start + 4 * SECOND), Err(SECOND));
    assert_eq!(bucket.check(TEN, start + 5 * SECOND), Ok(()));
}

#[test]
fn the_largest_charge_does_not_overflow() {
    let start = timer::now();
    let bucket = TokenBucket::new(start);
    for _ in 0..3 {
        bucket.charge(u64::MAX, Rate { tokens: 1, per: 60 * SECOND }, start);
    }
    assert!(bucket.check(TEN, start).is_err());
}
