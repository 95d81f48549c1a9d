//! Commands `holdall volume`, `holdall job` and `holdall status`.
#![allow(clippy::disallowed_methods, reason = "the tests act as operator, and simulate a damaged disk")]

use std::path::Path;
use std::time::Duration;
use std::time::Instant;

use serde_json::Value;

use crate::harness::process::Process;
use crate::harness::process::argument;
use crate::harness::process::output_of;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;

/// Maximum time for each step.
const TIMEOUT: Duration = Duration::from_secs(60);

fn json(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_else(|error| panic!("{error}: {text}"))
}

pub fn wait_for(what: &str, mut is_done: impl FnMut() -> bool) {
    let begun = Instant::now();
    while !is_done() {
        assert!(begun.elapsed() < TIMEOUT, "{what} takes too long");
        std::thread::sleep(Duration::from_millis(200));
    }
}

fn body(number: usize) -> Vec<u8> {
    vec![number as u8; 100_000 + number]
}

fn fill(process: &Process, objects: usize) {
    let client = process.s3();
    assert_eq!(client.put("/bucket", "").status, 200);
    for number in 0..objects {
        assert_eq!(client.put(&format!("/bucket/{number}"), body(number)).status, 200);
    }
}

fn assert_filled(process: &Process, objects: usize) {
    let client = process.s3();
    for number in 0..objects {
        assert_eq!(client.get(&format!("/bucket/{number}")).body, body(number));
    }
}

/// Changes one byte of a part file.
fn damage(volume: &Path) {
    let shards = std::fs::read_dir(volume.join("blobs")).unwrap();
    let mut files = shards.flat_map(|shard| std::fs::read_dir(shard.unwrap().path()).unwrap());
    let file = files.next().unwrap().unwrap().path();
    let mut bytes = std::fs::read(&file).unwrap();
    bytes[50_000] ^= 1;
    std::fs::write(file, bytes).unwrap();
}

fn repaired(process: &Process) -> bool {
    let status = json(&process.run(&["status", "--json"]).out);
    status["redundancy"]["queued"] == 0 && status["redundancy"]["quarantined_files"] == 1
}

#[test]
fn volumes_can_be_added_drained_and_removed() {
    let mut process = Process::start(3, &["--replicas", "2"]);
    fill(&process, 30);
    let list = process.run_ok(&["volume", "list"]);
    assert_eq!(list.lines().count(), 4, "{list}");
    for number in 0..3 {
        assert!(list.contains(argument(&process.volume(number))), "{list}");
    }

    // Relative paths start at the current directory of the command.
    let added = process.run_ok(&["volume", "add", "3"]);
    assert!(added.contains("was added to the deployment"), "{added}");
    let volumes = json(&process.run_ok(&["volume", "--json", "list"]));
    let added = &volumes["volumes"][3];
    assert_eq!(added["path"], argument(&process.volume(3)));

    let second = process.volume(1);
    let refused = process.run(&["volume", "remove", argument(&second)]);
    assert_eq!(refused.code, 1, "{refused:?}");
    assert!(refused.err.contains("drain it first"), "{refused:?}");
    let drained = process.run(&["volume", "drain", argument(&second)]);
    assert_eq!(drained.code, 0, "{drained:?}");
    assert!(drained.out.contains("is drained and can be removed"), "{drained:?}");
    let id = volumes["volumes"][1]["id"].as_str().unwrap();
    let removed = process.run_ok(&["volume", "remove", &id[..10]]);
    assert!(removed.contains("was removed from the deployment"), "{removed}");
    let list = process.run_ok(&["volume", "list"]);
    assert!(list.lines().count() == 4 && !list.contains(argument(&second)), "{list}");
    assert_filled(&process, 30);

    // The path stays in the configuration, first with its disk and then without.
    for is_unmounted in [false, true] {
        process.stop();
        if is_unmounted {
            std::fs::remove_dir_all(&second).unwrap();
        }
        let paths = [0, 1, 2, 3].map(|number| process.volume(number));
        process.run_ok(
            &[&["check", "--replicas", "2"], &paths.each_ref().map(|path| argument(path))[..]].concat(),
        );
        process.resume(4, &["--replicas", "2"]).unwrap();
        assert!(process.log().contains("was removed, so the path is not used"), "{}", process.log());
        assert_eq!(second.exists(), !is_unmounted);
        assert_filled(&process, 30);
    }
}

#[test]
fn the_wait_for_a_cancelled_drain_fails() {
    let process = Process::start(3, &["--replicas", "2"]);
    let first = process.volume(0);
    process.run_ok(&["job", "pause", "rebalance"]);
    let mut drain = process.command(&["volume", "drain", argument(&first)]);
    let waiting = std::thread::spawn(move || output_of(&mut drain));
    wait_for("the drain", || process.run_ok(&["volume", "list"]).contains("draining"));
    process.run_ok(&["volume", "undrain", argument(&first)]);
    let ended = waiting.join().unwrap();
    assert!(ended.code == 1 && ended.err.contains("was cancelled"), "{ended:?}");
}

#[test]
fn a_drain_can_be_cancelled() {
    let process = Process::start(3, &["--replicas", "2"]);
    let first = process.volume(0);
    let volume = json(&process.run_ok(&["volume", "drain", argument(&first), "--no-wait", "--json"]));
    assert_eq!(volume["state"], "draining");
    process.run_ok(&["volume", "undrain", argument(&first)]);
    let volumes = json(&process.run_ok(&["volume", "list", "--json"]));
    assert_eq!(volumes["volumes"][0]["state"], "active");
}

