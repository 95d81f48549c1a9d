//! The rows that format 4 has added keep their effect.

use serde_json::Value;

use super::data::Deployment;
use crate::harness::client::Client;
use crate::identity::actor::Actor;
use crate::identity::actor::allows;

#[test]
fn lineages_ids_and_charges_keep_their_effect() {
    keep_their_effect("format-4", "killed");
}

#[test]
fn lineages_ids_and_charges_of_803f7a82_keep_their_effect() {
    keep_their_effect("803f7a82", "killed");
}

fn keep_their_effect(release: &'static str, name: &str) {
    let mut deployment = Deployment::unpack(release, name);
    deployment.start();
    let known = deployment.known("derived").clone();
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let (home, root) = (text(&known["home"]), Actor(deployment.client("root", "s3")));
    let lists = |client: &Client| client.get(&format!("/{home}")).status == 200;
    let [ended, valid] =
        ["ended", "valid"].map(|name| root.0.with_keys(&text(&known[name][0]), &text(&known[name][1])));
    assert_eq!((lists(&ended), lists(&valid)), (false, true));
    root.ok("UpdateLoginProfile", &[("UserName", "heidi"), ("Password", "Password-3-of-someone")]);
    assert!(!lists(&valid), "the key ends with the password");

    let nothing = allows("\"iam:GetUser\"");
    assert!(!lists(&root.user("gone", &nothing).0));
    let role = [("RoleArn", "arn:aws:iam::000000000000:role/early"), ("RoleSessionName", "work")];
    root.user("awaited", &nothing).ok("AssumeRole", &role);

    let used = || {
        let bucket = deployment.client("root", "admin").get(&format!("/admin/v1/buckets/{home}"));
        serde_json::from_slice::<Value>(&bucket.body).unwrap()["bytes"].as_u64().unwrap()
    };
    assert_eq!(used(), 11_000);
    root.0.delete(&format!("/{home}/unfinished?uploadId={}", text(&known["upload"])));
    root.0.delete(&format!("/{home}/described"));
    assert_eq!(used(), 0);
    deployment.stop();
    deployment.check("after the charges were removed");
}
