//! With versioning, the quota stops a move or save before it begins, and bounds the versions that renames and restores add.

use serde_json::json;

use super::Server;
use super::file_ids::enable_versioning;
use super::file_ids::send;
use super::files::Person;
use super::temporary_names::play;
use crate::meta::records::Usage;

const QUOTA: u64 = 1000;

async fn home_with_versioning(server: &Server) -> Person<'_> {
    let ada = server.registered("ada", QUOTA).await;
    enable_versioning(&ada).await;
    ada
}

async fn move_by_webdav(server: &Server, from: &str, to: &str) -> u16 {
    let destination = format!("/remote.php/dav/files/ada/{to}");
    send(server, "MOVE", from, ("destination", &destination), "").await.status
}

async fn usage(person: &Person<'_>) -> Usage {
    let buckets = person.server.fixture.store.buckets();
    buckets.usage(buckets.get_by_name(&person.home).await.unwrap().unwrap().record.id).await.unwrap()
}

#[actix_rt::test]
async fn a_move_that_does_not_fit_does_not_begin() {
    for status in ["Enabled", "Suspended"] {
        let server = Server::new();
        let ada = home_with_versioning(&server).await;
        play(&ada, "+folder/a +folder/b +folder/c.tmp +kept", 200).await;
        let document =
            format!("<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>");
        assert_eq!(
            server.send("PUT", &format!("/{}?versioning", ada.home), &[], document.as_bytes()).await.status,
            200
        );
        assert_eq!(move_by_webdav(&server, "folder", "other").await, 507, "{status}");
        for key in ["folder/a", "folder/b", "folder/c.tmp", "kept"] {
            assert_eq!(ada.s3("GET", (&ada.home, key), "").await.0, 200, "{key} {status}");
        }
    }
}

#[actix_rt::test]
async fn a_save_begins_only_with_room_for_the_new_content() {
    let server = Server::new();
    let ada = home_with_versioning(&server).await;
    play(&ada, "+doc", 400).await;
    assert_eq!(move_by_webdav(&server, "doc", "doc~").await, 507);
    let rename = format!("/{}/doc.tmp?renameObject", ada.home);
    assert_eq!(server.send("PUT", &rename, &[("x-amz-rename-source", "doc")], b"").await.status, 403);
    assert_eq!(move_by_webdav(&server, "doc", "other").await, 201);
}

#[actix_rt::test]
async fn a_file_that_a_save_has_set_aside_gets_its_name_back_in_a_full_home() {
    for (last, size) in [("n.tmp", 300), (".doc.aB3xYz", 300), ("o.tmp", 200)] {
        let server = Server::new();
        let ada = home_with_versioning(&server).await;
        play(&ada, "+doc", 200).await;
        assert_eq!(move_by_webdav(&server, "doc", "o.tmp").await, 201);
        play(&ada, "+n.tmp +.doc.aB3xYz", 300).await;
        assert_eq!(ada.save("more", 1).await, 403);
        assert_eq!(move_by_webdav(&server, last, "doc").await, 201, "{last}");
        assert_eq!(ada.s3("GET", (&ada.home, "doc"), "").await.1.len(), size);
        assert_eq!(move_by_webdav(&server, "doc", "again").await, 507, "{last}");
    }
}

#[actix_rt::test]
async fn the_last_step_of_a_save_cannot_be_repeated_without_end() {
    let server = Server::new();
    let ada = home_with_versioning(&server).await;
    let (temporary, rename) = (format!("/{}/n.tmp", ada.home), format!("/{}/doc?renameObject", ada.home));
    let written = server.send("PUT", &temporary, &[], &[0; 500]).await;
    let mut statuses = Vec::new();
    for _ in 0..5 {
        statuses.push(server.send("PUT", &rename, &[("x-amz-rename-source", "n.tmp")], b"").await.status);
        let latest = server.send("HEAD", &temporary, &[], b"").await;
        if latest.header("x-amz-version-id") != written.header("x-amz-version-id") {
            let marker = format!("{temporary}?versionId={}", latest.header("x-amz-version-id").unwrap());
            assert_eq!(server.send("DELETE", &marker, &[], b"").await.status, 204);
        }
    }
    assert_eq!(statuses, [200, 200, 200, 403, 403]);
    assert_eq!(usage(&ada).await.bytes.unsigned_abs(), 2 * QUOTA);
}

#[actix_rt::test]
async fn restored_versions_count_against_the_quota() {
    let server = Server::new();
    let ada = home_with_versioning(&server).await;
    play(&ada, "+doc", 290).await;
    play(&ada, "+doc", 320).await;
    for status in [200, 403] {
        let id = ada.call("POST", "versions", json!({ "key": "doc" })).await["versions"][0]["id"].clone();
        assert_eq!(
            ada.try_call("POST", "restore-version", json!({ "key": "doc", "id": id })).await.0,
            status
        );
    }
    assert_eq!(usage(&ada).await.bytes, 900);
}
