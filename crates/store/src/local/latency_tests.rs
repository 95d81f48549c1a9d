use super::*;

/// Returns the latencies of a volume on which a hundred reads took this long.
fn after_reads_of(millis: u64) -> Latencies {
    let latencies = Latencies::default();
    (0..100).for_each(|_| latencies.record(DiskOperation::Read, Duration::from_millis(millis)));
    latencies
}

#[test]
fn the_average_follows_recent_reads() {
    let latencies = after_reads_of(2);
    assert!((1900..=2000).contains(&latencies.reads().as_micros()), "{:?}", latencies.reads());
    (0..100).for_each(|_| latencies.record(DiskOperation::Read, Duration::from_millis(40)));
    assert!(latencies.reads() > Duration::from_millis(38));
    latencies.record(DiskOperation::Look, Duration::from_secs(9));
    latencies.record(DiskOperation::Write, Duration::from_secs(9));
    assert!(latencies.reads() < Duration::from_millis(41));
    assert_eq!(latencies.syncs(), Duration::ZERO);
}

#[test]
fn a_slow_volume_gets_more_time_only_if_the_next_one_is_slow_too() {
    let (unknown, fast) = (Latencies::default(), after_reads_of(2));
    let (busy, hung) = (after_reads_of(40), after_reads_of(9000));
    assert_eq!(unknown.hedge_after(&unknown), HEDGE_MIN);
    assert_eq!(fast.hedge_after(&hung), HEDGE_MIN);
    assert_eq!(hung.hedge_after(&fast), HEDGE_MIN);
    assert!(busy.hedge_after(&busy) > Duration::from_millis(150));
    assert!(busy.hedge_after(&unknown) > Duration::from_millis(150));
    assert_eq!(hung.hedge_after(&hung), LAG_MAX);
}

#[test]
fn one_slow_read_of_a_fast_volume_does_not_count_as_slow() {
    let (unknown, fast, slow) = (Latencies::default(), after_reads_of(2), after_reads_of(300));
    let (long, short) = (SLOW_MIN * 2, SLOW_MIN / 2);
    assert!(unknown.is_slow(long) && slow.is_slow(long) && !fast.is_slow(long));
    assert!(!unknown.is_slow(short) && !slow.is_slow(short), "the data was in the page cache");
}
