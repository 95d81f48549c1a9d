//! Conditions on ACLs apply to the grants of a request, whatever their notation.

use serde_json::json;

use super::Server;
use super::accounts::EMAIL;
use super::accounts::TENANT;
use super::accounts::Tenant;
use super::logging;
use super::multipart;
use super::tags::user_with_policy;
use crate::auth::sign::SignedPayload;

const EVERYONE: &str = "uri=http://acs.amazonaws.com/groups/global/AllUsers";
const OWNER: &str = "id=000000000000";

async fn server_with_acls() -> Server {
    let server = Server::with_bucket().await;
    server.send("DELETE", "/bkt?ownershipControls", &[], b"").await;
    server.send("PUT", "/bkt/k", &[], b"x").await;
    server
}

/// Returns the document of an ACL with full control for the owner and one more grant.
fn document(grantee: &str, permission: &str) -> String {
    let grants = [(OWNER, "FULL_CONTROL"), (grantee, permission)].map(|(grantee, permission)| {
        let (kind, name) = grantee.split_once('=').unwrap();
        format!(
            "<Grant><Grantee><{0}>{name}</{0}></Grantee><Permission>{permission}</Permission></Grant>",
            kind.to_uppercase()
        )
    });
    format!(
        "<AccessControlPolicy><AccessControlList>{}</AccessControlList></AccessControlPolicy>",
        grants.concat()
    )
}

#[actix_rt::test]
async fn a_deny_of_a_grantee_covers_every_spelling_of_its_header() {
    let server = server_with_acls().await;
    let (all, logs) = (
        "http://acs.amazonaws.com/groups/global/AllUsers",
        "uri=http://acs.amazonaws.com/groups/s3/LogDelivery",
    );
    let spellings = [format!("uri={all}"), format!("uri=\"{all}\""), format!("{logs}, URI = {all}")];
    let put = async |grantees: &str| {
        server.send("PUT", "/bkt/k", &[("x-amz-grant-read", grantees)], b"x").await.status
    };
    for (operator, named) in [
        ("StringEquals", spellings[0].as_str()),
        ("StringEquals", spellings[1].as_str()),
        ("StringNotEquals", logs),
    ] {
        server.deny("s3:PutObject", "bkt/*", json!({ operator: { "s3:x-amz-grant-read": named } })).await;
        for grantees in &spellings {
            assert_eq!(put(grantees).await, 403, "{operator} {named}: {grantees}");
        }
        assert_eq!([put(logs).await, put(&logs.replace("uri=", "URI = ")).await], [200; 2]);
    }
}

#[actix_rt::test]
async fn a_wildcard_permits_no_further_grantee() {
    let server = server_with_acls().await;
    let (twice, mixed) = (format!("{OWNER},{OWNER}"), format!("{OWNER}, {EVERYONE}"));
    for (permitted, grantees, status) in [
        ("id=*", OWNER, 200),
        ("id=*", twice.as_str(), 200),
        ("id=*", mixed.as_str(), 403),
        ("${aws:PrincipalTag/none, 'id'}=*", mixed.as_str(), 403),
        ("*", mixed.as_str(), 200),
        ("*id=000000000000*", mixed.as_str(), 403),
        ("*id=*", mixed.as_str(), 403),
        (mixed.as_str(), mixed.as_str(), 200),
        (mixed.as_str(), EVERYONE, 403),
    ] {
        server
            .deny("s3:PutObject", "bkt/*", json!({ "StringNotLike": { "s3:x-amz-grant-read": permitted } }))
            .await;
        let reply = server.send("PUT", "/bkt/k", &[("x-amz-grant-read", grantees)], b"x").await;
        assert_eq!(reply.status, status, "{permitted}: {grantees}");
    }
}

#[actix_rt::test]
async fn a_deny_of_public_reads_covers_every_notation() {
    let server = server_with_acls().await;
    let headers = [
        ("x-amz-acl", "public-read"),
        ("x-amz-acl", "public-read-write"),
        ("x-amz-grant-read", EVERYONE),
        ("x-amz-grant-full-control", EVERYONE),
    ];
    for condition in [
        json!({ "StringEquals": { "s3:x-amz-acl": "public-read" } }),
        json!({ "StringEquals": { "s3:x-amz-grant-read": EVERYONE.replace("uri=", "URI = ") } }),
        json!({ "StringLike": { "s3:x-amz-grant-read": "*AllUsers*" } }),
    ] {
        for (action, resource) in [("s3:PutObjectAcl", "bkt/k"), ("s3:PutBucketAcl", "bkt")] {
            server.deny(action, resource, condition.clone()).await;
            let uri = format!("/{resource}?acl");
            for header in headers {
                assert_eq!(
                    server.send("PUT", &uri, &[header], b"").await.status,
                    403,
                    "{condition} {header:?}"
                );
            }
            for (grantee, status) in [(EVERYONE, 403), (OWNER, 200)] {
                let reply = server.send("PUT", &uri, &[], document(grantee, "READ").as_bytes()).await;
                assert_eq!(reply.status, status, "{condition} {uri} {grantee}");
            }
        }
    }
}

