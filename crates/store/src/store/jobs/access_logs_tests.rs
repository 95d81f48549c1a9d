use super::*;

const fn at(millis: u64) -> Timestamp {
    Timestamp::from_millis(millis)
}

#[test]
fn a_log_contains_records_of_one_bucket_and_one_day() {
    let logs = Arc::new(AccessLogs::default());
    for (bucket, millis, line) in
        [("a", 1000, "1"), ("a", 2000, "2"), ("b", 3000, "3"), ("a", DAY_MILLIS, "4")]
    {
        logs.add(bucket, at(millis), line);
    }
    assert!(logs.take(at(999)).is_none(), "nothing is so old");
    let taken: Vec<_> = std::iter::from_fn(|| {
        logs.take(at(DAY_MILLIS)).map(|mut log| {
            let told = (log.bucket.clone(), log.since, std::mem::take(&mut log.lines));
            log.is_written();
            told
        })
    })
    .collect();
    let log = |bucket: &str, millis, lines: &str| (bucket.to_owned(), at(millis), lines.to_owned());
    assert_eq!(taken, [log("a", 1000, "1\n2\n"), log("a", DAY_MILLIS, "4\n"), log("b", 3000, "3\n")]);
}

#[test]
fn records_that_were_not_written_are_pending_again() {
    let logs = Arc::new(AccessLogs::default());
    logs.add("a", at(1000), "1");
    let taken = logs.take(at(1000)).unwrap();
    logs.add("a", at(2000), "2");
    drop(taken);
    let again = logs.take(at(1000)).unwrap();
    assert_eq!((again.since, again.lines.as_str()), (at(1000), "1\n2\n"));
    again.is_written();
    assert!(logs.take(at(2000)).is_none());
    assert_eq!(logs.pending.lock().bytes, 0);
}

#[test]
fn full_logs_are_due_at_once_and_lost_records_are_counted() {
    let logs = Arc::new(AccessLogs::default());
    let line = "x".repeat(FULL_LOG_BYTES);
    for _ in 0..40 {
        logs.add("a", at(1000), &line);
    }
    assert!(logs.pending.lock().bytes <= PENDING_BYTES_MAX);
    assert_eq!(logs.take_lost(), 9);
    assert_eq!(logs.take_lost(), 0);
    assert!(logs.take(at(0)).is_some());
}
