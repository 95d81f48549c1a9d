//! Verification of signatures. Every request is authenticated by [`Verifier`].

use std::sync::Arc;

use percent_encoding::percent_decode_str;
use subtle::ConstantTimeEq as _;

use super::AuthError;
use super::ChunkSigner;
use super::CredentialProvider;
use super::PayloadVerification;
use super::RequestHead;
use super::ResolvedCredentials;
use super::canonical;
use super::canonical::SignedFields;
use super::canonical::ValueOrder;
use super::client_clock::ClientClock;
use super::credential;
use super::credential::AuthType;
use super::credential::Authorization;
use super::credential::Credential;
use super::credential::RequestTime;
use super::payload::ContentSha256;
use super::payload::EMPTY_PAYLOAD;
use super::payload::UNSIGNED_PAYLOAD;
use super::presigned::Parameters;
use super::refusal;
use super::signing_key::SigningKey;
use super::signing_key::SigningKeyCache;
use super::version2;
use crate::base::Identity;
use crate::base::SignatureInfo;
use crate::base::Timestamp;
use crate::base::Version2Requests;
use crate::s3::replication::ORIGINAL_HEADER;

/// Service in the credential scope of S3 requests.
pub(super) const S3_SERVICE: &[&str] = &["s3"];

/// Settings of authentication.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Requests that are accepted with a signature of version 2. Default: none.
    pub version2: Version2Requests,
    /// Domains whose subdomains are bucket names, in lower case.
    pub domains: Vec<String>,
    /// Region of this server, such as `us-east-1`.
    pub region: String,
    /// Accepts signatures for any region, because clients may use any name for the only region. Default:
    /// true.
    pub any_region: bool,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            version2: Version2Requests::None,
            domains: Vec::new(),
            region: "us-east-1".to_owned(),
            any_region: true,
        }
    }
}

/// Verifies signatures. The server has one verifier, because it contains the cache of signing keys.
pub struct Verifier {
    settings: Settings,
    signing_keys: SigningKeyCache,
    pub(super) clock: ClientClock,
}

/// Proof that the signature of a request is valid, or that the request is anonymous. Only [`Verifier`]
/// creates it.
pub struct AuthenticatedRequest {
    identity: Identity,
    signed: Option<SignatureInfo>,
    payload: PayloadVerification,
}

impl AuthenticatedRequest {
    /// Returns the identity that sent the request.
    pub fn identity(&self) -> &Identity {
        &self.identity
    }

    /// Returns details of the signature; `None` if the request is anonymous.
    pub const fn signed(&self) -> Option<SignatureInfo> {
        self.signed
    }

    /// Returns how the body must be verified.
    pub fn into_payload(self) -> PayloadVerification {
        self.payload
    }

    /// Returns the identity, and how the body must be verified.
    pub fn into_parts(self) -> (Identity, PayloadVerification) {
        (self.identity, self.payload)
    }
}

/// A signature to verify, with the fields that it covers.
pub(super) struct PresentedSignature<'a> {
    pub auth_type: AuthType,
    pub credential: Credential<'a>,
    pub signature: &'a str,
    /// Names of the signed headers, sorted.
    pub signed_headers: Vec<&'a str>,
    pub time: &'a RequestTime<'a>,
    /// Value of `x-amz-content-sha256`, or its default.
    pub payload: &'a str,
}

impl Verifier {
    /// Creates a verifier with an empty cache.
    pub fn new(settings: Settings) -> Self {
        Self { settings, signing_keys: SigningKeyCache::new(), clock: ClientClock::default() }
    }

    /// Sets whether the clocks of clients may show any time. This gives up the protection against replayed requests.
    #[must_use]
    #[doc(hidden)]
    pub fn accepting_any_clock(self, is_trusted: bool) -> Self {
        Self { clock: ClientClock::new(is_trusted), ..self }
    }

    /// Sets the memory for signing keys.
    #[doc(hidden)]
    pub fn set_cache_bytes(&self, bytes: u64) {
        self.signing_keys.set_memory(bytes);
    }

    pub(super) fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Authenticates a request by its `Authorization` header or its query. A request without a signature is
    /// anonymous.
    ///
    /// # Errors
    /// The errors of S3 (<https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html>), never one
    /// with status 5xx.
    pub fn authenticate(
        &self,
        head: &RequestHead<'_>,
        provider: &dyn CredentialProvider,
        now: Timestamp,
    ) -> Result<AuthenticatedRequest, AuthError> {
        self.authenticate_for(head, provider, now, &self.settings.domains)
    }

