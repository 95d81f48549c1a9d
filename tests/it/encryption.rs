//! Encryption with keys in a Vault. The tests run their own Vault: a listener with a transit engine that has
//! one key.

use std::io::BufRead as _;
use std::io::BufReader;
use std::io::Read as _;
use std::io::Write as _;
use std::net::TcpListener;
use std::sync::Arc;
use std::sync::Mutex;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::time::Instant;

use serde_json::Value;
use serde_json::json;

use crate::harness::client::Client;
use crate::harness::raw::Reply;
use crate::harness::server::Server;
use crate::rig::body;

/// A simulated Vault on its own port.
struct Vault {
    address: String,
    state: Arc<State>,
}

struct State {
    /// The only valid token.
    token: Mutex<&'static str>,
    /// Requests of clients to the transit engine.
    requests: AtomicUsize,
    /// Address of the leader. A Vault with a leader is a standby, which redirects all requests.
    leader: Option<String>,
}

impl Vault {
    fn start() -> Self {
        Self::with_leader(None)
    }

    fn with_leader(leader: Option<String>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = format!("http://{}", listener.local_addr().unwrap());
        let state = Arc::new(State { token: Mutex::new("t0ken"), requests: AtomicUsize::new(0), leader });
        let shared = Arc::clone(&state);
        std::thread::spawn(move || {
            for stream in listener.incoming() {
                let (stream, state) = (stream.unwrap(), Arc::clone(&shared));
                std::thread::spawn(move || serve(stream, &state));
            }
        });
        Self { address, state }
    }

    fn requests(&self) -> usize {
        self.state.requests.load(Ordering::Relaxed)
    }
}

/// Answers all requests of one connection.
fn serve(mut stream: std::net::TcpStream, state: &State) {
    let mut reader = BufReader::new(stream.try_clone().unwrap());
    loop {
        let mut head = Vec::new();
        loop {
            let mut line = String::new();
            if reader.read_line(&mut line).unwrap_or(0) == 0 {
                return;
            }
            match line.trim() {
                "" => break,
                line => head.push(line.to_ascii_lowercase()),
            }
        }
        let length = head.iter().find_map(|line| line.strip_prefix("content-length: "));
        let mut body = vec![0; length.map_or(0, |length| length.parse().unwrap())];
        reader.read_exact(&mut body).unwrap();
        let request: Value = serde_json::from_slice(&body).unwrap_or_default();
        let path = head[0].split(' ').nth(1).unwrap();
        let token = format!("x-vault-token: {}", state.token.lock().unwrap());
        let mut location = String::new();
        let (status, answer) = match &state.leader {
            Some(leader) if path == "/v1/sys/leader" => ("200 OK", json!({ "leader_address": leader })),
            Some(leader) => {
                location = format!("location: {leader}{path}\r\n");
                ("307 Temporary Redirect", json!({}))
            }
            None if !head.contains(&token) => ("403 Forbidden", json!({ "errors": ["permission denied"] })),
            None if path == "/v1/auth/token/lookup-self" => ("200 OK", json!({ "data": { "ttl": 0 } })),
            None => {
                // The server checks the Vault with this text.
                let is_check = request["plaintext"] == "AA==";
                state.requests.fetch_add(usize::from(!is_check), Ordering::Relaxed);
                answer(path, &request)
            }
        };
        let answer = answer.to_string();
        let head = format!("HTTP/1.1 {status}\r\n{location}content-length: {}\r\n\r\n", answer.len());
        stream.write_all((head + &answer).as_bytes()).unwrap();
    }
}

/// Simulates the transit engine. It encrypts a text by reversing it.
fn answer(path: &str, request: &Value) -> (&'static str, Value) {
    let backwards = |text: &str| text.chars().rev().collect::<String>();
    let (action, key) = path.strip_prefix("/v1/transit/").unwrap().split_once('/').unwrap();
    match (action, key) {
        ("encrypt", "orders") => {
            let sealed = format!("vault:v1:{}", backwards(request["plaintext"].as_str().unwrap()));
            ("200 OK", json!({ "data": { "ciphertext": sealed } }))
        }
        ("decrypt", "orders") => {
            let sealed = request["ciphertext"].as_str().unwrap().strip_prefix("vault:v1:").unwrap();
            ("200 OK", json!({ "data": { "plaintext": backwards(sealed) } }))
        }
        _ => ("400 Bad Request", json!({ "errors": ["encryption key not found"] })),
    }
}

fn put(client: &Client, target: &str, method: &str, key: Option<&str>, sent: Vec<u8>) -> Reply {
    let mut request = client.request("PUT", target).header("x-amz-server-side-encryption", method);
    if let Some(key) = key {
        request = request.header("x-amz-server-side-encryption-aws-kms-key-id", key);
    }
    request.body(sent).send()
}

