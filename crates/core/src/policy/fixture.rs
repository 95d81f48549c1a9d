//! Requests for the tests of this module, in the notation of `cases_tests.rs`.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::borrow::Cow;
use std::net::IpAddr;
use std::sync::Arc;

use super::AccessRequest;
use super::ConditionContext;
use super::EvaluationContext;
use super::PrincipalPolicies;
use super::RequestValues;
use super::RequiredPermission;
use super::evaluation_context::action_and_arn;
use crate::base::AccountId;
use crate::base::Caller;
use crate::base::Identity;
use crate::base::Principal;
use crate::base::Session;
use crate::base::SignatureInfo;
use crate::base::Timestamp;
use crate::s3::date::parse_iso;

/// Default account of callers.
pub const ACCOUNT: &str = "111122223333";

/// Default time of requests.
const NOW: &str = "2026-11-24T15:16:42Z";

/// Returns the canonical id of an account in tests: its digits, padded with zeros.
pub fn canonical_id(account: AccountId) -> String {
    format!("{:0>64}", account.to_string())
}

/// Caller and attributes of a request.
pub struct TestRequest<'a> {
    pub identity: Identity,
    headers: Vec<(&'a str, &'a str)>,
    parameters: Vec<(&'a str, &'a str)>,
    others: Vec<(&'a str, String)>,
    /// Tags of the object, of the request, and of the resource.
    tags: [Vec<(String, String)>; 3],
    ip: Option<IpAddr>,
    now: Timestamp,
    is_secure: bool,
}

impl RequestValues for TestRequest<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        self.headers.iter().find(|(key, _)| *key == name).map(|(_, value)| Cow::Borrowed(*value))
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        self.parameters.iter().find(|(key, _)| *key == name).map(|(_, value)| *value)
    }
}

impl<'a> TestRequest<'a> {
    pub fn parse(principal: &'a str, attributes: impl IntoIterator<Item = &'a str>) -> Self {
        let mut request = Self {
            identity: Identity::Anonymous,
            headers: Vec::new(),
            parameters: Vec::new(),
            others: Vec::new(),
            tags: Default::default(),
            ip: None,
            now: time(NOW),
            is_secure: false,
        };
        let mut caller = parse_caller(principal);
        match principal.split_once('/') {
            Some(("service", name)) => request.others.push(("aws:PrincipalServiceName", name.to_owned())),
            Some(("provider", name)) => request.others.push(("aws:FederatedProvider", name.to_owned())),
            _ => {}
        }
        for attribute in attributes {
            let (name, value) = attribute.split_once('=').unwrap_or((attribute, ""));
            let pair = |key: &str| (key.to_owned(), value.to_owned());
            match (name, name.split_once('/').unwrap_or((name, ""))) {
                ("ip", _) => request.ip = Some(value.parse().unwrap()),
                ("time", _) => request.now = time(value),
                ("tls", _) => request.is_secure = true,
                ("issued", _) => session(caller.as_mut().unwrap()).issued = time(value),
                (_, ("claim", key)) => session(caller.as_mut().unwrap()).claims.push(pair(key)),
                (_, ("caller", key)) => caller.as_mut().unwrap().tags.push(pair(key)),
                (_, ("has", key)) => request.tags[0].push(pair(key)),
                (_, ("sets", key)) => request.tags[1].push(pair(key)),
                (_, ("on", key)) => request.tags[2].push(pair(key)),
                _ if name.starts_with('?') => request.parameters.push((&name[1..], value)),
                _ if name.contains(':') => request.others.push((name, value.to_owned())),
                _ => request.headers.push((name, value)),
            }
        }
        request.identity =
            caller.map_or(Identity::Anonymous, |caller| Identity::Authenticated(Arc::new(caller)));
        request
    }

    pub fn conditions(&self) -> ConditionContext<'_> {
        ConditionContext {
            now: self.now,
            source_ip: self.ip,
            is_secure: self.is_secure,
            signed: self.identity.caller().map(|_| SignatureInfo::version4("REST-HEADER", self.now)),
            request: self,
            existing_tags: &self.tags[0],
            request_tags: &self.tags[1],
            resource_tags: &self.tags[2],
            others: &self.others,
        }
    }

    /// Calls `evaluate` with the context that statements get for this request.
    pub fn with_context<T>(
        &self,
        access: RequiredPermission<'_>,
        evaluate: impl FnOnce(&EvaluationContext<'_>) -> T,
    ) -> T {
        let (permissions, conditions) = (PrincipalPolicies::default(), self.conditions());
        let access_request = AccessRequest {
            identity: &self.identity,
            permissions: &permissions,
            permission: access,
            resource_policies: None,
            conditions: &conditions,
        };
        let permission = action_and_arn(&access_request.permission);
        evaluate(&EvaluationContext::new(&access_request, &permission))
    }
}

fn time(text: &str) -> Timestamp {
    parse_iso(text).unwrap()
}

/// Returns the session of the caller. Creates it if there is none.
fn session(caller: &mut Caller) -> &mut Session {
    caller.session.get_or_insert_with(|| Session {
        issued: time(NOW),
        expires: time(NOW),
        claims: Vec::new(),
        sign_in: None,
    })
}

fn parse_caller(principal: &str) -> Option<Caller> {
    let (account, principal) = match principal.split_once(':') {
        Some((account, rest)) if account.parse::<AccountId>().is_ok() => (account, rest),
        _ => (ACCOUNT, principal),
    };
    let id: AccountId = account.parse().unwrap();
    let mut caller = Caller::root(id, canonical_id(id).into(), "AKIAIOSFODNN7EXAMPLE");
    let (kind, name) = principal.split_once('/').unwrap_or((principal, ""));
    // The path is everything before the last slash.
    let split = |name: &str| match name.rsplit_once('/') {
        Some((path, name)) => (format!("/{path}/"), name.to_owned()),
        None => ("/".to_owned(), name.to_owned()),
    };
    match kind {
        "anonymous" | "service" | "provider" => return None,
        "root" => {}
        "user" => {
            let (path, name) = split(name);
            caller.arn = format!("arn:aws:iam::{account}:user{path}{name}");
            caller.principal = Principal::User { id: format!("AIDA{}", name.to_uppercase()), name, path };
        }
        "role" => {
            let (role, session_name) = name.rsplit_once('/').unwrap();
            let (path, name) = split(role);
            caller.arn = format!("arn:aws:sts::{account}:assumed-role/{name}/{session_name}");
            let (id, session_name) = (format!("AROA{}", name.to_uppercase()), session_name.to_owned());
            caller.principal = Principal::AssumedRole { id, name, path, session: session_name };
            session(&mut caller);
        }
        "federated" => {
            let (name, issuer) = name.split_once('@').unwrap();
            caller.arn = format!("arn:aws:sts::{account}:federated-user/{name}");
            let issuer = format!("arn:aws:iam::{account}:{issuer}");
            caller.principal = Principal::FederatedUser { name: name.to_owned(), issuer };
            session(&mut caller);
        }
        other => panic!("unknown kind of principal: {other}"),
    }
    Some(caller)
}
