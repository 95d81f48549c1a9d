//! The links of recipients and members end with their shares, and no later share revives them.

use serde_json::Value;
use serde_json::json;

use super::Server;
use super::files::Person;
use super::files::column;
use super::sharing::root;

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
        let renewal = format!("share-links/{}", links[0]["id"].as_str().unwrap());
        assert_eq!(server.api(Some(&bob.caller), "PUT", &renewal, &json!({})).await.0, 403);
        ada.give("d/", name).await;
        assert_eq!(statuses().await, [404, 200, 200], "{name}");
        assert_eq!(server.api(Some(&bob.caller), "PUT", &renewal, &json!({})).await.0, 200);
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
    team.call("DELETE", "shares", team.give("", "bob").await).await;
    assert_eq!(server.visit(&link).await.0, 200);
}
