//! The file layer, as registered people use it.

use serde_json::Value;
use serde_json::json;

use super::Server;
use super::sharing::Caller;
use super::sharing::caller;
use super::sharing::root;
use crate::auth::sign::encoded;
use crate::s3::name::BucketName;
use crate::store::records::Quota;
use crate::sys::timer;

/// A person who has signed in, with the bucket of the home.
pub(super) struct Person<'a> {
    pub(super) server: &'a Server,
    pub(super) caller: Caller,
    pub(super) home: String,
}

impl Server {
    pub(super) async fn registered(&self, name: &str, quota: u64) -> Person<'_> {
        let invitation = json!({ "name": name, "home": true, "quota": quota });
        let code = self.api(Some(&root()), "POST", "invitations", &invitation).await.1["code"].clone();
        let (_, session) =
            self.api(None, "POST", "register", &json!({ "code": code, "password": "First-pass1" })).await;
        let text = |name: &str| session[name].as_str().unwrap();
        let caller = caller(text("access_key"), text("secret_key"), Some(text("session_token")));
        Person { server: self, caller, home: text("home").to_owned() }
    }
}

/// Returns the path of an object in a request.
pub(super) fn path_of((bucket, key): (&str, &str)) -> String {
    format!("/{bucket}/{}", encoded(key).replace("%2F", "/"))
}

/// Returns one field of each element of a list.
pub(super) fn column(list: &Value, name: &str) -> Vec<Value> {
    list.as_array().unwrap().iter().map(|entry| entry[name].clone()).collect()
}

impl Person<'_> {
    /// Sends a file call. The bucket is the home, unless the document names one.
    pub(super) async fn try_call(&self, method: &str, name: &str, mut document: Value) -> (u16, Value) {
        if name != "search" && document.get("bucket").is_none() {
            document["bucket"] = self.home.as_str().into();
        }
        self.server.api(Some(&self.caller), method, &format!("files/{name}"), &document).await
    }

    pub(super) async fn call(&self, method: &str, name: &str, document: Value) -> Value {
        let (status, reply) = self.try_call(method, name, document).await;
        assert_eq!(status, 200, "{name}: {reply}");
        assert!(reply.get("ended").is_none() || reply["ended"] == true && reply["failed"] == 0, "{reply}");
        reply
    }

    /// Sends a request of S3, and returns status and body.
    pub(super) async fn s3(&self, method: &str, object: (&str, &str), body: &str) -> (u16, String) {
        let uri = path_of(object);
        let reply = self.server.on_console(Some(&self.caller), method, &uri, &[], body.as_bytes()).await;
        (reply.status, reply.text().to_owned())
    }

    /// Writes files whose content is their key.
    pub(super) async fn put(&self, keys: &[&str]) {
        for key in keys {
            assert_eq!(self.s3("PUT", (&self.home, key), key).await.0, 200);
        }
    }

    pub(super) async fn keys(&self, folder: &str) -> Vec<Value> {
        column(&self.call("POST", "list", json!({ "folder": folder })).await["entries"], "key")
    }

    pub(super) async fn rename(&self, key: &str, name: &str) -> (u16, Value) {
        self.try_call(
            "POST",
            "move",
            json!({ "keys": [key], "to": { "bucket": self.home, "folder": "" }, "name": name }),
        )
        .await
    }

    async fn read(&self, key: &str) -> String {
        self.s3("GET", (&self.home, key), "").await.1
    }

    async fn trash(&self) -> Vec<Value> {
        column(&self.call("POST", "trash", json!({})).await["entries"], "key")
    }
}

