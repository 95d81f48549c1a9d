//! Users of `mc admin` and of the import get the names and the answers that MinIO gives them.

use serde_json::Value;
use serde_json::json;

use super::Response;
use super::Server;
use super::credentials;
use crate::auth::Secret;
use crate::auth::sign::Credentials;
use crate::auth::sign::SignedPayload;
use crate::auth::sign::encoded;

pub(super) fn user(name: &str) -> Credentials {
    let secret = Secret::new("some-secret".to_owned());
    Credentials { access_key: name.to_owned(), secret, region: "us-east-1".to_owned() }
}

impl Server {
    async fn as_user(&self, name: &str, method: &str, uri: &str, headers: &[(&str, &str)]) -> Response {
        self.send_by((&user(name), SignedPayload::of(b"")), method, uri, headers, b"").await
    }

    async fn mc(&self, method: &str, call: &str, body: &Value) -> Response {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        self.send(method, &format!("/minio/admin/v3/{call}"), &[], body.as_bytes()).await
    }

    /// Adds a user with a policy of the same name.
    pub(super) async fn user_with(&self, name: &str, statements: Value) {
        let policy = json!({ "Version": "2012-10-17", "Statement": statements });
        let put = self.mc("PUT", &format!("add-canned-policy?name={}", encoded(name)), &policy).await;
        assert_eq!(put.status, 200, "{}", put.text());
        let shown = self.mc("GET", &format!("info-canned-policy?name={}", encoded(name)), &Value::Null).await;
        assert_eq!(serde_json::from_slice::<Value>(&shown.body).unwrap(), policy);
        let (call, user) = (
            format!("add-user?accessKey={}", encoded(name)),
            json!({ "secretKey": "some-secret", "policy": name }),
        );
        let added = self.minio_encrypted(&credentials(), "PUT", &call, &user).await;
        assert_eq!(added.status, 200, "{}", added.text());
    }
}

pub(super) fn allow(action: &str, resource: &str) -> Value {
    json!({ "Sid": "any text", "Effect": "Allow", "Action": [action], "Resource": [format!("arn:aws:s3:::{resource}")] })
}

#[actix_rt::test]
async fn names_that_iam_lacks_stay_apart() {
    let server = Server::with_bucket().await;
    let names = ["Ann", "ann", "ann b@example.com"];
    for name in names {
        server.user_with(name, json!([allow("s3:PutObject", "bkt/${aws:username}")])).await;
    }
    for (name, key) in names.iter().flat_map(|name| names.map(|key| (*name, key))) {
        let status = server.as_user(name, "PUT", &format!("/bkt/{}", encoded(key)), &[]).await.status;
        assert_eq!(status, if name == key { 200 } else { 403 }, "{name} writes {key}");
    }
    assert_eq!(server.call("iam", "Action=GetUser&UserName=%2561nn").await.status, 200);
    assert_eq!(server.call("iam", "Action=CreateUser&UserName=%2562en").await.status, 400);
    assert_eq!(server.mc("DELETE", "remove-user?accessKey=ANN", &Value::Null).await.status, 404);
    assert_eq!(server.mc("DELETE", "remove-user?accessKey=Ann", &Value::Null).await.status, 200);
    assert_eq!(server.as_user("ann", "PUT", "/bkt/ann", &[]).await.status, 200);
    assert_eq!(server.mc("GET", "user-info?accessKey=ann", &Value::Null).await.status, 200);
}

#[actix_rt::test]
async fn a_user_gets_the_answers_of_minio() {
    let server = Server::with_bucket().await;
    assert_eq!(server.send("PUT", "/other", &[], b"").await.status, 200);
    let statements = json!([allow("s3:GetBucketLocation", "bkt"), allow("s3:???Object", "bkt/open/*")]);
    server.user_with("ann", statements).await;
    let list = server.as_user("ann", "GET", "/", &[]).await;
    assert!(list.text().contains("<Name>bkt</Name>") && !list.text().contains("other"), "{}", list.text());
    let habits = [("x-amz-acl", "public-read"), ("x-amz-tagging", "a=b")];
    assert_eq!(server.as_user("ann", "PUT", "/bkt/open/a", &habits).await.status, 200);
    for (uri, status) in
        [("/bkt/open/a?versionId=null", 200), ("/bkt/open/b", 404), ("/bkt/b", 403), ("/none/b", 403)]
    {
        assert_eq!(server.as_user("ann", "GET", uri, &[]).await.status, status, "{uri}");
    }
    for number in 0..11 {
        let members = json!({ "group": format!("team {number}"), "members": ["ann"] });
        assert_eq!(server.mc("PUT", "update-group-members", &members).await.status, 200);
    }
    let disable = "set-group-status?group=team%203&status=disabled";
    assert_eq!(server.mc("PUT", disable, &Value::Null).await.status, 200);
    assert_eq!(server.as_user("ann", "GET", "/bkt/open/a", &[]).await.status, 403);
}

