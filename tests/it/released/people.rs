//! People of a released version sign in, and their invitations and share links open.
//!
//! `tests/fixtures/released/people.py` has created them.

use serde_json::Value;
use serde_json::json;

use super::data::Deployment;
use super::data::body;
use crate::harness::client::Client;
use crate::harness::raw::Reply;

/// Quota of the home folders of carol and grace in bytes.
const HOME_QUOTA: usize = 30_000;

fn password(name: &str, number: u8) -> String {
    format!("Password-{number}-of-{name}")
}

/// Sends a call of the console without a signature.
pub fn call(deployment: &Deployment, name: &str, document: &Value) -> Reply {
    let console = deployment.client("root", "console");
    console.request("POST", &format!("/-/api/{name}")).body(document.to_string()).anonymous().send()
}

/// Returns the document of a reply that must be a success.
pub fn success(reply: &Reply) -> Value {
    assert_eq!(reply.status, 200, "{}", reply.text());
    serde_json::from_slice(&reply.body).unwrap()
}

/// Returns a client with the temporary credentials in these fields of a document.
fn client(deployment: &Deployment, document: &Value, fields: [&str; 3]) -> Client {
    let [access_key, secret_key, token] = fields.map(|field| document[field].as_str().unwrap());
    Client::new(deployment.server().address, access_key, secret_key).with_token(token)
}

/// Returns the client of a person who has signed in, and the path of the home folder.
fn person(deployment: &Deployment, reply: &Reply) -> (Client, String) {
    let session = success(reply);
    let client = client(deployment, &session, ["access_key", "secret_key", "session_token"]);
    (client, format!("/{}", session["home"].as_str().unwrap()))
}

fn visitor(deployment: &Deployment, reply: &Reply) -> Client {
    client(deployment, &success(reply)["credentials"], ["id", "secret", "token"])
}

/// Tries the passwords, and the home folder of a person.
pub fn sign_in(deployment: &Deployment) {
    let sign_in = |user: &str, number| {
        call(deployment, "sign-in", &json!({ "user": user, "password": password(user, number) }))
    };
    assert_eq!(sign_in("carol", 1).status, 403, "this password was changed");
    assert_eq!(sign_in("erin", 1).status, 403, "this user is disabled");
    assert!(sign_in("dave", 1).text().contains("PasswordResetRequired"));
    let change =
        json!({ "user": "dave", "password": password("dave", 1), "new_password": password("dave", 2) });
    let (dave, home) = person(deployment, &call(deployment, "sign-in", &change));
    assert_eq!(dave.put(&format!("{home}/a"), "x").status, 200);

    let (carol, home) = person(deployment, &sign_in("carol", 2));
    assert!(carol.get(&format!("{home}/shared/a")).body == body(9_000));
    assert_eq!(dave.get(&format!("{home}/shared/a")).status, 403);
    assert_eq!(carol.put(&format!("{home}/large"), body(HOME_QUOTA - 8_000)).code(), "QuotaExceeded");
    let change_to = |number| {
        let (old, new) = (password("carol", 2), password("carol", number));
        carol.call("iam", &format!("Action=ChangePassword&OldPassword={old}&NewPassword={new}"))
    };
    assert_eq!(change_to(1).code(), "PasswordPolicyViolation", "earlier passwords are remembered");
    assert_eq!(change_to(3).status, 200);
}

/// Registers with the invitation that is still open.
pub fn register(deployment: &Deployment) {
    let registration = json!({ "code": deployment.known("invitation"), "password": password("grace", 1) });
    let (grace, home) = person(deployment, &call(deployment, "register", &registration));
    assert_eq!(grace.get("/objects/inline").status, 200, "the invitation has a policy");
    assert_eq!(grace.put(&format!("{home}/a"), body(HOME_QUOTA + 1)).code(), "QuotaExceeded");
    assert_eq!(grace.put(&format!("{home}/a"), body(HOME_QUOTA)).status, 200);
    let groups = deployment.client("root", "iam").call("iam", "Action=ListGroupsForUser&UserName=grace");
    assert!(groups.text().contains("<GroupName>invited</GroupName>"), "{}", groups.text());
    assert_eq!(call(deployment, "register", &registration).status, 404, "an invitation is used once");
}

