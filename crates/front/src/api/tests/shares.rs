//! Links, shares and team folders: they give what they name and nothing else, follow a rename, and end with a deletion.

use proptest::prelude::*;
use serde_json::Value;
use serde_json::json;

use super::Server;
use super::actors::policy;
use super::actors::statement;
use super::files::Person;
use super::files::column;
use super::files::path_of;
use super::sharing::field;
use super::sharing::root;
use crate::iam::IamContext;
use crate::iam::Name;
use crate::iam::handover;

#[actix_rt::test]
async fn a_link_follows_its_file_and_ends_with_it() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.put(&["scan", "public/a", "private/diary"]).await;
    let link = async |key: &str| {
        server.share(&ada.caller, json!({ "bucket": ada.home, "key": key, "access": "read" })).await
    };
    let (file, folder) = (link("scan").await, link("public/").await);
    ada.rename("scan", "old").await;
    ada.rename("public/", "album").await;
    ada.put(&["scan", "old"]).await;
    assert_eq!(server.visit(&file).await.1["key"], "old");
    assert_eq!(server.visit(&folder).await.1["key"], "album/");
    assert_eq!(server.visit(&file).await.1["sender"], "ada");
    for key in ["old", "album/a", "album/"] {
        assert_eq!(ada.s3("DELETE", (&ada.home, key), "").await.0, 204);
    }
    ada.put(&["old", "album/new"]).await;
    assert_eq!((server.visit(&file).await.0, server.visit(&folder).await.0), (404, 404));
    assert_eq!(server.api(Some(&ada.caller), "GET", "share-links", &Value::Null).await.1["links"], json!([]));
}

#[actix_rt::test]
async fn a_moved_folder_does_not_get_the_link_of_an_emptied_one() {
    let server = Server::with_bucket().await;
    let operator = Person { server: &server, caller: root(), home: "bkt".to_owned() };
    operator.put(&["public/a", "private/diary"]).await;
    let link = server.share(&root(), json!({ "bucket": "bkt", "key": "public/", "access": "read" })).await;
    operator.s3("DELETE", ("bkt", "public/a"), "").await;
    assert_eq!(operator.rename("private/", "public").await.0, 200);
    assert_eq!(server.visit(&link).await.0, 404);
}

#[actix_rt::test]
async fn a_share_follows_its_folder_and_ends_with_it() {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    ada.put(&["work/a"]).await;
    let share = |access: &str| json!({ "key": "work/", "name": "Bob", "access": access });
    ada.call("PUT", "shares", share("read")).await;
    assert_eq!(bob.s3("PUT", (&ada.home, "work/b"), "").await.0, 403);
    ada.call("PUT", "shares", share("change")).await;
    assert_eq!(bob.s3("PUT", (&ada.home, "work/b"), "").await.0, 200);
    for (key, status) in [("work/b", 204), ("work/", 403)] {
        assert_eq!(bob.s3("DELETE", (&ada.home, key), "").await.0, status, "{key}");
    }
    for (method, name) in [("PUT", "shares"), ("POST", "trash"), ("POST", "versions")] {
        let document = json!({ "bucket": ada.home, "key": "work/", "name": "bob", "access": "read" });
        assert_eq!(bob.try_call(method, name, document).await.0, 403, "{name}");
    }
    ada.rename("work/", "done").await;
    ada.put(&["work/secret"]).await;
    let shared = async || column(&bob.call("GET", "places", json!({})).await["shared"], "key");
    assert_eq!(shared().await, ["done/"]);
    assert_eq!(
        (
            bob.s3("GET", (&ada.home, "done/a"), "").await.0,
            bob.s3("GET", (&ada.home, "work/secret"), "").await.0
        ),
        (200, 403)
    );
    ada.call("POST", "delete", json!({ "keys": ["done/"] })).await;
    ada.put(&["done/a"]).await;
    assert_eq!((shared().await.len(), bob.s3("GET", (&ada.home, "done/a"), "").await.0), (0, 403));
}

