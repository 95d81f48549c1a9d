//! The links and shares of a deleted file return with it from the bin, unless they were revoked or would show other files.

use std::time::Duration;

use serde_json::Value;
use serde_json::json;

use super::Server;
use super::file_history::moment;
use super::file_ids::enable_versioning;
use super::files::Person;
use super::files::column;
use super::sharing::root;
use super::temporary_names::play;
use crate::base::BucketId;
use crate::iam::IamContext;
use crate::iam::Name;
use crate::iam::handover;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::suspended;
use crate::meta::records::BucketTrash;
use crate::meta::records::PreviewChunk;
use crate::meta::transfer::RawBytes;
use crate::recovery::Recovery as _;
use crate::store::trash::entries::KeySelection;
use crate::sys::timer::TestClock;

/// A file or folder of Ada that is shared with Bob, and by a link.
struct Shared<'a> {
    ada: Person<'a>,
    bob: Person<'a>,
    path: &'static str,
    share: Value,
    link: Value,
}

impl<'a> Shared<'a> {
    async fn new(server: &'a Server) -> Self {
        let (ada, bob) = (server.registered("ada", 1 << 20).await, server.registered("bob", 1000).await);
        ada.put(&["d/e/file", "d/other"]).await;
        Self { ada, bob, path: "", share: Value::Null, link: Value::Null }
    }

    async fn with_versioning(server: &'a Server, has_versioning: bool) -> Self {
        let shared = Self::new(server).await;
        if has_versioning {
            enable_versioning(&shared.ada).await;
        }
        shared
    }

    async fn at(mut self, path: &'static str) -> Self {
        let (ada, link) = (&self.ada, json!({ "bucket": self.ada.home, "key": path, "access": "read" }));
        moment(ada.server).await;
        self.share = ada.call("PUT", "shares", json!({ "key": path, "name": "bob", "access": "read" })).await;
        (self.link, self.path) = (ada.server.share(&ada.caller, link).await, path);
        self
    }

    async fn task(&self, kind: &str, path: &str) {
        moment(self.ada.server).await;
        self.ada.call("POST", kind, json!({ "keys": [path] })).await;
        moment(self.ada.server).await;
    }

    /// Returns whether the share and the link give access.
    async fn works(&self) -> [bool; 2] {
        let (read, visit) = (
            self.bob.s3("GET", (&self.ada.home, "d/e/file"), "").await.0,
            self.ada.server.visit(&self.link).await,
        );
        assert!(read != 404 && (visit.0 == 404 || visit.1["key"] == self.path), "{read} {visit:?}");
        [read == 200, visit.0 == 200]
    }

    /// Returns the shares and the links that an administrator sees.
    async fn listed(&self) -> [Value; 2] {
        let (server, all) =
            (self.ada.server, json!({ "bucket": self.ada.home, "key": "", "recursive": true }));
        [
            server.api(Some(&root()), "POST", "files/shares", &all).await.1["shares"].clone(),
            server.api(Some(&root()), "GET", "share-links-of-all", &Value::Null).await.1["links"].clone(),
        ]
    }
}

/// Returns each case without and with versioning.
fn in_both_modes<T: Copy>(cases: impl IntoIterator<Item = T>) -> impl Iterator<Item = (T, bool)> {
    cases.into_iter().flat_map(|case| [(case, false), (case, true)])
}

impl Server {
    async fn home_id(&self, person: &Person<'_>) -> BucketId {
        self.fixture.store.buckets().get_by_name(&person.home).await.unwrap().unwrap().record.id
    }

    /// Changes rows without the store.
    fn commit(&self, change: impl FnOnce(&mut Transaction)) {
        let mut transaction = Transaction::new();
        change(&mut transaction);
        self.fixture.meta.commit(transaction).unwrap();
    }
}

#[actix_rt::test]
async fn an_undo_brings_back_the_grants_of_a_file_and_of_all_in_a_folder() {
    let cases = [("d/e/file", "d/e/file"), ("d/e/file", "d/"), ("d/e/", "d/"), ("d/", "d/")];
    for ((path, deleted), has_versioning) in in_both_modes(cases) {
        let server = Server::new();
        let shared = Shared::with_versioning(&server, has_versioning).await.at(path).await;
        for _ in 0..2 {
            shared.task("delete", deleted).await;
            assert_eq!(shared.works().await, [false; 2], "{path} {deleted} {has_versioning}");
            assert_eq!(shared.bob.call("GET", "places", json!({})).await["shared"], json!([]));
            let own = server.api(Some(&shared.ada.caller), "GET", "share-links", &Value::Null).await;
            assert_eq!(own.1["links"], json!([]));
            shared.task("restore", deleted).await;
            assert_eq!(shared.works().await, [true; 2], "{path} {deleted} {has_versioning}");
        }
    }
}

