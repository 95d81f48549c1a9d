//! Shared by the tests of this module: the credentials of AWS's documentation, and requests that tests can
//! modify.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::sync::Arc;

use super::AuthError;
use super::AuthenticatedRequest;
use super::CredentialError;
use super::CredentialProvider;
use super::Identity;
use super::RequestHead;
use super::ResolvedCredentials;
use super::Secret;
use super::Settings;
use super::Verifier;
use super::canonical;
use super::canonical::SignedFields;
use super::canonical::ValueOrder;
use super::payload::UNSIGNED_PAYLOAD;
use super::sign;
use super::sign::Credentials;
use super::sign::SignedPayload;
use super::signing_key::Scope;
use super::signing_key::SigningKey;
use super::signing_key::signature_text;
use crate::base::Caller;
use crate::base::Timestamp;
use crate::s3::date;

pub const ACCESS_KEY: &str = "AKIAIOSFODNN7EXAMPLE";
pub const SECRET_KEY: &str = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";

/// Provider with a single access key.
pub struct OneKey;

impl CredentialProvider for OneKey {
    fn find(&self, access_key: &str, token: Option<&str>) -> Result<ResolvedCredentials, CredentialError> {
        match (access_key == ACCESS_KEY, token) {
            (false, _) => Err(CredentialError::InvalidAccessKeyId),
            (true, Some(_)) => Err(CredentialError::InvalidToken),
            (true, None) => Ok(ResolvedCredentials { secret: secret(), identity: root() }),
        }
    }
}

pub fn secret() -> Secret {
    Secret::new(SECRET_KEY.to_owned())
}

pub fn root() -> Identity {
    Identity::Authenticated(Arc::new(Caller::main_root(ACCESS_KEY)))
}

pub fn credentials() -> Credentials {
    Credentials { access_key: ACCESS_KEY.to_owned(), secret: secret(), region: "us-east-1".to_owned() }
}

pub fn lenient() -> Verifier {
    Verifier::new(Settings::default())
}

pub fn strict() -> Verifier {
    Verifier::new(Settings { any_region: false, ..Settings::default() })
}

/// Parses a time in the format of version 4.
pub fn at(text: &str) -> Timestamp {
    date::parse_amz(text).unwrap()
}

/// A request head that owns its parts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Request {
    pub method: String,
    pub path: String,
    pub query: String,
    pub headers: Vec<(String, Vec<u8>)>,
}

impl Request {
    pub fn new(method: &str, path: &str, query: &str, headers: &[(&str, &str)]) -> Self {
        let headers = headers.iter().map(|(name, value)| ((*name).to_owned(), value.as_bytes().to_vec()));
        Self {
            method: method.to_owned(),
            path: path.to_owned(),
            query: query.to_owned(),
            headers: headers.collect(),
        }
    }

    /// Signs the request in its headers.
    pub fn signed(mut self, payload: SignedPayload, now: Timestamp) -> Self {
        let added = self.with_head(|head| sign::sign_head(&credentials(), head, payload, now).headers);
        self.headers.extend(added.into_iter().map(|(name, value)| (name.to_owned(), value.into_bytes())));
        self
    }

    /// Sets or adds a header.
    pub fn with(mut self, name: &str, value: &str) -> Self {
        match self.headers.iter_mut().find(|(given, _)| given == name) {
            Some((_, place)) => *place = value.as_bytes().to_vec(),
            None => self.headers.push((name.to_owned(), value.as_bytes().to_vec())),
        }
        self
    }

    /// Removes a header.
    pub fn without(mut self, name: &str) -> Self {
        self.headers.retain(|(given, _)| given != name);
        self
    }

    pub fn header(&self, name: &str) -> String {
        let value = self.headers.iter().find(|(given, _)| given == name).unwrap();
        String::from_utf8(value.1.clone()).unwrap()
    }

    /// Replaces text in the `authorization` header.
    pub fn edited(self, from: &str, to: &str) -> Self {
        let value = self.header("authorization");
        assert!(value.contains(from), "{from} is not in {value}");
        let value = value.replacen(from, to, 1);
        self.with("authorization", &value)
    }

    pub fn with_head<T>(&self, f: impl FnOnce(&RequestHead<'_>) -> T) -> T {
        let headers: Vec<(&str, &[u8])> =
            self.headers.iter().map(|(name, value)| (name.as_str(), value.as_slice())).collect();
        f(&RequestHead { method: &self.method, path: &self.path, query: &self.query, headers: &headers })
    }

    pub fn authenticate(
        &self,
        verifier: &Verifier,
        now: Timestamp,
    ) -> Result<AuthenticatedRequest, AuthError> {
        self.with_head(|head| verifier.authenticate(head, &OneKey, now))
    }

    /// Returns the identity that a verifier with default settings determines.
    pub fn identity(&self, now: Timestamp) -> Result<Identity, AuthError> {
        self.authenticate(&lenient(), now).map(|authenticated| authenticated.identity().clone())
    }

    /// Returns the error of a verifier with default settings. Panics if the request is valid.
    pub fn refusal(&self, now: Timestamp) -> AuthError {
        self.identity(now).expect_err("a refusal")
    }
}

/// Signs requests that no regular client sends: with `time` as it is in the string to sign, and only with
/// `headers`.
pub fn signature(request: &Request, time: &str, headers: &[&str]) -> String {
    signature_of_payload(request, time, headers, UNSIGNED_PAYLOAD)
}

/// Like [`signature`], with another last line of the canonical request.
pub fn signature_of_payload(request: &Request, time: &str, headers: &[&str], payload: &str) -> String {
    let scope = Scope { date: &time[..8], region: "us-east-1", service: "s3" };
    let signed_fields =
        SignedFields { headers, payload, accept_encoding: None, value_order: ValueOrder::Sorted };
    let message = request.with_head(|head| {
        canonical::string_to_sign(time, &scope.text(), &canonical::request(head, &signed_fields))
    });
    signature_text(&SigningKey::derive(&secret(), &scope).sign(&message)).to_owned()
}

/// Returns the text of an element of the error document.
pub fn extra<'a>(error: &'a AuthError, element: &str) -> &'a str {
    &error.extra.iter().find(|(name, _)| *name == element).expect(element).1
}
