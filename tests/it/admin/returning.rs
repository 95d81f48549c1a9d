//! Volumes that return after a removal, or after a recovery of the metadata.

use std::path::Path;
use std::path::PathBuf;

use holdall::sys::disk::Disk as _;
use holdall::sys::disk::RealDisk;
use holdall::sys::disk::read_file;
use holdall::sys::disk::replace_file;
use serde_json::Value;

use super::command::wait_for;
use crate::harness::process::Process;
use crate::harness::process::argument;

const ROSTERS: [&str; 2] = ["holdall-roster.json", "holdall-roster.spare"];

fn hide(path: &Path) {
    RealDisk.rename(path, &path.with_extension("hidden")).unwrap();
}

fn show(path: &Path) {
    RealDisk.rename(&path.with_extension("hidden"), path).unwrap();
}

/// Returns a stopped server whose third volume was replaced while it was absent, and the present path of that volume.
fn after_a_replacement() -> (Process, PathBuf) {
    let mut process = Process::start(3, &[]);
    assert_eq!(process.s3().put("/bucket", "").status, 200);
    assert_eq!(process.s3().put("/bucket/key", vec![7; 1 << 20]).status, 200);
    process.stop();
    let (place, old) = (process.volume(2), process.volume(9));
    RealDisk.rename(&place, &old).unwrap();
    process.resume(3, &[]).unwrap();
    process.run_ok(&["volume", "replace", argument(&place), argument(&place), "--no-wait"]);
    process.stop();
    (process, old)
}

/// Starts the server, and returns the message with which `volume add` refuses a volume.
fn refusal(process: &mut Process, old: &Path) -> Option<String> {
    process.resume(3, &[]).unwrap();
    let added = process.run(&["volume", "add", argument(old), "--no-wait"]);
    (added.code != 0).then_some(added.err)
}

/// Makes `volume` the only voter while the other volumes are absent.
fn adopt_alone(process: &Process, volume: &Path, others: &[PathBuf]) {
    others.iter().for_each(|path| hide(path));
    process.run_ok(&["metadata", "adopt", "--from", argument(volume), argument(volume), "--yes"]);
    others.iter().for_each(|path| show(path));
}

#[test]
fn a_replaced_volume_returns() {
    let (mut process, old) = after_a_replacement();
    assert_eq!(refusal(&mut process, &old), None);
}

#[test]
fn a_replaced_volume_does_not_return_after_a_rebuild_even_if_that_was_killed() {
    for failpoints in ["", "check::rebuild::before_voters=kill"] {
        let (mut process, old) = after_a_replacement();
        let first = process.volume(0);
        let mut rebuild = process.command(&["metadata", "rebuild", argument(&first), "--force", "--yes"]);
        let is_killed = cfg!(feature = "failpoints") && !failpoints.is_empty();
        assert_eq!(
            rebuild.env("HOLDALL_FAILPOINTS", failpoints).output().unwrap().status.success(),
            !is_killed
        );
        assert!(refusal(&mut process, &old).unwrap().contains("rebuilt without it"));
    }
}

#[test]
fn a_replaced_volume_does_not_return_after_its_own_replica_was_adopted() {
    let (mut process, old) = after_a_replacement();
    adopt_alone(&process, &old, &[0, 1, 2].map(|number| process.volume(number)));
    assert!(refusal(&mut process, &old).unwrap().contains("adopted or rebuilt without the others"));
    process.run_ok(&["volume", "add", argument(&old), "--force"]);
    process.stop();
    process.resume(3, &[]).unwrap();
    assert_eq!(process.s3().get("/bucket/key").body, vec![7; 1 << 20]);
}

#[test]
fn a_member_that_was_adopted_alone_is_refused_with_a_damaged_roster() {
    for (damaged, reason) in
        [(&ROSTERS[..1], "rebuilt without the others"), (&ROSTERS, "missing or unreadable")]
    {
        let mut process = Process::start(3, &[]);
        process.stop();
        let [first, second, third] = [0, 1, 2].map(|number| process.volume(number));
        adopt_alone(&process, &third, &[first, second]);
        damaged.iter().for_each(|name| replace_file(&RealDisk, &third.join(name), b"damaged").unwrap());
        assert!(process.resume(3, &[]).unwrap_err().contains("choose a side"));
        hide(&third);
        process.resume(2, &[]).unwrap();
        show(&third);
        wait_for("the refusal", || process.run(&["status"]).out.contains(reason));
    }
}

