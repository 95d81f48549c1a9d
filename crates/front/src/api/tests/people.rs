//! Calls of the console for people: sessions, passwords, invitations.

use std::sync::Arc;

use actix_web::test::TestRequest;
use serde_json::Value;

use super::HOST;
use super::Head;
use super::Response;
use super::Server;
use super::credentials;
use crate::auth::Secret;
use crate::auth::sign;
use crate::auth::sign::Credentials;
use crate::auth::sign::SignedPayload;
use crate::config;
use crate::console::Console;
use crate::sys::clock::Clock as _;
use crate::sys::clock::SystemClock;

/// Credentials with a session token. It is empty for permanent ones.
struct Signer {
    credentials: Credentials,
    token: String,
}

impl Signer {
    fn root() -> Self {
        Self { credentials: credentials(), token: String::new() }
    }

    /// Reads the reply of a call that starts a session.
    fn of(reply: &Response) -> Self {
        let session = reply.json();
        Self::new(&session["access_key"], &session["secret_key"], &session["session_token"])
    }

    fn new(access_key: &Value, secret: &Value, token: &Value) -> Self {
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        let secret = Secret::new(text(secret));
        let credentials = Credentials { access_key: text(access_key), secret, ..credentials() };
        Self { credentials, token: text(token) }
    }
}

impl Response {
    fn json(&self) -> Value {
        assert_eq!(self.status, 200, "{}", self.text());
        serde_json::from_str(self.text()).unwrap()
    }

    /// Returns status and code of an error of the console's own calls.
    fn problem(&self) -> (u16, String) {
        let error: Value = serde_json::from_str(self.text()).unwrap();
        (self.status, error["code"].as_str().unwrap_or_default().to_owned())
    }
}

impl Server {
    /// Sends a call to the console.
    async fn console(&self, signer: Option<&Signer>, method: &str, name: &str, body: &str) -> Response {
        let uri = format!("/-/api/{name}");
        let mut request = TestRequest::with_uri(&uri).method(method.parse().unwrap());
        request = request.append_header(("host", HOST)).append_header(("content-length", body.len()));
        if let Some(Signer { credentials, token }) = signer {
            let token = [("x-amz-security-token", token.as_str())];
            let token = if token[0].1.is_empty() { &[][..] } else { &token };
            let (head, payload) = (Head::new(method, &uri, token), SignedPayload::of(body.as_bytes()));
            let signed = sign::sign_head(credentials, &head.head(), payload, SystemClock.now());
            for (name, value) in token {
                request = request.append_header((*name, *value));
            }
            for (name, value) in &signed.headers {
                request = request.append_header((*name, value.as_str()));
            }
        }
        let request = if body.is_empty() { request } else { request.set_payload(body.to_owned()) };
        let (request, payload) = request.to_http_parts();
        let console = Console::new(
            Arc::clone(&self.pipeline),
            config::Console { registration: true, ..config::Console::default() },
        );
        Response::of(method, console.serve(request, payload).await).await
    }

    /// Calls IAM. Returns the response.
    async fn iam_as(&self, signer: &Signer, form: &str) -> Response {
        let token = Some(signer.token.as_str()).filter(|token| !token.is_empty());
        self.call_as("iam", &signer.credentials, token, form).await
    }

    /// Creates a user with an access key, and returns the key.
    async fn user_with_key(&self, name: &str, policy: &str) -> Signer {
        let root = Signer::root();
        assert_eq!(self.iam_as(&root, &format!("Action=CreateUser&UserName={name}")).await.status, 200);
        let attach =
            format!("Action=AttachUserPolicy&UserName={name}&PolicyArn=arn:aws:iam::aws:policy/{policy}");
        assert_eq!(self.iam_as(&root, &attach).await.status, 200);
        let key = self.iam_as(&root, &format!("Action=CreateAccessKey&UserName={name}")).await;
        let text = |name: &str| Value::from(key.nested(name));
        Signer::new(&text("AccessKeyId"), &text("SecretAccessKey"), &"".into())
    }
}

