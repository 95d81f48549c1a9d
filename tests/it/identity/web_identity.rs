//! Roles for users of an identity provider. The tests run their own provider: a listener with two documents.

use std::io::BufRead as _;
use std::io::BufReader;
use std::io::Write as _;
use std::net::TcpListener;
use std::sync::Arc;
use std::sync::Mutex;
use std::time::Duration;
use std::time::Instant;

use holdall::sys::clock::Clock as _;
use holdall::sys::clock::SystemClock;
use jsonwebtoken::Algorithm;
use jsonwebtoken::EncodingKey;
use jsonwebtoken::Header;
use jsonwebtoken::jwk::Jwk;
use serde_json::Value;
use serde_json::json;

use super::actor::Actor;
use super::actor::element;
use super::actor::form;
use crate::harness::raw::Reply;
use crate::harness::server::Server;

const RSA: &[u8] = include_bytes!("../../fixtures/oidc/rsa.der");
const EC: &[u8] = include_bytes!("../../fixtures/oidc/ec.der");

/// A simulated identity provider on its own port.
struct Provider {
    issuer: String,
    /// Published keys.
    keys: Arc<Mutex<Value>>,
}

impl Provider {
    fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let issuer = format!("http://{}/realms/main", listener.local_addr().unwrap());
        let keys = Arc::new(Mutex::new(
            json!({"keys": [published(&EncodingKey::from_rsa_der(RSA), Algorithm::RS256, "one")]}),
        ));
        let (own, published) = (issuer.clone(), Arc::clone(&keys));
        std::thread::spawn(move || {
            for stream in listener.incoming() {
                let mut stream = stream.unwrap();
                let mut lines = BufReader::new(stream.try_clone().unwrap()).lines();
                let first = lines.next().unwrap().unwrap();
                while lines.next().is_some_and(|line| !line.unwrap().is_empty()) {}
                let document = match first.contains("/.well-known/openid-configuration") {
                    true => json!({"issuer": own, "jwks_uri": format!("{own}/keys")}).to_string(),
                    false => published.lock().unwrap().to_string(),
                };
                let head = format!(
                    "HTTP/1.1 200 OK\r\ncontent-length: {}\r\nconnection: close\r\n\r\n",
                    document.len()
                );
                stream.write_all((head + &document).as_bytes()).unwrap();
            }
        });
        Self { issuer, keys }
    }

    fn token(&self, (algorithm, key_id, key): (Algorithm, &str, &[u8]), more: &Value) -> String {
        let now = SystemClock.now().as_secs();
        let mut claims =
            json!({"iss": self.issuer, "sub": "u-17", "aud": "app", "exp": now + 300, "groups": ["staff"]});
        claims.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        let mut header = Header::new(algorithm);
        header.kid = Some(key_id.to_owned());
        let key = if algorithm == Algorithm::ES256 {
            EncodingKey::from_ec_der(key)
        } else {
            EncodingKey::from_rsa_der(key)
        };
        jsonwebtoken::encode(&header, &claims, &key).unwrap()
    }
}

fn published(key: &EncodingKey, algorithm: Algorithm, id: &str) -> Value {
    let mut key = Jwk::from_encoding_key(key, algorithm).unwrap();
    key.common.key_id = Some(id.to_owned());
    serde_json::to_value(key).unwrap()
}

/// Creates a role for members of the group `staff` of a provider.
fn role(root: &Actor, provider: &Provider) -> String {
    let created = root
        .ok("CreateOpenIDConnectProvider", &[("Url", &provider.issuer), ("ClientIDList.member.1", "app")]);
    let (arn, name) =
        (element(&created, "OpenIDConnectProviderArn"), provider.issuer.trim_start_matches("http://"));
    let trust = json!({"Version": "2012-10-17", "Statement": {
        "Effect": "Allow",
        "Principal": {"Federated": arn},
        "Action": ["sts:AssumeRoleWithWebIdentity", "sts:TagSession"],
        "Condition": {
            "StringEquals": {format!("{name}:aud"): "app"},
            "ForAnyValue:StringEquals": {format!("{name}:groups"): "staff"},
        },
    }});
    let home = r#"{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::home/${aws:PrincipalTag/team}/*"}}"#;
    root.role("staff", &trust.to_string(), home)
}

/// Calls AssumeRoleWithWebIdentity without a signature, as SDKs do.
fn assume(server: &Server, role: &str, token: &str) -> Reply {
    let parameters = [("RoleArn", role), ("RoleSessionName", "web"), ("WebIdentityToken", token)];
    let body = form("AssumeRoleWithWebIdentity", &parameters);
    server.client().request("POST", "/").anonymous().body(body).send()
}

