//! Calls of MinIO's admin API, as `mc admin` sends them.

use serde_json::Value;
use serde_json::json;

use super::HOST;
use super::Response;
use super::Server;
use super::credentials;
use crate::auth::Secret;
use crate::auth::decrypt_document;
use crate::auth::encrypt_document;
use crate::auth::sign::Credentials;
use crate::auth::sign::SignedPayload;
use crate::sys::entropy::seeded;

/// A policy that allows a user to see the server, and nothing else of the admin API.
const VIEWER: &str =
    r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["admin:ServerInfo"]}]}"#;

fn user(name: &str, secret: &str) -> Credentials {
    Credentials {
        access_key: name.to_owned(),
        secret: Secret::new(secret.to_owned()),
        region: "us-east-1".to_owned(),
    }
}

impl Server {
    /// Sends a call with a document that is not encrypted.
    async fn minio(&self, caller: &Credentials, method: &str, call: &str, body: &[u8]) -> Response {
        let uri = format!("/minio/admin/v3/{call}");
        self.send_by((caller, SignedPayload::of(body)), method, &uri, &[], body).await
    }

    /// Sends a call with an encrypted document.
    pub(super) async fn minio_encrypted(
        &self,
        caller: &Credentials,
        method: &str,
        call: &str,
        document: &Value,
    ) -> Response {
        let plain = serde_json::to_vec(document).unwrap();
        let body = encrypt_document(&caller.secret, &plain, &seeded()).unwrap();
        self.minio(caller, method, call, &body).await
    }

    async fn add_user(&self, name: &str, secret: &str, policy: &str) -> Credentials {
        let document = json!({ "secretKey": secret, "policy": policy, "status": "enabled" });
        let call = format!("add-user?accessKey={name}");
        let added = self.minio_encrypted(&credentials(), "PUT", &call, &document).await;
        assert_eq!(added.status, 200, "{}", added.text());
        user(name, secret)
    }

    /// Returns the status of a request to list the buckets.
    async fn list_as(&self, caller: &Credentials) -> u16 {
        self.send_by((caller, SignedPayload::of(b"")), "GET", "/", &[], b"").await.status
    }
}

/// Returns status, code and message of an error.
fn refusal(response: &Response) -> (u16, String, String) {
    let document: Value = serde_json::from_slice(&response.body).unwrap();
    let text = |name: &str| document[name].as_str().unwrap().to_owned();
    (response.status, text("Code"), text("Message"))
}

fn decrypted(response: &Response, caller: &Credentials) -> Value {
    assert_eq!(response.status, 200, "{}", response.text());
    serde_json::from_slice(&decrypt_document(&caller.secret, &response.body).unwrap()).unwrap()
}

#[actix_rt::test]
async fn a_user_signs_with_its_name_until_it_is_disabled_or_removed() {
    let (server, root) = (Server::new(), credentials());
    let ann = server.add_user("ann", "first-secret", "readwrite").await;
    assert_eq!(server.list_as(&ann).await, 200);
    let created =
        server.minio_encrypted(&root, "PUT", "add-service-account", &json!({ "targetUser": "ann" })).await;
    let created = decrypted(&created, &root);
    let text = |name: &str| created["credentials"][name].as_str().unwrap();
    let service = user(text("accessKey"), text("secretKey"));
    assert_eq!(server.list_as(&service).await, 200);

    let ann = server.add_user("ann", "second-secret", "").await;
    assert_eq!((server.list_as(&ann).await, server.list_as(&user("ann", "first-secret")).await), (200, 403));
    for (status, expected) in [("disabled", 403), ("enabled", 200)] {
        let call = format!("set-user-status?accessKey=ann&status={status}");
        assert_eq!(server.minio(&root, "PUT", &call, b"").await.status, 200);
        assert_eq!((server.list_as(&ann).await, server.list_as(&service).await), (expected, expected));
        let listed = decrypted(&server.minio(&root, "GET", "list-users", b"").await, &root);
        assert_eq!(listed, json!({ "ann": { "status": status, "policyName": "readwrite" } }));
    }
    // IAM has deactivated only the first key.
    let inactive = "Action=UpdateAccessKey&UserName=ann&AccessKeyId=ann&Status=Inactive";
    assert_eq!(server.call("iam", inactive).await.status, 200);
    let info = server.minio(&root, "GET", "user-info?accessKey=ann", b"").await;
    assert!(info.text().contains("disabled"), "{}", info.text());
    let enable = "set-user-status?accessKey=ann&status=enabled";
    assert_eq!(server.minio(&root, "PUT", enable, b"").await.status, 200);
    assert_eq!((server.list_as(&ann).await, server.list_as(&service).await), (200, 200));

    assert_eq!(server.minio(&root, "DELETE", "remove-user?accessKey=ann", b"").await.status, 200);
    assert_eq!((server.list_as(&ann).await, server.list_as(&service).await), (403, 403));
    let missing = refusal(&server.minio(&root, "GET", "user-info?accessKey=ann", b"").await);
    assert_eq!((missing.0, missing.1.as_str()), (404, "XMinioAdminNoSuchUser"));
}

