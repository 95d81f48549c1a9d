//! Accounts, users and access keys, with a real store.

use std::sync::Arc;

use serde_json::Value;
use serde_json::json;

use super::ACCESS_KEY;
use super::Reply;
use super::SECRET_KEY;
use super::TestListener;
use super::TestRequest;
use crate::auth::Secret;
use crate::crypto::MasterKey;
use crate::ops::RootCredentials;
use crate::ops::Service;
use crate::ops::Settings;
use crate::s3::ownership::ObjectOwnership;
use crate::store::Machine;
use crate::store::fixture::Fixture;
use crate::sys::clock::SystemClock;
use crate::sys::entropy::seeded;
use crate::sys::metrics::Metrics;

impl TestListener {
    /// Starts a listener with accounts, users and buckets in a real store.
    pub(super) fn with_identities() -> (Self, Fixture) {
        let (listener, fixture) = (Self::new(), Fixture::new(1, 1));
        let machine = Machine {
            clock: Arc::new(SystemClock),
            entropy: Arc::new(seeded()),
            metrics: Arc::new(Metrics::new().unwrap()),
        };
        let root = RootCredentials {
            access_key: ACCESS_KEY.to_owned(),
            secret_key: Secret::new(SECRET_KEY.to_owned()),
            master_key: MasterKey::new([1; 32]),
        };
        let settings = Settings {
            region: "us-east-1".to_owned(),
            any_region: true,
            object_ownership: ObjectOwnership::BucketOwnerEnforced,
            block_public_access: true,
            encryption: Default::default(),
            event_targets: Vec::new(),
        };
        let service = Service::with_settings(Arc::clone(&fixture.store), &machine, root, settings);
        *listener.fake.identities.lock() = Some(Arc::new(service));
        (listener, fixture)
    }

    pub(super) fn send_json(&self, method: &str, target: &str, body: &Value) -> Reply {
        self.send(&TestRequest::new(method, target).json(body.to_string()))
    }

    fn create(&self, target: &str, body: &Value) -> Value {
        let reply = self.send_json("POST", target, body);
        assert_eq!(reply.status, 201, "{target}: {reply:?}");
        reply.json()
    }
}

#[test]
fn an_account_has_users_and_keys_of_its_own() {
    let (listener, _fixture) = TestListener::with_identities();
    let account =
        listener.create("/admin/v1/accounts", &json!({"name": "Blue", "email": "blue@example.com"}));
    let id = account["id"].as_str().unwrap();
    assert_eq!((id.len(), account["canonical_id"].as_str().unwrap().len()), (12, 64));
    for name in [id, "blue", "blue@example.com", account["canonical_id"].as_str().unwrap()] {
        assert_eq!(listener.get(&format!("/admin/v1/accounts/{name}")).json(), account, "{name}");
    }
    assert_eq!(listener.get("/admin/v1/accounts").json()["accounts"].as_array().unwrap().len(), 2);

    let policies = json!({"name": "alice", "policies": ["AdministratorAccess"]});
    let user = listener.create("/admin/v1/users?account=blue", &policies);
    assert_eq!(user["arn"], format!("arn:aws:iam::{id}:user/alice"));
    assert_eq!(user["policies"], json!(["arn:aws:iam::aws:policy/AdministratorAccess"]));
    let key = listener.create("/admin/v1/keys?account=blue", &json!({"user": "alice"}));
    assert_eq!(key["secret_key"].as_str().unwrap().len(), 40);
    let listed = listener.get("/admin/v1/keys?account=blue&user=alice").json();
    assert_eq!(
        (&listed["keys"][0]["access_key"], listed["keys"][0].get("secret_key")),
        (&key["access_key"], None)
    );
    assert_eq!(listener.get("/admin/v1/users").json()["users"], json!([]), "the main account has none");
    assert_eq!(listener.get("/admin/v1/keys?user=alice").status, 404);

    let place = format!("/admin/v1/keys/{}", key["access_key"].as_str().unwrap());
    assert_eq!(listener.send_json("PUT", &place, &json!({"active": false})).json()["active"], false);
    assert_eq!(listener.send(&TestRequest::new("DELETE", "/admin/v1/users/alice?account=blue")).status, 409);
    assert_eq!(listener.send(&TestRequest::new("DELETE", "/admin/v1/accounts/blue")).status, 204);
    assert_eq!(listener.get("/admin/v1/accounts/blue").status, 404);
    assert_eq!(
        listener.send_json("PUT", &place, &json!({"active": true})).status,
        404,
        "keys go with their account"
    );
}

