//! The history of the files in a home: versions and the bin belong to files and not to names, and stay within their budgets.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join;
use proptest::prelude::*;
use serde_json::json;

use super::Server;
use super::files::Person;
use super::files::column;
use super::sharing::root;
use crate::base::Timestamp;
use crate::recovery::Recovery as _;
use crate::s3::name::BucketName;
use crate::store::records::BucketTrash;
use crate::sys::timer;

const NAMES: [&str; 3] = ["a", "b", "c"];

/// Each content has another size, by which these tests know it.
impl Person<'_> {
    pub(super) async fn save(&self, key: &str, size: u64) -> u16 {
        self.s3("PUT", (&self.home, key), &"x".repeat(size as usize)).await.0
    }

    pub(super) async fn remove(&self, key: &str) {
        assert_eq!(self.s3("DELETE", (&self.home, key), "").await.0, 204);
    }

    pub(super) async fn rename_over(&self, key: &str, name: &str) {
        let (folder, name) = name.split_at(name.rfind('/').map_or(0, |slash| slash + 1));
        let to = json!({ "bucket": self.home, "folder": folder });
        self.call("POST", "move", json!({ "keys": [key], "to": to, "name": name, "replace": [name] })).await;
    }

    /// Saves a file with the requests of Word.
    async fn save_by_rename(&self, key: &str, size: u64) {
        assert_eq!(self.save("~WRD0001.tmp", size).await, 200);
        self.rename_over(key, "~WRL0002.tmp").await;
        self.rename_over("~WRD0001.tmp", key).await;
        self.remove("~WRL0002.tmp").await;
    }

    /// Returns the earlier versions of a file, in the order of their sizes.
    pub(super) async fn earlier(&self, key: &str) -> Vec<u64> {
        let versions =
            column(&self.call("POST", "versions", json!({ "key": key })).await["versions"], "size");
        let mut sizes = Vec::from_iter(versions.iter().map(|size| size.as_u64().unwrap()));
        sizes.sort_unstable();
        sizes
    }

    pub(super) async fn bin(&self) -> BTreeMap<String, u64> {
        let trash = self.call("POST", "trash", json!({})).await;
        let entries = trash["entries"].as_array().unwrap().iter();
        entries.map(|it| (it["key"].as_str().unwrap().to_owned(), it["size"].as_u64().unwrap())).collect()
    }

    pub(super) async fn trash_bytes(&self) -> u64 {
        let store = &self.server.fixture.store;
        let home = store.buckets().get_by_name(&self.home).await.unwrap().unwrap();
        store.trash().size(home.record.id).await.unwrap().bytes
    }

    /// Restores the home as its operator does.
    pub(super) async fn restore_to(&self, time: Timestamp) -> Result<(), crate::store::Error> {
        let store = &self.server.fixture.store;
        Box::pin(store.start_restore(BucketName::new(&self.home).unwrap(), time)).await?;
        Box::pin(store.finish_restores()).await
    }

    pub(super) async fn size_of(&self, key: &str) -> usize {
        let (status, content) = self.s3("GET", (&self.home, key), "").await;
        assert_eq!(status, 200, "{key}");
        content.len()
    }
}

/// Returns a time after all earlier changes, and before all later ones.
pub(super) async fn moment(server: &Server) -> Timestamp {
    timer::sleep(Duration::from_millis(2)).await;
    let now = server.fixture.store.now();
    timer::sleep(Duration::from_millis(2)).await;
    now
}

/// Files as lists of their contents, the present one last.
#[derive(Default)]
struct FileModel {
    live: BTreeMap<&'static str, Vec<u64>>,
    deleted: BTreeMap<&'static str, Vec<Vec<u64>>>,
}

