#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::collections::BTreeMap;
use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use super::Command;
use super::JobControl;
use super::OrphanSweepJob;
use super::RebalanceJob;
use super::ReclaimJob;
use super::RepairJob;
use super::ScrubJob;
use super::SweepSettings;
use super::fixture::steps_until_idle;
use super::fixture::until_idle;
use super::worker::Job;
use super::worker::JobRunner;
use super::worker::Step;
use crate::base::VolumeId;
use crate::store::fixture::Fixture;
use crate::store::fixture::LARGE;
use crate::store::fixture::body;
use crate::sys::clock::SystemClock;
use crate::sys::timer;
use crate::sys::timer::TestClock;

const NOW: SweepSettings = SweepSettings { pause: Duration::from_millis(5), age: Duration::ZERO };

#[expect(clippy::disallowed_methods, reason = "damage from outside")]
fn unlink(path: &Path) {
    std::fs::remove_file(path).unwrap();
}

#[expect(clippy::disallowed_methods, reason = "damage from outside")]
fn flip(path: &Path, at: usize) {
    let mut bytes = std::fs::read(path).unwrap();
    let at = at % bytes.len();
    bytes[at] ^= 1 << (at % 8);
    std::fs::write(path, bytes).unwrap();
}

/// Returns the paths of all part files with their contents.
fn file_contents(fixture: &Fixture) -> BTreeMap<PathBuf, Vec<u8>> {
    fixture.files().into_iter().map(|(_, path)| (path.clone(), std::fs::read(path).unwrap())).collect()
}

/// Runs a census, moves copies and repairs blobs until there is nothing to do.
async fn repair_all(fixture: &Fixture) {
    let mut rebalance = RebalanceJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock));
    until_idle(&mut rebalance).await;
    until_idle(&mut RepairJob::new(Arc::clone(&fixture.store))).await;
}

#[tokio::test]
async fn an_emptied_volume_is_refilled_with_identical_files() {
    let fixture = Fixture::new(3, 3);
    let bucket = fixture.bucket("bucket").await;
    for number in 0..40 {
        fixture.put(&bucket, &format!("k{number}"), &body(number, 40_000 + number as usize * 20_000)).await;
    }
    let before = file_contents(&fixture);
    assert_eq!(before.len(), 120);
    let lost: Vec<_> = fixture.files().into_iter().filter(|(volume, _)| *volume == 1).collect();
    lost.iter().for_each(|(_, path)| unlink(path));
    let mut rebalance = RebalanceJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock));
    until_idle(&mut rebalance).await;
    assert_eq!(fixture.repairs().len(), 40);
    let redundancy = fixture.store.maintenance().redundancy().await.unwrap();
    assert_eq!(redundancy.blobs_by_copies, Some(vec![0, 0, 40, 0]));
    assert_eq!((redundancy.queue_by_missing.clone(), redundancy.lost), (vec![0, 40], 0));
    assert!(!redundancy.is_healthy);
    until_idle(&mut RepairJob::new(Arc::clone(&fixture.store))).await;
    assert!(file_contents(&fixture) == before);
    assert!(fixture.repairs().is_empty());
    let redundancy = fixture.store.maintenance().redundancy().await.unwrap();
    assert_eq!(redundancy.blobs_by_copies, Some(vec![0, 0, 0, 40]));
    assert!(redundancy.is_healthy);
    // The counters include blobs that are added and deleted after the census.
    fixture.put(&bucket, "one more", &body(77, LARGE)).await;
    fixture.delete(&bucket, "k1").await;
    fixture.delete(&bucket, "k2").await;
    fixture.reclaim_all().await;
    let redundancy = fixture.store.maintenance().redundancy().await.unwrap();
    assert_eq!(redundancy.blobs_by_copies, Some(vec![0, 0, 0, 39]));
}

