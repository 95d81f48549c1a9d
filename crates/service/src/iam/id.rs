//! Random ids and secrets, in the formats of AWS
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_identifiers.html#identifiers-unique-ids>).

use sha2::Digest as _;
use sha2::Sha256;

use crate::sys::entropy::Entropy;
use crate::sys::entropy::random_text;

/// Base32 alphabet (RFC 4648), as in ids of AWS.
const ID_LETTERS: &[u8; 32] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
/// Letters and digits, because these need no escaping in shells, URLs and configuration files.
const SECRET_LETTERS: &[u8; 62] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

/// Characters of a secret access key.
const SECRET_LENGTH: usize = 40;
/// Characters of the token of a share link. They contain 131 random bits.
const TOKEN_LENGTH: usize = 22;

/// Returns a unique id. The prefix is `AIDA` for users, `AGPA` for groups, `AROA` for roles and `ANPA` for
/// policies.
pub(super) fn unique(prefix: &str, entropy: &dyn Entropy) -> String {
    format!("{prefix}{}", random_text(entropy, ID_LETTERS, 17))
}

/// Returns an access key id. The prefix is `AKIA` for long-term and `ASIA` for temporary credentials.
pub(super) fn access_key(prefix: &str, entropy: &dyn Entropy) -> String {
    format!("{prefix}{}", random_text(entropy, ID_LETTERS, 16))
}

/// Returns a secret access key.
pub(super) fn secret(entropy: &dyn Entropy) -> String {
    random_text(entropy, SECRET_LETTERS, SECRET_LENGTH)
}

/// Returns the token of a share link.
pub(super) fn link_token(entropy: &dyn Entropy) -> String {
    random_text(entropy, SECRET_LETTERS, TOKEN_LENGTH)
}

/// Returns the id of an invitation or share link: a digest of its secret, which does not lead to it.
pub(super) fn of_secret(secret: &str) -> String {
    hex::encode(&Sha256::digest(secret)[..16])
}