impl FileModel {
    async fn step(&mut self, person: &Person<'_>, (action, name, other): (u8, usize, usize), content: u64) {
        let (name, other) = (NAMES[name], NAMES[other]);
        let (exists, deleted) = (self.live.contains_key(name), self.deleted.entry(name).or_default());
        match action {
            0 if exists => {
                person.remove(name).await;
                deleted.extend(self.live.remove(name));
            }
            1 if exists && name != other => {
                person.rename_over(name, other).await;
                let contents = self.live.remove(name).unwrap();
                self.live.entry(other).or_default().extend(contents);
            }
            2 if exists => {
                person.save_by_rename(name, content).await;
                self.live.entry(name).or_default().push(content);
            }
            1..=3 if !exists && !deleted.is_empty() => {
                person.call("POST", "restore", json!({ "keys": [name] })).await;
                self.live.extend(deleted.pop().map(|file| (name, file)));
            }
            4 if !deleted.is_empty() => {
                person.call("POST", "purge", json!({ "keys": [name] })).await;
                deleted.pop();
            }
            _ => {
                assert_eq!(person.save(name, content).await, 200);
                self.live.entry(name).or_default().push(content);
            }
        }
    }

    async fn compare(&self, person: &Person<'_>) {
        for (name, contents) in &self.live {
            let mut earlier = contents[..contents.len() - 1].to_vec();
            earlier.sort_unstable();
            assert_eq!(person.earlier(name).await, earlier, "{name}");
        }
        let last =
            |(name, files): (&&str, &Vec<Vec<u64>>)| Some(((*name).to_owned(), *files.last()?.last()?));
        assert_eq!(person.bin().await, self.deleted.iter().filter_map(last).collect());
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 12, max_shrink_iters: 200, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn each_content_is_a_file_or_a_version_or_in_the_bin(steps in prop::collection::vec((0..6_u8, 0..3_usize, 0..3_usize), 1..40)) {
        actix_rt::System::new().block_on(async {
            let (server, mut model) = (Server::new(), FileModel::default());
            let ada = server.registered("ada", 1 << 20).await;
            for (content, step) in (1..).zip(steps) {
                model.step(&ada, step, content).await;
                model.compare(&ada).await;
            }
        });
    }
}

#[actix_rt::test]
async fn a_deletion_that_was_undone_is_no_version_after_a_rename() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.save("draft", 1).await;
    ada.remove("draft").await;
    ada.call("POST", "restore", json!({ "keys": ["draft"] })).await;
    moment(&server).await;
    ada.rename_over("draft", "report").await;
    ada.save("report", 2).await;
    assert_eq!(ada.earlier("report").await, [1]);
}

#[actix_rt::test]
async fn a_save_by_rename_keeps_link_and_share_but_a_new_file_gets_neither() {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    ada.save("report", 1).await;
    ada.call("PUT", "shares", json!({ "key": "report", "name": "bob", "access": "read" })).await;
    let link =
        server.share(&ada.caller, json!({ "bucket": ada.home, "key": "report", "access": "read" })).await;
    let before = moment(&server).await;
    ada.save_by_rename("report", 2).await;
    assert_eq!(bob.s3("GET", (&ada.home, "report"), "").await, (200, "xx".to_owned()));
    assert_eq!(server.visit(&link).await.1["key"], "report");

    ada.rename_over("report", "old report").await;
    ada.save("report", 3).await;
    ada.remove("old report").await;
    assert_eq!((bob.s3("GET", (&ada.home, "report"), "").await.0, server.visit(&link).await.0), (403, 404));
    ada.restore_to(before).await.unwrap();
    assert_eq!(ada.size_of("report").await, 1);
}

#[actix_rt::test]
async fn a_program_that_keeps_its_backup_file_keeps_the_share() {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    ada.save("notes", 1).await;
    ada.call("PUT", "shares", json!({ "key": "notes", "name": "bob", "access": "read" })).await;
    for (size, name) in [(2, "notes"), (3, ".goutputstream-A"), (4, "notes"), (6, ".notes.q1w2e3")] {
        ada.rename_over("notes", "notes~").await;
        ada.save(name, size).await;
        if name != "notes" {
            ada.rename_over(name, "notes").await;
        }
        assert_eq!(bob.s3("GET", (&ada.home, "notes"), "").await, (200, "x".repeat(size as usize)));
        assert_eq!(bob.s3("GET", (&ada.home, "notes~"), "").await.0, 403);
    }
    ada.save("private", 5).await;
    ada.rename_over("notes", "notes~").await;
    ada.rename_over("private", "notes").await;
    assert_eq!(bob.s3("GET", (&ada.home, "notes"), "").await.0, 403);
}