#[test]
fn data_keys_are_encrypted_by_the_vault() {
    let vault = Vault::start();
    let address = vault.address.clone();
    let mut server = Server::with(1, move |config| {
        config.encryption.vault_address = Some(address.clone());
        config.encryption.vault_token = Some("t0ken".to_owned().into());
        config.encryption.s3_key = Some("orders".to_owned());
    });
    let client = server.client_with_bucket("bucket");
    let large = body(1, 200_000);
    assert_eq!(put(&client, "/bucket/kms", "aws:kms", Some("orders"), large.clone()).status, 200);
    assert_eq!(put(&client, "/bucket/s3", "AES256", None, large.clone()).status, 200);
    let unknown = put(&client, "/bucket/other", "aws:kms", Some("other"), large.clone());
    assert_eq!((unknown.status, unknown.code().as_str()), (400, "KMS.NotFoundException"));
    assert_eq!(vault.requests(), 3);

    // After a restart, the cached data keys are lost.
    server.stop();
    server.resume();
    let client = server.client();
    for target in ["/bucket/kms", "/bucket/s3", "/bucket/kms"] {
        assert!(client.get(target).body == large, "{target}");
    }
    assert_eq!(vault.requests(), 5);
}

/// Waits until the status has a reason with this text, or until the server is healthy.
fn wait_for_status(server: &Server, reason: Option<&str>) {
    let admin = server.client().at(server.admin_address());
    let begun = Instant::now();
    loop {
        assert!(admin.request("POST", "/admin/v1/jobs/vault/start").send().status < 300);
        let reply = admin.get("/admin/v1/status");
        let status: Value = serde_json::from_slice(&reply.body).unwrap();
        let is_expected = match reason {
            Some(reason) => status["reasons"].to_string().contains(reason),
            None => status["healthy"] == true,
        };
        if is_expected {
            return;
        }
        assert!(begun.elapsed() < Duration::from_secs(60), "{status}");
        std::thread::sleep(Duration::from_millis(100));
    }
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the test plays the agent that writes the file")]
fn a_token_file_is_read_again_and_the_status_shows_a_refused_token() {
    let vault = Vault::start();
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("token");
    std::fs::write(&path, "t0ken\n").unwrap();
    let (address, file) = (vault.address.clone(), path.clone());
    let server = Server::with(1, move |config| {
        config.encryption.vault_address = Some(address);
        config.encryption.vault_token_file = Some(file);
    });
    let client = server.client_with_bucket("bucket");
    let status = |key| put(&client, key, "aws:kms", Some("orders"), b"hello".to_vec()).status;
    assert_eq!(status("/bucket/1"), 200);
    wait_for_status(&server, None);
    *vault.state.token.lock().unwrap() = "an0ther";
    assert_eq!(status("/bucket/2"), 403);
    wait_for_status(&server, Some("refuses the token"));
    std::fs::write(&path, "an0ther").unwrap();
    assert_eq!(status("/bucket/3"), 200);
    wait_for_status(&server, None);
}

#[test]
fn a_standby_redirects_to_its_leader() {
    let leader = Vault::start();
    let standby = Vault::with_leader(Some(leader.address.clone()));
    let server = Server::with(1, |config| {
        config.encryption.vault_address = Some(standby.address.clone());
        config.encryption.vault_token = Some("t0ken".to_owned().into());
    });
    let client = server.client_with_bucket("bucket");
    assert_eq!(put(&client, "/bucket/kms", "aws:kms", Some("orders"), b"hello".to_vec()).status, 200);
    assert_eq!(leader.requests(), 1);
}

#[test]
fn without_its_vault_a_server_returns_503() {
    // It closes every connection.
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || listener.incoming().for_each(drop));
    let mut server = Server::with(1, |config| config.encryption.vault_address = Some(address));
    let client = server.client_with_bucket("bucket");
    let refused = put(&client, "/bucket/kms", "aws:kms", Some("orders"), b"hello".to_vec());
    assert_eq!((refused.status, refused.code().as_str()), (503, "ServiceUnavailable"));
    assert_eq!(put(&client, "/bucket/s3", "AES256", None, b"hello".to_vec()).status, 200);
    wait_for_status(&server, Some("the job vault failed"));
    server.stop();
}

/// Small pieces are stored in the metadata, and large ones in part files. A read passes from one kind to the other.
#[test]
fn encrypted_objects_with_small_and_large_appends_can_be_read() {
    let server = Server::start();
    let client = server.client_with_bucket("bucket");
    let mut whole = body(0, 5);
    assert_eq!(put(&client, "/bucket/log", "AES256", None, whole.clone()).status, 200);
    for (seed, length) in (1..).zip([60_000, 60_000, 200_000, 7, 70_000, 9]) {
        let request =
            client.request("PUT", "/bucket/log").header("x-amz-write-offset-bytes", &whole.len().to_string());
        assert_eq!(request.body(body(seed, length)).send().status, 200);
        whole.extend(body(seed, length));
        assert!(client.get("/bucket/log").body == whole, "after piece {seed}");
    }
    let range = client.request("GET", "/bucket/log").header("range", "bytes=120000-320020").send();
    assert!(range.body == whole[120_000..=320_020]);
}
