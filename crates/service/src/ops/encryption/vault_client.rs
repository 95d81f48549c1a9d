//! Requests to a Vault. They carry its token, and follow a redirect to the leader.

use std::sync::Arc;

use bytes::Bytes;
use serde_json::Value;
use zeroize::Zeroizing;

use super::KeyError;
use super::VaultFuture;
use super::VaultResponse;
use super::vault_token::VaultToken;
use crate::auth::Secret;
use crate::client::ClientError;
use crate::client::HttpClient;
use crate::client::OutgoingRequest;
use crate::client::text_header;
use crate::ops::encryption::VaultTransport;

/// Maximum number of redirects of one request. The leader can change after the first one.
const REDIRECTS_MAX: usize = 2;

/// Status and body of a response. The body is null if it is not JSON.
pub(super) type Answer = (u16, Value);

/// Client of a Vault server.
pub(super) struct VaultClient {
    transport: Arc<dyn VaultTransport>,
    /// URL of the server, without a slash at the end.
    address: String,
    pub(super) token: VaultToken,
}

impl VaultClient {
    pub(super) fn new(transport: Arc<dyn VaultTransport>, address: &str, token: VaultToken) -> Self {
        Self { transport, address: address.trim_end_matches('/').to_owned(), token }
    }

    /// Sends a request to this path below `/v1/`: a POST if there is a body, or else a GET. If the Vault
    /// refuses a token from a file, the request is repeated with the token that the file has by then.
    pub(super) async fn send(&self, path: &str, body: Option<&Value>) -> Result<Answer, KeyError> {
        let token = self.token.current().await.map_err(KeyError::Unavailable)?;
        let answer = self.follow(path, token.as_ref(), body).await.map_err(KeyError::Unavailable)?;
        if answer.0 != 403 {
            return Ok(answer);
        }
        match self.token.replacement(token.as_ref()).await {
            Some(newer) => self.follow(path, Some(&newer), body).await.map_err(KeyError::Unavailable),
            None => Ok(answer),
        }
    }

    /// Sends a request, and sends it again to the leader if a standby redirects it.
    async fn follow(
        &self,
        path: &str,
        token: Option<&Secret>,
        body: Option<&Value>,
    ) -> Result<Answer, String> {
        let mut server = self.address.clone();
        for _ in 0..=REDIRECTS_MAX {
            let url = format!("{server}/v1/{path}");
            // Serialization into memory cannot fail for a JSON value.
            let body = body.map(|body| Zeroizing::new(serde_json::to_vec(body).unwrap_or_default()));
            let response = self.transport.send(&url, token.map(Secret::expose), body).await?;
            match response.location.filter(|_| matches!(response.status, 307 | 308)) {
                Some(location) => server = self.leader(&location).await?,
                None => return Ok((response.status, json_of(&response.body))),
            }
        }
        Err(format!("{} redirects again and again", self.address))
    }

    /// Returns the server that a redirect leads to. It gets the token, so it must be the one that the Vault
    /// names as its leader, and the connection must be as safe as the configured one.
    async fn leader(&self, location: &str) -> Result<String, String> {
        let url = format!("{}/v1/sys/leader", self.address);
        let response = self.transport.send(&url, None, None).await?;
        let named = json_of(&response.body);
        let leader = named["leader_address"].as_str().and_then(origin);
        let refused = |reason: &str| Err(format!("{} redirects to {location}, {reason}", self.address));
        match leader {
            Some(leader) if origin(location) != Some(leader) => {
                refused(&format!("but names {leader} as its leader"))
            }
            Some(leader) if scheme(leader) != scheme(&self.address) => {
                refused("which has another scheme; set encryption.vault_address to the address of the leader")
            }
            Some(leader) => Ok(leader.to_owned()),
            None => refused("but names no leader"),
        }
    }
}

impl VaultTransport for HttpClient {
    fn send<'a>(
        &'a self,
        url: &'a str,
        token: Option<&'a str>,
        body: Option<Zeroizing<Vec<u8>>>,
    ) -> VaultFuture<'a> {
        let mut headers = Vec::from_iter(token.map(|token| text_header("x-vault-token", token)));
        headers.extend(body.is_some().then(|| text_header("content-type", "application/json")));
        let (method, body) = body.map_or(("GET", Bytes::new()), |body| ("POST", Bytes::from_owner(body)));
        Box::pin(async move {
            let request = || OutgoingRequest::new(method, headers.clone(), body.clone());
            let response = self.fetch_document(url, request).await.or_else(ClientError::into_response);
            let response = response.map_err(|error| format!("{url}: {error}"))?;
            let location = response.header("location").map(str::to_owned);
            Ok(VaultResponse {
                status: response.status,
                location,
                body: Zeroizing::new(response.body.into()),
            })
        })
    }
}

fn json_of(body: &[u8]) -> Value {
    serde_json::from_slice(body).unwrap_or_default()
}

fn scheme(url: &str) -> Option<&str> {
    url.split_once("://").map(|(scheme, _)| scheme)
}

/// Returns scheme, host and port of a URL.
fn origin(url: &str) -> Option<&str> {
    let host = url.find("://")? + 3;
    let end = url[host..].find(['/', '?', '#']).map_or(url.len(), |length| host + length);
    (end > host).then(|| &url[..end])
}

#[cfg(test)]
#[path = "vault_client_tests.rs"]
mod tests;