#[tokio::test]
async fn blobs_with_the_fewest_copies_are_repaired_first() {
    let fixture = Fixture::new(3, 3);
    let bucket = fixture.bucket("bucket").await;
    for number in 0..12 {
        fixture.put(&bucket, &format!("k{number}"), &body(number, 50_000)).await;
    }
    let mut files: BTreeMap<String, Vec<PathBuf>> = BTreeMap::new();
    for (_, path) in fixture.files() {
        let name = path.file_name().unwrap().to_str().unwrap().to_owned();
        files.entry(name).or_default().push(path);
    }
    for (number, copies) in files.values().enumerate() {
        copies.iter().take(number % 4).for_each(|path| unlink(path));
    }
    until_idle(&mut RebalanceJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock))).await;
    let queued = |missing: u8| fixture.repairs().iter().filter(|row| row.missing == missing).count();
    assert_eq!((queued(1), queued(2), queued(3)), (3, 3, 3));
    let mut repair = RepairJob::new(Arc::clone(&fixture.store));
    let control = JobControl::new("repair", 0, Arc::default(), Arc::new(SystemClock));
    repair.step(&control).await.unwrap();
    repair.step(&control).await.unwrap();
    assert_eq!(
        (queued(1), queued(2), queued(3)),
        (3, 0, 3),
        "blobs with more missing copies are repaired first"
    );
    steps_until_idle(&mut repair, &control).await;
    assert_eq!((queued(1), queued(2), queued(3)), (0, 0, 3), "blobs without a good copy stay in the queue");
    let redundancy = fixture.store.maintenance().redundancy().await.unwrap();
    assert_eq!((redundancy.lost, redundancy.is_healthy), (3, false));
    assert_eq!(redundancy.blobs_by_copies, Some(vec![3, 0, 0, 9]));
    assert_eq!(steps_until_idle(&mut repair, &control).await, 1, "failed repairs wait");
}

#[tokio::test]
async fn an_added_volume_gets_its_share_and_nothing_else_moves() {
    const BLOBS: u64 = 400;
    let fixture = Fixture::new(3, 2);
    let bucket = fixture.bucket("bucket").await;
    for number in 0..BLOBS {
        fixture.put(&bucket, &format!("k{number}"), &body(number, 33_000)).await;
    }
    until_idle(&mut RebalanceJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock))).await;
    let before = file_contents(&fixture);
    let fixture = fixture.reopen_with(4);
    let mut rebalance = RebalanceJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock));
    let control = JobControl::new("rebalance", 0, Arc::default(), Arc::new(SystemClock));
    steps_until_idle(&mut rebalance, &control).await;
    let after = file_contents(&fixture);
    assert_eq!(after.len(), 2 * BLOBS as usize);
    let moved = after.keys().filter(|path| !before.contains_key(*path)).count();
    let share = 2.0 * BLOBS as f64 / 4.0;
    assert!((moved as f64) < 1.2 * share, "{moved} moved, {share} are its share");
    assert!((moved as f64) > 0.8 * share, "{moved} moved, {share} are its share");
    assert!(fixture.repairs().is_empty());
    let metrics = fixture.store.metrics();
    assert_eq!(metrics.repaired_blobs.get(), moved as u64, "each was copied once");
    for number in 0..BLOBS {
        assert!(fixture.get(&bucket, &format!("k{number}")).await.unwrap() == body(number, 33_000));
    }
    assert_eq!(fixture.store.maintenance().redundancy().await.unwrap().misplaced_copies, 0);
}