#[actix_rt::test]
async fn a_share_gives_only_what_its_owner_may_do_now() {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    let eve = server.registered("eve", 1000).await;
    for owner in [&ada, &eve] {
        owner.put(&["work/a", "work/b", "work/c"]).await;
        owner.call("PUT", "shares", json!({ "key": "work/", "name": "bob", "access": "change" })).await;
    }
    let status = async |method: &str, key: &str| bob.s3(method, (&ada.home, key), "").await.0;
    let arn = |key: &str| format!("arn:aws:s3:::{}/{key}", ada.home);
    assert_eq!([status("GET", "work/a").await, status("PUT", "work/new").await], [200, 200]);

    let tag = [("x-amz-tagging", "secret=yes")];
    assert_eq!(server.send("PUT", &path_of((&ada.home, "work/c")), &tag, b"c").await.status, 200);
    let mut tagged = statement("Deny", "s3:GetObject", "*");
    tagged["Condition"] = json!({ "StringEquals": { "s3:ExistingObjectTag/secret": "yes" } });
    let denial = policy(&[
        statement("Deny", "s3:GetObject", &arn("work/a")),
        statement("Deny", "s3:PutObject", "*"),
        tagged,
    ]);
    let limits = [("UserName", "ada"), ("PolicyName", "limits"), ("PolicyDocument", denial.as_str())];
    server.administer("PutUserPolicy", &limits).await;
    for (method, key, expected) in
        [("GET", "work/a", 403), ("GET", "work/b", 200), ("GET", "work/c", 403), ("PUT", "work/new", 403)]
    {
        assert_eq!(status(method, key).await, expected, "{method} {key}");
    }
    let form = format!(
        "Action=SimulatePrincipalPolicy&PolicySourceArn=arn:aws:iam::000000000000:user/bob\
        &ActionNames.member.1=s3:GetObject&ResourceArns.member.1={}",
        arn("work/a")
    );
    assert_eq!(field(&server.call("iam", &form).await, "EvalDecision"), "implicitDeny");
    server.administer("DeleteUserPolicy", &limits[..2]).await;
    assert_eq!(status("GET", "work/a").await, 200, "the share returns with the permission");

    server.administer("DeleteUserPolicy", &[("UserName", "ada"), ("PolicyName", "home")]).await;
    assert_eq!(status("GET", "work/b").await, 403);
    assert_eq!(bob.try_call("POST", "list", json!({ "bucket": ada.home, "folder": "work/" })).await.0, 403);
    assert_eq!(bob.s3("GET", (&eve.home, "work/b"), "").await.0, 200, "the share of another owner");
}

impl Server {
    pub(super) async fn hand_over(&self, from: &str, to: &str) {
        let operator = self.service.operator("HandOver", None);
        let call = IamContext::new(self.service.iam(), &operator, handover::ACTION).unwrap();
        let [from, to] = [from, to].map(|name| Name::new(name, Name::SHORT).unwrap());
        Box::pin(handover::hand_over(&call, &from, &to)).await.unwrap();
    }
}

#[actix_rt::test]
async fn a_share_in_a_home_that_was_handed_over_has_the_permissions_of_the_heir() {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    server.registered("eve", 1000).await;
    ada.put(&["work/a"]).await;
    ada.call("PUT", "shares", json!({ "key": "work/", "name": "bob", "access": "read" })).await;
    server.hand_over("ada", "eve").await;
    assert_eq!(bob.s3("GET", (&ada.home, "work/a"), "").await.0, 200);
    let denial = policy(&[statement("Deny", "s3:GetObject", "*")]);
    let limits = [("UserName", "eve"), ("PolicyName", "limits"), ("PolicyDocument", denial.as_str())];
    server.administer("PutUserPolicy", &limits).await;
    assert_eq!(bob.s3("GET", (&ada.home, "work/a"), "").await.0, 403);
}

#[actix_rt::test]
async fn a_home_is_handed_over_by_its_bucket_only_when_its_user_is_deleted() {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    server.registered("eve", 1000).await;
    ada.put(&["work/a"]).await;
    let operator = server.service.operator("HandOver", None);
    let call = IamContext::new(server.service.iam(), &operator, handover::ACTION).unwrap();
    let is_handed = async |bucket: &str, to: &str| {
        let [from, to] = [bucket, to].map(|name| Name::new(name, Name::SHORT).unwrap());
        Box::pin(handover::hand_over(&call, &from, &to)).await.is_ok()
    };
    assert!(
        !is_handed(&ada.home, "bob").await && !is_handed(&team_with_group(&server).await.home, "bob").await
    );
    assert_eq!(bob.s3("GET", (&ada.home, "work/a"), "").await.0, 403);
    server.remove_person("ada").await;
    assert!(is_handed(&ada.home, "bob").await && !is_handed(&ada.home, "eve").await);
    assert_eq!(bob.s3("GET", (&ada.home, "work/a"), "").await.0, 200);
}

