//! A file keeps its earlier versions when it moves to another place, but only for people who could open them in the old one.

use serde_json::Value;
use serde_json::json;

use super::Server;
use super::file_history::moment;
use super::file_ids::enable_versioning;
use super::files::Person;
use super::sharing::root;
use super::temporary_names::play;
use crate::store::Transaction;

/// Returns Ada in her home, and Ada and Bob in a team folder.
async fn places(server: &Server) -> [Person<'_>; 3] {
    let (ada, bob) = (server.registered("ada", 1 << 20).await, server.registered("bob", 1 << 20).await);
    let team = server.api(Some(&root()), "PUT", "files/teams", &json!({ "name": "team" })).await.1;
    for name in ["ada", "bob"] {
        let member = json!({ "bucket": team["bucket"], "key": "", "name": name, "access": "change" });
        assert_eq!(server.api(Some(&root()), "PUT", "files/shares", &member).await.0, 200);
    }
    let home = team["bucket"].as_str().unwrap();
    let member = Person { server, caller: ada.caller.clone(), home: home.to_owned() };
    [ada, member, Person { home: home.to_owned(), ..bob }]
}

impl Person<'_> {
    async fn save_all(&self, sizes: &[u64]) {
        for size in sizes {
            assert_eq!(self.save("doc", *size).await, 200);
            moment(self.server).await;
        }
    }

    async fn transfer(&self, kind: &str, target: &Self, name: &str) {
        let to = json!({ "bucket": target.home, "folder": "" });
        self.call("POST", kind, json!({ "keys": ["doc"], "to": to, "name": name })).await;
        moment(self.server).await;
    }

    async fn version_id(&self, size: u64) -> Value {
        let list = self.call("POST", "versions", json!({ "key": "doc" })).await;
        list["versions"].as_array().unwrap().iter().find(|it| it["size"] == size).unwrap()["id"].clone()
    }

    /// Returns the status of a download of an earlier version, and the length of the reply.
    async fn download(&self, id: &Value) -> (u16, usize) {
        let uri = format!("/-/earlier/?bucket={}&key=doc&earlier={}", self.home, id.as_str().unwrap());
        let reply = self.server.on_console(Some(&self.caller), "GET", &uri, &[], b"").await;
        (reply.status, reply.text().len())
    }
}

#[actix_rt::test]
async fn versions_follow_moves_in_both_directions_and_can_be_restored() {
    for versioned in [[false, false], [true, false], [false, true], [true, true]] {
        let server = Server::new();
        let [home, team, _] = places(&server).await;
        for (place, _) in [&home, &team].into_iter().zip(versioned).filter(|(_, is)| *is) {
            enable_versioning(place).await;
        }
        home.save_all(&[1, 2, 3]).await;
        home.transfer("move", &team, "doc").await;
        assert_eq!(team.earlier("doc").await, [1, 2], "{versioned:?}");
        team.save_all(&[4, 5]).await;
        assert_eq!(team.earlier("doc").await, [1, 2, 3, 4], "{versioned:?}");
        assert_eq!(team.download(&team.version_id(2).await).await, (200, 2));
        team.transfer("move", &home, "doc").await;
        assert_eq!(home.earlier("doc").await, [1, 2, 3, 4], "{versioned:?}");
        home.call("POST", "restore-version", json!({ "key": "doc", "id": home.version_id(4).await })).await;
        assert_eq!(home.size_of("doc").await, 4);
        assert_eq!(home.earlier("doc").await, [1, 2, 3, 5], "{versioned:?}");
    }
}

#[actix_rt::test]
async fn other_members_do_not_get_the_versions_from_a_home() {
    let server = Server::new();
    let [home, team, bob] = places(&server).await;
    home.save_all(&[1, 2]).await;
    home.transfer("move", &team, "doc").await;
    bob.save_all(&[3]).await;
    assert_eq!(bob.earlier("doc").await, [2]);
    let id = team.version_id(1).await;
    assert_eq!(bob.download(&id).await.0, 404);
    assert_eq!(bob.try_call("POST", "restore-version", json!({ "key": "doc", "id": id })).await.0, 404);
}