#[test]
fn another_account_reaches_a_private_provider_only_if_the_main_account_has_it() {
    let (server, listener) = (Server::start(), TcpListener::bind("127.0.0.1:0").unwrap());
    let (address, (sender, connections)) = (listener.local_addr().unwrap(), std::sync::mpsc::channel());
    // Each connection is reported before it is closed, and so before the server replies.
    std::thread::spawn(move || listener.incoming().try_for_each(|_stream| sender.send(())));
    let tenant = Actor::of_new_account(&server, "blue");
    let role = format!("arn:aws:iam::{}:role/staff", tenant.account());
    for is_in_main in [false, true] {
        let provider = Provider { issuer: format!("https://{address}/{is_in_main}"), keys: Arc::default() };
        let parameters = [("Url", provider.issuer.as_str()), ("ClientIDList.member.1", "app")];
        tenant.ok("CreateOpenIDConnectProvider", &parameters);
        if is_in_main {
            Actor(server.client()).ok("CreateOpenIDConnectProvider", &parameters);
        }
        let token = provider.token((Algorithm::RS256, "one", RSA), &json!({}));
        assert_eq!(assume(&server, &role, &token).code(), "IDPCommunicationError");
        assert_eq!(connections.try_recv().is_ok(), is_in_main);
    }
}

#[test]
fn a_valid_token_gives_the_role_that_trusts_its_provider() {
    let (server, provider) = (Server::start(), Provider::start());
    let root = Actor(server.client());
    assert_eq!(root.0.put("/home", "").status, 200);
    let role = role(&root, &provider);
    let key = (Algorithm::RS256, "one", RSA);
    let tags = json!({"https://aws.amazon.com/tags": {"principal_tags": {"team": ["red"]}}});
    let reply = assume(&server, &role, &provider.token(key, &tags));
    assert_eq!(reply.status, 200, "{}", reply.text());
    assert_eq!(element(&reply, "SubjectFromWebIdentityToken"), "u-17");
    let session = root.with_credentials_of(&reply);
    assert_eq!(
        (session.0.put("/home/red/1", "").status, session.0.put("/home/blue/1", "").status),
        (200, 403)
    );

    for (more, status, code) in [
        (json!({"groups": ["guests"]}), 403, "AccessDenied"),
        (json!({"aud": "another"}), 400, "InvalidIdentityToken"),
        (json!({"exp": 1}), 400, "ExpiredTokenException"),
        (json!({"iss": "https://another.example.com"}), 400, "InvalidIdentityToken"),
    ] {
        let reply = assume(&server, &role, &provider.token(key, &more));
        assert_eq!((reply.status, reply.code()), (status, code.to_owned()), "{more}");
    }
    let forged = provider.token((Algorithm::ES256, "one", EC), &json!({}));
    assert_eq!(assume(&server, &role, &forged).code(), "InvalidIdentityToken");
    // A client without a valid token must not learn which roles exist.
    let none = role.replace("role/staff", "role/none");
    assert_eq!(assume(&server, &none, &forged).code(), "InvalidIdentityToken");
    assert_eq!(assume(&server, &none, &provider.token(key, &json!({}))).code(), "AccessDenied");
}

#[test]
fn rotated_provider_keys_are_loaded_again() {
    let (server, provider) = (Server::start(), Provider::start());
    let root = Actor(server.client());
    let role = role(&root, &provider);
    let next = published(&EncodingKey::from_ec_der(EC), Algorithm::ES256, "two");
    provider.keys.lock().unwrap()["keys"] = json!([next]);
    let token = provider.token((Algorithm::ES256, "two", EC), &json!({}));
    assert_eq!(assume(&server, &role, &token).status, 200);
    let withdrawn = provider.token((Algorithm::RS256, "one", RSA), &json!({}));
    assert_eq!(assume(&server, &role, &withdrawn).code(), "InvalidIdentityToken");
}

#[test]
fn the_status_shows_a_provider_whose_keys_cannot_be_read() {
    // It closes every connection.
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let issuer = format!("http://{}/realms/main", listener.local_addr().unwrap());
    std::thread::spawn(move || listener.incoming().for_each(drop));
    let (server, provider) = (Server::start(), Provider { issuer, keys: Arc::default() });
    let root = Actor(server.client());
    let role = role(&root, &provider);
    let token = provider.token((Algorithm::RS256, "one", RSA), &json!({}));
    assert_eq!(assume(&server, &role, &token).code(), "IDPCommunicationError");
    let admin = server.client().at(server.admin_address());
    let begun = Instant::now();
    while !admin.get("/admin/v1/status").text().contains("the job identity-providers failed") {
        assert!(begun.elapsed() < Duration::from_secs(60));
        assert!(admin.request("POST", "/admin/v1/jobs/identity-providers/start").send().status < 300);
        std::thread::sleep(Duration::from_millis(100));
    }
}