#[actix_rt::test]
async fn a_bucket_policy_that_is_written_back_keeps_its_meaning() {
    let server = Server::with_bucket().await;
    let statement = json!({ "Effect": "Deny", "Principal": "*", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::bkt" });
    let marked = json!({ "Dialect": "MinIO", "Statement": [statement] }).to_string();
    assert_eq!(server.send("PUT", "/bkt?policy", &[], marked.as_bytes()).await.status, 204);
    let shown = server.send("GET", "/bkt?policy", &[], b"").await.body;
    assert_eq!(serde_json::from_slice::<Value>(&shown).unwrap(), json!({ "Statement": [statement] }));
    assert_eq!(server.send("PUT", "/bkt?policy", &[], &shown).await.status, 204);
    assert_eq!(server.send("GET", "/bkt", &[], b"").await.status, 200);
    let changed = json!({ "Version": "2012-10-17", "Statement": [statement] }).to_string();
    assert_eq!(server.send("PUT", "/bkt?policy", &[], changed.as_bytes()).await.status, 204);
    assert_eq!(server.send("GET", "/bkt", &[], b"").await.status, 403);
}

#[actix_rt::test]
async fn assume_role_without_a_role_issues_a_session() {
    let server = Server::new();
    let placeholders =
        ["", "&RoleSessionName=up&RoleArn=arn:xxx:xxx:xxx:xxxx", "&RoleArn=arn:aws:iam::123456789012:role/x"];
    for more in placeholders {
        let issued = server.call("sts", &format!("Action=AssumeRole{more}")).await;
        assert!(issued.text().contains("<SessionToken>"), "{}", issued.text());
    }
    let deleted = "Action=AssumeRole&RoleSessionName=up&RoleArn=arn:aws:iam::000000000000:role/deleted";
    assert_eq!(server.call("sts", deleted).await.status, 403);
    assert_eq!(server.call("sts", "Action=AssumeRole&DurationSeconds=899").await.status, 400);
    assert_eq!(
        server.call("sts", "Action=AssumeRole&Tags.member.1.Key=a&Tags.member.1.Value=b").await.status,
        501
    );
}

#[actix_rt::test]
async fn a_user_manages_its_own_keys_and_no_others() {
    let server = Server::with_bucket().await;
    server.user_with("ann", json!([allow("s3:ListBucket", "bkt")])).await;
    server.user_with("ben", json!([{ "Effect": "Deny", "Action": ["admin:CreateServiceAccount"] }])).await;
    for (caller, owner, status) in
        [("ann", "ben", 403), ("ben", "ben", 403), ("ann", "ann", 200), ("key", "ann", 403)]
    {
        let key = json!({ "targetUser": owner, "accessKey": "key", "secretKey": "some-secret" });
        let added = server.minio_encrypted(&user(caller), "PUT", "add-service-account", &key).await;
        assert_eq!(added.status, status, "{caller} for {owner}");
    }
    let (ann, secret) = (user("ann"), json!({ "secretKey": "some-secret" }));
    for (name, status) in [("ben", 403), ("Ann", 403), ("new", 403), ("ann", 200)] {
        let changed =
            server.minio_encrypted(&ann, "PUT", &format!("add-user?accessKey={name}"), &secret).await;
        assert_eq!(changed.status, status, "{name}");
    }
    let promotion = json!({ "secretKey": "some-secret", "policy": "consoleAdmin" });
    assert_eq!(server.minio_encrypted(&ann, "PUT", "add-user?accessKey=ann", &promotion).await.status, 403);
}

#[actix_rt::test]
async fn an_allow_for_one_user_does_not_hold_for_others() {
    let server = Server::new();
    let own = "arn:aws:iam::000000000000:user/ann";
    for name in ["ann", "bob"] {
        server
            .user_with(name, json!([{ "Effect": "Allow", "Action": ["admin:GetUser"], "Resource": [own] }]))
            .await;
    }
    for (name, status) in [("ann", 200), ("bob", 403)] {
        let path = format!("/minio/admin/v3/user-info?accessKey={name}");
        assert_eq!(server.as_user("ann", "GET", &path, &[]).await.status, status, "{name}");
    }
}

#[actix_rt::test]
async fn a_policy_from_minio_does_not_hide_copied_tags_from_the_policy_of_a_bucket() {
    let server = Server::with_bucket().await;
    server.user_with("ann", json!([allow("s3:*", "*")])).await;
    server.send("PUT", "/bkt/tagged", &[("x-amz-tagging", "a=b")], b"x").await;
    for (denied, status) in [("b", 403), ("c", 200)] {
        server
            .deny("s3:PutObject", "bkt/*", json!({ "StringEquals": { "s3:RequestObjectTag/a": denied } }))
            .await;
        let copied = server.as_user("ann", "PUT", "/bkt/copy", &[("x-amz-copy-source", "bkt/tagged")]).await;
        assert_eq!(copied.status, status);
    }
}