#[actix_rt::test]
async fn a_group_gives_its_policies_until_it_is_disabled() {
    let (server, root) = (Server::new(), credentials());
    let ann = server.add_user("ann", "first-secret", "").await;
    let change = |group: &str, members: &[&str], is_remove: bool| {
        serde_json::to_vec(&json!({ "group": group, "members": members, "isRemove": is_remove })).unwrap()
    };
    let update = async |body: Vec<u8>| server.minio(&root, "PUT", "update-group-members", &body).await;
    assert_eq!(update(change("team", &["ann"], false)).await.status, 200);
    let attachment = json!({ "policies": ["readwrite"], "group": "team" });
    let attach =
        async || server.minio_encrypted(&root, "POST", "idp/builtin/policy/attach", &attachment).await;
    assert_eq!(decrypted(&attach().await, &root)["policiesAttached"], json!(["readwrite"]));
    assert_eq!(refusal(&attach().await).1, "XMinioAdminPolicyChangeAlreadyApplied");
    assert_eq!(server.list_as(&ann).await, 200);
    for (status, expected) in [("disabled", 403), ("enabled", 200)] {
        let call = format!("set-group-status?group=team&status={status}");
        assert_eq!(server.minio(&root, "PUT", &call, b"").await.status, 200);
        assert_eq!(server.list_as(&ann).await, expected, "{status}");
    }
    let info: Value =
        serde_json::from_slice(&server.minio(&root, "GET", "group?group=team", b"").await.body).unwrap();
    let expected = json!({ "name": "team", "status": "enabled", "members": ["ann"], "policy": "readwrite" });
    assert_eq!(info, expected);
    let entities = server.minio(&root, "GET", "idp/builtin/policy-entities?user=ann", b"").await;
    let memberships = json!([{ "group": "team", "policies": ["readwrite"] }]);
    assert_eq!(decrypted(&entities, &root)["userMappings"][0]["memberOfMappings"], memberships);

    assert_eq!(refusal(&update(change("team", &["nobody"], false)).await).1, "XMinioAdminNoSuchUser");
    assert_eq!(refusal(&update(change("team", &[], true)).await).1, "XMinioAdminGroupNotEmpty");
    assert_eq!(update(change("team", &["ann"], true)).await.status, 200);
    assert_eq!(update(change("team", &[], true)).await.status, 200);
    assert_eq!(
        refusal(&server.minio(&root, "GET", "group?group=team", b"").await).1,
        "XMinioAdminNoSuchGroup"
    );
}

#[actix_rt::test]
async fn policies_of_minio_keep_their_meaning() {
    let (server, root) = (Server::new(), credentials());
    assert_eq!(
        server.minio(&root, "PUT", "add-canned-policy?name=viewer", VIEWER.as_bytes()).await.status,
        200
    );
    let viewer = server.add_user("viewer", "first-secret", "viewer").await;
    let info: Value = serde_json::from_slice(&server.minio(&viewer, "GET", "info", b"").await.body).unwrap();
    assert_eq!((&info["mode"], &info["backend"]["onlineDisks"]), (&json!("online"), &json!(1)));
    let (status, code, message) = refusal(&server.minio(&viewer, "GET", "list-users", b"").await);
    assert_eq!((status, code.as_str()), (403, "AccessDenied"));
    assert!(message.contains("admin:ListUsers"), "{message}");
    assert_eq!(server.list_as(&viewer).await, 403);

    let admin = server.add_user("admin", "first-secret", "consoleAdmin").await;
    assert_eq!(server.minio(&admin, "GET", "list-users", b"").await.status, 200);
    // An administrator cannot become the root user.
    let root_key = json!({ "targetUser": root.access_key });
    let refused = server.minio_encrypted(&admin, "PUT", "add-service-account", &root_key).await;
    assert_eq!(refused.status, 403);
    for (call, status) in [("viewer", 409), ("readonly", 400), ("nothing", 200)] {
        let removed = server.minio(&root, "DELETE", &format!("remove-canned-policy?name={call}"), b"").await;
        assert_eq!(removed.status, status, "{call}");
    }
    let listed: Value =
        serde_json::from_slice(&server.minio(&root, "GET", "list-canned-policies", b"").await.body).unwrap();
    let names: Vec<&String> = listed.as_object().unwrap().keys().collect();
    assert_eq!(names, ["consoleAdmin", "diagnostics", "readonly", "readwrite", "viewer", "writeonly"]);
    assert_eq!(listed["viewer"], serde_json::from_str::<Value>(VIEWER).unwrap());
}