#[actix_rt::test]
async fn a_deny_of_all_grant_headers_allows_a_canned_acl() {
    let server = server_with_acls().await;
    for (operator, value) in [("StringLike", "*"), ("Null", "false")] {
        server.deny("s3:PutObject", "bkt/*", json!({ operator: { "s3:x-amz-grant-read": value } })).await;
        for (uri, header, status) in [
            ("/bkt/k", ("x-amz-grant-read", OWNER), 403),
            ("/bkt/k", ("x-amz-acl", "public-read"), 200),
            ("/bkt/new?renameObject", ("x-amz-rename-source", "k"), 200),
        ] {
            assert_eq!(server.send("PUT", uri, &[header], b"").await.status, status, "{operator} {header:?}");
        }
    }
}

#[actix_rt::test]
async fn a_document_is_authorized_with_its_grants_to_others() {
    let server = server_with_acls().await;
    let any_reader = json!({ "Null": { "s3:x-amz-grant-read": "false" } });
    let public_writes = json!({ "StringEquals": { "s3:x-amz-acl": "public-read-write" } });
    for (condition, grantee, permission, status) in [
        (&any_reader, EVERYONE, "READ", 403),
        (&any_reader, OWNER, "READ", 200),
        (&public_writes, EVERYONE, "WRITE", 403),
        (&public_writes, EVERYONE, "WRITE_ACP", 403),
        (&public_writes, EVERYONE, "READ", 200),
    ] {
        server.deny("s3:PutBucketAcl", "bkt", condition.clone()).await;
        let reply = server.send("PUT", "/bkt?acl", &[], document(grantee, permission).as_bytes()).await;
        assert_eq!(reply.status, status, "{condition} {grantee} {permission}");
    }
}

const TENANT_NUMBER: &str = "id=000000000007";

fn names_of_tenant() -> [String; 3] {
    [format!("id={TENANT}"), TENANT_NUMBER.to_owned(), format!("emailAddress={}", EMAIL.to_uppercase())]
}

#[actix_rt::test]
async fn a_deny_of_an_account_covers_all_its_names_and_wider_permissions() {
    let server = server_with_acls().await;
    let tenant = Tenant::new(&server).await;
    for forbidden in names_of_tenant().into_iter().chain(["id=*", "*@Example.com"].map(String::from)) {
        let condition = json!({ "StringLike": { "s3:x-amz-grant-read": forbidden } });
        server.deny("s3:PutObjectAcl", "bkt/*", condition).await;
        for name in names_of_tenant() {
            for (permission, status) in
                [("read", 403), ("full-control", 403), ("write-acp", 403), ("read-acp", 200)]
            {
                let header = format!("x-amz-grant-{permission}");
                for uri in ["/bkt/k?acl", "/bkt/new"] {
                    let reply = server.send("PUT", uri, &[(&header, &name)], b"").await;
                    assert_eq!(reply.status, status, "{forbidden}: {uri} {header} {name}");
                }
            }
        }
        let body = document(TENANT_NUMBER, "FULL_CONTROL");
        assert_eq!(server.send("PUT", "/bkt/k?acl", &[], body.as_bytes()).await.status, 403, "{forbidden}");
        let owners = format!("{OWNER},{TENANT_NUMBER}");
        for (uri, status) in [("/bkt/own", 200), ("/bkt/k?acl", 403)] {
            let reply = tenant.send("PUT", uri, &[("x-amz-grant-full-control", &owners)], b"").await;
            assert_eq!(reply.status, status, "{forbidden}: {uri}");
        }
    }
}

#[actix_rt::test]
async fn a_deny_of_an_account_covers_renames_and_open_uploads() {
    let server = server_with_acls().await;
    Tenant::new(&server).await;
    let grant = [("x-amz-grant-read", TENANT_NUMBER)];
    assert_eq!(server.send("PUT", "/bkt/k?acl", &grant, b"").await.status, 200);
    let id = multipart::create(&server, &grant).await;
    let part = server.send("PUT", &format!("/bkt/k?partNumber=1&uploadId={id}"), &[], b"x").await;
    for (address, status) in [(EMAIL, 403), ("other@example.com", 200)] {
        let condition =
            json!({ "StringEquals": { "s3:x-amz-grant-read": format!("emailAddress={address}") } });
        server.deny("s3:PutObject", "bkt/*", condition).await;
        let renamed = server.send("PUT", "/bkt/new?renameObject", &[("x-amz-rename-source", "k")], b"").await;
        let completed = multipart::complete(&server, &id, &[(1, part.header("etag").unwrap())]).await;
        assert_eq!([renamed.status, completed.status], [status; 2], "{address}");
    }
}

