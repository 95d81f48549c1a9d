//! Replication to another Holdall when the source bucket is deleted or restored.

use std::time::Duration;
use std::time::Instant;

use serde_json::Value;
use serde_json::json;

use crate::harness::process::Process;
use crate::harness::process::argument;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;
use crate::harness::server::Server;

const VERSIONED: &str = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";

const TARGETS: &str = "/admin/v1/replication-targets";

/// Returns a source, a target that has its object `/photos/key`, and the id of that target.
fn replicated() -> (Process, Server, String) {
    let (source, target) = (Process::start(1, &[]), Server::start());
    for client in [source.s3(), target.client()] {
        assert_eq!(client.put("/photos", "").status, 200);
        assert_eq!(client.put("/photos?versioning", VERSIONED).status, 200);
    }
    let url = format!("http://{}/photos", target.address());
    let new = json!({"bucket": "photos", "url": url, "access_key": ACCESS_KEY, "secret_key": SECRET_KEY, "deletes": true});
    let admin = source.admin();
    let added = admin
        .request("POST", TARGETS)
        .header("content-type", "application/json")
        .body(new.to_string())
        .send();
    assert_eq!(added.status, 201, "{}", added.text());
    assert_eq!(source.s3().put("/photos/key", "content").status, 200);
    settle(&source);
    let id = report(&source)["id"].as_str().unwrap().to_owned();
    (source, target, id)
}

fn report(source: &Process) -> Value {
    serde_json::from_slice::<Value>(&source.admin().get(TARGETS).body).unwrap()["targets"][0].take()
}

/// Waits until the queue is empty and no pass runs.
#[track_caller]
fn settle(source: &Process) {
    let begun = Instant::now();
    let is_idle = |report: Value| report["waiting"] == 0 && report["pass"]["ended"].is_string();
    while !is_idle(report(source)) {
        assert!(begun.elapsed() < Duration::from_secs(120), "{}", source.log());
        std::thread::sleep(Duration::from_millis(100));
    }
}

#[test]
fn a_rule_that_has_lost_its_deletions_shows_it() {
    let (source, _target, id) = replicated();
    assert_eq!(report(&source)["deletes"], true);
    let rules = source.s3().get("/photos?replication").text();
    let rules = rules.replace("<DeleteReplication><Status>Enabled</Status></DeleteReplication>", "");
    assert_eq!(source.s3().put("/photos?replication", rules.as_str()).status, 200);
    assert_eq!(report(&source)["deletes"], false);
    assert!(source.run_ok(&["replication", "check", &id]).contains("do not copy permanent deletions"));
}

#[test]
fn a_bucket_stays_until_its_target_has_its_deletions() {
    for is_administrator in [false, true] {
        let (source, mut target, id) = replicated();
        let client = source.s3();
        let head = client.head("/photos/key");
        let version = format!("/photos/key?versionId={}", head.header("x-amz-version-id").unwrap());
        target.stop();
        assert_eq!(client.delete("/photos").code(), "BucketNotEmpty");
        assert_eq!(client.delete(&version).status, 204);
        let refused = client.delete("/photos").text();
        assert!(refused.contains(&format!("holdall replication remove {id} --force")), "{refused}");
        match is_administrator {
            true => drop(source.run_ok(&["replication", "remove", &id, "--force"])),
            false => assert_eq!(client.delete("/photos?replication").status, 204),
        }
        assert_eq!(client.delete("/photos").status, 204);
    }
}

#[test]
fn a_repair_from_a_restored_source_keeps_newer_tags() {
    let (mut source, target, id) = replicated();
    let (backup, volume) = (tempfile::tempdir().unwrap(), source.volume(0));
    source.run_ok(&["backup", "create", argument(backup.path())]);
    let tags = "<Tagging><TagSet><Tag><Key>state</Key><Value>newer</Value></Tag></TagSet></Tagging>";
    assert_eq!(source.s3().put("/photos/key?tagging", tags).status, 200);
    settle(&source);
    source.kill();
    std::fs::remove_dir_all(&volume).unwrap();
    std::fs::create_dir(&volume).unwrap();
    source.run_ok(&["backup", "restore", argument(backup.path()), argument(&volume)]);
    source.resume(1, &[]).unwrap();
    source.run_ok(&["adopt", "--yes"]);
    let repair = || {
        let code = source.run(&["replication", "verify", &id, "--repair"]).code;
        settle(&source);
        (code, target.client().get("/photos/key?tagging").text().contains("newer"))
    };
    // Before a comparison, there is no difference to accept.
    source.run_ok(&["replication", "discard", &id]);
    assert_eq!(repair(), (1, true));
    source.run_ok(&["replication", "discard", &id]);
    assert_eq!(repair(), (0, false));
}
