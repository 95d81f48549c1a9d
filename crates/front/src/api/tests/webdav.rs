//! The drive of a person over WebDAV. `conformance/webdav` has the tests with real clients.

use std::net::SocketAddr;
use std::sync::Arc;

use actix_web::test::TestRequest;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use futures_util::future::Either;
use futures_util::future::join_all;
use futures_util::future::select;
use serde_json::json;

use super::Response;
use super::Server;
use crate::api::webdav::WebDav;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::Hasher;
use crate::sys::disk::Disk as _;
use crate::sys::disk::RealDisk;

/// The password with which people register in these tests.
pub(super) const PASSWORD: &str = "First-pass1";

impl Server {
    /// Sends a GET from the address 192.0.2.`host`. `credentials` is `NAME:PASSWORD`.
    async fn get_from_drive(&self, host: u8, credentials: &str, path: &str) -> Response {
        let request = TestRequest::with_uri(&format!("/dav/{}", path.replace(' ', "%20")));
        self.on_drive(request.peer_addr(SocketAddr::from(([192, 0, 2, host], 4000))), credentials).await
    }

    pub(super) async fn on_drive(&self, request: TestRequest, credentials: &str) -> Response {
        let (head, body) = request
            .append_header(("authorization", format!("Basic {}", BASE64.encode(credentials))))
            .to_http_parts();
        let pipeline = Arc::clone(&self.pipeline);
        let webdav = WebDav {
            pipeline,
            addresses: Default::default(),
            fingerprint: String::new(),
            cors_origins: vec!["https://*.apps.test".to_owned()],
        };
        Response::of("GET", webdav.serve(head, body).await).await
    }
}

#[actix_rt::test]
async fn an_address_over_the_limit_cannot_tell_a_cached_password_from_a_wrong_one() {
    let server = Server::new();
    server.registered("ada", 1000).await.put(&["file"]).await;
    let status = async |host, password: &str| {
        server.get_from_drive(host, &format!("ada:{password}"), "file").await.status
    };
    assert_eq!(status(1, PASSWORD).await, 200);
    assert_eq!(status(3, "wrong").await, 401);
    // The right password arrives while the guesses still wait for their hashes. Then they are abandoned.
    let guesses = join_all((0..11).map(async |number| status(2, &format!("wrong-{number}")).await));
    let first = select(Box::pin(guesses), Box::pin(status(2, PASSWORD))).await;
    assert!(matches!(first, Either::Right((503, _))));
    drop(first);
    assert_eq!((status(2, "wrong").await, status(2, PASSWORD).await), (503, 503));
    // A change of the person's rows makes the next request load them again.
    server.call("iam", "Action=TagUser&UserName=ada&Tags.member.1.Key=a&Tags.member.1.Value=b").await;
    assert_eq!((status(2, PASSWORD).await, status(1, PASSWORD).await), (503, 200));
}

#[actix_rt::test]
async fn the_path_of_a_share_never_leads_to_a_stranger() {
    let server = Server::new();
    let (ada, eve) = (server.registered("ada", 1000).await, server.registered("eve", 1000).await);
    server.registered("bob", 1000).await;
    ada.put(&["Project/of-ada"]).await;
    eve.put(&["Project/of-eve"]).await;
    let reachable = async || {
        let (mut found, bob) = (Vec::new(), format!("bob:{PASSWORD}"));
        for file in ["of-ada", "of-eve"] {
            let read = server.get_from_drive(1, &bob, &format!("Shared with me/Project/{file}")).await;
            found.extend((read.status == 200).then_some(file));
        }
        found
    };
    let share = json!({ "key": "Project/", "name": "bob", "access": "change" });
    let id = ada.call("PUT", "shares", share.clone()).await["id"].clone();
    assert_eq!(reachable().await, ["of-ada"]);
    eve.call("PUT", "shares", share.clone()).await;
    assert_eq!(reachable().await, ["of-ada"]);
    ada.call("DELETE", "shares", json!({ "key": "Project/", "id": id })).await;
    assert!(reachable().await.is_empty());
    ada.call("PUT", "shares", share).await;
    assert_eq!(reachable().await, ["of-ada"]);
}

