//! Cache of the public keys of identity providers, which are fetched over HTTP.
//!
//! Anonymous requests can cause a fetch by sending a token. Therefore only one request at a time contacts a
//! provider, and after each attempt the provider is not contacted again for [`REFRESH_INTERVAL_MIN`]. Only
//! URLs that an administrator has registered are fetched, and the key URLs that these documents contain.
//! Services on this machine and in private networks often trust all clients, so only providers of the main
//! account can have such an address.

use std::collections::HashMap;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use serde::Deserialize;
use tokio::sync::Mutex as AsyncMutex;

use crate::auth::KeySet;
use crate::base::AccountId;
use crate::base::Timestamp;
use crate::client::ClientError;
use crate::client::HttpClient;
use crate::client::OutgoingRequest;
use crate::store::records::OidcProvider;
use crate::sys::clock::Clock;

/// A fetch in progress. The result is the document, or the reason of the failure.
pub type FetchFuture<'a> = Pin<Box<dyn Future<Output = Result<Vec<u8>, String>> + 'a>>;

/// HTTP client for documents of identity providers. Implementations limit size and time, and follow no
/// redirects.
pub trait DocumentFetcher: Send + Sync {
    /// Returns the document at this URL.
    fn fetch<'a>(&'a self, url: &'a str) -> FetchFuture<'a>;

    /// The same for a URL that no operator has chosen. A fetcher that opens connections should use only public addresses.
    #[doc(hidden)]
    fn fetch_public<'a>(&'a self, url: &'a str) -> FetchFuture<'a> {
        self.fetch(url)
    }
}

impl DocumentFetcher for HttpClient {
    fn fetch<'a>(&'a self, url: &'a str) -> FetchFuture<'a> {
        Box::pin(async move {
            let response = self.fetch_document(url, || OutgoingRequest::new("GET", Vec::new(), "")).await;
            response.map(|response| response.body.into()).map_err(|error| format!("{url}: {error}"))
        })
    }

    fn fetch_public<'a>(&'a self, url: &'a str) -> FetchFuture<'a> {
        Box::pin(async move {
            let client = self.public_only();
            let response = client.fetch_document(url, || OutgoingRequest::new("GET", Vec::new(), "")).await;
            client.close();
            response.map(|response| response.body.into()).map_err(|error| match error {
                ClientError::Setup(reason) => {
                    format!("{url}: {reason}. A provider in a private network must also be registered in the main account")
                }
                error => format!("{url}: {error}"),
            })
        })
    }
}

/// Fetcher that always fails. It is used until a real one is set.
pub(super) struct NoFetcher;

impl DocumentFetcher for NoFetcher {
    fn fetch<'a>(&'a self, url: &'a str) -> FetchFuture<'a> {
        Box::pin(std::future::ready(Err(format!("{url} cannot be reached: this server has no HTTP client"))))
    }
}

/// Time that keys are used without being fetched again. A withdrawn key is accepted for at most this long.
pub(super) const KEYS_VALID_FOR: Duration = Duration::from_secs(60 * 60);

/// Shortest time between two fetches from one provider.
pub(super) const REFRESH_INTERVAL_MIN: Duration = Duration::from_secs(30);

/// Providers in the cache, which then takes a few hundred KiB.
const PROVIDERS_MAX: usize = 256;

/// Keys of all providers that were contacted.
pub(super) struct ProviderKeyCache {
    fetcher: Arc<dyn DocumentFetcher>,
    clock: Arc<dyn Clock>,
    /// By issuer. The lock of an entry is held while its keys are fetched.
    providers: Mutex<HashMap<String, Arc<AsyncMutex<CachedKeys>>>>,
}

/// Keys of one provider.
#[derive(Default)]
struct CachedKeys {
    /// The last keys, and the time when they were fetched.
    keys: Option<(Timestamp, Arc<KeySet>)>,
    /// Time of the last attempt to fetch keys for a token, successful or not.
    fetched_at: Option<Timestamp>,
    /// Time and reason of the last failed [check](ProviderKeyCache::check).
    failed_check: Option<(Timestamp, String)>,
}

/// Returns whether `then` is less than `span` ago. If the clock was set back, times in the future must not
/// keep old keys valid.
pub(super) fn is_recent(now: Timestamp, then: Timestamp, span: Duration) -> bool {
    then <= now && now.since(then) < span
}

/// Selects between cached and newly fetched keys.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum KeyFreshness {
    /// Keys from the cache are sufficient.
    Cached,
    /// Keys are fetched again, because the provider may have added or replaced one.
    Refreshed,
}

/// The document at `/.well-known/openid-configuration`
/// (<https://openid.net/specs/openid-connect-discovery-1_0.html#ProviderMetadata>).
#[derive(Deserialize)]
struct Discovery {
    issuer: String,
    jwks_uri: String,
}

impl ProviderKeyCache {
    pub(super) fn new(fetcher: Arc<dyn DocumentFetcher>, clock: Arc<dyn Clock>) -> Self {
        Self { fetcher, clock, providers: Mutex::default() }
    }

