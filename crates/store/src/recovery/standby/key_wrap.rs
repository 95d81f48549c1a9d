//! Encrypts the master key for its way to a new standby, so that it is not exposed on a connection without TLS.

use sha2::Digest as _;
use sha2::Sha256;
use zeroize::Zeroizing;

use crate::auth::Secret;
use crate::crypto::MasterKey;
use crate::recovery::RecoveryError;
use crate::recovery::refuse;
use crate::sys::entropy::Entropy;

/// Context of the derived key and of the encryption.
const PURPOSE: &str = "master key for a standby";

/// Derives the wrapping key from the root secret, which both sites have and no request contains.
fn wrapping_key(root: &Secret) -> MasterKey {
    MasterKey::new(Sha256::new().chain_update(PURPOSE).chain_update(root.expose()).finalize().into())
}

/// Encrypts the content of the row of the master key.
pub(super) fn wrap(stored: &[u8], root: &Secret, entropy: &dyn Entropy) -> Vec<u8> {
    wrapping_key(root).seal(stored, PURPOSE, entropy)
}

/// Decrypts the result of [`wrap`].
pub(super) fn open(wrapped: &[u8], root: &Secret) -> Result<Zeroizing<Vec<u8>>, RecoveryError> {
    let opened = wrapping_key(root).open(wrapped, PURPOSE);
    opened.or_else(|_| refuse("it has other root credentials; start both sites with the same"))
}
