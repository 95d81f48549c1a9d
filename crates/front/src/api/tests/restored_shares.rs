//! Restores and saves show nobody content that their link, share or policy was not made for.

use serde_json::json;

use super::Server;
use super::actors::policy;
use super::actors::statement;
use super::file_history::moment;
use super::file_ids::enable_versioning;
use super::sharing::visitor;
use super::temporary_names::play;
use crate::recovery::Recovery as _;
use crate::recovery::restore::request::TimeRestore;
use crate::s3::name::BucketName;

/// Shares `path` with Bob before `docs/file` is deleted or overwritten, and with Eve afterwards; each time also by a link.
/// Returns whether the share and the link of each still work after a restore.
async fn grants_after_restore(path: &str, deletes: bool, has_versions: bool) -> Vec<[bool; 2]> {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    if has_versions {
        let enable = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
        assert_eq!(server.send("PUT", &format!("/{}?versioning", ada.home), &[], enable).await.status, 200);
    }
    for (key, size) in [("docs/", 0), ("docs/file", 9), ("other/", 0), ("other/file", 1)] {
        assert_eq!(ada.save(key, size).await, 200);
    }
    let before = moment(&server).await;
    let grant = async |name: &str| {
        let person = server.registered(name, 1000).await;
        ada.call("PUT", "shares", json!({ "key": path, "name": name, "access": "read" })).await;
        (
            person,
            server.share(&ada.caller, json!({ "bucket": ada.home, "key": path, "access": "read" })).await,
        )
    };
    let earlier = grant("bob").await;
    moment(&server).await;
    match deletes {
        true => ada.remove("docs/file").await,
        false => assert_eq!(ada.save("docs/file", 2).await, 200),
    }
    let later = grant("eve").await;
    ada.restore_to(before).await.unwrap();
    let (file, mut works) = (format!("{}file", path.trim_end_matches("file")), Vec::new());
    for (person, link) in [earlier, later] {
        works.push([
            person.s3("GET", (&ada.home, &file), "").await.0 == 200,
            server.visit(&link).await.0 == 200,
        ]);
    }
    works
}

#[actix_rt::test]
async fn only_the_grants_from_after_a_removal_end() {
    for (path, deletes, has_versions) in
        [("docs/", true, false), ("docs/", true, true), ("docs/file", false, false), ("docs/", false, true)]
    {
        let works = Box::pin(grants_after_restore(path, deletes, has_versions)).await;
        assert_eq!(works, [[true; 2], [false; 2]], "{path} {deletes} {has_versions}");
    }
}

#[actix_rt::test]
async fn later_grants_stay_where_nothing_returns() {
    assert_eq!(Box::pin(grants_after_restore("other/", true, false)).await, [[true; 2]; 2]);
}

#[actix_rt::test]
async fn a_single_entry_does_not_return_under_a_share_from_after_its_removal() {
    for (path, deletes) in [("docs/", true), ("docs/", false), ("docs/secret", false)] {
        let server = Server::new();
        let (ada, _) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
        for (key, size) in [("docs/", 0), ("docs/secret", 9), ("docs/seen", 9)] {
            assert_eq!(ada.save(key, size).await, 200);
        }
        match deletes {
            true => ada.remove("docs/secret").await,
            false => assert_eq!(ada.save("docs/secret", 2).await, 200),
        }
        moment(&server).await;
        ada.call("PUT", "shares", json!({ "key": path, "name": "bob", "access": "read" })).await;
        ada.remove("docs/seen").await;
        let store = &server.fixture.store;
        let home = store.buckets().get_by_name(&ada.home).await.unwrap().unwrap();
        for (key, is_private) in [("docs/secret", true), ("docs/seen", false)] {
            let removed = store.trash().last_removed(home.record.id, key).await.unwrap().unwrap();
            let refusal = store.restores().refuse_newer_shared_folder(&home, &removed).await;
            assert_eq!(refusal.is_err(), is_private, "{path} {deletes} {key}");
        }
    }
}

