#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "they play the operator, who moves files about")]

use std::io::Read as _;
use std::io::Write as _;
use std::net::TcpListener;
use std::net::TcpStream;
use std::path::Path;
use std::path::PathBuf;

use super::*;
use holdall_core::base::DeploymentId;
use holdall_core::base::VolumeId;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::disk::Disk;
use holdall_core::sys::disk::RealDisk;
use holdall_core::sys::machine::Machine as Hardware;
use holdall_engines::meta::Durability;
use holdall_engines::meta::MetadataStore;
use holdall_engines::meta::Options;
use holdall_engines::meta::ReplicaPlace;
use holdall_engines::volume::Volume;
use holdall_engines::volume::VolumeIdentity;

/// Creates settings for volumes in `directory`, with ports that the kernel chooses.
pub(super) fn config(directory: &Path, volumes: &[&str]) -> Config {
    let mut config = Config::defaults(&Hardware { cores: 1, memory_bytes: 512 << 20 });
    config.listen.address = "127.0.0.1:0".parse().unwrap();
    config.listen.admin_address = "127.0.0.1:0".parse().unwrap();
    config.storage.volumes = volumes.iter().map(|name| directory.join(name)).collect();
    config
}

pub(super) fn stop(running: RunningServer) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(running.stop());
}

fn start_and_stop(config: &Config) -> String {
    let (running, banner) = start_serving(config).unwrap_or_else(|error| panic!("{error}"));
    stop(running);
    banner.to_string()
}

fn refusal(config: &Config) -> String {
    start_serving(config).err().expect("the start should have been refused").to_string()
}

pub(super) fn get(address: SocketAddr, path: &str) -> String {
    let mut stream = TcpStream::connect(address).unwrap();
    write!(stream, "GET {path} HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\n\r\n").unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    answer
}

/// Returns the paths of all files and directories in a tree.
fn tree(directory: &Path) -> Vec<PathBuf> {
    let mut names = Vec::new();
    for entry in std::fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            names.extend(tree(&path));
        }
        names.push(path);
    }
    names.sort();
    names
}

#[test]
fn it_starts_serves_stops_and_starts_again() {
    let directory = tempfile::tempdir().unwrap();
    let config = config(directory.path(), &["1", "2"]);
    let (running, banner) = start_serving(&config).unwrap_or_else(|error| panic!("{error}"));
    assert!(banner.to_string().contains("a new deployment"));
    assert!(get(running.admin_address, "/health/ready").starts_with("HTTP/1.1 200"));
    let refused = get(running.address, "/");
    assert!(
        refused.starts_with("HTTP/1.1 403") && refused.contains("<Code>AccessDenied</Code>"),
        "{refused}"
    );
    let (address, admin_address) = (running.address, running.admin_address);
    stop(running);
    assert!(TcpStream::connect(address).is_err() && TcpStream::connect(admin_address).is_err());
    let again = start_and_stop(&config);
    assert!(!again.contains("a new deployment"), "{again}");
}

#[test]
fn the_order_of_volumes_does_not_matter() {
    let directory = tempfile::tempdir().unwrap();
    start_and_stop(&config(directory.path(), &["1", "2", "3"]));
    start_and_stop(&config(directory.path(), &["3", "1", "2"]));
    assert!(directory.path().join("1/meta").exists());
}

/// Moves a volume away, as if its disk were unmounted.
fn hide(directory: &Path, name: &str) {
    std::fs::rename(directory.join(name), directory.join("hidden")).unwrap();
}

fn unhide(directory: &Path, name: &str) {
    std::fs::rename(directory.join("hidden"), directory.join(name)).unwrap();
}

