#![allow(clippy::unwrap_used, reason = "tests")]
//! A task that keeps failing shows in the status of its job, while the job goes on with other tasks.

use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::OrphanSweepJob;
use super::RebalanceJob;
use super::ReclaimJob;
use super::State;
use super::SweepSettings;
use super::worker::Job;
use super::worker::Step;
use crate::base::BlobId;
use crate::jobs::Command;
use crate::meta::Transaction;
use crate::meta::keys::SystemRow;
use crate::meta::records::ClockReading;
use crate::store::NewObject;
use crate::store::fixture::Body;
use crate::store::fixture::Fixture;
use crate::store::fixture::LARGE;
use crate::store::fixture::Servers;
use crate::store::fixture::always;
use crate::store::fixture::body;
use crate::store::fixture::name;
use crate::store::fixture::plan;
use crate::sys::clock::Clock as _;
use crate::sys::clock::SystemClock;
use crate::sys::failpoint;
use crate::sys::failpoint::Action;
use crate::sys::timer;
use crate::sys::timer::TestClock;

const DAY: Duration = Duration::from_secs(86_400);

/// A job with its control.
struct Observed<J>(J, JobControl);

impl<J: Job> Observed<J> {
    fn new(job: J) -> Self {
        let control = JobControl::new(job.name(), 0, Arc::default(), Arc::new(SystemClock));
        Self(job, control)
    }

    /// Runs one step. Returns whether the job is busy.
    async fn step(&mut self) -> bool {
        let step = self.0.step(&self.1).await;
        let is_busy = matches!(step, Ok(Step::Busy));
        self.1.finish_step(step, Duration::ZERO);
        is_busy
    }

    /// Runs steps until the job rests. Returns its error if the status shows it as failed.
    async fn run(&mut self) -> Option<String> {
        while self.step().await {}
        let status = self.1.status();
        status.last_error.filter(|_| status.state == State::Failed)
    }
}

fn refuse_removals(refuses: bool) {
    failpoint::set("volume::part::before_remove", refuses.then_some(Action::Error));
}

/// Returns a store with two orphans that are two days old, and its sweep.
fn with_orphans(clock: &TestClock) -> (Fixture, Observed<OrphanSweepJob>) {
    let fixture = Fixture::new(1, 1);
    for id in [7, 8] {
        let orphan = fixture.volumes[0].path(BlobId::from_bytes([id; 16]));
        #[expect(clippy::disallowed_methods, reason = "no upload leaves an orphan on request")]
        std::fs::create_dir_all(orphan.parent().unwrap()).and_then(|()| std::fs::write(&orphan, "")).unwrap();
    }
    clock.advance(2 * DAY);
    let sweep =
        OrphanSweepJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock), SweepSettings::default());
    (fixture, Observed::new(sweep))
}

#[tokio::test]
async fn the_sweep_has_failed_until_it_can_delete_its_orphans() {
    let Some(clock) = TestClock::take() else { return };
    let (fixture, mut sweep) = with_orphans(&clock);
    refuse_removals(true);
    assert!(sweep.run().await.unwrap().contains("cannot be deleted"));
    assert!(sweep.0.pause() < SweepSettings::default().pause && fixture.files().len() == 2);
    refuse_removals(false);
    assert_eq!((sweep.run().await, fixture.files().len()), (None, 0));
    assert_eq!(sweep.0.pause(), SweepSettings::default().pause);
}

#[tokio::test]
async fn the_sweep_keeps_its_orphans_after_a_jump_of_the_clock() {
    let Some(clock) = TestClock::take() else { return };
    let (before, mut transaction) = (SystemClock.now(), Transaction::new());
    let (fixture, mut sweep) = with_orphans(&clock);
    transaction.put(SystemRow::Clock.row(), &ClockReading(before));
    fixture.meta.commit(transaction).unwrap();
    fixture.store.holds().watch_clock().await.unwrap();
    assert_eq!((sweep.run().await, fixture.files().len()), (None, 2));
    clock.advance(DAY);
    assert_eq!((sweep.run().await, fixture.files().len()), (None, 0));
}