#[actix_rt::test]
async fn another_file_with_the_name_gets_no_grant_although_it_is_restored() {
    for has_versioning in [false, true] {
        let server = Server::new();
        let shared = Shared::with_versioning(&server, has_versioning).await.at("d/e/file").await;
        shared.ada.remove("d/e/file").await;
        shared.ada.save("d/e/file", 1).await;
        assert_eq!(shared.works().await, [false; 2]);
        shared.task("delete", "d/e/file").await;
        shared.task("restore", "d/e/file").await;
        assert_eq!(shared.works().await, [false; 2], "{has_versioning}");
    }
}

#[actix_rt::test]
async fn an_earlier_version_gets_no_grant_if_the_deleted_one_is_gone() {
    for path in ["d/e/file", "d/"] {
        let server = Server::new();
        let shared = Shared::with_versioning(&server, true).await;
        let file = format!("/{}/d/e/file", shared.ada.home);
        let written = server.send("PUT", &file, &[], b"public").await;
        let shared = shared.at(path).await;
        shared.task("delete", path).await;
        let version = format!("{file}?versionId={}", written.header("x-amz-version-id").unwrap());
        assert_eq!(server.send("DELETE", &version, &[], b"").await.status, 204);
        shared.task("restore", path).await;
        assert_eq!(shared.ada.s3("GET", (&shared.ada.home, "d/e/file"), "").await.0, 200);
        assert_eq!(shared.works().await, [false; 2], "{path}");
    }
}

#[actix_rt::test]
async fn with_versioning_the_grants_of_a_folder_end_if_it_returns_with_a_private_file() {
    for (before, after, is_suspended) in [("d/other>other", "+x", false), ("+x", "+d/new -d/new", true)] {
        let server = Server::new();
        let shared = Shared::with_versioning(&server, true).await.at("d/").await;
        play(&shared.ada, before, 1).await;
        shared.task("delete", "d/").await;
        play(&shared.ada, after, 1).await;
        if is_suspended {
            let document = b"<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>";
            let uri = format!("/{}?versioning", shared.ada.home);
            assert_eq!(server.send("PUT", &uri, &[], document).await.status, 200);
        }
        shared.task("restore", "d/").await;
        assert_eq!(shared.works().await, [false; 2], "{before} {after}");
    }
}

#[actix_rt::test]
async fn the_grants_of_a_folder_end_if_it_returns_with_a_file_from_the_trash_before_versioning() {
    let server = Server::new();
    let shared = Shared::new(&server).await;
    shared.ada.remove("d/other").await;
    enable_versioning(&shared.ada).await;
    let shared = shared.at("d/").await;
    shared.task("delete", "d/").await;
    shared.task("restore", "d/").await;
    assert_eq!(shared.ada.s3("GET", (&shared.ada.home, "d/other"), "").await.0, 200);
    assert_eq!(shared.listed().await, [json!([]), json!([])]);
}

#[actix_rt::test]
async fn the_grants_of_a_folder_end_if_it_returns_with_a_file_that_they_have_not_shown() {
    for (arrival, has_versioning) in in_both_modes([
        "before the share",
        "written",
        "written and deleted",
        "written in the future",
        "renamed",
        "renamed and deleted",
    ]) {
        let server = Server::new();
        let shared = Shared::with_versioning(&server, has_versioning).await;
        shared.ada.put(&["old"]).await;
        if arrival == "before the share" {
            shared.ada.remove("d/other").await;
        }
        let shared = shared.at("d/").await;
        shared.task("delete", "d/").await;
        if arrival.starts_with("written") {
            shared.ada.put(&["d/new"]).await;
        } else if arrival.starts_with("renamed") {
            let uri = format!("/{}/d/new?renameObject", shared.ada.home);
            assert_eq!(server.send("PUT", &uri, &[("x-amz-rename-source", "old")], b"").await.status, 200);
        }
        if arrival.ends_with("deleted") {
            shared.ada.remove("d/new").await;
        } else if arrival.ends_with("future") {
            let home = server.home_id(&shared.ada).await;
            let mut file =
                server.fixture.store.current_records(home, &["d/new"]).await.unwrap().remove(0).unwrap();
            file.head.modified = file.head.modified.plus(Duration::from_secs(3600));
            server.commit(|transaction| transaction.put(keys::current(home, "d/new"), &file));
        }
        shared.task("restore", "d/").await;
        assert_eq!(shared.works().await, [false; 2], "{arrival} {has_versioning}");
        assert_eq!(shared.listed().await, [json!([]), json!([])], "{arrival} {has_versioning}");
    }
}