#[actix_rt::test]
async fn a_folder_is_sorted_as_a_whole_and_has_the_dates_of_its_files() {
    let server = Server::new();
    let ada = server.registered("ada", 1 << 30).await;
    ada.put(&["IMG_10.jpg", "img_9.jpg", "a"]).await;
    for number in 0..520 {
        ada.put(&[&format!("b/{number}")]).await;
    }
    let dated = [("x-amz-meta-mtime", "1700000000.5")];
    server.on_console(Some(&ada.caller), "PUT", &format!("/{}/old", ada.home), &dated, b"12").await;
    assert_eq!(ada.keys("").await, ["b/", "a", "img_9.jpg", "IMG_10.jpg", "old"]);
    let (mut keys, mut after) = (Vec::new(), Value::Null);
    for _ in 0..3 {
        let page = ada
            .call(
                "POST",
                "list",
                json!({ "folder": "", "sort": "size", "descending": true, "limit": 2, "after": after }),
            )
            .await;
        keys.extend(column(&page["entries"], "key"));
        after = page["next"].clone();
    }
    assert_eq!(
        (keys, after),
        (["b/", "IMG_10.jpg", "img_9.jpg", "old", "a"].map(Value::from).to_vec(), Value::Null)
    );
    let by_date = ada.call("POST", "list", json!({ "folder": "", "sort": "date" })).await;
    assert_eq!(by_date["entries"][1]["date"], "2023-11-14T22:13:20.500Z");
    assert_eq!(ada.call("POST", "list", json!({ "folder": "b/" })).await["total"], 520);
    assert_eq!(ada.try_call("POST", "list", json!({ "folder": "none/" })).await.0, 404);
}

#[actix_rt::test]
async fn nothing_is_merged_or_replaced_without_being_named() {
    let server = Server::new();
    let ada = server.registered("ada", 1 << 30).await;
    ada.put(&["src/a", "src/b", "y/a", "y/b", "private/diary"]).await;
    assert_eq!(ada.rename("private/", "y").await.1["names"], json!(["y/"]));
    assert_eq!(ada.rename("src/a", "y").await.0, 409);
    let copy = |more: (&str, Value)| json!({ "keys": ["src/a", "src/b"], "to": { "bucket": ada.home, "folder": "y/" }, more.0: more.1 });
    assert_eq!(ada.try_call("POST", "copy", copy(("replace", json!(["a"])))).await.1["names"], json!(["b"]));
    assert_eq!(ada.read("y/a").await, "y/a");
    ada.call("POST", "copy", copy(("keep_both", true.into()))).await;
    assert_eq!(ada.keys("y/").await, ["y/a", "y/a (2)", "y/b", "y/b (2)"]);
    ada.call("POST", "move", copy(("replace", json!(["a", "b"])))).await;
    assert_eq!((ada.read("y/a").await.as_str(), ada.keys("src/").await), ("src/a", Vec::new()));
    let inside = json!({ "keys": ["y/"], "to": { "bucket": ada.home, "folder": "y/z/" } });
    assert_eq!(ada.try_call("POST", "move", inside).await.0, 400);
    for name in ["", "..", "a/b", &"x".repeat(1023)] {
        assert_eq!(ada.rename("y/", name).await.0, 400, "{name}");
    }
}

#[actix_rt::test]
async fn one_denied_file_refuses_the_whole_change() {
    let server = Server::new();
    let ada = server.registered("ada", 1 << 30).await;
    ada.put(&["desk/a", "desk/z"]).await;
    let deny = json!({ "Effect": "Deny", "Action": "s3:DeleteObject", "Resource": "arn:aws:s3:::*/desk/z" });
    let policy = encoded(&json!({ "Version": "2012-10-17", "Statement": deny }).to_string()).to_string();
    server
        .call("iam", &format!("Action=PutUserPolicy&UserName=ada&PolicyName=p&PolicyDocument={policy}"))
        .await;
    assert_eq!(ada.rename("desk/", "play").await.0, 403);
    assert_eq!(ada.try_call("POST", "delete", json!({ "keys": ["desk/"] })).await.0, 403);
    let share = json!({ "key": "desk/", "name": "ada", "access": "change" });
    assert_eq!(ada.try_call("PUT", "shares", share).await.0, 403);
    assert_eq!(ada.keys("desk/").await, ["desk/a", "desk/z"]);
}