/// Flips random bits in part files, but leaves at least one copy of each blob intact. The scrub must find
/// each of them, and repair must restore it.
#[tokio::test]
async fn scrub_finds_and_repair_fixes_every_flipped_bit() {
    const ROUNDS: usize = 4;
    let fixture = Fixture::new(3, 3);
    let bucket = fixture.bucket("bucket").await;
    for number in 0..30 {
        fixture.put(&bucket, &format!("k{number}"), &body(number, 34_000 + number as usize * 7_000)).await;
    }
    let before = file_contents(&fixture);
    let mut scrub =
        ScrubJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock), Duration::from_secs(3600));
    let control = JobControl::new("scrub", 0, Arc::default(), Arc::new(SystemClock));
    for round in 0..ROUNDS {
        let mut flipped = 0;
        for (number, path) in before.keys().enumerate() {
            // All files of one volume in each round, and some files of a second volume.
            let volume = number / 30;
            if volume == round % 3 || (volume == (round + 1) % 3 && number % 4 == 0) {
                flip(path, number * 7_919 + round * 104_729);
                flipped += 1;
            }
        }
        control.command(Command::Start);
        steps_until_idle(&mut scrub, &control).await;
        let found = fixture.store.maintenance().redundancy().await.unwrap().last_scrub.unwrap();
        assert_eq!((found.bad, found.unread), (flipped, 0), "round {round}");
        assert_eq!(fixture.repairs().len(), 30);
        until_idle(&mut RepairJob::new(Arc::clone(&fixture.store))).await;
        assert!(fixture.repairs().is_empty());
        assert!(file_contents(&fixture) == before, "round {round}");
    }
    control.command(Command::Start);
    steps_until_idle(&mut scrub, &control).await;
    let redundancy = fixture.store.maintenance().redundancy().await.unwrap();
    let found = redundancy.last_scrub.unwrap();
    assert_eq!((found.files, found.bad, redundancy.is_healthy), (90, 0, true));
    let payload: u64 = before.values().map(|bytes| bytes.len() as u64).sum();
    assert!(found.bytes > payload, "the scrub also reads the metadata");
}

#[tokio::test]
async fn a_scrub_reports_corruption_before_its_end() {
    let fixture = Fixture::new(2, 2);
    fixture.put(&*fixture.bucket("bucket").await, "key", &body(1, LARGE)).await;
    flip(&fixture.files()[0].1, 7_919);
    let control = JobControl::new("scrub", 0, Arc::default(), Arc::new(SystemClock));
    let mut scrub =
        ScrubJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock), Duration::from_secs(3600));
    let maintenance = fixture.store.maintenance();
    while maintenance.scrub_damage() == 0 {
        assert_eq!(scrub.step(&control).await.unwrap(), Step::Busy);
    }
    assert!(scrub.has_news_since(&[]) && !scrub.has_news_since(&scrub.cursor()));
    steps_until_idle(&mut scrub, &control).await;
    assert_eq!((maintenance.scrub_damage(), maintenance.last_scrub().unwrap().bad), (0, 1));
}

#[tokio::test]
async fn a_requested_scrub_finds_deleted_copies() {
    let fixture = Fixture::new(2, 2);
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "key", &body(1, LARGE)).await;
    let control = |name| JobControl::new(name, 0, Arc::default(), Arc::new(SystemClock));
    let (of_scrub, of_rebalance) = (control("scrub"), control("rebalance"));
    let mut scrub =
        ScrubJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock), Duration::from_secs(3600));
    let mut rebalance = RebalanceJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock));
    steps_until_idle(&mut rebalance, &of_rebalance).await;
    unlink(&fixture.files()[0].1);
    steps_until_idle(&mut rebalance, &of_rebalance).await;
    assert!(fixture.repairs().is_empty(), "no census is due");
    of_scrub.command(Command::Start);
    steps_until_idle(&mut scrub, &of_scrub).await;
    steps_until_idle(&mut rebalance, &of_rebalance).await;
    assert_eq!(fixture.repairs().len(), 1);
}

#[tokio::test]
async fn a_read_that_misses_a_file_causes_a_census_however_long_the_last_one_was_paused() {
    let Some(clock) = TestClock::take() else { return };
    let (fixture, _stopped) = (Fixture::new(1, 1), clock.stop());
    let bucket = fixture.bucket("bucket").await;
    let control = JobControl::new("rebalance", 0, Arc::default(), Arc::new(SystemClock));
    let mut rebalance = RebalanceJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock));
    // The first census is that of the start, and damage has caused the second one.
    for round in 1..=2 {
        assert_eq!(rebalance.step(&control).await.unwrap(), Step::Busy);
        clock.advance(Duration::from_secs(600));
        steps_until_idle(&mut rebalance, &control).await;
        for key in ["read", "unread"] {
            fixture.put(&bucket, &format!("{key}{round}"), &body(round, LARGE)).await;
        }
        fixture.files().iter().for_each(|(_, path)| unlink(path));
        let object = fixture.object(&bucket, &format!("read{round}")).await.unwrap();
        assert!(fixture.read(&object, 0..1).await.is_err());
    }
    steps_until_idle(&mut rebalance, &control).await;
    assert_eq!(fixture.repairs().len(), 4);
}

