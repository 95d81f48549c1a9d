//! Short forms of the calls with which tests give and take permissions.

use serde_json::Value;
use serde_json::json;

use super::Response;
use super::Server;
use super::sharing::Caller;
use super::sharing::caller;
use super::sharing::field;
use super::sharing::root;
use crate::auth::Secret;
use crate::auth::sign;
use crate::auth::sign::SignedPayload;
use crate::iam::IamContext;
use crate::iam::Name;
use crate::iam::access_key;
use crate::iam::access_key::AccessKeyChange;
use crate::iam::access_key::CreateAccessKeyInput;
use crate::iam::access_key::TargetUser;

pub(super) const PASSWORD: &str = "Correct-horse-1";

/// Returns the ARN of a user or role: `user/ann`.
pub(super) fn arn(resource: &str) -> String {
    format!("arn:aws:iam::000000000000:{resource}")
}

/// Returns a policy with these statements.
pub(super) fn policy(statements: &[Value]) -> String {
    json!({ "Version": "2012-10-17", "Statement": statements }).to_string()
}

/// Returns a statement of an identity-based policy.
pub(super) fn statement(effect: &str, action: &str, resource: &str) -> Value {
    json!({ "Effect": effect, "Action": action, "Resource": resource })
}

/// Returns a trust policy for these principals.
pub(super) fn trust(principals: &[String]) -> String {
    policy(&[json!({ "Effect": "Allow", "Action": "sts:AssumeRole", "Principal": { "AWS": principals } })])
}

/// Returns the policy of `bkt` that lets these principals read.
pub(super) fn readers(principals: &[String]) -> String {
    let mut read = statement("Allow", "s3:GetObject", "arn:aws:s3:::bkt/*");
    read["Principal"] = json!({ "AWS": principals });
    policy(&[read])
}

/// Returns the credentials in a reply of IAM or STS, or `None` if the call has failed.
pub(super) fn issued(reply: &Response) -> Option<Caller> {
    let token = reply.text().contains("<SessionToken>").then(|| field(reply, "SessionToken"));
    (reply.status == 200).then(|| caller(field(reply, "AccessKeyId"), field(reply, "SecretAccessKey"), token))
}

/// Returns the credentials in the reply to a sign-in, or `None` if it has failed.
pub(super) fn signed_in((status, session): &(u16, Value)) -> Option<Caller> {
    let text = |name: &str| session[name].as_str().unwrap();
    (*status == 200).then(|| caller(text("access_key"), text("secret_key"), Some(text("session_token"))))
}

impl Server {
    /// Creates a server with the object `/bkt/file`.
    pub(super) async fn with_file() -> Self {
        let server = Self::with_bucket().await;
        assert_eq!(server.send("PUT", "/bkt/file", &[], b"content").await.status, 200);
        server
    }

    /// Calls IAM or STS.
    pub(super) async fn act(
        &self,
        (credentials, token): &Caller,
        action: &str,
        parameters: &[(&str, &str)],
    ) -> Response {
        let is_sts =
            ["AssumeRole", "GetSessionToken", "GetFederationToken", "GetCallerIdentity"].contains(&action);
        let pairs = [("Action", action)].into_iter().chain(parameters.iter().copied());
        let form: Vec<String> =
            pairs.map(|(name, value)| format!("{name}={}", sign::encoded(value))).collect();
        self.call_as(if is_sts { "sts" } else { "iam" }, credentials, token.as_deref(), &form.join("&")).await
    }

    /// Calls IAM as the root user. The call must succeed.
    pub(super) async fn administer(&self, action: &str, parameters: &[(&str, &str)]) -> Response {
        let reply = self.act(&root(), action, parameters).await;
        assert_eq!(reply.status, 200, "{action}: {}", reply.text());
        reply
    }

