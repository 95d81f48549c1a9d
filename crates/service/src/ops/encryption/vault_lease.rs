//! Lifetime of the token for a Vault, which must be renewed before it ends
//! (<https://developer.hashicorp.com/vault/docs/concepts/tokens>).

use parking_lot::Mutex;
use serde_json::Value;
use serde_json::json;

use super::KeyError;
use super::vault_client::VaultClient;
use super::vault_token::VaultToken;

/// Renews the token when half of its lifetime is over.
pub(super) struct TokenLease {
    /// Paths before `auth/token`: none, or the namespace that may be in the mount path of the engine.
    namespaces: Vec<String>,
    /// Remaining lifetime in seconds at which the token is renewed.
    renew_at: Mutex<u64>,
}

/// Result of a check of the token.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum TokenStatus {
    /// The Vault accepts the token.
    Accepted,
    /// The Vault accepts the token until this time, and does not renew it any further.
    Ending(String),
    /// The token is invalid, or is not allowed to look itself up.
    Refused,
}

/// Properties of a token.
struct Token<'a> {
    namespace: &'a str,
    /// Remaining lifetime in seconds; 0 if the token never ends.
    left: u64,
    /// Lifetime in seconds that the token had when it was created.
    granted: u64,
    is_renewable: bool,
    ends: String,
}

impl TokenLease {
    /// Creates the lease for an engine at this mount path.
    pub(super) fn new(mount: &str) -> Self {
        let namespace = mount.rsplit_once('/').map(|(namespace, _)| format!("{namespace}/"));
        Self { namespaces: [String::new()].into_iter().chain(namespace).collect(), renew_at: Mutex::new(0) }
    }

    /// Looks the token up, and renews it if it is time. Must be called often.
    pub(super) async fn keep(&self, client: &VaultClient) -> Result<TokenStatus, KeyError> {
        let token = self.look_up(client).await?;
        if matches!(client.token, VaultToken::AddedByAgent) {
            // The agent renews its token, and may not forward the lookup.
            return Ok(TokenStatus::Accepted);
        }
        let Some(token) = token else { return Ok(TokenStatus::Refused) };
        if token.left == 0 || !self.is_due(&token) {
            return Ok(TokenStatus::Accepted);
        }
        let current = client.token.current().await.map_err(KeyError::Unavailable)?;
        if client.token.replacement(current.as_ref()).await.is_some() {
            return Ok(TokenStatus::Accepted);
        }
        if token.is_renewable {
            let path = format!("{}auth/token/renew-self", token.namespace);
            let (status, answer) = client.send(&path, Some(&json!({}))).await?;
            // After other errors, the next lookup shows that the token was not renewed.
            if status >= 500 {
                return Err(unexpected(status, &answer));
            }
        }
        let Some(renewed) = self.look_up(client).await? else { return Ok(TokenStatus::Refused) };
        *self.renew_at.lock() = renewed.left / 2;
        // The program that writes a token file may replace the token late.
        let is_late = !matches!(client.token, VaultToken::File(_)) || renewed.left <= renewed.granted / 10;
        Ok(match renewed.left > token.left || !is_late {
            true => TokenStatus::Accepted,
            false => TokenStatus::Ending(renewed.ends),
        })
    }

    /// Returns whether the token must be renewed.
    fn is_due(&self, token: &Token<'_>) -> bool {
        let mut renew_at = self.renew_at.lock();
        if token.left / 2 > *renew_at {
            // This is the first check, or there is another token.
            *renew_at = token.left.max(token.granted) / 2;
        }
        token.left <= *renew_at
    }

    /// Returns the properties of the token, or `None` if the Vault refuses the request.
    async fn look_up(&self, client: &VaultClient) -> Result<Option<Token<'_>>, KeyError> {
        for namespace in &self.namespaces {
            let (status, answer) = client.send(&format!("{namespace}auth/token/lookup-self"), None).await?;
            let data = &answer["data"];
            match status {
                200 => {
                    return Ok(Some(Token {
                        namespace,
                        left: data["ttl"].as_u64().unwrap_or_default(),
                        granted: data["creation_ttl"].as_u64().unwrap_or_default(),
                        is_renewable: data["renewable"].as_bool().unwrap_or_default(),
                        ends: data["expire_time"].as_str().unwrap_or_default().to_owned(),
                    }));
                }
                400..=499 => {}
                _ => return Err(unexpected(status, &answer)),
            }
        }
        Ok(None)
    }
}

/// Returns the error for a response that has no other meaning.
pub(super) fn unexpected(status: u16, answer: &Value) -> KeyError {
    let reason = answer["errors"][0].as_str().unwrap_or_default();
    KeyError::Unavailable(format!("it returned the status {status}: {reason}"))
}

#[cfg(test)]
#[path = "vault_lease_tests.rs"]
mod tests;
