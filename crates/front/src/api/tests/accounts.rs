//! Access of another account to the buckets of the main account.

use super::Response;
use super::Server;
use crate::auth::Secret;
use crate::auth::sign::Credentials;
use crate::auth::sign::SignedPayload;
use crate::base::AccountId;
use crate::base::MAIN_CANONICAL_ID;
use crate::base::Timestamp;
use crate::crypto::MasterKey;
use crate::store::Transaction;
use crate::store::identity_keys;
use crate::store::records;
use crate::sys::entropy::seeded;

pub(super) const TENANT: &str = "7777777777777777777777777777777777777777777777777777777777777777";
pub(super) const EMAIL: &str = "tenant@example.com";

/// Root user of another account.
pub(super) struct Tenant<'a> {
    server: &'a Server,
    credentials: Credentials,
}

impl<'a> Tenant<'a> {
    pub(super) async fn new(server: &'a Server) -> Self {
        let (access_key, secret, account) =
            ("AKIATENANT", "a secret of the tenant", AccountId::new(7).unwrap());
        let sealed = MasterKey::new([7; 32]).seal(secret.as_bytes(), access_key, &seeded());
        let created = Timestamp::default();
        let mut transaction = Transaction::new();
        let row = records::Account {
            id: account,
            name: "tenant".to_owned(),
            email: Some(EMAIL.to_owned()),
            canonical_id: TENANT.to_owned(),
            created,
        };
        transaction.put(identity_keys::account(account), &row);
        for name in [TENANT, EMAIL] {
            transaction.put(identity_keys::account_name(name), &records::AccountName { account });
        }
        let key = records::AccessKey {
            secret: sealed,
            account,
            holder: records::AccessKeyOwner::Root,
            is_active: true,
            created,
            expires: None,
            description: String::new(),
            policies: Vec::new(),
            name: String::new(),
        };
        transaction.put(identity_keys::access_key(access_key), &key);
        assert!(server.fixture.store.identities().commit(transaction).await.unwrap());
        let credentials = Credentials {
            access_key: access_key.to_owned(),
            secret: Secret::new(secret.to_owned()),
            region: "us-east-1".to_owned(),
        };
        Self { server, credentials }
    }

    pub(super) async fn send(
        &self,
        method: &str,
        uri: &str,
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> Response {
        self.server.send_by((&self.credentials, SignedPayload::of(body)), method, uri, headers, body).await
    }

    async fn error(&self, method: &str, uri: &str, headers: &[(&str, &str)]) -> (u16, String) {
        self.send(method, uri, headers, b"").await.error()
    }
}

fn denied() -> (u16, String) {
    (403, "AccessDenied".to_owned())
}

/// Returns a server with the bucket `bkt`, whose policy allows everything to every account.
async fn shared(ownership: &str) -> Server {
    let server = Server::new();
    let owned = server.send("PUT", "/bkt", &[("x-amz-object-ownership", ownership)], b"").await;
    assert_eq!(owned.status, 200, "{}", owned.text());
    server.send("DELETE", "/bkt?publicAccessBlock", &[], b"").await;
    let everything =
        br#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"*"},"Action":"*",
        "Resource":["arn:aws:s3:::bkt","arn:aws:s3:::bkt/*"]}]}"#;
    assert_eq!(server.send("PUT", "/bkt?policy", &[], everything).await.status, 204);
    server
}

fn owner(response: &Response) -> String {
    response.xml().child("Owner").unwrap().text_of("ID").unwrap().to_owned()
}

