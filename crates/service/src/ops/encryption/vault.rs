//! Key service that uses the transit engine of HashiCorp Vault or OpenBao
//! (<https://developer.hashicorp.com/vault/api-docs/secret/transit>).

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::time::Instant;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use parking_lot::Mutex;
use quick_cache::sync::Cache;
use serde_json::Value;
use serde_json::json;
use zeroize::Zeroizing;

use super::KeyError;
use super::KeyFuture;
use super::KeyId;
use super::KeyService;
use super::vault_client::VaultClient;
use super::vault_lease::TokenLease;
use super::vault_lease::TokenStatus;
use super::vault_lease::unexpected;
use super::vault_token::VaultToken;
use crate::crypto::DataKey;
use crate::sys::timer;

/// Response of a Vault.
pub struct VaultResponse {
    /// HTTP status.
    pub status: u16,
    /// Header `Location`.
    pub location: Option<String>,
    /// Body, which may contain secrets.
    pub body: Zeroizing<Vec<u8>>,
}

/// Boxed future of a response, or of a description of the failure.
pub type VaultFuture<'a> = Pin<Box<dyn Future<Output = Result<VaultResponse, String>> + 'a>>;

/// HTTP client for Vault. It limits the time and the size of responses, and follows no redirects.
pub trait VaultTransport: Send + Sync {
    /// Sends a request with this token: a POST if there is a body, or else a GET.
    fn send<'a>(
        &'a self,
        url: &'a str,
        token: Option<&'a str>,
        body: Option<Zeroizing<Vec<u8>>>,
    ) -> VaultFuture<'a>;
}

/// Lifetime of cached data keys. If an operator revokes a key, this server uses it no longer than this.
const CACHE_TTL: Duration = Duration::from_secs(60);

/// Maximum number of cached data keys, which need less than 1 MiB.
const CACHE_ENTRIES_MAX: usize = 4096;

/// Plain text of the requests that only check whether the Vault answers, in base64.
const PROBE: &str = "AA==";

const TOKEN_REFUSED: &str =
    "it refuses the token, which has expired, was revoked, or does not have the policy `default`";

/// Client of the transit engine. Data keys are sent to the engine to be sealed and opened. The keys that seal
/// them never leave it.
pub struct Vault {
    /// Plain data keys with the time of their insertion, by sealed data key.
    cache: Cache<Vec<u8>, (DataKey, Instant)>,
    client: VaultClient,
    /// Mount path of the engine, such as `transit`.
    mount: String,
    lease: TokenLease,
    /// Id of the last key that sealed a data key.
    last_key: Mutex<Option<String>>,
    /// `true` after the warning that the token cannot be renewed.
    has_warned: AtomicBool,
}

impl Vault {
    /// Creates a client of the engine at this mount path.
    pub fn new(transport: Arc<dyn VaultTransport>, address: &str, mount: &str, token: VaultToken) -> Self {
        let mount = mount.trim_matches('/').to_owned();
        Self {
            cache: Cache::new(CACHE_ENTRIES_MAX),
            client: VaultClient::new(transport, address, token),
            lease: TokenLease::new(&mount),
            mount,
            last_key: Mutex::default(),
            has_warned: AtomicBool::new(false),
        }
    }

    /// Seals a few bytes with the key that was used last, if there is one. No other request shows whether the
    /// next one will succeed, because a Vault has its own permissions for each key.
    async fn try_last_key(&self) -> Option<Result<(), KeyError>> {
        let id = self.last_key.lock().clone()?;
        let request = json!({ "plaintext": PROBE });
        match self.send(("encrypt", KeyId { id: &id, context: "" }), request, "ciphertext").await {
            Err(KeyError::NoSuchKey(_)) => {
                // Its deletion is no failure of the Vault.
                *self.last_key.lock() = None;
                None
            }
            result => Some(result.map(drop)),
        }
    }

    fn add_to_cache(&self, sealed: &[u8], data_key: &DataKey) {
        self.cache.insert(sealed.to_vec(), (data_key.clone(), timer::now()));
    }

