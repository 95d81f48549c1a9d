//! Temporary credentials. The server does not store them: the session token contains the secret key, the
//! expiry time and the limits of the session. It is encrypted, so clients can neither read nor change it. The
//! permissions of its role or user are read for every request
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/id_credentials_temp.html>).

use std::io::BufReader;
use std::io::Read as _;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use flate2::Compression;
use flate2::read::DeflateDecoder;
use flate2::read::DeflateEncoder;
use serde::Deserialize;
use serde::Serialize;
use zeroize::Zeroizing;

use super::CredentialError;
use super::Secret;
use crate::base::AccountId;
use crate::base::Lineage;
use crate::base::SignIn;
use crate::base::Timestamp;
use crate::crypto::MasterKey;
use crate::sys::entropy::Entropy;

/// Contents of a session token.
#[derive(Clone, Serialize, Deserialize)]
pub struct SessionToken {
    /// Access key id that the token belongs to: `ASIA…`.
    pub access_key: String,
    /// Secret access key.
    pub secret_key: Zeroizing<String>,
    /// Account of the session.
    pub account: AccountId,
    /// Role, access key or federated user that the session gets its permissions from.
    pub source: SessionSource,
    /// Time at which the token was issued.
    pub issued: Timestamp,
    /// Time from which the token is rejected.
    pub expires: Timestamp,
    /// Session policies. Each of them must allow a request too.
    pub policies: Vec<String>,
    /// ARNs of managed policies in the account. Together they form one additional session policy. Without
    /// ARNs there is none.
    pub policy_arns: Vec<String>,
    /// Session tags.
    pub tags: Vec<(String, String)>,
    /// Keys of the session tags that are passed on to sessions started from this one.
    pub transitive_tags: Vec<String>,
    /// Claims of an identity provider about the caller, with the names of condition keys.
    pub claims: Vec<(String, String)>,
}

/// The role or access key that the session gets its permissions from. They are read again for every request,
/// so a revoked permission is lost at once. The names of variants and fields are part of the token format.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum SessionSource {
    /// A role: AssumeRole and similar actions.
    Role {
        /// Name of the role.
        name: String,
        /// Unique id of the role. A role that is created again with the same name is a different role.
        id: String,
        /// Name of the session.
        session: String,
    },
    /// The user or account with this access key: GetSessionToken.
    Holder {
        /// Access key id.
        access_key: String,
    },
    /// A federated user with permissions of the user or account that has this access key: GetFederationToken.
    Federated {
        /// Name of the federated user.
        name: String,
        /// Access key id.
        access_key: String,
    },
    /// A person who has signed in to the console. Servers of older releases refuse these tokens, because they cannot know
    /// whether the session has been ended.
    SignIn(SignIn),
    /// A visitor of a share link.
    ShareLink {
        /// Id of the link.
        id: String,
        /// Key or folder of a download that was counted.
        download: Option<String>,
    },
}

/// The JSON document in a token. Tokens of format 3 and before have no lineage.
#[derive(Serialize, Deserialize)]
struct TokenDocument {
    #[serde(flatten)]
    session: SessionToken,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    lineage: Option<Lineage>,
}

/// Size of a document with claims from which it is compressed, in bytes. Its token then has about 8 KiB, which is the limit
/// of many proxies for a header.
const COMPRESSED_FROM: usize = 5 << 10;

/// First byte of a compressed document. Earlier releases refuse such a token.
const COMPRESSED: u8 = 1;

/// The encryption key changes every day.
const DAY_MILLIS: u64 = 24 * 60 * 60 * 1000;

/// Maximum age of a token in days: the longest session lasts 36 hours, which can end on the second day after
/// the first.
const DAYS_MAX: u32 = 2;

impl SessionToken {
    /// Returns the secret key for the verification of signatures.
    pub fn secret(&self) -> Secret {
        Secret::new(self.secret_key.to_string())
    }

    /// Encrypts the token.
    pub fn seal(&self, master: &MasterKey, entropy: &dyn Entropy) -> String {
        self.seal_with(None, master, entropy)
    }

    /// Encrypts the token with the lineage of the session.
    #[doc(hidden)]
    pub fn seal_with(&self, lineage: Option<Lineage>, master: &MasterKey, entropy: &dyn Entropy) -> String {
        let (day, document) = (day(self.issued), TokenDocument { session: self.clone(), lineage });
        // Serialization into memory fails only for types that cannot be serialized at all.
        let mut json = Zeroizing::new(serde_json::to_vec(&document).unwrap_or_default());
        if json.len() >= COMPRESSED_FROM && !self.claims.is_empty() {
            let mut compressed = Zeroizing::new(vec![COMPRESSED]);
            // Neither does reading from memory fail.
            let _ = DeflateEncoder::new(json.as_slice(), Compression::best()).read_to_end(&mut compressed);
            json = compressed;
        }
        let sealed = day_key(master, day).seal(&json, &self.access_key, entropy);
        URL_SAFE_NO_PAD.encode([&day.to_be_bytes()[..], &sealed].concat())
    }

    /// Decrypts a token. Returns an error if it was not issued by this deployment, belongs to another access
    /// key, or has expired.
    pub fn open(
        token: &str,
        access_key: &str,
        master: &MasterKey,
        now: Timestamp,
    ) -> Result<Self, CredentialError> {
        let (token, _) = Self::open_with_lineage(token, access_key, master, now)?;
        match now < token.expires && day(now).saturating_sub(day(token.issued)) <= DAYS_MAX {
            true => Ok(token),
            false => Err(CredentialError::ExpiredToken),
        }
    }

    /// Decrypts a token, even if it has expired.
    #[doc(hidden)]
    pub fn open_with_lineage(
        token: &str,
        access_key: &str,
        master: &MasterKey,
        now: Timestamp,
    ) -> Result<(Self, Option<Lineage>), CredentialError> {
        let bytes = URL_SAFE_NO_PAD.decode(token).map_err(|_| CredentialError::InvalidToken)?;
        let (issued, sealed) = bytes.split_first_chunk().ok_or(CredentialError::InvalidToken)?;
        let issued = u32::from_be_bytes(*issued);
        if issued > day(now) {
            return Err(CredentialError::InvalidToken);
        }
        let opened =
            day_key(master, issued).open(sealed, access_key).map_err(|_| CredentialError::InvalidToken)?;
        // Only this deployment can have sealed these bytes, so their size needs no limit.
        let document = match opened.split_first() {
            Some((&COMPRESSED, rest)) => serde_json::from_reader(BufReader::new(DeflateDecoder::new(rest))),
            _ => serde_json::from_slice(&opened),
        };
        let TokenDocument { session, lineage } = document.map_err(|_| CredentialError::InvalidToken)?;
        Ok((session, lineage))
    }
}

fn day(at: Timestamp) -> u32 {
    u32::try_from(at.as_millis() / DAY_MILLIS).unwrap_or(u32::MAX)
}

fn day_key(master: &MasterKey, day: u32) -> MasterKey {
    master.derive_for_tokens(&format!("session-token/{day}"))
}

#[cfg(test)]
#[path = "session_token_tests.rs"]
mod tests;