/// Opens each kind of share link.
pub fn open_links(deployment: &Deployment) {
    let token = |name: &str| deployment.known("links")[name].as_str().unwrap();
    let console = deployment.client("root", "console");
    let download =
        |name| console.request("GET", &format!("/-/s/{}?download", token(name))).anonymous().send();
    for name in ["file", "of a role"] {
        assert!(download(name).body == body(20_000), "{name}");
    }
    assert_eq!(download("used up").status, 404);

    let visit = |name, password: Option<String>| {
        call(deployment, name, &json!({ "token": token("password"), "password": password }))
    };
    assert_eq!(success(&visit("share-links-open", None)), json!({ "needs_password": true }));
    assert_eq!(visit("share-links-open", Some(password("link", 2))).status, 403);
    let link = success(&visit("share-links-open", Some(password("link", 1))));
    assert_eq!(link["downloads_left"], 1);
    let home = link["bucket"].as_str().unwrap();
    let reader = visitor(deployment, &visit("share-links-download", Some(password("link", 1))));
    assert!(reader.get(&format!("/{home}/shared/a")).body == body(9_000));
    assert_eq!(visit("share-links-download", Some(password("link", 1))).status, 404);

    let writer =
        visitor(deployment, &call(deployment, "share-links-open", &json!({ "token": token("upload") })));
    let upload = |key: &str| {
        writer.request("PUT", &format!("/{home}/{key}")).header("if-none-match", "*").body("uploaded").send()
    };
    assert_eq!((upload("inbox/a").status, upload("elsewhere").status), (200, 403));
    assert_eq!(deployment.client("root", "s3").get(&format!("/{home}/inbox/a")).text(), "uploaded");
}

/// Signs a person in. Returns the client, the path of the home, and a function that sends a file call about the home.
fn with_files(
    deployment: &Deployment,
    user: &str,
    number: u8,
) -> (Client, String, impl Fn(&str, &str, Value) -> Value) {
    let reply = call(deployment, "sign-in", &json!({ "user": user, "password": password(user, number) }));
    let ((s3, home), session) = (person(deployment, &reply), success(&reply));
    let [access_key, secret_key, token] =
        ["access_key", "secret_key", "session_token"].map(|field| session[field].as_str().unwrap());
    let console = Client::new(deployment.server().console_address, access_key, secret_key).with_token(token);
    (s3, home, move |method: &str, name: &str, mut document: Value| {
        document["bucket"] = session["home"].clone();
        success(&console.request(method, &format!("/-/api/files/{name}")).body(document.to_string()).send())
    })
}

#[test]
fn the_shares_and_versions_of_format_11() {
    shares_and_versions_stay("format-11");
}

#[test]
fn the_shares_and_versions_of_803f7a82() {
    shares_and_versions_stay("803f7a82");
}

fn shares_and_versions_stay(release: &'static str) {
    let mut deployment = Deployment::unpack(release, "killed");
    deployment.start();
    let ((ivan, home, files), (judy, _, places)) =
        (with_files(&deployment, "ivan", 1), with_files(&deployment, "judy", 1));
    assert_eq!(places("GET", "places", json!({}))["teams"][0]["name"], "设计");
    assert_eq!(files("POST", "versions", json!({ "key": "new/file" }))["versions"][0]["size"], 100);
    assert_eq!(judy.get(&format!("{home}/new/file")).body.len(), 9_000);
    assert_eq!(ivan.request("DELETE", &format!("{home}/new/")).send().status, 204);
    assert_eq!(judy.get(&format!("{home}/new/file")).status, 403);
}

#[test]
fn the_homes_and_links_of_format_10_join_the_net_disk() {
    let mut deployment = Deployment::unpack("format-10", "killed");
    deployment.start();
    let (carol, home, files) = with_files(&deployment, "carol", 2);
    assert_eq!(carol.put(&format!("{home}/mistake"), "x").status, 200);
    assert_eq!(carol.request("DELETE", &format!("{home}/mistake")).send().status, 204);
    assert_eq!(files("POST", "trash", json!({}))["entries"][0]["key"], "mistake");
    let entries = files("POST", "list", json!({ "folder": "" }))["entries"].clone();
    assert!(entries.as_array().unwrap().iter().any(|entry| entry["shared"] == true), "{entries}");
}