#[tokio::test]
async fn a_drain_has_failed_while_no_other_volume_takes_its_files() {
    let Some(clock) = TestClock::take() else { return };
    let fixture = Fixture::new(3, 2);
    fixture.put(&*fixture.bucket("bucket").await, "key", &body(1, LARGE)).await;
    fixture.store.volumes().drain(fixture.volumes[fixture.files()[0].0].id(), false).await.unwrap();
    let mut rebalance = Observed::new(RebalanceJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock)));
    failpoint::set("volume::part::before_write", Some(Action::Error));
    assert!(rebalance.run().await.unwrap().contains("files cannot be moved"));
    clock.advance(Duration::from_secs(1));
    assert!(rebalance.run().await.is_some(), "the failure stays between two passes");
}

#[tokio::test]
async fn a_drain_has_failed_while_its_files_cannot_be_deleted() {
    let Some(clock) = TestClock::take() else { return };
    let fixture = Fixture::new(3, 2);
    fixture.put(&*fixture.bucket("bucket").await, "key", &body(1, LARGE)).await;
    let drained = fixture.files()[0].0;
    fixture.store.volumes().drain(fixture.volumes[drained].id(), false).await.unwrap();
    let mut rebalance = Observed::new(RebalanceJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock)));
    refuse_removals(true);
    assert!(rebalance.run().await.unwrap().contains(&format!("disk{drained}, which is being drained")));
    refuse_removals(false);
    // The volume takes no changes until a probe has passed.
    while !fixture.files_of(drained).is_empty() {
        clock.advance(Duration::from_secs(1));
        fixture.store.volumes().check_now().await.unwrap();
        rebalance.1.command(Command::Start);
        rebalance.run().await;
    }
    assert_eq!(rebalance.run().await, None);
}

#[tokio::test]
async fn a_volume_that_refuses_deletions_counts_as_copied_only_if_all_its_blobs_are() {
    let Some(clock) = TestClock::take() else { return };
    let fixture = Fixture::new(3, 2);
    let bucket = fixture.bucket("bucket").await;
    for number in 0..2 {
        fixture.put(&bucket, &number.to_string(), &body(number, LARGE)).await;
    }
    // Four copies on three volumes: one has both blobs.
    let drained = (0..3).find(|number| fixture.files_of(*number).len() == 2).unwrap();
    fixture.store.volumes().drain(fixture.volumes[drained].id(), false).await.unwrap();
    let mut rebalance = Observed::new(RebalanceJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock)));
    refuse_removals(true);
    let lock = fixture.lock_blob(fixture.part_files()[0].1.blob);
    let obstacle = rebalance.run().await.unwrap();
    assert!(obstacle.contains("cannot be deleted") && !obstacle.contains("--force"), "{obstacle}");
    drop(lock);
    for _ in 0..2 {
        clock.advance(Duration::from_secs(1));
        rebalance.1.command(Command::Start);
        rebalance.run().await;
    }
    assert!(rebalance.run().await.unwrap().contains("All its data is copied"));
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn the_reclaim_has_failed_until_the_part_store_accepts_deletions() {
    let servers = Servers::with_delay("undeleted", Duration::from_secs(2));
    let mut reclaim = Observed::new(ReclaimJob::new(Arc::clone(&servers.first)));
    servers.database.run(async {
        let (bucket, objects, key) = (servers.bucket().await, servers.first.objects(), name("key"));
        for seed in 0..2 {
            let (mut body, options) = (Body::new(&body(seed, LARGE)), plan(Default::default()));
            let staged = servers.first.blobs().stage(&mut body, options).await.unwrap();
            objects.put_object(&bucket, &key, NewObject::default(), staged, always).await.unwrap();
        }
        *servers.parts.deletes_left.lock() = Some(0);
        while reclaim.run().await.is_none() {
            timer::sleep(Duration::from_millis(50)).await;
            servers.first.refresh().await.unwrap();
        }
        assert!(reclaim.run().await.is_some(), "although the part is not due again yet");
        *servers.parts.deletes_left.lock() = None;
        assert_eq!(reclaim.run().await, None);
    });
}
