//! Accounts for the public: the second factor, resets of passwords, the list of sessions, and the search for users.

use serde_json::Value;
use serde_json::json;

use super::Server;
use super::files::Person;
use super::files::column;
use super::sharing::Caller;
use super::sharing::caller;
use super::sharing::root;
use crate::iam::people::second_factor::code_of;
use crate::sys::clock::Clock as _;
use crate::sys::clock::SystemClock;

const PASSWORD: &str = "First-pass1";

fn caller_of(session: &Value) -> Caller {
    let text = |name: &str| session[name].as_str().unwrap_or_else(|| panic!("{session}"));
    caller(text("access_key"), text("secret_key"), Some(text("session_token")))
}

impl Server {
    async fn signed_in(&self, user: &str, password: &str, code: &Value) -> Value {
        self.api(None, "POST", "sign-in", &json!({ "user": user, "password": password, "code": code }))
            .await
            .1
    }

    async fn account_of(&self, caller: &Caller) -> (u16, Value) {
        self.api(Some(caller), "GET", "account", &Value::Null).await
    }

    async fn reset_token(&self, user: &str) -> Value {
        self.api(Some(&root()), "POST", "users/reset-link", &json!({ "user": user })).await.1["token"].clone()
    }

    async fn found_users(&self, text: &str) -> Vec<Value> {
        column(
            &self.api(Some(&root()), "POST", "users/search", &json!({ "text": text })).await.1["users"],
            "name",
        )
    }
}

impl Person<'_> {
    async fn account(&self, method: &str, name: &str, document: Value) -> (u16, Value) {
        self.server.api(Some(&self.caller), method, &format!("account{name}"), &document).await
    }

    /// Turns the second factor on. Returns the code that did it, the next code, and the reply.
    async fn second_factor(&self) -> (Value, Value, Value) {
        let (_, setup) = self.account("POST", "/second-factor", json!({ "password": PASSWORD })).await;
        let code =
            |later| json!(code_of(setup["secret"].as_str().unwrap(), SystemClock.now().as_secs() + later));
        let (used, next) = (code(0), code(30));
        let (status, reply) =
            self.account("PUT", "/second-factor", json!({ "token": setup["token"], "code": used })).await;
        assert_eq!(status, 200, "{reply}");
        (used, next, reply)
    }
}

#[actix_rt::test]
async fn each_code_of_a_second_factor_works_once() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    let (_, refused) = ada.account("POST", "/second-factor", json!({ "password": "guessed" })).await;
    assert_eq!(refused["code"], "WrongPassword");
    let (used, next, reply) = ada.second_factor().await;
    assert_ne!(server.account_of(&ada.caller).await.0, 200, "older sessions end");
    assert_eq!(server.signed_in("ada", PASSWORD, &Value::Null).await["code"], "SecondFactorRequired");
    assert_eq!(server.signed_in("ada", PASSWORD, &used).await["code"], "WrongCode");
    for code in [&next, &reply["recovery_codes"][3]] {
        assert_eq!(server.signed_in("ada", "guessed", code).await["code"], "AccessDenied");
        assert_eq!(
            server.account_of(&caller_of(&server.signed_in("ada", PASSWORD, code).await)).await.0,
            200
        );
        assert_eq!(server.signed_in("ada", PASSWORD, code).await["code"], "WrongCode");
    }
    assert_eq!(server.account_of(&caller_of(&reply["session"])).await.1["recovery_codes"], 9);
}

#[actix_rt::test]
async fn guessed_codes_are_limited() {
    let server = Server::new();
    let (_, next, reply) = server.registered("ada", 1000).await.second_factor().await;
    for _ in 0..12 {
        server.signed_in("ada", PASSWORD, &json!("guessed")).await;
    }
    assert_eq!(server.signed_in("ada", PASSWORD, &next).await["code"], "SlowDown");
    caller_of(&server.signed_in("ada", PASSWORD, &reply["recovery_codes"][0]).await);
}

#[actix_rt::test]
async fn a_reset_works_once_ends_sessions_and_keeps_the_second_factor() {
    let server = Server::new();
    let (_, next, reply) = server.registered("ada", 1000).await.second_factor().await;
    let (first, second) = (server.reset_token("ada").await, server.reset_token("ada").await);
    for (token, status) in [(&first, 200), (&first, 404), (&second, 404), (&json!("guessed"), 404)] {
        let reset = json!({ "token": token, "password": "Second-pass2" });
        assert_eq!(server.api(None, "POST", "reset-password", &reset).await.0, status);
    }
    assert_ne!(server.account_of(&caller_of(&reply["session"])).await.0, 200);
    assert_eq!(server.signed_in("ada", "Second-pass2", &Value::Null).await["code"], "SecondFactorRequired");
    caller_of(&server.signed_in("ada", "Second-pass2", &next).await);
}