#[actix_rt::test]
async fn a_share_never_opens_a_file_that_it_was_not_made_for() {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    let share = async |key: &str| {
        ada.call("PUT", "shares", json!({ "key": key, "name": "bob", "access": "read" })).await
    };
    let status = async |key| bob.s3("GET", (&ada.home, key), "").await.0;
    ada.save("offer", 1).await;
    ada.rename_over("offer", "offer~").await;
    ada.save("offer", 2).await;
    share("offer~").await;
    ada.remove("offer~").await;
    assert_eq!(status("offer").await, 403);

    ada.put(&["public", "secret", "saved"]).await;
    share("public").await;
    share("saved").await;
    let before = moment(&server).await;
    ada.rename_over("public", "secret").await;
    ada.save_by_rename("saved", 3).await;
    ada.restore_to(before).await.unwrap();
    assert_eq!((status("secret").await, status("saved").await), (403, 200));

    let before = moment(&server).await;
    ada.rename_over("public", "secret").await;
    share("secret").await;
    ada.restore_to(before).await.unwrap();
    assert_eq!(status("secret").await, 403);

    ada.remove("secret").await;
    let store = &server.fixture.store;
    let home = store.buckets().get_by_name(&ada.home).await.unwrap().unwrap();
    let deleted = store.trash().last_removed(home.record.id, "secret").await.unwrap().unwrap();
    ada.save("secret", 4).await;
    share("secret").await;
    store.restores().restore_entry(&home, &deleted.name).await.unwrap();
    assert_eq!((status("secret").await, ada.size_of("secret").await), (403, 6));
}

#[actix_rt::test]
async fn a_private_file_does_not_return_to_a_shared_folder_with_its_old_name() {
    for is_renamed in [false, true] {
        let server = Server::new();
        let (ada, _) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
        let share = async |key: &str| {
            ada.call("PUT", "shares", json!({ "key": key, "name": "bob", "access": "read" })).await
        };
        let restore = async |key: &str| ada.try_call("POST", "restore", json!({ "keys": [key] })).await.0;
        ada.put(&["work/secret", "public/notes"]).await;
        share("public/").await;
        ada.remove("work/secret").await;
        ada.remove("public/notes").await;
        assert_eq!(restore("public/notes").await, 200);
        moment(&server).await;
        if is_renamed {
            assert_eq!(ada.rename("public/", "work").await.0, 200);
        } else {
            ada.put(&["work/new"]).await;
            share("work/").await;
        }
        assert_eq!((restore("work/secret").await, restore("work/").await), (400, 400));
        let store = &server.fixture.store;
        let home = store.buckets().get_by_name(&ada.home).await.unwrap().unwrap();
        let deleted = store.trash().last_removed(home.record.id, "work/secret").await.unwrap().unwrap();
        assert!(
            store.restores().refuse_newer_shared_folder(&home, &deleted).await.is_err(),
            "by the operator"
        );
        assert_eq!(ada.rename("work/", "shared").await.0, 200);
        store.restores().refuse_newer_shared_folder(&home, &deleted).await.unwrap();
        assert_eq!(restore("work/secret").await, 200);
    }
}

#[actix_rt::test]
async fn a_version_that_was_hidden_before_does_not_return_to_a_newer_shared_folder() {
    let server = Server::new();
    let (ada, _) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    let enable = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    ada.put(&["plan/secret"]).await;
    server.send("PUT", &format!("/{}?versioning", ada.home), &[], enable).await;
    ada.remove("plan/secret").await;
    moment(&server).await;
    ada.put(&["plan/new"]).await;
    ada.call("PUT", "shares", json!({ "key": "plan/", "name": "bob", "access": "read" })).await;
    server.send("DELETE", &format!("/{}/plan/secret?versionId=null", ada.home), &[], b"").await;
    let store = &server.fixture.store;
    let home = store.buckets().get_by_name(&ada.home).await.unwrap().unwrap();
    let deleted = store.trash().last_removed(home.record.id, "plan/secret").await.unwrap().unwrap();
    assert!(store.restores().refuse_newer_shared_folder(&home, &deleted).await.is_err());
}

