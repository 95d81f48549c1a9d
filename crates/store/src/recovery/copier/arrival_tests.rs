#![allow(clippy::unwrap_used, reason = "tests")]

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

#[tokio::test]
async fn a_restore_forgets_the_scrub_of_other_disks_and_keeps_its_rate() {
    let fixture = crate::store::fixture::Fixture::new(1, 1);
    let (jobs, last_finished) = (fixture.store.job_state(), Some(fixture.store.now()));
    let job = Job { cursor: vec![1], rate_bytes_per_second: 7, paused: false, last_finished };
    jobs.save(SCRUB, &job).await.unwrap();
    for (copy, expected) in [
        (CopyKind::Standby, job.clone()),
        (CopyKind::Backup, Job { cursor: Vec::new(), last_finished: None, ..job }),
    ] {
        let arrival = CopyArrival::complete(copy, 0).rebuild(&fixture.store).await.unwrap();
        assert!(fixture.store.try_commit(arrival).await.unwrap());
        assert_eq!(jobs.load(SCRUB).await.unwrap(), Some(expected));
    }
}

#[tokio::test]
async fn a_restore_makes_the_scrub_of_the_archive_due() {
    let (fixture, week) =
        (crate::store::fixture::Fixture::new(1, 1), std::time::Duration::from_secs(7 * 86_400));
    let (store, mut scrub) = (&fixture.store, ArchiveScrub::default());
    while scrub.begin(store, false, week) {
        scrub.advance(store, &crate::store::Unthrottled).await.unwrap();
    }
    let cursor = crate::meta::transfer::encode(&scrub);
    let job = Job { cursor, rate_bytes_per_second: 0, paused: false, last_finished: None };
    store.job_state().save(ArchiveScrub::JOB, &job).await.unwrap();
    for (copy, is_due) in [(CopyKind::Standby, false), (CopyKind::Backup, true)] {
        let arrival = CopyArrival::complete(copy, 0).rebuild(store).await.unwrap();
        assert!(store.try_commit(arrival).await.unwrap());
        assert_eq!(ArchiveScrub::saved(store).await.unwrap().begin(store, false, week), is_due);
    }
}