#[actix_rt::test]
async fn a_limited_access_key_cannot_gain_the_permissions_of_others() {
    let (server, root) = (Server::new(), credentials());
    server.add_user("admin", "first-secret", "consoleAdmin").await;
    let policy =
        json!({ "Version": "2012-10-17", "Statement": [{ "Effect": "Allow", "Action": ["admin:*"] }] });
    let new = json!({
        "targetUser": "admin", "accessKey": "limited", "secretKey": "limited-secret", "name": "ci", "policy": policy,
    });
    assert_eq!(server.minio_encrypted(&root, "PUT", "add-service-account", &new).await.status, 200);
    let limited = user("limited", "limited-secret");
    assert_eq!(
        (server.list_as(&limited).await, server.minio(&limited, "GET", "groups", b"").await.status),
        (403, 200)
    );
    let secret = json!({ "secretKey": "other-secret", "status": "enabled" });
    assert_eq!(
        server.minio_encrypted(&limited, "PUT", "add-user?accessKey=admin", &secret).await.status,
        403
    );
    let everything = json!({ "newPolicy": { "Version": "2012-10-17", "Statement": [{ "Effect": "Allow", "Action": "*", "Resource": "*" }] } });
    let edit = "update-service-account?accessKey=limited";
    assert_eq!(server.minio_encrypted(&limited, "POST", edit, &everything).await.status, 403);

    let change = json!({ "newStatus": "off", "newDescription": "for builds" });
    assert_eq!(server.minio_encrypted(&root, "POST", edit, &change).await.status, 204);
    let info = server.minio(&root, "GET", "info-service-account?accessKey=limited", b"").await;
    let info = decrypted(&info, &root);
    let shown = ["parentUser", "accountStatus", "impliedPolicy", "name", "description"]
        .map(|name| info[name].clone());
    assert_eq!(shown, [json!("admin"), json!("off"), json!(false), json!("ci"), json!("for builds")]);
    assert_eq!(server.minio(&limited, "GET", "groups", b"").await.status, 403);
}

#[actix_rt::test]
async fn quotas_are_set_read_and_removed() {
    let (server, root) = (Server::with_bucket().await, credentials());
    let quota = async || -> Value {
        serde_json::from_slice(&server.minio(&root, "GET", "get-bucket-quota?bucket=bkt", b"").await.body)
            .unwrap()
    };
    let set = br#"{"quota":0,"size":4,"rate":0,"requests":0,"quotatype":"hard"}"#;
    assert_eq!(server.minio(&root, "PUT", "set-bucket-quota?bucket=bkt", set).await.status, 200);
    assert_eq!((&quota().await["quota"], &quota().await["quotatype"]), (&json!(4), &json!("hard")));
    assert_ne!(server.send("PUT", "/bkt/k", &[], b"12345").await.status, 200);
    assert_eq!(
        server.minio(&root, "PUT", "set-bucket-quota?bucket=bkt", br#"{"quota":0}"#).await.status,
        200
    );
    assert_eq!(
        (&quota().await["quota"], server.send("PUT", "/bkt/k", &[], b"12345").await.status),
        (&json!(0), 200)
    );
    let missing = server.minio(&root, "GET", "get-bucket-quota?bucket=nothing", b"").await;
    assert_eq!(refusal(&missing).1, "NoSuchBucket");
}

#[actix_rt::test]
async fn other_calls_say_what_to_use_and_are_not_stored() {
    let (server, root) = (Server::new(), credentials());
    assert_eq!(server.send("PUT", "/minio", &[], b"").await.status, 200);
    for (method, call, expected) in [
        ("POST", "service?action=restart", "systemctl restart holdall"),
        ("GET", "get-config-kv?key=api", "holdall config show"),
        ("PUT", "site-replication/add", "holdall replication add"),
        ("GET", "unheard-of", "does not have this command"),
    ] {
        let (status, code, message) = refusal(&server.minio(&root, method, call, b"").await);
        assert_eq!((status, code.as_str()), (501, "NotImplemented"), "{method} {call}");
        assert!(message.contains(expected), "{message}");
    }
    assert!(!server.send("GET", "/minio", &[], b"").await.text().contains("<Key>"));
    // The caller must sign, and encrypt with the same key.
    assert_eq!(server.raw("GET", "/minio/admin/v3/info", &[("host", HOST)], b"").await.status, 403);
    let other = encrypt_document(&Secret::new("other".to_owned()), b"{}", &seeded()).unwrap();
    assert_eq!(server.minio(&root, "PUT", "add-user?accessKey=ann", &other).await.status, 400);
}
