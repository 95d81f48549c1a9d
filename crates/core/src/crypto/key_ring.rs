//! The keys that a deployment has had.

use zeroize::Zeroizing;

use super::MasterKey;
use super::master_key::KeyBytes;
use super::master_key::SEAL_BYTES;
use crate::sys::entropy::Entropy;

/// The keys of a deployment, oldest first. The first identifies the deployment, the last encrypts, and all decrypt.
///
/// A ring is never empty, and only grows: versions, the trash and backups can need any of its keys.
#[derive(Clone)]
pub struct KeyRing(Zeroizing<Vec<KeyBytes>>);

impl KeyRing {
    /// Each derivation of a key costs one HMAC for each key of the ring. This many last 25 years of quarterly rotations.
    pub const KEYS_MAX: usize = 100;

    /// Creates a ring with one random key.
    pub fn generate(entropy: &dyn Entropy) -> Self {
        let mut keys = Zeroizing::new(vec![KeyBytes::default()]);
        entropy.fill(&mut keys[0]);
        Self(keys)
    }

    /// Reads the result of [`Self::expose`]. Its length is never that of a sealed ring.
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (keys, rest) = bytes.as_chunks();
        (!keys.is_empty() && rest.is_empty()).then(|| Self(Zeroizing::new(keys.to_vec())))
    }

    /// Returns the number of keys in a plain or sealed ring.
    pub const fn count_in(stored: &[u8]) -> usize {
        let overhead = if stored.len().is_multiple_of(MasterKey::BYTES) { 0 } else { SEAL_BYTES };
        stored.len().saturating_sub(overhead) / MasterKey::BYTES
    }

    /// Returns the plain keys. Never log this value.
    pub fn expose(&self) -> &[u8] {
        self.0.as_flattened()
    }

    /// Returns the key that encrypts with the last key of the ring, and decrypts with all.
    pub fn master_key(&self) -> MasterKey {
        let last = self.0.len() - 1;
        MasterKey::with_retired(self.0[last], self.0[..last].to_vec())
    }

    /// Returns an identifier of each key, which does not reveal it.
    pub fn ids(&self) -> Vec<u64> {
        self.0.iter().map(|key| MasterKey::new(*key).fingerprint("key ring")).collect()
    }

    /// Returns the ring with a new key, or `None` if it is full.
    pub fn rotated(&self, entropy: &dyn Entropy) -> Option<Self> {
        (self.0.len() < Self::KEYS_MAX).then(|| self.following(&Self::generate(entropy)))
    }

    /// Returns the ring that decrypts with the keys of both, and encrypts as `leader` does.
    #[must_use]
    pub fn following(&self, leader: &Self) -> Self {
        // A reallocation would leave keys in freed memory.
        let mut keys = Zeroizing::new(Vec::with_capacity(self.0.len() + leader.0.len() + 1));
        keys.extend(self.0.iter().chain(leader.0.iter().filter(|key| !self.0.contains(key))).copied());
        if keys.last() != leader.0.last() {
            keys.extend(leader.0.last());
        }
        Self(keys)
    }

    /// Returns whether this is a later state of the other ring.
    pub fn extends(&self, earlier: &Self) -> bool {
        self.0.len() > earlier.0.len() && self.0.starts_with(&earlier.0)
    }
}

#[cfg(test)]
#[path = "key_ring_tests.rs"]
mod tests;