impl Response {
    /// Returns the text of the first element with this name, at any depth.
    fn nested(&self, name: &str) -> String {
        let (_, rest) =
            self.text().split_once(&format!("<{name}>")).unwrap_or_else(|| panic!("{}", self.text()));
        rest.split('<').next().unwrap().to_owned()
    }
}

#[actix_rt::test]
async fn a_signed_in_person_uses_iam_and_renews_the_session() {
    let server = Server::new();
    let key = server.user_with_key("alice", "AdministratorAccess").await;
    let first = server.console(Some(&key), "POST", "session", "").await;
    let session = first.json();
    assert_eq!((&session["name"], &session["account"]), (&"alice".into(), &"000000000000".into()));
    assert_eq!(session["arn"], "arn:aws:iam::000000000000:user/alice");
    assert_eq!(session["seconds"], 12 * 3600);
    let renewed = server.console(Some(&Signer::of(&first)), "POST", "session", "").await;
    assert_ne!(renewed.json()["access_key"], session["access_key"]);

    let created = server.iam_as(&Signer::of(&renewed), "Action=CreateAccessKey").await;
    assert_eq!(created.status, 200, "{}", created.text());
    assert_eq!(server.console(Some(&key), "DELETE", "sessions", "").await.status, 200);
    for ended in [&first, &renewed] {
        let refused = server.iam_as(&Signer::of(ended), "Action=GetUser").await;
        assert_eq!((refused.status, refused.nested("Code")), (403, "InvalidClientTokenId".to_owned()));
    }
    let text = |name: &str| Value::from(created.nested(name));
    let lasting = Signer::new(&text("AccessKeyId"), &text("SecretAccessKey"), &"".into());
    assert_eq!(
        server.iam_as(&lasting, "Action=GetUser").await.status,
        200,
        "the new key outlives the session"
    );
    let again = server.console(Some(&key), "POST", "session", "").await;
    assert_eq!(server.iam_as(&Signer::of(&again), "Action=GetUser").await.status, 200);
}

/// People who look after the disks are administrators, even if they may not list users.
#[actix_rt::test]
async fn a_session_tells_who_is_an_administrator() {
    let server = Server::new();
    let key = server.user_with_key("alice", "AmazonS3ReadOnlyAccess").await;
    let is_administrator =
        async || server.console(Some(&key), "POST", "session", "").await.json()["administrator"].clone();
    assert_eq!(is_administrator().await, false);
    let policy = r#"{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"holdall:GetStatus","Resource":"*"}}"#;
    let policy = crate::auth::sign::encoded(policy);
    let form = format!("Action=PutUserPolicy&UserName=alice&PolicyName=disks&PolicyDocument={policy}");
    assert_eq!(server.iam_as(&Signer::root(), &form).await.status, 200);
    assert_eq!(is_administrator().await, true);
}

#[actix_rt::test]
async fn a_session_ends_with_its_access_key() {
    let server = Server::new();
    let key = server.user_with_key("alice", "AdministratorAccess").await;
    let session = Signer::of(&server.console(Some(&key), "POST", "session", "").await);
    let delete = format!("Action=DeleteAccessKey&AccessKeyId={}", key.credentials.access_key);
    assert_eq!(server.iam_as(&session, &delete).await.status, 200);
    assert_eq!(server.console(Some(&session), "POST", "session", "").await.problem().0, 400);
}

#[actix_rt::test]
async fn credentials_of_programs_cannot_sign_in() {
    let server = Server::new();
    let token = server.call("sts", "Action=GetSessionToken").await;
    let text = |name: &str| Value::from(token.nested(name));
    let signer = Signer::new(&text("AccessKeyId"), &text("SecretAccessKey"), &text("SessionToken"));
    let refused = server.console(Some(&signer), "POST", "session", "").await;
    assert_eq!(refused.problem(), (403, "AccessDenied".to_owned()));
    let refused = server.console(None, "POST", "session", "").await;
    assert_eq!(refused.problem(), (403, "MissingAuthenticationToken".to_owned()));
    assert_eq!(server.iam_as(&signer, "Action=ListUsers").await.status, 403);
}

