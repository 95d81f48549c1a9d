//! Documents that are encrypted with a password, in the format of MinIO's admin API. The password is the secret key of the caller.
//!
//! ```text
//!   salt       32 bytes
//!   cipher     1 byte: 0 is AES-256-GCM, 1 is ChaCha20-Poly1305
//!   nonce      8 bytes; the number of a segment completes it
//!   segments   16 KiB each except the last, each followed by its tag of 16 bytes
//! ```
//!
//! Argon2id derives the key from password and salt. One computation takes 64 MiB of memory, so only authenticated callers may cause
//! it, a few at a time.

use aes_gcm::Aes256Gcm;
use aes_gcm::KeyInit;
use aes_gcm::aead::AeadCore;
use aes_gcm::aead::AeadInOut;
use aes_gcm::aead::consts::U12;
use aes_gcm::aead::consts::U16;
use argon2::Algorithm;
use argon2::Argon2;
use argon2::Params;
use argon2::Version;
use chacha20poly1305::ChaCha20Poly1305;
use zeroize::Zeroizing;

use super::Secret;
use crate::sys::entropy::Entropy;

/// Memory of one key derivation in KiB.
const MEMORY_KIB: u32 = 64 << 10;
/// Parts of that memory that are computed independently.
const LANES: u32 = 4;

const SALT_BYTES: usize = 32;
const NONCE_BYTES: usize = 8;
const HEAD_BYTES: usize = SALT_BYTES + 1 + NONCE_BYTES;
const SEGMENT_BYTES: usize = 16 << 10;
const TAG_BYTES: usize = 16;

const AES_256_GCM: u8 = 0;
const CHACHA20_POLY1305: u8 = 1;

/// First byte of the authenticated data of a segment. It protects against truncation.
const MORE_FOLLOW: u8 = 0;
const LAST: u8 = 0x80;

/// Reason why a document cannot be decrypted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum DecryptError {
    /// The document has another format.
    #[error("the document is not encrypted in the format of MinIO's admin API")]
    Format,
    /// The client uses a cipher that only FIPS builds have.
    #[error("the cipher {0} is not supported")]
    Cipher(u8),
    /// Another password, or a changed document.
    #[error("the document was not encrypted with this secret key, or it was changed")]
    Password,
}

/// Encrypts a document with AES, which all clients can decrypt.
pub fn encrypt_document(password: &Secret, document: &[u8], entropy: &dyn Entropy) -> Option<Vec<u8>> {
    let mut head = [0; HEAD_BYTES];
    entropy.fill(&mut head);
    head[SALT_BYTES] = AES_256_GCM;
    let key = derive_key(password, &head[..SALT_BYTES])?;
    let mut encrypted = head.to_vec();
    Segments::new(&Aes256Gcm::new((&*key).into()), *head.last_chunk()?)?.encrypt(document, &mut encrypted)?;
    Some(encrypted)
}

/// Decrypts a document.
///
/// # Errors
/// The format is not valid, or the password is another one.
pub fn decrypt_document(password: &Secret, encrypted: &[u8]) -> Result<Zeroizing<Vec<u8>>, DecryptError> {
    let (head, segments) = encrypted.split_first_chunk::<HEAD_BYTES>().ok_or(DecryptError::Format)?;
    let cipher = head[SALT_BYTES];
    if ![AES_256_GCM, CHACHA20_POLY1305].contains(&cipher) {
        return Err(DecryptError::Cipher(cipher));
    }
    let key = derive_key(password, &head[..SALT_BYTES]).ok_or(DecryptError::Format)?;
    let nonce = *head.last_chunk().ok_or(DecryptError::Format)?;
    decrypt_segments(cipher, &key, nonce, segments).ok_or(DecryptError::Password)
}