#[test]
fn a_second_adoption_takes_in_a_volume_that_no_roster_lists() {
    let mut process = Process::start(2, &["--replicas", "1"]);
    let keys = Vec::from_iter((0..12).map(|number| format!("/bucket/{number}")));
    assert_eq!(process.s3().put("/bucket", "").status, 200);
    keys.iter().for_each(|key| assert_eq!(process.s3().put(key, vec![7; 100_000]).status, 200));
    process.stop();
    let [first, second] = [0, 1].map(|number| process.volume(number));
    for volume in [&first, &second] {
        ROSTERS.iter().for_each(|name| RealDisk.remove(&volume.join(name)).unwrap());
    }
    adopt_alone(&process, &first, &[]);
    assert!(process.resume(2, &[]).unwrap_err().contains("choose a side"));
    process.run_ok(&[
        "metadata",
        "adopt",
        "--yes",
        "--from",
        argument(&first),
        argument(&first),
        argument(&second),
    ]);
    process.resume(2, &[]).unwrap();
    keys.iter().for_each(|key| assert_eq!(process.s3().get(key).body.len(), 100_000));
}

#[test]
fn a_lone_replica_without_a_roster_starts_only_after_an_adoption_and_overwrites_no_other() {
    for damaged in [&ROSTERS[..1], &ROSTERS] {
        let mut process = Process::start(3, &[]);
        process.stop();
        let [first, second, third] = [0, 1, 2].map(|number| process.volume(number));
        hide(&first);
        process.resume(3, &[]).unwrap();
        assert_eq!(process.s3().put("/bucket", "").status, 200);
        assert_eq!(process.s3().put("/bucket/key", "later").status, 200);
        process.stop();
        show(&first);
        damaged.iter().for_each(|name| replace_file(&RealDisk, &first.join(name), b"damaged").unwrap());
        [&second, &third].into_iter().for_each(|path| hide(path));
        assert!(process.resume(1, &[]).unwrap_err().contains("Nothing was written"));
        adopt_alone(&process, &first, &[]);
        process.resume(1, &[]).unwrap();
        process.stop();
        [&second, &third].into_iter().for_each(|path| show(path));
        assert!(process.resume(3, &[]).unwrap_err().contains("choose a side"));
        let paths = [&first, &second, &third].map(|path| argument(path));
        process.run_ok(&[&["metadata", "adopt", "--yes", "--from", paths[1]][..], &paths].concat());
        process.resume(3, &[]).unwrap();
        assert_eq!(process.s3().get("/bucket/key").text(), "later");
    }
}

#[test]
fn a_start_writes_either_roster_file_again_and_the_check_misses_both() {
    let mut process = Process::start(1, &[]);
    process.stop();
    let volume = process.volume(0);
    for name in [ROSTERS[1], ROSTERS[0]] {
        RealDisk.remove(&volume.join(name)).unwrap();
        process.resume(1, &[]).unwrap();
        process.kill();
        assert!(read_file(&RealDisk, &volume.join(name)).is_ok(), "{name}");
    }
    ROSTERS.iter().for_each(|name| RealDisk.remove(&volume.join(name)).unwrap());
    let checked = process.run(&["check", argument(&volume)]);
    assert!(checked.code != 0 && checked.err.contains("metadata adopt --from"), "{checked:?}");
}

#[test]
fn after_an_adoption_the_lost_disks_are_replaced_one_by_one() {
    let mut process = Process::start(3, &[]);
    process.stop();
    let [first, second, third] = [0, 1, 2].map(|number| process.volume(number));
    [&second, &third].into_iter().for_each(|path| hide(path));
    adopt_alone(&process, &first, &[]);
    process.resume(3, &[]).unwrap();
    for lost in [&second, &third] {
        process.run_ok(&["volume", "replace", argument(lost), argument(lost)]);
    }
    // The first scrub has missed the absent disks.
    process.run_ok(&["job", "start", "scrub"]);
    wait_for("a healthy status", || process.run(&["status"]).code == 0);
}