#[actix_rt::test]
async fn ownership_decides_who_owns_objects_of_other_accounts() {
    let (ours, theirs) = (MAIN_CANONICAL_ID, TENANT);
    for (ownership, plain, handed_over) in [
        ("BucketOwnerEnforced", ours, ours),
        ("BucketOwnerPreferred", theirs, ours),
        ("ObjectWriter", theirs, theirs),
    ] {
        let server = shared(ownership).await;
        let tenant = Tenant::new(&server).await;
        server.send("PUT", "/bkt/source", &[], b"x").await;
        let copy = ("x-amz-copy-source", "/bkt/source");
        let hand_over = ("x-amz-acl", "bucket-owner-full-control");
        for (headers, expected) in [
            (vec![], plain),
            (vec![hand_over], handed_over),
            (vec![copy], plain),
            (vec![copy, hand_over], handed_over),
        ] {
            let put = tenant.send("PUT", "/bkt/k", &headers, b"").await;
            assert_eq!(put.status, 200, "{ownership} {headers:?}: {}", put.text());
            assert_eq!(
                owner(&tenant.send("GET", "/bkt/k?acl", &[], b"").await),
                expected,
                "{ownership} {headers:?}"
            );
            let listed = server.send("GET", "/bkt?prefix=k", &[], b"").await.xml();
            let listed_owner =
                listed.child("Contents").unwrap().child("Owner").unwrap().text_of("ID").map(str::to_owned);
            assert_eq!(listed_owner.as_deref(), Some(expected));
        }
        for (headers, expected) in [(vec![], plain), (vec![hand_over], handed_over)] {
            let id = tenant.send("POST", "/bkt/k?uploads", &headers, b"").await.element("UploadId");
            let parts = tenant.send("GET", &format!("/bkt/k?uploadId={id}"), &[], b"").await;
            assert_eq!(owner(&parts), expected, "{ownership} {headers:?}");
            assert_eq!(parts.xml().child("Initiator").unwrap().text_of("ID"), Some(theirs));
        }
        let private = tenant.send("PUT", "/bkt/k", &[("x-amz-acl", "private")], b"").await;
        let list = tenant.send("PUT", "/bkt/k?acl", &[("x-amz-acl", "private")], b"").await;
        let expected = if ownership == "BucketOwnerEnforced" { 400 } else { 200 };
        assert_eq!((private.status, list.status), (expected, expected), "{ownership}");
    }
}

#[actix_rt::test]
async fn a_bucket_policy_does_not_allow_access_to_objects_of_other_accounts() {
    let server = shared("ObjectWriter").await;
    let tenant = Tenant::new(&server).await;
    assert_eq!(tenant.send("PUT", "/bkt/theirs", &[], b"x").await.status, 200);
    for uri in ["/bkt/theirs", "/bkt/theirs?acl"] {
        assert_eq!(server.send("GET", uri, &[], b"").await.error(), denied(), "{uri}");
        assert_eq!(tenant.send("GET", uri, &[], b"").await.status, 200, "{uri}");
    }
    assert_eq!(
        server.send("GET", "/bkt/theirs?tagging", &[], b"").await.status,
        200,
        "tags are the bucket's"
    );
    let email = format!("emailAddress={EMAIL}");
    let grants = [("x-amz-grant-full-control", email.as_str()), ("x-amz-grant-read", "id=000000000000")];
    assert_eq!(tenant.send("PUT", "/bkt/theirs?acl", &grants, b"").await.status, 200);
    assert_eq!(server.send("GET", "/bkt/theirs", &[], b"").await.body, b"x");
    assert_eq!(server.send("GET", "/bkt/theirs?acl", &[], b"").await.error(), denied());
    // A Deny statement applies to all objects, and the bucket owner can delete objects of other accounts.
    let deny =
        br#"{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:GetObject",
        "Resource":"arn:aws:s3:::bkt/*"}]}"#;
    assert_eq!(server.send("PUT", "/bkt?policy", &[], deny).await.status, 204);
    assert_eq!(tenant.error("GET", "/bkt/theirs", &[]).await, denied());
    assert_eq!(server.send("DELETE", "/bkt/theirs", &[], b"").await.status, 204);
}

