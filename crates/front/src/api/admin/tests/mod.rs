//! Tests of the admin listener with a fake server behind it, which records its calls.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

mod administrators;
mod buckets;
mod description;
mod event_targets;
pub mod fake;
mod identities;
mod monitoring;
mod operations;
mod pages;
mod refusals;
mod schema;

use std::io::Read as _;
use std::io::Write as _;
use std::net::SocketAddr;
use std::net::TcpListener;
use std::net::TcpStream;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;

use super::Admin;
use super::AdminAuthenticator;
use super::AdminState;
use super::routes;
use super::start;
use crate::auth::RequestHead;
use crate::auth::Secret;
use crate::auth::Settings;
use crate::auth::Verifier;
use crate::auth::sign;
use crate::auth::sign::Credentials;
use crate::auth::sign::SignedPayload;
use crate::base::Timestamp;
use crate::sys::clock::ManualClock;
use crate::sys::metrics::Metrics;

use fake::Fake;
use fake::OneKey;
use schema::Description;

const ACCESS_KEY: &str = "root-key";
const SECRET_KEY: &str = "root-secret";
/// 2026-01-31T12:00:00Z.
const NOW: Timestamp = Timestamp::from_secs(1_769_860_800);

/// A running admin listener with a fake server behind it.
struct TestListener {
    address: SocketAddr,
    is_ready: Arc<AtomicBool>,
    clock: Arc<ManualClock>,
    fake: Arc<Fake>,
    description: Description,
    state: Arc<AdminState>,
    admin: Option<Admin>,
}

/// A request to send. By default all of it is signed; tests change it afterwards.
struct TestRequest {
    method: String,
    target: String,
    headers: Vec<(String, String)>,
    body: Vec<u8>,
    payload: Option<SignedPayload>,
    now: Timestamp,
    signed: bool,
}

/// Reply of the listener.
#[derive(Debug)]
struct Reply {
    status: u16,
    head: String,
    body: String,
}

impl Reply {
    fn header(&self, name: &str) -> &str {
        let mut lines = self.head.lines().filter_map(|line| line.split_once(": "));
        lines.find(|(given, _)| given.eq_ignore_ascii_case(name)).map_or("", |(_, value)| value)
    }

    fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.body).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }

    fn code(&self) -> String {
        self.json()["code"].as_str().unwrap().to_owned()
    }
}

impl TestRequest {
    fn new(method: &str, target: &str) -> Self {
        Self {
            method: method.to_owned(),
            target: target.to_owned(),
            headers: Vec::new(),
            body: Vec::new(),
            payload: None,
            now: NOW,
            signed: true,
        }
    }

    fn json(mut self, body: impl Into<Vec<u8>>) -> Self {
        self.body = body.into();
        self.with("content-type", "application/json")
    }

    fn with(mut self, name: &str, value: &str) -> Self {
        self.headers.push((name.to_owned(), value.to_owned()));
        self
    }

    fn anonymous(mut self) -> Self {
        self.signed = false;
        self
    }

    fn payload(mut self, payload: SignedPayload) -> Self {
        self.payload = Some(payload);
        self
    }

    fn at(mut self, now: Timestamp) -> Self {
        self.now = now;
        self
    }

    fn split(&self) -> (&str, &str) {
        self.target.split_once('?').unwrap_or((&self.target, ""))
    }

    /// Returns the headers of the request, with the signature.
    fn headers(&self, address: SocketAddr, secret: &str) -> Vec<(String, String)> {
        let (path, query) = self.split();
        let mut headers = vec![("host".to_owned(), address.to_string())];
        headers.extend(self.headers.iter().cloned());
        if self.signed {
            let signed: Vec<(&str, &[u8])> =
                headers.iter().map(|(name, value)| (name.as_str(), value.as_bytes())).collect();
            let head = RequestHead { method: &self.method, path, query, headers: &signed };
            let payload = self.payload.unwrap_or_else(|| SignedPayload::of(&self.body));
            let added = sign::sign_head(&credentials(secret), &head, payload, self.now).headers;
            headers.extend(added.into_iter().map(|(name, value)| (name.to_owned(), value)));
        }
        if !self.body.is_empty() {
            headers.push(("content-length".to_owned(), self.body.len().to_string()));
        }
        headers
    }
}

fn credentials(secret: &str) -> Credentials {
    Credentials {
        access_key: ACCESS_KEY.to_owned(),
        secret: Secret::new(secret.to_owned()),
        region: "us-east-1".to_owned(),
    }
}

impl TestListener {
    fn new() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let is_ready = Arc::new(AtomicBool::new(true));
        let is_ready_now = Arc::clone(&is_ready);
        let ready = move || {
            if is_ready_now.load(Ordering::Relaxed) { Ok(()) } else { Err("the disk is gone".to_owned()) }
        };
        let clock = Arc::new(ManualClock::new(NOW));
        let fake = Arc::new(Fake::default());
        let verifier = Verifier::new(Settings::default());
        let authenticator = AdminAuthenticator::new(verifier, Box::new(OneKey), clock.clone());
        let metrics = Arc::new(Metrics::new().unwrap());
        let state = AdminState::new(metrics, Box::new(ready), authenticator, fake.clone());
        let state = Arc::new(state);
        let admin = Some(start(listener, None, Arc::clone(&state)).unwrap());
        let description = Description::parse(routes::DOCUMENT);
        Self { address, is_ready, clock, fake, description, state, admin }
    }

    /// Signs and sends a request, and compares the reply with the API description.
    fn send(&self, request: &TestRequest) -> Reply {
        self.send_with(request, &request.headers(self.address, SECRET_KEY))
    }

    fn send_with(&self, request: &TestRequest, headers: &[(String, String)]) -> Reply {
        let lines: String = headers.iter().map(|(name, value)| format!("{name}: {value}\r\n")).collect();
        let head =
            format!("{} {} HTTP/1.1\r\n{lines}connection: close\r\n\r\n", request.method, request.target);
        let mut bytes = head.into_bytes();
        bytes.extend_from_slice(&request.body);
        let reply = self.send_raw(&bytes);
        let (path, _) = request.split();
        if request.method != "HEAD" {
            let answer = (reply.status, reply.header("content-type"), reply.body.as_str());
            let wrong = self.description.differences((&request.method, path), answer);
            assert!(wrong.is_empty(), "{wrong:#?}\n{reply:?}");
        }
        reply
    }

    fn send_raw(&self, bytes: &[u8]) -> Reply {
        let mut stream = TcpStream::connect(self.address).unwrap();
        // The server may reply and close the connection before it has read everything.
        let _ = stream.write_all(bytes);
        let mut answer = Vec::new();
        let _ = stream.read_to_end(&mut answer);
        let answer = String::from_utf8(answer).unwrap();
        let (head, body) = answer.split_once("\r\n\r\n").unwrap_or_else(|| panic!("no answer: {answer:?}"));
        let status = head.split(' ').nth(1).unwrap().parse().unwrap();
        Reply { status, head: head.to_owned(), body: body.to_owned() }
    }

    fn get(&self, target: &str) -> Reply {
        self.send(&TestRequest::new("GET", target))
    }

    fn post(&self, target: &str) -> Reply {
        self.send(&TestRequest::new("POST", target))
    }
}

impl Drop for TestListener {
    fn drop(&mut self) {
        if let Some(admin) = self.admin.take() {
            actix_rt::System::new().block_on(admin.stop()).unwrap();
        }
    }
}
