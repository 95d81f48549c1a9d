//! The bearer token with which Prometheus reads the metrics of MinIO: a JSON Web Token (RFC 7519) whose subject is an access key, signed
//! with HS512 and the secret key.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::Hmac;
use hmac::KeyInit as _;
use hmac::Mac as _;
use serde::Deserialize;
use sha2::Sha512;

use super::Secret;
use crate::base::Timestamp;

/// Maximum length of a token. One with the longest access key has less than 500 bytes.
const BYTES_MAX: usize = 2048;

/// Issuer of these tokens. A token that the same key has signed for another purpose is not valid.
const ISSUER: &str = "prometheus";

#[derive(Deserialize)]
struct ScrapeClaims {
    sub: String,
    iss: String,
    exp: u64,
}

/// A token that is not verified yet.
pub struct ScrapeToken<'a> {
    claims: ScrapeClaims,
    signed: &'a str,
    signature: Vec<u8>,
}

impl<'a> ScrapeToken<'a> {
    /// Reads the value of an `Authorization` header. The algorithm that the token names is not used: it is always HS512.
    pub fn parse(header: &'a str) -> Option<Self> {
        let token = header.strip_prefix("Bearer ").filter(|token| token.len() <= BYTES_MAX)?;
        let (signed, signature) = token.rsplit_once('.')?;
        let claims = serde_json::from_slice(&URL_SAFE_NO_PAD.decode(signed.split_once('.')?.1).ok()?).ok()?;
        Some(Self { claims, signed, signature: URL_SAFE_NO_PAD.decode(signature).ok()? })
    }

    /// Returns the access key that the token claims to be from.
    pub fn access_key(&self) -> &str {
        &self.claims.sub
    }

    /// Returns whether this secret key has signed the token for Prometheus, and the token has not expired.
    pub fn is_valid(&self, secret: &Secret, now: Timestamp) -> bool {
        let is_signed = Hmac::<Sha512>::new_from_slice(secret.expose().as_bytes())
            .is_ok_and(|hmac| hmac.chain_update(self.signed).verify_slice(&self.signature).is_ok());
        is_signed && self.claims.iss == ISSUER && now.as_secs() < self.claims.exp
    }
}
