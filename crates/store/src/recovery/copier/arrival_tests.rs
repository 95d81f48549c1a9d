use super::*;

/// A kind that is declared as rebuilt needs code that rebuilds it.
#[test]
fn each_rebuilt_kind_has_its_builder() {
    let at_arrival = ["due", "outbox:event", "sequencer", "replication-state/", "replication-scan/"];
    let with_each_version = ["inline", "blobref", "usage", "charge/", "outbox:trash", "outbox:archive"];
    let by_jobs_and_reads =
        ["trash/total", "daily-totals", "bucket-index/", "bucket-index-complete", "sync/history"];
    let mut built = [&at_arrival[..], &with_each_version, &by_jobs_and_reads].concat();
    let mut rebuilt: Vec<_> =
        RowKind::all().filter(|kind| kind.fates.contains(&RowFate::Rebuilt)).map(|kind| kind.key).collect();
    built.sort_unstable();
    rebuilt.sort_unstable();
    assert_eq!(built, rebuilt);
}
