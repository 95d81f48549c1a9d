//! Rebuild of lost metadata from part files.
#![allow(clippy::disallowed_methods, reason = "the tests simulate a disk that loses files")]

use std::collections::BTreeMap;
use std::panic::AssertUnwindSafe;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;
use std::time::Duration;

use holdall::base::Timestamp;
use holdall::config::Config;
use holdall::s3::date;
use holdall::server::check;
use holdall::server::check::FindingKind;
use holdall::server::check::Options;
use holdall::server::check::ProgressReporter;
use holdall::server::check::rebuild;
use holdall::server::check::rebuild::RebuildOptions;
use holdall::server::check::rebuild::Rebuilt;

use super::deployment::NoProgress;
use super::deployment::TestDeployment;
use super::deployment::VOLUMES;
use crate::harness::client::Client;
use crate::harness::server::Server;
use crate::rig::body;

/// Number of objects that are stored in part files.
const OBJECTS: u64 = 300;

/// Starts a server with two volumes. Bodies of more than 32 KiB are stored in part files.
fn server() -> Server {
    Server::with(2, |config| {
        config.storage.replicas = Some(2);
        config.storage.inline_limit = Some(32 << 10);
    })
}

/// Headers, date and body of an object, as a client gets them.
#[derive(Debug, PartialEq)]
struct VisibleObject {
    headers: Vec<(String, String)>,
    modified: Timestamp,
    body: Vec<u8>,
}

fn read_object(client: &Client, target: &str) -> VisibleObject {
    let reply = client.request("GET", target).header("x-amz-checksum-mode", "ENABLED").send();
    assert_eq!(reply.status, 200, "{target}: {reply:?}");
    let is_compared =
        |name: &str| !["date", "x-amz-request-id", "x-amz-id-2", "last-modified"].contains(&name);
    let modified = reply.header("last-modified").unwrap().to_owned();
    let modified = date::parse_http(&modified).unwrap();
    let mut headers: Vec<_> = reply.headers.iter().filter(|(name, _)| is_compared(name)).cloned().collect();
    headers.sort();
    VisibleObject { headers, modified, body: reply.body }
}

fn fill(client: &Client) -> Vec<String> {
    let mut targets = Vec::new();
    for bucket in ["first", "second"] {
        assert_eq!(client.put(&format!("/{bucket}"), "").status, 200);
    }
    for number in 0..OBJECTS {
        let target = format!("/{}/a%20key/{number}", if number % 3 == 0 { "second" } else { "first" });
        let put = client
            .request("PUT", &target)
            .header("content-type", "text/plain; charset=utf-8")
            .header("cache-control", "max-age=5")
            .header("x-amz-meta-number", &number.to_string())
            .header("x-amz-meta-Colour", "green")
            .header("x-amz-storage-class", if number % 2 == 0 { "STANDARD" } else { "STANDARD_IA" });
        let length = 33_000 + number as usize * 17;
        assert_eq!(put.body(body(number + 1, length)).send().status, 200);
        targets.push(target);
    }
    // The newest generation must win, whatever the order of the blob ids.
    for target in targets.iter().take(50) {
        assert_eq!(client.put(target, body(9_000, 40_000)).status, 200);
    }
    targets
}

fn listing(client: &Client) -> Vec<String> {
    let strip = |text: String| {
        let mut text = text;
        while let Some((before, after)) = text.split_once("<LastModified>") {
            let (_, after) = after.split_once("</LastModified>").unwrap();
            text = format!("{before}{after}");
        }
        text
    };
    let list = |bucket: &str| strip(client.get(&format!("/{bucket}?list-type=2")).text());
    ["first", "second"].map(list).into()
}

fn lose_metadata(server: &Server) {
    for volume in &server.config().storage.volumes {
        std::fs::remove_dir_all(volume.join("meta")).unwrap();
        std::fs::create_dir(volume.join("meta")).unwrap();
    }
}

fn rebuild(config: &Config, include_uploads: bool) -> Rebuilt {
    rebuild::run(config, RebuildOptions { include_uploads }, &NoProgress)
        .unwrap_or_else(|error| panic!("{error}"))
}

