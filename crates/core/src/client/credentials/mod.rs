//! Credentials that come from the environment of the process, and their renewal.
//!
//! An administrator asks for them with the access key `environment` or `profile:NAME`, and no secret key.
//!
//! Invariants:
//! - They never replace credentials that are missing or refused.
//! - The process has one cache for each of these names, and one renewal at a time for each cache.
//! - Requests only go to STS, or to a URL in a variable. There is no search for an instance metadata service.
//! - Errors and the log contain no secret key and no token.
//!
//! Only the S3 client uses the credentials. This module knows nothing about buckets.

mod cache;
mod profile;
mod services;
mod source;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::LazyLock;

use parking_lot::Mutex;
use zeroize::Zeroizing;

pub(super) use cache::CredentialCache;
pub(super) use cache::Doubt;
use source::KeyIssuer;

use crate::auth::Secret;
use crate::auth::sign::Credentials;
use crate::base::Timestamp;
use crate::config::names_credential_source;

/// Credentials as a source has issued them.
pub(super) struct IssuedKeys {
    pub(super) access_key: String,
    pub(super) secret: Secret,
    /// Session token of temporary credentials.
    pub(super) token: Option<Secret>,
    /// `None` if the source does not say when they end.
    expires: Option<Timestamp>,
}

/// Returns the value of an environment variable.
type ReadVariable = dyn Fn(&str) -> Option<String> + Send + Sync;

/// The environment of a process, with the credentials that were taken from it.
pub(super) struct OwnCredentials {
    variable: Box<ReadVariable>,
    /// Caches by the access key that names their source. Only administrators choose these names.
    caches: Mutex<BTreeMap<String, Arc<CredentialCache>>>,
}

impl OwnCredentials {
    pub(super) fn new(variable: impl Fn(&str) -> Option<String> + Send + Sync + 'static) -> Arc<Self> {
        Arc::new(Self { variable: Box::new(variable), caches: Mutex::default() })
    }

    /// Returns the credentials of this process.
    pub(super) fn of_process() -> Arc<Self> {
        static PROCESS: LazyLock<Arc<OwnCredentials>> =
            LazyLock::new(|| OwnCredentials::new(|name| std::env::var(name).ok()));
        Arc::clone(&PROCESS)
    }

    /// Returns the cache of the source that credentials name; `None` if they are keys themselves.
    ///
    /// # Errors
    /// The variables describe no source that can be used.
    pub(super) fn cache(&self, named: &Credentials) -> Result<Option<Arc<CredentialCache>>, String> {
        if !uses_own_credentials(&named.access_key, &named.secret) {
            return Ok(None);
        }
        let mut caches = self.caches.lock();
        if let Some(cache) = caches.get(&named.access_key) {
            return Ok(Some(Arc::clone(cache)));
        }
        let variable = |name: &str| {
            let text = crate::config::unquoted((self.variable)(name)?.trim()).to_owned();
            (!text.is_empty()).then_some(text)
        };
        let cache = Arc::new(CredentialCache::new(KeyIssuer::find(&named.access_key, &variable)?));
        caches.insert(named.access_key.clone(), Arc::clone(&cache));
        Ok(Some(cache))
    }
}

impl IssuedKeys {
    /// Checks that the keys and the token fit into headers.
    fn new(access_key: &str, secret: &str, token: Option<&str>) -> Result<Self, String> {
        let is_visible = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic());
        let token = token.filter(|token| !token.is_empty());
        if !is_visible(access_key) || !is_visible(secret) || !token.is_none_or(is_visible) {
            return Err("a key or the session token is missing, or is not visible ASCII".to_owned());
        }
        let (secret, token) =
            (Secret::new(secret.to_owned()), token.map(|token| Secret::new(token.to_owned())));
        Ok(Self { access_key: access_key.to_owned(), secret, token, expires: None })
    }

    /// Returns whether both sign a request in the same way.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        let tokens = (self.token.as_ref().map(Secret::expose), other.token.as_ref().map(Secret::expose));
        self.access_key == other.access_key && self.secret.matches(&other.secret) && tokens.0 == tokens.1
    }
}

/// Returns whether these keys ask for the credentials of the process. With a secret key, `environment` is an
/// ordinary access key.
pub fn uses_own_credentials(access_key: &str, secret: &Secret) -> bool {
    secret.expose().is_empty() && names_credential_source(access_key)
}

/// Returns the credentials in the settings of another server; `None` if they are incomplete.
pub fn configured_credentials(
    access_key: Option<String>,
    secret_key: Option<Zeroizing<String>>,
    region: String,
) -> Option<Credentials> {
    let access_key = access_key?;
    let secret = match secret_key {
        Some(secret) => secret.to_string(),
        None => names_credential_source(&access_key).then(String::new)?,
    };
    Some(Credentials { access_key, secret: Secret::new(secret), region })
}

#[cfg(test)]
mod tests;
