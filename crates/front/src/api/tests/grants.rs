//! Shares, links, memberships and tasks give no more than their origin has, and their owners and administrators see them.

use serde_json::Value;
use serde_json::json;

use super::Server;
use super::files::Person;
use super::files::column;
use super::sharing::caller;
use super::sharing::field;
use super::sharing::root;
use super::sharing::visitor;
use crate::auth::sign::encoded;
use crate::base::Timestamp;
use crate::store::file_keys;
use crate::store::records::FileTask;
use crate::store::records::FileTaskItem;
use crate::store::records::FileTaskKind;
use crate::store::records::TaskOrigin;

impl Server {
    /// Gives a user or group one more inline policy.
    pub(super) async fn add_statement(&self, (kind, name): (&str, &str), id: &str, statement: Value) {
        let policy = encoded(&json!({ "Version": "2012-10-17", "Statement": statement }).to_string());
        let call =
            format!("Action=Put{kind}Policy&{kind}Name={name}&PolicyName={id}&PolicyDocument={policy}");
        assert_eq!(self.call("iam", &call).await.status, 200);
    }

    pub(super) async fn set_disabled(&self, user: &str, disabled: bool) {
        let document = json!({ "user": user, "disabled": disabled });
        assert_eq!(self.api(Some(&root()), "PUT", "login", &document).await.0, 200);
    }
}

impl<'a> Person<'a> {
    /// Returns the same home with other credentials.
    pub(super) fn used_by(&self, caller: super::sharing::Caller) -> Self {
        Person { server: self.server, caller, home: self.home.clone() }
    }

    async fn status_of(&self, owner: &Self, key: &str) -> u16 {
        self.s3("GET", (&owner.home, key), "").await.0
    }
}

fn with_bob(key: &str, access: &str) -> Value {
    json!({ "key": key, "name": "bob", "access": access })
}

#[actix_rt::test]
async fn a_share_ends_with_its_access_key_and_rests_with_its_owner() {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    ada.put(&["own", "leaked"]).await;
    let key = server.call("iam", "Action=CreateAccessKey&UserName=ada").await;
    let id = field(&key, "AccessKeyId");
    ada.used_by(caller(id, field(&key, "SecretAccessKey"), None))
        .call("PUT", "shares", with_bob("leaked", "read"))
        .await;
    let own = ada.call("PUT", "shares", with_bob("own", "read")).await;
    let statuses = async || (bob.status_of(&ada, "own").await, bob.status_of(&ada, "leaked").await);
    assert_eq!(statuses().await, (200, 200));

    server.call("iam", "Action=UpdateUser&UserName=ada&NewUserName=adele").await;
    server.set_disabled("adele", true).await;
    assert_eq!(statuses().await, (403, 403));
    server.call("iam", &format!("Action=DeleteAccessKey&UserName=adele&AccessKeyId={id}")).await;
    server.set_disabled("adele", false).await;
    assert_eq!(statuses().await, (200, 403));

    let (operator, all) = (ada.used_by(root()), json!({ "key": "", "recursive": true }));
    let shares = operator.call("POST", "shares", all.clone()).await["shares"].clone();
    assert_eq!(
        (column(&shares, "key"), column(&shares, "ended")),
        (vec!["leaked".into(), "own".into()], vec![true.into(), false.into()])
    );
    assert_eq!(ada.used_by(bob.caller.clone()).try_call("POST", "shares", all).await.0, 403);
    operator.call("DELETE", "shares", json!({ "key": "own", "id": own["id"] })).await;
    assert_eq!(statuses().await, (403, 403));
}

