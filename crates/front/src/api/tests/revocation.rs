//! Access that was taken away is gone, with everything that derives from it.

use std::pin::pin;
use std::sync::Arc;

use actix_web::body::MessageBody as _;
use actix_web::test::TestRequest;
use serde_json::Value;
use serde_json::json;

use super::HOST;
use super::Head;
use super::Server;
use super::actors::PASSWORD;
use super::actors::arn;
use super::actors::issued;
use super::actors::readers;
use super::actors::signed_in;
use super::actors::statement;
use super::sharing::CURL;
use super::sharing::caller;
use super::sharing::field;
use super::sharing::root;
use super::sharing::visitor;
use crate::auth::SessionToken;
use crate::auth::sign;
use crate::auth::sign::SignedPayload;
use crate::crypto::MasterKey;
use crate::sys::clock::Clock as _;
use crate::sys::clock::SystemClock;
use crate::sys::entropy::seeded;
use crate::sys::timer;

fn file_link() -> Value {
    json!({ "bucket": "bkt", "key": "file", "access": "read" })
}

async fn next_millisecond() {
    timer::sleep(std::time::Duration::from_millis(3)).await;
}

#[actix_rt::test]
async fn a_person_can_replace_the_key_of_the_own_sign_in() {
    let server = Server::with_file().await;
    let old = server.person("ann", &[statement("Allow", "*", "*")], "first-secret").await;
    let (own, stolen) = (server.console_session(&old).await.unwrap(), {
        next_millisecond().await;
        server.console_session(&old).await.unwrap()
    });
    let planted = issued(&server.act(&stolen, "CreateAccessKey", &[]).await).unwrap();
    server.act(&own, "UpdateAccessKey", &[("AccessKeyId", "ann"), ("Status", "Inactive")]).await;
    assert!(!server.reads(&planted).await, "a key from another sign-in ends");
    let listed = server.administer("ListAccessKeys", &[("UserName", "ann")]).await;
    assert!(!listed.text().contains("<Status>Active"), "{}", listed.text());

    server
        .administer("DeleteAccessKey", &[("UserName", "ann"), ("AccessKeyId", &planted.0.access_key)])
        .await;
    server
        .administer("UpdateAccessKey", &[("UserName", "ann"), ("AccessKeyId", "ann"), ("Status", "Active")])
        .await;
    let own = server.console_session(&old).await.unwrap();
    let new = issued(&server.act(&own, "CreateAccessKey", &[]).await).unwrap();
    assert_eq!(server.act(&own, "DeleteAccessKey", &[("AccessKeyId", "ann")]).await.status, 200);
    assert!(server.reads(&new).await, "the key from the same sign-in stays");
}

#[actix_rt::test]
async fn sessions_without_a_lineage_work_until_their_key_changes() {
    let server = Server::with_file().await;
    let key = server.person("ann", &[statement("Allow", "s3:*", "*")], "first-secret").await;
    let (credentials, token) = issued(&server.act(&key, "GetSessionToken", &[]).await).unwrap();
    let master = MasterKey::new([7; 32]);
    let opened =
        SessionToken::open(&token.unwrap(), &credentials.access_key, &master, SystemClock.now()).unwrap();
    let released = (credentials, Some(opened.seal(&master, &seeded())));
    assert!(server.reads(&released).await);
    next_millisecond().await;
    server.set_secret("ann", "ann", "first-secret").await;
    assert!(server.reads(&released).await, "the same secret is no change");
    server.set_secret("ann", "ann", "second-secret").await;
    assert!(!server.reads(&released).await);
}

#[actix_rt::test]
async fn a_new_root_secret_ends_root_sessions_and_their_keys() {
    let mut server = Server::with_file().await;
    let session = server.console_session(&root()).await.unwrap();
    let planted = issued(&server.act(&session, "CreateAccessKey", &[]).await).unwrap();
    server.administer("CreateUser", &[("UserName", "backup")]).await;
    let of_user = issued(&server.act(&session, "CreateAccessKey", &[("UserName", "backup")]).await).unwrap();
    assert!(server.reads(&session).await && server.reads(&planted).await);
    let secret = crate::auth::Secret::new("another secret".to_owned());
    server =
        Server::with_secret(Arc::clone(&server.fixture.store), server.fixture, Default::default(), secret);
    assert!(!server.reads(&session).await && !server.reads(&planted).await);
    assert_eq!(server.act(&of_user, "GetCallerIdentity", &[]).await.status, 200, "keys of other users stay");
}

