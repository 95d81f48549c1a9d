//! ID tokens of OpenID Connect providers
//! (<https://openid.net/specs/openid-connect-core-1_0.html#IDTokenValidation>).
//!
//! The provider's key determines the signature algorithm, never the token. A token with the algorithm `none`,
//! or one that would use a public key as an HMAC secret, is rejected before any key is tried.

use std::collections::HashMap;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::Algorithm;
use jsonwebtoken::DecodingKey;
use jsonwebtoken::crypto;
use jsonwebtoken::jwk::AlgorithmParameters;
use jsonwebtoken::jwk::EllipticCurve;
use jsonwebtoken::jwk::Jwk;
use jsonwebtoken::jwk::JwkSet;
use jsonwebtoken::jwk::KeyAlgorithm;
use jsonwebtoken::jwk::PublicKeyUse;
use p521::ecdsa::Signature;
use p521::ecdsa::VerifyingKey;
use p521::ecdsa::signature::Verifier as _;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::base::Timestamp;

/// Maximum clock difference to the provider, in seconds.
const SKEW_SECONDS: u64 = 60;

/// Shortest client secret that can sign tokens, in bytes. One token is enough to guess a shorter one (RFC 7518, section 3.2).
const SECRET_BYTES_MIN: usize = 32;

/// Bytes of a coordinate on the curve P-521.
const P521_BYTES: usize = 66;

/// An ID token is invalid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum IdTokenError {
    /// The text is not a signed token, or a required claim is missing.
    #[error("it must be a signed token with an issuer, a subject and an expiry time")]
    Malformed,
    /// The provider has no key with this id for this algorithm.
    #[error("the provider has no key with its id and algorithm")]
    UnknownKey,
    /// The signature does not match any key of the provider.
    #[error("its signature does not match")]
    Signature,
    /// The token is for another audience.
    #[error("its audience is not registered for the provider")]
    Audience,
    /// The token has expired.
    #[error("it has expired")]
    Expired,
    /// The token is not valid yet.
    #[error("it is not valid yet")]
    Early,
}

/// An ID token that is not verified yet.
#[derive(Debug)]
pub struct IdToken<'a> {
    /// The parts that are signed.
    message: &'a str,
    signature: &'a str,
    algorithm: TokenAlgorithm,
    key_id: Option<String>,
    issuer: String,
    claims: HashMap<String, Value>,
}

/// Verified claims of a provider about a user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Claims {
    /// Id of the user at this provider.
    pub subject: String,
    /// The accepted audience that the token contains.
    pub audience: String,
    /// All claims of the token.
    pub all: HashMap<String, Value>,
}

/// Public keys of a provider (RFC 7517).
#[derive(Debug, Clone)]
pub struct KeySet(JwkSet);

impl KeySet {
    /// Parses the document at `jwks_uri`.
    pub fn parse(document: &[u8]) -> Option<Self> {
        serde_json::from_slice(document).ok().map(Self)
    }
}

/// The first part of a token (RFC 7515).
#[derive(Deserialize)]
struct TokenHeader {
    alg: String,
    kid: Option<String>,
    /// Extensions that a reader must understand. This one knows none.
    crit: Option<Value>,
}

/// Algorithm of a signature.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TokenAlgorithm {
    Common(Algorithm),
    /// ECDSA with P-521, which `jsonwebtoken` does not have.
    Es512,
}

fn decode_part<T: DeserializeOwned>(part: &str) -> Option<T> {
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(part).ok()?).ok()
}