#[actix_rt::test]
async fn an_upgrade_reserves_the_names_of_shares_that_end_before_the_next_access() {
    for (is_group, is_disabled) in [(false, false), (true, false), (false, true)] {
        let server = Server::new();
        let (ada, eve) = (server.registered("ada", 1000).await, server.registered("eve", 1000).await);
        server.registered("bob", 1000).await;
        server.call("iam", "Action=CreateGroup&GroupName=staff").await;
        for name in ["ada", "bob"] {
            server.call("iam", &format!("Action=AddUserToGroup&GroupName=staff&UserName={name}")).await;
        }
        ada.put(&["Project/of-ada"]).await;
        eve.put(&["Project/of-eve"]).await;
        let share = json!({ "key": "Project/", "name": "bob", "access": "change" });
        let with_group = json!({ "key": "Project/", "name": "staff", "is_group": true, "access": "change" });
        // As in an earlier release, no name is stored yet.
        let id =
            ada.call("PUT", "shares", if is_group { with_group } else { share.clone() }).await["id"].clone();
        if is_disabled {
            server.set_disabled("ada", true).await;
        }
        server.service.upgrade().await.unwrap();
        if !is_disabled {
            ada.call("DELETE", "shares", json!({ "key": "Project/", "id": id })).await;
        }
        eve.call("PUT", "shares", share.clone()).await;
        let status = async |file: &str| {
            server
                .get_from_drive(1, &format!("bob:{PASSWORD}"), &format!("Shared with me/Project/{file}"))
                .await
                .status
        };
        assert_eq!(status("of-eve").await, 404);
        match is_disabled {
            true => server.set_disabled("ada", false).await,
            false => drop(ada.call("PUT", "shares", share).await),
        }
        assert_eq!(status("of-ada").await, 200);
    }
}

/// Returns a request with a method of WebDAV.
fn request(method: &str, path: &str) -> TestRequest {
    TestRequest::with_uri(path).method(method.parse().unwrap())
}

#[actix_rt::test]
async fn sync_clients_get_the_size_of_each_folder() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.put(&["d/a", "d/e/ab", "d/e/f/abc", "d/z", "d.txt"]).await;
    let sizes = async || {
        let question =
            r#"<propfind xmlns="DAV:"><prop><size xmlns="http://owncloud.org/ns"/></prop></propfind>"#;
        let find = request("PROPFIND", "/remote.php/dav/files/ada/d/").append_header(("depth", "1"));
        let reply = server.on_drive(find.set_payload(question), &format!("ada:{PASSWORD}")).await;
        let sizes = reply.text().split("size>").filter_map(|text| text.split_once('<')?.0.parse().ok());
        sizes.collect::<Vec<u64>>()
    };
    assert_eq!(sizes().await, [21, 15, 3, 3]);
    ada.put(&["d/e/f/g"]).await;
    assert_eq!(sizes().await, [28, 22, 3, 3]);
}

#[actix_rt::test]
async fn a_name_that_xml_cannot_contain_is_refused_and_hidden() {
    let (server, ada) = (Server::new(), format!("ada:{PASSWORD}"));
    server.registered("ada", 1000).await.put(&["odd\u{fffe}", "plain"]).await;
    assert_eq!(server.on_drive(request("PUT", "/dav/new%EF%BF%BF").set_payload("x"), &ada).await.status, 400);
    let listing = server.on_drive(request("PROPFIND", "/dav/").append_header(("depth", "1")), &ada).await;
    assert!(listing.text().contains("plain") && !listing.text().contains("odd"), "{}", listing.text());
}

#[actix_rt::test]
async fn a_folder_takes_its_id_to_another_home_and_no_other_folder_gets_it() {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    ada.put(&["plan/file"]).await;
    bob.put(&["common/file"]).await;
    bob.call("PUT", "shares", json!({ "key": "common/", "name": "ada", "access": "change" })).await;
    let id_of = async |path: &str| {
        let question =
            r#"<propfind xmlns="DAV:"><prop><id xmlns="http://owncloud.org/ns"/></prop></propfind>"#;
        let find =
            request("PROPFIND", &format!("/remote.php/dav/files/ada/{path}")).append_header(("depth", "0"));
        let reply = server.on_drive(find.set_payload(question), &format!("ada:{PASSWORD}")).await;
        assert_eq!(reply.status, 207, "{path}");
        reply.text().split("id>").nth(1).unwrap().to_owned()
    };
    let (id, to) = (id_of("plan/").await, json!({ "bucket": bob.home, "folder": "common/" }));
    ada.call("POST", "copy", json!({ "keys": ["plan/"], "to": to, "name": "copy" })).await;
    ada.call("POST", "move", json!({ "keys": ["plan/"], "to": to })).await;
    ada.put(&["plan/new"]).await;
    assert_eq!(id_of("Shared%20with%20me/common/plan/").await, id);
    assert_ne!(id_of("Shared%20with%20me/common/copy/").await, id);
    assert_ne!(id_of("plan/").await, id);
}

