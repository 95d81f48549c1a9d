//! Calls that give permissions as a side effect need the same permissions as the direct call.

use serde_json::Value;
use serde_json::json;

use super::Server;
use super::actors::PASSWORD;
use super::actors::arn;
use super::actors::policy;
use super::actors::statement;
use super::sharing::root;
use super::sharing::visitor;
use crate::auth::Secret;
use crate::base::Timestamp;
use crate::iam::access_key::CreateAccessKeyInput;
use crate::iam::aws_managed::EVERYTHING;

#[actix_rt::test]
async fn an_invitation_gives_nothing_that_its_creator_is_denied() {
    let server = Server::new();
    for (name, path) in [("Owners", "/"), ("admins", "/priv/"), ("staff", "/")] {
        server.administer("CreateGroup", &[("GroupName", name), ("Path", path)]).await;
    }
    let denied = |resource| statement("Deny", "iam:*", &arn(resource));
    let everything = statement("Allow", "iam:*", "*");
    let clerk = server
        .person("clerk", &[everything.clone(), denied("group/Owners"), denied("group/priv/*")], "any-secret")
        .await;
    for (group, status) in [("owners", 403), ("admins", 403), ("staff", 200)] {
        let invitation = json!({ "home": false, "groups": [group] });
        assert_eq!(server.api(Some(&clerk), "POST", "invitations", &invitation).await.0, status, "{group}");
    }
    let clerk = server.person("second", &[everything, denied("user/boss*")], "any-secret").await;
    for (name, status) in [(Value::Null, 403), ("boss".into(), 403), ("ann".into(), 200)] {
        let invitation = json!({ "home": false, "name": name });
        assert_eq!(server.api(Some(&clerk), "POST", "invitations", &invitation).await.0, status, "{name}");
    }
}

#[actix_rt::test]
async fn calls_of_minio_attach_no_policy_without_the_permission() {
    let server = Server::with_file().await;
    let user = json!({ "secretKey": "any-secret", "status": "enabled", "policy": "consoleAdmin" });
    let only_users = [statement("Allow", "admin:CreateUser", "*")];
    let denied_in_iam = [statement("Allow", "admin:*", "*"), statement("Deny", "iam:AttachUserPolicy", "*")];
    for (name, statements) in [("clerk", &only_users[..]), ("second", &denied_in_iam)] {
        let clerk = server.person(name, statements, "any-secret").await;
        let reply =
            server.minio_encrypted(&clerk.0, "PUT", &format!("add-user?accessKey={name}"), &user).await;
        assert_eq!((reply.status, server.reads(&clerk).await), (403, false), "{name}");
    }
}

#[actix_rt::test]
async fn a_limited_key_cannot_leave_its_limits() {
    let server = Server::with_file().await;
    let ann = server.person("ann", &[statement("Allow", "*", "*")], "any-secret").await;
    server.add_role(&[arn("user/ann")]).await;
    let limits = policy(&[statement("Allow", "*", "*"), statement("Deny", "s3:*", "arn:aws:s3:::bkt/*")]);
    let limited = server
        .add_key("ann", CreateAccessKeyInput { policy: Some(limits), ..CreateAccessKeyInput::default() })
        .await;
    assert!(server.reads(&server.assume(&ann).await.unwrap()).await);
    for caller in [limited.clone(), server.console_session(&limited).await.unwrap()] {
        assert!(!server.reads(&server.assume(&caller).await.unwrap()).await);
        assert_eq!(
            server
                .act(&caller, "CreateLoginProfile", &[("UserName", "ann"), ("Password", PASSWORD)])
                .await
                .status,
            403
        );
        assert_eq!(server.api(Some(&caller), "POST", "invitations", &json!({ "home": false })).await.0, 403);
    }

    let given = Some(("short".to_owned(), Secret::new("any-secret".to_owned())));
    let (policy, expires) = (Some(EVERYTHING.to_owned()), Some(Timestamp::from_secs(4_000_000_000)));
    let short = server
        .add_key("ann", CreateAccessKeyInput { given, policy, expires, ..CreateAccessKeyInput::default() })
        .await;
    let change = json!({ "newExpiration": "1970-01-01T00:00:00Z" });
    assert_eq!(
        server
            .minio_encrypted(&short.0, "POST", "update-service-account?accessKey=short", &change)
            .await
            .status,
        403
    );
}