#[actix_rt::test]
async fn a_folder_that_has_returned_takes_its_own_deleted_files_but_no_others() {
    let server = Server::new();
    let shared = Shared::new(&server).await.at("d/").await;
    shared.task("delete", "d/other").await;
    shared.task("delete", "d/").await;
    shared.ada.put(&["d/e/private"]).await;
    shared.ada.remove("d/e/private").await;
    let (store, home) = (&server.fixture.store, &shared.ada.home);
    let home = store.buckets().get_by_name(home).await.unwrap().unwrap();
    let (trash, id) = (store.trash(), home.record.id);
    let marker = trash.last_removed(id, "d/").await.unwrap().unwrap();
    Box::pin(store.restores().restore_entry(&home, &marker.name)).await.unwrap();
    shared.ada.call("PUT", "shares", json!({ "key": "d/", "name": "bob", "access": "read" })).await;
    assert_eq!(shared.ada.try_call("POST", "restore", json!({ "keys": ["d/e/private"] })).await.0, 400);
    shared.task("restore", "d/other").await;
    shared.task("restore", "d/e/file").await;
}

#[actix_rt::test]
async fn a_folder_that_has_returned_takes_no_file_of_a_namesake_that_was_deleted_whole() {
    let server = Server::new();
    let shared = Shared::new(&server).await.at("d/").await;
    let before = moment(&server).await;
    shared.task("delete", "d/").await;
    shared.ada.s3("PUT", (&shared.ada.home, "d/"), "").await;
    shared.ada.put(&["d/private"]).await;
    shared.task("delete", "d/").await;
    shared.ada.restore_to(before).await.unwrap();
    let shared = shared.at("d/").await;
    assert_eq!(shared.ada.try_call("POST", "restore", json!({ "keys": ["d/private"] })).await.0, 400);
}

#[actix_rt::test]
async fn a_folder_that_has_returned_takes_no_file_of_the_namesake_that_it_has_replaced() {
    for (writes, has_versioning) in in_both_modes([0, 2]) {
        let server = Server::new();
        let shared = Shared::with_versioning(&server, has_versioning).await.at("d/").await;
        let (before, home) = (moment(&server).await, server.home_id(&shared.ada).await);
        shared.task("delete", "d/").await;
        for _ in 0..writes {
            shared.ada.s3("PUT", (&shared.ada.home, "d/"), "").await;
        }
        shared.ada.put(&["d/private"]).await;
        shared.task("delete", "d/private").await;
        let restored_marker = async || {
            shared.ada.restore_to(before).await.unwrap();
            let marker = server.fixture.store.current_records(home, &["d/"]).await;
            marker.unwrap()
        };
        assert_eq!(restored_marker().await, restored_marker().await, "a repeated restore changes nothing");
        let shared = shared.at("d/").await;
        let reply = shared.ada.try_call("POST", "restore", json!({ "keys": ["d/private"] })).await;
        assert_eq!(reply.0, 400, "{writes} {has_versioning}");
    }
}

#[actix_rt::test]
async fn a_folder_that_has_returned_takes_no_file_that_had_left_before_it_existed() {
    let server = Server::new();
    let shared = Shared::new(&server).await.at("d/").await;
    shared.task("delete", "d/").await;
    shared.ada.s3("PUT", (&shared.ada.home, "d/"), "").await;
    let before = moment(&server).await;
    shared.task("delete", "d/").await;
    let (store, home) = (&server.fixture.store, &shared.ada.home);
    let home = store.buckets().get_by_name(home).await.unwrap().unwrap();
    let private = store.trash().last_removed(home.record.id, "d/other").await.unwrap().unwrap();
    Box::pin(store.restores().restore_entry(&home, &private.name)).await.unwrap();
    shared.ada.remove("d/other").await;
    shared.ada.restore_to(before).await.unwrap();
    let shared = shared.at("d/").await;
    assert_eq!(shared.ada.try_call("POST", "restore", json!({ "keys": ["d/other"] })).await.0, 400);
}

