//! Conditions on ACLs apply to the grants of a request, whatever their notation.

use serde_json::json;

use super::Server;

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
