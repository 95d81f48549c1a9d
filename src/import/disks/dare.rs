//! Decrypts DARE 2.0, the format of encrypted content: packages of up to 64 KiB, each with a header and a tag.
//!
//! ```text
//! 0x20  cipher  length - 1 (u16)  nonce (12)  content  tag (16)
//! ```
//!
//! All packages have the same nonce. Its first bit marks the last one, and the number of the package is added to its end.

use std::io;
use std::io::Read;

use aes_gcm::Aes256Gcm;
use aes_gcm::KeyInit as _;
use aes_gcm::aead::Aead as _;
use aes_gcm::aead::Payload;
use chacha20poly1305::ChaCha20Poly1305;

use super::encryption::Key;
use super::message_pack::damaged;

const HEADER: usize = 16;
const TAG: usize = 16;

/// Content of an encrypted stream.
pub struct Decrypted<R> {
    source: R,
    key: Key,
    /// Nonce of the first package.
    nonce: Option<[u8; 12]>,
    number: u32,
    is_complete: bool,
    package: Vec<u8>,
    /// Bytes of the package that have been read.
    position: usize,
}

impl<R: Read> Decrypted<R> {
    /// Decrypts the stream with this key.
    pub fn new(source: R, key: Key) -> Self {
        Self { source, key, nonce: None, number: 0, is_complete: false, package: Vec::new(), position: 0 }
    }

    /// Reads the next package. Returns `false` at the end.
    fn next_package(&mut self) -> io::Result<bool> {
        let mut header = Vec::with_capacity(HEADER);
        let length = self.source.by_ref().take(HEADER as u64).read_to_end(&mut header)?;
        if length == 0 && (self.is_complete || self.nonce.is_none()) {
            return Ok(false);
        }
        if length < HEADER || self.is_complete || header[0] != 0x20 {
            return Err(damaged("the encrypted content has a wrong package"));
        }
        let mut sealed = vec![0; usize::from(u16::from_le_bytes([header[2], header[3]])) + 1 + TAG];
        self.source.read_exact(&mut sealed)?;
        let mut nonce = [0; 12];
        nonce.copy_from_slice(&header[4..]);
        self.is_complete = nonce[0] & 0x80 != 0;
        let mut first = nonce;
        first[0] &= 0x7f;
        if *self.nonce.get_or_insert(first) != first {
            return Err(damaged("the encrypted content has a package of something else"));
        }
        for (byte, number) in nonce[8..].iter_mut().zip(self.number.to_le_bytes()) {
            *byte ^= number;
        }
        self.number =
            self.number.checked_add(1).ok_or_else(|| damaged("the encrypted content is too long"))?;
        let content = open(header[1], &self.key, nonce, &sealed, &header[..4]);
        self.package = content.ok_or_else(|| damaged("the encrypted content does not fit its key"))?;
        self.position = 0;
        Ok(true)
    }
}

impl<R: Read> Read for Decrypted<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.position == self.package.len() && !self.next_package()? {
            return Ok(0);
        }
        let length = (&self.package[self.position..]).read(buffer)?;
        self.position += length;
        Ok(length)
    }
}

/// Decrypts a short value.
pub fn decrypt(key: Key, sealed: &[u8]) -> Option<Vec<u8>> {
    let mut value = Vec::new();
    Decrypted::new(sealed, key).read_to_end(&mut value).ok().map(|_| value)
}

/// Decrypts bytes with their tag. The cipher is 0 for AES-256-GCM, and 1 for ChaCha20-Poly1305.
pub fn open(cipher: u8, key: &Key, nonce: [u8; 12], sealed: &[u8], additional: &[u8]) -> Option<Vec<u8>> {
    let payload = Payload { msg: sealed, aad: additional };
    match cipher {
        0 => Aes256Gcm::new((&**key).into()).decrypt(&nonce.into(), payload).ok(),
        1 => ChaCha20Poly1305::new((&**key).into()).decrypt(&nonce.into(), payload).ok(),
        _ => None,
    }
}
