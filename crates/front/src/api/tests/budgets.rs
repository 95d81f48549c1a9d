//! Requests that ask for much work get a quick refusal that names the limit.

use futures_util::future::join_all;
use serde_json::json;

use super::Server;
use super::actors::PASSWORD;
use super::actors::policy;
use super::actors::statement;
use super::sharing::root;
use crate::auth::sign;
use crate::ops::object::zip::reader::read;

#[actix_rt::test]
async fn a_pattern_that_takes_too_many_steps_denies_the_request() {
    let server = Server::with_file().await;
    let mut deny = statement("Deny", "s3:GetObject", "arn:aws:s3:::bkt/*");
    deny["Principal"] = "*".into();
    deny["Condition"] = json!({ "StringLike": { "aws:UserAgent": format!("*{}b", "a?".repeat(2000)) } });
    assert_eq!(server.send("PUT", "/bkt?policy", &[], policy(&[deny]).as_bytes()).await.status, 204);
    assert_eq!(server.send("GET", "/bkt/file", &[("user-agent", "aws-cli/2")], b"").await.status, 200);
    let refused = server.send("GET", "/bkt/file", &[("user-agent", &"a".repeat(60_000))], b"").await;
    assert!(
        refused.status == 403 && refused.element("Message").contains("1000000 steps"),
        "{}",
        refused.text()
    );
}

#[actix_rt::test]
async fn a_large_list_of_a_user_without_permissions_is_not_read() {
    let server = Server::with_bucket().await;
    let user = server.person("ann", &[], "any-secret").await;
    let refused = server.s3(&user, ("POST", "/bkt?delete"), &[], &vec![b' '; 1 << 20]).await;
    assert_eq!((refused.status, refused.closes), (403, true));
}

#[actix_rt::test]
async fn an_archive_contains_each_file_once() {
    let server = Server::with_bucket().await;
    for key in ["d/a", "d/sub/b"] {
        server.send("PUT", &format!("/bkt/{key}"), &[], b"x").await;
    }
    let items = json!(["d/", "d/", "d/sub/", "d/a"]).to_string();
    let uri = format!("/-/zip/d.zip?bucket=bkt&items={}", sign::encoded(&items));
    assert_eq!(read(&server.on_console(Some(&root()), "GET", &uri, &[], b"").await.body).len(), 2);
}

#[actix_rt::test]
async fn simultaneous_guesses_are_counted_before_the_next_one_is_tried() {
    let server = Server::new();
    server.administer("CreateUser", &[("UserName", "ann")]).await;
    server.administer("CreateLoginProfile", &[("UserName", "ann"), ("Password", PASSWORD)]).await;
    let guess = json!({ "user": "ann", "password": "wrong" });
    let replies = join_all((0..30).map(|_| server.api(None, "POST", "sign-in", &guess))).await;
    assert_eq!(replies.iter().filter(|(status, _)| *status == 403).count(), 11);
}

#[actix_rt::test]
async fn a_registration_signs_in_without_a_check_of_its_own_password() {
    let server = Server::new();
    let guess = json!({ "user": "ann", "password": "wrong" });
    let replies = join_all((0..14).map(|_| server.api(None, "POST", "sign-in", &guess))).await;
    assert!(replies.iter().any(|(status, _)| *status != 403), "the server refuses further checks");
    let invitation = json!({ "name": "ann", "home": false });
    let (_, invitation) = server.api(Some(&root()), "POST", "invitations", &invitation).await;
    let registration = json!({ "code": invitation["code"], "password": PASSWORD });
    let (status, reply) = server.api(None, "POST", "register", &registration).await;
    assert_eq!(status, 200, "{reply}");
}

#[actix_rt::test]
async fn invited_people_do_not_share_the_queue_of_their_address() {
    let (server, mut registrations) = (Server::new(), Vec::new());
    for number in 0..70 {
        let (_, invitation) = server
            .api(
                Some(&root()),
                "POST",
                "invitations",
                &json!({ "name": format!("ann{number}"), "home": false }),
            )
            .await;
        registrations.push(json!({ "code": invitation["code"], "password": PASSWORD }));
    }
    // The test is about the length of the queue, not its timeout. Paused time stands still while a blocking task runs.
    tokio::time::pause();
    let (_running, ended) = std::sync::mpsc::channel::<()>();
    let _blocking = tokio::runtime::Handle::current().spawn_blocking(move || ended.recv());
    for (status, reply) in
        join_all(registrations.iter().map(|document| server.api(None, "POST", "register", document))).await
    {
        assert_eq!(status, 200, "{reply}");
    }
}

#[actix_rt::test]
async fn the_password_of_a_link_is_not_looked_at_before_the_caller_is_known() {
    let server = Server::new();
    let (status, error) =
        server.api(None, "PUT", "share-links/none", &json!({ "password": "a".repeat(2000) })).await;
    assert_eq!((status, &error["code"]), (403, &json!("MissingAuthenticationToken")));
}

#[actix_rt::test]
async fn too_many_rules_and_too_large_documents_name_their_limit() {
    let server = Server::with_bucket().await;
    for (resource, root, rule, max) in [
        ("lifecycle", "LifecycleConfiguration", "Rule", 1000),
        ("replication", "ReplicationConfiguration", "Rule", 1000),
        ("notification", "NotificationConfiguration", "QueueConfiguration", 100),
        ("cors", "CORSConfiguration", "CORSRule", 100),
        ("delete", "Delete", "Object", 1000),
    ] {
        let document = format!("<{root}>{}</{root}>", format!("<{rule}><Id/></{rule}>").repeat(max + 1));
        let method = if resource == "delete" { "POST" } else { "PUT" };
        let message = server
            .send(method, &format!("/bkt?{resource}"), &[], document.as_bytes())
            .await
            .element("Message");
        assert!(message.contains(&format!("At most {max} ")), "{resource}: {message}");
    }
    let folder = json!({ "bucket": "bkt", "key": "a/".repeat(600), "access": "read" });
    assert_eq!(server.api(Some(&root()), "POST", "share-links", &folder).await.0, 400);
    let (_, error) = server.api(None, "POST", "sign-in", &json!({ "user": "a".repeat(70_000) })).await;
    assert_eq!(
        error,
        json!({ "code": "InvalidRequest", "message": "The document is larger than 65536 bytes." })
    );
}

#[actix_rt::test]
async fn a_page_with_much_metadata_ends_early_and_the_next_one_follows() {
    let server = Server::with_bucket().await;
    let text = "&".repeat(8000);
    for number in 0..100 {
        server.send("PUT", &format!("/bkt/{number}"), &[("cache-control", &text)], b"").await;
    }
    let first = server.send("GET", "/bkt?list-type=2&metadata=true", &[], b"").await;
    let token = sign::encoded(&first.element("NextContinuationToken"));
    let second = server
        .send("GET", &format!("/bkt?list-type=2&metadata=true&continuation-token={token}"), &[], b"")
        .await;
    assert_eq!([first.element("KeyCount"), second.element("KeyCount")], ["66", "34"]);
}

#[actix_rt::test]
async fn a_link_is_created_while_its_file_is_replaced() {
    let (server, root) = (Server::with_bucket().await, root());
    let link = json!({ "bucket": "bkt", "key": "file", "access": "read" });
    server.send("PUT", "/bkt/file", &[], b"old").await;
    for _ in 0..20 {
        let (_, (status, reply)) = tokio::join!(
            server.send("PUT", "/bkt/file", &[], b"new"),
            server.api(Some(&root), "POST", "share-links", &link)
        );
        assert_eq!(status, 200, "{reply}");
    }
}
