//! Client of an OpenID Connect provider in the settings: its discovery document and keys, its token endpoint and its
//! UserInfo endpoint. The operator has named the provider, so it can have any address.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::AsciiSet;
use percent_encoding::NON_ALPHANUMERIC;
use percent_encoding::utf8_percent_encode;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::sync::Mutex;

use crate::auth::Claims;
use crate::auth::IdToken;
use crate::auth::IdTokenError;
use crate::auth::KeySet;
use crate::base::Timestamp;
use crate::client::BufferedResponse;
use crate::client::HttpClient;
use crate::client::OutgoingRequest;
use crate::client::Retries;
use crate::client::text_header;
use crate::client::within;
use crate::config::OpenIdSettings;
use crate::iam::DocumentFetcher as _;
use crate::iam::Error;
use crate::iam::provider_keys::KEYS_VALID_FOR;
use crate::iam::provider_keys::KeyFreshness;
use crate::iam::provider_keys::REFRESH_INTERVAL_MIN;
use crate::iam::provider_keys::is_recent;
use crate::iam::web_identity::token_error;
use crate::s3::error_code::ErrorCode;

/// Time for a request to the token or UserInfo endpoint. A person waits for it.
const REQUEST_MAX: Duration = Duration::from_secs(10);

/// Characters that a form encodes.
const IN_FORM: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// The discovery document (<https://openid.net/specs/openid-connect-discovery-1_0.html#ProviderMetadata>).
#[derive(Deserialize)]
pub(super) struct ProviderMetadata {
    pub(super) issuer: String,
    jwks_uri: String,
    pub(super) authorization_endpoint: Option<String>,
    token_endpoint: Option<String>,
    userinfo_endpoint: Option<String>,
    pub(super) scopes_supported: Option<Vec<String>>,
    id_token_signing_alg_values_supported: Option<Vec<String>>,
}

/// The documents of a provider.
pub(super) struct ProviderDocuments {
    pub(super) metadata: ProviderMetadata,
    /// `None` if the provider signs only with the secret of the client.
    keys: Option<KeySet>,
}

impl ProviderDocuments {
    /// Returns why no token can have the issuer of the provider, if that is a template for many tenants.
    pub(super) fn unusable_issuer(&self) -> Option<String> {
        let issuer = &self.metadata.issuer;
        issuer.contains("{tenantid}").then(|| {
            format!("nobody can sign in with the issuer {issuer}; put the id of your tenant into the URL of the provider")
        })
    }
}

#[derive(Default)]
struct DocumentCache {
    /// The last documents, and the time when they were fetched.
    documents: Option<(Timestamp, Arc<ProviderDocuments>)>,
    /// Time and error of the last attempt. The error is empty after a success.
    attempt: Option<(Timestamp, String)>,
}

/// Tokens from the token endpoint.
#[derive(Deserialize)]
pub(super) struct IssuedTokens {
    pub(super) id_token: String,
    pub(super) access_token: Option<String>,
}

/// A provider.
pub(super) struct OpenIdProvider {
    pub(super) settings: OpenIdSettings,
    http: HttpClient,
    /// The lock is held during a fetch, so that one request at a time contacts the provider.
    cache: Mutex<DocumentCache>,
}

impl OpenIdProvider {
    pub(super) fn new(settings: OpenIdSettings, http: HttpClient) -> Self {
        Self { settings, http, cache: Mutex::default() }
    }

    /// Returns the text that tells this provider from others in rows.
    pub(super) fn source(&self) -> String {
        format!("{} {}", self.settings.config_url, self.settings.client_id)
    }

