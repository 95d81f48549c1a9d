//! Data keys, which encrypt the bytes of one object.

use zeroize::Zeroizing;

use super::BodyKey;
use super::MasterKey;
use super::UnsealError;
use super::master_key::derive_key;
use crate::base::Md5Digest;
use crate::sys::entropy::Entropy;

/// Random key of one object or upload. It is stored with the object, encrypted with the key of a customer,
/// the deployment or a key service. Copies that share the bytes of an object share its data key.
#[derive(Clone)]
pub struct DataKey(Zeroizing<[u8; DataKey::BYTES]>);

/// Length of the random salt before an encrypted data key. A separate key is derived for each salt, so one
/// master key can encrypt any number of data keys.
const SALT_BYTES: usize = 16;

impl DataKey {
    /// Length of the key.
    pub const BYTES: usize = 32;

    /// Creates a random key.
    pub fn random(entropy: &dyn Entropy) -> Self {
        let mut key = Zeroizing::new([0; Self::BYTES]);
        entropy.fill(&mut *key);
        Self(key)
    }

    /// Returns the key that a key service has decrypted; `None` if it has the wrong length.
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        bytes.try_into().ok().map(|key| Self(Zeroizing::new(key)))
    }

    /// Returns the plain key, so that a key service can encrypt it. Never log this value.
    pub fn expose(&self) -> &[u8; Self::BYTES] {
        &self.0
    }

    /// Encrypts the key. It can only be decrypted for the same purpose.
    pub fn seal(&self, master: &MasterKey, purpose: &str, entropy: &dyn Entropy) -> Vec<u8> {
        let mut salt = [0; SALT_BYTES];
        entropy.fill(&mut salt);
        let sealed = salted_key(master, &salt).seal(&*self.0, purpose, entropy);
        [&salt[..], &sealed].concat()
    }

    /// Decrypts a key that was encrypted for this purpose.
    pub fn open(sealed: &[u8], master: &MasterKey, purpose: &str) -> Result<Self, UnsealError> {
        let (salt, sealed) = sealed.split_first_chunk::<SALT_BYTES>().ok_or(UnsealError::Damaged)?;
        let opened = salted_key(master, salt).open(sealed, purpose)?;
        Self::from_bytes(&opened).ok_or(UnsealError::Damaged)
    }

    /// Derives the key of one body of the object. `body` is unique: it is the id of a part file, or random.
    pub fn body_key(&self, body: &[u8; 16]) -> BodyKey {
        BodyKey::new(&Zeroizing::new(derive_key(&self.0, &[&b"body:"[..], body].concat())))
    }

    /// Returns an ETag that does not reveal the MD5 digest. The same bytes have the same ETag under the same
    /// key.
    pub fn veil(&self, md5: &Md5Digest) -> Md5Digest {
        let mut veiled = Md5Digest::default();
        let bytes = derive_key(&self.0, &[&b"etag:"[..], md5].concat());
        veiled.copy_from_slice(&bytes[..md5.len()]);
        veiled
    }
}

fn salted_key(master: &MasterKey, salt: &[u8; SALT_BYTES]) -> MasterKey {
    master.derive(&format!("data-key:{}", hex::encode(salt)))
}

#[cfg(test)]
#[path = "data_key_tests.rs"]
mod tests;
