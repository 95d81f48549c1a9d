//! The links of recipients and members end with their shares, and no later share revives them.

use serde_json::Value;
use serde_json::json;

use super::Server;
use super::files::Person;
use super::files::column;
use super::sharing::caller;
use super::sharing::field;
use super::sharing::root;
use super::sharing::visitor;
use crate::base::Timestamp;
use crate::store::Transaction;
use crate::store::file_keys;
use crate::store::identity_keys;
use crate::store::records::FileShare;

/// Returns Ada, who has two folders, and Bob. Both are in the group `staff`.
async fn colleagues(server: &Server) -> (Person<'_>, Person<'_>) {
    let people = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    people.0.put(&["d/e/plan", "other/memo"]).await;
    server.call("iam", "Action=CreateGroup&GroupName=staff").await;
    for name in ["ada", "bob"] {
        server.call("iam", &format!("Action=AddUserToGroup&GroupName=staff&UserName={name}")).await;
    }
    people
}

impl Person<'_> {
    /// Shares a folder with Bob or with the group, and returns the document that revokes the share.
    async fn give(&self, key: &str, name: &str) -> Value {
        let share = json!({ "key": key, "name": name, "is_group": name == "staff", "access": "change" });
        json!({ "key": key, "id": self.call("PUT", "shares", share).await["id"] })
    }

    async fn publish(&self, owner: &Self, key: &str) -> Value {
        self.server.share(&self.caller, json!({ "bucket": owner.home, "key": key, "access": "read" })).await
    }

    async fn renew(&self, link: &Value) -> u16 {
        let path = format!("share-links/{}", link["id"].as_str().unwrap());
        self.server.api(Some(&self.caller), "PUT", &path, &json!({})).await.0
    }

    /// Checks that the only link of this person gives nothing, also to an earlier visitor, until it is renewed.
    async fn assert_needs_renewal(&self, link: &Value, earlier: &Value, (owner, key): (&Self, &str)) {
        let earlier = self.used_by(visitor(earlier));
        assert_eq!(self.server.visit(link).await.0, 404);
        assert!([400, 403].contains(&earlier.s3("GET", (&owner.home, key), "").await.0));
        assert_eq!(column(&self.own_links().await, "renewable"), [true]);
        assert_eq!(self.renew(link).await, 200);
        let later = self.used_by(visitor(&self.server.visit(link).await.1));
        assert_eq!(later.s3("GET", (&owner.home, key), "").await.0, 200);
    }

    async fn own_links(&self) -> Value {
        self.server.api(Some(&self.caller), "GET", "share-links", &Value::Null).await.1["links"].clone()
    }
}

#[actix_rt::test]
async fn a_revocation_ends_only_the_links_that_depend_on_the_share() {
    for name in ["bob", "staff"] {
        let server = Server::new();
        let (ada, bob) = colleagues(&server).await;
        let (outer, inner) = (ada.give("d/", name).await, ada.give("d/e/", name).await);
        ada.give("other/", name).await;
        let links = [
            bob.publish(&ada, "d/e/plan").await,
            bob.publish(&ada, "other/memo").await,
            ada.publish(&ada, "d/").await,
        ];
        let statuses = async || {
            [
                server.visit(&links[0]).await.0,
                server.visit(&links[1]).await.0,
                server.visit(&links[2]).await.0,
            ]
        };
        ada.call("DELETE", "shares", inner).await;
        assert_eq!(statuses().await, [200; 3], "{name}");
        ada.call("DELETE", "shares", outer).await;
        assert_eq!(bob.renew(&links[0]).await, 403);
        ada.give("d/", name).await;
        assert_eq!(statuses().await, [404, 200, 200], "{name}");
        assert_eq!(bob.renew(&links[0]).await, 200);
        assert_eq!(statuses().await, [200; 3], "{name}");
    }
}

#[actix_rt::test]
async fn a_link_to_a_file_in_the_bin_ends_with_the_share() {
    for name in ["bob", "staff"] {
        let server = Server::new();
        let (ada, bob) = colleagues(&server).await;
        let share = ada.give("d/", name).await;
        let links = [bob.publish(&ada, "d/e/plan").await, ada.publish(&ada, "d/e/plan").await];
        ada.remove("d/e/plan").await;
        ada.call("DELETE", "shares", share).await;
        ada.give("d/", name).await;
        ada.call("POST", "restore", json!({ "keys": ["d/e/plan"] })).await;
        assert_eq!((server.visit(&links[0]).await.0, server.visit(&links[1]).await.0), (404, 200), "{name}");
    }
}