#[actix_rt::test]
async fn a_folder_that_has_returned_takes_no_foreign_file_after_its_own_entry_has_expired() {
    let server = Server::new();
    let shared = Shared::new(&server).await.at("d/").await;
    let (before, home) = (moment(&server).await, server.home_id(&shared.ada).await);
    shared.task("delete", "d/").await;
    let (trash, deleted) = (server.fixture.store.trash(), moment(&server).await);
    shared.ada.put(&["d/private"]).await;
    shared.ada.remove("d/private").await;
    shared.ada.restore_to(before).await.unwrap();
    let shared = shared.at("d/").await;
    trash.empty((home, KeySelection::Prefix("")), deleted, None).await.unwrap();
    assert_eq!(shared.ada.try_call("POST", "restore", json!({ "keys": ["d/private"] })).await.0, 400);
}

#[actix_rt::test]
async fn a_folder_gets_its_grants_back_although_a_namesake_has_had_a_file_of_the_same_name() {
    let server = Server::new();
    let shared = Shared::new(&server).await.at("d/").await;
    shared.task("delete", "d/").await;
    shared.ada.put(&["d/other"]).await;
    assert_eq!(shared.ada.rename("d/", "second").await.0, 200);
    shared.task("restore", "d/").await;
    assert_eq!(shared.works().await, [true; 2]);
}

#[actix_rt::test]
async fn the_grants_on_what_a_restore_removes_or_undoes_end() {
    for (is_deleted_first, has_versioning) in in_both_modes([false, true]) {
        let server = Server::new();
        let shared = Shared::with_versioning(&server, has_versioning).await;
        let before = moment(&server).await;
        let shared = shared.at("d/").await;
        if is_deleted_first {
            shared.task("delete", "d/").await;
        }
        shared.ada.restore_to(before).await.unwrap();
        assert_eq!(shared.listed().await, [json!([]), json!([])], "{is_deleted_first} {has_versioning}");
    }
}

#[actix_rt::test]
async fn suspended_grants_end_with_their_bucket() {
    let server = Server::new();
    let shared = Shared::new(&server).await.at("d/").await;
    shared.task("delete", "d/").await;
    assert_eq!(server.send("DELETE", &format!("/{}", shared.ada.home), &[], b"").await.status, 204);
    let links = server.api(Some(&root()), "GET", "share-links-of-all", &Value::Null).await;
    assert_eq!(links.1["links"], json!([]));
}

#[actix_rt::test]
async fn a_suspended_grant_is_listed_and_stays_revoked() {
    for revocation in ["each", "compromise", "block"] {
        let server = Server::new();
        let shared = Shared::new(&server).await.at("d/e/").await;
        shared.task("delete", "d/").await;
        let [shares, links] = shared.listed().await;
        assert_eq!([column(&shares, "key"), column(&links, "key")], [["d/e/"]; 2]);
        assert_eq!([column(&shares, "ended"), column(&links, "revoked")], [[true]; 2]);
        match revocation {
            "each" => {
                shared.ada.call("DELETE", "shares", json!({ "key": "d/e/", "id": shared.share["id"] })).await;
                let link = format!("share-links/{}", shared.link["id"].as_str().unwrap());
                assert_eq!(server.api(Some(&shared.ada.caller), "DELETE", &link, &Value::Null).await.0, 200);
            }
            "block" => drop(shared.bob.call("PUT", "blocked", json!({ "name": "ada" })).await),
            _ => server.end_compromise("ada").await,
        }
        let left = shared.listed().await.map(|list| list.as_array().unwrap().len());
        assert_eq!(left, [0, usize::from(revocation == "block")], "{revocation}");
        if revocation != "compromise" {
            shared.task("restore", "d/").await;
            assert_eq!(shared.works().await, [false, revocation == "block"]);
        }
    }
}

#[actix_rt::test]
async fn the_end_of_a_compromise_finds_a_share_that_a_recipient_moves_meanwhile() {
    let server = Server::new();
    let shared = Shared::new(&server).await.at("d/e/file").await;
    let (ada, bob) = (&shared.ada, &shared.bob);
    ada.call("PUT", "shares", json!({ "key": "d/", "name": "bob", "access": "change" })).await;
    let mut names = ["d/e/file", "d/a"];
    let mut rename = async || {
        names.reverse();
        let (uri, source) =
            (format!("/{}/{}?renameObject", ada.home, names[0]), [("x-amz-rename-source", names[1])]);
        server.on_console(Some(&bob.caller), "PUT", &uri, &source, b"").await.status == 200
    };
    assert!(rename().await);
    futures_util::join!(server.end_compromise("ada"), async { while rename().await {} });
    assert_eq!(shared.listed().await, [json!([]), json!([])]);
}