#[actix_rt::test]
async fn nothing_is_shared_while_a_restore_can_change_it() {
    let server = Server::new();
    let (ada, _) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    ada.save("docs/file", 1).await;
    let (store, home) = (&server.fixture.store, BucketName::new(&ada.home).unwrap());
    Box::pin(store.start_restore(home, moment(&server).await)).await.unwrap();
    let link = json!({ "bucket": ada.home, "key": "docs/", "access": "read" });
    for is_refused in [true, false] {
        let shared =
            ada.try_call("PUT", "shares", json!({ "key": "docs/", "name": "bob", "access": "read" })).await;
        let linked = server.api(Some(&ada.caller), "POST", "share-links", &link).await;
        assert!(
            [shared.0, linked.0].iter().all(|status| if is_refused { *status == 400 } else { *status < 300 }),
            "{shared:?} {linked:?}"
        );
        Box::pin(store.finish_restores()).await.unwrap();
    }
}

#[actix_rt::test]
async fn a_deny_on_versions_stops_their_restore() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.save("a", 1).await;
    ada.save("a", 2).await;
    let id = ada.call("POST", "versions", json!({ "key": "a" })).await["versions"][0]["id"].clone();
    let deny = policy(&[statement("Deny", "s3:GetObjectVersion", "*")]);
    server
        .administer(
            "PutUserPolicy",
            &[("UserName", "ada"), ("PolicyName", "deny"), ("PolicyDocument", &deny)],
        )
        .await;
    assert_eq!(ada.try_call("POST", "restore-version", json!({ "key": "a", "id": id })).await.0, 403);
    assert_eq!(ada.s3("GET", (&ada.home, "a"), "").await.1, "xx");
}

#[actix_rt::test]
async fn the_upload_of_a_visitor_is_no_save() {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    ada.save("in/notes", 1).await;
    ada.call("PUT", "shares", json!({ "key": "in/notes", "name": "bob", "access": "read" })).await;
    let link =
        server.share(&ada.caller, json!({ "bucket": ada.home, "key": "in/", "access": "upload" })).await;
    let guest = visitor(&server.visit(&link).await.1);
    let to = json!({ "bucket": ada.home, "folder": "in/" });
    ada.call("POST", "move", json!({ "keys": ["in/notes"], "to": to, "name": "notes~" })).await;
    let uri = format!("/{}/in/notes", ada.home);
    assert_eq!(
        server.on_console(Some(&guest), "PUT", &uri, &[("if-none-match", "*")], b"new").await.status,
        200
    );
    assert_eq!(bob.s3("GET", (&ada.home, "in/notes"), "").await.0, 403);
    ada.remove("in/notes~").await;
    assert_eq!(bob.s3("GET", (&ada.home, "in/notes"), "").await.0, 403);
}

#[actix_rt::test]
async fn a_share_returns_from_a_backup_file_only_to_content_of_the_person_who_has_renamed_the_file() {
    for (steps, status) in [("d>d~ +d", 200), ("d>d~ *d", 403), ("d>d~ *d~ *d", 403), ("d>d~ *d~ +d", 403)] {
        for has_versioning in [false, true] {
            let server = Server::new();
            let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
            if has_versioning {
                enable_versioning(&ada).await;
            }
            play(&ada, "+d", 1).await;
            ada.call("PUT", "shares", json!({ "key": "d", "name": "bob", "access": "read" })).await;
            play(&ada, steps, 2).await;
            assert_eq!(bob.s3("GET", (&ada.home, "d"), "").await.0, status, "{steps} {has_versioning}");
        }
    }
}

