//! Requests of the Query API, which IAM and STS use: a form in the body or the query, signed for the service
//! (<https://docs.aws.amazon.com/IAM/latest/APIReference/CommonParameters.html>).

use sha2::Digest as _;
use sha2::Sha256;

use super::AuthError;
use super::CredentialProvider;
use super::Identity;
use super::RequestHead;
use super::credential;
use super::credential::AuthType;
use super::credential::Authorization;
use super::credential::Credential;
use super::credential::RequestTime;
use super::payload::ContentSha256;
use super::presigned::Parameters;
use super::verifier::PresentedSignature;
use super::verifier::Verifier;
use super::verifier::authorization_header;
use super::verifier::content_sha256_header;
use super::verifier::find_credentials;
use super::verifier::security_token;
use super::verifier::signed_time;
use crate::base::Timestamp;
use crate::s3::error_code::ErrorCode;

/// Services with a Query API.
const QUERY_API_SERVICES: &[&str] = &["iam", "sts"];

/// Validity of presigned requests in seconds. As on AWS, `X-Amz-Expires` has no effect: clients such as
/// aws-iam-authenticator write a minute or nothing there, and use the request for a quarter of an hour.
const PRESIGNED_SECONDS: u64 = 15 * 60;

impl Verifier {
    /// Authenticates a request after its body has been read. The signature is in the headers or in the query;
    /// without one the request is anonymous.
    ///
    /// # Errors
    /// As for [`Verifier::authenticate`].
    pub fn authenticate_call(
        &self,
        head: &RequestHead<'_>,
        body: &[u8],
        provider: &dyn CredentialProvider,
        now: Timestamp,
    ) -> Result<Identity, AuthError> {
        self.clock.verify(Some(head), now, |now| self.authenticate_call_at(head, body, provider, now))
    }

    fn authenticate_call_at(
        &self,
        head: &RequestHead<'_>,
        body: &[u8],
        provider: &dyn CredentialProvider,
        now: Timestamp,
    ) -> Result<Identity, AuthError> {
        let Some(value) = authorization_header(head)? else {
            return self.authenticate_presigned_call(head, body, provider, now);
        };
        let authorization = Authorization::parse(value)?;
        let credential = Credential::parse(
            authorization.credential,
            AuthType::Header,
            QUERY_API_SERVICES,
            self.settings(),
        )?;
        let payload = signed_payload(head, body)?;
        let time = signed_time(head, &credential, now)?;
        let resolved = find_credentials(provider, credential.access_key, security_token(head))?;
        let presented = PresentedSignature {
            auth_type: AuthType::Header,
            credential,
            signature: authorization.signature,
            signed_headers: credential::signed_headers(authorization.signed_headers),
            time: &time,
            payload: &payload,
        };
        Ok(self.verify(head, &presented, resolved, ContentSha256::Unsigned)?.identity().clone())
    }

    /// Authenticates a request that is signed in its query, or not at all.
    fn authenticate_presigned_call(
        &self,
        head: &RequestHead<'_>,
        body: &[u8],
        provider: &dyn CredentialProvider,
        now: Timestamp,
    ) -> Result<Identity, AuthError> {
        let mut query = Parameters::parse(head.query)?;
        if !query.is_signed() {
            return Ok(Identity::Anonymous);
        }
        if query.version2 {
            return Err(credential::unsupported());
        }
        query.expires.get_or_insert_default();
        let presigned = query.presigned()?;
        let credential =
            Credential::parse(presigned.credential, AuthType::Query, QUERY_API_SERVICES, self.settings())?;
        let payload = signed_payload(head, body)?;
        let time = RequestTime::parse_presigned(presigned.date)?;
        credential.check_day(&time.text, AuthType::Query)?;
        time.check_expiry(PRESIGNED_SECONDS, now)?;
        let token = query.security_token.as_deref().or(security_token(head));
        let resolved = find_credentials(provider, credential.access_key, token)?;
        let presented = PresentedSignature {
            auth_type: AuthType::Query,
            credential,
            signature: presigned.signature,
            signed_headers: credential::signed_headers(presigned.signed_headers),
            time: &time,
            payload: &payload,
        };
        Ok(self.verify(head, &presented, resolved, ContentSha256::Unsigned)?.identity().clone())
    }
}

/// Returns the digest of the body, in the form that the signature covers. All clients sign it, but few send it in a
/// header.
fn signed_payload(head: &RequestHead<'_>, body: &[u8]) -> Result<String, AuthError> {
    let payload = hex::encode(Sha256::digest(body));
    match content_sha256_header(head)? {
        Some(declared) if declared != payload => Err(AuthError::of(ErrorCode::XAmzContentSHA256Mismatch)),
        _ => Ok(payload),
    }
}

#[cfg(test)]
#[path = "query_api_tests.rs"]
mod tests;