#[actix_rt::test]
async fn the_restore_of_an_operator_resumes_nothing_and_neither_does_a_later_undo() {
    for has_versioning in [false, true] {
        let server = Server::new();
        let shared = Shared::with_versioning(&server, has_versioning).await.at("d/e/file").await;
        let before = moment(&server).await;
        shared.task("delete", "d/e/file").await;
        shared.ada.restore_to(before).await.unwrap();
        for deleted in ["d/other", "d/"] {
            shared.task("delete", deleted).await;
            shared.task("restore", "d/").await;
            assert_eq!(shared.works().await, [false; 2], "{deleted} {has_versioning}");
        }
    }
}

#[actix_rt::test]
async fn a_suspended_share_goes_to_the_heir_of_its_home() {
    let server = Server::new();
    let (shared, eve) = (Shared::new(&server).await.at("d/").await, server.registered("eve", 1000).await);
    shared.task("delete", "d/").await;
    let operator = server.service.operator("HandOver", None);
    let call = IamContext::new(server.service.iam(), &operator, handover::ACTION).unwrap();
    let [from, to] = ["ada", "eve"].map(|name| Name::new(name, Name::SHORT).unwrap());
    Box::pin(handover::hand_over(&call, &from, &to)).await.unwrap();
    eve.call("POST", "restore", json!({ "bucket": shared.ada.home, "keys": ["d/"] })).await;
    assert_eq!(shared.works().await, [true, false]);
}

#[actix_rt::test]
async fn a_save_that_deletes_the_old_file_keeps_the_grants_but_a_later_upload_gets_none() {
    for ((temporary, is_earlier, is_save), has_versioning) in in_both_modes([
        ("d/e/file.part", true, true),
        ("d/e/file.sb-1a/file", true, true),
        ("d/e/file.part", false, false),
        ("d/file.part", true, false),
        ("d/e/private/file.part", true, false),
        ("d/e/20240131/file", true, false),
    ]) {
        let server = Server::new();
        let shared = Shared::with_versioning(&server, has_versioning).await.at("d/e/file").await;
        shared.ada.save(temporary, 1).await;
        shared.task("delete", "d/e/file").await;
        if !is_earlier {
            shared.ada.save(temporary, 2).await;
        }
        let to = json!({ "bucket": shared.ada.home, "folder": "d/e/" });
        shared.ada.call("POST", "move", json!({ "keys": [temporary], "to": to, "name": "file" })).await;
        assert_eq!(shared.works().await, [is_save; 2], "{temporary} {is_earlier} {has_versioning}");
    }
}

#[actix_rt::test]
async fn a_file_that_returns_early_can_be_saved_before_the_rest_of_its_folder() {
    let server = Server::new();
    let shared = Shared::new(&server).await.at("d/").await;
    shared.task("delete", "d/").await;
    shared.task("restore", "d/other").await;
    shared.ada.save("d/other", 3).await;
    shared.task("restore", "d/").await;
    assert_eq!(shared.works().await, [true; 2]);
}

#[actix_rt::test]
async fn suspended_shares_make_room_for_new_ones() {
    let server = Server::new();
    let ada = Shared::new(&server).await.ada;
    // The room of a recipient takes 32 such keys.
    for number in 0..40 {
        let key = format!("{number}{}", "$".repeat(1000));
        ada.put(&[&key]).await;
        ada.call("PUT", "shares", json!({ "key": key, "name": "bob", "access": "read" })).await;
        ada.remove(&key).await;
    }
    let shares = ada.call("POST", "shares", json!({ "key": "", "recursive": true })).await;
    assert!((1..32).contains(&column(&shares["shares"], "key").len()), "{shares}");
}

#[actix_rt::test]
async fn suspended_links_make_room_for_new_ones() {
    let server = Server::new();
    let ada = Shared::new(&server).await.ada;
    let link = |key: &str| json!({ "bucket": ada.home, "key": key, "access": "read" });
    for _ in 0..1000 {
        server.share(&ada.caller, link("d/other")).await;
    }
    assert_eq!(server.api(Some(&ada.caller), "POST", "share-links", &link("d/e/file")).await.0, 409);
    ada.remove("d/other").await;
    server.share(&ada.caller, link("d/e/file")).await;
}