    /// Like [`Self::authenticate`], for a request that was routed with these `domains`. A signature of version 2 covers the
    /// bucket and not the host, so both must find the same bucket.
    #[doc(hidden)]
    pub fn authenticate_for(
        &self,
        head: &RequestHead<'_>,
        provider: &dyn CredentialProvider,
        now: Timestamp,
        domains: &[String],
    ) -> Result<AuthenticatedRequest, AuthError> {
        self.clock.verify(Some(head), now, |now| self.authenticate_at(head, provider, now, domains))
    }

    fn authenticate_at(
        &self,
        head: &RequestHead<'_>,
        provider: &dyn CredentialProvider,
        now: Timestamp,
        domains: &[String],
    ) -> Result<AuthenticatedRequest, AuthError> {
        if let Some(signed) = version2::SignatureV2::of(head)
            && signed.is_accepted(self.settings.version2)
        {
            let (resolved, payload, signed) = signed.verify(provider, domains, now)?;
            return Ok(AuthenticatedRequest { identity: resolved.identity, signed: Some(signed), payload });
        }
        let query = Parameters::parse(head.query)?;
        match (authorization_header(head)?, query.is_signed()) {
            (Some(value), false) => self.authenticate_by_header(head, value, provider, now),
            (None, true) => self.authenticate_by_query(head, &query, provider, now),
            (None, false) => {
                let content_sha256 = content_sha256_header(head)?.map(ContentSha256::parse).transpose()?;
                let payload = content_sha256.unwrap_or(ContentSha256::Unsigned).anonymous()?;
                Ok(AuthenticatedRequest { identity: Identity::Anonymous, signed: None, payload })
            }
            (Some(value), true) => Err(refusal::two_mechanisms(value)),
        }
    }

    /// Authenticates a request that is signed in its headers
    /// (<https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-header-based-auth.html>).
    fn authenticate_by_header(
        &self,
        head: &RequestHead<'_>,
        value: &str,
        provider: &dyn CredentialProvider,
        now: Timestamp,
    ) -> Result<AuthenticatedRequest, AuthError> {
        let authorization = Authorization::parse(value)?;
        let credential =
            Credential::parse(authorization.credential, AuthType::Header, S3_SERVICE, &self.settings)?;
        let signed_headers = credential::signed_headers(authorization.signed_headers);
        let declared = content_sha256_header(head)?;
        if declared.is_none() && !may_omit_payload(head, &signed_headers) {
            return Err(refusal::no_content_sha256());
        }
        let payload = declared.unwrap_or(EMPTY_PAYLOAD);
        let content_sha256 = ContentSha256::parse(payload)?;
        let time = signed_time(head, &credential, now)?;
        let resolved = find_credentials(provider, credential.access_key, security_token(head))?;
        let presented = PresentedSignature {
            auth_type: AuthType::Header,
            credential,
            signature: authorization.signature,
            signed_headers,
            time: &time,
            payload,
        };
        match declared {
            Some(_) => self.verify(head, &presented, resolved, content_sha256),
            // The body counts as unsigned, for policies too.
            None => self
                .verify(head, &presented, resolved, ContentSha256::Unsigned)
                .map_err(|error| error.advising(refusal::DECLARE_PAYLOAD)),
        }
    }

    /// Authenticates a request that is signed in its query
    /// (<https://docs.aws.amazon.com/AmazonS3/latest/API/sigv4-query-string-auth.html>).
    fn authenticate_by_query(
        &self,
        head: &RequestHead<'_>,
        query: &Parameters<'_>,
        provider: &dyn CredentialProvider,
        now: Timestamp,
    ) -> Result<AuthenticatedRequest, AuthError> {
        if query.version2 {
            return Err(credential::unsupported());
        }
        let presigned = query.presigned()?;
        let credential =
            Credential::parse(presigned.credential, AuthType::Query, S3_SERVICE, &self.settings)?;
        let expires = credential::parse_expires(presigned.expires)?;
        let time = RequestTime::parse_presigned(presigned.date)?;
        credential.check_day(&time.text, AuthType::Query)?;
        time.check_expiry(expires, now)?;
        let payload = match (content_sha256_header(head)?, query.content_sha256.as_deref()) {
            (Some(payload), _) | (None, Some(payload)) => payload,
            (None, None) => UNSIGNED_PAYLOAD,
        };
        let content_sha256 = ContentSha256::parse(payload)?;
        let token = query.security_token.as_deref().or(security_token(head));
        let resolved = find_credentials(provider, credential.access_key, token)?;
        let presented = PresentedSignature {
            auth_type: AuthType::Query,
            credential,
            signature: presigned.signature,
            signed_headers: credential::signed_headers(presigned.signed_headers),
            time: &time,
            payload,
        };
        self.verify(head, &presented, resolved, content_sha256)
    }

