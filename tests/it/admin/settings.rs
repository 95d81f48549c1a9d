//! The command `holdall config`, and changes of settings while the server runs.
#![allow(clippy::disallowed_methods, reason = "the tests act as operator, who writes configuration files")]

use std::path::Path;
use std::process::Command;
use std::process::Stdio;
use std::time::Duration;
use std::time::Instant;

use serde_json::Value;

use crate::harness::process::CommandOutput;
use crate::harness::process::Process;
use crate::harness::process::argument;
use crate::harness::process::output_of;

/// Maximum time for a change to appear in the log.
const TIMEOUT: Duration = Duration::from_secs(30);

fn holdall(arguments: &[&str]) -> CommandOutput {
    output_of(Command::new(env!("CARGO_BIN_EXE_holdall")).args(arguments).env_clear())
}

fn check(text: &[u8]) -> CommandOutput {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("holdall.toml");
    std::fs::write(&path, text).unwrap();
    holdall(&["config", "check", argument(&path)])
}

#[test]
fn all_problems_of_a_configuration_file_are_explained_at_once() {
    let checked = check(
        "[listen]\nadress = \"0.0.0.0:9000\"\nworkers = 1.5\n\n[limits]\nkeep_alive = \"30\"\n\
         [storage]\n  volumes = [\"/a\", \"/a\"]\n"
            .as_bytes(),
    );
    assert_eq!(checked.code, 1, "{checked:?}");
    let lines: Vec<&str> = checked.out.lines().collect();
    for (line, parts) in [
        (0, ["line 2, column 1", "did you mean address?"]),
        (1, ["line 3, column 1", "a number from 1 to 256, not a float"]),
        (2, ["line 6, column 1", "did you mean \"30s\"?"]),
        (3, ["line 8, column 3", "/a is given twice"]),
        (4, ["is not valid", "4 problems"]),
    ] {
        assert!(parts.iter().all(|part| lines[line].contains(part)), "{parts:?}\n{}", checked.out);
    }
}

#[test]
fn files_of_every_editor_are_valid_and_typographic_quotes_are_explained() {
    for text in ["", "\u{feff}[s3]\r\nregion = \"eu\"\r\n"] {
        let checked = check(text.as_bytes());
        assert!(checked.code == 0 && checked.out.contains("is valid"), "{checked:?}");
    }
    let checked = check("[s3]\nregion = “eu”\n".as_bytes());
    assert!(checked.code == 1 && checked.out.contains("line 2, column 10"), "{checked:?}");
    assert!(
        checked.out.contains("plain quotation mark") && checked.out.contains("1 problem."),
        "{checked:?}"
    );
}

#[test]
fn the_settings_in_force_are_shown_with_their_sources() {
    let shown = holdall(&["config", "show", "--changed", "--json", "--region", "eu", "/d{1...2}"]);
    let expected = serde_json::json!([
        { "setting": "storage.volumes", "value": "/d1, /d2", "source": "option", "name": "VOLUME" },
        { "setting": "s3.region", "value": "eu", "source": "option", "name": "--region" },
    ]);
    assert_eq!(serde_json::from_str::<Value>(&shown.out).unwrap(), expected, "{shown:?}");
    let all = holdall(&["config", "show"]);
    assert!(all.code == 0 && all.out.contains("limits.keep_alive"), "{all:?}");
    assert_eq!(holdall(&["config", "show", "--replicas", "none"]).code, 2);
}

/// Changes the configuration file of a server and waits until it has reloaded it.
fn reload(process: &Process, file: &Path, text: &str, expected: &str) {
    std::fs::write(file, text).unwrap();
    process.reload();
    let begun = Instant::now();
    while !process.log().contains(expected) {
        assert!(begun.elapsed() < TIMEOUT, "{expected} is missing in the log:\n{}", process.log());
        std::thread::sleep(Duration::from_millis(50));
    }
}

#[test]
fn a_running_server_applies_changed_settings() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("holdall.toml");
    std::fs::write(&file, "").unwrap();
    let mut process = Process::start(1, &["--config", argument(&file)]);
    let client = process.s3();
    assert_eq!(client.put("/bucket", "").status, 200);

    reload(&process, &file, "[rate]\nrequests = \"none\"\n", "the settings were not reloaded");
    assert_eq!(client.get("/bucket").status, 200);

    let text = "[rate]\nrequests = 1\n[log]\nlevel = \"error\"\n[limits]\nkeep_alive = \"60s\"\n";
    reload(&process, &file, text, "changed=3");
    let log = process.log();
    assert!(log.contains("the changed setting applies now setting=\"rate.requests\""), "{log}");
    assert!(
        log.contains("the changed setting applies after a restart setting=\"limits.keep_alive\""),
        "{log}"
    );
    let statuses: Vec<u16> = (0..5).map(|_| client.get("/bucket").status).collect();
    assert!(statuses.contains(&503), "{statuses:?}");

    // Without the setting, the default applies again, also for the level of the log.
    reload(&process, &file, "", "changed=2");
    let statuses: Vec<u16> = (0..5).map(|_| client.get("/bucket").status).collect();
    assert_eq!(statuses, [200; 5]);
    process.kill();
}

#[test]
fn a_command_fails_without_a_panic_if_it_cannot_print() {
    let list_to = |out: Stdio| {
        output_of(
            Command::new(env!("CARGO_BIN_EXE_holdall")).args(["config", "show"]).env_clear().stdout(out),
        )
    };
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let closed = list_to(writer.into());
    assert_eq!((closed.code, closed.err.as_str()), (141, ""));
    let full = list_to(std::fs::File::create("/dev/full").unwrap().into());
    assert!(full.code == 1 && full.err.contains("cannot write to standard output"), "{full:?}");
}
