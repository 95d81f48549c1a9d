//! Authentication: signatures of version 4 in headers, queries, POST forms and chunks, and version 2 if it is
//! enabled.
//!
//! Invariants: only a [`Verifier`] creates an [`AuthenticatedRequest`] or [`AuthenticatedForm`], after it has
//! verified the signature over the request as received. Every kind of request is verified, whatever it
//! declares about its payload. Signatures and secrets are compared in constant time. Secrets have no `Debug`.
//! The module is pure: no I/O, no clock, no HTTP types. Callers pass the time and the credentials.
//!
//! `http` calls [`Verifier`], `ops` implements [`CredentialProvider`], `cli` and tests sign with [`sign`].
//! The module does not depend on the operation of a request or on permissions
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-authenticating-requests.html>).

pub mod azure;
mod canonical;
mod chunk;
mod client_clock;
mod credential;
mod error;
mod form;
mod form_policy;
mod head;
mod oidc;
mod password;
mod password_cipher;
mod payload;
mod presigned;
mod query_api;
mod refusal;
mod scrape_token;
mod secret;
mod session_token;
pub mod sign;
mod signing_key;
mod unverified_credentials;
mod verifier;
mod version2;

pub use crate::base::Identity;
pub use chunk::ChunkSigner;
pub use chunk::SignatureMismatch;
pub use error::AuthError;
pub use form::AuthenticatedForm;
pub use form::FormFields;
pub use head::RequestHead;
pub use oidc::Claims;
pub use oidc::IdToken;
pub use oidc::IdTokenError;
pub use oidc::KeySet;
pub use password::hash_password;
pub use password::key_of_passphrase;
pub use password::verify_password;
pub use password_cipher::DecryptError;
pub use password_cipher::decrypt_document;
pub use password_cipher::decrypt_segments;
pub use password_cipher::encrypt_document;
pub use payload::AwsChunked;
pub use payload::PayloadVerification;
pub use scrape_token::ScrapeToken;
pub use secret::Secret;
pub use session_token::SessionSource;
pub use session_token::SessionToken;
pub use unverified_credentials::CredentialError;
pub use unverified_credentials::UnverifiedCredentials;
pub use verifier::AuthenticatedRequest;
pub use verifier::Settings;
pub use verifier::Verifier;

/// Source of secret keys and identities. It is called for every request and must not block.
pub trait CredentialProvider {
    /// Returns the credentials of an access key id. `token` is the session token of the request: temporary
    /// credentials require one, permanent credentials must not have one.
    fn find(&self, access_key: &str, token: Option<&str>) -> Result<ResolvedCredentials, CredentialError>;
}

/// Secret and identity of an access key.
#[derive(Clone)]
pub struct ResolvedCredentials {
    /// Secret key that signs requests.
    pub secret: Secret,
    /// Identity of the requests that it signs.
    pub identity: Identity,
}

#[cfg(test)]
mod fixture;

#[cfg(test)]
#[path = "oracle_tests.rs"]
mod oracle_tests;
