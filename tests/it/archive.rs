//! Archived objects. The S3 server of the archive is another Holdall.

use std::time::Duration;
use std::time::Instant;

use crate::harness::client::Client;
use crate::harness::raw::Reply;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;
use crate::harness::server::Server;
use crate::rig::body;

const DAYS: &str = "<RestoreRequest><Days>1</Days></RestoreRequest>";

/// Repeats a request until its reply has the expected state.
fn wait(request: impl Fn() -> Reply, is_expected: impl Fn(&Reply) -> bool) -> Reply {
    let begun = Instant::now();
    loop {
        let reply = request();
        if is_expected(&reply) {
            return reply;
        }
        assert!(begun.elapsed() < Duration::from_secs(60), "{reply:?}");
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// Waits until this number of bytes has been archived.
fn wait_for_archive(server: &Server, bytes: usize) {
    let admin = server.client().at(server.admin_address());
    let count = format!("holdall_archived_bytes_total {bytes}\n");
    wait(|| admin.get("/metrics"), |reply| reply.text().contains(&count));
}

/// Returns the number of objects in the archive bucket.
fn archived_objects(archive: &Client) -> usize {
    archive.get("/cold?list-type=2").text().matches("<Key>deep/").count()
}

#[test]
fn archived_objects_can_be_restored_read_copied_and_deleted() {
    let other = Server::start();
    let archive = other.client_with_bucket("cold");
    let endpoint = format!("http://{}", other.address());
    let server = Server::with(1, |config| {
        config.archive.endpoint = Some(endpoint);
        config.archive.bucket = Some("cold".to_owned());
        config.archive.prefix = "deep/".to_owned();
        config.archive.access_key = Some(ACCESS_KEY.to_owned());
        config.archive.secret_key = Some(SECRET_KEY.to_owned().into());
    });
    let client = server.client_with_bucket("bucket");
    let content = body(1, 3_000_000);
    let put = |class: &str, key: &str| {
        let sent =
            client.request("PUT", key).header("x-amz-storage-class", class).body(content.clone()).send();
        assert_eq!(sent.status, 200, "{sent:?}");
    };
    put("GLACIER", "/bucket/cold");
    put("STANDARD_IA", "/bucket/warm");
    let refused = client.request("POST", "/bucket/warm?restore").body(DAYS).send();
    assert_eq!((refused.status, refused.code().as_str()), (403, "InvalidObjectState"));

    let accepted = wait(
        || client.request("POST", "/bucket/cold?restore").body(DAYS).send(),
        |reply| reply.status != 503,
    );
    assert_eq!(accepted.status, 202, "{accepted:?}");
    assert_eq!(archived_objects(&archive), 2);
    let is_here =
        |reply: &Reply| reply.header("x-amz-restore").is_some_and(|text| text.contains("expiry-date"));
    wait(|| client.head("/bucket/cold"), is_here);
    let extended = client.request("POST", "/bucket/cold?restore").body(DAYS).send();
    assert_eq!(extended.status, 200, "{extended:?}");

    put("GLACIER", "/bucket/cold");
    wait_for_archive(&server, 2 * content.len());
    let renamed =
        client.request("PUT", "/bucket/moved?renameObject").header("x-amz-rename-source", "cold").send();
    assert_eq!((renamed.status, renamed.code().as_str()), (403, "InvalidObjectState"));
    assert!(client.get("/bucket/cold").body == content);
    let range = client.request("GET", "/bucket/cold").header("range", "bytes=1500000-1500009").send();
    assert!(range.status == 206 && range.body == content[1_500_000..1_500_010]);
    let copied = client.request("PUT", "/bucket/copy").header("x-amz-copy-source", "/bucket/cold").send();
    assert_eq!(copied.status, 200, "{copied:?}");

    assert_eq!(client.delete("/bucket/cold").status, 204);
    wait(|| archive.get("/cold?list-type=2"), |listing| !listing.text().contains("<Key>"));
    assert!(client.get("/bucket/copy").body == content);
}

/// While the archive is unavailable, archived objects cannot be read, but all others can.
#[test]
fn without_its_archive_a_server_returns_503_for_archived_objects() {
    let mut other = Server::start();
    other.client_with_bucket("cold");
    let endpoint = format!("http://{}", other.address());
    let server = Server::with(1, |config| {
        config.archive.endpoint = Some(endpoint);
        config.archive.bucket = Some("cold".to_owned());
        config.archive.access_key = Some(ACCESS_KEY.to_owned());
        config.archive.secret_key = Some(SECRET_KEY.to_owned().into());
        config.archive.storage_classes = vec!["STANDARD_IA".to_owned()];
    });
    let client = server.client_with_bucket("bucket");
    let content = body(1, 200_000);
    let put = |key: &str| {
        client.request("PUT", key).header("x-amz-storage-class", "STANDARD_IA").body(content.clone()).send()
    };
    assert_eq!(put("/bucket/there").status, 200);
    wait_for_archive(&server, content.len());
    other.stop();
    assert_eq!(put("/bucket/here").status, 200);
    assert!(client.get("/bucket/here").body == content);
    assert_eq!(client.head("/bucket/there").status, 200);
    let reply = client.get("/bucket/there");
    assert_eq!((reply.status, reply.code().as_str()), (503, "ServiceUnavailable"));
}