#[actix_rt::test]
async fn the_trash_costs_no_quota_and_has_no_renamed_files() {
    let server = Server::new();
    let ada = server.registered("ada", 40).await;
    ada.put(&["d/early", "d/e/late"]).await;
    assert_eq!(ada.rename("d/", "f").await.0, 200);
    assert_eq!(ada.trash().await, Vec::<Value>::new());
    assert_eq!(ada.s3("DELETE", (&ada.home, "f/early"), "").await.0, 204);
    assert_eq!(ada.trash().await, ["f/early"]);
    timer::sleep(std::time::Duration::from_millis(3)).await;
    let deleted = ada.call("POST", "delete", json!({ "keys": ["f/"] })).await;
    assert_eq!(ada.trash().await, ["f/"]);
    assert_eq!(ada.call("GET", "places", json!({})).await["home"]["bytes"], 0);
    ada.call("POST", "restore", json!({ "keys": ["f/"], "since": deleted["started"] })).await;
    assert_eq!(
        (ada.read("f/e/late").await.as_str(), ada.trash().await),
        ("d/e/late", vec!["f/early".into()])
    );
    ada.put(&["these-32-bytes-fill-the-quota-up"]).await;
    assert_eq!(
        ada.try_call("POST", "restore", json!({ "keys": ["f/early"] })).await.1["code"],
        "QuotaExceeded"
    );
    ada.call("POST", "purge", json!({ "keys": ["f/early"] })).await;
    assert_eq!(ada.trash().await, Vec::<Value>::new());
}

#[actix_rt::test]
async fn an_undo_names_the_files_whose_keys_are_taken() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.put(&["w/u", "w/v"]).await;
    let deleted = ada.call("POST", "delete", json!({ "keys": ["w/"] })).await;
    assert_eq!(ada.s3("PUT", (&ada.home, "w/u"), "newer").await.0, 200);
    let (_, undone) =
        ada.try_call("POST", "restore", json!({ "keys": ["w/"], "since": deleted["started"] })).await;
    assert_eq!((&undone["done"], &undone["failures"]), (&json!(1), &json!(["w/u"])));
    assert_eq!([ada.read("w/u").await, ada.read("w/v").await], ["newer", "w/v"]);
}

#[actix_rt::test]
async fn a_restore_puts_no_folder_beside_a_file_of_its_name() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.put(&["m/a", "n"]).await;
    ada.call("POST", "delete", json!({ "keys": ["m/", "n"] })).await;
    ada.put(&["m", "n/b"]).await;
    for key in ["m/", "m/a", "n"] {
        assert_eq!(ada.try_call("POST", "restore", json!({ "keys": [key] })).await.0, 409, "{key}");
    }
    ada.rename("m", "other").await;
    ada.call("POST", "restore", json!({ "keys": ["m/"] })).await;
}

#[actix_rt::test]
async fn an_access_key_cannot_empty_the_trash() {
    let server = Server::new();
    let ada = server.registered("ada", 100).await;
    ada.put(&["a"]).await;
    ada.call("POST", "delete", json!({ "keys": ["a"] })).await;
    let key = server.call("iam", "Action=CreateAccessKey&UserName=ada").await;
    let field = |name| super::sharing::field(&key, name);
    let thief = Person {
        caller: caller(field("AccessKeyId"), field("SecretAccessKey"), None),
        home: ada.home.clone(),
        server: &server,
    };
    assert_eq!(thief.try_call("POST", "purge", json!({ "keys": [""] })).await.0, 403);
    assert_eq!(ada.trash().await, ["a"]);
}

#[actix_rt::test]
async fn earlier_versions_follow_a_rename() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    for content in ["one", "second"] {
        ada.s3("PUT", (&ada.home, "draft"), content).await;
    }
    ada.rename("draft", "final").await;
    ada.put(&["draft"]).await;
    let versions =
        async |key: &str| ada.call("POST", "versions", json!({ "key": key })).await["versions"].clone();
    assert_eq!(
        (column(&versions("final").await, "size"), versions("draft").await),
        (vec![3.into()], json!([]))
    );
    ada.call("POST", "restore-version", json!({ "key": "final", "id": versions("final").await[0]["id"] }))
        .await;
    assert_eq!(
        (ada.read("final").await.as_str(), column(&versions("final").await, "size")),
        ("one", vec![6.into()])
    );
}

