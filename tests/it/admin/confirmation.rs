//! `--dry-run`, `--yes` and the prompt of commands that destroy something.

use std::io::Write as _;
use std::process::Command;
use std::process::Stdio;

use crate::harness::process::Process;
use crate::harness::process::argument;

/// Runs a command on a terminal, on which `answer` is typed. Returns its exit code and the screen.
fn on_terminal(process: &Process, arguments: &str, answer: &str) -> (i32, String) {
    let holdall = process.command(&[]);
    let mut script = Command::new("script");
    script.args(["-qec", &format!("'{}' {arguments}", holdall.get_program().display()), "/dev/null"]);
    script.envs(holdall.get_envs().filter_map(|(name, value)| Some((name, value?))));
    let mut child = script.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut keyboard = child.stdin.take().unwrap();
    keyboard.write_all(answer.as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    (output.status.code().unwrap(), String::from_utf8(output.stdout).unwrap())
}

#[test]
fn a_terminal_asks_and_a_script_does_not() {
    let process = Process::start(1, &[]);
    let exists = |name| process.run_ok(&["account", "list"]).contains(name);
    for name in ["blue", "green", "red"] {
        process.run_ok(&["account", "create", name]);
    }
    let (code, screen) = on_terminal(&process, "account delete blue", "no\n");
    assert!(code == 1 && screen.contains("This deletes the account blue") && exists("blue"), "{screen}");
    assert_eq!(on_terminal(&process, "account delete blue", "delete\n").0, 0);
    let (code, screen) = on_terminal(&process, "account delete green --yes", "");
    assert!(code == 0 && !screen.contains("Type"), "{screen}");
    let script = process.run(&["account", "delete", "red"]);
    assert_eq!(script.out, "Deleted the account red with its users, roles, policies and keys.\n");
    assert_eq!(script.err, "");
    assert!(!exists("blue") && !exists("green") && !exists("red"));
}

#[test]
#[expect(clippy::disallowed_methods, reason = "damages a backup")]
fn a_dry_run_names_the_damaged_backups() {
    let process = Process::start(1, &[]);
    let folder = process.volume(9);
    let target = argument(&folder);
    process.run_ok(&["backup", "create", target]);
    let damaged = folder.join("backups/20200101T000000-000Z");
    std::fs::write(&damaged, "junk").unwrap();
    let ended = process.run(&["backup", "verify", target, "--remove-damaged", "--dry-run"]);
    assert!(ended.err.contains("This deletes backups/20200101T000000-000Z") && damaged.exists(), "{ended:?}");
}

#[test]
fn a_dry_run_names_the_loss_and_changes_nothing() {
    let process = Process::start(3, &[]);
    let (client, target, volume) = (process.s3(), process.volume(9), process.volume(2));
    let (target, volume) = (argument(&target), argument(&volume));
    client.put("/bucket", "");
    process.run_ok(&["bucket", "trash", "bucket", "--retention", "7d"]);
    client.put("/bucket/key", "content");
    client.delete("/bucket/key");
    process.run_ok(&["account", "create", "blue"]);
    process.run_ok(&["user", "create", "ann"]);
    process.run_ok(&["event-target", "add", "hook", "http://127.0.0.1:1/"]);
    let json =
        |arguments: &[&str]| serde_json::from_str::<serde_json::Value>(&process.run_ok(arguments)).unwrap();
    let key = json(&["key", "create", "--user", "ann", "--json"])["access_key"].as_str().unwrap().to_owned();
    let backup = json(&["backup", "create", target, "--json"])["last"]["id"].as_str().unwrap().to_owned();
    let state = || {
        let lists = [
            "account list",
            "user list",
            "key list --user ann",
            "event-target list",
            "trash list bucket",
            "backup list",
        ];
        let lists = lists.map(|line| process.run_ok(&Vec::from_iter(line.split(' '))));
        let volumes = json(&["volume", "list", "--json"])["volumes"].as_array().unwrap().len();
        (lists, process.run_ok(&["backup", "list", target]), volumes)
    };
    let (before, new) = (state(), process.volume(3));
    let commands: [(&[&str], &str); 12] = [
        (&["account", "delete", "blue"], "deletes the account blue"),
        (&["user", "delete", "ann", "--force"], "user/ann with its keys"),
        (&["user", "revoke", "ann"], "revokes all credentials"),
        (&["key", "delete", &key], &key),
        (&["event-target", "remove", "hook"], "removes the target hook"),
        (&["event-target", "discard", "hook", "--all"], "deletes 0 events"),
        (&["trash", "empty", "bucket"], "deletes the entries of bucket"),
        (&["backup", "delete", target, "--id", &backup], "deletes 1 backup"),
        (&["backup", "remove", target], "stops all backups"),
        (&["volume", "remove", volume, "--force"], "Data that exists only there is lost"),
        (&["volume", "add", argument(&new), "--force"], "Objects that only this disk knows are deleted"),
        (&["site", "remove"], "primary, without a standby"),
    ];
    for (command, loss) in commands {
        let ended = process.run(&[command, &["--dry-run", "--yes"]].concat());
        assert!(ended.code == 0 && ended.err.contains(loss), "{command:?}: {ended:?}");
        assert!(ended.err.ends_with("Dry run: nothing was changed.\n"), "{command:?}: {ended:?}");
    }
    assert_eq!(state(), before);
    for missing in
        [["user", "delete", "bob"], ["event-target", "remove", "other"], ["backup", "remove", volume]]
    {
        assert_eq!(process.run(&[&missing[..], &["--dry-run"]].concat()).code, 1, "{missing:?}");
    }
}

#[test]
fn a_dry_run_fails_without_its_target() {
    let process = Process::start(1, &[]);
    process.run_ok(&["account", "create", "blue"]);
    process.run_ok(&["user", "create", "ann"]);
    process.run_ok(&["user", "create", "bob"]);
    let created = process.run_ok(&["key", "create", "--account", "blue", "--json"]);
    let created: serde_json::Value = serde_json::from_str(&created).unwrap();
    let (key, volume, missing) =
        (created["access_key"].as_str().unwrap(), process.volume(0), process.volume(9));
    let cases: [(&[&str], i32, &str); 6] = [
        (&["key", "delete", key], 0, "the root user of the account blue"),
        (&["key", "delete", "MISSING"], 1, "there is no key MISSING"),
        (&["user", "hand-over", "bob", "--to", "ann"], 0, "files of bob"),
        (&["user", "hand-over", "carl", "--to", "ann"], 1, "there is no user carl"),
        (&["deployment-key", "rotate", argument(&volume)], 0, "revokes all sessions"),
        (&["deployment-key", "rotate", argument(&missing)], 1, "there is no volume"),
    ];
    for (command, code, text) in cases {
        let ended = process.run(&[command, &["--dry-run"]].concat());
        assert!(ended.code == code && ended.err.contains(text), "{command:?}: {ended:?}");
    }
}