#[actix_rt::test]
async fn a_stranger_with_the_name_of_a_deleted_user_inherits_nothing() {
    let server = Server::with_file().await;
    let carol = server.person("carol", &[], "first-secret").await;
    let id = field(&server.administer("GetUser", &[("UserName", "carol")]).await, "UserId").to_owned();
    assert_eq!(
        server.send("PUT", "/bkt?policy", &[], readers(&[arn("user/carol")]).as_bytes()).await.status,
        204
    );
    server.add_role(&[arn("user/carol"), arn("user/dave"), arn("user/erin")]).await;
    assert!(server.reads(&carol).await && server.assume(&carol).await.is_some());
    server.remove_person("carol").await;

    for name in ["carol", "erin"] {
        let stranger = signed_in(&server.join(&json!({ "home": false }), name).await).unwrap();
        assert!(!server.reads(&stranger).await && server.assume(&stranger).await.is_none(), "{name}");
    }
    let shown = server.send("GET", "/bkt?policy", &[], b"").await;
    assert!(shown.text().contains(&id) && !shown.text().contains("carol"), "{}", shown.text());
    assert_eq!(server.send("PUT", "/bkt?policy", &[], &shown.body).await.status, 204);
    assert!(!server.reads(&server.password_session("carol", PASSWORD).await.unwrap()).await);

    let dave = server.person("dave", &[], "any-secret").await;
    assert!(server.assume(&dave).await.is_some(), "a trust policy can come before its user");
    for name in ["root", "Admin", super::ACCESS_KEY] {
        assert_eq!(server.join(&json!({ "home": false }), name).await.0, 409, "{name}");
    }
}

#[actix_rt::test]
async fn the_upgrade_binds_stored_policies() {
    let server = Server::with_file().await;
    let carol = server.person("carol", &[], "first-secret").await;
    let bucket = server
        .fixture
        .store
        .buckets()
        .get(&crate::s3::name::BucketName::new("bkt").unwrap())
        .await
        .unwrap()
        .unwrap();
    let stored = crate::store::records::BucketPolicy(readers(&[arn("user/carol")]));
    let store = |row: &mut crate::store::records::Bucket| {
        row.configure(&stored);
        Ok::<_, ()>(())
    };
    server.fixture.store.buckets().change(&bucket, store).await.unwrap();
    server.service.upgrade().await.unwrap();
    assert!(server.reads(&carol).await);
    server.remove_person("carol").await;
    assert!(!server.reads(&server.person("carol", &[], "second-secret").await).await);
}

#[actix_rt::test]
async fn visitors_end_with_the_password_and_the_bucket_of_their_link() {
    let server = Server::with_file().await;
    let link = server.share(&root(), file_link()).await;
    assert!(link["expires"].is_string(), "a link without a date ends too");
    let (name, before) =
        (format!("share-links/{}", link["id"].as_str().unwrap()), visitor(&server.visit(&link).await.1));
    server.api(Some(&root()), "PUT", &name, &json!({ "password": "new" })).await;
    assert!(!server.reads(&before).await);
    let (_, links) = server.api(Some(&root()), "GET", "share-links", &Value::Null).await;
    assert_eq!(links["links"][0]["expires"], link["expires"], "a missing field keeps its value");

    let link = server.share(&root(), file_link()).await;
    let before = visitor(&server.visit(&link).await.1);
    assert!(server.reads(&before).await);
    for (method, uri) in [("DELETE", "/bkt/file"), ("DELETE", "/bkt"), ("PUT", "/bkt"), ("PUT", "/bkt/file")]
    {
        server.send(method, uri, &[], b"").await;
    }
    assert_eq!((server.reads(&before).await, server.visit(&link).await.0), (false, 404));
}