#[actix_rt::test]
async fn a_full_trash_stops_uploads_and_keeps_what_it_has() {
    let server = Server::new();
    let ada = server.registered("ada", 10).await;
    ada.put(&["old"]).await;
    ada.call("POST", "delete", json!({ "keys": ["old"] })).await;
    ada.put(&["churn", "other"]).await;
    ada.call("POST", "delete", json!({ "keys": ["other"] })).await;
    ada.put(&["third"]).await;
    ada.call("POST", "delete", json!({ "keys": ["third"] })).await;
    let (status, refusal) = ada.s3("PUT", (&ada.home, "churn"), "more").await;
    assert!(status == 403 && refusal.contains("<Reason>TrashFull</Reason>"), "{status} {refusal}");
    assert_eq!(ada.rename("churn", "other").await.1["code"], "TrashFull");
    let (source, copy) = (path_of((&ada.home, "churn")), path_of((&ada.home, "copy")));
    let refusal =
        server.on_console(Some(&ada.caller), "PUT", &copy, &[("x-amz-copy-source", &source)], b"").await;
    assert_eq!(refusal.element("Reason"), "TrashFull");
    let home =
        server.fixture.store.buckets().get(&BucketName::new(&ada.home).unwrap()).await.unwrap().unwrap();
    assert_eq!(server.fixture.store.trash().expire(home.record.id, &ada.home).await.unwrap().entries, 0);
    let trash = ada.call("POST", "trash", json!({})).await;
    assert_eq!([&trash["total"], &trash["size"], &trash["limit"]], [3, 13, 10]);
    assert_eq!(trash["full"], true);
    ada.call("POST", "purge", json!({ "keys": [""] })).await;
    ada.put(&["churn"]).await;
    server.service.set_quota(&ada.home, Quota { objects: None, bytes: Some(99) }).await.unwrap();
    assert_eq!(ada.call("POST", "trash", json!({})).await["limit"], 99);
}

#[actix_rt::test]
async fn a_search_finds_any_part_of_a_name_in_any_form() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.put(&["Annual report 2026.pdf", "work/会议纪要.docx", "Reports/cafe\u{301}.txt"]).await;
    for (query, expected) in [
        (json!({ "text": "REPORT" }), &["Reports/", "Annual report 2026.pdf"][..]),
        (json!({ "text": "2026 annual" }), &["Annual report 2026.pdf"]),
        (json!({ "text": "纪要" }), &["work/会议纪要.docx"]),
        (json!({ "text": "CAFÉ" }), &["Reports/cafe\u{301}.txt"]),
        (json!({ "text": "report", "extensions": ["PDF"] }), &["Annual report 2026.pdf"]),
        (json!({ "until": "2001-01-01T00:00:00Z" }), &[]),
    ] {
        assert_eq!(column(&ada.call("POST", "search", query).await["entries"], "key"), expected);
    }
}

#[actix_rt::test]
async fn a_search_names_nothing_in_a_folder_that_the_caller_may_not_list() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.put(&["plans/hidden/plan", "plans/hidden/plans/plan", "plans/plan"]).await;
    let condition = json!({ "StringLike": { "s3:prefix": "plans/hidden/*" } });
    let deny =
        json!({ "Effect": "Deny", "Action": "s3:ListBucket", "Resource": "*", "Condition": condition });
    let document = super::actors::policy(&[deny]);
    let parameters = [("UserName", "ada"), ("PolicyName", "deny"), ("PolicyDocument", document.as_str())];
    server.administer("PutUserPolicy", &parameters).await;
    for within in [Value::Null, json!({ "bucket": ada.home, "folder": "" })] {
        let found = ada.call("POST", "search", json!({ "text": "plan", "within": within })).await;
        assert_eq!(column(&found["entries"], "key"), ["plans/", "plans/plan"]);
        assert_eq!(found["total"], 2);
    }
}
