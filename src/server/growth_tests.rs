#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "they play the operator, who moves disks about")]
//! Metadata replicas follow the volumes: there are more of them as volumes are added, and lost ones are
//! replaced.

use std::time::Duration;

use super::tests::config;
use super::tests::get;
use super::tests::stop;
use super::*;
use holdall_core::sys::disk::RealDisk;
use holdall_core::sys::timer;
use holdall_engines::meta::Role;
use holdall_engines::volume::Roster;
use holdall_store::store::VolumeStatus;

/// Maximum time for one background change on a busy machine.
const PATIENCE: Duration = Duration::from_secs(120);

/// Waits until the volumes reach a state.
fn wait(running: &RunningServer, what: &str, is_reached: impl Fn(&[VolumeStatus]) -> bool) {
    let begun = timer::now();
    loop {
        let volumes = running.store.volumes().list();
        if is_reached(&volumes) {
            return;
        }
        assert!(timer::since(begun) < PATIENCE, "{what}: {volumes:#?}");
        timer::block_for(Duration::from_millis(100));
    }
}

/// Returns the number of replicas that are up to date.
fn current(volumes: &[VolumeStatus]) -> usize {
    let roles = volumes.iter().filter_map(|volume| volume.metadata.as_ref());
    roles.filter(|replica| replica.voter && matches!(replica.role, Role::Leader | Role::Follower)).count()
}

fn add(running: &RunningServer, path: &std::path::Path) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(running.store.volumes().add(path)).unwrap();
}

fn is_ready(running: &RunningServer) -> bool {
    get(running.admin_address, "/health/ready").starts_with("HTTP/1.1 200")
}

#[test]
fn one_volume_grows_to_three_and_then_any_may_be_lost() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    let (running, _) = start_serving(&config(path, &["1"])).unwrap_or_else(|error| panic!("{error}"));
    for (name, replicas) in [("2", 2), ("3", 3)] {
        add(&running, &path.join(name));
        wait(&running, "a replica more", |volumes| current(volumes) == replicas);
        assert!(is_ready(&running));
    }
    let formed = Roster::read(&RealDisk, &path.join("3")).unwrap().unwrap();
    assert_eq!(formed.voters().count(), 3);
    stop(running);
    for lost in ["1", "2", "3"] {
        std::fs::rename(path.join(lost), path.join("hidden")).unwrap();
        let given = if lost == "1" { "2" } else { "1" };
        let (running, banner) =
            start_serving(&config(path, &[given])).unwrap_or_else(|error| panic!("{error}"));
        assert!(banner.warnings().join("").contains(&format!("/{lost}: ")), "{:?}", banner.warnings());
        wait(&running, "two of three", |volumes| current(volumes) == 2);
        assert!(is_ready(&running));
        // The volume comes back while the server runs.
        std::fs::rename(path.join("hidden"), path.join(lost)).unwrap();
        wait(&running, "all three", |volumes| current(volumes) == 3);
        stop(running);
    }
    // One of three replicas may lack acknowledged commits.
    for lost in ["1", "3"] {
        std::fs::rename(path.join(lost), path.join(format!("hidden{lost}"))).unwrap();
    }
    let refused = start_serving(&config(path, &["2"])).err().unwrap().to_string();
    assert!(refused.contains("/1 (") && refused.contains("/3 ("), "{refused}");
}

/// When the directory of a volume is deleted, another volume gets its metadata replica.
#[test]
fn a_vote_moves_away_from_a_lost_volume() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    let mut config = config(path, &["1", "2", "3", "4"]);
    config.storage.volume_out_after = Duration::from_secs(1);
    let (running, _) = start_serving(&config).unwrap_or_else(|error| panic!("{error}"));
    wait(&running, "three replicas", |volumes| current(volumes) == 3);
    std::fs::remove_dir_all(path.join("2")).unwrap();
    wait(&running, "the vote moved", |volumes| {
        let votes = |number: usize| volumes[number].metadata.is_some();
        current(volumes) == 3 && votes(3) && !votes(1)
    });
    assert!(!path.join("2").exists(), "something was written to where the volume was");
    assert!(is_ready(&running));
    // A new disk replaces the lost volume. It needs no metadata replica.
    let lost = running.store.volumes().list()[1].id;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(running.store.volumes().replace(lost, &path.join("2"))).unwrap();
    stop(running);
    let (running, banner) = start_serving(&config).unwrap_or_else(|error| panic!("{error}"));
    assert!(!banner.warnings().join("").contains("absent"));
    wait(&running, "three replicas again", |volumes| current(volumes) == 3);
    stop(running);
}
