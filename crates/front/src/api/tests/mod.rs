#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
//! Tests of the complete pipeline with a real store, but without a socket.

mod access;
mod accounts;
mod acl_conditions;
mod activity;
mod actors;
mod addresses;
mod buckets;
mod budgets;
mod caches;
mod checksums;
mod compression;
mod condition_keys;
mod configurations;
mod console;
mod cors;
mod dialects;
mod encryption;
mod entrances;
mod erasure;
mod errors;
mod file_history;
mod file_ids;
mod files;
mod forms;
mod grants;
mod identity;
mod logging;
mod minio;
mod minio_admin;
mod minio_programs;
mod minio_rights;
mod moved_files;
mod multipart;
mod notifications;
mod objects;
mod oldest_versions;
mod people;
mod profiles;
mod quotas;
mod recipient_links;
mod repeats;
mod restored_shares;
mod restrictions;
mod revocation;
mod revocation_model;
mod setup_files;
mod shares;
mod sharing;
mod side_effects;
mod slow_bodies;
mod statements;
mod suspended_grants;
mod tags;
mod temporary_names;
mod thumbnails;
mod unreadable;
mod versioned_quotas;
mod webdav;
mod website;

use std::sync::Arc;
use std::time::Duration;

use actix_web::HttpResponse;
use actix_web::body::MessageBody as _;
use actix_web::test::TestRequest;

use super::s3::pipeline::Pipeline;
use crate::auth::RequestHead;
use crate::auth::Secret;
use crate::auth::Settings;
use crate::auth::Verifier;
use crate::auth::sign;
use crate::auth::sign::Credentials;
use crate::auth::sign::SignedPayload;
use crate::config;
use crate::crypto::MasterKey;
use crate::gateway::rate_limit::RateLimiter;
use crate::ops::RootCredentials;
use crate::ops::Service;
use crate::s3::ownership::ObjectOwnership;
use crate::s3::xml::read::Element;
use crate::s3::xml::read::parse;
use crate::store::Machine;
use crate::store::Store;
use crate::store::fixture::Fixture;
use crate::sys::clock::Clock as _;
use crate::sys::clock::SystemClock;
use crate::sys::entropy::seeded;
use crate::sys::metrics::Metrics;

const ACCESS_KEY: &str = "AKIAEXAMPLE";
const HOST: &str = "localhost:9000";

/// Server with its own directory, and a client that signs requests.
struct Server {
    pipeline: Arc<Pipeline>,
    service: Arc<Service>,
    metrics: Arc<Metrics>,
    fixture: Fixture,
}

/// Response of the server.
struct Response {
    status: u16,
    headers: Vec<(String, String)>,
    body: Vec<u8>,
    closes: bool,
}

impl Server {
    fn new() -> Self {
        Self::encrypting(Default::default())
    }

    /// Creates a server with these encryption settings.
    fn encrypting(encryption: crate::ops::encryption::Settings) -> Self {
        let fixture = Fixture::new(1, 1);
        Self::of(Arc::clone(&fixture.store), fixture, encryption)
    }

    fn of(store: Arc<Store>, fixture: Fixture, encryption: crate::ops::encryption::Settings) -> Self {
        Self::with_secret(store, fixture, encryption, secret())
    }

    fn with_secret(
        store: Arc<Store>,
        fixture: Fixture,
        encryption: crate::ops::encryption::Settings,
        secret_key: Secret,
    ) -> Self {
        let master_key = MasterKey::new([7; 32]);
        let root = RootCredentials { access_key: ACCESS_KEY.to_owned(), secret_key, master_key };
        let settings = crate::ops::Settings {
            region: "us-east-1".to_owned(),
            any_region: true,
            object_ownership: ObjectOwnership::BucketOwnerEnforced,
            block_public_access: true,
            encryption,
            event_targets: vec![config::EventTarget::parse("one", "http://localhost").unwrap()],
        };
        let machine = Machine {
            clock: Arc::new(SystemClock),
            entropy: Arc::new(seeded()),
            metrics: Arc::new(Metrics::new().unwrap()),
        };
        let service = Service::with_settings(store, &machine, root, settings);
        let verifier = Verifier::new(Settings::default());
        let domains = ["S3.example.com".to_owned()];
        let metrics = Arc::new(Metrics::new().unwrap());
        let rate_limiter = RateLimiter::new(&config::Rate::default(), &[], Arc::clone(&metrics));
        let (service, entropy) = (Arc::new(service), Arc::new(seeded()));
        let pipeline = Pipeline::new(
            Arc::clone(&service),
            verifier,
            &domains,
            Arc::clone(&metrics),
            entropy,
            rate_limiter,
        );
        Self { pipeline: Arc::new(pipeline), service, metrics, fixture }
    }

    /// Creates a server with the bucket `bkt`.
    async fn with_bucket() -> Self {
        let server = Self::new();
        assert_eq!(server.send("PUT", "/bkt", &[], b"").await.status, 200);
        server
    }

    /// Sends a request with a signature in its headers.
    async fn send(&self, method: &str, uri: &str, headers: &[(&str, &str)], body: &[u8]) -> Response {
        self.send_as(SignedPayload::of(body), method, uri, headers, body).await
    }