    /// Sends a request of S3.
    pub(super) async fn s3(
        &self,
        (credentials, token): &Caller,
        (method, uri): (&str, &str),
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> Response {
        let mut all = headers.to_vec();
        all.extend(token.iter().map(|token| ("x-amz-security-token", token.as_str())));
        self.send_by((credentials, SignedPayload::of(body)), method, uri, &all, body).await
    }

    /// Returns whether a caller can read `/bkt/file`.
    pub(super) async fn reads(&self, caller: &Caller) -> bool {
        self.s3(caller, ("GET", "/bkt/file"), &[], b"").await.status == 200
    }

    /// Creates a user with these statements, and with an access key whose id is its name.
    pub(super) async fn person(&self, name: &str, statements: &[Value], secret: &str) -> Caller {
        self.administer("CreateUser", &[("UserName", name)]).await;
        if !statements.is_empty() {
            let document = policy(statements);
            self.administer(
                "PutUserPolicy",
                &[("UserName", name), ("PolicyName", "p"), ("PolicyDocument", &document)],
            )
            .await;
        }
        let given = Some((name.to_owned(), Secret::new(secret.to_owned())));
        self.add_key(name, CreateAccessKeyInput { given, ..CreateAccessKeyInput::default() }).await
    }

    /// Creates an access key as the operator.
    pub(super) async fn add_key(&self, user: &str, input: CreateAccessKeyInput) -> Caller {
        let context = self.service.operator("CreateAccessKey", None);
        let call = IamContext::new(self.service.iam(), &context, "iam:CreateAccessKey").unwrap();
        let created = access_key::create(&call, &target(user), &input).await.unwrap();
        caller(&created.key.id, created.secret.expose(), None)
    }

    /// Gives an access key another secret, as the operator.
    pub(super) async fn set_secret(&self, user: &str, id: &str, secret: &str) -> Caller {
        let context = self.service.operator("UpdateAccessKey", None);
        let call = IamContext::new(self.service.iam(), &context, "iam:UpdateAccessKey").unwrap();
        let change =
            AccessKeyChange { secret: Some(Secret::new(secret.to_owned())), ..AccessKeyChange::default() };
        access_key::edit(&call, &target(user), id, &change).await.unwrap();
        caller(id, secret, None)
    }

    /// Deletes a user with all that it has.
    pub(super) async fn remove_person(&self, name: &str) {
        let context = self.service.operator("DeleteUser", None);
        let call = IamContext::new(self.service.iam(), &context, "iam:DeleteUser").unwrap();
        crate::iam::user::delete(&call, &Name::new(name, Name::SHORT).unwrap(), true).await.unwrap();
    }

    /// Creates the role `reader`, which may read everything.
    pub(super) async fn add_role(&self, trusted: &[String]) {
        self.administer(
            "CreateRole",
            &[("RoleName", "reader"), ("AssumeRolePolicyDocument", &trust(trusted))],
        )
        .await;
        let document = policy(&[statement("Allow", "s3:GetObject", "*")]);
        self.administer(
            "PutRolePolicy",
            &[("RoleName", "reader"), ("PolicyName", "p"), ("PolicyDocument", &document)],
        )
        .await;
    }

    /// Assumes the role `reader`.
    pub(super) async fn assume(&self, caller: &Caller) -> Option<Caller> {
        issued(
            &self
                .act(caller, "AssumeRole", &[("RoleArn", &arn("role/reader")), ("RoleSessionName", "work")])
                .await,
        )
    }

    /// Signs in to the console with an access key, or renews a session.
    pub(super) async fn console_session(&self, caller: &Caller) -> Option<Caller> {
        signed_in(&self.api(Some(caller), "POST", "session", &Value::Null).await)
    }

    /// Signs in to the console with a password.
    pub(super) async fn password_session(&self, user: &str, password: &str) -> Option<Caller> {
        signed_in(&self.api(None, "POST", "sign-in", &json!({ "user": user, "password": password })).await)
    }

    /// Accepts a new invitation of the root user. Returns the reply.
    pub(super) async fn join(&self, invitation: &Value, name: &str) -> (u16, Value) {
        let (status, invited) = self.api(Some(&root()), "POST", "invitations", invitation).await;
        assert_eq!(status, 200, "{invited}");
        self.api(
            None,
            "POST",
            "register",
            &json!({ "code": invited["code"], "name": name, "password": PASSWORD }),
        )
        .await
    }
}

fn target(user: &str) -> TargetUser {
    TargetUser::User(Name::new(user, Name::SHORT).unwrap())
}