#[actix_rt::test]
async fn the_grants_of_a_file_that_is_deleted_for_good_expire_beside_a_damaged_list() {
    let Some(clock) = TestClock::take() else { return };
    let server = Server::new();
    let (ada, _) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    for key in ["kept", "purged"] {
        ada.put(&[key]).await;
        ada.call("PUT", "shares", json!({ "key": key, "name": "bob", "access": "read" })).await;
        ada.remove(key).await;
    }
    ada.call("POST", "purge", json!({ "keys": ["purged"] })).await;
    clock.advance(Duration::from_secs(61));
    let (sharing, failures) = (server.fixture.store.sharing(), std::cell::Cell::new(0));
    let damaged = suspended::lists(server.home_id(&ada).await, &format!("damaged/{}", "0".repeat(24) + "05"));
    server.commit(|transaction| {
        transaction.put(damaged.clone(), &PreviewChunk(RawBytes(vec![0xff; 9].into())))
    });
    assert_eq!(sharing.expire_suspended(None, |_| failures.set(failures.get() + 1)).await.unwrap(), None);
    assert_eq!(failures.get(), 1);
    server.commit(|transaction| transaction.delete(damaged));
    let shares = ada.call("POST", "shares", json!({ "key": "", "recursive": true })).await;
    assert_eq!(column(&shares["shares"], "key"), ["kept"]);
}

#[actix_rt::test]
async fn with_versioning_suspended_grants_expire_when_their_version_can_no_longer_return() {
    let Some(clock) = TestClock::take() else { return };
    let server = Server::new();
    let (ada, _) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    enable_versioning(&ada).await;
    for key in ["kept", "replaced"] {
        ada.put(&[key]).await;
        ada.call("PUT", "shares", json!({ "key": key, "name": "bob", "access": "read" })).await;
    }
    play(&ada, "-kept -kept -replaced +replaced -replaced", 1).await;
    clock.advance(Duration::from_secs(61));
    let sharing = server.fixture.store.sharing();
    assert_eq!(sharing.expire_suspended(None, |error| panic!("{error}")).await.unwrap(), None);
    let shares = ada.call("POST", "shares", json!({ "key": "", "recursive": true })).await;
    assert_eq!(column(&shares["shares"], "key"), ["kept"]);
}

#[actix_rt::test]
async fn the_grants_of_a_folder_end_if_a_private_file_was_uncovered_while_it_was_deleted() {
    for has_trash in [true, false] {
        let server = Server::new();
        let shared = Shared::with_versioning(&server, true).await;
        if !has_trash {
            let store = &server.fixture.store;
            let home = store.buckets().get_by_name(&shared.ada.home).await.unwrap().unwrap();
            let off = BucketTrash { keep: Some(Duration::ZERO), ..BucketTrash::default() };
            store.trash().configure(&home, off).await.unwrap();
        }
        let file = format!("/{}/d/other", shared.ada.home);
        let deleted = server.send("DELETE", &file, &[], b"").await;
        let shared = shared.at("d/").await;
        shared.task("delete", "d/").await;
        let marker = format!("{file}?versionId={}", deleted.header("x-amz-version-id").unwrap());
        assert_eq!(server.send("DELETE", &marker, &[], b"").await.status, 204);
        shared.task("delete", "d/other").await;
        shared.task("restore", "d/").await;
        assert_eq!(shared.works().await, [false; 2], "{has_trash}");
    }
}

#[actix_rt::test]
async fn a_repeated_deletion_does_not_make_that_of_another_person_a_step_of_a_save() {
    let server = Server::new();
    let shared = Shared::with_versioning(&server, true).await.at("d/e/file").await;
    play(&shared.ada, "+d/e/file.part", 1).await;
    assert_eq!(server.send("DELETE", &format!("/{}/d/e/file", shared.ada.home), &[], b"").await.status, 204);
    shared.ada.remove("d/e/file").await;
    let to = json!({ "bucket": shared.ada.home, "folder": "d/e/" });
    shared.ada.call("POST", "move", json!({ "keys": ["d/e/file.part"], "to": to, "name": "file" })).await;
    assert_eq!(shared.works().await, [false; 2]);
}