#[test]
fn a_rebuild_restores_all_objects_in_part_files() {
    let mut server = server();
    let client = server.client();
    let targets = fill(&client);
    let before: BTreeMap<&String, VisibleObject> =
        targets.iter().map(|target| (target, read_object(&client, target))).collect();
    let listed = listing(&client);
    assert_eq!(client.put("/first/small", "lost with the metadata").status, 200);
    server.stop();
    lose_metadata(&server);

    let plan = rebuild::plan(server.config()).unwrap();
    assert_eq!((plan.moved.len(), plan.into.len()), (2, 2));
    assert!(!plan.moved[0].1.exists(), "a plan changes nothing");
    let rebuilt = rebuild(server.config(), false);
    assert_eq!((rebuilt.buckets, rebuilt.objects, rebuilt.bad_files), (2, OBJECTS, 0), "{rebuilt:?}");
    assert_eq!(rebuilt.short_of_copies, 0);
    assert!(plan.moved[0].1.exists());

    let report = check::run(server.config(), Options { deep: true, examples_max: 5 }, &NoProgress).unwrap();
    assert!(report.is_clean(), "{report:#?}");

    server.resume();
    let client = server.client();
    assert_eq!(listing(&client), listed);
    for (target, before) in &before {
        let after = read_object(&client, target);
        assert_eq!((&after.headers, after.body == before.body), (&before.headers, true), "{target}");
        // The part file was completed shortly before the commit that set the date of the object.
        assert!(after.modified <= before.modified, "{target}");
        assert!(before.modified.since(after.modified) <= Duration::from_secs(1), "{target}");
    }
    assert_eq!(client.get("/first/small").code(), "NoSuchKey");
    assert_eq!(client.put("/first/small", "written after the rebuild").status, 200);
    assert_eq!(client.delete(&targets[0]).status, 204);
}

#[test]
#[cfg(feature = "failpoints")]
fn a_rebuild_waits_for_a_replica_that_lags() {
    use holdall::sys::failpoint;
    let mut server = Server::with(3, |_| {});
    server.stop();
    lose_metadata(&server);
    // The leader does not catch up, so each of two replicas gets a turn.
    for (name, _) in &rebuild::plan(server.config()).unwrap().into[1..] {
        let point = format!("meta::replica::before_catch_up::{name}");
        failpoint::set(&point, Some(failpoint::Action::Delay(Duration::from_secs(2))));
        assert_eq!(rebuild(server.config(), false).left_out, [""; 0]);
        failpoint::set(&point, None);
        let report =
            check::run(server.config(), Options { deep: true, examples_max: 5 }, &NoProgress).unwrap();
        assert!(report.is_clean(), "{report:#?}");
    }
}

#[test]
fn a_rebuild_keeps_the_roles_and_classes_of_volumes() {
    let mut server = Server::with(4, |config| config.storage.replicas = Some(2));
    let admin = |server: &Server| server.client().at(server.admin_address());
    let last_volume = |server: &Server| {
        let listed: serde_json::Value =
            serde_json::from_slice(&admin(server).get("/admin/v1/volumes").body).unwrap();
        listed["volumes"][3].clone()
    };
    let change =
        serde_json::json!({ "volumes": [last_volume(&server)["id"]], "role": "data", "class": "hdd" });
    let reply = admin(&server)
        .request("POST", "/admin/v1/volume-labels")
        .header("content-type", "application/json")
        .body(change.to_string())
        .send();
    assert_eq!(reply.status, 200, "{reply:?}");
    assert_eq!(server.client_with_bucket("bucket").put("/bucket/key", body(1, 100_000)).status, 200);
    server.stop();
    for volume in server.config().storage.volumes.iter().filter(|volume| volume.join("meta").exists()) {
        std::fs::remove_dir_all(volume.join("meta")).unwrap();
    }

    rebuild(server.config(), false);

    server.resume();
    let volume = last_volume(&server);
    assert_eq!((volume["role"].as_str(), volume["class"].as_str()), (Some("data"), Some("hdd")));
}

fn multipart(client: &Client, target: &str, complete: bool, parts: &[&[u8]]) {
    let begun =
        client.request("POST", &format!("{target}?uploads")).header("x-amz-meta-kind", "parts").send().text();
    let id = begun.split_once("<UploadId>").unwrap().1.split_once("</UploadId>").unwrap().0.to_owned();
    let mut list = String::new();
    for (number, part) in (1..).zip(parts) {
        let reply = client.put(&format!("{target}?partNumber={number}&uploadId={id}"), part.to_vec());
        let etag = reply.header("etag").unwrap();
        list += &format!("<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>");
    }
    if complete {
        let document = format!("<CompleteMultipartUpload>{list}</CompleteMultipartUpload>");
        let done = client.request("POST", &format!("{target}?uploadId={id}")).body(document).send();
        assert_eq!(done.status, 200, "{done:?}");
    }
}