fn scrub_job(process: &Process) -> Value {
    let jobs = json(&process.run_ok(&["job", "list", "--json"]));
    let jobs = jobs["jobs"].as_array().unwrap().clone();
    jobs.into_iter().find(|job| job["name"] == "scrub").unwrap()
}

/// Waits for the first scrub, which starts automatically. A scrub cannot be started while it runs.
fn wait_for_first_scrub(process: &Process) {
    wait_for("the first scrub", || {
        let job = scrub_job(process);
        job["state"] == "idle" && !job["last_finished"].is_null()
    });
}

#[test]
fn a_scrub_can_be_started_paused_and_limited() {
    let process = Process::start(3, &[]);
    fill(&process, 20);
    let job = || scrub_job(&process);
    let has_ended = || job()["state"] == "idle" && !job()["last_finished"].is_null();
    wait_for_first_scrub(&process);
    let before = job()["last_finished"].clone();
    // The copies have 6 MB, so the scrub takes several seconds at 256 KiB per second.
    let set = process.run_ok(&["job", "rate", "scrub", "256KiB"]);
    assert!(set.contains("256.0 KiB/s"), "{set}");
    process.run_ok(&["job", "start", "scrub"]);
    wait_for("the start of the scrub", || job()["state"] == "running");
    let table = process.run_ok(&["job", "list"]);
    assert!(table.contains("scrub") && table.contains("256.0 KiB/s"), "{table}");
    process.run_ok(&["job", "pause", "scrub"]);
    assert_eq!(job()["state"], "paused");
    process.run_ok(&["job", "resume", "scrub"]);
    assert_eq!(job()["last_finished"], before, "it was too fast: {}", job());
    process.run_ok(&["job", "rate", "scrub", "unlimited"]);
    wait_for("the scrub", || has_ended() && job()["last_finished"] != before);
    let status = json(&process.run_ok(&["status", "--json"]));
    assert_eq!(status["redundancy"]["last_scrub"]["bad"], 0, "{status}");
}

#[test]
fn the_status_is_degraded_after_a_damaged_copy() {
    let process = Process::start(3, &[]);
    fill(&process, 3);
    wait_for("the healthy status", || process.run(&["status"]).code == 0);
    let screen = process.run_ok(&["status"]);
    assert!(screen.starts_with("Healthy."), "{screen}");
    wait_for_first_scrub(&process);
    damage(&process.volume(2));
    process.run_ok(&["job", "start", "scrub"]);
    // The damaged copy is repaired, but the finding remains in the status until the next scrub.
    let is_found = || process.run(&["status"]).out.contains("1 corrupt copy");
    wait_for("the end of the scrub and the repair", || is_found() && repaired(&process));
    let degraded = process.run(&["status"]);
    assert!(
        degraded.out.starts_with("DEGRADED\n  - ") && degraded.out.contains("1 corrupt copy"),
        "{degraded:?}"
    );
    process.run_ok(&["job", "start", "scrub"]);
    wait_for("the healthy status after the repair", || process.run(&["status"]).code == 0);
    assert_filled(&process, 3);
}

#[test]
fn errors_contain_a_solution() {
    let process = Process::start(1, &[]);
    let fails = |command: &mut std::process::Command, code: i32, words: &[&str]| {
        let ended = output_of(command);
        assert_eq!(ended.code, code, "{ended:?}");
        assert!(ended.err.starts_with("holdall: ") && ended.err.lines().count() == 1, "{ended:?}");
        for word in words {
            assert!(ended.err.contains(word), "{word}: {ended:?}");
        }
    };
    fails(
        &mut process.command_without_credentials(&["volume", "list"]),
        1,
        &["HOLDALL_ACCESS_KEY", "--credentials"],
    );
    fails(&mut process.command_without_credentials(&["status"]), 2, &["there are no credentials"]);
    let mut wrong = process.command_without_credentials(&["status"]);
    wrong.env("HOLDALL_ACCESS_KEY", ACCESS_KEY).env("HOLDALL_SECRET_KEY", "another-secret-key");
    fails(&mut wrong, 2, &["does not accept these credentials"]);
    let nowhere = ["job", "list", "--admin-address", "127.0.0.1:1"];
    fails(&mut process.command(&nowhere), 1, &["127.0.0.1:1", "Is the server running?"]);
    fails(&mut process.command(&["job", "start", "nothing"]), 1, &["there is no job \"nothing\""]);
    fails(&mut process.command(&["volume", "drain", "zzz"]), 1, &["`holdall volume list` shows all"]);
    fails(
        &mut process.command(&["status", "--credentials", "none.toml"]),
        2,
        &["there is no file none.toml"],
    );
}

#[test]
fn credentials_can_be_read_from_a_file() {
    use std::os::unix::fs::PermissionsExt as _;
    let process = Process::start(1, &[]);
    let file = process.volume(9);
    let text = format!("[credentials]\naccess_key = \"{ACCESS_KEY}\"\nsecret_key = \"{SECRET_KEY}\"\n");
    let write = |path: &std::path::Path, mode: u32| {
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, &text).unwrap();
        std::fs::set_permissions(path, std::fs::Permissions::from_mode(mode)).unwrap();
    };
    write(&file, 0o600);
    let named = ["volume", "list", "--credentials", argument(&file)];
    assert_eq!(output_of(&mut process.command_without_credentials(&named)).code, 0);
    // The default file, in which a server without arguments stores generated credentials.
    write(&process.volume(0).with_file_name("data").join("credentials.toml"), 0o600);
    assert_eq!(output_of(&mut process.command_without_credentials(&["volume", "list"])).code, 0);
    write(&file, 0o644);
    let refused = output_of(&mut process.command_without_credentials(&named));
    assert!(refused.code == 1 && refused.err.contains("others than its owner"), "{refused:?}");
}
