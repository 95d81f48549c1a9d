//! What programs for MinIO need beyond S3: events of all buckets, the trace, usage, metrics, and reasons for what is refused.

use std::pin::Pin;

use actix_web::body::BoxBody;
use actix_web::body::MessageBody as _;
use actix_web::test::TestRequest;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::Hmac;
use hmac::KeyInit as _;
use hmac::Mac as _;
use serde_json::Value;
use serde_json::json;
use sha2::Sha512;

use super::ACCESS_KEY;
use super::HOST;
use super::Head;
use super::Response;
use super::Server;
use super::credentials;
use super::minio_rights;
use super::secret;
use crate::auth::Secret;
use crate::auth::sign;
use crate::auth::sign::Credentials;
use crate::auth::sign::SignedPayload;
use crate::meta::Transaction;
use crate::meta::keys::bucket_index;
use crate::sys::clock::Clock as _;
use crate::sys::clock::SystemClock;

const MC: (&str, &str) = ("user-agent", "MinIO (linux; amd64) minio-go/v7.0.90 mc/DEVELOPMENT");
const ALL_EVENTS: &str = "/?ping=1&events=s3%3ABucketCreated%3A%2A&events=s3%3ABucketRemoved%3A%2A\
    &events=s3%3AObjectCreated%3A%2A&events=s3%3AObjectRemoved%3A%2A";
const VERSIONING: &str = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";

/// A reply without an end, with a JSON document on each line.
struct Followed {
    status: u16,
    body: Pin<Box<BoxBody>>,
    text: String,
}

impl Followed {
    /// Returns the next document; `None` if the reply has ended.
    async fn next(&mut self) -> Option<Value> {
        while !self.text.contains('\n') {
            let bytes = std::future::poll_fn(|cx| self.body.as_mut().poll_next(cx)).await?.ok()?;
            self.text.push_str(std::str::from_utf8(&bytes).unwrap());
        }
        let line: String = self.text.drain(..=self.text.find('\n').unwrap()).collect();
        Some(serde_json::from_str(&line).unwrap())
    }

    /// Returns name, bucket and key of the next event.
    async fn event(&mut self) -> String {
        let record = &self.next().await.unwrap()["Records"][0];
        let texts = [&record["eventName"], &record["s3"]["bucket"]["name"], &record["s3"]["object"]["key"]];
        texts.map(|text| text.as_str().unwrap_or_default()).join(" ").trim().to_owned()
    }
}

impl Server {
    async fn follow(&self, caller: &Credentials, uri: &str) -> Followed {
        let head = Head::new("GET", uri, &[]);
        let signed = sign::sign_head(caller, &head.head(), SignedPayload::of(b""), SystemClock.now());
        let request = TestRequest::with_uri(uri).append_header(("host", HOST));
        let (request, payload) =
            signed.headers.into_iter().fold(request, TestRequest::append_header).to_http_parts();
        let response = self.pipeline.serve(request, payload).await;
        Followed {
            status: response.status().as_u16(),
            body: Box::pin(response.into_body()),
            text: String::new(),
        }
    }

    /// Creates a user as `mc admin` does, with a policy of these statements.
    async fn signer_with(&self, name: &str, statements: Value) -> Credentials {
        let policy = json!({ "Version": "2012-10-17", "Statement": statements }).to_string();
        let path = format!("/minio/admin/v3/add-canned-policy?name={name}");
        let added = self.send("PUT", &path, &[], policy.as_bytes()).await;
        assert_eq!(added.status, 200, "{}", added.text());
        let (call, user) =
            (format!("add-user?accessKey={name}"), json!({ "secretKey": "a-secret-key", "policy": name }));
        assert_eq!(self.minio_encrypted(&credentials(), "PUT", &call, &user).await.status, 200);
        Credentials {
            access_key: name.to_owned(),
            secret: Secret::new("a-secret-key".to_owned()),
            ..credentials()
        }
    }