#[actix_rt::test]
async fn the_policy_simulator_knows_shares() {
    let server = Server::new();
    let (ada, _bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    ada.put(&["work/a", "diary"]).await;
    ada.call("PUT", "shares", json!({ "key": "work/", "name": "bob", "access": "read" })).await;
    for (key, decision) in [("work/a", "allowed"), ("diary", "implicitDeny")] {
        let form = format!(
            "Action=SimulatePrincipalPolicy&PolicySourceArn=arn:aws:iam::000000000000:user/bob\
            &ActionNames.member.1=s3:GetObject&ResourceArns.member.1=arn:aws:s3:::{}/{key}",
            ada.home
        );
        assert_eq!(field(&server.call("iam", &form).await, "EvalDecision"), decision);
    }
}

#[actix_rt::test]
async fn a_team_folder_has_members_a_quota_and_a_trash() {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    let team = json!({ "name": "设计", "quota": 10 });
    assert_eq!(server.api(Some(&ada.caller), "PUT", "files/teams", &team).await.0, 403);
    let home =
        server.api(Some(&root()), "PUT", "files/teams", &team).await.1["bucket"].as_str().unwrap().to_owned();
    let operator = Person { server: &server, caller: root(), home: home.clone() };
    server.call("iam", "Action=CreateGroup&GroupName=design").await;
    server.call("iam", "Action=AddUserToGroup&GroupName=design&UserName=ada").await;
    operator
        .call("PUT", "shares", json!({ "key": "", "name": "design", "is_group": true, "access": "change" }))
        .await;
    let reader = operator.call("PUT", "shares", json!({ "key": "", "name": "bob", "access": "read" })).await;
    assert_eq!(column(&ada.call("GET", "places", json!({})).await["teams"], "name"), ["设计"]);
    ada.put(&["logo", "much-too-long"]).await;
    let to_team = |key: &str| json!({ "keys": [key], "to": { "bucket": home, "folder": "" } });
    assert_eq!(ada.try_call("POST", "move", to_team("much-too-long")).await.1["code"], "QuotaExceeded");
    ada.call("POST", "move", to_team("logo")).await;
    assert_eq!((ada.keys("").await.len(), bob.s3("GET", (&home, "logo"), "").await.1.as_str()), (1, "logo"));
    assert_eq!(operator.try_call("DELETE", "teams", json!({})).await.0, 409);
    let logo = json!({ "bucket": home, "keys": ["logo"] });
    assert_eq!(bob.try_call("POST", "delete", logo.clone()).await.0, 403);
    ada.call("POST", "delete", logo.clone()).await;
    assert_eq!(bob.try_call("POST", "trash", json!({ "bucket": home })).await.0, 403);
    ada.call("POST", "restore", logo).await;
    operator.call("DELETE", "shares", json!({ "key": "", "id": reader["id"] })).await;
    server.call("iam", "Action=RemoveUserFromGroup&GroupName=design&UserName=ada").await;
    assert_eq!(
        (ada.s3("GET", (&home, "logo"), "").await.0, bob.s3("GET", (&home, "logo"), "").await.0),
        (403, 403)
    );
}

#[actix_rt::test]
async fn the_list_of_members_follows_a_rename() {
    let server = Server::new();
    server.registered("bob", 1000).await;
    let team = team_with_group(&server).await;
    for (name, is_group) in [("bob", false), ("design", true)] {
        team.call(
            "PUT",
            "shares",
            json!({ "key": "", "name": name, "is_group": is_group, "access": "read" }),
        )
        .await;
    }
    server.call("iam", "Action=UpdateUser&UserName=bob&NewUserName=robert").await;
    server.call("iam", "Action=UpdateGroup&GroupName=design&NewGroupName=art").await;
    assert_eq!(
        column(&team.call("POST", "shares", json!({ "key": "" })).await["shares"], "name"),
        ["robert", "art"]
    );
}

#[actix_rt::test]
async fn a_copy_of_a_file_obeys_the_conditions_and_the_default_key_that_apply_to_s3() {
    let server = Server::with_bucket().await;
    let operator = Person { server: &server, caller: root(), home: "bkt".to_owned() };
    let (algorithm, key) = ("x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id");
    for (name, headers) in [
        ("tagged", &[("x-amz-tagging", "public=yes")][..]),
        ("secret", &[]),
        ("plain", &[]),
        ("own", &[(algorithm, "aws:kms"), (key, "alias/orders")]),
        ("other", &[(algorithm, "aws:kms"), (key, "other")]),
    ] {
        server.send("PUT", &format!("/bkt/{name}"), headers, b"x").await;
    }
    let copy = async |key: &str| {
        let request = json!({ "keys": [key], "to": { "bucket": "bkt", "folder": "" }, "keep_both": true });
        operator.try_call("POST", "copy", request).await.1["code"].clone()
    };
    let deny = |condition: Value| json!({ "Effect": "Deny", "Principal": "*", "Action": "s3:PutObject*", "Resource": "arn:aws:s3:::bkt/*", "Condition": { "StringLike": condition } });
    let statements = [
        deny(json!({ "s3:RequestObjectTag/public": "yes" })),
        deny(json!({ "s3:x-amz-copy-source": "*/secret" })),
    ];
    let policy = json!({ "Version": "2012-10-17", "Statement": statements }).to_string();
    assert_eq!(server.send("PUT", "/bkt?policy", &[], policy.as_bytes()).await.status, 204);
    assert_eq!(
        [copy("tagged").await, copy("secret").await, copy("plain").await],
        [json!("AccessDenied"), json!("AccessDenied"), Value::Null]
    );
    let default = "<SSEAlgorithm>aws:kms</SSEAlgorithm><KMSMasterKeyID>orders</KMSMasterKeyID>";
    let rule = format!(
        "<Rule><ApplyServerSideEncryptionByDefault>{default}</ApplyServerSideEncryptionByDefault></Rule>"
    );
    let document = format!("<ServerSideEncryptionConfiguration>{rule}</ServerSideEncryptionConfiguration>");
    server.send("PUT", "/bkt?encryption", &[], document.as_bytes()).await;
    let refused = json!("InvalidObjectState");
    assert_eq!(
        [copy("plain").await, copy("other").await, copy("own").await],
        [refused.clone(), refused, Value::Null]
    );
}

#[actix_rt::test]
async fn a_link_tells_a_former_recipient_no_new_names() {
    lose_access_and_check_names(true).await;
    lose_access_and_check_names(false).await;
}

/// A revocation ends the links of the recipient, and a Deny only suspends them.
async fn lose_access_and_check_names(is_revoked: bool) {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    ada.put(&["d/memo", "d/e/plan"]).await;
    let share = ada.call("PUT", "shares", json!({ "key": "d/", "name": "bob", "access": "change" })).await;
    let mut links = Vec::new();
    for (key, access) in [("d/memo", "read"), ("d/e/", "read"), ("d/e/", "upload")] {
        let link =
            server.share(&bob.caller, json!({ "bucket": ada.home, "key": key, "access": access })).await;
        assert_eq!(server.visit(&link).await.1["key"], key);
        links.push(link);
    }
    if is_revoked {
        ada.call("DELETE", "shares", json!({ "key": "d/", "id": share["id"] })).await;
    } else {
        let deny =
            json!({ "Effect": "Deny", "Action": "s3:*", "Resource": format!("arn:aws:s3:::{}*", ada.home) });
        server.add_statement(("User", "bob"), "out", deny).await;
    }
    ada.rename("d/memo", "secret").await;
    ada.rename("d/e/", "secrets").await;
    let listed = server.api(Some(&bob.caller), "GET", "share-links", &Value::Null).await.1;
    assert_eq!(column(&listed["links"], "revoked"), [true; 3]);
    assert!(!listed.to_string().contains("secret"), "{listed}");
    for link in &links {
        assert_eq!(server.visit(link).await.0, 404);
        let address = format!("/-/s/{}", link["token"].as_str().unwrap());
        let refusal = server.on_console(None, "GET", &address, &[super::sharing::CURL], b"").await;
        assert_eq!(refusal.status, if is_revoked { 404 } else { 403 }, "{}", refusal.text());
        assert!(!refusal.text().contains("secret"), "{}", refusal.text());
    }
}

/// Names that are prefixes of each other, and that have the wildcards and variables of policies.
const FILES: [&str; 9] = ["a", "ab", "b/c", "b/d/e", "bb/c", "*/f", "?", "${aws:username}/g", "bob/h"];
const FOLDERS: [&str; 7] = ["", "b/", "b/d/", "bb/", "*/", "${aws:username}/", "bob/"];

async fn compare_with_model(shares: &[(usize, bool)], of_team: bool) {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 9000).await, server.registered("bob", 9000).await);
    let ada = if of_team { team_with_group(&server).await } else { ada };
    for key in FILES {
        ada.put_picture(key, 0).await;
    }
    let paths: Vec<&str> = FILES.iter().chain(&FOLDERS[1..]).copied().collect();
    let mut model = std::collections::BTreeMap::new();
    // Members get the whole of a team folder. In half of the cases, it has none.
    let shared = |index: usize| if of_team { (shares[0].0 < 8).then_some("") } else { Some(paths[index]) };
    for (path, may_change) in
        shares.iter().filter_map(|(index, may_change)| Some((shared(*index)?, *may_change)))
    {
        ada.call(
            "PUT",
            "shares",
            json!({ "key": path, "name": if of_team { "design" } else { "bob" }, "is_group": of_team, "access": if may_change { "change" } else { "read" } }),
        )
        .await;
        model.insert(path, may_change);
    }
    let allows = |key: &str, changes: bool| {
        model.iter().any(|(path, may_change)| {
            (*path == key || (path.is_empty() || path.ends_with('/')) && key.starts_with(path))
                && *may_change >= changes
        })
    };
    let mut found = column(&bob.call("POST", "search", json!({})).await["entries"], "key");
    found.sort_by_key(|key| paths.iter().position(|path| key == path));
    assert_eq!(found, paths.iter().copied().filter(|path| allows(path, false)).collect::<Vec<_>>());
    for folder in FOLDERS {
        let place = json!({ "bucket": ada.home, "folder": folder });
        let statuses = [
            bob.try_call("POST", "list", place.clone()).await.0,
            bob.try_call("POST", "search", json!({ "within": place })).await.0,
        ];
        assert_eq!(statuses, [if allows(folder, false) { 200 } else { 403 }; 2], "{folder}");
    }
    for key in FILES {
        let copy = json!({ "bucket": ada.home, "keys": [key], "to": { "bucket": bob.home, "folder": "" }, "keep_both": true });
        // The thumbnail is in the cache of the server when Bob asks for it.
        assert_eq!(server.thumbnail(&ada.caller, (&ada.home, key), &[]).await.status, 200);
        let statuses = [
            server.on_console(Some(&bob.caller), "GET", &path_of((&ada.home, key)), &[], b"").await.status,
            server.thumbnail(&bob.caller, (&ada.home, key), &[]).await.status,
            bob.try_call("POST", "copy", copy).await.0,
        ];
        assert_eq!(statuses, [if allows(key, false) { 200 } else { 403 }; 3], "{key}");
        let deleted = bob.try_call("POST", "delete", json!({ "bucket": ada.home, "keys": [key] })).await.0;
        assert_eq!(deleted, if allows(key, true) { 200 } else { 403 }, "{key}");
    }
}

/// Creates a team folder, and a group of which Bob is a member. Returns the administrator of the folder.
async fn team_with_group(server: &Server) -> Person<'_> {
    let (_, team) = server.api(Some(&root()), "PUT", "files/teams", &json!({ "name": "team" })).await;
    server.call("iam", "Action=CreateGroup&GroupName=design").await;
    server.call("iam", "Action=AddUserToGroup&GroupName=design&UserName=bob").await;
    Person { server, caller: root(), home: team["bucket"].as_str().unwrap().to_owned() }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(16))]

    #[test]
    fn a_recipient_reaches_exactly_what_is_shared(shares in prop::collection::vec((0..15_usize, any::<bool>()), 1..5), of_team: bool) {
        actix_rt::System::new().block_on(compare_with_model(&shares, of_team));
    }
}