#[actix_rt::test]
async fn a_home_with_versioning_has_one_history() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    let set = async |status: &str| {
        let document =
            format!("<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>");
        assert_eq!(
            server.send("PUT", &format!("/{}?versioning", ada.home), &[], document.as_bytes()).await.status,
            200
        );
    };
    for (key, size) in [("book", 1), ("book", 2), ("old", 9)] {
        ada.save(key, size).await;
    }
    ada.remove("old").await;
    set("Enabled").await;
    for size in [3, 4] {
        moment(&server).await;
        ada.save("book", size).await;
    }
    assert_eq!(ada.earlier("book").await, [1, 2, 3]);
    ada.remove("book").await;
    assert_eq!(ada.bin().await, BTreeMap::from([("book".to_owned(), 4), ("old".to_owned(), 9)]));
    assert_eq!(
        ada.try_call("POST", "purge", json!({ "keys": ["book"] })).await.1["code"],
        "InvalidBucketState"
    );
    ada.call("POST", "restore", json!({ "keys": ["book", "old"] })).await;
    assert_eq!((ada.size_of("book").await, ada.size_of("old").await, ada.bin().await.len()), (4, 9, 0));
    assert_eq!(ada.earlier("book").await, [1, 2, 3]);

    let versions = ada.call("POST", "versions", json!({ "key": "book" })).await;
    ada.call("POST", "restore-version", json!({ "key": "book", "id": versions["versions"][0]["id"] })).await;
    assert_eq!(ada.size_of("book").await, 3);
    ada.remove("book").await;
    set("Suspended").await;
    ada.save("book", 5).await;
    let mut earlier = ada.earlier("book").await;
    earlier.dedup();
    assert_eq!(earlier, [1, 2, 3, 4]);
    moment(&server).await;
    ada.save("book", 6).await;
    ada.remove("book").await;
    ada.remove("book").await;
    ada.call("POST", "restore", json!({ "keys": ["book"] })).await;
    assert_eq!(ada.size_of("book").await, 6);
}

#[actix_rt::test]
async fn people_do_not_get_a_version_that_was_deleted_by_its_id() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    let (file, enable) = (
        format!("/{}/pay", ada.home),
        b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>",
    );
    ada.save("pay", 1).await;
    assert_eq!(server.send("PUT", &format!("/{}?versioning", ada.home), &[], enable).await.status, 200);
    let mut ids = vec!["null".to_owned()];
    for content in ["xx", "xxx"] {
        ids.push(
            server
                .send("PUT", &file, &[], content.as_bytes())
                .await
                .header("x-amz-version-id")
                .unwrap()
                .to_owned(),
        );
    }
    let delete =
        async |id: &str| server.send("DELETE", &format!("{file}?versionId={id}"), &[], b"").await.status;
    assert_eq!((delete(&ids[0]).await, ada.earlier("pay").await), (204, vec![2]));
    assert_eq!((delete(&ids[1]).await, ada.earlier("pay").await), (204, vec![]));
    assert_eq!((delete(&ids[2]).await, ada.bin().await.len()), (204, 0));
}

#[actix_rt::test]
async fn a_purge_reaches_every_key_that_a_file_has_had() {
    let server = Server::new();
    let ada = server.registered("ada", 1 << 20).await;
    ada.save("0", 10).await;
    for number in 0..70 {
        ada.rename_over(&number.to_string(), &(number + 1).to_string()).await;
    }
    ada.remove("70").await;
    ada.call("POST", "purge", json!({ "keys": ["70"] })).await;
    let store = &server.fixture.store;
    let home = store.buckets().get_by_name(&ada.home).await.unwrap().unwrap().record.id;
    let histories = store.trash().histories(home, "", None).await.unwrap().0;
    assert_eq!((histories.len(), histories.iter().map(|history| history.used_bytes()).sum::<u64>()), (71, 0));
}