#[actix_rt::test]
async fn a_bucket_policy_cannot_hand_itself_to_other_accounts() {
    let server = shared("BucketOwnerEnforced").await;
    let tenant = Tenant::new(&server).await;
    let policy = server.send("GET", "/bkt?policy", &[], b"").await.body;
    let not_allowed = (405, "MethodNotAllowed".to_owned());
    for method in ["GET", "PUT", "DELETE"] {
        let body = if method == "PUT" { policy.as_slice() } else { b"" };
        assert_eq!(tenant.send(method, "/bkt?policy", &[], body).await.error(), not_allowed, "{method}");
        let length = body.len().to_string();
        let headers = [("host", super::HOST), ("content-length", length.as_str())];
        assert_eq!(server.raw(method, "/bkt?policy", &headers, body).await.error(), not_allowed, "{method}");
    }
    assert_eq!(tenant.send("GET", "/bkt?policyStatus", &[], b"").await.status, 200);
    assert_eq!(server.send("GET", "/bkt?policy", &[], b"").await.body, policy);
    assert_eq!(server.send("DELETE", "/bkt?policy", &[], b"").await.status, 204);
}

#[actix_rt::test]
async fn an_acl_gives_access_to_another_account() {
    let server = Server::new();
    server.send("PUT", "/bkt", &[("x-amz-object-ownership", "ObjectWriter")], b"").await;
    let tenant = Tenant::new(&server).await;
    server.send("PUT", "/bkt/k", &[], b"x").await;
    let id = format!("id={TENANT}");
    for (header, allowed) in [
        ("x-amz-grant-read", ["GET /bkt", "HEAD /bkt", "GET /bkt?uploads"].as_slice()),
        ("x-amz-grant-write", &["PUT /bkt/new", "POST /bkt/new?uploads"]),
        ("x-amz-grant-read-acp", &["GET /bkt?acl"]),
        ("x-amz-grant-write-acp", &[]),
    ] {
        assert_eq!(server.send("PUT", "/bkt?acl", &[(header, &id)], b"").await.status, 200);
        for request in [
            "GET /bkt",
            "HEAD /bkt",
            "GET /bkt?uploads",
            "PUT /bkt/new",
            "POST /bkt/new?uploads",
            "GET /bkt?acl",
            "GET /bkt?policy",
            "GET /bkt/k",
            "DELETE /bkt/k",
            "DELETE /bkt",
        ] {
            let (method, uri) = request.split_once(' ').unwrap();
            let status = tenant.send(method, uri, &[], b"").await.status;
            assert_eq!(status, if allowed.contains(&request) { 200 } else { 403 }, "{header}: {request}");
        }
    }
    assert_eq!(tenant.send("PUT", "/bkt?acl", &[("x-amz-acl", "private")], b"").await.status, 200);
    assert_eq!(tenant.error("PUT", "/bkt?acl", &[("x-amz-acl", "private")]).await, denied());
}

/// An account that can write objects can list and abort its own uploads, but not those of others.
#[actix_rt::test]
async fn uploads_are_managed_by_their_initiator() {
    let server = Server::with_bucket().await;
    let write = format!(
        r#"{{"Version":"2012-10-17","Statement":[{{"Effect":"Allow","Principal":{{"AWS":"{}"}},"Action":"s3:PutObject",
        "Resource":"arn:aws:s3:::bkt/*"}}]}}"#,
        AccountId::new(7).unwrap()
    );
    let tenant = Tenant::new(&server).await;
    assert_eq!(server.send("PUT", "/bkt?policy", &[], write.as_bytes()).await.status, 204);
    let ours = server.send("POST", "/bkt/k?uploads", &[], b"").await.element("UploadId");
    let theirs = tenant.send("POST", "/bkt/k?uploads", &[], b"").await.element("UploadId");
    for (id, listed, aborted) in [(ours, 403, 403), (theirs, 200, 204)] {
        let uri = format!("/bkt/k?uploadId={id}");
        assert_eq!(tenant.send("GET", &uri, &[], b"").await.status, listed);
        assert_eq!(tenant.send("DELETE", &uri, &[], b"").await.status, aborted);
    }
}