#[actix_rt::test]
async fn an_app_that_removes_its_account_ends_only_its_own_password() {
    let server = Server::new();
    let (ada, mut apps) = (server.registered("ada", 1000).await, Vec::new());
    for name in ["phone", "laptop"] {
        let made =
            server.api(Some(&ada.caller), "POST", "account/app-passwords", &json!({ "name": name })).await.1;
        apps.push(format!("ada:{}", made["password"].as_str().unwrap()));
    }
    let status = async |method, path, credentials: &str| {
        server.on_drive(request(method, path), credentials).await.status
    };
    let (remove, user) = ("/ocs/v2.php/core/apppassword", "/ocs/v2.php/cloud/user");
    assert_eq!(status("DELETE", remove, &format!("ada:{PASSWORD}")).await, 403);
    assert_eq!(status("DELETE", remove, &apps[0]).await, 200);
    assert_eq!((status("GET", user, &apps[0]).await, status("GET", user, &apps[1]).await), (401, 200));
}

#[actix_rt::test]
async fn only_pages_of_the_allowed_origins_may_read_replies() {
    let server = Server::new();
    for (origin, expected) in
        [("https://vault.apps.test", Some("https://vault.apps.test")), ("https://evil.test", None)]
    {
        let reply = server.on_drive(request("OPTIONS", "/dav/a").append_header(("origin", origin)), "").await;
        assert_eq!(reply.header("access-control-allow-origin"), expected);
        assert_eq!(reply.header("access-control-allow-credentials"), None);
    }
}

#[actix_rt::test]
async fn chunks_replace_a_file_only_if_they_have_its_checksum() {
    const ENCRYPTION: &str = "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>\
        <SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>";
    let (server, credentials) = (Server::new(), format!("ada:{PASSWORD}"));
    let (ada, large) = (server.registered("ada", 1 << 30).await, "x".repeat(100_000));
    let send = async |method: &str, name: &str, body: &str, sum: &str| {
        let request = TestRequest::with_uri(&format!("/remote.php/dav/uploads/ada/1/{name}"))
            .method(method.parse().unwrap())
            .append_header(("destination", "/remote.php/dav/files/ada/file"))
            .append_header(("oc-checksum", sum));
        server.on_drive(request.set_payload(body.to_owned()), &credentials).await.status
    };
    for (name, algorithm) in [("SHA1", ChecksumAlgorithm::Sha1), ("MD5", ChecksumAlgorithm::Md5)] {
        let (mut hasher, whole) = (Hasher::new(algorithm), format!("{large}right"));
        hasher.update(whole.as_bytes());
        let sum = format!("{name}:{}", hex::encode(hasher.finish().value()));
        ada.put(&["file"]).await;
        for (last, status, content) in [("wrong", 400, "file"), ("right", 204, &whole)] {
            for (method, name, body) in [("MKCOL", "", ""), ("PUT", "2", last), ("PUT", "1", &large)] {
                assert_eq!(send(method, name, body, &sum).await, 201, "{method}");
            }
            assert_eq!(send("MOVE", ".file", "", &sum).await, status, "{name}");
            assert!(server.get_from_drive(1, &credentials, "file").await.text() == content, "{name}");
        }
        let encrypted =
            server.send("PUT", &format!("/{}?encryption", ada.home), &[], ENCRYPTION.as_bytes()).await;
        assert_eq!(encrypted.status, 200);
    }
}

#[actix_rt::test]
async fn a_lost_chunk_ends_its_upload_and_replaces_no_file() {
    let (server, credentials) = (Server::new(), format!("ada:{PASSWORD}"));
    server.registered("ada", 1 << 30).await.put(&["file"]).await;
    let send = async |method: &str, name: &str, bytes: usize| {
        let request = TestRequest::with_uri(&format!("/remote.php/dav/uploads/ada/1/{name}"))
            .method(method.parse().unwrap())
            .append_header(("destination", "/remote.php/dav/files/ada/file"));
        server.on_drive(request.set_payload(vec![7; bytes]), &credentials).await.status
    };
    assert_eq!((send("MKCOL", "", 0).await, send("PUT", "1", 100_000).await), (201, 201));
    server.fixture.files().iter().for_each(|(_, file)| RealDisk.remove(file).unwrap());
    assert_eq!((send("MOVE", ".file", 0).await, send("PROPFIND", "", 0).await), (500, 404));
    assert_eq!(server.get_from_drive(1, &credentials, "file").await.text(), "file");
}