#[actix_rt::test]
async fn saves_thin_out_the_versions_and_never_the_oldest() {
    for by_rename in [false, true] {
        let server = Server::new();
        let ada = server.registered("ada", 1000).await;
        ada.save("book", 100).await;
        let (first, mut middle) = (moment(&server).await, Timestamp::default());
        for size in 101..=140 {
            match by_rename {
                true => ada.save_by_rename("book", size).await,
                false => assert_eq!(ada.save("book", size).await, 200),
            }
            assert!(ada.trash_bytes().await < 2000, "{size}");
            middle = if size == 110 { moment(&server).await } else { middle };
        }
        let earlier = ada.earlier("book").await;
        assert!(earlier.len() > 1 && earlier[0] == 100, "{earlier:?}");
        ada.restore_to(middle).await.unwrap();
        assert!((100..=110).contains(&ada.size_of("book").await));
        ada.restore_to(first).await.unwrap();
        assert_eq!(ada.size_of("book").await, 100);
    }
}

#[actix_rt::test]
async fn no_way_to_save_fills_the_trash() {
    let tags = b"<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>";
    for way in ["with tags", "over a backup", "with a new backup", "with a copy"] {
        let server = Server::new();
        let ada = server.registered("ada", 1000).await;
        ada.save("book", 100).await;
        for size in 101..=130 {
            match way {
                "with tags" => {
                    let path = format!("/{}/book?tagging", ada.home);
                    assert_eq!(
                        server.on_console(Some(&ada.caller), "PUT", &path, &[], tags).await.status,
                        200
                    );
                }
                "over a backup" => ada.rename_over("book", "book~").await,
                "with a new backup" => {
                    ada.remove("book.bak").await;
                    ada.rename_over("book", "book.bak").await;
                }
                _ => {
                    ada.save("book~", 99).await;
                    ada.remove("book~").await;
                }
            }
            assert_eq!(ada.save("book", size).await, 200, "{way}: {size}");
        }
    }
}

#[actix_rt::test]
async fn large_metadata_counts_for_the_budget_of_the_versions() {
    let (server, header) = (Server::new(), "x".repeat(5000));
    let ada = server.registered("ada", 50_000).await;
    let path = format!("/{}/empty", ada.home);
    for _ in 0..40 {
        let put =
            server.on_console(Some(&ada.caller), "PUT", &path, &[("cache-control", &header)], b"").await;
        assert_eq!(put.status, 200);
    }
    let store = &server.fixture.store;
    let home = store.buckets().get_by_name(&ada.home).await.unwrap().unwrap().record.id;
    let size = store.trash().size(home).await.unwrap();
    assert!((2..=12).contains(&size.entries) && size.bytes >= size.entries * 5000, "{size:?}");
}

#[actix_rt::test]
async fn thinning_keeps_a_file_that_was_renamed_over_another() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.save("report", 100).await;
    ada.save("final", 99).await;
    let before = moment(&server).await;
    ada.rename_over("final", "report").await;
    for size in 101..=140 {
        assert_eq!(ada.save("report", size).await, 200);
    }
    ada.restore_to(before).await.unwrap();
    assert_eq!((ada.size_of("report").await, ada.size_of("final").await), (100, 99));
}

#[actix_rt::test]
async fn emptying_makes_room_after_more_entries_of_one_key_than_a_page_has() {
    let server = Server::new();
    let ada = server.registered("ada", 1800 << 10).await;
    let mut emptied = 0;
    for _ in 0..1250 {
        if ada.save("lock", 0).await != 200 {
            ada.call("POST", "purge", json!({ "keys": [""] })).await;
            emptied += 1;
            assert_eq!(ada.save("lock", 0).await, 200);
        }
        ada.remove("lock").await;
    }
    assert_eq!(emptied, 1);
}

#[actix_rt::test]
async fn deletions_that_were_undone_take_no_room() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.save("film", 600).await;
    for _ in 0..10 {
        ada.remove("film").await;
        ada.call("POST", "restore", json!({ "keys": ["film"] })).await;
    }
    assert_eq!(ada.save("note", 1).await, 200);
    assert!(ada.trash_bytes().await <= 2000, "the bin and the history have a budget each");
}