#[actix_rt::test]
async fn the_initiator_of_an_upload_can_repeat_its_abort() {
    let server = Server::with_bucket().await;
    let policy = br#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"000000000007"},"Action":"s3:PutObject",
        "Resource":"arn:aws:s3:::bkt/*","Condition":{"StringEquals":{"s3:x-amz-storage-class":"STANDARD_IA"}}}]}"#;
    let tenant = Tenant::new(&server).await;
    assert_eq!(server.send("PUT", "/bkt?policy", &[], policy).await.status, 204);
    let created = tenant.send("POST", "/bkt/k?uploads", &[("x-amz-storage-class", "STANDARD_IA")], b"").await;
    let upload = format!("/bkt/k?uploadId={}", created.element("UploadId"));
    for _ in 0..2 {
        assert_eq!(tenant.send("DELETE", &upload, &[], b"").await.status, 204);
    }
    assert_eq!(tenant.send("PUT", &format!("{upload}&partNumber=1"), &[], b"x").await.status, 404);
}

/// Policy conditions apply to the tags of the existing object and to the tags that a request sets.
#[actix_rt::test]
async fn policy_conditions_apply_to_tags() {
    let server = Server::with_bucket().await;
    let policy = br#"{"Version":"2012-10-17","Statement":[
        {"Effect":"Allow","Principal":{"AWS":"000000000007"},"Action":["s3:GetObject","s3:PutObjectTagging"],
         "Resource":"arn:aws:s3:::bkt/*","Condition":{"StringEquals":{"s3:ExistingObjectTag/level":"open"}}},
        {"Effect":"Deny","Principal":{"AWS":"000000000007"},"Action":"s3:PutObjectTagging",
         "Resource":"arn:aws:s3:::bkt/*","Condition":{"StringEquals":{"s3:RequestObjectTag/level":"secret"}}}]}"#;
    let tenant = Tenant::new(&server).await;
    let put = server.send("PUT", "/bkt?policy", &[], policy).await;
    assert_eq!(put.status, 204, "{}", put.text());
    server.send("PUT", "/bkt/open", &[("x-amz-tagging", "level=open")], b"x").await;
    server.send("PUT", "/bkt/closed", &[("x-amz-tagging", "level=closed")], b"x").await;
    let open = tenant.send("GET", "/bkt/open", &[], b"").await;
    assert_eq!((open.status, open.header("x-amz-tagging-count")), (200, None), "it may not read tags");
    assert_eq!(tenant.error("GET", "/bkt/closed", &[]).await, denied());
    let tags = |level: &str| {
        format!("<Tagging><TagSet><Tag><Key>level</Key><Value>{level}</Value></Tag></TagSet></Tagging>")
    };
    for (uri, level, status) in [
        ("/bkt/closed?tagging", "open", 403),
        ("/bkt/open?tagging", "secret", 403),
        ("/bkt/open?tagging", "closed", 200),
        ("/bkt/open?tagging", "open", 403),
    ] {
        assert_eq!(
            tenant.send("PUT", uri, &[], tags(level).as_bytes()).await.status,
            status,
            "{uri} {level}"
        );
    }
}

#[actix_rt::test]
async fn requesters_must_accept_charges_of_requester_pays_buckets() {
    let server = shared("BucketOwnerEnforced").await;
    let tenant = Tenant::new(&server).await;
    let payer = b"<RequestPaymentConfiguration><Payer>Requester</Payer></RequestPaymentConfiguration>";
    assert_eq!(server.send("PUT", "/bkt?requestPayment", &[], payer).await.status, 200);
    let accepts_charges = ("x-amz-request-payer", "requester");
    assert_eq!(tenant.error("GET", "/bkt", &[]).await, denied());
    assert_eq!(server.raw("GET", "/bkt", &[accepts_charges], b"").await.error(), denied());
    let paid = tenant.send("GET", "/bkt", &[accepts_charges], b"").await;
    assert_eq!((paid.status, paid.header("x-amz-request-charged")), (200, Some("requester")));
    let own = server.send("GET", "/bkt", &[], b"").await;
    assert_eq!((own.status, own.header("x-amz-request-charged")), (200, None));
}