#[actix_rt::test]
async fn passing_a_share_on_is_a_right_of_its_own() {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    ada.put(&["d/pay"]).await;
    let link = json!({ "bucket": ada.home, "key": "d/pay", "access": "read" });
    ada.call("PUT", "shares", with_bob("d/", "read")).await;
    assert_eq!(server.api(Some(&bob.caller), "POST", "share-links", &link).await.0, 403);

    let publishing = |may: bool| json!({ "key": "d/", "name": "bob", "access": "read", "may_publish": may });
    ada.call("PUT", "shares", publishing(true)).await;
    let link = server.share(&bob.caller, link).await;
    let guest = ada.used_by(visitor(&server.visit(&link).await.1));
    assert_eq!(guest.status_of(&ada, "d/pay").await, 200);
    ada.call("PUT", "shares", publishing(false)).await;
    assert_eq!((guest.status_of(&ada, "d/pay").await, bob.status_of(&ada, "d/pay").await), (403, 200));

    let listed = server.api(Some(&ada.caller), "GET", "share-links", &Value::Null).await.1["links"].clone();
    assert_eq!((column(&listed, "owner"), column(&listed, "token")), (vec!["bob".into()], vec![Value::Null]));
    let (eve, end) =
        (server.registered("eve", 1000).await, format!("share-links/{}", link["id"].as_str().unwrap()));
    assert_eq!(server.api(Some(&eve.caller), "DELETE", &end, &Value::Null).await.0, 403);
    assert_eq!(server.api(Some(&ada.caller), "DELETE", &end, &Value::Null).await.0, 200);
    assert_eq!(server.visit(&link).await.0, 404);
}

#[actix_rt::test]
async fn a_wildcard_for_operators_opens_no_team_folder() {
    let server = Server::new();
    let team = server.api(Some(&root()), "PUT", "files/teams", &json!({ "name": "Pay", "quota": 9 })).await.1;
    let (disks, home) = (server.registered("disks", 1).await, team["bucket"].as_str().unwrap().to_owned());
    let disks = Person { home, ..disks };
    let join = async || {
        disks.try_call("PUT", "shares", json!({ "key": "", "name": "disks", "access": "read" })).await.0
    };
    let user = ("User", "disks");
    server
        .add_statement(user, "all", json!({ "Effect": "Allow", "Action": "holdall:*", "Resource": "*" }))
        .await;
    assert_eq!(join().await, 403);
    let other =
        json!({ "Effect": "Allow", "Action": "holdall:ManageTeamFolders", "Resource": "arn:aws:s3:::other" });
    server.add_statement(user, "teams", other).await;
    assert_eq!(join().await, 403);
    let named = json!({ "Effect": "Allow", "Action": "holdall:ManageTeamFolders", "Resource": "*" });
    server.add_statement(user, "teams", named).await;
    assert_eq!(join().await, 200);

    server
        .add_statement(
            user,
            "quota",
            json!({ "Effect": "Deny", "Action": "holdall:SetQuota", "Resource": "*" }),
        )
        .await;
    let change = async |quota: Value| {
        disks.try_call("PUT", "teams", json!({ "name": "Wages", "quota": quota })).await.0
    };
    assert_eq!((change(9.into()).await, change(Value::Null).await), (200, 403));
    let of_team = json!({ "Effect": "Deny", "Action": "holdall:*", "Resource": format!("arn:aws:s3:::{}", disks.home) });
    server.add_statement(user, "team", of_team).await;
    assert_eq!((join().await, change(9.into()).await), (403, 403));
}

#[actix_rt::test]
async fn one_sender_cannot_use_up_the_room_of_a_recipient() {
    let server = Server::new();
    let (ada, eve) = (server.registered("ada", 1 << 20).await, server.registered("eve", 1 << 20).await);
    server.registered("bob", 1000).await;
    let mut accepted = 0;
    for number in 0..40 {
        let key = format!("{number}{}", "$".repeat(1000));
        eve.put(&[&key]).await;
        accepted += u32::from(eve.try_call("PUT", "shares", with_bob(&key, "change")).await.0 == 200);
    }
    assert_eq!(accepted, 32);
    ada.put(&["real"]).await;
    ada.call("PUT", "shares", with_bob("real", "read")).await;
}

