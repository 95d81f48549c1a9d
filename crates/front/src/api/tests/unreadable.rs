//! An object that cannot be read gets an error status at every entrance, and not the beginning of a reply.
#![allow(clippy::disallowed_methods, reason = "damage from outside")]

use actix_web::test::TestRequest;
use serde_json::json;

use super::Server;
use super::sharing::CURL;
use super::sharing::archive;
use super::sharing::root;
use super::website::website;
use crate::store::fixture::LARGE;
use crate::store::fixture::body;
use crate::store::fixture::drain;

/// Checks that each way to read the object `lost/file` gets status 500.
async fn assert_all_reads_fail(server: &Server) {
    let source = ("x-amz-copy-source", "/bkt/lost/file");
    let upload = server.send("POST", "/bkt/copy?uploads", &[], b"").await.element("UploadId");
    let link = server.share(&root(), json!({ "bucket": "bkt", "key": "lost/file", "access": "read" })).await;
    let link = format!("/-/s/{}", link["token"].as_str().unwrap());
    let replies = [
        server.send("GET", "/bkt/lost/file", &[], b"").await,
        server.send("GET", "/bkt/lost/file", &[("range", "bytes=5-9")], b"").await,
        server.send("PUT", "/bkt/copy", &[source, ("x-amz-checksum-algorithm", "SHA256")], b"").await,
        server.send("PUT", &format!("/bkt/copy?partNumber=1&uploadId={upload}"), &[source], b"").await,
        server.get_page("/lost/file").await,
        server.on_console(None, "GET", &link, &[CURL], b"").await,
        server.on_console(None, "GET", &archive(&json!(["lost/"]), &root()), &[], b"").await,
    ];
    assert_eq!(replies.map(|reply| reply.status), [500; 7]);
}

#[actix_rt::test]
async fn a_damaged_or_missing_part_is_an_error_status_at_every_entrance() {
    let server = website("<IndexDocument><Suffix>index.html</Suffix></IndexDocument>").await;
    server.send("PUT", "/bkt/lost/file", &[], &body(1, LARGE)).await;
    let (_, path) = server.fixture.files().remove(0);
    let mut bytes = std::fs::read(&path).unwrap();
    bytes[7] ^= 1;
    std::fs::write(&path, bytes).unwrap();
    assert_all_reads_fail(&server).await;
    std::fs::remove_file(&path).unwrap();
    assert_all_reads_fail(&server).await;
}

#[actix_rt::test]
async fn damage_further_on_breaks_off_one_reply_and_is_an_error_status_for_the_next() {
    let server = Server::new();
    let (fixture, content) = (&server.fixture, body(1, 3 << 20));
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "key", &content).await;
    let object = fixture.object(&bucket, "key").await.unwrap();
    let open = |range| fixture.store.blobs().open_for_reply(&bucket, &object, range, None);
    let (_, path) = fixture.files().remove(0);
    let sound = std::fs::read(&path).unwrap();
    let mut damaged = sound.clone();
    damaged[2_500_000] ^= 1;
    std::fs::write(&path, damaged).unwrap();
    let broken_off = drain(&mut open(0..3 << 20).await.unwrap()).await.unwrap_err().to_string();
    let refused = open(0..3 << 20).await.err().unwrap().to_string();
    for error in [broken_off, refused] {
        assert_eq!(error.matches("(bucket bucket, key \"key\", version null)").count(), 1, "{error}");
    }
    assert!(open(0..1 << 20).await.is_ok(), "this range is sound");
    std::fs::write(&path, sound).unwrap();
    assert!(drain(&mut open(0..3 << 20).await.unwrap()).await.unwrap() == content);
}

#[actix_rt::test]
async fn a_part_that_is_known_to_be_lost_replaces_no_object() {
    let (server, content) = (Server::with_bucket().await, body(1, LARGE));
    server.send("PUT", "/bkt/k", &[], b"sound").await;
    server.send("PUT", "/bkt/source", &[], &content).await;
    let upload = format!(
        "/bkt/k?uploadId={}",
        server.send("POST", "/bkt/k?uploads", &[], b"").await.element("UploadId")
    );
    let put_part = async || server.send("PUT", &format!("{upload}&partNumber=1"), &[], &content).await;
    let part = format!(
        "<Part><PartNumber>1</PartNumber><ETag>{}</ETag></Part>",
        put_part().await.header("etag").unwrap()
    );
    let parts = format!("<CompleteMultipartUpload>{part}</CompleteMultipartUpload>");
    for (_, name, path) in server.fixture.part_files() {
        std::fs::write(path, "damaged").unwrap();
        server.fixture.repair_as_suspect(name.blob).await;
    }
    assert_eq!(server.send("PUT", "/bkt/k", &[("x-amz-copy-source", "bkt/source")], b"").await.status, 500);
    assert_eq!(server.send("POST", &upload, &[], parts.as_bytes()).await.status, 500);
    for (uri, status) in [("/bkt/k?renameObject", 500), ("/bkt/aside?renameObject", 200)] {
        assert_eq!(server.send("PUT", uri, &[("x-amz-rename-source", "source")], b"").await.status, status);
    }
    assert_eq!(server.send("GET", "/bkt/k", &[], b"").await.text(), "sound");
    put_part().await;
    assert_eq!(server.send("POST", &upload, &[], parts.as_bytes()).await.status, 200);
    assert!(server.send("GET", "/bkt/k", &[], b"").await.body == content);
}

#[actix_rt::test]
async fn a_folder_with_a_lost_file_replaces_no_folder() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/good/k", &[], b"sound").await;
    server.send("PUT", "/bkt/bad/k", &[], &body(1, LARGE)).await;
    std::fs::write(&server.fixture.files()[0].1, "damaged").unwrap();
    assert_eq!(server.send("GET", "/bkt/bad/k", &[], b"").await.status, 500);
    let (user, _) = server.user("ann", "s3:*").await;
    let credentials = format!("{}:{}", user.access_key, user.secret.expose());
    for method in ["COPY", "MOVE"] {
        let request = TestRequest::with_uri("/dav/bkt/bad/").method(method.parse().unwrap());
        let request =
            request.append_header(("destination", "/dav/bkt/good/")).append_header(("overwrite", "T"));
        assert_eq!(server.on_drive(request, &credentials).await.status, 500, "{method}");
        assert_eq!(server.send("GET", "/bkt/good/k", &[], b"").await.text(), "sound");
    }
}

#[actix_rt::test]
async fn the_bin_keeps_a_lost_file_and_names_it() {
    let server = Server::new();
    let ada = server.registered("ada", 1 << 24).await;
    ada.put(&["d/sound"]).await;
    assert_eq!(ada.save("d/lost", LARGE as u64).await, 200);
    ada.call("POST", "delete", json!({ "keys": ["d/"] })).await;
    for (_, name, path) in server.fixture.part_files() {
        std::fs::write(path, "damaged").unwrap();
        server.fixture.repair_as_suspect(name.blob).await;
    }
    let (_, task) = ada.try_call("POST", "restore", json!({ "keys": ["d/"] })).await;
    assert_eq!(task["failures"], json!(["d/lost"]), "{task}");
    assert_eq!(ada.keys("d/").await, ["d/sound"]);
}