    async fn disable_user(&self, name: &str) {
        let path = format!("/minio/admin/v3/set-user-status?accessKey={name}&status=disabled");
        assert_eq!(self.send("PUT", &path, &[], b"").await.status, 200);
    }

    async fn scrape(&self, page: &str, token: &str) -> Response {
        let headers = [("host", HOST), ("authorization", &format!("Bearer {token}"))];
        self.raw("GET", &format!("/minio/{page}"), &headers, b"").await
    }
}

fn token(access_key: &str, secret: &Secret, issuer: &str, expires: u64) -> String {
    let parts = [json!({ "alg": "HS512" }), json!({ "sub": access_key, "iss": issuer, "exp": expires })];
    let signed = parts.map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    let hmac = Hmac::<Sha512>::new_from_slice(secret.expose().as_bytes()).unwrap().chain_update(&signed);
    format!("{signed}.{}", URL_SAFE_NO_PAD.encode(hmac.finalize().into_bytes()))
}

#[actix_rt::test]
async fn a_listener_of_all_buckets_hears_the_first_object_of_a_new_bucket() {
    let server = Server::with_bucket().await;
    let mut events = server.follow(&credentials(), ALL_EVENTS).await;
    // The reply is not read meanwhile, so the listener cannot have found the bucket by itself.
    for path in ["/new", "/new/first", "/bkt/old"] {
        assert_eq!(server.send("PUT", path, &[], b"").await.status, 200);
    }
    for expected in
        ["s3:BucketCreated:* new", "s3:ObjectCreated:Put new first", "s3:ObjectCreated:Put bkt old"]
    {
        assert_eq!(events.event().await, expected);
    }
    for path in ["/new/first", "/new"] {
        assert_eq!(server.send("DELETE", path, &[], b"").await.status, 204);
    }
    for expected in ["s3:ObjectRemoved:Delete new first", "s3:BucketRemoved:* new"] {
        assert_eq!(events.event().await, expected);
    }
}

#[actix_rt::test]
async fn a_listener_of_all_buckets_hears_only_what_its_policies_allow() {
    let server = Server::with_bucket().await;
    assert_eq!(server.raw("GET", ALL_EVENTS, &[("host", HOST)], b"").await.status, 403);
    let one_by_one = json!([{ "Effect": "Allow", "Action": ["s3:ListenBucketNotification"], "Resource": ["arn:aws:s3:::*"] }]);
    assert_eq!(server.follow(&server.signer_with("bob", one_by_one).await, ALL_EVENTS).await.status, 403);
    let statements = json!([
        { "Effect": "Allow", "Action": ["s3:*"], "Resource": ["arn:aws:s3:::*"] },
        { "Effect": "Deny", "Action": ["s3:ListenBucketNotification"], "Resource": ["arn:aws:s3:::private"] },
    ]);
    let mut events = server.follow(&server.signer_with("ann", statements).await, ALL_EVENTS).await;
    for path in ["/private", "/private/k", "/bkt/k"] {
        assert_eq!(server.send("PUT", path, &[], b"").await.status, 200);
    }
    assert_eq!(events.event().await, "s3:ObjectCreated:Put bkt k");
    server.disable_user("ann").await;
    server.send("PUT", "/bkt/later", &[], b"").await;
    assert_eq!(events.next().await, None);
}

