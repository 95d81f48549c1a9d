//! Requests that succeed.

use std::path::PathBuf;
use std::time::Duration;

use super::NOW;
use super::TestListener;
use super::TestRequest;
use super::fake::id;
use super::fake::job;
use crate::api::admin::AdminError;
use crate::api::admin::AdminErrorKind;
use crate::api::admin::MembershipChange;
use crate::jobs::Command;
use crate::s3::date;

#[test]
fn a_volume_is_added_drained_and_removed() {
    let listener = TestListener::new();
    let added =
        listener.send(&TestRequest::new("POST", "/admin/v1/volumes").json(r#"{"path":"/mnt/disk4"}"#));
    assert_eq!(added.status, 201);
    let place = format!("/admin/v1/volumes/{}", id(4));
    assert_eq!((added.header("location"), added.json()["id"].as_str()), (&*place, Some(&*id(4).to_string())));
    assert_eq!(listener.get(&place).json()["path"], "/mnt/disk4");

    let drained = listener.post(&format!("{place}/drain"));
    assert_eq!((drained.status, drained.header("location")), (202, &*place));
    assert_eq!(drained.json()["state"], "draining");
    assert_eq!(listener.post(&format!("{place}/drain?force=true")).status, 202);
    assert_eq!(listener.post(&format!("{place}/undrain")).json()["state"], "active");

    let removed = listener.send(&TestRequest::new("DELETE", &place));
    assert_eq!((removed.status, removed.body.as_str()), (204, ""));
    assert_eq!(listener.get(&place).status, 404);
    assert_eq!(
        listener.send(&TestRequest::new("DELETE", &format!("/admin/v1/volumes/{}?force=true", id(3)))).status,
        204
    );
    let replace = TestRequest::new("POST", &format!("/admin/v1/volumes/{}/replace", id(1)))
        .json(r#"{"path":"/mnt/n"}"#);
    assert_eq!(listener.send(&replace).status, 202);
    assert_eq!(
        *listener.fake.changes.lock(),
        [
            MembershipChange::Add(PathBuf::from("/mnt/disk4")),
            MembershipChange::Drain(id(4), false),
            MembershipChange::Drain(id(4), true),
            MembershipChange::Undrain(id(4)),
            MembershipChange::Remove(id(4), false),
            MembershipChange::Remove(id(3), true),
            MembershipChange::Replace(id(1), PathBuf::from("/mnt/n")),
        ]
    );
}

#[test]
fn the_reply_contains_the_error_of_a_refused_change() {
    let listener = TestListener::new();
    let kinds = [
        (AdminErrorKind::Conflict, 409),
        (AdminErrorKind::Invalid, 400),
        (AdminErrorKind::Unavailable, 503),
        (AdminErrorKind::NotImplemented, 501),
    ];
    for (kind, status) in kinds {
        *listener.fake.refusal.lock() = Some(AdminError::new(kind, "it holds the last copy of 3 blobs"));
        let reply = listener.send(&TestRequest::new("DELETE", &format!("/admin/v1/volumes/{}", id(1))));
        assert_eq!(reply.status, status);
        assert!(reply.body.contains("it holds the last copy of 3 blobs"), "{reply:?}");
    }
}

#[test]
fn jobs_are_listed_and_accept_commands() {
    let listener = TestListener::new();
    assert_eq!(listener.get("/admin/v1/jobs").json()["jobs"].as_array().unwrap().len(), 3);
    assert_eq!(listener.get("/admin/v1/jobs/scrub").json()["name"], "scrub");
    assert_eq!(listener.post("/admin/v1/jobs/scrub/start").status, 202);
    assert_eq!(listener.post("/admin/v1/jobs/scrub/pause").status, 200);
    assert_eq!(listener.post("/admin/v1/jobs/repair/resume").status, 200);
    let rate = TestRequest::new("PUT", "/admin/v1/jobs/scrub/rate").json(r#"{"bytes_per_second":1048576}"#);
    assert_eq!(listener.send(&rate).status, 200);
    let expected = [
        ("scrub", Command::Start),
        ("scrub", Command::Pause),
        ("repair", Command::Resume),
        ("scrub", Command::Rate(1 << 20)),
    ];
    assert_eq!(*listener.fake.commands.lock(), expected.map(|(name, command)| (name.to_owned(), command)));
}

#[test]
fn a_migration_names_its_engines() {
    let listener = TestListener::new();
    let request = |body| TestRequest::new("POST", "/admin/v1/migration").json(body);
    let begun = listener.send(&request(r#"{"metadata":"postgresql://db/holdall","parts":"s3://parts@s3"}"#));
    assert_eq!((begun.status, begun.json()["name"].as_str()), (202, Some("migrate")));
    assert_eq!(*listener.fake.commands.lock(), [("s3://parts@s3".to_owned(), Command::Start)]);
    assert_eq!(listener.send(&request(r#"{"metadata":"postgresql://db/holdall"}"#)).status, 400);
}

#[test]
fn a_drain_shows_its_progress() {
    let listener = TestListener::new();
    let place = format!("/admin/v1/volumes/{}", id(2));
    let begun = listener.post(&format!("{place}/drain")).json();
    assert_eq!(begun["progress"]["done"], false, "{begun}");

    let mut running = job("rebalance");
    "running".clone_into(&mut running.state);
    running.started = Some(date::iso(NOW.plus(Duration::from_secs(1))));
    (running.done_bytes, running.total_bytes, running.eta_seconds) = (100, 350, Some(9));
    listener.fake.jobs.lock()[2] = running.clone();
    let progress = listener.get(&place).json()["progress"].clone();
    let expected = serde_json::json!({"job": "rebalance", "state": "running", "done": false, "done_bytes": 100, "left_bytes": 250, "eta_seconds": 9});
    assert_eq!(progress, expected);

    "idle".clone_into(&mut running.state);
    running.last_finished = Some(date::iso(NOW.plus(Duration::from_secs(20))));
    listener.fake.jobs.lock()[2] = running;
    assert_eq!(listener.get(&place).json()["progress"]["done"], true);
}

#[test]
fn the_status_contains_everything() {
    let listener = TestListener::new();
    let status = listener.get("/admin/v1/status").json();
    assert_eq!((&status["healthy"], &status["reasons"]), (&true.into(), &serde_json::json!([])));
    assert_eq!(status["volumes"].as_array().unwrap().len(), 3);
    listener.fake.redundancy.lock().queued = 2;
    let status = listener.get("/admin/v1/status").json();
    assert_eq!(status["healthy"], false);
    assert_eq!(
        status["reasons"],
        serde_json::json!(["2 blobs wait for repair: a copy or shard is missing or corrupt"])
    );
    assert_eq!(listener.get("/admin/v1/redundancy").json()["queued"], 2);
    assert_eq!(listener.send(&TestRequest::new("HEAD", "/admin/v1/status")).status, 200);
}
