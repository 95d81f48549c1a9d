//! Parity, roles and classes, as an operator sees them.

use std::process::Command;

use serde_json::json;

use super::api::Api;
use super::command::wait_for;
use crate::harness::process::Process;
use crate::harness::process::argument;
use crate::harness::process::output_of;

/// Returns the line of `holdall status` with this title, without the title.
fn fact(process: &Process, title: &str) -> String {
    let out = process.run(&["status"]).out;
    out.lines().find_map(|line| line.strip_prefix(title)).unwrap_or_default().trim().to_owned()
}

fn has_metric(process: &Process, line: &str) -> bool {
    process.admin().get("/metrics").text().lines().any(|other| other.starts_with(line))
}

#[test]
fn six_volumes_with_a_parity_of_two_show_their_shards_and_their_tolerance() {
    let mut process = Process::start(6, &["--parity", "2"]);
    assert_eq!(process.s3().put("/bucket", "").status, 200);
    assert_eq!(process.s3().put("/bucket/key", vec![7; 2 << 20]).status, 200);
    // Nobody has asked for the status yet.
    wait_for("the gauges", || has_metric(&process, r#"holdall_volume_failures_tolerated{of="data"} 2"#));
    assert!(has_metric(&process, r#"holdall_usable_bytes{pool="all"} "#));
    assert!(process.log().contains("with 4+2 shards on 6 volumes"), "{}", process.log());

    process.run_ok(&["job", "start", "rebalance"]);
    wait_for("the census", || fact(&process, "stored as") == "4+2: 1 blob");
    assert_eq!(fact(&process, "may fail"), "2 volumes (data: 2, metadata: 2)");
    let status = Api::new(&process).get("/admin/v1/status");
    let (pool, disk) =
        (&status["protection"]["pools"][0], status["volumes"][0]["capacity_bytes"].as_u64().unwrap());
    let usable = pool["usable_bytes"].as_u64().unwrap();
    assert!((disk / 2..=disk * 2 / 3).contains(&usable), "all volumes share one disk: {status}");

    process.kill();
    let volumes = format!("{}/{{0...5}}", argument(process.volume(0).parent().unwrap()));
    let checked = process.run_ok(&["check", "--parity", "2", &volumes]);
    assert!(checked.contains("3 copies of each blob, or all of its shards"), "{checked}");

    let forgotten = "shards are stored, but the server has no parity";
    assert!(!process.log().contains(forgotten));
    process.resume(6, &[]).unwrap();
    assert!(process.log().contains(forgotten), "{}", process.log());
    wait_for("the warning", || {
        process.run(&["status"]).out.contains("1 blob has shards, but the server has no parity")
    });
    process.kill();
    process.resume(6, &["--parity", "3"]).unwrap();
    let remedy = "1 blob has a lower parity than the settings ask for: run `holdall job start recode`";
    wait_for("the reason", || process.run(&["status"]).out.contains(remedy));
    assert_eq!(Api::new(&process).get("/admin/v1/status")["reasons"], json!([remedy]));
    process.run_ok(&["job", "start", "recode"]);
    wait_for("the conversion", || {
        process.run(&["status"]).code == 0 && fact(&process, "stored as") == "3+3: 1 blob"
    });
}

#[test]
fn the_cluster_checks_of_minio_fail_when_more_volumes_are_lost_than_the_parity() {
    let mut process = Process::start(7, &["--parity", "2"]);
    for (lost, status) in [([5, 6].as_slice(), 200), (&[4], 503)] {
        process.kill();
        lost.iter().for_each(|number| std::fs::remove_dir_all(process.volume(*number)).unwrap());
        process.resume(7, &["--parity", "2"]).unwrap();
        let probe = |name: &str| {
            process.s3().request("GET", &format!("/minio/health/{name}")).anonymous().send().status
        };
        assert_eq!(["cluster", "cluster/read", "live"].map(probe), [status, status, 200]);
    }
}

#[test]
fn two_lost_volumes_are_replaced_one_after_the_other() {
    let mut process = Process::start(6, &["--parity", "2"]);
    assert_eq!(process.s3().put("/bucket", "").status, 200);
    assert_eq!(process.s3().put("/bucket/key", vec![7; 2 << 20]).status, 200);
    let usable = |process: &Process| {
        Api::new(process).get("/admin/v1/status")["protection"]["pools"][0]["usable_bytes"].as_u64().unwrap()
    };
    let (before, lost) = (usable(&process), [process.volume(4), process.volume(5)]);
    process.kill();
    lost.iter().for_each(|path| std::fs::remove_dir_all(path).unwrap());
    process.resume(6, &["--parity", "2"]).unwrap();
    assert_eq!(usable(&process), before, "all volumes share one disk");
    assert!(fact(&process, "note").contains("holdall volume replace"));

    let [first, second] = lost.each_ref().map(|path| argument(path));
    let ended = process.run(&["volume", "replace", first, first]);
    let rest =
        format!("The repair is not complete: copies or shards are still missing while {second} cannot");
    assert!(ended.code == 0 && ended.err.contains(&rest), "{ended:?}");
    assert!(fact(&process, "may fail").contains("(data: 1,"), "the new volume has its shard");
    let ended = process.run(&["volume", "replace", second, second]);
    assert!(ended.code == 0 && !ended.err.contains("not complete"), "{ended:?}");
    assert_eq!(fact(&process, "repair queue"), "empty");
    let volumes = Api::new(&process).get("/admin/v1/volumes");
    let voters = volumes["volumes"].as_array().unwrap().iter().filter(|it| it["metadata"]["voter"] == true);
    assert_eq!(voters.count(), 5, "{volumes}");
    let key = |number| std::fs::read(process.volume(number).join("master-key.hex")).ok();
    wait_for("the master key on the new voter", || {
        key(4).or(key(5)).is_some_and(|copy| Some(copy) == key(0))
    });
}

/// Renames three of five volumes, and returns their paths.
#[expect(clippy::disallowed_methods, reason = "disks disappear")]
fn lose_majority(process: &Process) -> Vec<String> {
    let mut followers: Vec<String> = Vec::new();
    wait_for("all replicas", || {
        let list = Api::new(process).get("/admin/v1/volumes");
        let volumes = list["volumes"].as_array().unwrap().iter();
        let following = volumes.filter(|volume| volume["metadata"]["role"] == "follower");
        followers = following.map(|volume| volume["path"].as_str().unwrap().to_owned()).collect();
        followers.len() == 4
    });
    // The leader stays, so there is no election.
    followers.truncate(3);
    followers.iter().for_each(|path| std::fs::rename(path, format!("{path}.away")).unwrap());
    followers
}

#[test]
fn a_server_without_commits_still_makes_the_backups_that_are_due() {
    let (process, folders) =
        (Process::start(5, &["--parity", "2"]), [(); 2].map(|()| tempfile::tempdir().unwrap()));
    let targets = folders.each_ref().map(|folder| argument(folder.path()));
    assert_eq!(process.s3().put("/bucket", "").status, 200);
    for target in targets {
        process.run_ok(&["backup", "create", target, "--every", "1s"]);
    }
    process.run_ok(&["job", "pause", "backup"]);
    // At most one backup is running, so the other target cannot get this object before the commits end.
    assert_eq!(process.s3().put("/bucket/key", "text").status, 200);
    lose_majority(&process);
    wait_for("the end of commits", || process.run(&["status"]).out.contains("metadata accepts no commits"));
    process.run_ok(&["job", "resume", "backup"]);
    for target in targets {
        wait_for("the backup", || process.run_ok(&["backup", "verify", target]).contains("with 1 version"));
    }
}

#[test]
#[expect(clippy::disallowed_methods, reason = "disks disappear and return")]
fn a_server_that_loses_the_majority_of_its_replicas_says_that_writes_fail() {
    let process = Process::start(5, &["--parity", "2"]);
    assert_eq!(process.s3().put("/bucket", "").status, 200);
    let probes =
        || ["", "/write", "/read"].map(|kind| process.admin().get(&format!("/health/ready{kind}")).status);
    let lost = lose_majority(&process);
    wait_for("the health checks", || probes() == [503, 503, 200]);
    assert!(process.run(&["status"]).out.contains("- all writes fail: metadata accepts no commits"));
    wait_for("the refusal", || {
        process.run(&["volume", "remove", "--force", &lost[0]]).err.contains("follow docs/guides/recovery.md")
    });

    lost.iter().for_each(|path| std::fs::rename(format!("{path}.away"), path).unwrap());
    wait_for("the majority", || probes() == [200; 3]);
    assert_eq!(process.s3().put("/bucket/key", "text").status, 200);
}

#[test]
fn a_replacement_that_gives_up_an_object_needs_force() {
    let mut process = Process::start(6, &["--parity", "1"]);
    assert_eq!(process.s3().put("/bucket", "").status, 200);
    assert_eq!(process.s3().put("/bucket/key", vec![7; 4 << 20]).status, 200);
    process.stop();
    let lost = [process.volume(4), process.volume(5)];
    lost.iter().for_each(|path| std::fs::remove_dir_all(path).unwrap());
    process.resume(6, &["--parity", "1"]).unwrap();

    let replace = ["volume", "replace", argument(&lost[0]), argument(&lost[0]), "--no-wait"];
    let refused = process.run(&replace);
    assert!(refused.code == 1 && refused.err.contains("with force"), "{refused:?}");
    let forced = process.run_ok(&[&replace[..], &["--force"]].concat());
    assert!(forced.contains("has replaced the old volume"), "{forced}");
}

#[test]
fn too_few_volumes_refuse_our_parity_but_not_that_of_minio() {
    let mut process = Process::start_with(2, &[], &[("MINIO_STORAGE_CLASS_STANDARD", "EC:2")]);
    let shortage = "a parity of 2 needs 3 volumes for data, but the deployment has 2";
    assert!(process.log().contains(&format!("has no effect: {shortage}")), "{}", process.log());
    assert_eq!(Api::new(&process).get("/admin/v1/redundancy")["replicas"], 2);
    process.kill();
    assert!(process.resume(2, &["--parity", "2"]).unwrap_err().contains(shortage));

    let new = [process.volume(8), process.volume(9)];
    let listeners = ["--address", "127.0.0.1:0", "--admin-address", "127.0.0.1:0"];
    let refused = process
        .run(&[&["serve", "--parity", "2", argument(&new[0]), argument(&new[1])], &listeners[..]].concat());
    assert!(refused.code == 1 && refused.err.contains(shortage) && !new[0].exists(), "{refused:?}");
}

#[test]
fn roles_and_classes_are_set_listed_and_checked() {
    let mut process = Process::start_with(3, &[], &[("MINIO_STORAGE_CLASS_STANDARD", "EC:3")]);
    let paths = [0, 1, 2, 3].map(|number| process.volume(number));
    let [first, second, third, fourth] = paths.each_ref().map(|path| argument(path));
    process.run_ok(&["volume", "add", fourth, "--role", "metadata", "--class", "ssd", "--no-wait"]);
    process.run_ok(&["volume", "set", first, second, "--class", "hdd"]);
    let table = process.run_ok(&["volume", "set", first, "--role", "data"]);
    let labels = table.lines().skip(1).map(|line| line.split_whitespace().rev().take(2).collect::<Vec<_>>());
    assert_eq!(
        labels.collect::<Vec<_>>(),
        [["hdd", "data"], ["hdd", "both"], ["-", "both"], ["ssd", "metadata"]]
    );
    assert!(fact(&process, "note").ends_with("there are 2 and 1"));
    wait_for("the move of a replica", || {
        process.run(&["status"]).code == 0 && fact(&process, "metadata").starts_with("3 replicas")
    });

    let refused = process.run(&["volume", "set", first, second, third, "--role", "metadata"]);
    assert_eq!(refused.code, 1, "{refused:?}");
    let api = Api::new(&process);
    let id = api.get("/admin/v1/volumes")["volumes"][0]["id"].clone();
    for (status, body) in [
        (400, json!({"volumes": [id]})),
        (400, json!({"volumes": [], "class": "ssd"})),
        (400, json!({"volumes": [id], "role": "fast"})),
        (400, json!({"volumes": [id], "class": "tape"})),
        (404, json!({"volumes": [id, "0".repeat(32)], "role": "both"})),
        (200, json!({"volumes": [id], "class": "none"})),
    ] {
        assert_eq!(api.request("POST", "/admin/v1/volume-labels", &body.to_string()).0, status, "{body}");
    }
    let volume = api.get(&format!("/admin/v1/volumes/{}", id.as_str().unwrap()));
    assert_eq!((&volume["role"], &volume["class"]), (&json!("data"), &json!(null)));

    // There are four volumes, but only three for data.
    process.kill();
    let shortage = "a parity of 3 needs 4 volumes for data, but the deployment has 3";
    assert!(process.resume(4, &["--parity", "3"]).unwrap_err().contains(shortage));
    process.resume(4, &[]).unwrap();
    assert!(process.log().contains(&format!("has no effect: {shortage}")), "{}", process.log());
    assert_eq!(process.s3().put("/bucket", "").status, 200);
}

#[test]
fn the_doctor_says_what_a_parity_would_gain() {
    let mut process = Process::start(4, &[]);
    let (address, volumes) = (process.address().to_string(), process.volume(0).with_file_name("{0...3}"));
    let advice = |process: &Process, options: &[&str]| {
        let out =
            process.run(&[&["doctor", "--address", &address, argument(&volumes)], options].concat()).out;
        out.contains("advice   with --parity 2 (2+2 shards)")
    };
    assert!(advice(&process, &[]));
    process.kill();
    assert!(advice(&process, &[]) && !advice(&process, &["--parity", "2"]));
}

#[test]
fn a_start_with_too_few_open_files_is_refused_with_the_numbers() {
    let mut process = Process::start(6, &["--parity", "2"]);
    process.kill();
    let mut command = Command::new("sh");
    command.args([
        "-c",
        r#"ulimit -n 256 && exec timeout 60 "$@""#,
        "sh",
        env!("CARGO_BIN_EXE_holdall"),
        "serve",
    ]);
    command.args(["--address", "127.0.0.1:0", "--admin-address", "127.0.0.1:0", "--parity", "2"]);
    command.args((0..6).map(|number| process.volume(number)));
    command.envs([("HOLDALL_WORKERS", "64"), ("HOLDALL_CONSOLE_ADDRESS", "off")]);
    let refused =
        output_of(command.env("HOLDALL_STATE_DIRECTORY", process.volume(0).with_file_name("state")));
    assert_eq!(refused.code, 1, "{refused:?}");
    assert!(
        refused.err.contains("the limit of open files is 256, and the server needs at least"),
        "{refused:?}"
    );
    assert!(!refused.err.contains("panicked") && !refused.out.contains("S3"), "{refused:?}");
}
