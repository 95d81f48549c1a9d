//! Encrypts the key ring with the key of the operator, if there is one.

use std::sync::Arc;

use crate::server::Error;
use holdall_core::config::Credentials;
use holdall_core::crypto::KeyRing;
use holdall_core::crypto::MasterKey;
use holdall_core::crypto::UnsealError;
use holdall_core::sys::entropy::Entropy;
use holdall_store::store::KeyRingCodec;

/// Name of the row, and the context that the encryption is bound to.
const NAME: &str = "master-key";

/// The keys of the operator, which seal the ring.
pub(in crate::server) struct OperatorKeys {
    pub(in crate::server) credentials: Credentials,
    pub(in crate::server) entropy: Arc<dyn Entropy>,
}

impl KeyRingCodec for OperatorKeys {
    fn open(&self, stored: &[u8]) -> Result<KeyRing, String> {
        open(stored, &self.credentials).map_err(|error| error.to_string())
    }

    fn seal(&self, ring: &KeyRing) -> Vec<u8> {
        sealed(ring, &self.credentials, self.entropy.as_ref())
    }
}

/// Opens a key ring as another row or a backup has stored it.
pub(in crate::server) fn open(stored: &[u8], credentials: &Credentials) -> Result<KeyRing, Error> {
    unseal(stored, credentials).map(|(ring, _)| ring)
}

fn operator_key(credentials: &Credentials) -> Option<MasterKey> {
    credentials.master_key.as_deref().map(|key| MasterKey::new(*key))
}

/// Returns the ring as it is stored.
pub(super) fn sealed(ring: &KeyRing, credentials: &Credentials, entropy: &dyn Entropy) -> Vec<u8> {
    operator_key(credentials)
        .map_or_else(|| ring.expose().to_vec(), |key| key.seal(ring.expose(), NAME, entropy))
}

/// Decrypts the stored key. Returns it, and whether it is stored as the current configuration requires.
pub(super) fn unseal(stored: &[u8], credentials: &Credentials) -> Result<(KeyRing, bool), Error> {
    let operator_key = operator_key(credentials);
    if let Some(plain) = KeyRing::from_bytes(stored) {
        return Ok((plain, operator_key.is_none()));
    }
    let Some(operator_key) = operator_key else {
        return Err(unusable(
            "it is encrypted with the operator's key; set HOLDALL_MASTER_KEY. If it is lost, see docs/guides/backup.md",
        ));
    };
    let before = credentials.old_master_key.as_deref().map(|key| MasterKey::new(*key));
    let (opened, is_current) = match (operator_key.open(stored, NAME), before) {
        (Err(UnsealError::OtherKey), Some(before)) => (before.open(stored, NAME), false),
        (opened, _) => (opened, true),
    };
    let opened = opened.map_err(|error| {
        unusable(&format!("{error}; check HOLDALL_MASTER_KEY. If it is lost, see docs/guides/backup.md"))
    })?;
    KeyRing::from_bytes(&opened).map(|ring| (ring, is_current)).ok_or_else(|| unusable("it is damaged"))
}

pub(super) fn unusable(reason: &str) -> Error {
    Error::Other(format!("the master key, which encrypts stored secrets, cannot be used: {reason}"))
}

/// Returns whether a stored ring is sealed with the present key of the operator, and fails its authentication.
pub(super) fn is_damaged(stored: &[u8], credentials: &Credentials) -> bool {
    KeyRing::from_bytes(stored).is_none()
        && operator_key(credentials).is_some_and(|key| key.open(stored, NAME) == Err(UnsealError::Damaged))
}