#[actix_rt::test]
async fn the_trace_has_requests_without_their_secrets() {
    let server = Server::with_bucket().await;
    assert!(!server.pipeline.gateway.live_trace.is_followed());
    let mut all = server.follow(&credentials(), "/minio/admin/v3/trace?s3=true&threshold=0s").await;
    let mut errors = server.follow(&credentials(), "/minio/admin/v3/trace?s3=true&err=true").await;
    server.call("iam", "Action=ListUsers").await;
    server.send("PUT", "/bkt/red%20flower", &[("cookie", "biscuit")], b"content").await;
    server.presigned("GET", "/bkt/missing", &[], b"").await;
    let put = all.next().await.unwrap();
    assert_eq!((&put["funcname"], &put["path"]), (&json!("s3.PutObject"), &json!("/bkt/red flower")));
    assert_eq!(
        (&put["http"]["response"]["statuscode"], &put["http"]["stats"]["inputbytes"]),
        (&json!(200), &json!(7))
    );
    let headers = &put["http"]["request"]["headers"];
    assert_eq!(headers["Authorization"][0], format!("Credential={ACCESS_KEY}/, Signature=*REDACTED*"));
    assert_eq!(headers["Cookie"][0], "*REDACTED*");
    assert!(put["http"]["response"]["headers"]["Etag"].is_array(), "{put}");
    let missing = errors.next().await.unwrap();
    assert_eq!(missing, all.next().await.unwrap());
    assert!(
        missing["http"]["request"]["rawquery"].as_str().unwrap().contains("X-Amz-Signature=*REDACTED*"),
        "{missing}"
    );
    drop((all, errors));
    assert!(!server.pipeline.gateway.live_trace.is_followed());
}

#[actix_rt::test]
async fn the_trace_needs_its_permission_for_as_long_as_it_lasts() {
    let (server, uri) = (Server::with_bucket().await, "/minio/admin/v3/trace?s3=true");
    let everything = json!([{ "Effect": "Allow", "Action": ["s3:*"], "Resource": ["arn:aws:s3:::*"] }]);
    assert_eq!(server.follow(&server.signer_with("bob", everything).await, uri).await.status, 403);
    let ann =
        server.signer_with("ann", json!([{ "Effect": "Allow", "Action": ["admin:ServerTrace"] }])).await;
    let mut trace = server.follow(&ann, uri).await;
    server.send("HEAD", "/bkt", &[], b"").await;
    assert_eq!(trace.next().await.unwrap()["funcname"], "s3.HeadBucket");
    server.disable_user("ann").await;
    server.send("HEAD", "/bkt", &[], b"").await;
    assert_eq!(trace.next().await, None);
}

#[actix_rt::test]
async fn usage_tells_keys_from_versions() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/versions", &[], b"").await;
    server.send("PUT", "/versions?versioning", &[], VERSIONING.as_bytes()).await;
    for path in ["/bkt/a", "/bkt/a", "/bkt/b", "/versions/a", "/versions/a", "/versions/b"] {
        assert_eq!(server.send("PUT", path, &[], b"12345").await.status, 200);
    }
    let usage = server.send("GET", "/minio/admin/v3/datausageinfo", &[], b"").await;
    let expected = json!({
        "bkt": { "size": 10, "objectsCount": 2, "versionsCount": 0 },
        "versions": { "size": 15, "objectsCount": 2, "versionsCount": 3 },
    });
    assert_eq!(serde_json::from_slice::<Value>(&usage.body).unwrap()["bucketsUsageInfo"], expected);
}

#[actix_rt::test]
async fn usage_has_the_buckets_of_all_pages() {
    let server = Server::with_bucket().await;
    for number in 0..crate::ops::quota::BUCKETS_MAX {
        assert_eq!(server.send("PUT", &format!("/more-{number}"), &[], b"").await.status, 200);
    }
    for path in ["/bkt/a", "/more-999/a"] {
        assert_eq!(server.send("PUT", path, &[], b"12345").await.status, 200);
    }
    let body = server.follow(&credentials(), "/minio/admin/v3/datausageinfo").await.body;
    let usage: Value = serde_json::from_slice(&actix_web::body::to_bytes(body).await.unwrap()).unwrap();
    assert_eq!(usage["bucketsUsageInfo"].as_object().unwrap().len(), 1001);
    assert_eq!([&usage["bucketsCount"], &usage["objectsCount"], &usage["objectsTotalSize"]], [1001, 2, 10]);
}