#[actix_rt::test]
async fn with_versioning_a_share_outlasts_a_save_but_passes_to_no_other_file() {
    for (steps, status) in [
        ("+n.tmp d>o.tmp n.tmp>d -o.tmp", 200),
        ("+n.tmp d>o.tmp n.tmp>d -o.tmp +n.tmp d>o.tmp n.tmp>d -o.tmp", 200),
        ("+n.tmp d>d~ n.tmp>d -d~", 200),
        ("d>o.tmp +d -o.tmp", 200),
        ("d>o.tmp o.tmp>d", 200),
        ("+n.tmp d>d~ n.tmp>d", 200),
        ("+d.part -d d.part>d", 200),
        ("*d.part -d d.part>d", 403),
        ("*secret secret>d.aBcD12 -d d.aBcD12>d", 403),
        ("+d.part -d +d -d d.part>d", 403),
        ("d>o.tmp *d -o.tmp", 403),
        ("*secret d>o.tmp secret>x.tmp x.tmp>d -o.tmp", 403),
        ("*y.tmp d>o.tmp y.tmp>x.bak x.bak>d -o.tmp", 403),
        ("*x.tmp d>o.tmp x.tmp>d -o.tmp", 403),
        ("d>o.tmp *d +d -o.tmp", 403),
        ("+other d>o.tmp other>d -o.tmp", 403),
        ("d>o.tmp +d -d +d -o.tmp", 403),
        ("d>o.tmp +d +o.tmp -o.tmp", 403),
    ] {
        let server = Server::new();
        let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
        enable_versioning(&ada).await;
        play(&ada, "+d", 1).await;
        ada.call("PUT", "shares", json!({ "key": "d", "name": "bob", "access": "read" })).await;
        play(&ada, steps, 2).await;
        assert_eq!(bob.s3("GET", (&ada.home, "d"), "").await.0, status, "{steps}");
    }
}

#[actix_rt::test]
async fn a_share_that_a_rename_brings_into_a_running_restore_ends() {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    ada.put(&["docs/secret", "public/notes"]).await;
    ada.call("PUT", "shares", json!({ "key": "public/", "name": "bob", "access": "read" })).await;
    let (store, to) = (&server.fixture.store, moment(&server).await);
    ada.remove("docs/secret").await;
    let (bucket, prefix) = (BucketName::new(&ada.home).unwrap(), "docs/secret".to_owned());
    Box::pin(store.restores().start(&TimeRestore { bucket, prefix, to, into: None, settings: false }))
        .await
        .unwrap();
    assert_eq!(ada.rename("public/", "docs").await.0, 200);
    assert_eq!(bob.s3("GET", (&ada.home, "docs/notes"), "").await.0, 200);
    Box::pin(store.finish_restores()).await.unwrap();
    for (person, status) in [(&ada, 200), (&bob, 403)] {
        assert_eq!(person.s3("GET", (&ada.home, "docs/secret"), "").await.0, status);
    }
}

#[actix_rt::test]
async fn links_for_uploads_outlast_a_restore() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.save("in/", 0).await;
    ada.save("in/a", 1).await;
    let (store, to) = (&server.fixture.store, moment(&server).await);
    ada.remove("in/a").await;
    let request = json!({ "bucket": ada.home, "key": "in/", "access": "upload" });
    let before = server.share(&ada.caller, request.clone()).await;
    Box::pin(store.start_restore(BucketName::new(&ada.home).unwrap(), to)).await.unwrap();
    moment(&server).await;
    let during = server.share(&ada.caller, request).await;
    Box::pin(store.finish_restores()).await.unwrap();
    assert_eq!(ada.s3("GET", (&ada.home, "in/a"), "").await.0, 200);
    assert_eq!([server.visit(&before).await.0, server.visit(&during).await.0], [200; 2]);
}

#[actix_rt::test]
async fn a_noncurrent_version_returns_under_a_later_link() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.save("a", 1).await;
    let enable = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    assert_eq!(server.send("PUT", &format!("/{}?versioning", ada.home), &[], enable).await.status, 200);
    moment(&server).await;
    ada.save("a", 2).await;
    let (store, to) = (&server.fixture.store, moment(&server).await);
    let first = format!("/{}/a?versionId=null", ada.home);
    assert_eq!(server.send("DELETE", &first, &[], b"").await.status, 204);
    moment(&server).await;
    let link = server.share(&ada.caller, json!({ "bucket": ada.home, "key": "", "access": "read" })).await;
    let home = store.buckets().get_by_name(&ada.home).await.unwrap().unwrap();
    let removed = store.trash().last_removed(home.record.id, "a").await.unwrap().unwrap();
    store.restores().refuse_newer_shared_folder(&home, &removed).await.unwrap();
    ada.restore_to(to).await.unwrap();
    assert_eq!(server.send("GET", &first, &[], b"").await.status, 200);
    assert_eq!(server.visit(&link).await.0, 200);
}
