//! Sessions that a released version began go on after an update: their tokens are still accepted.
//!
//! A session token is `day (4, big-endian) | 01 | key id (4) | nonce (12) | ciphertext and tag` in base64url. The plaintext
//! is JSON. The key is derived for each day from the one in `master-key.hex`.

use std::path::Path;
use std::time::Duration;

use aes_gcm::Aes256Gcm;
use aes_gcm::KeyInit as _;
use aes_gcm::aead::Aead as _;
use aes_gcm::aead::Payload;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::Hmac;
use hmac::Mac as _;
use holdall::sys::clock::Clock as _;
use holdall::sys::clock::SystemClock;
use serde_json::Value;
use serde_json::json;
use sha2::Digest as _;
use sha2::Sha256;

use super::data::Deployment;
use super::program::Program;
use crate::harness::client::Client;

const ROOT: (&str, &str) = ("tester", "tester-secret-key");
const SESSION_SECRET: &str = "secret-key-of-the-session";
const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// Returns the key for the tokens of a day.
fn key_of(volume: &Path, day: u32) -> [u8; 32] {
    let master = std::fs::read_to_string(volume.join("master-key.hex")).unwrap();
    let master = hex::decode(master.trim()).unwrap();
    let derived = <Hmac<Sha256> as hmac::KeyInit>::new_from_slice(&master).unwrap();
    derived.chain_update(format!("session-token/{day}")).finalize().into_bytes().into()
}

/// Returns the plaintext of a session token.
fn open(volume: &Path, access_key: &str, token: &str) -> Value {
    let bytes = URL_SAFE_NO_PAD.decode(token).unwrap();
    let key = key_of(volume, u32::from_be_bytes(bytes[..4].try_into().unwrap()));
    let nonce: [u8; 12] = bytes[9..21].try_into().unwrap();
    let payload = Payload { msg: &bytes[21..], aad: access_key.as_bytes() };
    serde_json::from_slice(&Aes256Gcm::new(&key.into()).decrypt(&nonce.into(), payload).unwrap()).unwrap()
}

/// Seals a session token as the releases do.
fn seal(volume: &Path, access_key: &str, token: &Value) -> String {
    let day = u32::try_from(u128::from(token["issued"].as_u64().unwrap()) / DAY.as_millis()).unwrap();
    let key = key_of(volume, day);
    let id = Sha256::new().chain_update(b"holdall:master-key-id:").chain_update(key).finalize();
    let token = token.to_string();
    let payload = Payload { msg: token.as_bytes(), aad: access_key.as_bytes() };
    let nonce = [7; 12];
    let sealed = Aes256Gcm::new(&key.into()).encrypt(&nonce.into(), payload).unwrap();
    URL_SAFE_NO_PAD.encode([&day.to_be_bytes()[..], &[1], &id[..4], &nonce, &sealed].concat())
}

/// Returns the element of an answer.
fn element<'a>(text: &'a str, name: &str) -> &'a str {
    let found = text.split_once(&format!("<{name}>")).and_then(|(_, rest)| rest.split_once('<'));
    found.unwrap_or_else(|| panic!("no {name} in {text}")).0
}

#[test]
fn session_tokens_of_644ea6e_are_accepted() {
    let directory = tempfile::tempdir().unwrap();
    let settings =
        [("HOLDALL_ACCESS_KEY", ROOT.0), ("HOLDALL_SECRET_KEY", ROOT.1), ("HOLDALL_MEMORY_BUDGET", "64MiB")];
    let program = Program::start(directory.path(), 1, settings);
    let root = Client::new(program.address, ROOT.0, ROOT.1);
    let trust = r#"{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"AWS":"*"},"Action":"sts:AssumeRole"}}"#;
    let trust = holdall::auth::sign::encoded(trust);
    let role =
        root.call("iam", &format!("Action=CreateRole&RoleName=worker&AssumeRolePolicyDocument={trust}"));
    let role = role.text();
    let now = SystemClock.now().as_millis();
    for (access_key, source, end_of_arn) in [
        (
            "ASIA1",
            json!({"Role": {"name": "worker", "id": element(&role, "RoleId"), "session": "work"}}),
            "assumed-role/worker/work",
        ),
        ("ASIA2", json!({"Holder": {"access_key": ROOT.0}}), ":root"),
        ("ASIA3", json!({"Federated": {"name": "guest", "access_key": ROOT.0}}), "federated-user/guest"),
    ] {
        let token = json!({
            "access_key": access_key, "secret_key": SESSION_SECRET, "account": 0, "source": source,
            "issued": now, "expires": now + 3_600_000,
            "policies": [], "policy_arns": [], "tags": [["team", "blue"]], "transitive_tags": ["team"], "claims": [["a:b", "c"]],
        });
        let token = seal(&directory.path().join("0"), access_key, &token);
        let session = Client::new(program.address, access_key, SESSION_SECRET).with_token(&token);
        let reply = session.call("sts", "Action=GetCallerIdentity&Version=2011-06-15");
        assert_eq!(reply.status, 200, "{source}: {}", reply.text());
        let arn = element(&reply.text(), "Arn").to_owned();
        assert!(arn.ends_with(end_of_arn), "{source}: the session belongs to {arn}");
    }
    program.stop();
}

#[test]
fn console_sessions_of_ebf53def_go_on() {
    console_sessions_go_on("ebf53def");
}

#[test]
fn console_sessions_of_803f7a82_go_on() {
    console_sessions_go_on("803f7a82");
}

/// A session lasts twelve hours. So the test moves the times in the tokens of the release to the present.
fn console_sessions_go_on(release: &'static str) {
    let mut deployment = Deployment::unpack(release, "one");
    deployment.start();
    for (name, end_of_arn) in [("carol", Some(":user/carol")), ("root", Some(":root")), ("ended", None)] {
        let keys = &deployment.known("sessions")[name];
        let [access_key, secret_key, token] = [0, 1, 2].map(|at| keys[at].as_str().unwrap());
        let mut token = open(&deployment.volume(0), access_key, token);
        let (issued, now) = (token["issued"].as_u64().unwrap(), SystemClock.now().as_millis());
        for pointer in ["/issued", "/expires", "/source/SignIn/at"] {
            let time = token.pointer_mut(pointer).unwrap();
            *time = json!(time.as_u64().unwrap() + now - issued);
        }
        let token = seal(&deployment.volume(0), access_key, &token);
        let session =
            Client::new(deployment.server().console_address, access_key, secret_key).with_token(&token);
        let renewed = session.request("POST", "/-/api/session").send();
        let document: Value = serde_json::from_slice(&renewed.body).unwrap();
        match end_of_arn {
            Some(end) => {
                assert!(document["arn"].as_str().is_some_and(|arn| arn.ends_with(end)), "{name}: {document}")
            }
            None => assert_eq!(document["code"], "InvalidToken", "{name}"),
        }
    }
    deployment.stop();
}