#[actix_rt::test]
async fn lists_and_notations_are_compared_by_their_meaning() {
    let server = server_with_acls().await;
    Tenant::new(&server).await;
    let [canonical, number, address] = names_of_tenant();
    let (pair, reversed) = (format!("{OWNER},{canonical}"), format!("{address}, {OWNER}"));
    for (operator, value, grantees, status) in [
        ("StringEquals", pair.as_str(), &reversed, 403),
        ("StringEquals", pair.as_str(), &canonical, 200),
        ("StringLike", "id=*,id=*", &canonical, 200),
        ("StringLike", "emailAddress=*", &address, 403),
        ("StringLike", "emailAddress=*", &canonical, 200),
        ("StringNotEquals", number.as_str(), &canonical, 200),
        ("StringNotEquals", OWNER, &canonical, 403),
        ("StringNotLike", "id=*", &reversed, 200),
        ("StringNotLike", "*id=000000000000*", &reversed, 200),
        ("StringNotLike", "*id=000000000000*", &canonical, 403),
        ("StringEquals", "id=1", &vec!["id=1"; 1001].join(","), 400),
    ] {
        server.deny("s3:PutObjectAcl", "bkt/*", json!({ operator: { "s3:x-amz-grant-read": value } })).await;
        let reply = server.send("PUT", "/bkt/k?acl", &[("x-amz-grant-read", grantees)], b"").await;
        assert_eq!(reply.status, status, "{operator} {value}: {grantees}");
    }
}

#[actix_rt::test]
async fn only_the_owner_of_a_new_object_may_keep_full_control() {
    let server = server_with_acls().await;
    let tenant = Tenant::new(&server).await;
    let id = multipart::create(&server, &[("x-amz-grant-full-control", TENANT_NUMBER)]).await;
    server.deny("s3:PutObject", "bkt/*", json!({ "StringLike": { "s3:x-amz-grant-read": "id=*" } })).await;
    assert_eq!(tenant.send("POST", &format!("/bkt/k?uploadId={id}"), &[], b"").await.status, 403);

    server
        .deny("s3:PutObjectAcl", "bkt/*", json!({ "StringLike": { "s3:x-amz-grant-full-control": "id=*" } }))
        .await;
    let set = server.send("PUT", "/bkt/k?acl", &[], document(TENANT_NUMBER, "READ").as_bytes()).await;
    let renamed = server.send("PUT", "/bkt/new?renameObject", &[("x-amz-rename-source", "k")], b"").await;
    assert_eq!([set.status, renamed.status], [200; 2]);
}

#[actix_rt::test]
async fn conditions_for_the_caller_cover_the_grants_of_access_logs() {
    let reader = |operator: &str, grantee| json!({ operator: { "s3:x-amz-grant-read": grantee } });
    let mut encrypted = reader("StringEqualsIfExists", OWNER);
    encrypted["StringEquals"] = json!({ "s3:x-amz-server-side-encryption": "AES256" });
    for (effect, action, resource, condition, is_of_bucket) in [
        ("Deny", "s3:PutObjectAcl", "bkt/log/????-*", reader("StringEquals", TENANT_NUMBER), false),
        ("Deny", "s3:PutObject", "bkt/*", reader("StringEquals", TENANT_NUMBER), true),
        ("Deny", "s3:PutBucketLogging", "bkt", reader("StringEquals", TENANT_NUMBER), false),
        ("Allow", "s3:PutObject", "bkt/*", encrypted, false),
    ] {
        let server = server_with_acls().await;
        Tenant::new(&server).await;
        let mut statement = json!({ "Effect": effect, "Action": action, "Resource": format!("arn:aws:s3:::{resource}"),
            "Condition": condition });
        let mut statements = vec![
            json!({ "Effect": "Allow", "Action": "s3:PutBucketLogging", "Resource": "*" }),
            json!({ "Effect": "Deny", "Action": "s3:PutObject", "Resource": "*",
                "Condition": { "Null": { "s3:x-amz-server-side-encryption": "true" } } }),
        ];
        statements.extend((!is_of_bucket).then(|| statement.clone()));
        let policy = |statements| json!({ "Version": "2012-10-17", "Statement": statements }).to_string();
        let user = user_with_policy(&server, &policy(statements)).await;
        if is_of_bucket {
            statement["Principal"] = json!({ "AWS": "arn:aws:iam::000000000000:user/u" });
            assert_eq!(
                server.send("PUT", "/bkt?policy", &[], policy(vec![statement]).as_bytes()).await.status,
                204
            );
        }
        for (permission, status) in [("READ", 403), ("WRITE", 200)] {
            let grant = format!("<Grantee><ID>{TENANT}</ID></Grantee><Permission>{permission}</Permission>");
            let body =
                logging::status("bkt", &format!("<TargetGrants><Grant>{grant}</Grant></TargetGrants>"));
            let signer = (&user, SignedPayload::of(body.as_bytes()));
            let reply = server.send_by(signer, "PUT", "/bkt?logging", &[], body.as_bytes()).await;
            assert_eq!(reply.status, status, "{effect} {action} {permission}");
        }
    }
}
