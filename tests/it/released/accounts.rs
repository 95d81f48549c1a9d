//! Profiles, second factors, app passwords, the state of sync clients, and people of a directory keep working.
//!
//! `tests/fixtures/released/accounts.py` and `tests/fixtures/released/directory_person.py` have created them.

use std::net::TcpListener;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use holdall::sys::clock::Clock as _;
use holdall::sys::clock::SystemClock;
use serde_json::Value;
use serde_json::json;

use super::data::Deployment;
use super::data::body;
use super::data::elements;
use super::people::call;
use super::people::success;
use crate::harness::client::Client;

const PASSWORD: &str = "Password-1-of-someone";

/// Properties by which a sync client recognizes a folder, and notices a restore.
const FIND: &str = r#"<propfind xmlns="DAV:" xmlns:oc="http://owncloud.org/ns"><prop><oc:id/><oc:data-fingerprint/></prop></propfind>"#;

/// Returns the header `Authorization` for a name and a password.
pub fn basic(name: &str, password: &str) -> String {
    format!("Basic {}", STANDARD.encode(format!("{name}:{password}")))
}

/// Signs leo in with his second factor and with a recovery code, and reads his profile.
pub fn second_factor_stays(deployment: &Deployment) {
    let known = deployment.known("second_factor");
    let sign_in = |code: &Value| {
        call(deployment, "sign-in", &json!({ "user": "leo", "password": PASSWORD, "code": code }))
    };
    assert_eq!(sign_in(&Value::Null).status, 403);
    let secret = hex::decode(known["secret"].as_str().unwrap()).unwrap();
    let generator = totp_rs::Builder::new()
        .with_secret(totp_rs::Secret::new(secret.as_slice().into()))
        .build_noncompliant();
    success(&sign_in(&json!(generator.generate(SystemClock.now().as_secs()).to_string())));
    let session = success(&sign_in(&known["recovery_codes"][0]));
    assert_eq!(sign_in(&known["recovery_codes"][0]).status, 403, "a recovery code is used once");
    let [access_key, secret_key, token] =
        ["access_key", "secret_key", "session_token"].map(|field| session[field].as_str().unwrap());
    let console = Client::new(deployment.server().console_address, access_key, secret_key).with_token(token);
    let account = success(&console.get("/-/api/account"));
    assert_eq!((&account["display_name"], &account["email"]), (&json!("Léo"), &json!("leo@example.com")));
}

/// Uses the app password of kate, her lock, and the grant that her second app has not fetched yet.
fn sync_client_continues(deployment: &Deployment) {
    let known = |name: &str| deployment.known("drive")[name].as_str().unwrap();
    let client = deployment.client("root", "s3").at(deployment.server().webdav_address);
    let request = |method: &'static str, path: &str, password: &str| {
        let request = client.request(method, &format!("/remote.php/dav/files/kate/{path}"));
        request.anonymous().header("authorization", &basic("kate", password))
    };
    let password = known("password");
    let find = |path: &str| request("PROPFIND", path, password).header("depth", "0").body(FIND).send().text();
    // An adoption is a restore, which sync clients must notice.
    let is_same_history = deployment.engines().is_none();
    assert_eq!(elements(&find(""), "oc:data-fingerprint") == [known("fingerprint")], is_same_history);
    assert_eq!(elements(&find("folder"), "oc:id") == [known("folder")], is_same_history);

    let put = || request("PUT", "folder/file", password).body("changed");
    assert_eq!(put().send().status, 423);
    assert_eq!(put().header("if", &format!("({})", known("lock"))).send().status, 204);

    let poll = client.request("POST", "/index.php/login/v2/poll").anonymous();
    let granted = success(&poll.body(format!("token={}", known("grant"))).send());
    let read = request("GET", "folder/file", granted["appPassword"].as_str().unwrap());
    assert_eq!(read.send().text(), "changed");
}

fn accounts_stay(release: &'static str, name: &str) {
    let mut deployment = Deployment::unpack(release, name);
    deployment.start();
    second_factor_stays(&deployment);
    sync_client_continues(&deployment);
}

#[test]
fn accounts_on_volumes_of_803f7a82() {
    accounts_stay("803f7a82", "killed");
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn accounts_on_postgresql_of_803f7a82() {
    accounts_stay("803f7a82", "postgres");
}

#[test]
fn a_person_of_a_directory_of_803f7a82_keeps_her_rights() {
    let mut deployment = Deployment::unpack("803f7a82", "directory");
    // Access keys have the groups that the directory named last, so it need not answer.
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    deployment.set("HOLDALL_LDAP_ADDRESS", &silent.local_addr().unwrap().to_string());
    deployment.check("on the data of the release");
    deployment.start();
    deployment.compare("at the first start");
    let [access_key, secret_key] =
        ["access_key", "secret_key"].map(|field| deployment.known("ann")[field].as_str().unwrap());
    let ann = Client::new(deployment.server().address, access_key, secret_key);
    assert!(ann.get("/sample/plain").body == body(9_000));
    assert_eq!(ann.put("/sample/plain", "x").status, 403);
}