#[test]
fn an_account_can_be_renamed() {
    let (listener, _fixture) = TestListener::with_identities();
    let blue = listener.create("/admin/v1/accounts", &json!({"name": "blue"}));
    listener.create("/admin/v1/accounts", &json!({"name": "green"}));
    for taken in ["Green", "main"] {
        assert_eq!(
            listener.send_json("PUT", "/admin/v1/accounts/blue", &json!({"name": taken})).status,
            409,
            "{taken}"
        );
    }
    let red = listener.send_json("PUT", "/admin/v1/accounts/blue", &json!({"name": "Red"})).json();
    assert_eq!((&red["id"], red["name"].as_str()), (&blue["id"], Some("Red")));
    assert_eq!(
        (listener.get("/admin/v1/accounts/blue").status, listener.get("/admin/v1/accounts/red").status),
        (404, 200)
    );
    listener.create("/admin/v1/accounts", &json!({"name": "blue"}));
    for name in ["", " x", "123456789012", "a\nb"] {
        assert_eq!(
            listener.send_json("POST", "/admin/v1/accounts", &json!({"name": name})).status,
            400,
            "{name:?}"
        );
    }
    assert_eq!(listener.send(&TestRequest::new("DELETE", "/admin/v1/accounts/main")).status, 400);
}

#[test]
fn access_keys_can_be_imported() {
    let (listener, _fixture) = TestListener::with_identities();
    let imported =
        json!({"access_key": "OLDKEY", "secret_key": "old-secret", "expires": "2099-01-01T00:00:00Z"});
    let key = listener.create("/admin/v1/keys", &imported);
    assert_eq!((&key["access_key"], &key["secret_key"]), (&imported["access_key"], &imported["secret_key"]));
    assert_eq!(key["expires"], "2099-01-01T00:00:00.000Z");
    for (body, status) in [
        (imported.clone(), 409),
        (json!({"access_key": ACCESS_KEY, "secret_key": "x"}), 409),
        (json!({"access_key": "ANOTHER"}), 400),
        (json!({"access_key": "a/b", "secret_key": "x"}), 400),
        (json!({"access_key": "ANOTHER", "secret_key": ""}), 400),
        (json!({"expires": "soon"}), 400),
        (json!({"policy": "{"}), 400),
        (json!({"user": "nobody"}), 404),
    ] {
        assert_eq!(listener.send_json("POST", "/admin/v1/keys", &body).status, status, "{body}");
    }
    // A set-up file replaces a key, but not with an empty secret.
    let setup = json!({"key": [{"access_key": "OLDKEY", "secret_key": ""}]});
    assert_eq!(listener.send_json("POST", "/admin/v1/setup", &setup).status, 400);
    // A body that an editor saved with a byte order mark is read like any other.
    let again = TestRequest::new("POST", "/admin/v1/keys").json(format!("\u{feff}{imported}"));
    assert_eq!(listener.send(&again).status, 409);
}