#[actix_rt::test]
async fn a_disabled_group_goes_on_denying() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.put(&["secret", "open"]).await;
    server.call("iam", "Action=CreateGroup&GroupName=staff").await;
    server.call("iam", "Action=AddUserToGroup&GroupName=staff&UserName=ada").await;
    let deny = json!({ "Effect": "Deny", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::*/secret" });
    let allow = json!({ "Effect": "Allow", "Action": "s3:ListAllMyBuckets", "Resource": "*" });
    server.add_statement(("Group", "staff"), "rules", json!([deny, allow])).await;
    let lists = async || ada.call("GET", "places", json!({})).await["lists_buckets"].clone();
    assert_eq!(lists().await, true);
    let context = server.service.operator("UpdateGroup", None);
    let call = crate::iam::IamContext::new(server.service.iam(), &context, "iam:UpdateGroup").unwrap();
    let name = crate::iam::Name::new("staff", crate::iam::Name::LONG).unwrap();
    crate::iam::group::set_disabled(&call, &name, true).await.unwrap();
    assert_eq!((ada.status_of(&ada, "secret").await, ada.status_of(&ada, "open").await), (403, 200));
    assert_eq!(lists().await, false);
}

/// Returns a stored task with which a user deletes `d/all/` in a home.
async fn stored_deletion(user: &Person<'_>, name: &str, home: &str) -> FileTask {
    let (server, store) = (user.server, &user.server.fixture.store);
    let id =
        field(&server.call("iam", &format!("Action=GetUser&UserName={name}")).await, "UserId").to_owned();
    let bucket = (home.to_owned(), store.buckets().get_by_name(home).await.unwrap().unwrap().record.id);
    let origin = TaskOrigin {
        account: crate::base::AccountId::MAIN,
        arn: String::new(),
        entity: Some((name.to_owned(), id)),
        role_session: None,
        lineage: crate::base::Lineage::default(),
        address: None,
        is_secure: false,
        checks_policies: true,
    };
    let task = FileTask {
        id: "task".to_owned(),
        kind: FileTaskKind::Delete,
        source: bucket.clone(),
        target: bucket,
        items: vec![FileTaskItem { from: "d/all/".to_owned(), to: String::new(), replaces: false }],
        owner: String::new(),
        retention: None,
        checked: u64::MAX,
        since: Timestamp::default(),
        started: store.now(),
        advanced: store.now(),
        position: (0, None),
        total: 1,
        done: 0,
        failed: 0,
        failures: Vec::new(),
        unsettled: Vec::new(),
        origin: Some(origin),
    };
    store.file_tasks().add(file_keys::task(name, "task"), &task).await.unwrap();
    task
}

#[actix_rt::test]
async fn a_task_ends_when_its_sender_could_no_longer_begin_it() {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    ada.put(&["d/all/file"]).await;
    let share = ada.call("PUT", "shares", with_bob("d/", "change")).await;
    let task = stored_deletion(&bob, "bob", &ada.home).await;
    let sender = async || server.service.task_sender(&task).await.unwrap();
    assert!(sender().await.unwrap().identity.caller().unwrap().arn.ends_with(":user/bob"));
    server.set_disabled("bob", true).await;
    assert!(sender().await.is_none());
    server.set_disabled("bob", false).await;
    assert!(sender().await.is_some());
    server.call("iam", "Action=UpdateUser&UserName=bob&NewUserName=robert").await;
    assert!(sender().await.is_some());
    let deny = json!({ "Effect": "Deny", "Action": "s3:DeleteObject", "Resource": "arn:aws:s3:::*/file" });
    server.add_statement(("User", "robert"), "deny", deny).await;
    assert!(sender().await.is_none());
    server.call("iam", "Action=DeleteUserPolicy&UserName=robert&PolicyName=deny").await;
    ada.call("DELETE", "shares", json!({ "key": "d/", "id": share["id"] })).await;
    let (row, tasks) = (file_keys::task("bob", "task"), server.fixture.store.file_tasks());
    let ended = tasks.advance(&row, sender().await.as_ref()).await.unwrap().unwrap();
    assert_eq!((ended.has_ended(), ended.failed, ada.status_of(&ada, "d/all/file").await), (true, 1, 200));
}