#[actix_rt::test]
async fn a_used_up_link_tells_nothing_and_gives_no_newer_file() {
    let server = Server::with_file().await;
    let link = server
        .share(&root(), json!({ "bucket": "bkt", "key": "file", "access": "read", "downloads_max": 2 }))
        .await;
    let uri = format!("/-/s/{}", link["token"].as_str().unwrap());
    let fetch =
        async |method, header| server.on_console(None, method, &uri, &[CURL, header], b"").await.status;
    let counted = visitor(
        &server.api(None, "POST", "share-links-download", &json!({ "token": link["token"] })).await.1,
    );
    assert_eq!(fetch("GET", ("accept", "*/*")).await, 200);
    assert_eq!(fetch("GET", ("range", "bytes=3-")).await, 206);
    for (method, header) in
        [("HEAD", ("accept", "*/*")), ("GET", ("if-none-match", "*")), ("GET", ("range", "bytes=99-"))]
    {
        assert_eq!(fetch(method, header).await, 404, "{method} {header:?}");
    }
    assert!(server.reads(&counted).await);
    next_millisecond().await;
    server.send("PUT", "/bkt/file", &[], b"newer content").await;
    assert_eq!((fetch("GET", ("range", "bytes=0-")).await, server.reads(&counted).await), (404, false));
}

#[actix_rt::test]
async fn an_invitation_ends_with_its_creator() {
    let server = Server::new();
    let clerk = server.person("clerk", &[statement("Allow", "iam:*", "*")], "first-secret").await;
    let (_, invited) = server.api(Some(&clerk), "POST", "invitations", &json!({ "home": false })).await;
    let read = async || server.api(None, "POST", "invitation", &json!({ "code": invited["code"] })).await.0;
    // Earlier formats have no lineage. The upgrade adds it.
    let (_, listed) = server.api(Some(&root()), "GET", "invitations", &Value::Null).await;
    let mut transaction = crate::store::Transaction::new();
    transaction.delete(crate::store::identity_keys::invitation_state(
        crate::base::AccountId::MAIN,
        listed[0]["id"].as_str().unwrap(),
    ));
    server.fixture.store.identities().commit(transaction).await.unwrap();
    server.service.upgrade().await.unwrap();
    let (_, newer) = server.api(Some(&clerk), "POST", "invitations", &json!({ "home": false })).await;
    let read = async || {
        [read().await, server.api(None, "POST", "invitation", &json!({ "code": newer["code"] })).await.0]
    };
    assert_eq!(read().await, [200; 2]);
    server.remove_person("clerk").await;
    assert_eq!(read().await, [404; 2]);
}

#[actix_rt::test]
async fn an_invitation_gives_nothing_that_its_creator_may_no_longer_give() {
    let server = Server::new();
    server.administer("CreateGroup", &[("GroupName", "admins")]).await;
    let clerk = server.person("clerk", &[statement("Allow", "iam:*", "*")], "first-secret").await;
    let invite = async |groups: &[&str]| {
        let invitation = json!({ "home": false, "groups": groups });
        server.api(Some(&clerk), "POST", "invitations", &invitation).await.1["code"].clone()
    };
    let (wide, plain) = (invite(&["admins"]).await, invite(&[]).await);
    assert_eq!(server.api(None, "POST", "invitation", &json!({ "code": wide })).await.0, 200);
    let denial = super::actors::policy(&[statement("Deny", "iam:AddUserToGroup", "*")]);
    server
        .administer(
            "PutUserPolicy",
            &[("UserName", "clerk"), ("PolicyName", "less"), ("PolicyDocument", &denial)],
        )
        .await;
    for (code, status) in [(wide, 404), (plain, 200)] {
        let registration = json!({ "code": code, "name": "ann", "password": PASSWORD });
        assert_eq!(server.api(None, "POST", "register", &registration).await.0, status);
    }
}

#[actix_rt::test]
async fn an_invitation_gives_no_home_that_its_creator_is_now_denied() {
    for action in ["s3:CreateBucket", "holdall:SetQuota"] {
        let server = Server::new();
        let clerk = server.person("clerk", &[statement("Allow", "iam:*", "*")], "first-secret").await;
        let (_, invited) =
            server.api(Some(&clerk), "POST", "invitations", &json!({ "home": true, "quota": 12345 })).await;
        let read =
            async || server.api(None, "POST", "invitation", &json!({ "code": invited["code"] })).await.0;
        assert_eq!(read().await, 200);
        let denial = super::actors::policy(&[statement("Deny", action, "*")]);
        server
            .administer(
                "PutUserPolicy",
                &[("UserName", "clerk"), ("PolicyName", "less"), ("PolicyDocument", &denial)],
            )
            .await;
        let registration = json!({ "code": invited["code"], "name": "ann", "password": PASSWORD });
        assert_eq!(
            (read().await, server.api(None, "POST", "register", &registration).await.0),
            (404, 404),
            "{action}"
        );
    }
}