    /// Returns the keys of a provider that is registered in this account. Outside the main account, they must have a public address.
    pub(super) async fn get(
        &self,
        account: AccountId,
        provider: &OidcProvider,
        freshness: KeyFreshness,
    ) -> Result<Arc<KeySet>, String> {
        let issuer = url_of(provider);
        check_url(&issuer, account == AccountId::MAIN)?;
        let cached = self.entry(&issuer);
        let mut cached = cached.lock().await;
        let now = self.clock.now();
        let must_wait = cached.fetched_at.is_some_and(|time| is_recent(now, time, REFRESH_INTERVAL_MIN));
        let valid = cached.keys.as_ref().filter(|(time, _)| is_recent(now, *time, KEYS_VALID_FOR));
        if let Some((_, keys)) = valid.filter(|_| freshness == KeyFreshness::Cached || must_wait) {
            return Ok(Arc::clone(keys));
        }
        if must_wait {
            return Err(format!("the last request to {issuer} failed, and it is too early for the next one"));
        }
        cached.fetched_at = Some(now);
        match self.fetch(account, &issuer).await {
            Ok(keys) => Ok(Arc::clone(&cached.keys.insert((now, Arc::new(keys))).1)),
            Err(reason) => {
                tracing::warn!(issuer, reason, "the keys of an identity provider could not be read");
                Err(reason)
            }
        }
    }

    /// Checks whether the next token of a provider of the main account can be verified, and fetches the keys if the old ones are
    /// no longer valid. A provider that no token has named since the start is not contacted. A check does not
    /// delay the next fetch for a token.
    pub(super) async fn check(&self, provider: &OidcProvider) -> Result<(), String> {
        let issuer = url_of(provider);
        let cached = self.providers.lock().get(&issuer).map(Arc::clone);
        let Some(cached) = cached else { return Ok(()) };
        let mut cached = cached.lock().await;
        let now = self.clock.now();
        if cached.keys.as_ref().is_some_and(|(time, _)| is_recent(now, *time, KEYS_VALID_FOR)) {
            return Ok(());
        }
        if let Some((time, reason)) = &cached.failed_check
            && is_recent(now, *time, REFRESH_INTERVAL_MIN)
        {
            return Err(reason.clone());
        }
        match self.fetch(AccountId::MAIN, &issuer).await {
            Ok(keys) => {
                cached.keys = Some((now, Arc::new(keys)));
                Ok(())
            }
            Err(reason) => {
                cached.failed_check = Some((now, reason.clone()));
                Err(reason)
            }
        }
    }

    fn entry(&self, issuer: &str) -> Arc<AsyncMutex<CachedKeys>> {
        let mut providers = self.providers.lock();
        if providers.len() >= PROVIDERS_MAX && !providers.contains_key(issuer) {
            providers.clear();
        }
        Arc::clone(providers.entry(issuer.to_owned()).or_default())
    }

    async fn fetch(&self, account: AccountId, issuer: &str) -> Result<KeySet, String> {
        let url = format!("{}/.well-known/openid-configuration", issuer.trim_end_matches('/'));
        let document = self.document(account, &url).await?;
        let discovery: Discovery =
            serde_json::from_slice(&document).map_err(|_| format!("{url} is no discovery document"))?;
        if discovery.issuer != issuer {
            return Err(format!("{url} belongs to another issuer, {}", discovery.issuer));
        }
        check_url(&discovery.jwks_uri, issuer.starts_with("http://"))?;
        let document = self.document(account, &discovery.jwks_uri).await?;
        KeySet::parse(&document).ok_or_else(|| format!("{} is no JSON Web Key Set", discovery.jwks_uri))
    }

    fn document<'a>(&'a self, account: AccountId, url: &'a str) -> FetchFuture<'a> {
        if account == AccountId::MAIN { self.fetcher.fetch(url) } else { self.fetcher.fetch_public(url) }
    }
}

/// Returns the URL of a provider, which is the issuer in its tokens.
pub(super) fn url_of(provider: &OidcProvider) -> String {
    let scheme = if provider.is_plain { "http" } else { "https" };
    format!("{scheme}://{}", provider.url)
}

/// Checks that the document at this URL cannot be modified on the network: it must use TLS, or a loopback
/// address where that is allowed.
fn check_url(url: &str, allows_loopback: bool) -> Result<(), String> {
    if url.starts_with("https://") {
        return Ok(());
    }
    let authority = url.strip_prefix("http://").and_then(|rest| rest.split('/').next()).unwrap_or_default();
    let host = match authority.strip_prefix('[') {
        _ if authority.contains('@') => None,
        Some(rest) => rest.split(']').next(),
        None => authority.split(':').next(),
    };
    match host {
        Some("localhost" | "127.0.0.1" | "::1") if allows_loopback => Ok(()),
        _ => Err(format!(
            "{url} is not allowed: without TLS, a provider must be on this machine and belong to the main account"
        )),
    }
}

#[cfg(test)]
#[path = "provider_keys_tests.rs"]
mod tests;