#[tokio::test]
async fn a_scrub_limits_its_rate_only_beside_clients() {
    for has_client in [false, true] {
        let fixture = Fixture::new(1, 1);
        let _request = has_client.then(|| fixture.store.client_activity().enter());
        let control = JobControl::new("scrub", 0, Arc::default(), Arc::new(SystemClock));
        let mut scrub =
            ScrubJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock), Duration::from_secs(3600));
        scrub.step(&control).await.unwrap();
        assert_eq!(control.own_rate() > 0, has_client);
    }
}

/// A scrub continues after a restart.
#[tokio::test]
async fn a_scrub_continues_after_a_restart() {
    let fixture = Fixture::new(2, 2);
    let bucket = fixture.bucket("bucket").await;
    for number in 0..60 {
        fixture.put(&bucket, &format!("k{number}"), &body(number, 34_000)).await;
    }
    let new = || ScrubJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock), Duration::from_secs(3600));
    let control = JobControl::new("scrub", 0, Arc::default(), Arc::new(SystemClock));
    let mut scrub = new();
    for _ in 0..10 {
        assert_eq!(scrub.step(&control).await.unwrap(), Step::Busy);
    }
    let cursor = scrub.cursor();
    let mut scrub = new();
    scrub.resume(&cursor);
    assert_eq!(scrub.cursor(), cursor);
    steps_until_idle(&mut scrub, &control).await;
    assert_eq!(fixture.store.maintenance().redundancy().await.unwrap().last_scrub.unwrap().files, 120);
    let mut scrub = new();
    scrub.resume(&cursor[..3]);
    assert_eq!(scrub.step(&control).await.unwrap(), Step::Busy, "an invalid cursor starts a new pass");
}

/// A part file that no row references is an orphan. Census, repair and scrub leave it to the sweep.
#[tokio::test]
async fn orphans_are_left_to_the_sweep() {
    let fixture = Fixture::new(2, 2);
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "key", &body(1, LARGE)).await;
    let file = fixture.files()[0].1.clone();
    let orphan = file.with_file_name(format!(
        "{}{}",
        &file.file_name().unwrap().to_str().unwrap()[..2],
        "ab".repeat(15)
    ));
    std::fs::copy(&file, &orphan).unwrap();
    repair_all(&fixture).await;
    until_idle(&mut ScrubJob::new(
        Arc::clone(&fixture.store),
        Arc::new(SystemClock),
        Duration::from_secs(3600),
    ))
    .await;
    assert!(fixture.repairs().is_empty());
    assert!(orphan.exists(), "only the sweep deletes orphans");
    assert!(fixture.store.maintenance().redundancy().await.unwrap().is_healthy);
}

#[tokio::test]
async fn files_of_deleted_objects_are_reclaimed() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    for number in 0..10 {
        let key = format!("k{number}");
        fixture.put(&bucket, &key, &body(number, 50_000)).await;
        fixture.delete(&bucket, &key).await;
    }
    fixture.put(&bucket, "stays", &body(99, LARGE)).await;
    assert_eq!(fixture.files().len(), 11);
    let mut job = ReclaimJob::new(Arc::clone(&fixture.store));
    until_idle(&mut job).await;
    assert_eq!(fixture.files().len(), 1);
    assert_eq!(until_idle(&mut job).await, 1, "nothing is left to do");
    assert!(fixture.get(&bucket, "stays").await.unwrap() == body(99, LARGE));
}

#[tokio::test]
async fn a_sweep_ends_and_keeps_referenced_files() {
    let fixture = Fixture::new(3, 2);
    let bucket = fixture.bucket("bucket").await;
    for number in 0..20 {
        fixture.put(&bucket, &format!("k{number}"), &body(number, 50_000)).await;
    }
    let mut job = OrphanSweepJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock), NOW);
    for _ in 0..2 {
        until_idle(&mut job).await;
        assert_eq!(fixture.files().len(), 40);
    }
}