#[actix_rt::test]
async fn a_client_that_asks_for_no_page_gets_all_buckets() {
    let server = Server::with_bucket().await;
    server.fixture.more_buckets("bkt", 11_100).await;
    server.user_with("ann", json!([minio_rights::allow("s3:ListBucket", "more-*")])).await;
    for (caller, uri, count) in [
        (credentials(), "/", 11_101),
        (minio_rights::user("ann"), "/", 11_100),
        (credentials(), "/?prefix=more", 10_000),
    ] {
        let body = actix_web::body::to_bytes(server.follow(&caller, uri).await.body).await.unwrap();
        let text = std::str::from_utf8(&body).unwrap();
        assert_eq!(text.matches("<Bucket>").count(), count);
        assert_eq!(
            text.ends_with("more-11099</BucketArn></Bucket></Buckets></ListAllMyBucketsResult>"),
            uri == "/"
        );
    }
}

#[actix_rt::test]
async fn metrics_need_a_valid_token_and_a_permission() {
    let (server, later) = (Server::with_bucket().await, SystemClock.now().as_secs() + 3600);
    server.send("PUT", "/bkt/k", &[], b"12345").await;
    let root = token(ACCESS_KEY, &secret(), "prometheus", later);
    for (page, line) in [
        ("v2/metrics/cluster", r#"minio_s3_requests_total{api="putobject",server="localhost:9000"} 1"#),
        ("v2/metrics/cluster", r#"minio_s3_traffic_received_bytes{server="localhost:9000"} 5"#),
        ("v2/metrics/node", "holdall_received_bytes_total 5"),
        ("v2/metrics/bucket", r#"minio_bucket_usage_total_bytes{bucket="bkt",server="localhost:9000"} 5"#),
        (
            "metrics/v3/cluster/health",
            r#"minio_cluster_health_drives_online_count{server="localhost:9000"} 1"#,
        ),
    ] {
        let page = server.scrape(page, &root).await;
        assert!(page.text().lines().any(|other| other == line), "{line}: {}", page.text());
    }
    assert_eq!(server.scrape("metrics/v3/scanner", &root).await.status, 501);
    let ann = server.signer_with("ann", json!([{ "Effect": "Allow", "Action": ["admin:Prometheus"] }])).await;
    let bob = server.signer_with("bob", json!([{ "Effect": "Allow", "Action": ["admin:ServerInfo"] }])).await;
    let valid = token("ann", &ann.secret, "prometheus", later);
    assert_eq!(server.scrape("v2/metrics/cluster", &valid).await.status, 200);
    server.disable_user("ann").await;
    for refused in [
        valid,
        token("bob", &bob.secret, "prometheus", later),
        token(ACCESS_KEY, &bob.secret, "prometheus", later),
        token(ACCESS_KEY, &secret(), "another", later),
        token(ACCESS_KEY, &secret(), "prometheus", later - 7200),
        root[..=root.rfind('.').unwrap()].to_owned(),
    ] {
        assert_eq!(server.scrape("v2/metrics/cluster", &refused).await.status, 403, "{refused}");
    }
}

#[actix_rt::test]
async fn metrics_omit_only_the_counts_that_cannot_be_read() {
    let server = Server::with_bucket().await;
    let mut damage = Transaction::new();
    damage.put_empty(bucket_index::daily_totals());
    assert!(server.fixture.store.identities().commit(damage).await.unwrap());
    let root = token(ACCESS_KEY, &secret(), "prometheus", SystemClock.now().as_secs() + 3600);
    let page = server.scrape("v2/metrics/cluster", &root).await;
    assert_eq!(page.status, 200);
    for (part, is_present) in [
        ("minio_cluster_health_status{", true),
        ("holdall_received_bytes_total ", true),
        ("counts are omitted", true),
        ("minio_cluster_bucket_total", false),
    ] {
        assert_eq!(page.text().contains(part), is_present, "{part}: {}", page.text());
    }
    assert_eq!(server.scrape("v2/metrics/bucket", &root).await.status, 500);
}

#[actix_rt::test]
async fn extensions_that_are_missing_are_refused_and_change_nothing() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/k", &[], b"old").await;
    let excluding = |element: &str| VERSIONING.replace("</Status>", &format!("</Status>{element}"));
    for (method, uri, header, body) in [
        ("PUT", "/bkt/k", ("x-amz-meta-snowball-auto-extract", "true"), String::new()),
        ("PUT", "/bkt/k", ("x-minio-source-mtime", "2020-01-01T00:00:00Z"), String::new()),
        ("PUT", "/bkt/k", ("x-minio-source-etag", "0"), String::new()),
        ("PUT", "/bkt/k?versionId=7c9e6679-7425-40de-944b-e07fc1f90ae7", MC, String::new()),
        ("DELETE", "/bkt/k", ("x-minio-force-delete", "true"), String::new()),
        ("DELETE", "/bkt/k", ("x-minio-source-deletemarker", "true"), String::new()),
        ("HEAD", "/bkt/a.zip/file", ("x-minio-extract", "true"), String::new()),
        ("GET", "/bkt?list-type=2&prefix=a.zip%2F", ("x-minio-extract", "true"), String::new()),
        ("GET", "/bkt/k?lambdaArn=function", MC, String::new()),
        ("PUT", "/bkt?versioning", MC, excluding("<ExcludeFolders>true</ExcludeFolders>")),
        ("PUT", "/bkt?versioning", MC, excluding("<ExcludedPrefixes><Prefix>a</Prefix></ExcludedPrefixes>")),
    ] {
        let refused = server.send(method, uri, &[header], body.as_bytes()).await;
        assert_eq!(refused.status, 501, "{method} {uri} {header:?}");
        assert!(refused.header("x-minio-error-desc").unwrap().starts_with("Holdall "));
    }
    let forced = server.send("DELETE", "/bkt", &[("x-minio-force-delete", "true")], b"").await;
    assert!(forced.status == 409 && forced.text().contains("mc rb --force"), "{}", forced.text());
    assert_eq!(server.send("GET", "/bkt/k", &[("x-minio-extract", "true")], b"").await.body, b"old");
    assert!(!server.send("GET", "/bkt?versioning", &[], b"").await.text().contains("Enabled"));
}

#[actix_rt::test]
async fn an_existing_bucket_is_not_reported_as_a_new_one() {
    let server = Server::with_bucket().await;
    let status = async |headers: &[(&str, &str)]| server.send("PUT", "/bkt", headers, b"").await.status;
    assert_eq!(status(&[]).await, 200, "as on AWS");
    assert_eq!(status(&[MC]).await, 409);
    assert_eq!(status(&[MC, ("x-minio-force-create", "true")]).await, 200);
    assert_eq!(status(&[("x-amz-bucket-object-lock-enabled", "true")]).await, 409);
}

#[actix_rt::test]
async fn mc_finds_its_notification_rule_and_cannot_add_it_twice() {
    let server = Server::with_bucket().await;
    let rule = "<QueueConfiguration><Queue>arn:minio:sqs::one:webhook</Queue><Event>s3:ObjectCreated:*</Event>\
        <Filter><S3Key><FilterRule><Name>prefix</Name><Value>a</Value></FilterRule></S3Key></Filter></QueueConfiguration>";
    for (rules, status) in [(1, 200), (2, 400)] {
        let document =
            format!("<NotificationConfiguration>{}</NotificationConfiguration>", rule.repeat(rules));
        assert_eq!(server.send("PUT", "/bkt?notification", &[MC], document.as_bytes()).await.status, status);
    }
    assert!(server.send("GET", "/bkt?notification", &[MC], b"").await.text().contains("<Name>prefix<"));
    assert!(server.send("GET", "/bkt?notification", &[], b"").await.text().contains("<Name>Prefix<"));
}
