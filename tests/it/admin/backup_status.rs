//! The status names everything that keeps a backup target from protecting the data, and all damage that a restore meets.
#![allow(clippy::disallowed_methods, reason = "the tests damage files")]

use std::path::Path;
use std::path::PathBuf;

use super::command::wait_for;
use crate::harness::process::Process;
use crate::harness::process::argument;

/// Starts a server with one object in a part file. Returns it with the folder of its backup.
fn with_backup() -> (Process, PathBuf) {
    let process = Process::start(1, &[]);
    let folder = process.volume(9);
    process.s3().put("/bucket", "");
    assert_eq!(process.s3().put("/bucket/key", "x".repeat(300_000)).status, 200);
    process.run_ok(&["backup", "create", argument(&folder)]);
    (process, folder)
}

/// Changes a byte in the middle of each file below a directory.
fn damage(directory: &Path) {
    for path in std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            damage(&path);
        } else {
            let mut bytes = std::fs::read(&path).unwrap();
            let middle = bytes.len() / 2;
            bytes[middle] ^= 1;
            std::fs::write(path, bytes).unwrap();
        }
    }
}

fn await_finding(process: &Process) {
    process.run_ok(&["job", "start", "backup"]);
    wait_for("the finding", || process.run(&["status"]).out.contains("has damaged files"));
}

#[test]
fn a_paused_job_is_reported_while_there_is_a_target() {
    let process = Process::start(1, &[]);
    let (folder, is_reported) =
        (process.volume(9), || process.run(&["status"]).out.contains("job resume backup"));
    process.run_ok(&["backup", "create", argument(&folder)]);
    assert!(!is_reported());
    process.run_ok(&["job", "pause", "backup"]);
    assert!(is_reported());
    process.run_ok(&["backup", "remove", argument(&folder)]);
    assert!(!is_reported());
}

#[test]
fn a_damaged_manifest_that_a_verification_has_found_is_reported() {
    let process = Process::start(1, &[]);
    let (folder, older) = (process.volume(9), "20200101T000000-000Z");
    process.run_ok(&["backup", "create", argument(&folder)]);
    std::fs::write(folder.join("backups").join(older), "junk").unwrap();
    assert_eq!(process.run(&["backup", "verify", argument(&folder), "--id", older]).code, 1);
    await_finding(&process);
}

#[test]
fn the_next_backup_replaces_a_file_at_which_a_restore_has_failed() {
    let of_bucket = ["--bucket", "bucket", "--into", "copy"];
    for (files, options) in [
        ("pages", &of_bucket[..]),
        ("packs", &of_bucket),
        ("packs", &["8"]),
        ("parts", &["8", "--skip-damaged"]),
    ] {
        let (process, folder) = with_backup();
        damage(&folder.join(files));
        let restore = process.run(&[&["backup", "restore", argument(&folder)], options].concat());
        assert_eq!(restore.code, 1, "{files} {options:?}: {restore:?}");
        await_finding(&process);
        process.run_ok(&["backup", "create", argument(&folder)]);
        process.run_ok(&["backup", "verify", argument(&folder)]);
    }
}

#[test]
fn an_object_that_a_restore_can_neither_read_nor_repair_is_reported() {
    let (process, folder) = with_backup();
    process.run_ok(&["job", "pause", "scrub"]);
    damage(&folder.join("parts"));
    damage(&process.volume(0).join("blobs"));
    let restore =
        process.run(&["backup", "restore", argument(&folder), "--bucket", "bucket", "--into", "copy"]);
    assert_eq!(restore.code, 1, "{restore:?}");
    wait_for("the lost object", || process.run(&["status"]).out.contains("neither a valid copy"));
    assert!(process.run(&["status"]).out.contains("has damaged files"));
}

#[test]
fn a_backup_has_the_bad_copies_repaired_that_it_reads() {
    let process = Process::start(2, &["--replicas", "2"]);
    process.run_ok(&["job", "pause", "scrub"]);
    process.s3().put("/bucket", "");
    // A read begins with either volume, so one of so many objects meets the damaged one.
    for number in 0..24 {
        assert_eq!(process.s3().put(&format!("/bucket/{number}"), "x".repeat(300_000)).status, 200);
    }
    damage(&process.volume(0).join("blobs"));
    process.run_ok(&["backup", "create", argument(&process.volume(9))]);
    wait_for("a repair", || {
        std::fs::read_dir(process.volume(0).join("quarantine")).is_ok_and(|files| files.count() > 0)
    });
}

#[test]
fn damage_that_the_target_does_not_record_is_not_forgotten() {
    let (process, folder) = with_backup();
    damage(&folder.join("packs"));
    // Permissions do not stop root, but no file can replace a directory.
    std::fs::create_dir_all(folder.join("damaged/obstacle")).unwrap();
    let verified = process.run(&["backup", "verify", argument(&folder)]);
    assert!(verified.code == 1 && verified.err.contains("does not learn of the damage"), "{verified:?}");
    let restore =
        process.run(&["backup", "restore", argument(&folder), "--bucket", "bucket", "--into", "copy"]);
    assert_eq!(restore.code, 1, "{restore:?}");
    std::fs::remove_dir_all(folder.join("damaged")).unwrap();
    assert!(process.run(&["status"]).out.contains("has damaged files"));
    assert!(process.run(&["backup", "list", "--json"]).out.contains("has damaged files"));
    process.run_ok(&["backup", "create", argument(&folder)]);
    process.run_ok(&["backup", "verify", argument(&folder)]);
    assert!(!process.run(&["status"]).out.contains("has damaged files"));
}

#[test]
fn a_damaged_description_is_reported_and_replaced_and_stops_no_restore() {
    for name in ["holdall-backup.json", "holdall-backup.spare"] {
        let (process, folder) = with_backup();
        let sound = std::fs::read_to_string(folder.join(name)).unwrap();
        std::fs::write(folder.join(name), sound.replace(r#""salt":""#, r#""salt":"0"#)).unwrap();
        let verified = process.run(&["backup", "verify", argument(&folder)]);
        assert!(verified.code == 1 && verified.out.contains(name), "{verified:?}");
        process.run_ok(&["backup", "restore", argument(&folder), "--bucket", "bucket", "--into", "copy"]);
        process.run_ok(&["job", "start", "backup"]);
        wait_for("the finding", || {
            process.run(&["status"]).out.contains("damaged copy of holdall-backup.json")
        });
        process.run_ok(&["backup", "create", argument(&folder)]);
        assert_eq!(std::fs::read_to_string(folder.join(name)).unwrap(), sound);
        assert!(!process.run(&["status"]).out.contains("holdall-backup.json"));
    }
}