/// The jobs run while clients send requests, and `stop` releases the store.
#[tokio::test]
async fn jobs_run_while_clients_send_requests() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    let store = Arc::clone(&fixture.store);
    let jobs = JobRunner::start(Arc::clone(&store), Arc::new(SystemClock), move || {
        let sweep = OrphanSweepJob::new(Arc::clone(&store), Arc::new(SystemClock), NOW);
        vec![Box::new(sweep), Box::new(ReclaimJob::new(store))]
    });
    let jobs = jobs.unwrap();
    for number in 0..30 {
        fixture.put(&bucket, "key", &body(number, 50_000)).await;
        assert!(fixture.get(&bucket, "key").await.unwrap() == body(number, 50_000));
    }
    while fixture.files().len() > 1 {
        timer::sleep(Duration::from_millis(20)).await;
    }
    jobs.stop();
    assert_eq!(fixture.files().len(), 1);
    assert!(fixture.get(&bucket, "key").await.unwrap() == body(29, 50_000));
    assert_eq!(Arc::strong_count(&fixture.store), 1, "the job thread has released the store");
}

/// Returns the contents of all part files of all volumes, by file name.
fn contents(fixture: &Fixture) -> BTreeMap<String, Vec<Vec<u8>>> {
    let mut found: BTreeMap<String, Vec<Vec<u8>>> = BTreeMap::new();
    for root in fixture.store.volumes().list().into_iter().map(|volume| volume.path) {
        for shard in std::fs::read_dir(root.join("blobs")).unwrap() {
            for file in std::fs::read_dir(shard.unwrap().path()).unwrap() {
                let path = file.unwrap().path();
                let name = path.file_name().unwrap().to_str().unwrap().to_owned();
                found.entry(name).or_default().push(std::fs::read(path).unwrap());
            }
        }
    }
    found
}

/// Checks the number of blobs, and that each has this many identical copies.
fn check_contents(fixture: &Fixture, blobs: usize, copies: usize) {
    let found = contents(fixture);
    assert_eq!(found.len(), blobs);
    for (name, all) in found {
        assert_eq!(all.len(), copies, "{name}");
        assert!(all.iter().all(|bytes| *bytes == all[0]), "{name}");
    }
}

#[tokio::test]
async fn volumes_are_added_drained_and_removed_without_data_loss() {
    let fixture = Fixture::new(3, 2);
    let bucket = fixture.bucket("bucket").await;
    for number in 0..60 {
        fixture.put(&bucket, &format!("k{number}"), &body(number, 40_000)).await;
    }
    let elsewhere = tempfile::tempdir().unwrap();
    let mut rebalance = RebalanceJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock));
    until_idle(&mut rebalance).await;
    let added = fixture.store.volumes().add(&elsewhere.path().join("new")).await.unwrap();
    until_idle(&mut rebalance).await;
    let status =
        |id: VolumeId| fixture.store.volumes().list().into_iter().find(|volume| volume.id == id).unwrap();
    assert!(status(added).copies > Some(0));
    check_contents(&fixture, 60, 2);
    let drained = VolumeId::from_bytes([2; 16]);
    fixture.store.volumes().drain(drained, false).await.unwrap();
    assert!(!status(drained).is_drained(), "before a census the number of copies is unknown");
    until_idle(&mut rebalance).await;
    assert_eq!((status(drained).is_drained(), status(drained).copies), (true, Some(0)));
    check_contents(&fixture, 60, 2);
    fixture.store.volumes().remove(drained, false).await.unwrap();
    assert_eq!(fixture.store.volumes().list().len(), 3);
    until_idle(&mut rebalance).await;
    check_contents(&fixture, 60, 2);
    assert!(fixture.repairs().is_empty());
    for number in 0..60 {
        assert!(fixture.get(&bucket, &format!("k{number}")).await.unwrap() == body(number, 40_000));
    }
}