/// A volume without metadata replica may be absent. The start prints a warning and writes nothing to its
/// directory.
#[test]
fn a_missing_volume_is_absent_and_its_place_left_alone() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    let config = config(path, &["1", "2", "3", "4"]);
    start_and_stop(&config);
    hide(path, "4");
    for is_empty in [false, true] {
        if is_empty {
            std::fs::create_dir(path.join("4")).unwrap();
        }
        let (running, banner) = start_serving(&config).unwrap_or_else(|error| panic!("{error}"));
        let warning = banner.warnings().join("\n");
        assert!(warning.contains("/4: ") && warning.contains("absent"), "{warning}");
        let line = format!("ABSENT       {}  (the directory ", path.join("4").display());
        assert!(banner.to_string().contains(&line), "{banner}");
        assert!(get(running.admin_address, "/health/ready").starts_with("HTTP/1.1 200"));
        stop(running);
        assert_eq!(path.join("4").exists(), is_empty);
    }
    assert_eq!(tree(&path.join("4")), Vec::<PathBuf>::new());
    std::fs::remove_dir(path.join("4")).unwrap();
    unhide(path, "4");
    let (running, banner) = start_serving(&config).unwrap_or_else(|error| panic!("{error}"));
    assert!(!banner.warnings().join("").contains("absent"));
    stop(running);
}

/// The roster contains the paths of all volumes, so volumes that are not given are found.
#[test]
fn a_forgotten_volume_is_found() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    start_and_stop(&config(path, &["1", "2", "3"]));
    let (running, banner) = start_serving(&config(path, &["2"])).unwrap_or_else(|error| panic!("{error}"));
    assert!(banner.to_string().contains("/3 "), "{banner}");
    assert_eq!(running.store.volumes().list().len(), 3);
    stop(running);
    // Volumes are recognized by their identity, not by their path.
    std::fs::rename(path.join("2"), path.join("moved")).unwrap();
    start_and_stop(&config(path, &["moved", "1", "3"]));
    let (running, _) = start_serving(&config(path, &["1"])).unwrap_or_else(|error| panic!("{error}"));
    let volumes = running.store.volumes().list();
    assert!(volumes.iter().any(|volume| volume.path.ends_with("moved") && volume.reason.is_none()));
    stop(running);
}

#[test]
fn swapped_paths_are_recognised() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    let config = config(path, &["1", "2"]);
    let (running, _) = start_serving(&config).unwrap_or_else(|error| panic!("{error}"));
    let before = running.store.volumes().list();
    stop(running);
    hide(path, "1");
    std::fs::rename(path.join("2"), path.join("1")).unwrap();
    unhide(path, "2");
    let (running, banner) = start_serving(&config).unwrap_or_else(|error| panic!("{error}"));
    assert!(!banner.warnings().join("").contains("absent"));
    let after = running.store.volumes().list();
    assert_eq!((before[0].id, before[1].id), (after[0].id, after[1].id));
    assert_eq!((&before[0].path, &before[1].path), (&after[1].path, &after[0].path));
    stop(running);
}

#[test]
fn more_copies_than_volumes_are_refused_without_a_trace() {
    let directory = tempfile::tempdir().unwrap();
    let mut config = config(directory.path(), &["1", "2"]);
    config.storage.replicas = Some(3);
    let refused = refusal(&config);
    assert!(refused.contains("3 copies need 3 volumes, but the deployment has 2"), "{refused}");
    assert_eq!(tree(directory.path()), Vec::<PathBuf>::new());
}

#[test]
fn a_directory_of_others_is_refused_and_left_alone() {
    let directory = tempfile::tempdir().unwrap();
    std::fs::create_dir_all(directory.path().join("1/thesis")).unwrap();
    let config = config(directory.path(), &["1", "2"]);
    assert!(refusal(&config).contains("thesis"));
    assert_eq!(tree(directory.path()).len(), 2);
}