#[actix_rt::test]
async fn the_operator_can_restore_what_people_have_purged_until_its_budget_is_full() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.save("work", 300).await;
    let before = moment(&server).await;
    let purge = async |key: &str| {
        ada.remove(key).await;
        ada.call("POST", "purge", json!({ "keys": [""] })).await;
    };
    purge("work").await;
    assert_eq!(ada.bin().await, BTreeMap::new());
    ada.restore_to(before).await.unwrap();
    assert_eq!(ada.size_of("work").await, 300);
    for number in 0..12 {
        assert_eq!(ada.save(&format!("junk{number}"), 600).await, 200);
        purge(&format!("junk{number}")).await;
        assert!(ada.trash_bytes().await <= 3000);
    }
    let refusal = ada.restore_to(before).await.unwrap_err().to_string();
    assert!(refusal.contains("is complete only since"), "{refusal}");
}

#[actix_rt::test]
async fn every_write_respects_a_full_bin() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.put(&["small", "doc.tmp"]).await;
    for _ in 0..2 {
        ada.save("large", 600).await;
        ada.remove("large").await;
    }
    let (path, source) = (format!("/{}/", ada.home), format!("{}/small", ada.home));
    let tags = b"<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>";
    for (key, headers, body) in [
        ("copy", &[("x-amz-copy-source", source.as_str())][..], &b""[..]),
        ("new?renameObject", &[("x-amz-rename-source", "small")], b""),
        ("small?tagging", &[], tags),
    ] {
        let reply = server.on_console(Some(&ada.caller), "PUT", &format!("{path}{key}"), headers, body).await;
        assert!(reply.text().contains("<Code>QuotaExceeded</Code>"), "{key}: {}", reply.text());
    }
    ada.remove("small").await;
    let last_step = [("x-amz-rename-source", "doc.tmp")];
    let saved = server
        .on_console(Some(&ada.caller), "PUT", &format!("{path}doc?renameObject"), &last_step, b"")
        .await;
    assert_eq!(saved.status, 200, "a save that has begun can end");
}

#[actix_rt::test]
async fn no_name_in_a_home_is_a_file_and_a_folder() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.put(&["file", "folder/inner", "file.txt", "folder.txt"]).await;
    for key in ["file/", "file/x", "file/x/y", "folder"] {
        assert_eq!(ada.save(key, 0).await, 400, "{key}");
    }
    ada.remove("file").await;
    ada.put(&["file/x"]).await;
    for number in 0..30 {
        let (file, inner) = (format!("race{number}"), format!("race{number}/x"));
        let (one, other) = join(ada.save(&inner, 1), ada.save(&file, 1)).await;
        assert_eq!((one.min(other), one.max(other)), (200, 400));
    }
}

#[actix_rt::test]
async fn a_private_file_does_not_return_to_a_linked_folder_without_a_marker() {
    let server = Server::with_file().await;
    let (store, name) = (&server.fixture.store, BucketName::new("bkt").unwrap());
    let keep = BucketTrash { keep: Some(Duration::from_secs(86_400)), ..BucketTrash::default() };
    store.trash().configure(&store.buckets().get(&name).await.unwrap().unwrap(), keep).await.unwrap();
    let bucket = store.buckets().get(&name).await.unwrap().unwrap();
    for (key, is_private) in [("plans/secret", true), ("plans/seen", false)] {
        server.send("PUT", &format!("/bkt/{key}"), &[], b"content").await;
        server.send("DELETE", &format!("/bkt/{key}"), &[], b"").await;
        moment(&server).await;
        if is_private {
            server.send("PUT", "/bkt/plans/public", &[], b"content").await;
            server.share(&root(), json!({ "bucket": "bkt", "key": "plans/", "access": "read" })).await;
        }
        let deleted = store.trash().last_removed(bucket.record.id, key).await.unwrap().unwrap();
        assert_eq!(store.restores().refuse_newer_shared_folder(&bucket, &deleted).await.is_err(), is_private);
    }
}