    /// Sends a request and returns this member of the response's `data`.
    async fn send(
        &self,
        (action, key): (&str, KeyId<'_>),
        mut request: Value,
        member: &str,
    ) -> Result<Zeroizing<String>, KeyError> {
        // MinIO writes the name of a key behind this prefix, and imported objects keep their key ids.
        let name = key.name().trim_start_matches("arn:aws:kms:");
        let is_safe = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.');
        // Vault does not allow other names, and some of them would change the path of the URL.
        if name.is_empty() || name.starts_with('.') || !name.bytes().all(is_safe) {
            return Err(KeyError::NoSuchKey(key.id.to_owned()));
        }
        if !key.context.is_empty() {
            request["associated_data"] = BASE64.encode(key.context).into();
        }
        let path = format!("{}/{action}/{name}", self.mount);
        let (status, response) = self.client.send(&path, Some(&request)).await?;
        match (status, response["data"][member].as_str()) {
            (200, Some(text)) => Ok(Zeroizing::new(text.to_owned())),
            _ => Err(response_error(status, &response, key.id)),
        }
    }
}

fn response_error(status: u16, response: &Value, key: &str) -> KeyError {
    let reason = response["errors"][0].as_str().unwrap_or_default();
    match status {
        400 | 404 if reason.contains("key not found") || status == 404 => KeyError::NoSuchKey(key.to_owned()),
        400 => KeyError::Damaged,
        403 => KeyError::Refused(key.to_owned()),
        _ => unexpected(status, response),
    }
}

impl KeyService for Vault {
    fn seal<'a>(&'a self, key: KeyId<'a>, data_key: &'a DataKey) -> KeyFuture<'a, Vec<u8>> {
        Box::pin(async move {
            let request = json!({ "plaintext": BASE64.encode(data_key.expose()) });
            let sealed = self.send(("encrypt", key), request, "ciphertext").await?;
            self.add_to_cache(sealed.as_bytes(), data_key);
            *self.last_key.lock() = Some(key.id.to_owned());
            Ok(sealed.as_bytes().to_vec())
        })
    }

    fn open<'a>(&'a self, key: KeyId<'a>, sealed: &'a [u8]) -> KeyFuture<'a, DataKey> {
        Box::pin(async move {
            if let Some((data_key, inserted)) = self.cache.get(sealed)
                && timer::since(inserted) < CACHE_TTL
            {
                return Ok(data_key);
            }
            let request = json!({ "ciphertext": String::from_utf8_lossy(sealed) });
            let plain = self.send(("decrypt", key), request, "plaintext").await?;
            let plain = Zeroizing::new(BASE64.decode(plain.as_bytes()).map_err(|_| KeyError::Damaged)?);
            let data_key = DataKey::from_bytes(&plain).ok_or(KeyError::Damaged)?;
            self.add_to_cache(sealed, &data_key);
            Ok(data_key)
        })
    }

    fn check(&self) -> KeyFuture<'_, ()> {
        Box::pin(async move {
            let token = self.lease.keep(&self.client).await?;
            if let TokenStatus::Ending(ends) = &token {
                tracing::warn!(
                    ends,
                    "the Vault token cannot be renewed any further; replace it before it expires"
                );
            }
            match (token, self.try_last_key().await) {
                (TokenStatus::Refused, None | Some(Err(KeyError::Refused(_)))) => {
                    Err(KeyError::Unavailable(TOKEN_REFUSED.to_owned()))
                }
                (TokenStatus::Refused, Some(Ok(()))) => {
                    if !self.has_warned.swap(true, Ordering::Relaxed) {
                        tracing::warn!("the Vault token cannot be renewed: it needs the policy `default`");
                    }
                    Ok(())
                }
                (_, result) => result.unwrap_or(Ok(())),
            }
        })
    }
}

#[cfg(test)]
#[path = "vault_tests.rs"]
mod tests;