#[actix_rt::test]
async fn the_arn_of_a_session_policy_must_have_the_path_of_the_policy() {
    let server = Server::new();
    let ann = server.person("ann", &[], "first-secret").await;
    server.add_role(&[arn("user/ann")]).await;
    let (role, document) = (arn("role/reader"), super::actors::policy(&[statement("Allow", "s3:*", "*")]));
    server
        .administer("CreatePolicy", &[("PolicyName", "p"), ("Path", "/team/"), ("PolicyDocument", &document)])
        .await;
    for (resource, status) in [("policy/team/p", 200), ("policy/p", 400), ("policy/other/p", 400)] {
        let policy = arn(resource);
        let parameters =
            [("RoleArn", role.as_str()), ("RoleSessionName", "work"), ("PolicyArns.member.1.arn", &policy)];
        assert_eq!(server.act(&ann, "AssumeRole", &parameters).await.status, status, "{resource}");
    }
}

#[actix_rt::test]
async fn a_listener_hears_nothing_after_its_secret_was_changed() {
    let server = Server::with_bucket().await;
    server.person("lisa", &[statement("Allow", "s3:ListenBucketNotification", "*")], "first-secret").await;
    let uri = "/bkt?events=s3%3AObjectCreated%3A%2A";
    let (credentials, _) = caller("lisa", "first-secret", None);
    let signed = sign::sign_head(
        &credentials,
        &Head::new("GET", uri, &[]).head(),
        SignedPayload::of(b""),
        SystemClock.now(),
    );
    let request = TestRequest::with_uri(uri).append_header(("host", HOST));
    let request = signed.headers.into_iter().fold(request, TestRequest::append_header);
    let (request, payload) = request.to_http_parts();
    let mut events = pin!(server.pipeline.serve(request, payload).await.into_body());
    let mut next = async || loop {
        let bytes = std::future::poll_fn(|cx| events.as_mut().poll_next(cx)).await?.ok()?;
        if !bytes.trim_ascii().is_empty() {
            return Some(String::from_utf8_lossy(&bytes).into_owned());
        }
    };
    server.send("PUT", "/bkt/public", &[], b"").await;
    assert!(next().await.unwrap().contains("public"));
    server.set_secret("lisa", "lisa", "second-secret").await;
    server.send("PUT", "/bkt/private", &[], b"").await;
    assert_eq!(next().await, None);
}

#[actix_rt::test]
async fn a_key_that_a_user_makes_for_itself_through_a_role_ends_too() {
    let server = Server::with_file().await;
    let key = server.person("ann", &[statement("Allow", "s3:*", "*")], "first-secret").await;
    server.add_role(&[arn("user/ann")]).await;
    server
        .administer(
            "AttachRolePolicy",
            &[("RoleName", "reader"), ("PolicyArn", "arn:aws:iam::aws:policy/IAMFullAccess")],
        )
        .await;
    let planted = issued(
        &server.act(&server.assume(&key).await.unwrap(), "CreateAccessKey", &[("UserName", "ann")]).await,
    )
    .unwrap();
    assert!(server.reads(&planted).await);
    server.set_secret("ann", "ann", "second-secret").await;
    assert!(!server.reads(&planted).await);
}

#[actix_rt::test]
async fn a_spare_invitation_does_not_bring_back_a_person_who_has_left() {
    for (is_invited, is_renamed) in [(true, true), (true, false), (false, true), (false, false)] {
        let (server, invitation) = (Server::new(), json!({ "name": "alice", "home": false }));
        let (_, spare) = server.api(Some(&root()), "POST", "invitations", &invitation).await;
        if is_invited {
            assert_eq!(server.join(&invitation, "alice").await.0, 200);
        } else {
            server.person("alice", &[statement("Allow", "s3:*", "*")], "first-secret").await;
        }
        if is_renamed {
            server.administer("UpdateUser", &[("UserName", "alice"), ("NewUserName", "left")]).await;
        } else {
            server.remove_person("alice").await;
        }
        let read = server.api(None, "POST", "invitation", &json!({ "code": spare["code"] })).await;
        assert_eq!(read.0, 404, "{is_invited} {is_renamed}");
    }
}
