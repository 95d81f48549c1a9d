//! Starts while the disks of all volumes are away. A disk is unmounted by moving its directory.
#![allow(clippy::disallowed_methods, reason = "they play the operator, who moves disks about")]

use std::os::unix::fs::symlink;

use holdall::sys::disk::is_on_root;

use crate::harness::process::Process;
use crate::harness::process::argument;

/// Kills a server with this number of volumes and unmounts all of them. The mount points remain.
fn unmounted(volumes: usize) -> Process {
    let mut process = Process::start(volumes, &[]);
    assert_eq!(process.s3().put("/photos", "").status, 200);
    process.kill();
    for number in 0..volumes {
        let mount_point = process.volume(number);
        std::fs::rename(&mount_point, mount_point.with_extension("disk")).unwrap();
        std::fs::create_dir(&mount_point).unwrap();
    }
    process
}

#[test]
fn a_start_without_any_disk_is_refused_and_writes_nothing() {
    for volumes in [1, 3] {
        let mut process = unmounted(volumes);
        let log = process.resume(volumes, &[]).unwrap_err();
        assert!(log.contains("/0") && log.contains("Mount the disks"), "{log}");
        for number in 0..volumes {
            let mount_point = process.volume(number);
            // This only works if the directory is empty.
            std::fs::remove_dir(&mount_point).unwrap();
            std::fs::rename(mount_point.with_extension("disk"), &mount_point).unwrap();
        }
        process.resume(volumes, &[]).unwrap();
        assert_eq!(process.s3().get("/photos").status, 200);
    }
}

#[test]
fn the_operator_can_create_a_new_deployment() {
    let mut process = unmounted(1);
    // A new disk is not proof that the old one is gone for good.
    std::fs::create_dir(process.volume(0).join("lost+found")).unwrap();
    assert!(process.resume(1, &[]).is_err());
    process.resume(1, &["--new-deployment"]).unwrap();
    assert_eq!(process.s3().get("/photos").status, 404);
    assert_eq!(process.s3().put("/music", "").status, 200);
    // The option does not affect a volume with data.
    process.kill();
    process.resume(1, &["--new-deployment"]).unwrap();
    assert_eq!(process.s3().get("/music").status, 200);
}

#[test]
fn a_deleted_directory_becomes_a_new_deployment() {
    let mut process = Process::start(1, &[]);
    process.kill();
    std::fs::remove_dir_all(process.volume(0)).unwrap();
    process.resume(1, &[]).unwrap();
}

/// The volume is a directory on the disk, so it is missing when the disk is. A link to a file system in memory
/// stands for the mount.
#[test]
#[ignore = "needs a directory on the root file system, and a separate /dev/shm: HOLDALL_TEST_ON_ROOT"]
fn a_missing_directory_is_only_created_on_a_mounted_disk() {
    let mounts = tempfile::tempdir_in(std::env::var("HOLDALL_TEST_ON_ROOT").unwrap()).unwrap();
    let disk = tempfile::tempdir_in("/dev/shm").unwrap();
    assert!(is_on_root(mounts.path()) && !is_on_root(disk.path()));
    let mount_point = mounts.path().join("disk");
    let volume = mount_point.join("data");
    symlink(disk.path(), &mount_point).unwrap();
    let mut process = Process::start(0, &[argument(&volume)]);
    process.kill();
    std::fs::remove_file(&mount_point).unwrap();
    std::fs::create_dir(&mount_point).unwrap();
    let log = process.resume(0, &[argument(&volume)]).unwrap_err();
    assert!(log.contains("Mount the disks") && !volume.exists(), "{log}");
    // The disk is mounted again, and the operator has deleted the directory.
    std::fs::remove_dir(&mount_point).unwrap();
    symlink(disk.path(), &mount_point).unwrap();
    std::fs::remove_dir_all(&volume).unwrap();
    process.resume(0, &[argument(&volume)]).unwrap();
}

/// Missing parents are created, with a warning.
#[test]
fn a_path_that_may_be_misspelled_is_named_in_the_log() {
    let mut process = Process::start(1, &[]);
    assert!(!process.log().contains("check the spelling"), "{}", process.log());
    process.kill();
    let path = process.volume(1).join("disk1");
    process.resume(0, &[argument(&path)]).unwrap();
    let log = process.log();
    assert!(log.lines().any(|line| line.contains("check the spelling") && line.contains("1/disk1")), "{log}");
}