impl<'a> IdToken<'a> {
    /// Parses a token without verifying it.
    pub fn parse(text: &'a str) -> Result<Self, IdTokenError> {
        let parse = || {
            let (message, signature) = text.rsplit_once('.')?;
            let (header, claims) = message.split_once('.')?;
            let header = decode_part::<TokenHeader>(header).filter(|header| header.crit.is_none())?;
            let algorithm = match header.alg.as_str() {
                "ES512" => TokenAlgorithm::Es512,
                "Ed25519" => TokenAlgorithm::Common(Algorithm::EdDSA),
                name => TokenAlgorithm::Common(name.parse().ok()?),
            };
            let claims: HashMap<String, Value> = decode_part(claims)?;
            let issuer = claims.get("iss")?.as_str()?.to_owned();
            Some(Self { message, signature, algorithm, key_id: header.kid, issuer, claims })
        };
        parse().ok_or(IdTokenError::Malformed)
    }

    /// Returns the issuer that the token names.
    pub fn issuer(&self) -> &str {
        &self.issuer
    }

    /// Returns the claims if one of `keys` signed the token, and if it is valid now for one of the audiences.
    pub fn verify(
        &self,
        keys: &KeySet,
        audiences: &[String],
        now: Timestamp,
    ) -> Result<Claims, IdTokenError> {
        let mut error = IdTokenError::UnknownKey;
        for key in keys.0.keys.iter().filter(|key| self.can_verify_with(key)) {
            match self.is_signed_by(key) {
                true => return check_claims(self.claims.clone(), audiences, now),
                false => error = IdTokenError::Signature,
            }
        }
        Err(error)
    }

    /// Like [`Self::verify`], for a provider that signs with the secret of the client.
    #[doc(hidden)]
    pub fn verify_with_secret(
        &self,
        secret: &str,
        audiences: &[String],
        now: Timestamp,
    ) -> Result<Claims, IdTokenError> {
        use Algorithm as A;
        let TokenAlgorithm::Common(algorithm @ (A::HS256 | A::HS384 | A::HS512)) = self.algorithm else {
            return Err(IdTokenError::UnknownKey);
        };
        let key =
            DecodingKey::from_secret(secret.as_bytes()).ok().filter(|_| secret.len() >= SECRET_BYTES_MIN);
        match self.has_signature(&key.ok_or(IdTokenError::UnknownKey)?, algorithm) {
            true => check_claims(self.claims.clone(), audiences, now),
            false => Err(IdTokenError::Signature),
        }
    }

    /// Returns whether a key can have signed the token: it has the same id and fits the algorithm.
    fn can_verify_with(&self, key: &Jwk) -> bool {
        use Algorithm as A;
        use TokenAlgorithm::Common;
        let Jwk { common, algorithm } = key;
        let fits = match (algorithm, self.algorithm) {
            (AlgorithmParameters::RSA(_), Common(algorithm)) => {
                matches!(algorithm, A::RS256 | A::RS384 | A::RS512 | A::PS256 | A::PS384 | A::PS512)
            }
            (AlgorithmParameters::EllipticCurve(key), algorithm) => matches!(
                (&key.curve, algorithm),
                (EllipticCurve::P256, Common(A::ES256))
                    | (EllipticCurve::P384, Common(A::ES384))
                    | (EllipticCurve::P521, TokenAlgorithm::Es512)
            ),
            (AlgorithmParameters::OctetKeyPair(key), Common(A::EdDSA)) => key.curve == EllipticCurve::Ed25519,
            _ => false,
        };
        // `jsonwebtoken` does not know the names ES512 and Ed25519. The curves of these keys allow only one algorithm.
        let is_named = |named: KeyAlgorithm| match self.algorithm {
            TokenAlgorithm::Es512 => named == KeyAlgorithm::UNKNOWN_ALGORITHM,
            Common(A::EdDSA) if named == KeyAlgorithm::UNKNOWN_ALGORITHM => true,
            Common(algorithm) => named == KeyAlgorithm::from(algorithm),
        };
        fits && common.key_algorithm.is_none_or(is_named)
            && common.public_key_use.as_ref().is_none_or(|use_| *use_ == PublicKeyUse::Signature)
            && (self.key_id.is_none() || self.key_id == common.key_id)
    }