/// Part files do not contain whether an upload was completed. A rebuild restores it as an open upload, unless
/// the operator requests an object.
#[test]
fn a_rebuild_restores_uploads_as_open_or_as_objects() {
    let mut server = server();
    let client = server.client_with_bucket("bucket");
    let large = body(1, 5 << 20);
    multipart(&client, "/bucket/whole", true, &[&large, &body(2, 40_000)]);
    multipart(&client, "/bucket/begun", false, &[&large]);
    let before = read_object(&client, "/bucket/whole");
    server.stop();

    lose_metadata(&server);
    let rebuilt = rebuild(server.config(), false);
    assert_eq!((rebuilt.objects, rebuilt.open_uploads, rebuilt.uploads_as_objects), (0, 2, 0), "{rebuilt:?}");
    server.resume();
    let uploads = server.client().get("/bucket?uploads").text();
    assert_eq!(uploads.matches("<UploadId>").count(), 2, "{uploads}");
    server.stop();

    let rebuilt = rebuild(server.config(), true);
    assert_eq!((rebuilt.objects, rebuilt.open_uploads, rebuilt.uploads_as_objects), (2, 0, 2), "{rebuilt:?}");
    let report = check::run(server.config(), Options { deep: true, examples_max: 5 }, &NoProgress).unwrap();
    assert!(report.is_clean(), "{report:#?}");
    assert!(server.volume(0).join("meta.lost-2").exists());
    server.resume();
    let after = read_object(&server.client(), "/bucket/whole");
    assert_eq!(after.headers, before.headers);
    assert!(after.body == before.body);
}

#[test]
fn a_rebuild_sets_deleted_buckets_aside_and_queues_repairs() {
    let mut server = server();
    let client = server.client_with_bucket("again");
    assert_eq!(client.put("/again/old", body(1, 40_000)).status, 200);
    server.stop();
    // This copy simulates a file whose deletion was not carried out.
    let kept = server.volume(1).join("../kept");
    super::deployment::copy_tree(&server.volume(1).join("blobs"), &kept);
    server.resume();
    let client = server.client();
    assert_eq!(client.delete("/again/old").status, 204);
    assert_eq!(client.delete("/again").status, 204);
    assert_eq!(client.put("/again", "").status, 200);
    assert_eq!(client.put("/again/new", body(2, 50_000)).status, 200);
    server.stop();
    super::deployment::copy_tree(&kept, &server.volume(1).join("blobs"));
    lose_metadata(&server);
    let rebuilt = rebuild(server.config(), false);
    assert_eq!((rebuilt.buckets, rebuilt.objects, rebuilt.in_deleted_buckets), (1, 1, 1), "{rebuilt:?}");
    server.resume();
    let client = server.client();
    assert_eq!(client.get("/again/old").code(), "NoSuchKey");
    let recovered = rebuilt.left_out[0].rsplit(' ').next().unwrap();
    assert!(client.get(&format!("/{recovered}")).text().contains("<Key>again/old/"));
    assert!(client.get("/again/new").body == body(2, 50_000));
    server.stop();

    let is_new = |path: &std::path::PathBuf| std::fs::metadata(path).unwrap().len() > 50_000;
    let file = walk(&server.volume(0).join("blobs")).into_iter().find(is_new).unwrap();
    std::fs::remove_file(file).unwrap();
    let rebuilt = rebuild(server.config(), false);
    assert_eq!(rebuilt.short_of_copies, 1, "{rebuilt:?}");
    let report = check::run(server.config(), Options { deep: false, examples_max: 5 }, &NoProgress).unwrap();
    assert_eq!(report.count(FindingKind::BlobShort), 1, "{report:#?}");
}

fn walk(path: &std::path::Path) -> Vec<std::path::PathBuf> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(path).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() { found.extend(walk(&path)) } else { found.push(path) }
    }
    found
}

/// Aborts the work after this number of steps, with a panic.
struct AbortAfter(AtomicU64);

