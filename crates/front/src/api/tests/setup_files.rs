//! A setup file gives access only to the people and keys that it means.

use serde_json::Value;
use serde_json::json;

use super::Server;
use super::actors::PASSWORD;
use super::actors::signed_in;
use super::sharing::caller;
use super::sharing::field;
use crate::auth::Secret;
use crate::iam::IamContext;
use crate::iam::Name;
use crate::iam::access_key;
use crate::iam::access_key::AccessKeyChange;
use crate::iam::access_key::CreateAccessKeyInput;
use crate::iam::access_key::TargetUser;
use crate::iam::account;
use crate::iam::export::ExportedSetup;
use crate::iam::revocation;
use crate::ops::setup;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

impl Server {
    pub(super) async fn end_compromise(&self, name: &str) {
        let operator = self.service.operator("DeleteUser", None);
        let call = IamContext::new(self.service.iam(), &operator, revocation::ACTION).unwrap();
        Box::pin(revocation::revoke(&call, &Name::new(name, Name::SHORT).unwrap())).await.unwrap();
    }

    /// Returns the identities of the main account as a setup file, with their secrets.
    async fn exported(&self) -> Value {
        let (operator, mut export) = (self.service.operator("ExportSetup", None), ExportedSetup::default());
        let call = IamContext::new(self.service.iam(), &operator, "iam:GetAccount").unwrap();
        let main = account::find(&call, "main").await.unwrap();
        Box::pin(self.service.iam().export(&[main], true, &mut export)).await.unwrap();
        serde_json::to_value(export.setup).unwrap()
    }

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
async fn an_invited_person_does_not_get_the_entry_of_a_namesake_with_another_home() {
    let server = Server::with_file().await;
    let joined = server.join(&json!({ "name": "ann", "home": true, "quota": 1000 }), "ann").await;
    let refusal = server.apply(reader("ann", &json!("home-of-another"))).await.unwrap_err();
    assert_eq!(refusal.code, ErrorCode::EntityAlreadyExists);
    assert!(!server.reads(&signed_in(&joined).unwrap()).await);
    server.apply(reader("ann", &joined.1["home"])).await.unwrap();
}

#[actix_rt::test]
async fn an_export_keeps_that_a_person_has_chosen_a_name() {
    let (old, new) = (Server::new(), Server::new());
    old.join(&json!({ "home": false }), "backup").await;
    let file = json!({ "user": old.exported().await["user"] });
    new.apply(reader("backup", &Value::Null)).await.unwrap();
    new.administer("CreateAccessKey", &[("UserName", "backup")]).await;
    assert!(
        new.apply(file.clone()).await.is_err(),
        "the user of a program must not get the person's password"
    );
    new.remove_person("backup").await;
    let mut misspelt = file.clone();
    misspelt["user"][0]["groups"] = json!(["typo"]);
    assert!(new.apply(misspelt).await.is_err());
    new.apply(file.clone()).await.unwrap();
    assert_eq!(new.apply(file).await.unwrap(), [""; 0]);
    assert_eq!(
        new.apply(reader("backup", &Value::Null)).await.unwrap_err().code,
        ErrorCode::EntityAlreadyExists
    );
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
    let works_after = async |secret: &str, renewed: &Value| {
        let mut file = reader("ann", &Value::Null);
        file["key"] = json!([{ "user": "ann", "access_key": "ANN", "secret_key": secret }]);
        file["key"][0]["renewed_after"] = renewed.clone();
        server.apply(file).await.unwrap();
        server.reads(&caller("ANN", secret, None)).await
    };
    assert!(
        works_after("replaced-secret", &Value::Null).await
            && works_after("leaked-secret", &Value::Null).await
    );
    server.end_compromise("ann").await;
    assert!(!works_after("replaced-secret", &Value::Null).await, "a secret that the server no longer knew");
    let file = json!({ "key": [{ "user": "ann", "access_key": "ANN", "secret_key": "second-secret" }] });
    let advice = server.apply(file).await.unwrap().concat();
    let renewed = &json!(advice.split('"').nth(1).unwrap());
    assert!(works_after("second-secret", renewed).await && !works_after("leaked-secret", renewed).await);
    server.end_compromise("ann").await;
    assert!(!works_after("third-secret", renewed).await, "a file from before the second leak");
}

#[actix_rt::test]
async fn only_an_export_from_after_a_compromise_restores_the_password_of_a_deleted_user() {
    let server = Server::with_file().await;
    server.join(&json!({ "home": false, "name": "ann" }), "ann").await;
    let before = server.exported().await;
    server.end_compromise("ann").await;
    server.administer("UpdateLoginProfile", &[("UserName", "ann"), ("Password", "Renewed-pass2")]).await;
    let after = server.exported().await;
    for (mut file, password, works) in [(before, PASSWORD, false), (after, "Renewed-pass2", true)] {
        file["user"][0]["exported"] = Value::Null;
        server.remove_person("ann").await;
        let changes = server.apply(file).await.unwrap();
        assert_eq!(server.password_session("ann", password).await.is_some(), works, "{changes:?}");
        assert_eq!(changes.iter().any(|change| change.contains("password not used")), !works);
    }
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

#[actix_rt::test]
async fn an_export_does_not_bring_back_a_deleted_key_of_the_root_user() {
    let server = Server::with_file().await;
    let created = server.call("iam", "Action=CreateAccessKey").await;
    let (id, secret) = (field(&created, "AccessKeyId"), field(&created, "SecretAccessKey"));
    let (export, intruder) = (server.exported().await, caller(id, secret, None));
    assert!(server.reads(&intruder).await);
    server.administer("DeleteAccessKey", &[("AccessKeyId", id)]).await;
    assert!(server.apply(export).await.unwrap().concat().contains("not used"));
    assert!(!server.reads(&intruder).await);
}

#[actix_rt::test]
async fn no_file_brings_back_an_earlier_secret_of_any_root_user() {
    let server = Server::with_file().await;
    server.apply(json!({ "account": [{ "name": "tenant" }] })).await.unwrap();
    let operator = server.service.operator("UpdateAccessKey", None);
    for (name, is_deleted) in [("main", false), ("tenant", false), ("tenant", true)] {
        let call = IamContext::new(server.service.iam(), &operator, "iam:UpdateAccessKey").unwrap();
        let account = account::find(&call, name).await.unwrap().id;
        let (call, root) = (call.about(account).unwrap(), &TargetUser::Root);
        let leaked = access_key::create(&call, root, &CreateAccessKeyInput::default()).await.unwrap();
        let id = &leaked.key.id;
        if is_deleted {
            access_key::delete(&call, root, id).await.unwrap();
        } else {
            let change =
                AccessKeyChange { secret: Some(Secret::new("new-secret".to_owned())), ..Default::default() };
            access_key::edit(&call, root, id, &change).await.unwrap();
        }
        let file =
            json!({ "key": [{ "account": name, "access_key": id, "secret_key": leaked.secret.expose() }] });
        assert!(setup::is_refusal(&server.apply(file).await.unwrap()[0]), "{name}");
        assert!(!access_key::matches(&call, id, &leaked.secret, None).await.unwrap(), "{name}");
    }
}

#[actix_rt::test]
async fn a_root_secret_that_a_file_has_replaced_stays_revoked() {
    let server = Server::with_file().await;
    let policy =
        r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"}]}"#;
    for (secret, policy, works) in [
        ("leaked-secret", None, true),
        ("second-secret", None, true),
        ("leaked-secret", None, false),
        ("second-secret", Some(policy), true),
    ] {
        server
            .apply(json!({ "key": [{ "access_key": "OWN", "secret_key": secret, "policy": policy }] }))
            .await
            .unwrap();
        assert_eq!(server.reads(&caller("OWN", secret, None)).await, works, "{secret}");
    }
}

#[actix_rt::test]
async fn a_key_stays_if_its_replacement_is_refused() {
    let server = Server::with_file().await;
    let all = json!({ "Statement": [{ "Effect": "Allow", "Action": "s3:*", "Resource": "*" }], "Version": "2012-10-17" }).to_string();
    let key = |id, secret, policy: Option<&str>| json!({ "access_key": id, "secret_key": secret, "policy": policy });
    let keys = [
        key("ONE", "plain-secret", None),
        key("TWO", "plain-secret", None),
        key("OWN", "first-secret", Some(&all)),
    ];
    server.apply(json!({ "key": keys })).await.unwrap();
    // Without a policy, it would be the third plain key.
    for policy in [Some("{typo"), None] {
        assert!(server.apply(json!({ "key": [key("OWN", "second-secret", policy)] })).await.is_err());
        assert!(server.reads(&caller("OWN", "first-secret", None)).await, "{policy:?}");
    }
}

#[actix_rt::test]
async fn an_expired_entry_does_not_hide_that_its_key_still_works() {
    let server = Server::with_file().await;
    let mut file = json!({ "key": [{ "access_key": "OWN", "secret_key": "second-secret", "expires": "2001-01-01T00:00:00Z" }] });
    assert!(!setup::is_refusal(&server.apply(file.clone()).await.unwrap()[0]), "there is no such key");
    server.apply(json!({ "key": [{ "access_key": "OWN", "secret_key": "leaked-secret" }] })).await.unwrap();
    assert!(setup::is_refusal(&server.apply(file.clone()).await.unwrap()[0]));
    file["key"][0]["active"] = json!(false);
    server.apply(file).await.unwrap();
    assert!(!server.reads(&caller("OWN", "leaked-secret", None)).await);
}

#[actix_rt::test]
async fn only_a_new_secret_enables_a_disabled_key() {
    let server = Server::with_file().await;
    let policy =
        r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"}]}"#;
    server
        .apply(json!({ "key": [{ "access_key": "OWN", "secret_key": "leaked-secret", "active": false }] }))
        .await
        .unwrap();
    for (secret, works) in [("leaked-secret", false), ("second-secret", true)] {
        server
            .apply(json!({ "key": [{ "access_key": "OWN", "secret_key": secret, "policy": policy }] }))
            .await
            .unwrap();
        assert_eq!(server.reads(&caller("OWN", secret, None)).await, works);
    }
}

#[actix_rt::test]
async fn an_export_restores_a_deleted_key_only_on_request() {
    let server = Server::with_file().await;
    for (name, deletes_user) in [("ann", false), ("bob", true)] {
        server.apply(reader(name, &Value::Null)).await.unwrap();
        server.administer("CreateAccessKey", &[("UserName", name)]).await;
        let mut file = server.exported().await;
        file["key"].as_array_mut().unwrap().retain(|key| key["user"] == name);
        let [id, secret] =
            ["access_key", "secret_key"].map(|field| file["key"][0][field].as_str().unwrap().to_owned());
        server.administer("DeleteAccessKey", &[("UserName", name), ("AccessKeyId", &id)]).await;
        let changes = server.apply(file.clone()).await.unwrap();
        assert!(changes.iter().any(|change| setup::is_refusal(change)), "{changes:?}");
        assert!(!server.reads(&caller(&id, &secret, None)).await);
        if deletes_user {
            server.remove_person(name).await;
            // The second run finds the user that the first one has created.
            for _ in 0..2 {
                let changes = server.apply(file.clone()).await.unwrap();
                assert!(changes.iter().any(|change| setup::is_refusal(change)), "{changes:?}");
                assert!(!server.reads(&caller(&id, &secret, None)).await);
            }
        }
        file["key"][0]["exported"] = Value::Null;
        server.apply(file).await.unwrap();
        assert!(server.reads(&caller(&id, &secret, None)).await, "{name}");
    }
}

#[actix_rt::test]
async fn an_export_restores_a_deleted_password_only_on_request_or_in_another_deployment() {
    for change in ["DeleteLoginProfile", "DeleteUser", "UpdateUser"] {
        let (server, other) = (Server::new(), Server::new());
        server.join(&json!({ "home": false, "name": "Ann" }), "Ann").await;
        let mut file = json!({ "user": server.exported().await["user"] });
        assert_eq!(server.apply(file.clone()).await.unwrap(), [""; 0]);
        match change {
            "DeleteUser" => server.remove_person("ann").await,
            "UpdateUser" => {
                drop(server.administer(change, &[("UserName", "ann"), ("NewUserName", "bea")]).await)
            }
            _ => drop(server.administer(change, &[("UserName", "ann")]).await),
        }
        let changes = server.apply(file.clone()).await.unwrap();
        let is_refusal = |line: &String| setup::is_refusal(line) && line.contains("remove `exported`");
        assert!(changes.iter().any(is_refusal), "{change}: {changes:?}");
        assert!(server.password_session("Ann", PASSWORD).await.is_none(), "{change}");
        other.apply(file.clone()).await.unwrap();
        assert!(other.password_session("Ann", PASSWORD).await.is_some(), "{change}");
        other.remove_person("ann").await;
        assert!(other.apply(file.clone()).await.unwrap().iter().any(is_refusal), "{change}");
        assert!(other.password_session("Ann", PASSWORD).await.is_none(), "{change}");
        file["user"][0]["exported"] = Value::Null;
        server.apply(file).await.unwrap();
        assert!(server.password_session("Ann", PASSWORD).await.is_some(), "{change}");
    }
}

#[actix_rt::test]
async fn an_export_gives_nothing_of_a_deleted_user_to_the_next_one_with_its_name() {
    let server = Server::with_file().await;
    server.apply(reader("ann", &Value::Null)).await.unwrap();
    let file = json!({ "user": server.exported().await["user"] });
    server.remove_person("ann").await;
    server.join(&json!({ "home": false, "name": "ann" }), "ann").await;
    let before = server.exported().await;
    let refusal = server.apply(file).await.unwrap_err();
    assert!(format!("{refusal:?}").contains("an earlier user"), "{refusal:?}");
    assert_eq!(server.exported().await, before);
}

#[actix_rt::test]
async fn an_exported_group_or_role_applies_only_to_itself_or_to_the_one_that_it_has_recreated() {
    let trust = json!({ "Statement": { "Effect": "Allow", "Principal": { "AWS": "*" }, "Action": "sts:AssumeRole" } });
    let trust = trust.to_string();
    for (kind, create, delete, parameters) in [
        ("group", "CreateGroup", "DeleteGroup", &[("GroupName", "ops")][..]),
        ("role", "CreateRole", "DeleteRole", &[("RoleName", "ops"), ("AssumeRolePolicyDocument", &trust)]),
    ] {
        let server = Server::new();
        server.administer(create, parameters).await;
        let file = json!({ kind: server.exported().await[kind] });
        server.administer(delete, &parameters[..1]).await;
        for server in [server, Server::new()] {
            assert_eq!(server.apply(file.clone()).await.unwrap().len(), 1);
            assert_eq!(server.apply(file.clone()).await.unwrap(), [""; 0]);
            server.administer(delete, &parameters[..1]).await;
            server.administer(create, parameters).await;
            assert!(
                format!("{:?}", server.apply(file.clone()).await.unwrap_err()).contains("an earlier"),
                "{kind}"
            );
        }
    }
}

#[actix_rt::test]
async fn a_copied_entry_of_another_deployment_is_bound_to_the_group_that_it_meets() {
    let (source, server, ops) = (Server::new(), Server::new(), [("GroupName", "ops")]);
    source.administer("CreateGroup", &ops).await;
    server.administer("CreateGroup", &ops).await;
    let entry = source.exported().await["group"][0].clone();
    let mut file = json!({ "group": [entry, entry] });
    file["group"][1]["name"] = "copy".into();
    for changes in [1, 0] {
        assert_eq!(server.apply(file.clone()).await.unwrap().len(), changes);
    }
    server.administer("DeleteGroup", &ops).await;
    server.administer("CreateGroup", &ops).await;
    assert!(format!("{:?}", server.apply(file).await.unwrap_err()).contains("an earlier group"));
}