    /// Checks that all required headers are signed, and verifies the signature.
    pub(super) fn verify(
        &self,
        head: &RequestHead<'_>,
        presented: &PresentedSignature<'_>,
        resolved: ResolvedCredentials,
        content_sha256: ContentSha256,
    ) -> Result<AuthenticatedRequest, AuthError> {
        check_signed_headers(head, presented)?;
        let Credential { access_key, scope } = presented.credential;
        let (signing_key, cached) = self.signing_keys.find(access_key, &resolved.secret, scope);
        let scope_text = scope.text();
        let sign = |head: &RequestHead<'_>, accept_encoding, value_order| {
            let signed_fields = SignedFields {
                headers: &presented.signed_headers,
                payload: presented.payload,
                accept_encoding,
                value_order,
            };
            let request = canonical::request(head, &signed_fields);
            let message = canonical::string_to_sign(&presented.time.text, &scope_text, &request);
            (signing_key.sign(&message), message, request)
        };
        let (mut signature, message, request) = sign(head, None, ValueOrder::Sorted);
        let is_presented = |signature: &[u8]| bool::from(signature.ct_eq(presented.signature.as_bytes()));
        if !is_presented(signature.as_ref()) {
            let with_other_encoding = other_accept_encoding(head, &presented.signed_headers)
                .map(|other| sign(head, Some(other), ValueOrder::Sorted).0);
            let with_decoded_path = decoded_slashes(head.path)
                .map(|path| sign(&RequestHead { path: &path, ..*head }, None, ValueOrder::Sorted).0);
            let in_sent_order = std::iter::once_with(|| sign(head, None, ValueOrder::Sent).0);
            let variant = with_other_encoding
                .into_iter()
                .chain(with_decoded_path)
                .chain(in_sent_order)
                .find(|other| is_presented(other.as_ref()));
            signature = variant.ok_or_else(|| {
                refusal::signature_mismatch(access_key, presented.signature, &message, &request)
            })?;
        }
        if !cached {
            self.signing_keys.insert(access_key, &resolved.secret, scope, Arc::clone(&signing_key));
        }
        let payload = content_sha256
            .signed(|| ChunkSigner::new(signing_key, &presented.time.text, &scope_text, signature));
        let signed = SignatureInfo::version4(presented.auth_type.as_str(), presented.time.at);
        Ok(AuthenticatedRequest { identity: resolved.identity, signed: Some(signed), payload })
    }

    /// Returns the signing key of a form. It is not cached, because forms are rare.
    pub(super) fn signing_key(
        &self,
        resolved: &ResolvedCredentials,
        credential: &Credential<'_>,
    ) -> Arc<SigningKey> {
        self.signing_keys.find(credential.access_key, &resolved.secret, credential.scope).0
    }
}

/// Looks up the credentials of an access key, and converts the error.
pub(super) fn find_credentials(
    provider: &dyn CredentialProvider,
    access_key: &str,
    token: Option<&str>,
) -> Result<ResolvedCredentials, AuthError> {
    let resolved = provider.find(access_key, token.filter(|token| !token.is_empty()));
    resolved.map_err(|why| refusal::credential_error(access_key, why))
}

/// Returns the session token in the headers. A value that is not valid text becomes an invalid token, so the
/// request is rejected instead of treated as one without a token.
pub(super) fn security_token<'a>(head: &RequestHead<'a>) -> Option<&'a str> {
    head.value("x-amz-security-token").map(|token| std::str::from_utf8(token).unwrap_or("?"))
}

/// Returns the time of a request that is signed in its headers. It must be close to the time of the server,
/// and on the date of the credential.
pub(super) fn signed_time<'a>(
    head: &RequestHead<'a>,
    credential: &Credential<'_>,
    now: Timestamp,
) -> Result<RequestTime<'a>, AuthError> {
    let given = date_header(head)?;
    let time = RequestTime::parse(given).ok_or_else(refusal::no_date)?;
    credential.check_day(&time.text, AuthType::Header)?;
    credential::check_skew(time.at, given, now)?;
    Ok(time)
}