    fn is_signed_by(&self, key: &Jwk) -> bool {
        match (self.algorithm, &key.algorithm) {
            (TokenAlgorithm::Common(algorithm), _) => {
                DecodingKey::from_jwk(key).is_ok_and(|key| self.has_signature(&key, algorithm))
            }
            (TokenAlgorithm::Es512, AlgorithmParameters::EllipticCurve(key)) => {
                self.verify_es512([&key.x, &key.y]).is_some()
            }
            (TokenAlgorithm::Es512, _) => false,
        }
    }

    fn has_signature(&self, key: &DecodingKey, algorithm: Algorithm) -> bool {
        crypto::verify(self.signature, self.message.as_bytes(), key, algorithm).unwrap_or(false)
    }

    fn verify_es512(&self, coordinates: [&str; 2]) -> Option<()> {
        // An uncompressed point of SEC 1. Some providers leave out the zeros at the start of a coordinate.
        let mut point = vec![4];
        for coordinate in coordinates {
            let bytes = URL_SAFE_NO_PAD.decode(coordinate).ok()?;
            point.extend(std::iter::repeat_n(0, P521_BYTES.checked_sub(bytes.len())?).chain(bytes));
        }
        let signature = Signature::from_slice(&URL_SAFE_NO_PAD.decode(self.signature).ok()?).ok()?;
        VerifyingKey::from_sec1_bytes(&point).ok()?.verify(self.message.as_bytes(), &signature).ok()
    }
}

/// Checks expiry, start and audience of a token with a valid signature.
fn check_claims(
    all: HashMap<String, Value>,
    audiences: &[String],
    now: Timestamp,
) -> Result<Claims, IdTokenError> {
    let seconds = |name: &str| all.get(name).and_then(Value::as_f64).map(|seconds| seconds as u64);
    let expires = seconds("exp").ok_or(IdTokenError::Malformed)?;
    if expires.saturating_add(SKEW_SECONDS) <= now.as_secs() {
        return Err(IdTokenError::Expired);
    }
    if seconds("nbf").is_some_and(|begins| begins > now.as_secs() + SKEW_SECONDS) {
        return Err(IdTokenError::Early);
    }
    let is_known = |given: &&str| audiences.iter().any(|known| known == given);
    let given = ["aud", "azp"].iter().flat_map(|name| texts(all.get(*name)));
    let audience = given.into_iter().find(is_known).ok_or(IdTokenError::Audience)?.to_owned();
    let subject = all.get("sub").and_then(Value::as_str).ok_or(IdTokenError::Malformed)?.to_owned();
    Ok(Claims { subject, audience, all })
}

/// Returns the strings of a claim that is a string or a list of strings.
fn texts(claim: Option<&Value>) -> Vec<&str> {
    match claim {
        Some(Value::String(text)) => vec![text],
        Some(Value::Array(list)) => list.iter().filter_map(Value::as_str).collect(),
        _ => Vec::new(),
    }
}

impl Claims {
    /// Returns the strings of a claim that is a string or a list of strings.
    #[doc(hidden)]
    pub fn texts(&self, name: &str) -> Vec<&str> {
        texts(self.all.get(name))
    }

    /// Returns the claims as condition keys, such as `accounts.example.com:sub`. Included are strings,
    /// numbers, booleans, and the elements of lists.
    pub fn condition_keys(&self, provider: &str) -> Vec<(String, String)> {
        let mut keys = Vec::new();
        for (name, value) in &self.all {
            let values = match value {
                Value::Array(list) => list.as_slice(),
                value => std::slice::from_ref(value),
            };
            let text = |value: &Value| match value {
                Value::String(text) => Some(text.clone()),
                Value::Number(_) | Value::Bool(_) => Some(value.to_string()),
                _ => None,
            };
            keys.extend(values.iter().filter_map(text).map(|text| (format!("{provider}:{name}"), text)));
        }
        keys.sort();
        keys
    }
}

#[cfg(test)]
#[path = "oidc_tests.rs"]
mod tests;