#[actix_rt::test]
async fn neither_a_copy_nor_a_later_file_at_the_old_key_shares_the_versions() {
    let server = Server::new();
    let [home, team, _] = places(&server).await;
    home.save_all(&[1, 2]).await;
    home.transfer("move", &team, "doc").await;
    home.save_all(&[3, 4]).await;
    home.remove("doc").await;
    team.transfer("copy", &team, "copy").await;
    let source = format!("{}/doc", team.home);
    let headers = [("x-amz-copy-source", source.as_str())];
    assert_eq!(server.send("PUT", &format!("/{}/other", team.home), &headers, b"").await.status, 200);
    assert_eq!(team.earlier("doc").await, [1]);
    assert!(team.earlier("copy").await.is_empty() && team.earlier("other").await.is_empty());
    home.call("POST", "purge", json!({ "keys": [""] })).await;
    assert!(team.earlier("doc").await.is_empty());
}

#[actix_rt::test]
async fn versions_from_the_trash_follow_out_of_a_place_with_versioning() {
    for status in ["Enabled", "Suspended"] {
        let server = Server::new();
        let [home, team, _] = places(&server).await;
        home.save_all(&[1, 2]).await;
        let document =
            format!("<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>");
        let reply = server.send("PUT", &format!("/{}?versioning", home.home), &[], document.as_bytes()).await;
        assert_eq!(reply.status, 200);
        home.save_all(&[3]).await;
        home.transfer("move", &team, "doc").await;
        team.save_all(&[4]).await;
        assert_eq!(team.earlier("doc").await, [1, 2, 3], "{status}");
    }
}

#[actix_rt::test]
async fn versions_stay_with_a_file_whose_later_versions_are_gone() {
    for save in ["+doc", "+n.tmp doc>o.tmp n.tmp>doc -o.tmp", "doc>doc~ +doc -doc~"] {
        let server = Server::new();
        let [home, team, bob] = places(&server).await;
        home.save_all(&[1, 2]).await;
        home.transfer("move", &team, "doc").await;
        play(&bob, save, 3).await;
        team.transfer("move", &home, "doc").await;
        bob.call("POST", "purge", json!({ "keys": [""] })).await;
        assert_eq!(home.earlier("doc").await, [1, 2], "{save}");
    }
}

#[actix_rt::test]
async fn the_later_versions_of_a_file_that_returns_from_the_old_bin_are_its_own() {
    let server = Server::new();
    let [home, team, _] = places(&server).await;
    home.save_all(&[1, 2]).await;
    home.transfer("move", &team, "doc").await;
    home.call("POST", "restore", json!({ "keys": ["doc"] })).await;
    home.save_all(&[3, 4]).await;
    home.call("POST", "restore-version", json!({ "key": "doc", "id": home.version_id(2).await })).await;
    home.remove("doc").await;
    assert_eq!(team.earlier("doc").await, [1]);
}

#[actix_rt::test]
async fn versions_follow_renames_with_versioning_but_those_of_a_later_namesake_do_not() {
    let server = Server::new();
    let [home, ..] = places(&server).await;
    enable_versioning(&home).await;
    for (size, steps) in
        (1..).zip(["+old", "+old", "+n.tmp old>o.tmp n.tmp>old -o.tmp", "+old old>new", "+new new>doc"])
    {
        play(&home, steps, size).await;
    }
    play(&home, "+old", 6).await;
    assert_eq!(home.earlier("doc").await, [1, 2, 3, 4]);
    assert_eq!(home.download(&home.version_id(3).await).await, (200, 3));
    home.call("POST", "restore-version", json!({ "key": "doc", "id": home.version_id(2).await })).await;
    assert_eq!((home.size_of("doc").await, home.size_of("old").await), (2, 6));
    assert_eq!(home.earlier("doc").await, [1, 3, 4, 5]);
    play(&home, "+a/~notes", 7).await;
    play(&home, "+a/~notes a/~notes>b/~notes", 8).await;
    assert_eq!(home.earlier("b/~notes").await, [7]);
}

#[actix_rt::test]
async fn a_damaged_version_stops_no_move_and_makes_the_list_incomplete() {
    let server = Server::new();
    let [home, team, _] = places(&server).await;
    home.save_all(&[1, 2, 3]).await;
    let store = &server.fixture.store;
    let bucket = store.buckets().get_by_name(&home.home).await.unwrap().unwrap().record.id;
    let oldest = store.trash().versions(bucket, "doc").await.unwrap().pop().unwrap();
    let mut damage = Transaction::new();
    damage.put_empty(oldest.name.entry());
    assert!(store.identities().commit(damage).await.unwrap());
    home.transfer("move", &team, "doc").await;
    team.save_all(&[4]).await;
    let list = team.call("POST", "versions", json!({ "key": "doc" })).await;
    assert_eq!((&list["complete"], team.earlier("doc").await), (&json!(false), vec![3]));
}