#[tokio::test]
async fn a_drain_goes_on_after_the_upload_or_the_repair_of_a_blob_on_its_volume() {
    let Some(clock) = TestClock::take() else { return };
    for is_uploading in [false, true] {
        let fixture = Fixture::new(3, 2);
        let (bucket, content) = (fixture.bucket("bucket").await, body(1, LARGE));
        let upload = if is_uploading { Some(fixture.stage(&content).await) } else { None };
        if !is_uploading {
            fixture.put(&bucket, "key", &content).await;
            unlink(&fixture.files()[1].1);
        }
        let (volumes, drained) = (fixture.store.volumes(), fixture.volumes[fixture.files()[0].0].id());
        volumes.drain(drained, false).await.unwrap();
        let control = JobControl::new("rebalance", 0, Arc::default(), Arc::new(SystemClock));
        let mut rebalance = RebalanceJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock));
        steps_until_idle(&mut rebalance, &control).await;
        assert_eq!(volumes.undrained(), [drained]);
        drop(upload);
        until_idle(&mut RepairJob::new(Arc::clone(&fixture.store))).await;
        clock.advance(Duration::from_secs(300));
        steps_until_idle(&mut rebalance, &control).await;
        assert!(volumes.undrained().is_empty(), "{is_uploading}");
    }
}

#[tokio::test]
async fn a_destroyed_volume_is_replaced_while_clients_read_and_write() {
    let fixture = Fixture::new(3, 3);
    let bucket = fixture.bucket("bucket").await;
    for number in 0..40 {
        fixture.put(&bucket, &format!("k{number}"), &body(number, 40_000)).await;
    }
    let gone = VolumeId::from_bytes([1; 16]);
    let status = fixture.store.volumes().list().into_iter().find(|volume| volume.id == gone).unwrap();
    std::fs::remove_dir_all(&status.path).unwrap();
    fixture.store.volumes().check_now().await.unwrap();
    for number in 40..45 {
        fixture.put(&bucket, &format!("k{number}"), &body(number, 40_000)).await;
    }
    fixture.store.volumes().replace(gone, &status.path).await.unwrap();
    let clients = async {
        for number in 0..40 {
            assert!(fixture.get(&bucket, &format!("k{number}")).await.unwrap() == body(number, 40_000));
            fixture.put(&bucket, &format!("n{number}"), &body(100 + number, 40_000)).await;
            if number % 4 == 0 {
                fixture.delete(&bucket, &format!("k{number}")).await;
            }
        }
    };
    let jobs = async {
        for _ in 0..3 {
            repair_all(&fixture).await;
        }
    };
    tokio::join!(clients, jobs);
    // All deleted blobs are reclaimed before the last census. Otherwise blobs that are deleted before and
    // removed after it would be subtracted twice.
    fixture.reclaim_all().await;
    repair_all(&fixture).await;
    assert!(fixture.repairs().is_empty());
    check_contents(&fixture, 75, 3);
    let redundancy = fixture.store.maintenance().redundancy().await.unwrap();
    assert_eq!((redundancy.blobs_by_copies, redundancy.lost), (Some(vec![0, 0, 0, 75]), 0));
    assert!(redundancy.is_healthy);
}

/// The commits of the rows can only share a sync if none of them is awaited before the last file is deleted.
#[tokio::test]
async fn reclaim_rows_are_deleted_together() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    for number in 0..20 {
        fixture.put(&bucket, "key", &body(number, 70_000)).await;
    }
    let before = fixture.store.newest_commit();
    let mut job = ReclaimJob::new(Arc::clone(&fixture.store));
    let mut running = std::pin::pin!(until_idle(&mut job));
    std::future::poll_fn(|cx| {
        assert!(
            fixture.store.newest_commit() == before || fixture.files().len() == 1,
            "a row was deleted early"
        );
        running.as_mut().poll(cx)
    })
    .await;
    assert_eq!(fixture.files().len(), 1);
    assert!(fixture.store.maintenance().reclaim_queue(None, 1).await.unwrap().is_empty());
}