    /// Returns the documents. Anonymous requests cause fetches, so there is a pause after each.
    pub(super) async fn documents(
        &self,
        now: Timestamp,
        freshness: KeyFreshness,
    ) -> Result<Arc<ProviderDocuments>, String> {
        let mut cache = self.cache.lock().await;
        let recent = cache.attempt.as_ref().filter(|(time, _)| is_recent(now, *time, REFRESH_INTERVAL_MIN));
        let valid = cache.documents.as_ref().filter(|(time, _)| is_recent(now, *time, KEYS_VALID_FOR));
        match (valid, recent) {
            (Some((_, documents)), _) if freshness == KeyFreshness::Cached || recent.is_some() => {
                return Ok(Arc::clone(documents));
            }
            (_, Some((_, reason))) => return Err(reason.clone()),
            _ => {}
        }
        cache.attempt =
            Some((now, format!("the last request to {} did not finish", self.settings.config_url)));
        let fetched = self.fetch().await.map(Arc::new);
        cache.attempt = Some((now, fetched.as_ref().err().cloned().unwrap_or_default()));
        Ok(Arc::clone(&cache.documents.insert((now, fetched?)).1))
    }

    /// Like [`Self::documents`], with the error for a client.
    pub(super) async fn current(&self, now: Timestamp) -> Result<Arc<ProviderDocuments>, Error> {
        self.documents(now, KeyFreshness::Cached).await.map_err(|reason| unreachable(&reason))
    }

    async fn fetch(&self) -> Result<ProviderDocuments, String> {
        let url = &self.settings.config_url;
        let metadata: ProviderMetadata = serde_json::from_slice(&self.http.fetch(url).await?)
            .map_err(|_| format!("{url} is no discovery document"))?;
        let ProviderMetadata { jwks_uri, token_endpoint, userinfo_endpoint, .. } = &metadata;
        let mut endpoints = std::iter::once(jwks_uri).chain(token_endpoint).chain(userinfo_endpoint);
        if let Some(plain) =
            endpoints.find(|other| url.starts_with("https://") && !other.starts_with("https://"))
        {
            return Err(format!("{url} names {plain}, which does not use TLS"));
        }
        // All programs that know the secret can sign such tokens, so they count only if the provider has no others.
        let algorithms = metadata.id_token_signing_alg_values_supported.as_deref().unwrap_or_default();
        if !algorithms.is_empty() && algorithms.iter().all(|name| name.starts_with("HS")) {
            return Ok(ProviderDocuments { metadata, keys: None });
        }
        let keys = KeySet::parse(&self.http.fetch(jwks_uri).await?);
        let keys = keys.ok_or_else(|| format!("{jwks_uri} is no JSON Web Key Set"))?;
        Ok(ProviderDocuments { metadata, keys: Some(keys) })
    }

    /// Returns the claims of a token that this provider has made for this client.
    pub(super) async fn verify(&self, token: &IdToken<'_>, now: Timestamp) -> Result<Claims, Error> {
        let audiences = std::slice::from_ref(&self.settings.client_id);
        let verify = |documents: &ProviderDocuments| match (&documents.keys, &self.settings.client_secret) {
            (Some(keys), _) => token.verify(keys, audiences, now),
            (None, Some(secret)) => token.verify_with_secret(secret, audiences, now),
            (None, None) => Err(IdTokenError::UnknownKey),
        };
        let documents = self.current(now).await?;
        let issuer = &documents.metadata.issuer;
        if issuer != token.issuer() {
            let message = format!("The web identity token is not accepted: its issuer is not {issuer}");
            return Err(Error::with(ErrorCode::InvalidIdentityToken, message));
        }
        match verify(&documents) {
            Err(error @ (IdTokenError::UnknownKey | IdTokenError::Signature)) => {
                self.documents(now, KeyFreshness::Refreshed).await.map_or(Err(error), |newer| verify(&newer))
            }
            result => result,
        }
        .map_err(token_error)
    }