#[test]
fn a_revocation_deletes_the_keys_and_keeps_the_user() {
    let (listener, _fixture) = TestListener::with_identities();
    let user =
        listener.create("/admin/v1/users", &json!({"name": "ann", "policies": ["AdministratorAccess"]}));
    listener.create("/admin/v1/keys", &json!({"user": "ann"}));
    for (target, status) in [
        ("/admin/v1/users/ann?only_access=yes", 400),
        ("/admin/v1/users/bob?only_access=true", 404),
        ("/admin/v1/users/ann?only_access=true&force=true", 204),
    ] {
        assert_eq!(listener.send(&TestRequest::new("DELETE", target)).status, status, "{target}");
    }
    assert_eq!(listener.get("/admin/v1/keys?user=ann").json()["keys"], json!([]));
    assert_eq!(listener.get("/admin/v1/users").json()["users"], json!([user]));
}

#[test]
fn unknown_parameters_are_refused() {
    let (listener, _fixture) = TestListener::with_identities();
    for target in [
        "/admin/v1/users?user=x",
        "/admin/v1/keys?force=true",
        "/admin/v1/accounts?after=x",
        "/admin/v1/users?account",
    ] {
        assert_eq!(listener.get(target).status, 400, "{target}");
    }
    assert_eq!(listener.get("/admin/v1/users?account=nobody").status, 404);
}

#[test]
fn an_import_changes_only_its_own_identities() {
    let (listener, _fixture) = TestListener::with_identities();
    let send = |source: &str, step: &str, name: &str, secret: &str| {
        let entry = json!({ "kind": "user", "name": name, "secret_key": secret });
        listener.send_json(
            "POST",
            "/admin/v1/identities",
            &json!({ "source": source, "step": step, "entry": entry }),
        )
    };
    for (step, secret, changes) in [
        ("compare", "one", json!(["missing"])),
        ("apply", "one", json!(["missing"])),
        ("apply", "one", json!([])),
        ("compare", "two", json!(["access key"])),
        ("apply", "two", json!(["access key"])),
        ("disable", "", json!(["disabled"])),
        ("compare", "two", json!(["status"])),
    ] {
        assert_eq!(send("old", step, "Ann B", secret).json()["changes"], changes, "{step} {secret}");
    }
    listener.create("/admin/v1/users", &json!({ "name": "ben" }));
    listener.create("/admin/v1/keys", &json!({ "user": "ben", "access_key": "KEY", "secret_key": "x" }));
    assert_eq!(send("old", "apply", "ben", "one").status, 409);
    assert_eq!(send("old", "delete", "ben", "").status, 404);
    assert_eq!(send("other", "delete", "Ann B", "").status, 404);
    let listed = listener.send(&TestRequest::new("GET", "/admin/v1/identities")).json();
    let imported = json!({ "kind": "user", "name": "Ann B", "disabled": true, "source": "old" });
    assert_eq!((&listed["identities"][0], &listed["identities"][1]["source"]), (&imported, &Value::Null));
    assert_eq!(send("old", "delete", "Ann B", "").status, 200);
}

#[test]
fn an_import_does_not_bring_back_what_was_revoked_here() {
    let (listener, _fixture) = TestListener::with_identities();
    let apply = || {
        let entry = json!({ "kind": "user", "name": "ann", "secret_key": "leaked" });
        let import = json!({ "source": "old", "step": "apply", "entry": entry });
        listener.send_json("POST", "/admin/v1/identities", &import).json()["changes"].clone()
    };
    assert_eq!(apply(), json!(["missing"]));
    listener.send_json("PUT", "/admin/v1/keys/ann", &json!({ "active": false }));
    assert_eq!([apply(), apply()].map(|changes| changes == json!(["revoked here", "access key"])), [true; 2]);
    assert_eq!(listener.get("/admin/v1/keys?user=ann").json()["keys"][0]["active"], false);
    listener.send_json("PUT", "/admin/v1/keys/ann", &json!({ "active": true }));
    assert_eq!(apply(), json!([]));
    assert_eq!(listener.send(&TestRequest::new("DELETE", "/admin/v1/users/ann?force=true")).status, 204);
    assert_eq!(apply(), json!(["revoked here", "missing"]));
    assert_eq!(listener.get("/admin/v1/users").json()["users"], json!([]));
}