#[actix_rt::test]
async fn a_revocation_ends_the_links_of_absent_people_and_of_moved_files() {
    let server = Server::new();
    let (ada, bob) = colleagues(&server).await;
    let share = ada.give("d/", "staff").await;
    ada.put(&["d/moved"]).await;
    let links = [bob.publish(&ada, "d/e/plan").await, bob.publish(&ada, "d/moved").await];
    ada.rename_over("d/moved", "private").await;
    server.call("iam", "Action=RemoveUserFromGroup&GroupName=staff&UserName=bob").await;
    assert_eq!(column(&bob.own_links().await, "suspended"), [true; 2]);
    server.set_disabled("bob", true).await;
    ada.call("DELETE", "shares", share).await;
    ada.give("d/", "staff").await;
    server.set_disabled("bob", false).await;
    server.call("iam", "Action=AddUserToGroup&GroupName=staff&UserName=bob").await;
    ada.rename_over("private", "d/moved").await;
    assert_eq!((server.visit(&links[0]).await.0, server.visit(&links[1]).await.0), (404, 404));
}

#[actix_rt::test]
async fn a_read_only_share_keeps_no_upload_link() {
    let server = Server::new();
    let (ada, bob) = colleagues(&server).await;
    let reading =
        json!({ "key": "d/", "name": "staff", "is_group": true, "access": "read", "may_publish": true });
    ada.call("PUT", "shares", reading).await;
    let share = ada.give("d/", "bob").await;
    let link =
        server.share(&bob.caller, json!({ "bucket": ada.home, "key": "d/", "access": "upload" })).await;
    ada.call("DELETE", "shares", share).await;
    ada.give("d/", "bob").await;
    assert_eq!(server.visit(&link).await.0, 404);
}

#[actix_rt::test]
async fn a_link_is_suspended_while_its_share_forbids_links() {
    let server = Server::new();
    let (ada, bob) = colleagues(&server).await;
    ada.give("d/", "bob").await;
    let link = bob.publish(&ada, "d/e/plan").await;
    for (may_publish, status, suspended) in [(false, 404, json!(true)), (true, 200, Value::Null)] {
        let share = json!({ "key": "d/", "name": "bob", "access": "change", "may_publish": may_publish });
        ada.call("PUT", "shares", share).await;
        assert_eq!(server.visit(&link).await.0, status);
        let listed = &bob.own_links().await[0];
        assert_eq!((&listed["suspended"], &listed["key"]), (&suspended, &json!("d/e/plan")));
        assert_eq!(ada.own_links().await[0]["suspended"], suspended);
    }
}

#[actix_rt::test]
async fn a_link_that_a_policy_allows_outlasts_a_membership() {
    let server = Server::new();
    let bob = server.registered("bob", 1000).await;
    let team = server.api(Some(&root()), "PUT", "files/teams", &json!({ "name": "team" })).await.1;
    let team = Person { server: &server, caller: root(), home: team["bucket"].as_str().unwrap().to_owned() };
    let all =
        json!({ "Effect": "Allow", "Action": "s3:*", "Resource": format!("arn:aws:s3:::{}*", team.home) });
    server.add_statement(("User", "bob"), "team", all).await;
    let link = bob.publish(&team, "").await;
    let membership = team.give("", "bob").await;
    assert_eq!(bob.renew(&link).await, 200);
    team.call("DELETE", "shares", membership).await;
    assert_eq!(server.visit(&link).await.0, 200);

    let membership = team.give("", "bob").await;
    let link = bob.publish(&team, "").await;
    team.call("DELETE", "shares", membership).await;
    assert_eq!(
        [server.visit(&link).await.0, bob.renew(&link).await, server.visit(&link).await.0],
        [404, 200, 200]
    );
}

#[actix_rt::test]
async fn no_new_share_resumes_a_suspended_link() {
    for cause in ["group", "key", "move"] {
        let server = Server::new();
        let (ada, bob) = colleagues(&server).await;
        let key = server.call("iam", "Action=CreateAccessKey&UserName=ada").await;
        let id = field(&key, "AccessKeyId");
        let name = if cause == "group" { "staff" } else { "bob" };
        let share = ada.used_by(caller(id, field(&key, "SecretAccessKey"), None)).give("d/", name).await;
        let link = bob.publish(&ada, "d/e/plan").await;
        let (earlier, mut place) = (server.visit(&link).await.1, ("d/", "d/e/plan"));
        match cause {
            "group" => {
                drop(server.call("iam", "Action=RemoveUserFromGroup&GroupName=staff&UserName=bob").await)
            }
            "key" => drop(
                server.call("iam", &format!("Action=DeleteAccessKey&UserName=ada&AccessKeyId={id}")).await,
            ),
            _ => {
                place = ("other/", "other/plan");
                ada.rename_over("d/e/plan", place.1).await;
            }
        }
        assert_eq!(column(&bob.own_links().await, "renewable"), [false], "{cause}");
        ada.give(place.0, "bob").await;
        bob.assert_needs_renewal(&link, &earlier, (&ada, place.1)).await;
        // The new share has replaced the one whose key was deleted.
        assert_eq!(ada.try_call("DELETE", "shares", share).await.0, if cause == "key" { 404 } else { 200 });
    }
}