#[test]
fn a_first_start_that_was_cut_off_is_finished() {
    let directory = tempfile::tempdir().unwrap();
    let config = config(directory.path(), &["1", "2"]);
    // The state after an interruption before the last identity file was written.
    let disk: Arc<dyn Disk> = Arc::new(RealDisk);
    disk.create_dirs(&directory.path().join("1")).unwrap();
    let options = Options {
        durability: Durability::Strict,
        cache_bytes: 1 << 20,
        write_buffer_bytes: 1 << 20,
        voters: 1,
        open_files: None,
    };
    let metrics = Arc::new(Metrics::new().unwrap());
    drop(
        MetadataStore::open(
            &[ReplicaPlace::new("1", directory.path().join("1/meta"))],
            &options,
            metrics,
            &SystemClock,
        )
        .unwrap(),
    );
    let deployment_id = DeploymentId::from_bytes([7; 16]);
    let identity = VolumeIdentity {
        volume_id: VolumeId::from_bytes([1; 16]),
        deployment_id,
        created: SystemClock.now(),
    };
    Volume::format(Arc::clone(&disk), &directory.path().join("2"), identity).unwrap();
    start_and_stop(&config);
    start_and_stop(&config);
    assert_eq!(Volume::open(disk, &directory.path().join("1")).unwrap().deployment(), deployment_id);
}

#[test]
fn a_volume_that_lost_its_identity_gets_no_new_one() {
    let directory = tempfile::tempdir().unwrap();
    let config = config(directory.path(), &["1", "2"]);
    start_and_stop(&config);
    let identity = directory.path().join("1/holdall-volume.json");
    let kept = directory.path().join("kept");
    std::fs::rename(&identity, &kept).unwrap();
    assert!(refusal(&config).contains("1 contains data, but its identity file"));
    assert!(!identity.exists());
    std::fs::rename(&kept, &identity).unwrap();
    start_and_stop(&config);
}

/// The home directory of a container can be a volume, and it may not contain other files at the first start.
#[test]
fn the_list_of_used_volumes_is_outside_the_volumes() {
    let directory = tempfile::tempdir().unwrap();
    let mut config = config(directory.path(), &["1"]);
    config.storage.state_directories = ["1/state", "state"].map(|name| directory.path().join(name)).into();
    start_and_stop(&config);
    assert!(!directory.path().join("1/state").exists());
    assert!(directory.path().join("state/volumes.json").exists());
}

#[test]
fn only_a_rollback_of_the_volumes_changes_the_fingerprint_for_sync_clients() {
    let directory = tempfile::tempdir().unwrap();
    let mut config = config(directory.path(), &["1"]);
    config.storage.state_directories = vec![directory.path().join("state")];
    // The first call for a user is a commit.
    let run = |users: usize| {
        let (running, _) = start_serving(&config).unwrap_or_else(|error| panic!("{error}"));
        let (runtime, mut fingerprint) = (storage::runtime().unwrap(), String::new());
        for user in (0..users).map(|number| number.to_string()) {
            fingerprint =
                runtime.block_on(running.store.folders().restore_fingerprint(&user, &[], true)).unwrap();
        }
        stop(running);
        fingerprint
    };
    let (first, volume, snapshot) = (run(1), directory.path().join("1"), directory.path().join("snapshot"));
    assert!(
        std::process::Command::new("cp").arg("-a").args([&volume, &snapshot]).status().unwrap().success()
    );
    assert_eq!(run(20), first);
    std::fs::remove_dir_all(&volume).unwrap();
    std::fs::rename(&snapshot, &volume).unwrap();
    let second = run(1);
    assert_ne!(second, first);
    assert_eq!(run(1), second);
}

#[test]
fn two_servers_cannot_share_a_volume() {
    let directory = tempfile::tempdir().unwrap();
    let (running, _) =
        start_serving(&config(directory.path(), &["1"])).unwrap_or_else(|error| panic!("{error}"));
    let refused = refusal(&config(directory.path(), &["1"]));
    assert!(refused.contains("in use by another process"), "{refused}");
    stop(running);
    start_and_stop(&config(directory.path(), &["1"]));
}

#[test]
fn a_taken_address_leaves_no_trace() {
    let directory = tempfile::tempdir().unwrap();
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut config = config(directory.path(), &["1"]);
    config.listen.admin_address = taken.local_addr().unwrap();
    let refused = refusal(&config);
    assert!(refused.contains("admin") && refused.contains("--admin-address"), "{refused}");
    assert_eq!(tree(directory.path()), Vec::<PathBuf>::new());
}
