//! A setup file gives access only to the people and keys that it means.

use serde_json::Value;
use serde_json::json;

use super::Server;
use super::actors::PASSWORD;
use super::actors::signed_in;
use super::sharing::caller;
use crate::iam::IamContext;
use crate::iam::Name;
use crate::iam::revocation;
use crate::ops::setup;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

impl Server {
    async fn apply(&self, file: Value) -> Result<Vec<String>, Error> {
        let (operator, file) =
            (self.service.operator("ApplySetup", None), serde_json::from_value(file).unwrap());
        Box::pin(setup::apply_file(&self.service, &operator, &file)).await
    }
}

fn reader(name: &str, home: &Value) -> Value {
    json!({ "user": [{ "name": name, "policies": ["AmazonS3ReadOnlyAccess"], "home": home }] })
}

#[actix_rt::test]
async fn a_person_who_has_chosen_a_name_does_not_get_the_policies_of_its_entry() {
    let server = Server::with_file().await;
    let joined = server.join(&json!({ "home": true, "quota": 1000 }), "backup").await;
    let stranger = signed_in(&joined).unwrap();
    for home in [Value::Null, json!("home-of-another")] {
        let refusal = server.apply(reader("Backup", &home)).await.unwrap_err();
        assert_eq!(refusal.code, ErrorCode::EntityAlreadyExists, "{home}");
    }
    assert!(!server.reads(&stranger).await);
    server.apply(reader("backup", &joined.1["home"])).await.unwrap();
    assert!(server.reads(&stranger).await, "the home identifies the person");
}

#[actix_rt::test]
async fn an_entry_applies_to_a_name_that_an_administrator_has_chosen() {
    let server = Server::with_file().await;
    server.join(&json!({ "home": false, "name": "ann" }), "ann").await;
    server.join(&json!({ "home": false }), "bob").await;
    assert!(server.apply(reader("bob", &Value::Null)).await.is_err());
    server.apply(json!({ "user": [{ "name": "bob" }] })).await.unwrap();
    server.administer("UpdateUser", &[("UserName", "bob"), ("NewUserName", "robert")]).await;
    for name in ["ann", "robert"] {
        server.apply(reader(name, &Value::Null)).await.unwrap();
        assert!(server.reads(&server.password_session(name, PASSWORD).await.unwrap()).await, "{name}");
    }
}

#[actix_rt::test]
async fn no_file_brings_back_a_secret_that_has_ended_with_a_compromise() {
    let server = Server::with_file().await;
    let works_after = async |secret: &str| {
        let mut file = reader("ann", &Value::Null);
        file["key"] = json!([{ "user": "ann", "access_key": "ANN", "secret_key": secret }]);
        server.apply(file).await.unwrap();
        server.reads(&caller("ANN", secret, None)).await
    };
    assert!(works_after("leaked-secret").await);
    let (operator, ann) =
        (server.service.operator("DeleteUser", None), Name::new("ann", Name::SHORT).unwrap());
    let call = IamContext::new(server.service.iam(), &operator, revocation::ACTION).unwrap();
    Box::pin(revocation::revoke(&call, &ann)).await.unwrap();
    assert!(works_after("second-secret").await && !works_after("leaked-secret").await);
}

#[actix_rt::test]
async fn a_revoked_key_comes_back_only_with_a_new_secret_or_a_new_user() {
    let server = Server::with_file().await;
    let works_after = async |secret: &str| {
        let mut file = reader("ann", &Value::Null);
        file["key"] = json!([{ "user": "ann", "access_key": "ANN", "secret_key": secret }]);
        server.apply(file).await.unwrap();
        server.reads(&caller("ANN", secret, None)).await
    };
    assert!(works_after("first-secret").await && works_after("first-secret").await);
    server.administer("DeleteAccessKey", &[("UserName", "ann"), ("AccessKeyId", "ANN")]).await;
    assert!(!works_after("first-secret").await, "a deleted key");
    assert!(works_after("second-secret").await);
    let replaced = server.set_secret("ann", "ANN", "third-secret").await;
    assert!(!works_after("second-secret").await && server.reads(&replaced).await, "a replaced secret");
    server.remove_person("ann").await;
    assert!(works_after("second-secret").await, "the file restores a deleted user as a whole");
}
