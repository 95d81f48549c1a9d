//! Command `holdall check`: exit codes, JSON output, and a rebuild that is killed.
#![allow(clippy::disallowed_methods, reason = "the tests simulate a disk that loses files")]

use std::path::Path;
use std::process::Command;
use std::process::Output;
use std::time::Duration;

use super::deployment::TestDeployment;
use super::deployment::VOLUMES;

fn command(deployment: &TestDeployment, options: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_holdall"));
    command.arg("check").args(["--replicas", "2"]).args(options).env_clear();
    command.args((0..VOLUMES).map(|number| deployment.volume(number))).stdin(std::process::Stdio::null());
    command
}

fn run(deployment: &TestDeployment, options: &[&str]) -> (i32, String, String) {
    let Output { status, stdout, stderr } = command(deployment, options).output().unwrap();
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
    (status.code().unwrap(), text(stdout), text(stderr))
}

fn move_away(path: &Path) {
    std::fs::rename(path, path.with_file_name("away")).unwrap();
}

#[test]
fn the_exit_code_depends_on_the_findings() {
    let deployment = TestDeployment::new();
    let (code, out, err) = run(&deployment, &["--deep"]);
    assert_eq!(code, 0, "{out}{err}");
    assert!(out.contains("Clean:") && out.contains("every block was read") && err.is_empty(), "{out}{err}");

    let copy = deployment.copies(deployment.blob("large")).pop().unwrap();
    std::fs::remove_file(copy).unwrap();
    let (code, out, _) = run(&deployment, &[]);
    assert_eq!(code, 1, "{out}");
    assert!(out.contains("of bucket/large: 1 of 2") && out.contains("1 finding."), "{out}");
    let (code, out, _) = run(&deployment, &["--json"]);
    assert_eq!(code, 1);
    let json: serde_json::Value = serde_json::from_str(&out).unwrap();
    assert_eq!(json["findings"][0]["kind"], "blob-short-unknown");
    assert_eq!(json["findings"][0]["severity"], "degraded");
    assert_eq!(json["counts"]["objects"], 9);

    (0..VOLUMES)
        .map(|number| deployment.volume(number).join("meta"))
        .filter(|meta| meta.exists())
        .for_each(|meta| move_away(&meta));
    let (code, _, err) = run(&deployment, &[]);
    assert_eq!(code, 2);
    assert!(err.contains("none of the volumes holds metadata"), "{err}");
    let (code, _, err) = run(&deployment, &["--replicas", "9"]);
    assert_eq!(code, 2, "{err}");
}

#[test]
fn a_rebuild_needs_confirmation_and_survives_being_killed() {
    let deployment = TestDeployment::new();
    let (code, _, err) = run(&deployment, &["--rebuild-metadata", "--yes"]);
    assert!(code == 2 && err.contains("can be opened") && err.contains("--force"), "{code} {err}");
    assert_eq!(deployment.findings(false), []);
    let (code, out, err) = run(&deployment, &["--rebuild-metadata", "--force"]);
    assert_eq!(code, 2);
    assert!(err.contains("Nothing was changed") && out.contains("meta.lost-1"), "{out}{err}");
    assert_eq!(deployment.findings(false), []);
    for millis in [0, 20, 40] {
        let mut child = command(&deployment, &["--rebuild-metadata", "--force", "--yes"]);
        let mut child = child.stdout(std::process::Stdio::null()).spawn().unwrap();
        std::thread::sleep(Duration::from_millis(millis));
        child.kill().unwrap();
        child.wait().unwrap();
    }
    let (code, out, err) = run(&deployment, &["--rebuild-metadata", "--include-uploads", "--force", "--yes"]);
    assert_eq!(code, 0, "{out}{err}");
    assert!(out.contains("Restored") && out.contains("Lost, because the part files"), "{out}");
    assert!(out.contains("compression setting"), "{out}");
    assert_eq!(deployment.findings(true), []);
}