/// Returns the date of a request that is signed in its headers, as the client sent it.
pub(super) fn date_header<'a>(head: &RequestHead<'a>) -> Result<&'a str, AuthError> {
    let given = head.value("x-amz-date").or_else(|| head.value("date"));
    given.and_then(|given| std::str::from_utf8(given).ok()).ok_or_else(refusal::no_date)
}

/// Returns the value of the `Authorization` header. An empty header counts as missing.
pub(super) fn authorization_header<'a>(head: &RequestHead<'a>) -> Result<Option<&'a str>, AuthError> {
    let mut values = head.values("authorization");
    let (first, second) = (values.next(), values.next());
    if second.is_some() {
        return Err(AuthType::Header.malformed("the header must be given once."));
    }
    let value = std::str::from_utf8(first.unwrap_or_default())
        .map_err(|_| AuthType::Header.malformed("the header must be ASCII."))?;
    Ok(Some(value.trim()).filter(|value| !value.is_empty()))
}

/// Returns the value of `x-amz-content-sha256`.
pub(super) fn content_sha256_header<'a>(head: &RequestHead<'a>) -> Result<Option<&'a str>, AuthError> {
    let mut values = head.values("x-amz-content-sha256");
    let (first, second) = (values.next(), values.next());
    // Clients sign repeated headers as one joined value, which is never valid here.
    match (first.map(std::str::from_utf8), second) {
        (None, _) => Ok(None),
        (Some(Ok(value)), None) => Ok(Some(value.trim())),
        _ => Err(super::payload::invalid_content_sha256("")),
    }
}

/// Returns whether a request that is signed in its headers may lack `x-amz-content-sha256`. curl before version 8 does not send it, and
/// signs the digest of an empty body, also when it uploads a file.
///
/// The query must have no parameter `x-amz-*` in any spelling. Otherwise the signature of a presigned URL could be moved to the headers,
/// where it is valid after the URL has expired.
fn may_omit_payload(head: &RequestHead<'_>, signed_headers: &[&str]) -> bool {
    let is_of_aws =
        |name| percent_decode_str(name).decode_utf8_lossy().to_ascii_lowercase().starts_with("x-amz-");
    !signed_headers.contains(&"x-amz-content-sha256")
        && !canonical::raw_parameters(head.query).any(|(name, _)| is_of_aws(name))
}

/// Headers that presigned requests can contain without signing them. SDKs send them and leave them out of the
/// signature. The first two do not change the effect of a request, and the value of the last is signed as the payload.
const OPTIONAL_IN_PRESIGNED: [&str; 3] = ["x-amz-user-agent", "x-amz-checksum-mode", "x-amz-content-sha256"];

/// Checks that all headers that can change the meaning of a request are signed: `host`, every `x-amz-*` header, and the one with
/// the original of a copy.
fn check_signed_headers(head: &RequestHead<'_>, presented: &PresentedSignature<'_>) -> Result<(), AuthError> {
    let is_signed = |name: &str| presented.signed_headers.contains(&name);
    let is_optional =
        |name: &str| presented.auth_type == AuthType::Query && OPTIONAL_IN_PRESIGNED.contains(&name);
    let has_effect = |name: &str| name.starts_with("x-amz-") || name == ORIGINAL_HEADER;
    let is_missing = |name: &str| has_effect(name) && !is_signed(name) && !is_optional(name);
    let mut missing: Vec<&str> = if is_signed("host") { Vec::new() } else { vec!["host"] };
    missing.extend(head.headers.iter().map(|(name, _)| *name).filter(|name| is_missing(name)));
    if missing.is_empty() { Ok(()) } else { Err(refusal::headers_not_signed(&missing)) }
}

/// Returns the value of `Accept-Encoding` that the client may have signed if a proxy replaced the header.
/// Several SDKs sign it. The header has no effect here, so accepting either value cannot change the effect of
/// a request.
fn other_accept_encoding(head: &RequestHead<'_>, signed_headers: &[&str]) -> Option<&'static str> {
    if !signed_headers.contains(&"accept-encoding") {
        return None;
    }
    match head.value("accept-encoding") {
        Some(b"identity") => Some("gzip"),
        _ => Some("identity"),
    }
}

/// Returns the path that the AWS SDK for Java signs: it sends `a/%2Fb` for `a//b`. Both are the same key in
/// the same bucket. An encoded slash elsewhere could move the border between bucket and key, so it still
/// causes a mismatch.
fn decoded_slashes(path: &str) -> Option<String> {
    let decoded = path.replace("/%2F", "//").replace("/%2f", "//");
    (decoded != path).then_some(decoded)
}

#[cfg(test)]
#[path = "verifier_tests.rs"]
mod tests;