/// A key with policies of its own must not become a key without them by way of a session.
#[actix_rt::test]
async fn keys_of_a_session_keep_the_policies_of_its_access_key() {
    use crate::iam::IamContext;
    use crate::iam::access_key;
    let server = Server::new();
    let root = server.service.operator("test", None);
    let call = IamContext::new(server.service.iam(), &root, "iam:CreateAccessKey").unwrap();
    let policy = r#"{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"iam:*","Resource":"*"}}"#;
    let new = access_key::CreateAccessKeyInput { policy: Some(policy.to_owned()), ..Default::default() };
    let limited = access_key::create(&call, &access_key::TargetUser::Root, &new).await.unwrap();
    let secret = limited.secret.expose().into();
    let key = Signer::new(&limited.key.id.as_str().into(), &secret, &"".into());
    let session = Signer::of(&server.console(Some(&key), "POST", "session", "").await);
    let created = server.iam_as(&session, "Action=CreateAccessKey").await;
    let Signer { credentials, .. } = Signer::new(
        &created.nested("AccessKeyId").into(),
        &created.nested("SecretAccessKey").into(),
        &"".into(),
    );
    let buckets = server.send_by((&credentials, SignedPayload::of(b"")), "GET", "/", &[], b"").await;
    assert_eq!(buckets.error(), (403, "AccessDenied".to_owned()));
}

