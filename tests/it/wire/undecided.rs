//! Replies to changes that find nothing to do, while an earlier commit may still take effect or be undone.

use std::time::Duration;
use std::time::Instant;

use holdall::sys::failpoint;
use holdall::sys::failpoint::Action;

use crate::harness::client::Client;
use crate::harness::server::Server;
use crate::identity::actor::element;
use crate::identity::actor::form;

fn until<T>(what: &str, find: impl Fn() -> Option<T>) -> T {
    let begun = Instant::now();
    loop {
        if let Some(found) = find() {
            return found;
        }
        assert!(begun.elapsed() < Duration::from_secs(60), "waited in vain for {what}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// Returns the failpoint before the writes of the metadata replica with this role.
fn failpoint_of(server: &Server, role: &str) -> String {
    let admin = server.client().at(server.admin_address());
    until(role, || {
        let list: serde_json::Value = serde_json::from_slice(&admin.get("/admin/v1/volumes").body).unwrap();
        let replica = list["volumes"].as_array()?.iter().find(|volume| volume["metadata"]["role"] == role)?;
        Some(format!("meta::replica::before_write::{}", replica["id"].as_str()?))
    })
}

/// Requests that change nothing once the first of them has completed an upload.
struct Changes {
    client: Client,
    upload: String,
    parts: String,
    join: String,
}

impl Changes {
    const USUAL_STATUSES: [u16; 6] = [200, 204, 204, 204, 200, 200];

    fn prepare(server: &Server) -> Self {
        let client = server.client_with_bucket("bucket");
        let (user, group) = (("UserName", "member"), ("GroupName", "team"));
        let join = form("AddUserToGroup", &[group, user]);
        for call in [&form("CreateUser", &[user]), &form("CreateGroup", &[group]), &join] {
            assert_eq!(client.call("iam", call).status, 200, "{call}");
        }
        assert_eq!(client.put("/bucket/file", "x").status, 200);
        let id = element(&client.request("POST", "/bucket/large?uploads").send(), "UploadId");
        let upload = format!("/bucket/large?uploadId={id}");
        let part = client.put(&format!("{upload}&partNumber=1"), "x");
        let parts = format!(
            "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{}</ETag></Part></CompleteMultipartUpload>",
            part.header("etag").unwrap()
        );
        Self { client, upload, parts, join }
    }

    fn complete(&self) -> u16 {
        self.client.request("POST", &self.upload).body(self.parts.as_str()).send().status
    }

    fn shows_the_object(&self) -> bool {
        self.client.get("/bucket/large").status == 200
    }

    /// Sends all requests at once.
    fn statuses(&self) -> [u16; 6] {
        let client = &self.client;
        std::thread::scope(|scope| {
            [
                scope.spawn(|| self.complete()),
                scope.spawn(|| client.delete("/bucket/none").status),
                scope.spawn(|| client.delete("/bucket/none?versionId=null").status),
                scope.spawn(|| client.delete("/bucket/file?tagging").status),
                scope.spawn(|| client.put("/bucket", "").status),
                scope.spawn(|| client.call("iam", &self.join).status),
            ]
            .map(|request| request.join().unwrap())
        })
    }
}

#[test]
fn without_a_majority_no_change_is_acknowledged() {
    let server = Server::with(2, |_| {});
    let (point, changes) = (failpoint_of(&server, "follower"), Changes::prepare(&server));
    let client = &changes.client;
    let create =
        || client.request("PUT", "/bucket/file").header("if-none-match", "*").body("x").send().status;

    failpoint::set(&point, Some(Action::Error));
    assert_eq!(changes.complete(), 503);
    assert_eq!((changes.statuses(), create()), ([503; 6], 503));
    assert_eq!(client.get("/bucket/file").status, 200);

    failpoint::set(&point, None);
    until("a commit", || (client.put("/bucket/probe", "x").status == 200).then_some(()));
    assert_eq!((changes.statuses(), create()), (Changes::USUAL_STATUSES, 412));
}

#[test]
fn reads_succeed_while_all_replicas_are_opened_again() {
    let server = Server::with(2, |_| {});
    let client = server.client_with_bucket("bucket");
    let points = ["leader", "follower"].map(|role| failpoint_of(&server, role));
    points.iter().for_each(|point| failpoint::set(point, Some(Action::Error)));
    assert_eq!(client.put("/bucket/key", "x").status, 503);
    points.iter().for_each(|point| failpoint::set(point, None));
    std::thread::scope(|scope| {
        let writer = scope
            .spawn(|| until("a commit", || (client.put("/bucket/key", "x").status == 200).then_some(())));
        while !writer.is_finished() {
            assert_eq!(client.get("/bucket?list-type=2").status, 200);
        }
    });
}

#[test]
fn changes_wait_for_the_outcome_of_a_running_commit() {
    let server = Server::with(2, |_| {});
    let (point, changes) = (failpoint_of(&server, "follower"), Changes::prepare(&server));
    failpoint::set(&point, Some(Action::LateError(Duration::from_secs(3))));
    std::thread::scope(|scope| {
        let first = scope.spawn(|| changes.complete());
        // If the commit of a job fails before it, the leader never shows the object.
        until("the completion", || (changes.shows_the_object() || first.is_finished()).then_some(()));
        assert_eq!((changes.statuses(), first.join().unwrap()), ([503; 6], 503));
    });
    failpoint::set(&point, None);
}