impl ProgressReporter for AbortAfter {
    fn stage(&self, _: &str, _: u64) {}
    fn advance(&self, _: u64) {
        assert!(self.0.fetch_sub(1, Ordering::Relaxed) > 0, "aborted");
    }
    fn read(&self, _: u64) {}
}

#[test]
fn an_aborted_rebuild_changes_nothing_and_can_be_repeated() {
    let deployment = TestDeployment::new();
    let config = deployment.config();
    for steps in [0, 100, 255, 257] {
        let cut = AbortAfter(AtomicU64::new(steps));
        let run = || rebuild::run(&config, RebuildOptions::default(), &cut).map(drop);
        assert!(std::panic::catch_unwind(AssertUnwindSafe(run)).is_err());
        deployment.expect(&[]);
    }
    let rebuilt = rebuild(&config, true);
    // The objects are large, other, rewritten, and deleted, whose file still existed. few, many and open were
    // uploads.
    assert_eq!((rebuilt.objects, rebuilt.open_uploads, rebuilt.uploads_with_gaps), (6, 2, 2), "{rebuilt:?}");
    assert!((0..VOLUMES).all(|number| !deployment.volume(number).join("meta.rebuilding").exists()));
    let found = deployment.findings(true);
    assert_eq!(found, []);
}

/// Encrypted objects can be checked and rebuilt without their key, and read with it afterwards.
#[test]
fn a_rebuild_restores_encrypted_objects() {
    const KEY: [(&str, &str); 3] = [
        ("x-amz-server-side-encryption-customer-algorithm", "AES256"),
        ("x-amz-server-side-encryption-customer-key", "pO3upElrwuEXSoFwCfnZPdSsmt/xWeFa0N9KgDijwVs="),
        ("x-amz-server-side-encryption-customer-key-md5", "DWygnHRtgiJ77HCm+1rvHw=="),
    ];
    let mut server = Server::with(2, |config| {
        config.storage.replicas = Some(2);
        config.storage.inline_limit = Some(32 << 10);
        config.encryption.customer_keys_without_tls = true;
    });
    let request = |client: &Client, method, target: &str, headers: &[(&str, &str)], sent: Vec<u8>| {
        let request = headers
            .iter()
            .fold(client.request(method, target), |request, (name, value)| request.header(name, value));
        let reply = request.body(sent).send();
        assert_eq!(reply.status, 200, "{target}: {reply:?}");
        reply
    };
    let client = server.client_with_bucket("bucket");
    let managed = |method| [("x-amz-server-side-encryption", method)];
    let large = body(1, 200_000);
    for (kind, headers) in [("s3", &managed("AES256")[..]), ("kms", &managed("aws:kms")), ("c", &KEY)] {
        request(&client, "PUT", &format!("/bucket/{kind}"), headers, large.clone());
        request(&client, "PUT", &format!("/bucket/{kind}-small"), headers, body(2, 100));
        let begun =
            request(&client, "POST", &format!("/bucket/{kind}-parts?uploads"), headers, Vec::new()).text();
        let id = begun.split_once("<UploadId>").unwrap().1.split_once("</UploadId>").unwrap().0.to_owned();
        let part = format!("/bucket/{kind}-parts?partNumber=1&uploadId={id}");
        request(&client, "PUT", &part, if kind == "c" { &KEY } else { &[] }, large.clone());
    }
    server.stop();
    let check = || {
        let report =
            check::run(server.config(), Options { deep: true, examples_max: 5 }, &NoProgress).unwrap();
        // Rows about the last use of a key are not related to objects.
        let is_other = |kind| kind == FindingKind::RowUnknown;
        assert!(report.findings.iter().all(|finding| is_other(finding.kind)), "{report:#?}");
    };
    check();
    lose_metadata(&server);
    let rebuilt = rebuild(server.config(), true);
    assert_eq!((rebuilt.objects, rebuilt.uploads_as_objects), (6, 3), "{rebuilt:?}");
    check();
    server.resume();
    let client = server.client();
    for (kind, headers) in [("s3", &[][..]), ("kms", &[]), ("c", &KEY)] {
        for target in [format!("/bucket/{kind}"), format!("/bucket/{kind}-parts")] {
            assert!(request(&client, "GET", &target, headers, Vec::new()).body == large, "{target}");
        }
    }
}
