//! Attacks by users with limited permissions. Their numbers are those in `tests/tidy/security.rs`.

use holdall::auth::sign::SignedPayload;
use holdall::config::ObjectOwnership;
use serde_json::Value;

use crate::harness::client::Client;
use crate::harness::raw::Reply;
use crate::harness::server::Server;
use crate::identity::actor::ALL;
use crate::identity::actor::Actor;

/// Returns a policy with these statements.
fn policy(statements: &str) -> String {
    format!(r#"{{"Version":"2012-10-17","Statement":[{statements}]}}"#)
}

fn allow(actions: &str, resource: &str, condition: &str) -> String {
    let resource = format!("arn:aws:s3:::{resource}");
    policy(&format!(
        r#"{{"Effect":"Allow","Action":[{actions}],"Resource":"{resource}","Condition":{{{condition}}}}}"#
    ))
}

/// Starts a server with two buckets that contain objects. Returns the root user.
fn buckets() -> (Server, Actor) {
    let server = Server::start();
    let root = Actor(server.client());
    for target in ["/own", "/victim", "/own/pub/a", "/own/priv", "/victim/k"] {
        assert_eq!(
            root.0.put(target, if target.matches('/').count() > 1 { "secret" } else { "" }).status,
            200
        );
    }
    (server, root)
}

fn denied(reply: &Reply) -> bool {
    reply.status == 403 && reply.code() == "AccessDenied"
}

#[test]
fn s04_every_body_framing_needs_write_permission() {
    let (_server, root) = buckets();
    let Actor(reader) = root.user("reader", &allow(r#""s3:Get*","s3:List*""#, "*", ""));
    assert_eq!(reader.get("/own/priv").text(), "secret");
    for payload in [
        SignedPayload::Unsigned,
        SignedPayload::UnsignedChunks,
        SignedPayload::SignedChunks { trailer: false },
        SignedPayload::SignedChunks { trailer: true },
    ] {
        for target in ["/own/priv", "/own/new", "/own/priv?partNumber=1&uploadId=none"] {
            let request =
                reader.request("PUT", target).payload(payload).header("x-amz-decoded-content-length", "0");
            assert!(denied(&request.send()), "{target} {payload:?}");
        }
    }
    assert_eq!(root.0.get("/own/priv").text(), "secret");
    assert_eq!(root.0.head("/own/new").status, 404);
}

#[test]
fn s10_copy_sources_and_versions_need_their_own_permissions() {
    let (_server, root) = buckets();
    let Actor(writer) = root.user("writer", &allow(r#""s3:PutObject","s3:GetObject""#, "own/*", ""));
    assert_eq!(writer.put("/own/new", "x").status, 200);
    for target in ["/own/copy", "/own/copy?partNumber=1&uploadId=none"] {
        for source in
            ["/victim/k", "victim/k", "/victim/k?versionId=null", "/own/../victim/k", "/own/%2e%2e/victim/k"]
        {
            let reply = writer.request("PUT", target).header("x-amz-copy-source", source).send();
            assert!((400..500).contains(&reply.status), "{target} of {source}: {reply:?}");
            assert!(
                !source.trim_start_matches('/').starts_with("victim") || denied(&reply),
                "{source}: {reply:?}"
            );
        }
    }
    assert_eq!(root.0.head("/own/copy").status, 404);
    assert_eq!(writer.get("/own/priv").status, 200);
    for (method, target) in [
        ("GET", "/own/priv?versionId=null"),
        ("GET", "/own/priv?attributes&versionId=null"),
        ("DELETE", "/own/priv?versionId=null"),
        ("PUT", "/own/priv?acl&versionId=null"),
    ] {
        assert!(
            denied(&writer.request(method, target).header("x-amz-object-attributes", "ETag").send()),
            "{target}"
        );
    }
}

#[test]
fn s13_every_spelling_of_a_key_is_authorized() {
    let (_server, root) = buckets();
    let Actor(reader) = root.user("reader", &allow(r#""s3:GetObject""#, "own/pub/*", ""));
    assert_eq!(reader.get("/own/pub/a").text(), "secret");
    for target in [
        "/own/pub%2F..%2Fpriv",
        "/own/pub/../priv",
        "/own/pub/%2e%2e/priv",
        "/own/pub/..%2fpriv",
        "/own/pub//../priv",
        "/own/pub/../../victim/k",
        "/own/./priv",
        "/own//priv",
        "/own/priv",
        "/own/priv?x=/pub/",
        "/own/priv#/pub/",
    ] {
        let reply = reader.get(target);
        assert!((400..500).contains(&reply.status), "{target}: {reply:?}");
        assert!(!reply.text().contains("secret"), "{target}");
    }
}

#[test]
fn s14_headers_do_not_change_the_source_address() {
    let (_server, root) = buckets();
    let from = |range: &str| {
        allow(r#""s3:GetObject""#, "own/*", &format!(r#""IpAddress":{{"aws:SourceIp":"{range}"}}"#))
    };
    let Actor(near) = root.user("near", &from("127.0.0.0/8"));
    let Actor(inside) = root.user("inside", &from("10.0.0.0/8"));
    for (name, value) in [
        ("x-forwarded-for", "10.0.0.1"),
        ("x-real-ip", "10.0.0.1"),
        ("forwarded", "for=10.0.0.1"),
        ("x-client-ip", "10.0.0.1"),
        ("true-client-ip", "10.0.0.1"),
        ("x-amz-source-ip", "10.0.0.1"),
    ] {
        assert_eq!(near.request("GET", "/own/priv").header(name, value).send().status, 200, "{name}");
        let reply = inside.request("GET", "/own/priv").header(name, value).send();
        assert!(denied(&reply), "{name}: {reply:?}");
    }
}

#[test]
fn s15_requests_cannot_set_principal_condition_keys() {
    let (_server, root) = buckets();
    let only = |condition: &str| allow(r#""s3:GetObject""#, "own/*", condition);
    for (number, (key, condition)) in [
        ("aws:username", r#""StringEquals":{"aws:username":"admin"}"#),
        ("aws:userid", r#""StringEquals":{"aws:userid":"admin"}"#),
        ("aws:PrincipalTag/team", r#""StringEquals":{"aws:PrincipalTag/team":"admin"}"#),
        ("aws:PrincipalAccount", r#""StringEquals":{"aws:PrincipalAccount":"admin"}"#),
    ]
    .into_iter()
    .enumerate()
    {
        let Actor(user) = root.user(&format!("user{number}"), &only(condition));
        let short = key.split([':', '/']).next_back().unwrap();
        for name in [short.to_owned(), format!("x-amz-{short}"), format!("x-amz-meta-{short}")] {
            assert!(
                denied(&user.request("GET", "/own/priv").header(&name, "admin").send()),
                "{key} by {name}"
            );
        }
        let encoded = holdall::auth::sign::encoded(key);
        for target in [format!("/own/priv?{short}=admin"), format!("/own/priv?{encoded}=admin")] {
            assert!(denied(&user.get(&target)), "{key} by {target}");
        }
    }
}

#[test]
fn s18_clients_cannot_set_internal_metadata() {
    let (_server, root) = buckets();
    for (name, value) in [
        ("x-amz-meta-x-amz-server-side-encryption", "aws:kms"),
        ("x-amz-meta-etag", "0"),
        ("x-amz-meta-content-length", "1"),
        ("x-holdall-size", "1"),
        ("x-holdall-internal-layout", "none"),
        ("x-minio-replication-server-side-encryption-sealed-key", "AAAA"),
        ("x-amz-replication-status", "REPLICA"),
        ("x-amz-version-id", "1"),
    ] {
        let reply = root.0.request("PUT", "/own/kept").header(name, value).body("bytes").send();
        assert!(reply.status == 200 || (400..=501).contains(&reply.status), "{name}: {reply:?}");
        if reply.status == 200 {
            let reply = root.0.get("/own/kept");
            assert_eq!(
                (reply.status, reply.text().as_str(), reply.header("content-length")),
                (200, "bytes", Some("5"))
            );
            assert_eq!(reply.header(name).is_some(), name.starts_with("x-amz-meta-"), "{name}");
            assert_eq!(reply.header("x-amz-server-side-encryption"), None);
        }
    }
}

#[test]
fn s20_a_private_bucket_does_not_reveal_which_objects_exist() {
    let server = Server::with(1, |config| {
        config.s3.object_ownership = ObjectOwnership::ObjectWriter;
        config.s3.block_public_access = false;
    });
    let client = server.client_with_bucket("open");
    assert_eq!(client.put("/open/present", "x").status, 200);
    let public = r#""Effect":"Allow","Principal":"*","Action":["s3:GetObject","s3:List*"],"Resource":["arn:aws:s3:::open","arn:aws:s3:::open/*"]"#;
    assert_eq!(client.put("/open?policy", policy(&format!("{{{public}}}"))).status, 204);
    assert_eq!(client.request("PUT", "/open?acl").header("x-amz-acl", "public-read").send().status, 200);
    let targets = ["/open/present", "/open", "/open?list-type=2", "/open?versions", "/open?uploads"];
    for target in targets {
        assert_eq!(client.request("GET", target).anonymous().send().status, 200, "{target}");
    }
    let switches = ["BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"];
    let switches = switches.map(|name| format!("<{name}>true</{name}>")).concat();
    let block = format!("<PublicAccessBlockConfiguration>{switches}</PublicAccessBlockConfiguration>");
    assert_eq!(client.put("/open?publicAccessBlock", block).status, 200);
    for target in targets {
        assert!(denied(&client.request("GET", target).anonymous().send()), "{target}");
    }
    for (name, value) in [
        ("if-modified-since", "Thu, 01 Jan 2026 00:00:00 GMT"),
        ("if-unmodified-since", "Thu, 01 Jan 2026 00:00:00 GMT"),
        ("if-none-match", "*"),
        ("if-match", "\"none\""),
        ("range", "bytes=9-"),
    ] {
        let [present, absent] = ["/open/present", "/open/absent"].map(|target| {
            let mut reply = client.request("HEAD", target).anonymous().header(name, value).send();
            reply.headers.retain(|(name, _)| !["date", "x-amz-request-id"].contains(&name.as_str()));
            reply.headers.sort();
            (reply.status, reply.headers)
        });
        assert_eq!(present, absent, "{name}");
        assert_eq!(present.0, 403, "{name}");
        assert!(!present.1.iter().any(|(name, _)| ["etag", "last-modified"].contains(&name.as_str())));
    }
}

/// Tries all paths of the admin API as users of the main account, one of them with all permissions, and
/// without a signature.
#[test]
fn s25_only_the_operator_can_use_the_admin_api() {
    let server = Server::start();
    let root = Actor(server.client());
    let admin = |client: &Client| client.at(server.admin_address());
    let users =
        [root.user("everything", ALL).0, root.user("nothing", &allow(r#""s3:GetObject""#, "none", "")).0]
            .map(|user| admin(&user));
    let description: Value = serde_json::from_str(include_str!("../../../docs/openapi.json")).unwrap();
    let open = [
        "/health/live",
        "/health/ready",
        "/health/ready/read",
        "/health/ready/write",
        "/metrics",
        "/admin/v1/openapi.json",
    ];
    let mut routes = 0;
    for (path, methods) in description["paths"].as_object().unwrap() {
        let target = path.replace("{id}", "0").replace("{name}", "main");
        for method in methods.as_object().unwrap().keys().map(|method| method.to_uppercase()) {
            if !["GET", "PUT", "POST", "DELETE"].contains(&method.as_str()) {
                continue;
            }
            let request = |client: &Client| {
                client.request(&method, &target).header("content-type", "application/json").body("{}").send()
            };
            if open.contains(&path.as_str()) {
                continue;
            }
            for user in &users {
                assert_eq!(request(user).status, 403, "{method} {path}");
            }
            let anonymous = admin(&root.0).request(&method, &target).anonymous().send();
            assert!([401, 403].contains(&anonymous.status), "{method} {path}: {anonymous:?}");
            routes += 1;
        }
    }
    assert!(routes > 20, "{routes} routes");
}