    /// Exchanges a code for tokens (RFC 6749, section 4.1.3). Providers accept the secret in a header or in the form, as
    /// the client was registered, so both are tried.
    pub(super) async fn redeem(
        &self,
        fields: &[(&str, &str)],
        now: Timestamp,
    ) -> Result<IssuedTokens, Error> {
        let documents = self.current(now).await?;
        let url = documents.metadata.token_endpoint.as_deref();
        let url = url.ok_or_else(|| unreachable("the provider has no token endpoint"))?;
        let (id, secret) = (self.settings.client_id.as_str(), self.settings.client_secret.as_deref());
        let post = async |more: &[(&str, &str)], authorization: Option<String>| {
            let field =
                |(name, value): &(&str, &str)| format!("{name}={}", utf8_percent_encode(value, IN_FORM));
            let form = fields.iter().chain(more).map(field).collect::<Vec<_>>().join("&");
            let mut headers = vec![text_header("content-type", "application/x-www-form-urlencoded")];
            headers.extend(authorization.map(|value| text_header("authorization", value)));
            self.send(url, || OutgoingRequest::new("POST", headers.clone(), form.clone())).await
        };
        let Some(secret) = secret else { return document(&post(&[("client_id", id)], None).await?) };
        let pair = format!("{}:{}", utf8_percent_encode(id, IN_FORM), utf8_percent_encode(secret, IN_FORM));
        let first = post(&[], Some(format!("Basic {}", STANDARD.encode(pair)))).await?;
        if !matches!(first.status, 400 | 401 | 403) {
            return document(&first);
        }
        let second = document(&post(&[("client_id", id), ("client_secret", secret.as_str())], None).await?);
        // If the provider has accepted the secret in the header, its first answer has the real reason.
        second.or_else(
            |error| if error_name(&first) == "invalid_grant" { document(&first) } else { Err(error) },
        )
    }

    /// Adds the claims of the UserInfo endpoint that the token lacks.
    pub(super) async fn add_userinfo(
        &self,
        claims: &mut Claims,
        access_token: Option<&str>,
        now: Timestamp,
    ) -> Result<(), Error> {
        let is_token = |token: &&str| token.bytes().all(|byte| byte.is_ascii_graphic());
        let token = access_token.filter(is_token).ok_or_else(|| {
            let message = "WebIdentityAccessToken is needed, because this server reads claims from the UserInfo endpoint.";
            Error::with(ErrorCode::ValidationError, message)
        })?;
        let documents = self.current(now).await?;
        let url = documents.metadata.userinfo_endpoint.as_deref();
        let url = url.ok_or_else(|| unreachable("the provider has no UserInfo endpoint"))?;
        let headers = vec![text_header("authorization", format!("Bearer {token}"))];
        let more: HashMap<String, Value> =
            document(&self.send(url, || OutgoingRequest::new("GET", headers.clone(), "")).await?)?;
        if more.get("sub").and_then(Value::as_str) != Some(&claims.subject) {
            let message = "The access token belongs to another person than the web identity token.";
            return Err(Error::with(ErrorCode::InvalidIdentityToken, message));
        }
        for (name, value) in more {
            claims.all.entry(name).or_insert(value);
        }
        Ok(())
    }

    /// Sends a request, and once more if the connection breaks. The provider may just have closed one that was idle.
    async fn send(
        &self,
        url: &str,
        request: impl Fn() -> OutgoingRequest,
    ) -> Result<BufferedResponse, Error> {
        let attempt = async || {
            let mut request = request();
            request.headers.push(text_header("accept", "application/json"));
            self.http.request(url, request).await?.document().await
        };
        let response = within(REQUEST_MAX, Retries::QUICK.run(attempt));
        response.await.map_err(|error| unreachable(&format!("{url}: {error}")))
    }
}

/// Returns the name of the error in a response (RFC 6749, section 5.2), or an empty text.
fn error_name(response: &BufferedResponse) -> String {
    let document: Value = serde_json::from_slice(&response.body).unwrap_or_default();
    document["error"].as_str().unwrap_or_default().chars().take(100).collect()
}

/// Reads the document of a successful response.
fn document<T: DeserializeOwned>(response: &BufferedResponse) -> Result<T, Error> {
    match response.status {
        200 => serde_json::from_slice(&response.body)
            .map_err(|_| unreachable("the answer of the provider is not the expected JSON document")),
        status @ 400..500 => {
            let message =
                format!("The identity provider has refused the request: {status} {}", error_name(response));
            Err(Error::with(ErrorCode::IDPRejectedClaim, message))
        }
        status => Err(unreachable(&format!("the provider has answered with the status {status}"))),
    }
}

/// Logs why a provider cannot be used, and returns the error for the client.
pub(super) fn unreachable(reason: &str) -> Error {
    tracing::warn!(reason, "an identity provider cannot be used");
    Error::new(ErrorCode::IDPCommunicationError)
}
