//! Every step of the gateway, at every entrance. A new [`Entrance`] does not compile without its lines in
//! [`expected`] and [`Visitor::enter`], and the tests then try it.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use actix_web::test::TestRequest;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use opentelemetry::trace::TracerProvider as _;
use opentelemetry_sdk::trace::InMemorySpanExporter;
use opentelemetry_sdk::trace::SdkTracerProvider;
use parking_lot::Mutex;
use serde_json::Value;
use serde_json::json;
use tracing::Dispatch;
use tracing::dispatcher::DefaultGuard;

use super::HOST;
use super::Response;
use super::Server;
use super::forms::post_as;
use super::logging;
use super::sharing::CURL;
use super::sharing::Caller;
use super::sharing::caller;
use super::sharing::field;
use super::sharing::root;
use super::thumbnails::picture;
use super::website::PAGES;
use super::website::website;
use crate::api::webdav::WebDav;
use crate::auth::sign::SignedPayload;
use crate::auth::sign::encoded;
use crate::config;
use crate::config::Allowance;
use crate::gateway::Entrance;
use crate::iam::audit;
use crate::store::fixture::Fixture;
use crate::store::fixture::Servers;
use crate::sys::timer;

/// A limit that the bytes of one request exceed for longer than a test takes.
const ONE_BYTE: Allowance = Allowance { requests: None, bytes: Some(1) };

/// Credentials that an entrance takes.
#[derive(Clone, Copy, PartialEq)]
enum Takes {
    /// An access key, whose last use then names this service.
    Key(&'static str),
    Token,
    Nothing,
}

/// Returns the credentials of an entrance, its operation in logs and metrics, and its operation in the access log of the
/// bucket, if it reads or writes one.
fn expected(entrance: Entrance) -> (Takes, &'static str, Option<&'static str>) {
    match entrance {
        Entrance::S3 => (Takes::Key("s3"), "GetObject", Some("REST.GET.OBJECT")),
        Entrance::Form => (Takes::Key("s3"), "PostObject", Some("REST.POST.OBJECT")),
        Entrance::Preflight => (Takes::Nothing, "Preflight", Some("REST.OPTIONS.PREFLIGHT")),
        Entrance::Iam | Entrance::MinioAdmin => (Takes::Key("iam"), "Iam", None),
        Entrance::Sts => (Takes::Key("sts"), "Iam", None),
        Entrance::Console => (Takes::Key("console"), "Console", None),
        Entrance::Zip => (Takes::Key("s3"), "GetObject", Some("ZIP.GET.OBJECT")),
        Entrance::Thumbnail => (Takes::Key("s3"), "GetObject", Some("THUMBNAIL.GET.OBJECT")),
        Entrance::ShareLink => (Takes::Token, "GetObject", Some("REST.GET.OBJECT")),
        Entrance::WebDav => (Takes::Key("s3"), "GetObject", Some("WEBDAV.GET.OBJECT")),
        Entrance::Website => (Takes::Nothing, "GetObject", Some("WEBSITE.GET.OBJECT")),
    }
}

/// A server with a website, a user and a share link, and the log of this thread.
struct Visitor {
    server: Server,
    user: Caller,
    token: String,
    log: CapturedLog,
    _is_logging: (DefaultGuard, Dispatch),
}

#[derive(Clone, Default)]
struct CapturedLog(Arc<Mutex<Vec<u8>>>);

impl io::Write for CapturedLog {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Visitor {
    /// Shares `key`, a file or a folder. The limits begin after the preparation.
    async fn of(key: &str, limit: impl FnOnce(&mut config::Rate)) -> Self {
        let server = website(PAGES).await;
        let cors = "<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod>\
            </CORSRule></CORSConfiguration>";
        let logging = logging::status("logs", "");
        let page = "x".repeat(5000);
        for (uri, body) in
            [("/logs", ""), ("/bkt?cors", cors), ("/bkt?logging", &logging), ("/bkt/docs/a", &page)]
        {
            assert_eq!(server.send("PUT", uri, &[], body.as_bytes()).await.status, 200, "{uri}");
        }
        assert_eq!(server.send("PUT", "/bkt/picture", &[], &picture(0)).await.status, 200);
        let user = server.user("ann", "s3:* iam:GetUser admin:*").await;
        let link = server.share(&root(), json!({ "bucket": "bkt", "key": key, "access": "read" })).await;
        let mut rate = config::Rate::default();
        limit(&mut rate);
        server.pipeline.gateway.limiter.configure(&rate, &[]);
        server.log_lines();
        let log = CapturedLog::default();
        let writer = log.clone();
        let json = tracing_subscriber::fmt().json().flatten_event(true).with_writer(move || writer.clone());
        // With a single subscriber, other threads would cache for all that a line is not logged.
        let second = Dispatch::new(tracing::subscriber::NoSubscriber::new());
        let _is_logging = (tracing::subscriber::set_default(json.finish()), second);
        Self { server, user, token: link["token"].as_str().unwrap().to_owned(), log, _is_logging }
    }