#[test]
fn newer_replicas_that_return_one_by_one_after_an_adoption_are_kept() {
    let mut process = Process::start(3, &[]);
    process.stop();
    let [first, second, third] = [0, 1, 2].map(|number| process.volume(number));
    hide(&first);
    process.resume(3, &[]).unwrap();
    assert_eq!(process.s3().put("/bucket", "").status, 200);
    assert_eq!(process.s3().put("/bucket/key", "later").status, 200);
    process.stop();
    show(&first);
    adopt_alone(&process, &first, &[second.clone(), third.clone()]);
    hide(&third);
    assert!(process.resume(3, &[]).unwrap_err().contains("choose a side"));
    hide(&second);
    process.resume(3, &[]).unwrap();
    for (number, returning) in [&second, &third].into_iter().enumerate() {
        show(returning);
        wait_for("the refusal", || {
            process.run(&["status"]).out.matches("rebuilt without it").count() > number
        });
    }
    process.stop();
    adopt_alone(&process, &second, &[]);
    process.resume(3, &[]).unwrap();
    assert_eq!(process.s3().get("/bucket/key").text(), "later");
}

#[test]
fn a_member_does_not_return_after_its_own_replica_was_adopted() {
    let mut process = Process::start(3, &[]);
    process.stop();
    let [first, second, third] = [0, 1, 2].map(|number| process.volume(number));
    adopt_alone(&process, &third, &[first, second]);
    hide(&third);
    process.resume(2, &[]).unwrap();
    // The revision of the others overtakes that of the absent volume.
    for number in [3, 4] {
        process.run_ok(&["volume", "add", argument(&process.volume(number)), "--no-wait"]);
    }
    show(&third);
    wait_for("the refusal", || {
        process.run(&["status"]).out.contains("adopted or rebuilt without the others")
    });
    process.stop();
    assert!(process.resume(3, &[]).unwrap_err().contains("choose a side"));
    adopt_alone(&process, &process.volume(0), &[]);
    process.resume(3, &[]).unwrap();
}

#[test]
fn members_that_missed_a_rebuild_stay_out_until_a_side_is_chosen() {
    let mut process = Process::start(3, &[]);
    assert_eq!(process.s3().put("/bucket", "").status, 200);
    assert_eq!(process.s3().put("/bucket/small", "only in the metadata").status, 200);
    process.stop();
    let [first, second, third] = [0, 1, 2].map(|number| process.volume(number));
    [&second, &third].into_iter().for_each(|path| hide(path));
    process.run_ok(&["metadata", "rebuild", argument(&first), "--force", "--yes"]);
    process.resume(1, &[]).unwrap();
    [&second, &third].into_iter().for_each(|path| show(path));
    wait_for("the refusals", || process.run(&["status"]).out.matches("rebuilt without it").count() >= 2);
    process.stop();
    assert!(process.resume(3, &[]).unwrap_err().contains("choose a side"));
    if cfg!(feature = "failpoints") {
        let mut rebuild = process.command(&["metadata", "rebuild", argument(&first), "--force", "--yes"]);
        let killed = rebuild.env("HOLDALL_FAILPOINTS", "check::rebuild::before_renames=kill").output();
        assert!(!killed.unwrap().status.success());
        assert!(process.resume(3, &[]).unwrap_err().contains("choose a side"));
    }
    adopt_alone(&process, &second, &[]);
    process.resume(3, &[]).unwrap();
    assert_eq!(process.s3().get("/bucket/small").text(), "only in the metadata");
}