#[actix_rt::test]
async fn a_reset_link_works_only_while_its_creator_may_set_the_password() {
    let server = Server::new();
    server.registered("ada", 1000).await;
    let dan = server.user("dan", "iam:UpdateLoginProfile").await;
    let (_, link) = server.api(Some(&dan), "POST", "users/reset-link", &json!({ "user": "ada" })).await;
    assert_eq!(server.api(None, "POST", "reset-password", &json!({ "token": link["token"] })).await.0, 200);
    server.administer("DeleteUserPolicy", &[("UserName", "dan"), ("PolicyName", "p")]).await;
    let reset = json!({ "token": link["token"], "password": "Second-pass2" });
    assert_eq!(server.api(None, "POST", "reset-password", &reset).await.0, 404);
}

#[actix_rt::test]
async fn a_person_cannot_administer_other_people() {
    let server = Server::new();
    let (ada, _bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    let bob = json!({ "user": "bob" });
    let calls = [
        ("POST", "users/search", &Value::Null),
        ("POST", "users/approve", &bob),
        ("POST", "users/reset-link", &bob),
        ("POST", "users/reset-link", &json!({ "user": "ada" })),
        ("DELETE", "users/second-factor", &bob),
        ("DELETE", "users/second-factor", &json!({ "user": "ada" })),
        ("DELETE", "users/email", &bob),
        ("DELETE", "users/email", &json!({ "user": "ada" })),
        ("POST", "keys", &bob),
        ("GET", "keys?user=bob", &Value::Null),
        ("GET", "totals", &Value::Null),
        ("GET", "traffic", &Value::Null),
    ];
    for (method, name, document) in calls {
        assert_eq!(server.api(Some(&ada.caller), method, name, document).await.0, 403, "{name}");
    }
}

#[actix_rt::test]
async fn an_ended_session_ends_with_its_renewals_and_the_others_stay() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    let phone = server.signed_in("ada", PASSWORD, &Value::Null).await;
    let (_, renewed) = server.api(Some(&caller_of(&phone)), "POST", "session", &Value::Null).await;
    let current =
        async || column(&ada.account("GET", "/sessions", Value::Null).await.1["sessions"], "current");
    assert_eq!(current().await, [false, true]);
    assert_eq!(ada.account("DELETE", "/sessions", json!({ "id": phone["session_id"] })).await.0, 200);
    for session in [&phone, &renewed] {
        assert_ne!(server.account_of(&caller_of(session)).await.0, 200);
    }
    assert_eq!(current().await, [true]);
}

#[actix_rt::test]
async fn a_profile_follows_a_rename_and_is_not_inherited_with_the_name() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    assert_eq!(ada.account("PUT", "", json!({ "display_name": "Élise 王小明" })).await.0, 200);
    ada.second_factor().await;
    assert_eq!(server.call("iam", "Action=UpdateUser&UserName=ada&NewUserName=eve").await.status, 200);
    assert_eq!(server.signed_in("eve", PASSWORD, &Value::Null).await["code"], "SecondFactorRequired");
    assert_eq!(server.call("iam", "Action=CreateUser&UserName=ada").await.status, 200);
    for text in ["小明", "E\u{301}LISE", "v"] {
        assert_eq!(server.found_users(text).await, ["eve"], "{text}");
    }
    assert_eq!(server.found_users("").await, ["ada", "eve"]);
}

#[actix_rt::test]
async fn one_revocation_ends_all_that_an_intruder_can_have() {
    use crate::iam::revocation;
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    server
        .administer(
            "AttachUserPolicy",
            &[("UserName", "ada"), ("PolicyArn", "arn:aws:iam::aws:policy/IAMFullAccess")],
        )
        .await;
    ada.put(&["work/a"]).await;
    ada.call("PUT", "shares", json!({ "key": "work/", "name": "bob", "access": "read" })).await;
    let link =
        server.share(&ada.caller, json!({ "bucket": ada.home, "key": "work/a", "access": "read" })).await;
    let (_, invited) = server.api(Some(&ada.caller), "POST", "invitations", &json!({ "home": false })).await;
    let key = server.add_key("ada", Default::default()).await;
    let works = async || {
        [
            bob.s3("GET", (&ada.home, "work/a"), "").await.0,
            server.visit(&link).await.0,
            server.api(None, "POST", "invitation", &json!({ "code": invited["code"] })).await.0,
            server.act(&key, "GetCallerIdentity", &[]).await.status,
        ]
        .map(|status| status == 200)
    };
    assert_eq!(works().await, [true; 4]);
    let session = caller_of(&ada.second_factor().await.2["session"]);

    let operator = server.service.operator("DeleteUser", None);
    let call = crate::iam::IamContext::new(server.service.iam(), &operator, revocation::ACTION).unwrap();
    let name = crate::iam::Name::new("ada", crate::iam::Name::SHORT).unwrap();
    Box::pin(revocation::revoke(&call, &name)).await.unwrap();
    assert_eq!(works().await, [false; 4]);
    assert_ne!(server.act(&session, "GetCallerIdentity", &[]).await.status, 200);
    assert!(server.password_session("ada", PASSWORD).await.is_none(), "the old password");
    server.administer("UpdateLoginProfile", &[("UserName", "ada"), ("Password", "Second-pass2")]).await;
    let caller = server.password_session("ada", "Second-pass2").await.expect("no second factor is asked for");
    let ada = Person { server: &server, caller, home: ada.home.clone() };
    assert_eq!(ada.s3("GET", (&ada.home, "work/a"), "").await.0, 200);
}