impl Server {
    /// Signs in with a password.
    async fn sign_in(&self, user: &str, password: &str, more: &str) -> Response {
        let body = format!(r#"{{"user":"{user}","password":"{password}"{more}}}"#);
        self.console(None, "POST", "sign-in", &body).await
    }

    /// Calls IAM as root user, which must succeed.
    async fn root(&self, form: &str) -> Response {
        let response = self.iam_as(&Signer::root(), form).await;
        assert_eq!(response.status, 200, "{form}: {}", response.text());
        response
    }

    /// Returns status and code of an IAM call that must fail.
    async fn refused_as(&self, signer: &Signer, form: &str) -> (u16, String) {
        let response = self.iam_as(signer, form).await;
        assert_ne!(response.status, 200, "{form}");
        (response.status, response.nested("Code"))
    }
}

fn denied() -> (u16, String) {
    (403, "AccessDenied".to_owned())
}

#[actix_rt::test]
async fn a_user_signs_in_with_a_password_and_changes_it() {
    let server = Server::new();
    server.root("Action=CreateUser&UserName=Alice").await;
    let create = "Action=CreateLoginProfile&UserName=alice&PasswordResetRequired=true&Password=";
    let root = Signer::root();
    assert_eq!(server.refused_as(&root, &format!("{create}short")).await.1, "PasswordPolicyViolation");
    server.root(&format!("{create}First-pass1")).await;
    assert_eq!(server.refused_as(&root, &format!("{create}First-pass1")).await.1, "EntityAlreadyExists");
    let delete = server.refused_as(&root, "Action=DeleteUser&UserName=alice").await;
    assert_eq!(delete, (409, "DeleteConflict".to_owned()));

    let reset = server.sign_in("alice", "First-pass1", "").await;
    assert_eq!(reset.problem(), (403, "PasswordResetRequired".to_owned()));
    let same = server.sign_in("alice", "First-pass1", r#","new_password":"First-pass1""#).await;
    assert_eq!(same.problem().1, "PasswordPolicyViolation");
    let first = server.sign_in("alice", "First-pass1", r#","new_password":"Second-pass2""#).await;
    assert_eq!(first.json()["name"], "Alice");
    assert_eq!(server.sign_in("alice", "First-pass1", "").await.problem(), denied());
    let second = Signer::of(&server.sign_in("ALICE", "Second-pass2", "").await);

    let change = "Action=ChangePassword&OldPassword=Second-pass2&NewPassword=Third-pass3";
    let wrong = "Action=ChangePassword&OldPassword=Second&NewPassword=Third-pass3";
    assert_eq!(server.refused_as(&second, wrong).await, denied());
    assert_eq!(server.iam_as(&second, change).await.status, 200);
    for ended in [&Signer::of(&first), &second] {
        assert_eq!(server.refused_as(ended, "Action=GetUser").await.1, "InvalidClientTokenId");
    }
    let third = Signer::of(&server.sign_in("alice", "Third-pass3", "").await);
    server.root("Action=DeleteLoginProfile&UserName=alice").await;
    assert_eq!(server.refused_as(&third, "Action=GetUser").await.1, "InvalidClientTokenId");
    assert_eq!(server.refused_as(&root, "Action=GetLoginProfile&UserName=alice").await.1, "NoSuchEntity");
    server.root("Action=DeleteUser&UserName=alice").await;
}

#[actix_rt::test]
async fn an_unknown_user_gets_the_same_answer() {
    let server = Server::new();
    server.root("Action=CreateUser&UserName=alice").await;
    server.root("Action=CreateUser&UserName=bob").await;
    server.root("Action=CreateLoginProfile&UserName=alice&Password=First-pass1").await;
    let answer = async |user, more| {
        let response = server.sign_in(user, "guess", more).await;
        (response.status, response.text().to_owned())
    };
    let known = answer("alice", "").await;
    assert_eq!(known.0, 403);
    for (user, more) in [("bob", ""), ("carol", ""), ("a/b", ""), ("alice", r#","account":"none""#)] {
        assert_eq!(answer(user, more).await, known, "{user}{more}");
    }
}

#[actix_rt::test]
async fn guesses_are_limited_for_each_user() {
    let server = Server::new();
    server.root("Action=CreateUser&UserName=alice").await;
    server.root("Action=CreateLoginProfile&UserName=alice&Password=First-pass1").await;
    for _ in 0..11 {
        assert_eq!(server.sign_in("alice", "guess", "").await.problem(), denied());
    }
    let limited = server.sign_in("alice", "First-pass1", "").await;
    assert_eq!(limited.problem(), (503, "SlowDown".to_owned()));
    let seconds: u32 = limited.header("retry-after").unwrap().parse().unwrap();
    assert!((30..=61).contains(&seconds), "{seconds}");
}

#[actix_rt::test]
async fn the_password_policy_is_kept() {
    let server = Server::new();
    let root = Signer::root();
    assert_eq!(server.refused_as(&root, "Action=GetAccountPasswordPolicy").await.1, "NoSuchEntity");
    server.root("Action=CreateUser&UserName=alice").await;
    server.root("Action=CreateLoginProfile&UserName=alice&Password=First-pass1").await;
    let policy = "Action=UpdateAccountPasswordPolicy&MinimumPasswordLength=12&PasswordReusePrevention=2";
    server.root(policy).await;
    let stored = server.root("Action=GetAccountPasswordPolicy").await;
    assert_eq!(stored.nested("MinimumPasswordLength"), "12");
    assert_eq!(stored.nested("AllowUsersToChangePassword"), "false");
    let alice = Signer::of(&server.sign_in("alice", "First-pass1", "").await);
    let change = "Action=ChangePassword&OldPassword=First-pass1&NewPassword=long-enough-now";
    assert_eq!(server.refused_as(&alice, change).await, denied());
    let own = server.sign_in("alice", "First-pass1", r#","new_password":"long-enough-now""#).await;
    assert_eq!(own.problem(), denied());
    server.root(&format!("{policy}&AllowUsersToChangePassword=true")).await;
    assert_eq!(server.iam_as(&alice, change).await.status, 200);
    server.root("Action=DeleteAccountPasswordPolicy").await;
    assert_eq!(server.refused_as(&root, "Action=DeleteAccountPasswordPolicy").await.1, "NoSuchEntity");
}

#[actix_rt::test]
async fn an_invitation_works_once() {
    let server = Server::new();
    server.root("Action=CreateGroup&GroupName=staff").await;
    let root = Signer::root();
    let invite = r#"{"name":"alice","groups":["staff"],"home":true,"quota":5}"#;
    let invited = server.console(Some(&root), "POST", "invitations", invite).await.json();
    let code = invited["code"].as_str().unwrap();
    let read = format!(r#"{{"code":"{code}"}}"#);
    for _ in 0..2 {
        // Mail programs open links before people do.
        assert_eq!(server.console(None, "POST", "invitation", &read).await.json()["name"], "alice");
    }
    let listed = server.console(Some(&root), "GET", "invitations", "").await;
    assert!(!listed.text().contains(code), "the code cannot be read again");
    let weak = format!(r#"{{"code":"{code}","password":"weak"}}"#);
    assert_eq!(server.console(None, "POST", "register", &weak).await.problem().1, "PasswordPolicyViolation");
    let register = format!(r#"{{"code":"{code}","name":"root","password":"First-pass1"}}"#);
    let session = server.console(None, "POST", "register", &register).await;
    assert_eq!(session.json()["name"], "alice", "the name of the invitation counts");
    let again = server.console(None, "POST", "register", &register).await;
    assert_eq!(again.problem(), (404, "NoSuchEntity".to_owned()));
    assert!(server.root("Action=ListGroupsForUser&UserName=alice").await.text().contains("staff"));

    let bucket = session.json()["home"].as_str().unwrap().to_owned();
    let alice = Signer::of(&session);
    let put = async |path: String, body: &[u8]| {
        let token = [("x-amz-security-token", alice.token.as_str())];
        let by = (&alice.credentials, SignedPayload::of(body));
        server.send_by(by, "PUT", &path, &token, body).await.status
    };
    assert_eq!(put(format!("/{bucket}/a"), b"1234").await, 200);
    assert_eq!(put(format!("/{bucket}/b"), b"1234").await, 403, "the quota is full");
    assert_eq!(server.send("PUT", "/other", &[], b"").await.status, 200);
    assert_eq!(put("/other/a".to_owned(), b"1").await, 403);
    assert_eq!(put("/mine".to_owned(), b"").await, 403, "the policy covers nothing else");
    let more = r#"{"user":"alice","quota":100}"#;
    assert_eq!(server.console(Some(&root), "PUT", "home", more).await.json()["bucket"], bucket.as_str());
    assert_eq!(put(format!("/{bucket}/b"), b"1234").await, 200);
}

#[actix_rt::test]
async fn an_invitation_gives_nothing_that_its_creator_may_not_give() {
    let server = Server::new();
    let limited = server.user_with_key("carol", "AmazonS3FullAccess").await;
    let invite = r#"{"home":false}"#;
    assert_eq!(server.console(Some(&limited), "POST", "invitations", invite).await.problem(), denied());
    let policy = "%7B%22Version%22%3A%222012-10-17%22%2C%22Statement%22%3A%7B%22Effect%22%3A%22Allow%22%2C%22Action%22%3A%5B%22iam%3ACreateUser%22%2C%22iam%3ACreateLoginProfile%22%5D%2C%22Resource%22%3A%22%2A%22%7D%7D";
    server.root(&format!("Action=PutUserPolicy&UserName=carol&PolicyName=p&PolicyDocument={policy}")).await;
    let invited = server.console(Some(&limited), "POST", "invitations", invite).await;
    assert_eq!(invited.status, 200, "{}", invited.text());
    let admin = r#"{"home":false,"policies":["arn:aws:iam::aws:policy/AdministratorAccess"]}"#;
    assert_eq!(server.console(Some(&limited), "POST", "invitations", admin).await.problem(), denied());
    let list = server.console(Some(&Signer::root()), "GET", "invitations", "").await.json();
    let revoke = format!(r#"{{"id":{}}}"#, list[0]["id"]);
    assert_eq!(server.console(Some(&limited), "DELETE", "invitations", &revoke).await.status, 200);
    let code = format!(r#"{{"code":{},"name":"bob","password":"First-pass1"}}"#, invited.json()["code"]);
    assert_eq!(server.console(None, "POST", "register", &code).await.problem().1, "NoSuchEntity");
}

#[actix_rt::test]
async fn people_can_register_if_the_settings_allow_it() {
    let server = Server::new();
    let register = |name: &str| format!(r#"{{"name":"{name}","password":"First-pass1"}}"#);
    let session = server.console(None, "POST", "register", &register("dave")).await.json();
    assert!(session["home"].as_str().unwrap().starts_with("home-dave-"), "{session}");
    let taken = server.console(None, "POST", "register", &register("dave")).await;
    assert_eq!(taken.problem(), (409, "EntityAlreadyExists".to_owned()));
    for number in 0..8 {
        let name = register(&format!("user{number}"));
        assert_eq!(server.console(None, "POST", "register", &name).await.status, 200);
    }
    assert_eq!(server.console(None, "POST", "register", &register("last")).await.problem().0, 503);
}

/// An identity-based policy with two statements, percent-encoded.
const TWO_STATEMENTS: &str = "%7B%22Version%22%3A%222012-10-17%22%2C%22Statement%22%3A%5B%7B%22Effect%22%3A%22Allow%22%2C%22Action%22%3A%22s3%3A%2A%22%2C%22Resource%22%3A%22%2A%22%7D%2C%7B%22Effect%22%3A%22Deny%22%2C%22Action%22%3A%22s3%3ADeleteObject%22%2C%22Resource%22%3A%22%2A%22%2C%22Condition%22%3A%7B%22StringEquals%22%3A%7B%22aws%3ASourceVpc%22%3A%22v%22%7D%7D%7D%5D%7D";

#[actix_rt::test]
async fn the_simulator_names_the_deciding_statement() {
    let server = Server::new();
    server.root("Action=CreateUser&UserName=alice").await;
    server
        .root(&format!("Action=PutUserPolicy&UserName=alice&PolicyName=p&PolicyDocument={TWO_STATEMENTS}"))
        .await;
    let simulate = "Action=SimulatePrincipalPolicy&PolicySourceArn=arn:aws:iam::000000000000:user/alice&ActionNames.member.1=s3:DeleteObject&ActionNames.member.2=iam:GetUser&ResourceArns.member.1=arn:aws:s3:::b/k";
    let results = async |more: &str| {
        let response = server.root(&format!("{simulate}{more}")).await;
        let result = response.xml().child("SimulatePrincipalPolicyResult").unwrap().clone();
        result.child("EvaluationResults").unwrap().all("member").cloned().collect::<Vec<_>>()
    };
    let plain = results("").await;
    let decisions: Vec<_> = plain.iter().map(|result| result.text_of("EvalDecision").unwrap()).collect();
    assert_eq!(decisions, ["allowed", "implicitDeny"]);
    let missing = plain[0].child("MissingContextValues").unwrap();
    assert!(format!("{missing:?}").contains("aws:SourceVpc"), "{missing:?}");
    assert!(plain[1].child("MatchedStatements").unwrap().all("member").next().is_none());
    let entry = "&ContextEntries.member.1.ContextKeyName=aws:SourceVpc&ContextEntries.member.1.ContextKeyValues.member.1=v&ContextEntries.member.1.ContextKeyType=string";
    let denied = results(entry).await;
    assert_eq!(denied[0].text_of("EvalDecision"), Some("explicitDeny"));
    let statement = denied[0].child("MatchedStatements").unwrap().child("member").unwrap();
    assert_eq!(statement.text_of("SourcePolicyId"), Some("user_alice_p"));
    assert_eq!(statement.child("StartPosition").unwrap().text_of("Column"), Some("88"));
}

#[actix_rt::test]
async fn policies_are_simulated_before_they_are_stored() {
    let server = Server::new();
    let simulate = format!(
        "Action=SimulateCustomPolicy&PolicyInputList.member.1={TWO_STATEMENTS}&ActionNames.member.1=s3:GetObject"
    );
    assert_eq!(server.root(&simulate).await.nested("EvalDecision"), "allowed");
    let root = Signer::root();
    let wrong =
        "Action=SimulateCustomPolicy&PolicyInputList.member.1=%7B%7D&ActionNames.member.1=s3:GetObject";
    assert_eq!(server.refused_as(&root, wrong).await, (400, "InvalidInput".to_owned()));
}