#[actix_rt::test]
async fn an_import_without_the_default_retention_needs_the_permission_for_retention() {
    let server = Server::new();
    server.send("PUT", "/bkt", &[("x-amz-bucket-object-lock-enabled", "true")], b"").await;
    let lock = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>\
                <Mode>COMPLIANCE</Mode><Days>30</Days></DefaultRetention></Rule></ObjectLockConfiguration>";
    assert_eq!(server.send("PUT", "/bkt?object-lock", &[], lock.as_bytes()).await.status, 200);
    let statements = [statement("Allow", "s3:*", "*"), statement("Deny", "s3:PutObjectRetention", "*")];
    let writer = server.person("writer", &statements, "any-secret").await;
    let version = crate::base::VersionId::new(1_000_000_000_000_000, 1).to_bits();
    let original = format!("{version:032x} 1000000000000 - - import");
    for (caller, status) in [(writer, 403), (root(), 200)] {
        let reply = server.s3(&caller, ("PUT", "/bkt/file"), &[("x-holdall-original", &original)], b"").await;
        assert_eq!(reply.status, status, "{}", reply.text());
    }
}

#[actix_rt::test]
async fn the_visitor_of_an_upload_link_learns_nothing_about_files_or_their_owner() {
    let server = Server::with_file().await;
    let link = server.share(&root(), json!({ "bucket": "bkt", "key": "", "access": "upload" })).await;
    let guest = visitor(&server.visit(&link).await.1);
    for guess in [("x-amz-write-offset-bytes", "7"), ("x-amz-write-offset-bytes", "8"), ("if-match", "\"a\"")]
    {
        let reply = server.s3(&guest, ("PUT", "/bkt/file"), &[("if-none-match", "*"), guess], b"x").await;
        assert_eq!(reply.error(), (403, "AccessDenied".to_owned()), "{guess:?}");
    }
    assert_eq!(server.act(&guest, "GetCallerIdentity", &[]).await.status, 403);
}

#[actix_rt::test]
async fn a_deny_in_iam_refuses_exactly_the_same_change_through_minio() {
    let server = Server::new();
    server.administer("CreateGroup", &[("GroupName", "staff")]).await;
    for (number, (denied, group, is_remove, status)) in [
        ("iam:RemoveUserFromGroup", "staff", false, 200),
        ("iam:RemoveUserFromGroup", "staff", true, 403),
        ("iam:AddUserToGroup", "staff", true, 200),
        ("iam:AddUserToGroup", "staff", false, 403),
        ("iam:CreateGroup", "staff", false, 200),
        ("iam:CreateGroup", "new", false, 403),
    ]
    .into_iter()
    .enumerate()
    {
        let statements = [statement("Allow", "*", "*"), statement("Deny", denied, "*")];
        let clerk = server.person(&format!("clerk{number}"), &statements, "any-secret").await;
        let change = json!({ "group": group, "members": ["clerk0"], "isRemove": is_remove }).to_string();
        let reply =
            server.s3(&clerk, ("PUT", "/minio/admin/v3/update-group-members"), &[], change.as_bytes()).await;
        assert_eq!(reply.status, status, "{denied}: {change}");
    }
}

#[actix_rt::test]
async fn a_new_home_is_no_way_round_a_deny_of_quotas_or_buckets() {
    let server = Server::new();
    let default = crate::config::Console::default().home_quota;
    for (name, denied, statuses) in
        [("clerk", "holdall:SetQuota", [403, 200]), ("second", "s3:CreateBucket", [403, 403])]
    {
        let clerk = server
            .person(name, &[statement("Allow", "*", "*"), statement("Deny", denied, "*")], "any-secret")
            .await;
        for (quota, status) in [None, default].into_iter().zip(statuses) {
            let invited = server
                .api(Some(&clerk), "POST", "invitations", &json!({ "home": true, "quota": quota }))
                .await;
            let given =
                server.api(Some(&clerk), "PUT", "home", &json!({ "user": name, "quota": quota })).await;
            assert_eq!([invited.0, given.0], [status; 2], "{denied}: {quota:?}");
        }
    }
}

#[actix_rt::test]
async fn an_invitation_that_names_no_quota_has_the_default() {
    let default = json!(crate::config::Console::default().home_quota);
    for (invitation, quota) in
        [(json!({ "home": true }), default), (json!({ "home": true, "quota": null }), json!(null))]
    {
        let (server, root) = (Server::new(), super::sharing::root());
        assert_eq!(server.api(Some(&root), "POST", "invitations", &invitation).await.0, 200);
        let (_, listed) = server.api(Some(&root), "GET", "invitations", &json!(null)).await;
        assert_eq!(listed[0]["quota"], quota, "{invitation}");
    }
}
