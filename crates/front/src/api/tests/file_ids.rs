//! The id by which sync clients know a file belongs to the file, and not to its name.

use std::time::Duration;

use actix_web::http::Method;
use actix_web::test::TestRequest;
use serde_json::json;

use super::Response;
use super::Server;
use super::file_history::moment;
use super::files::Person;
use super::sharing::root;
use super::temporary_names::play;
use super::webdav::PASSWORD;
use crate::s3::name::ObjectKey;
use crate::store::ChangeOrigin;
use crate::store::file_ids::FileId;
use crate::sys::timer::TestClock;

pub(super) async fn send(
    server: &Server,
    method: &str,
    path: &str,
    header: (&str, &str),
    body: &'static str,
) -> Response {
    let request = TestRequest::with_uri(&format!("/remote.php/dav/files/ada/{path}"))
        .method(Method::from_bytes(method.as_bytes()).unwrap())
        .append_header(header)
        .set_payload(body);
    server.on_drive(request, &format!("ada:{PASSWORD}")).await
}

async fn id_of(server: &Server, path: &str) -> String {
    let body = r#"<propfind xmlns="DAV:"><prop><id xmlns="http://owncloud.org/ns"/></prop></propfind>"#;
    let reply = send(server, "PROPFIND", path, ("depth", "0"), body).await;
    let id = reply.text().split_once("<oc:id>").and_then(|(_, rest)| rest.split_once('<'));
    id.unwrap_or_else(|| panic!("{path}: {}", reply.text())).0.to_owned()
}

/// Writes the file `doc`. That of an earlier release stores no id.
async fn with_document(server: &Server, is_old: bool) -> (Person<'_>, String) {
    let ada = server.registered("ada", 100_000).await;
    play(&ada, "+doc", 5).await;
    if is_old {
        let (store, key) = (&server.fixture.store, ObjectKey::new("doc").unwrap());
        let home = store.buckets().get_by_name(&ada.home).await.unwrap().unwrap();
        let mut file = store.objects().get(home.record.id, &key).await.unwrap().unwrap();
        file.record.body.user_metadata.clear();
        assert!(store.objects().update_object(&home, &key, &file, &ChangeOrigin::Server).await.unwrap());
        assert_eq!(id_of(server, "doc").await, FileId::of_key(home.record.id, "doc").to_string());
    }
    (ada, id_of(server, "doc").await)
}

pub(super) async fn enable_versioning(person: &Person<'_>) {
    let document = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    assert_eq!(
        person.server.send("PUT", &format!("/{}?versioning", person.home), &[], document).await.status,
        200
    );
}

#[actix_rt::test]
async fn a_file_keeps_its_id_through_renames_and_every_way_to_save() {
    for (is_old, has_versioning) in [(false, false), (true, false), (false, true), (true, true)] {
        let server = Server::new();
        let (ada, id) = with_document(&server, is_old).await;
        let mut ways = vec![
            "+d",
            "+n.tmp d>o.tmp n.tmp>d -o.tmp",
            "+d.part -d d.part>d",
            "+.d.aB3xYz .d.aB3xYz>d",
            "d>d.tmp d.tmp>d",
            "d>d~ +d -d~",
            "d>d~ -d~ +d",
            "d>d~ +d",
            "d>d~ +d",
        ];
        match has_versioning {
            true => enable_versioning(&ada).await,
            false => ways.push("+.d.aB3xYz -d .d.aB3xYz>d"),
        }
        for steps in ["+doc doc>d"].into_iter().chain(ways) {
            play(&ada, steps, 6).await;
            assert_eq!(id_of(&server, "d").await, id, "{steps} {is_old} {has_versioning}");
        }
    }
}

#[actix_rt::test]
async fn a_file_that_gets_an_old_name_has_an_id_of_its_own() {
    let Some(clock) = TestClock::take() else { return };
    for (steps, later) in [
        ("doc>other +doc", "+doc"),
        ("-doc +doc", "+doc"),
        ("+new -doc new>doc", "+doc"),
        ("doc>doc~", "+doc"),
    ] {
        for is_old in [false, true] {
            let server = Server::new();
            let (ada, id) = with_document(&server, is_old).await;
            play(&ada, steps, 6).await;
            clock.advance(Duration::from_secs(301));
            play(&ada, later, 7).await;
            assert_ne!(id_of(&server, "doc").await, id, "{steps}");
        }
    }
}

#[actix_rt::test]
async fn no_two_files_get_one_id_from_their_renames() {
    for (steps, has_versioning) in [
        ("doc>d.tmp d.tmp>other +doc", false),
        ("doc>doc~ +doc doc~>other", false),
        ("doc>doc~ +doc doc~>other", true),
        ("doc>d.tmp d.tmp>other +doc", true),
        ("doc>other +n.tmp n.tmp>doc", false),
        ("doc>other +n.tmp n.tmp>doc", true),
        ("doc>o.tmp +n.tmp n.tmp>doc o.tmp>other", true),
    ] {
        let server = Server::new();
        let (ada, _) = with_document(&server, false).await;
        if has_versioning {
            enable_versioning(&ada).await;
        }
        play(&ada, steps, 6).await;
        assert_ne!(id_of(&server, "doc").await, id_of(&server, "other").await, "{steps}");
    }
}

#[actix_rt::test]
async fn an_id_moves_to_another_place_and_returns_from_the_trash_but_is_never_copied() {
    for is_old in [false, true] {
        let server = Server::new();
        let (ada, id) = with_document(&server, is_old).await;
        let team = server.api(Some(&root()), "PUT", "files/teams", &json!({ "name": "team" })).await.1;
        let member = json!({ "bucket": team["bucket"], "key": "", "name": "ada", "access": "change" });
        assert_eq!(server.api(Some(&root()), "PUT", "files/shares", &member).await.0, 200);
        let before = moment(&server).await;
        play(&ada, "+n.tmp n.tmp>doc +doc", 6).await;
        for version in
            ada.call("POST", "versions", json!({ "key": "doc" })).await["versions"].as_array().unwrap()
        {
            ada.call("POST", "restore-version", json!({ "key": "doc", "id": version["id"] })).await;
            assert_eq!(id_of(&server, "doc").await, id);
        }
        ada.remove("doc").await;
        ada.call("POST", "restore", json!({ "keys": ["doc"] })).await;
        for (method, to) in
            [("COPY", "copy"), ("COPY", "Team%20folders/team/copy"), ("MOVE", "Team%20folders/team/doc")]
        {
            let reply =
                send(&server, method, "doc", ("destination", &format!("/remote.php/dav/files/ada/{to}")), "")
                    .await;
            let now = id_of(&server, to).await;
            assert_eq!(
                (reply.header("oc-fileid"), now == id),
                (Some(now.as_str()), method == "MOVE"),
                "{to}"
            );
        }
        ada.restore_to(before).await.unwrap();
        assert_eq!(id_of(&server, "doc").await, id);
    }
}

#[actix_rt::test]
async fn an_upload_replies_with_the_id_and_a_copy_through_s3_has_another() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    for _ in 0..2 {
        let reply = send(&server, "PUT", "doc", ("content-length", "4"), "text").await;
        assert_eq!(reply.header("oc-fileid"), Some(id_of(&server, "doc").await.as_str()));
    }
    let source = [("x-amz-copy-source", &*format!("/{}/doc", ada.home))];
    let copied =
        server.on_console(Some(&ada.caller), "PUT", &format!("/{}/copy", ada.home), &source, b"").await;
    assert_eq!(copied.status, 200);
    assert_ne!(id_of(&server, "copy").await, id_of(&server, "doc").await);
}
