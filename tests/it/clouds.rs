//! Buckets of another server with temporary credentials, in another region, and with the policies in `docs/reference/clouds.md`. The
//! other server is a Holdall.

use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use holdall::auth::Secret;
use holdall::auth::encrypt_document;
use holdall::auth::sign::Credentials;
use holdall::server::part_store;
use holdall::sys::clock::SystemClock;
use holdall_core::sys::entropy::seeded;

use crate::harness::client::Client;
use crate::harness::process::Process;
use crate::harness::process::output_of;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;
use crate::harness::server::Server;
use crate::identity::actor::ALL;
use crate::identity::actor::Actor;
use crate::identity::actor::element;
use crate::identity::actor::trusts;
use crate::rig::body;

const VERSIONED: &str = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";

/// Returns the policy below a heading of the page, for the bucket `far`.
fn documented(heading: &str) -> String {
    let (_, section) =
        include_str!("../../docs/reference/clouds.md").split_once(&format!("### {heading}\n\n")).unwrap();
    section.split("\n\n").next().unwrap().trim().replace("BUCKET", "far")
}

/// Creates a role with this policy, and returns the variables for a session of it.
fn session(cloud: &Server, policy: &str) -> [(&'static str, String); 3] {
    let root = Actor(cloud.client());
    let user = root.user("pod", ALL);
    let role = root.role("holdall", &trusts(&user.arn(), r#"{"Null":{"aws:PrincipalArn":"false"}}"#), policy);
    let reply = user.ok("AssumeRole", &[("RoleArn", &role), ("RoleSessionName", "test")]);
    [
        ("AWS_ACCESS_KEY_ID", element(&reply, "AccessKeyId")),
        ("AWS_SECRET_ACCESS_KEY", element(&reply, "SecretAccessKey")),
        ("AWS_SESSION_TOKEN", element(&reply, "SessionToken")),
    ]
}

fn start(session: &[(&str, String)], settings: &[(&str, &str)]) -> Process {
    let variables = session.iter().map(|(name, value)| (*name, value.as_str()));
    Process::start_with(1, &[], &variables.chain(settings.iter().copied()).collect::<Vec<_>>())
}

fn url(server: &Server) -> String {
    format!("http://{}", server.address())
}

fn create_versioned(client: &Client, bucket: &str) {
    assert_eq!(client.put(bucket, "").status, 200);
    assert_eq!(client.put(&format!("{bucket}?versioning"), VERSIONED).status, 200);
}

#[track_caller]
fn wait(server: &Process, is_done: impl Fn() -> bool) {
    let begun = Instant::now();
    while !is_done() {
        assert!(begun.elapsed() < Duration::from_secs(60), "{}", server.log());
        std::thread::sleep(Duration::from_millis(100));
    }
}

#[test]
fn the_archive_works_with_its_policy_and_its_storage_class() {
    let cloud = Server::with(1, |config| config.s3.any_region = false);
    let far = cloud.client_with_bucket("far");
    let server = start(
        &session(&cloud, &documented("Archive and part store")),
        &[
            ("HOLDALL_ARCHIVE_ENDPOINT", &url(&cloud)),
            ("HOLDALL_ARCHIVE_BUCKET", "far"),
            ("HOLDALL_ARCHIVE_REGION", "eu-west-1"),
            ("HOLDALL_ARCHIVE_ACCESS_KEY", "environment"),
            ("HOLDALL_ARCHIVE_REMOTE_STORAGE_CLASS", "GLACIER_IR"),
        ],
    );
    let (client, content) = (server.s3(), body(1, 300_000));
    assert_eq!(client.put("/near", "").status, 200);
    let put = client.request("PUT", "/near/key").header("x-amz-storage-class", "DEEP_ARCHIVE");
    assert_eq!(put.body(content.clone()).send().status, 200);
    wait(&server, || server.admin().get("/metrics").text().contains("holdall_archived_bytes_total 300000\n"));
    assert_eq!(far.get("/far?list-type=2").text().matches("<StorageClass>GLACIER_IR<").count(), 2);
    assert!(client.get("/near/key").body == content);
    assert_eq!(client.delete("/near/key").status, 204);
    wait(&server, || !far.get("/far?list-type=2").text().contains("<Key>"));
}

#[test]
fn the_part_store_needs_each_permission_in_its_policy() {
    let cloud = Server::start();
    cloud.client_with_bucket("far");
    let root = Actor(cloud.client());
    for action in ["None", "ListBucket", "GetObject", "PutObject", "DeleteObject"] {
        let policy = documented("Archive and part store").replace(&format!("s3:{action}"), "s3:GetBucketAcl");
        root.user(action, &policy);
        let key = root.ok("CreateAccessKey", &[("UserName", action)]);
        let (access_key, secret) =
            (element(&key, "AccessKeyId"), Secret::new(element(&key, "SecretAccessKey")));
        let credentials = Credentials { access_key, secret, region: "us-east-1".to_owned() };
        let url = format!("s3+http://far@{}/parts", cloud.address());
        let storage = part_store::parse(&url, Some(credentials), Arc::new(SystemClock)).unwrap();
        let used = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(
            tokio::task::LocalSet::new().run_until(async {
                let (pages, _receiver) = tokio::sync::mpsc::channel(8);
                storage.probe("missing").await?;
                storage.put("name", vec!["content".into()]).await?;
                storage.get("name", None).await?;
                storage.has_version("name").await?;
                storage.list_all(pages).await?;
                storage.delete("name").await
            }),
        );
        assert_eq!(
            used.as_ref().err().map(|error| error.contains("403")),
            (action != "None").then_some(true),
            "{used:?}"
        );
    }
}

#[test]
fn an_import_works_with_its_policy() {
    let (cloud, server) = (Server::start(), Process::start(1, &[]));
    let (far, content) = (cloud.client(), body(1, 300_000));
    create_versioned(&far, "/far");
    let put = far.request("PUT", "/far/key").header("x-amz-tagging", "colour=red");
    assert_eq!(put.body(content.clone()).send().status, 200);
    let to = format!("http://{}", server.address());
    let mut import =
        server.command(&["import", &url(&cloud), "--to", &to, "--yes", "--access-key", "environment"]);
    let without = output_of(&mut import);
    assert!(without.code == 1 && without.err.contains("the environment has no credentials"), "{without:?}");
    let ended = output_of(import.envs(session(&cloud, &documented("Source of `holdall import`"))));
    assert_eq!(ended.code, 0, "{ended:?}");
    assert!(server.s3().get("/far/key").body == content);
    assert!(server.s3().get("/far/key?tagging").text().contains("red"));
}

#[test]
fn the_old_server_works_with_its_policy() {
    let cloud = Server::start();
    let far = cloud.client_with_bucket("far");
    let settings = [("HOLDALL_IMPORT_SOURCE", &*url(&cloud)), ("HOLDALL_IMPORT_ACCESS_KEY", "environment")];
    let server = start(&session(&cloud, &documented("Source of an import after the switch")), &settings);
    let client = server.s3();
    assert_eq!((client.put("/far", "").status, far.put("/far/key", "content").status), (200, 200));
    assert_eq!(client.get("/far/key").body, b"content", "{}", server.log());
    assert_eq!((client.get("/far/key?tagging").status, client.get("/far/missing").status), (200, 404));
    assert_eq!((client.delete("/far/key").status, far.head("/far/key").status), (204, 404));
    create_versioned(&far, "/versions");
    create_versioned(&client, "/versions");
    let put = far.put("/versions/key", "content");
    let version = format!("/versions/key?versionId={}", put.header("x-amz-version-id").unwrap());
    assert_eq!(client.get(&version).body, b"content");
    assert_eq!((client.delete(&version).status, far.head(&version).status), (204, 404));
}

#[test]
fn only_the_administrator_lets_replication_use_the_credentials_of_the_server() {
    let (cloud, directory) = (Server::start(), tempfile::tempdir().unwrap());
    let file = directory.path().join("credentials");
    let server = start(&[], &[("AWS_SHARED_CREDENTIALS_FILE", file.to_str().unwrap())]);
    let profile = format!("[backup]\naws_access_key_id={ACCESS_KEY}\naws_secret_access_key={SECRET_KEY}\n");
    holdall::sys::disk::replace_file(&holdall::sys::disk::RealDisk, &file, profile.as_bytes()).unwrap();
    let (far, near) = (cloud.client(), server.s3());
    create_versioned(&far, "/far");
    create_versioned(&near, "/near");
    // MinIO's admin API also takes requests of other users.
    let keys = serde_json::json!({"accessKey": "profile:backup"});
    let target = serde_json::json!({"endpoint": cloud.address(), "targetbucket": "far", "credentials": keys});
    let sealed =
        encrypt_document(&Secret::new(SECRET_KEY.to_owned()), target.to_string().as_bytes(), &seeded());
    let refused = near.put("/minio/admin/v3/set-remote-target?bucket=near", sealed.unwrap());
    assert!(refused.status == 400 && refused.text().contains("needs a secret key"), "{}", refused.text());
    let target = format!("{}/far", url(&cloud));
    let refused = server.run(&["replication", "add", "near", &target, "--access-key", ACCESS_KEY]);
    assert!(refused.code != 0 && refused.err.contains("--secret-key-file"), "{refused:?}");
    server.run_ok(&["replication", "add", "near", &target, "--access-key", "profile:backup"]);
    assert_eq!(near.put("/near/key", body(1, 300_000)).status, 200);
    wait(&server, || far.head("/far/key").status == 200);
}