    async fn with(limit: impl FnOnce(&mut config::Rate)) -> Self {
        Self::of("docs/a", limit).await
    }

    /// Sends a request through an entrance, with the right credentials or with wrong ones.
    async fn enter(&self, entrance: Entrance, is_right: bool) -> Response {
        let server = &self.server;
        let wrong = caller(&self.user.0.access_key, "a guessed secret", None);
        let user = if is_right { &self.user } else { &wrong };
        let signer = (&user.0, SignedPayload::of(b""));
        match entrance {
            Entrance::S3 => server.send_by(signer, "GET", "/bkt/docs/a", &[], b"").await,
            Entrance::Form => {
                post_as(server, &user.0, r#"{"key":"up"}"#, &[("key", "up")], &"x".repeat(5000)).await
            }
            Entrance::Preflight => {
                let headers =
                    [("host", HOST), ("origin", "http://a"), ("access-control-request-method", "GET")];
                server.raw("OPTIONS", "/bkt/docs/a", &headers, b"").await
            }
            Entrance::Iam => server.call_as("iam", &user.0, None, "Action=GetUser&Version=2010-05-08").await,
            Entrance::Sts => server.call_as("sts", &user.0, None, "Action=GetCallerIdentity").await,
            Entrance::MinioAdmin => {
                server.send_by(signer, "GET", "/minio/admin/v3/list-canned-policies", &[], b"").await
            }
            Entrance::Console => server.on_console(Some(user), "POST", "/-/api/session", &[], b"").await,
            Entrance::Zip => {
                let uri = "/-/zip/a.zip?bucket=bkt&items=%5B%22docs%2F%22%5D";
                server.on_console(Some(user), "GET", uri, &[], b"").await
            }
            Entrance::Thumbnail => server.thumbnail(user, ("bkt", "picture"), &[]).await,
            Entrance::ShareLink => {
                let token = if is_right { &self.token } else { "a-guessed-token" };
                server.on_console(None, "GET", &format!("/-/s/{token}"), &[CURL], b"").await
            }
            Entrance::Website => server.get_page("/docs/a").await,
            Entrance::WebDav => {
                let basic = BASE64.encode(format!("{}:{}", user.0.access_key, user.0.secret.expose()));
                let request = TestRequest::with_uri("/dav/bkt/docs/a");
                let (head, body) =
                    request.append_header(("authorization", format!("Basic {basic}"))).to_http_parts();
                let pipeline = Arc::clone(&server.pipeline);
                let webdav = WebDav {
                    pipeline,
                    addresses: Default::default(),
                    fingerprint: String::new(),
                    cors_origins: vec!["https://*.apps.test".to_owned()],
                };
                Response::of("GET", webdav.serve(head, body).await).await
            }
        }
    }

    /// Returns the records of the log with this target.
    fn records(&self, target: &str) -> Vec<Value> {
        let text = String::from_utf8(self.log.0.lock().clone()).unwrap();
        assert!(!text.contains(&self.token) && !text.contains("guessed"), "a secret is in the log: {text}");
        let records = text.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        records.filter(|record| record["target"] == target).collect()
    }

    /// Returns the sum of the metrics whose line begins like this.
    fn metric(&self, beginning: &str) -> u64 {
        let text = self.server.metrics.render();
        let lines = text.lines().filter(|line| line.starts_with(beginning));
        lines.map(|line| line.rsplit(' ').next().unwrap().parse::<u64>().unwrap()).sum()
    }

    /// Asserts that the second request through an entrance exceeds a limit of bytes.
    async fn assert_limited(&self, entrance: Entrance, setting: &str) {
        assert!(self.enter(entrance, true).await.status < 300, "{entrance:?}");
        let limited = self.enter(entrance, true).await;
        assert_eq!(limited.status, 503, "{entrance:?}, {setting}: {}", limited.text());
        assert!(limited.header("retry-after").unwrap().parse::<u64>().unwrap() > 1, "{entrance:?}");
        assert_eq!(self.metric(&format!("holdall_limited_total{{limit=\"{setting}\"}}")), 1, "{entrance:?}");
        let rules: Vec<Value> =
            self.records(audit::REFUSALS).iter().map(|record| record["rule"].clone()).collect();
        assert_eq!(rules, [setting], "{entrance:?}");
    }

    /// Returns the service of the last use of the user's key. The server writes it in the background.
    async fn last_use(&self) -> String {
        let form =
            format!("Action=GetAccessKeyLastUsed&AccessKeyId={}&Version=2010-05-08", self.user.0.access_key);
        for _ in 0..1000 {
            let reply = self.server.call("iam", &form).await;
            if reply.text().contains("<LastUsedDate>") {
                return field(&reply, "ServiceName").to_owned();
            }
            timer::sleep(Duration::from_millis(10)).await;
        }
        "never used".to_owned()
    }
}

#[actix_rt::test]
async fn every_entrance_logs_traces_and_counts_a_request_and_the_use_of_its_key() {
    for &entrance in Entrance::ALL {
        let (takes, operation, in_access_log) = expected(entrance);
        let mut visitor = Visitor::with(|_| ()).await;
        let spans = InMemorySpanExporter::default();
        let traces = SdkTracerProvider::builder().with_simple_exporter(spans.clone()).build();
        Arc::get_mut(&mut visitor.server.pipeline).unwrap().gateway.tracer = Some(traces.tracer("tests"));
        let counter = format!("holdall_requests_total{{operation=\"{operation}\"");
        let before = visitor.metric(&counter);
        let reply = visitor.enter(entrance, true).await;
        assert!(reply.status < 300, "{entrance:?}: {}", reply.text());

        assert_eq!(visitor.metric(&counter), before + 1, "{entrance:?}");
        let logged = visitor.records("holdall::access");
        assert_eq!((logged.len(), &logged[0]["operation"]), (1, &json!(operation)), "{entrance:?}");
        let spans: Vec<_> = spans.get_finished_spans().unwrap().into_iter().map(|span| span.name).collect();
        assert!(spans.contains(&operation.into()) && spans.contains(&"authenticate".into()), "{spans:?}");
        let lines = visitor.server.log_lines();
        assert_eq!(lines.len(), usize::from(in_access_log.is_some()), "{entrance:?}: {lines:?}");
        for line in lines {
            assert!(line.contains(in_access_log.unwrap()) && !line.contains(&visitor.token), "{line}");
            assert!(line.contains(logged[0]["request_id"].as_str().unwrap()), "{line}");
            assert_eq!(line.contains(":user/ann "), matches!(takes, Takes::Key(_)), "{line}");
        }
        if let Takes::Key(service) = takes {
            assert_eq!(visitor.last_use().await, service, "{entrance:?}");
        }
    }
}

#[actix_rt::test]
async fn every_entrance_counts_audits_and_limits_wrong_credentials() {
    for &entrance in Entrance::ALL.iter().filter(|entrance| expected(**entrance).0 != Takes::Nothing) {
        let visitor = Visitor::with(|rate| {
            (rate.failed_sign_ins, rate.failed_sign_ins_window) = (Some(3), Duration::from_secs(3600));
            // Failures must not use up these limits.
            (rate.per_key, rate.all) = (ONE_BYTE, ONE_BYTE);
        });
        let visitor = visitor.await;
        for attempt in 0..5 {
            let status = visitor.enter(entrance, false).await.status;
            // Clients of WebDAV ask for a password only after a 401.
            let refusals: &[u16] = if entrance == Entrance::WebDav { &[401] } else { &[403, 404] };
            assert!(
                if attempt < 3 { refusals.contains(&status) } else { status == 503 },
                "{entrance:?}: {status}"
            );
        }
        assert_eq!(visitor.metric("holdall_failed_sign_ins_total"), 5, "{entrance:?}");
        let refusals = visitor.records(audit::REFUSALS);
        assert_eq!(refusals.len(), 5, "{entrance:?}");
        assert_eq!(
            (&refusals[2]["rule"], &refusals[3]["rule"]),
            (&Value::Null, &json!("rate.failed_sign_ins"))
        );
        let (takes, _, in_access_log) = expected(entrance);
        if takes != Takes::Token {
            assert_eq!(refusals[0]["access_key"], visitor.user.0.access_key, "{entrance:?}");
            // A path of WebDAV names a bucket only for a known sender.
            let in_access_log = in_access_log.filter(|_| entrance != Entrance::WebDav);
            assert_eq!(visitor.server.log_lines().len(), in_access_log.map_or(0, |_| 5), "{entrance:?}");
        }
        assert!(visitor.enter(entrance, true).await.status < 300, "{entrance:?}: others share the address");
    }
}

#[actix_rt::test]
async fn every_entrance_limits_addresses() {
    for &entrance in Entrance::ALL {
        let visitor = Visitor::with(|rate| rate.per_address = ONE_BYTE).await;
        assert_eq!(visitor.enter(Entrance::S3, true).await.status, 200);
        for is_right in [true, false] {
            let limited = visitor.enter(entrance, is_right).await;
            assert_eq!(limited.status, 503, "{entrance:?}");
            assert!(limited.header("retry-after").unwrap().parse::<u64>().unwrap() > 1, "{entrance:?}");
        }
        let refusals = visitor.records(audit::REFUSALS);
        assert_eq!(refusals.len(), 2, "{entrance:?}");
        assert!(refusals.iter().all(|record| record["rule"] == "rate.bytes_per_address"), "{refusals:?}");
        assert_eq!(visitor.metric("holdall_failed_sign_ins_total"), 0, "no signature was verified");
    }
}

#[actix_rt::test]
async fn every_entrance_limits_keys_and_all_requests_together() {
    // A preflight request has no sender and no content.
    for &entrance in Entrance::ALL.iter().filter(|entrance| **entrance != Entrance::Preflight) {
        Visitor::with(|rate| rate.all = ONE_BYTE).await.assert_limited(entrance, "rate.bytes").await;
        if expected(entrance).0 != Takes::Nothing {
            let visitor = Visitor::with(|rate| rate.per_key = ONE_BYTE).await;
            visitor.assert_limited(entrance, "rate.bytes_per_key").await;
        }
    }
}

#[actix_rt::test]
async fn a_shared_folder_is_logged_and_limited_like_a_file() {
    let visitor = Visitor::of("docs/", |rate| rate.per_key = ONE_BYTE).await;
    visitor.assert_limited(Entrance::ShareLink, "rate.bytes_per_key").await;
    let lines = visitor.server.log_lines();
    assert_eq!(lines.len(), 2, "{lines:?}");
    assert!(lines[0].contains(" REST.GET.OBJECT docs/ \"GET /-/s/… HTTP/1.1\" 200 "), "{}", lines[0]);
}

#[actix_rt::test]
async fn wrong_passwords_and_tokens_in_a_body_are_counted_and_audited_once() {
    let visitor = Visitor::with(|_| ()).await;
    let server = &visitor.server;
    let locked = json!({ "bucket": "bkt", "key": "docs/a", "access": "read", "password": "right" });
    let locked = &server.share(&root(), locked).await["token"];
    let calls = [
        ("sign-in", json!({ "user": "ann", "password": "guessed" })),
        ("sign-in", json!({ "user": "not a name", "password": "guessed" })),
        ("invitation", json!({ "code": "guessed" })),
        ("register", json!({ "code": "guessed", "name": "bob", "password": "a guessed password" })),
        ("share-links-open", json!({ "token": "guessed" })),
        ("share-links-open", json!({ "token": locked, "password": "guessed" })),
        ("share-links-download", json!({ "token": locked, "password": "guessed" })),
    ];
    let counts =
        || (visitor.metric("holdall_failed_sign_ins_total"), visitor.records(audit::REFUSALS).len() as u64);
    for (number, (name, body)) in (1..).zip(&calls) {
        assert!(matches!(server.api(None, "POST", name, body).await.0, 403 | 404), "{name}");
        assert_eq!(counts(), (number, number), "{name} {body}");
    }
    let form = "Action=AssumeRoleWithWebIdentity&RoleSessionName=ab&WebIdentityToken=guessed\
        &RoleArn=arn:aws:iam::000000000000:role/r";
    let headers = [("host", HOST), ("content-length", &form.len().to_string())];
    assert_eq!(server.raw("POST", "/", &headers, form.as_bytes()).await.status, 400);
    assert_eq!(counts(), (8, 8));
    // These requests have no wrong secret.
    assert_eq!(server.api(None, "GET", "settings", &Value::Null).await.0, 200);
    assert_eq!(server.api(None, "POST", "share-links-open", &json!({ "token": locked })).await.0, 200);
    assert_eq!(counts(), (8, 8));
}

#[actix_rt::test]
async fn attempts_after_too_many_wrong_passwords_are_counted_and_audited() {
    let visitor = Visitor::with(|_| ()).await;
    let locked = json!({ "bucket": "bkt", "key": "docs/a", "access": "read", "password": "right" });
    let locked = &visitor.server.share(&root(), locked).await["token"];
    let calls = [("sign-in", "user", &json!("ann")), ("share-links-open", "token", locked)];
    for (number, (name, field, value)) in (1..).zip(calls) {
        let (uri, body) =
            (format!("/-/api/{name}"), json!({ field: value, "password": "guessed" }).to_string());
        let mut reply = visitor.server.on_console(None, "POST", &uri, &[], body.as_bytes()).await;
        for _ in 0..100 {
            if reply.status == 403 {
                reply = visitor.server.on_console(None, "POST", &uri, &[], body.as_bytes()).await;
            }
        }
        assert_eq!((reply.status, reply.header("retry-after").is_some()), (503, true), "{name}");
        assert_eq!(visitor.metric("holdall_limited_total{limit=\"attempts\"}"), number, "{name}");
        let record = visitor.records(audit::REFUSALS).pop().unwrap();
        assert_eq!((&record["operation"], &record["rule"]), (&json!(name), &json!("attempts")));
    }
}

#[actix_rt::test]
async fn logs_have_no_secrets_of_urls() {
    let visitor = Visitor::with(|_| ()).await;
    let (server, token) = (&visitor.server, &visitor.token);
    let presigned =
        "http://a/bkt/page?X-Amz-Signature=guessed&X-Amz-Security-Token=guessed&Signature=guessed&kept=1";
    let viewer = format!("http://a/view?url={}", encoded(presigned));
    for referer in [presigned, &viewer, &format!("http://a/-/s/{token}"), &format!("http://a/#/s/{token}")] {
        server.raw("GET", "/bkt/docs/a", &[("host", HOST), ("referer", referer)], b"").await;
    }
    let lines = server.log_lines().concat();
    assert!(lines.contains("&kept=1") && !lines.contains("guessed") && !lines.contains(token), "{lines}");
    for start in ["//", "/behind/a/proxy/"] {
        server.on_console(None, "GET", &format!("{start}-/s/{token}"), &[CURL], b"").await;
    }
    assert_eq!(visitor.records("holdall::access").len(), 6);
}

#[actix_rt::test]
async fn anonymous_requests_that_are_denied_do_not_use_up_the_overall_limit() {
    let visitor = Visitor::with(|_| ()).await;
    let server = &visitor.server;
    assert_eq!(server.send("DELETE", "/bkt?policy", &[], b"").await.status, 204);
    server.pipeline.gateway.limiter.configure(&config::Rate { all: ONE_BYTE, ..Default::default() }, &[]);
    let zip = "/-/zip/a.zip?bucket=bkt&items=%5B%22docs%2F%22%5D";
    assert_eq!(server.raw("GET", "/bkt/docs/a", &[("host", HOST)], b"").await.status, 403);
    assert_eq!(server.get_page("/docs/a").await.status, 403);
    assert_eq!(server.on_console(None, "GET", zip, &[], b"").await.status, 403);
    assert_eq!(server.api(None, "POST", "sign-in", &json!({ "user": "ann", "password": "x" })).await.0, 403);
    assert_eq!(visitor.enter(Entrance::S3, true).await.status, 200);
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn requests_over_the_limit_of_their_address_cause_no_statement() {
    let servers = Servers::start("entrances");
    let database = &servers.database;
    let server = Server::of(Arc::clone(&servers.first), Fixture::new(1, 1), Default::default());
    let log = CapturedLog::default();
    let _is_logging = (tracing::dispatcher::set_default(&Dispatch::none()), Dispatch::none());
    let visitor = Visitor { server, user: root(), token: "token".to_owned(), log, _is_logging };
    // Each connection shows the start of its last statement.
    let last_statements = || {
        database.sql(
            "SELECT pid, query_start FROM pg_stat_activity WHERE datname = current_database() \
             AND backend_type = 'client backend' AND query NOT LIKE '%pg_stat_activity%' ORDER BY pid",
        )
    };
    let limiter = &visitor.server.pipeline.gateway.limiter;
    // The store renews its mark in the background, which can fall into one round. Each round begins with a new limit, so a
    // statement of a refused request would be in all.
    let is_quiet = |_| {
        limiter.configure(&config::Rate { per_address: ONE_BYTE, ..Default::default() }, &[]);
        let at_start = last_statements();
        assert_eq!(database.run(visitor.enter(Entrance::Website, true)).status, 404);
        assert_ne!(last_statements(), at_start, "a request within the limit asks the database");
        let before = last_statements();
        for &entrance in Entrance::ALL.iter().cycle().take(200) {
            assert_eq!(database.run(visitor.enter(entrance, true)).status, 503, "{entrance:?}");
        }
        last_statements() == before
    };
    assert!((0..10).any(is_quiet), "every round of refused requests has caused a statement");
}

#[actix_rt::test]
async fn policies_see_the_region_at_every_entrance() {
    let visitor = Visitor::with(|_| ()).await;
    let uses_objects = |entrance: &&Entrance| expected(**entrance).1.ends_with("Object");
    for (operator, is_allowed) in [("StringNotEquals", true), ("StringEquals", false)] {
        let policy = json!({ "Version": "2012-10-17", "Statement": [
            { "Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::bkt/*" },
            { "Effect": "Deny", "Principal": "*", "Action": "s3:*", "Resource": ["arn:aws:s3:::bkt", "arn:aws:s3:::bkt/*"],
              "Condition": { operator: { "aws:RequestedRegion": "us-east-1" } } },
        ] });
        assert_eq!(
            visitor.server.send("PUT", "/bkt?policy", &[], policy.to_string().as_bytes()).await.status,
            204
        );
        for &entrance in Entrance::ALL.iter().filter(uses_objects) {
            let status = visitor.enter(entrance, true).await.status;
            assert_eq!(status < 300, is_allowed, "{entrance:?}, {operator}: {status}");
        }
    }
}