#[actix_rt::test]
async fn a_link_from_an_earlier_release_keeps_the_shares_of_that_time_and_gets_no_new_one() {
    let server = Server::new();
    let (ada, bob) = colleagues(&server).await;
    let share = ada.give("d/", "bob").await;
    let link = bob.publish(&ada, "d/e/plan").await;
    let (identities, row) =
        (server.fixture.store.identities(), file_keys::share(share["id"].as_str().unwrap()));
    let (stored, mut old) = (identities.get::<FileShare>(&row).await.unwrap().unwrap(), Transaction::new());
    old.put(row, &FileShare { created: Timestamp::default(), ..stored.record });
    old.delete(identity_keys::share_link_state(link["id"].as_str().unwrap()));
    assert!(identities.commit(old).await.unwrap());
    ada.give("d/", "bob").await;
    let (status, earlier) = server.visit(&link).await;
    assert_eq!(status, 200);
    ada.call("DELETE", "shares", share).await;
    ada.give("d/", "bob").await;
    bob.assert_needs_renewal(&link, &earlier, (&ada, "d/e/plan")).await;
}

#[actix_rt::test]
async fn a_link_is_not_offered_for_renewal_while_its_owner_may_only_read() {
    let server = Server::new();
    let (ada, bob) = colleagues(&server).await;
    let share = ada.give("d/", "bob").await;
    let link = bob.publish(&ada, "d/e/plan").await;
    ada.call("DELETE", "shares", share).await;
    ada.call("PUT", "shares", json!({ "key": "d/", "name": "bob", "access": "read" })).await;
    assert_eq!(
        (column(&bob.own_links().await, "renewable"), bob.renew(&link).await),
        (vec![false.into()], 403)
    );
}

#[actix_rt::test]
async fn a_link_follows_its_file_into_another_share_of_that_time() {
    let server = Server::new();
    let (ada, bob) = colleagues(&server).await;
    ada.give("d/", "bob").await;
    let other = ada.give("other/", "staff").await;
    let link = bob.publish(&ada, "d/e/plan").await;
    ada.rename_over("d/e/plan", "other/plan").await;
    let visitor = bob.used_by(visitor(&server.visit(&link).await.1));
    assert_eq!(visitor.s3("GET", (&ada.home, "other/plan"), "").await.0, 200);
    ada.call("DELETE", "shares", other).await;
    ada.give("other/", "staff").await;
    assert_eq!(server.visit(&link).await.0, 404);
}

#[actix_rt::test]
async fn lowering_a_share_also_lowers_the_one_that_a_rename_has_brought() {
    let server = Server::new();
    let (ada, bob) = colleagues(&server).await;
    ada.give("d/e/plan", "bob").await;
    ada.give("other/memo", "bob").await;
    ada.rename_over("other/memo", "d/e/plan").await;
    ada.call("PUT", "shares", json!({ "key": "d/e/plan", "name": "bob", "access": "read" })).await;
    let status = async |method| bob.s3(method, (&ada.home, "d/e/plan"), "").await.0;
    assert_eq!((status("GET").await, status("PUT").await), (200, 403));
}

#[actix_rt::test]
async fn a_ban_on_links_outlasts_the_share_that_a_rename_has_brought() {
    for banned in ["d/e/plan", "other/memo"] {
        let server = Server::new();
        let (ada, bob) = colleagues(&server).await;
        for key in ["d/e/plan", "other/memo"] {
            let share =
                json!({ "key": key, "name": "bob", "access": "change", "may_publish": key != banned });
            ada.call("PUT", "shares", share).await;
        }
        ada.rename_over("other/memo", "d/e/plan").await;
        ada.give("d/e/plan", "bob").await;
        let link = json!({ "bucket": ada.home, "key": "d/e/plan", "access": "read" });
        assert_eq!(server.api(Some(&bob.caller), "POST", "share-links", &link).await.0, 403, "{banned}");
    }
}

#[actix_rt::test]
async fn the_share_of_a_subfolder_keeps_no_part_of_a_suspended_link() {
    let server = Server::new();
    let (ada, bob) = colleagues(&server).await;
    ada.give("d/", "bob").await;
    ada.give("d/e/", "bob").await;
    let visitor = bob.used_by(visitor(&server.visit(&bob.publish(&ada, "d/").await).await.1));
    let status = async || visitor.s3("GET", (&ada.home, "d/e/plan"), "").await.0;
    assert_eq!(status().await, 200);
    ada.call("PUT", "shares", json!({ "key": "d/", "name": "bob", "access": "read" })).await;
    assert_eq!(status().await, 403);
}

