//! The master key, which encrypts secrets on disk and in session tokens.

use aes_gcm::Aes256Gcm;
use aes_gcm::KeyInit as _;
use aes_gcm::aead::Aead as _;
use aes_gcm::aead::Payload;
use hmac::Hmac;
use hmac::Mac as _;
use sha2::Digest as _;
use sha2::Sha256;
use zeroize::Zeroizing;

use crate::sys::entropy::Entropy;

pub(super) type KeyBytes = [u8; MasterKey::BYTES];

/// AES-256-GCM (NIST SP 800-38D) with random nonces. One key can safely encrypt 2^32 secrets.
pub struct MasterKey {
    cipher: Aes256Gcm,
    key: Zeroizing<[u8; MasterKey::BYTES]>,
    /// Identifies the key, so that a wrong key can be distinguished from damaged data.
    id: [u8; ID_BYTES],
    /// The keys before a rotation, oldest first. They only decrypt.
    retired: Zeroizing<Vec<KeyBytes>>,
}

/// Encrypted data cannot be decrypted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum UnsealError {
    /// The data was encrypted with another master key.
    #[error("the data was encrypted with another master key")]
    OtherKey,
    /// The data is damaged, forged, or was encrypted for another purpose.
    #[error("the data is damaged")]
    Damaged,
}

const ID_BYTES: usize = 4;
const NONCE_BYTES: usize = 12;
/// Version of the format of encrypted secrets: `format (1) | key id (4) | nonce (12) | ciphertext and tag`.
const FORMAT: u8 = 1;
/// Bytes by which an encrypted secret is longer than the secret, with the tag of 16.
pub(super) const SEAL_BYTES: usize = 1 + ID_BYTES + NONCE_BYTES + 16;

impl MasterKey {
    /// Length of the key.
    pub const BYTES: usize = 32;

    /// Creates the key from its bytes.
    pub fn new(key: [u8; Self::BYTES]) -> Self {
        Self::with_retired(key, Vec::new())
    }

    pub(super) fn with_retired(key: KeyBytes, retired: Vec<KeyBytes>) -> Self {
        let (key, retired) = (Zeroizing::new(key), Zeroizing::new(retired));
        Self { cipher: Aes256Gcm::new((&*key).into()), id: id_of(&key), key, retired }
    }

    /// Derives a key for one purpose, which does not reveal this key (HMAC-SHA-256 as a pseudo-random
    /// function).
    #[must_use]
    pub fn derive(&self, purpose: &str) -> Self {
        let derive = |key: &KeyBytes| derive_key(key, purpose.as_bytes());
        Self::with_retired(derive(&self.key), self.retired.iter().map(derive).collect())
    }

    /// Derives a key for data that clients hold. It has no retired keys, because their holder could forge such data.
    #[doc(hidden)]
    #[must_use]
    pub fn derive_for_tokens(&self, purpose: &str) -> Self {
        Self::new(derive_key(&self.key, purpose.as_bytes()))
    }

    /// Returns a digest of a secret. Without this key, the digest does not help to guess the secret.
    /// Rows contain such digests, so a rotation does not change them.
    #[doc(hidden)]
    pub fn fingerprint(&self, secret: &str) -> u64 {
        let key = Zeroizing::new(derive_key(self.retired.first().unwrap_or(&self.key), b"fingerprint"));
        let digest = derive_key(&key, secret.as_bytes());
        digest.first_chunk().copied().map_or(0, u64::from_be_bytes)
    }

    /// Encrypts a secret. It can only be decrypted for the same purpose, such as the id of its access key.
    pub fn seal(&self, secret: &[u8], purpose: &str, entropy: &dyn Entropy) -> Vec<u8> {
        let mut nonce = [0; NONCE_BYTES];
        entropy.fill(&mut nonce);
        let payload = Payload { msg: secret, aad: purpose.as_bytes() };
        // Encryption fails only for secrets over 64 GiB. The output then contains no ciphertext, so
        // decryption fails too.
        let sealed = self.cipher.encrypt(&nonce.into(), payload).unwrap_or_default();
        [&[FORMAT][..], &self.id, &nonce, &sealed].concat()
    }

    /// Decrypts a secret that was encrypted for this purpose.
    pub fn open(&self, sealed: &[u8], purpose: &str) -> Result<Zeroizing<Vec<u8>>, UnsealError> {
        let rest = sealed.strip_prefix(&[FORMAT]).ok_or(UnsealError::Damaged)?;
        let (id, rest) = rest.split_first_chunk::<ID_BYTES>().ok_or(UnsealError::Damaged)?;
        let (nonce, msg) = rest.split_first_chunk::<NONCE_BYTES>().ok_or(UnsealError::Damaged)?;
        let decrypt = |cipher: &Aes256Gcm| {
            let opened = cipher.decrypt(&(*nonce).into(), Payload { msg, aad: purpose.as_bytes() });
            opened.map(Zeroizing::new).map_err(|_| UnsealError::Damaged)
        };
        let mut opened = if *id == self.id { decrypt(&self.cipher) } else { Err(UnsealError::OtherKey) };
        // Ids have 32 bits, and each object has derived keys of its own, so two keys can share an id.
        let mut candidates = self.retired.iter().rev().filter(|key| id_of(key) == *id);
        while opened.is_err()
            && let Some(key) = candidates.next()
        {
            opened = decrypt(&Aes256Gcm::new(key.into()));
        }
        opened
    }
}

fn id_of(key: &KeyBytes) -> [u8; ID_BYTES] {
    let digest = Sha256::new().chain_update(b"holdall:master-key-id:").chain_update(key).finalize();
    digest.first_chunk().copied().unwrap_or_default()
}

/// Derives the bytes of a key for one purpose. They do not reveal the original key.
pub(super) fn derive_key(key: &[u8; MasterKey::BYTES], purpose: &[u8]) -> [u8; MasterKey::BYTES] {
    let keyed = <Hmac<Sha256> as hmac::KeyInit>::new(&padded_key(key).into());
    keyed.chain_update(purpose).finalize().into_bytes().into()
}

/// Pads the key with zeros to the block size of HMAC.
fn padded_key(key: &[u8; MasterKey::BYTES]) -> [u8; 64] {
    let mut block = [0; 64];
    block[..MasterKey::BYTES].copy_from_slice(key);
    block
}

#[cfg(test)]
#[path = "master_key_tests.rs"]
mod tests;