#[test]
fn a_majority_that_has_continued_is_not_overwritten_and_keeps_its_new_volume() {
    let mut process = Process::start(3, &[]);
    process.stop();
    let [first, second, third, added] = [0, 1, 2, 3].map(|number| process.volume(number));
    hide(&third);
    process.resume(2, &[]).unwrap();
    process.run_ok(&["volume", "add", argument(&added), "--no-wait"]);
    assert_eq!(process.s3().put("/bucket", "").status, 200);
    assert_eq!(process.s3().put("/bucket/key", "later").status, 200);
    process.stop();
    show(&third);
    // The adopted roster gets the highest revision.
    for _ in 0..5 {
        adopt_alone(&process, &third, &[first.clone(), second.clone(), added.clone()]);
    }
    assert!(process.resume(4, &[]).unwrap_err().contains("choose a side"));
    let checked = process.run(&["check", argument(&first)]);
    assert!(checked.code != 0 && checked.err.contains("choose a side"), "{checked:?}");
    if cfg!(feature = "failpoints") {
        let mut adopt =
            process.command(&["metadata", "adopt", "--from", argument(&first), argument(&first), "--yes"]);
        assert!(
            !adopt
                .env("HOLDALL_FAILPOINTS", "check::adopt::after_rename=kill")
                .output()
                .unwrap()
                .status
                .success()
        );
        assert!(process.resume(4, &[]).unwrap_err().contains("choose a side"));
    }
    adopt_alone(&process, &first, &[]);
    process.resume(4, &[]).unwrap();
    assert_eq!(process.s3().get("/bucket/key").text(), "later");
}

#[test]
fn a_replaced_volume_of_unknown_history_returns_only_by_force() {
    for doubt in ["or unreadable", "is missing", "rebuilt without it", "recorded no recoveries"] {
        let (mut process, old) = after_a_replacement();
        let (rosters, identity) = (ROSTERS.map(|name| old.join(name)), old.join("holdall-volume.json"));
        match doubt {
            "or unreadable" => {
                rosters.iter().for_each(|path| replace_file(&RealDisk, path, b"damaged").unwrap())
            }
            "is missing" => rosters.iter().for_each(|path| RealDisk.remove(path).unwrap()),
            "rebuilt without it" => adopt_alone(&process, &process.volume(0), &[]),
            _ => {
                let mut document: Value =
                    serde_json::from_slice(&read_file(&RealDisk, &identity).unwrap()).unwrap();
                document["format"] = 1.into();
                replace_file(&RealDisk, &identity, document.to_string().as_bytes()).unwrap();
            }
        }
        assert!(refusal(&mut process, &old).unwrap().contains(doubt), "{doubt}");
        let add = ["volume", "add", argument(&old), "--no-wait"];
        assert!(process.run(&add).err.contains(doubt), "a refusal must not change the volume");
        process.run_ok(&[&add[..], &["--force"]].concat());
        process.stop();
        process.resume(3, &[]).unwrap();
    }
}

#[test]
fn no_command_trusts_a_removed_volume_that_was_used_on_its_own() {
    let mut process = Process::start(3, &[]);
    process.stop();
    let [first, second, old, elsewhere] = [0, 1, 2, 9].map(|number| process.volume(number));
    RealDisk.rename(&old, &elsewhere).unwrap();
    process.resume(2, &[]).unwrap();
    process.run_ok(&["volume", "remove", argument(&old), "--force"]);
    process.stop();
    RealDisk.rename(&elsewhere, &old).unwrap();
    [&first, &second].into_iter().for_each(|path| hide(path));
    for _ in 0..5 {
        process.run_ok(&["metadata", "adopt", "--from", argument(&old), argument(&old), "--yes"]);
    }
    [&first, &second].into_iter().for_each(|path| show(path));

    let (first, old) = (argument(&first), argument(&old));
    for is_rebuilt in [false, true] {
        if is_rebuilt {
            process.run_ok(&["metadata", "rebuild", first, "--force", "--yes"]);
        }
        for command in [
            &["check"][..],
            &["metadata", "adopt", "--yes", "--from", first],
            &["metadata", "rebuild", "--force", "--yes"],
        ] {
            let refused = process.run(&[command, &[old, first]].concat());
            assert!(refused.code != 0 && refused.err.contains("in use since"), "{command:?}: {refused:?}");
        }
        assert!(process.resume(3, &[]).unwrap_err().contains("in use since"));
    }
}