/// Decrypts the segments of a document whose key is known. MinIO also stores its configuration in such segments. Returns `None` if the key
/// is another one, or the segments were changed.
pub fn decrypt_segments(
    cipher: u8,
    key: &[u8; 32],
    nonce: [u8; NONCE_BYTES],
    segments: &[u8],
) -> Option<Zeroizing<Vec<u8>>> {
    match cipher {
        AES_256_GCM => Segments::new(&Aes256Gcm::new(key.into()), nonce)?.decrypt(segments),
        CHACHA20_POLY1305 => Segments::new(&ChaCha20Poly1305::new(key.into()), nonce)?.decrypt(segments),
        _ => None,
    }
}

fn derive_key(password: &Secret, salt: &[u8]) -> Option<Zeroizing<[u8; 32]>> {
    let params = Params::new(MEMORY_KIB, 1, LANES, Some(32)).ok()?;
    let mut key = Zeroizing::new([0; 32]);
    let argon2 = Argon2::new(Algorithm::Argon2id, Version::V0x13, params);
    argon2.hash_password_into(password.expose().as_bytes(), salt, &mut *key).ok()?;
    Some(key)
}

/// Encrypts and decrypts the segments of one document.
struct Segments<'a, C> {
    cipher: &'a C,
    nonce: [u8; NONCE_BYTES],
    /// Tag of an empty text. The authenticated data of each segment contains it.
    empty_tag: [u8; TAG_BYTES],
}

impl<'a, C: AeadInOut + AeadCore<NonceSize = U12, TagSize = U16>> Segments<'a, C> {
    fn new(cipher: &'a C, nonce: [u8; NONCE_BYTES]) -> Option<Self> {
        let tag =
            cipher.encrypt_inout_detached(&nonce_of(nonce, 0).into(), &[], (&mut [][..]).into()).ok()?;
        Some(Self { cipher, nonce, empty_tag: tag.into() })
    }

    fn encrypt(&self, document: &[u8], encrypted: &mut Vec<u8>) -> Option<()> {
        // An empty document has one empty segment.
        let count = document.len().div_ceil(SEGMENT_BYTES).max(1);
        for number in 0..count {
            let start = number * SEGMENT_BYTES;
            let end = document.len().min(start + SEGMENT_BYTES);
            let mut segment = Zeroizing::new(document[start..end].to_vec());
            let (nonce, data) = self.parameters(number, count)?;
            let tag = self.cipher.encrypt_inout_detached(&nonce.into(), &data, segment.as_mut_slice().into());
            encrypted.extend_from_slice(&segment);
            encrypted.extend_from_slice(&tag.ok()?);
        }
        Some(())
    }

    fn decrypt(&self, encrypted: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
        let count = encrypted.len().div_ceil(SEGMENT_BYTES + TAG_BYTES);
        let mut document = Zeroizing::new(Vec::with_capacity(encrypted.len()));
        for (number, segment) in encrypted.chunks(SEGMENT_BYTES + TAG_BYTES).enumerate() {
            let (segment, tag) = segment.split_last_chunk::<TAG_BYTES>()?;
            let start = document.len();
            document.extend_from_slice(segment);
            let (nonce, data) = self.parameters(number, count)?;
            let decrypted = (&mut document[start..]).into();
            self.cipher.decrypt_inout_detached(&nonce.into(), &data, decrypted, &(*tag).into()).ok()?;
        }
        (count > 0).then_some(document)
    }

    /// Returns the nonce and the authenticated data of a segment.
    fn parameters(&self, number: usize, count: usize) -> Option<([u8; 12], [u8; 1 + TAG_BYTES])> {
        let mut data = [if number + 1 == count { LAST } else { MORE_FOLLOW }; 1 + TAG_BYTES];
        data[1..].copy_from_slice(&self.empty_tag);
        Some((nonce_of(self.nonce, u32::try_from(number + 1).ok()?), data))
    }
}

fn nonce_of(start: [u8; NONCE_BYTES], number: u32) -> [u8; 12] {
    let mut nonce = [0; 12];
    nonce[..NONCE_BYTES].copy_from_slice(&start);
    nonce[NONCE_BYTES..].copy_from_slice(&number.to_le_bytes());
    nonce
}

#[cfg(test)]
#[path = "password_cipher_tests.rs"]
mod tests;