    /// Sends a signed request with the given kind of payload signature.
    async fn send_as(
        &self,
        payload: SignedPayload,
        method: &str,
        uri: &str,
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> Response {
        self.send_by((&credentials(), payload), method, uri, headers, body).await
    }

    /// Sends a signed request with other credentials.
    async fn send_by(
        &self,
        (credentials, payload): (&Credentials, SignedPayload),
        method: &str,
        uri: &str,
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> Response {
        let head = Head::new(method, uri, headers);
        let signed = sign::sign_head(credentials, &head.head(), payload, SystemClock.now());
        let added: Vec<(&str, &str)> =
            signed.headers.iter().map(|(name, value)| (*name, value.as_str())).collect();
        let length = body.len().to_string();
        let all = [headers, &added, &[("host", HOST), ("content-length", length.as_str())]].concat();
        self.raw(method, uri, &all, body).await
    }

    /// Calls IAM or STS as the root user. `form` contains the parameters.
    async fn call(&self, service: &str, form: &str) -> Response {
        self.call_as(service, &credentials(), None, form).await
    }

    /// Calls IAM or STS with other credentials, which can have a session token.
    async fn call_as(
        &self,
        service: &str,
        caller: &Credentials,
        token: Option<&str>,
        form: &str,
    ) -> Response {
        let token: Vec<(&str, &str)> =
            token.map(|token| ("x-amz-security-token", token)).into_iter().collect();
        let head = Head::new("POST", "/", &token);
        let payload = SignedPayload::of(form.as_bytes());
        let signed = sign::sign_for(service, caller, &head.head(), payload, SystemClock.now());
        let added: Vec<(&str, &str)> =
            signed.headers.iter().map(|(name, value)| (*name, value.as_str())).collect();
        let length = form.len().to_string();
        let all = [&token[..], &added, &[("host", HOST), ("content-length", length.as_str())]].concat();
        self.raw("POST", "/", &all, form.as_bytes()).await
    }

    /// Sends a request with a signature in its query.
    async fn presigned(&self, method: &str, uri: &str, headers: &[(&str, &str)], body: &[u8]) -> Response {
        let head = Head::new(method, uri, &[]);
        let query = sign::presign(&credentials(), &head.head(), Duration::from_secs(60), SystemClock.now());
        let uri = format!("{}?{query}", head.path);
        let length = body.len().to_string();
        let all = [headers, &[("host", HOST), ("content-length", length.as_str())]].concat();
        self.raw(method, &uri, &all, body).await
    }

    /// Sends a request without adding headers.
    async fn raw(&self, method: &str, uri: &str, headers: &[(&str, &str)], body: &[u8]) -> Response {
        let mut request = TestRequest::with_uri(uri).method(method.parse().unwrap());
        for header in headers {
            request = request.append_header(*header);
        }
        // actix adds a length if a payload is set, even an empty one.
        let request = if body.is_empty() { request } else { request.set_payload(body.to_vec()) };
        let (request, payload) = request.to_http_parts();
        Response::of(method, self.pipeline.serve(request, payload).await).await
    }
}

impl Response {
    async fn of(method: &str, response: HttpResponse) -> Self {
        let status = response.status().as_u16();
        let closes = !response.head().keep_alive();
        let text = |value: &[u8]| String::from_utf8_lossy(value).into_owned();
        let headers = response.headers().iter();
        let headers =
            headers.map(|(name, value)| (name.as_str().to_owned(), text(value.as_bytes()))).collect();
        let body = response.into_body();
        let size = body.size();
        let body = actix_web::body::to_bytes(body).await.map_err(|_| "cut off").unwrap().to_vec();
        if method != "HEAD" && status != 304 {
            assert_eq!(size, actix_web::body::BodySize::Sized(body.len() as u64));
        }
        Self { status, headers, body, closes }
    }

    fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(other, _)| other == name).map(|(_, value)| value.as_str())
    }

    fn xml(&self) -> Element {
        parse(&self.body).unwrap()
    }

    fn text(&self) -> &str {
        std::str::from_utf8(&self.body).unwrap()
    }

    /// Returns the text of the first element with this name below the root.
    fn element(&self, name: &str) -> String {
        self.xml().text_of(name).unwrap_or_else(|| panic!("no {name} in {}", self.text())).to_owned()
    }

    /// Returns status and code of an error document.
    fn error(&self) -> (u16, String) {
        assert_eq!(self.header("content-type"), Some("application/xml"), "{}", self.text());
        (self.status, self.element("Code"))
    }
}

/// Request head to sign.
struct Head<'a> {
    method: &'a str,
    path: &'a str,
    query: &'a str,
    headers: Vec<(&'a str, &'a [u8])>,
}

impl<'a> Head<'a> {
    fn new(method: &'a str, uri: &'a str, headers: &[(&'a str, &'a str)]) -> Self {
        let (path, query) = uri.split_once('?').unwrap_or((uri, ""));
        let signed =
            headers.iter().filter(|(name, _)| name.starts_with("x-amz-") || *name == "x-holdall-original");
        let mut headers: Vec<(&str, &[u8])> = signed.map(|(name, value)| (*name, value.as_bytes())).collect();
        headers.push(("host", HOST.as_bytes()));
        Self { method, path, query, headers }
    }

    fn head(&self) -> RequestHead<'_> {
        RequestHead { method: self.method, path: self.path, query: self.query, headers: &self.headers }
    }
}

fn secret() -> Secret {
    Secret::new("an example of a secret".to_owned())
}

fn credentials() -> Credentials {
    Credentials { access_key: ACCESS_KEY.to_owned(), secret: secret(), region: "us-east-1".to_owned() }
}