#[actix_rt::test]
async fn revoking_a_share_also_revokes_the_one_that_a_rename_has_brought() {
    for (revoked, is_in_bin) in [(0, false), (1, false), (0, true)] {
        let server = Server::new();
        let (ada, bob) = colleagues(&server).await;
        let eve = server.registered("eve", 1000).await;
        let shares = [ada.give("d/e/plan", "bob").await, ada.give("other/memo", "bob").await];
        ada.give("other/memo", "eve").await;
        ada.rename_over("other/memo", "d/e/plan").await;
        if is_in_bin {
            ada.remove("d/e/plan").await;
        }
        ada.call("DELETE", "shares", json!({ "key": "d/e/plan", "id": shares[revoked]["id"] })).await;
        if is_in_bin {
            ada.call("POST", "restore", json!({ "keys": ["d/e/plan"] })).await;
        }
        let status = async |person: &Person<'_>| person.s3("GET", (&ada.home, "d/e/plan"), "").await.0;
        assert_eq!((status(&bob).await, status(&eve).await), (403, 200), "{revoked}");
    }
}

#[actix_rt::test]
async fn a_handover_to_its_owner_does_not_resume_a_link() {
    let server = Server::new();
    let (ada, bob) = colleagues(&server).await;
    ada.give("d/", "staff").await;
    let link = bob.publish(&ada, "d/e/plan").await;
    let earlier = server.visit(&link).await.1;
    ada.call("PUT", "shares", json!({ "key": "d/", "name": "staff", "is_group": true, "access": "read" }))
        .await;
    server.hand_over("ada", "bob").await;
    bob.assert_needs_renewal(&link, &earlier, (&ada, "d/e/plan")).await;

    let own = bob.publish(&ada, "other/memo").await;
    let visitor = bob.used_by(visitor(&server.visit(&own).await.1));
    assert_eq!(visitor.s3("GET", (&ada.home, "other/memo"), "").await.0, 200);
}

#[actix_rt::test]
async fn the_second_offer_of_a_file_ends_the_accepted_one_only_if_its_sender_revokes_it() {
    for is_declined in [true, false] {
        let server = Server::new();
        let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
        ada.put(&["plan", "memo"]).await;
        bob.call("PUT", "offers", json!({ "asks_first": true })).await;
        let offers = [ada.give("plan", "bob").await, ada.give("memo", "bob").await];
        ada.rename_over("memo", "plan").await;
        bob.call("POST", "offers", json!({ "id": offers[0]["id"] })).await;
        let (person, status) = if is_declined { (&bob, 200) } else { (&ada, 403) };
        person
            .call("DELETE", "shares", json!({ "bucket": ada.home, "key": "plan", "id": offers[1]["id"] }))
            .await;
        assert_eq!(bob.s3("GET", (&ada.home, "plan"), "").await.0, status);
    }
}

#[actix_rt::test]
async fn a_restored_file_gets_its_share_back_although_other_files_have_had_its_name() {
    let server = Server::new();
    let (ada, bob) = colleagues(&server).await;
    ada.give("other/memo", "bob").await;
    ada.remove("other/memo").await;
    let status = async |key| bob.s3("GET", (&ada.home, key), "").await.0;
    ada.put(&["other/memo"]).await;
    ada.rename_over("other/memo", "other/second").await;
    assert_eq!((status("other/memo").await, status("other/second").await), (403, 403));
    ada.call("POST", "restore", json!({ "keys": ["other/memo"] })).await;
    assert_eq!((status("other/memo").await, status("other/second").await), (200, 403));
}

#[actix_rt::test]
async fn an_heir_controls_each_share_that_a_handover_keeps() {
    let server = Server::new();
    let ((ada, bob), eve) = (colleagues(&server).await, server.registered("eve", 1000).await);
    ada.give("d/", "staff").await;
    ada.give("other/", "bob").await;
    bob.call("PUT", "blocked", json!({ "name": "eve" })).await;
    server.hand_over("ada", "eve").await;
    let lowered =
        json!({ "bucket": ada.home, "key": "d/", "name": "staff", "is_group": true, "access": "read" });
    eve.call("PUT", "shares", lowered.clone()).await;
    for (right, raised) in [("access", json!("change")), ("may_publish", json!(true))] {
        let mut share = lowered.clone();
        share[right] = raised;
        assert_eq!(eve.try_call("PUT", "shares", share).await.0, 404, "{right}");
    }
    let status = async |method, key| bob.s3(method, (&ada.home, key), "").await.0;
    assert_eq!((status("GET", "d/e/plan").await, status("PUT", "d/e/plan").await), (200, 403));
    assert_eq!(status("GET", "other/memo").await, 403, "Bob accepts no shares from Eve");
}
