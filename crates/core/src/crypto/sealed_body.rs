//! Encrypted bodies. They consist of segments that are decrypted separately, so a range reads only the
//! segments that it overlaps.
//!
//! ```text
//!   segments    as long as the body: 64 KiB each except the last, AES-256-GCM (NIST SP 800-38D)
//!   tags        16 bytes for each segment, in the same order
//!   end         16 bytes: the tag of an empty text, which authenticates the length of the body
//! ```
//!
//! Each body has its own key, so the number of a segment is a sufficient nonce. A segment that was changed,
//! moved or taken from another body cannot be decrypted. The end tag of a truncated body does not match.

use std::ops::Range;

use aes_gcm::Aes256Gcm;
use aes_gcm::KeyInit as _;
use aes_gcm::aead::AeadInOut as _;

/// Bytes per tag: a block of a part file, which is always read and verified completely.
const SEGMENT_BYTES: u64 = 64 << 10;

const TAG_BYTES: u64 = 16;

/// Maximum number of segments in a [`Window`]: their tags fill one block of a part file, and their bytes are
/// 256 MiB.
const WINDOW_SEGMENTS: u64 = SEGMENT_BYTES / TAG_BYTES;

/// First byte of a nonce, which is `kind (1) | zeros (3) | number (8)`.
const SEGMENT_NONCE: u8 = 0;
const END_NONCE: u8 = 1;

/// Encrypted bytes were changed, moved or truncated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the encrypted bytes cannot be decrypted: they changed after they were written")]
pub struct Tampered;

/// Returns the encrypted length of a body of `size` bytes.
pub const fn sealed_bytes(size: u64) -> u64 {
    size + (size.div_ceil(SEGMENT_BYTES) + 1) * TAG_BYTES
}

/// Returns the plain length of a body with `sealed` encrypted bytes.
pub const fn opened_bytes(sealed: u64) -> u64 {
    let segments = sealed.saturating_sub(TAG_BYTES);
    let rest = segments % (SEGMENT_BYTES + TAG_BYTES);
    segments / (SEGMENT_BYTES + TAG_BYTES) * SEGMENT_BYTES + rest.saturating_sub(TAG_BYTES)
}

/// Key of one body. It has no `Debug`, and its memory is overwritten when it is dropped.
pub struct BodyKey(Aes256Gcm);

impl BodyKey {
    pub(super) fn new(key: &[u8; 32]) -> Self {
        Self(Aes256Gcm::new(key.into()))
    }

    /// Starts the encryption of the body.
    pub const fn sealing(self) -> Sealing {
        Sealing { key: self, length: 0, tags: Vec::new() }
    }

    fn seal(&self, kind: u8, number: u64, bytes: &mut [u8]) -> [u8; TAG_BYTES as usize] {
        let sealed = self.0.encrypt_inout_detached(&nonce(kind, number).into(), &[], bytes.into());
        // Encryption fails only for more than 64 GiB at once. The tag is then zero, so decryption fails too.
        sealed.map(Into::into).unwrap_or_default()
    }

    fn open(&self, kind: u8, number: u64, bytes: &mut [u8], tag: &[u8]) -> Result<(), Tampered> {
        let tag: [u8; TAG_BYTES as usize] = tag.try_into().map_err(|_| Tampered)?;
        let opened =
            self.0.decrypt_inout_detached(&nonce(kind, number).into(), &[], bytes.into(), &tag.into());
        opened.map_err(|_| Tampered)
    }
}

fn nonce(kind: u8, number: u64) -> [u8; 12] {
    let mut nonce = [0; 12];
    nonce[0] = kind;
    nonce[4..].copy_from_slice(&number.to_be_bytes());
    nonce
}

/// A body that is being encrypted.
pub struct Sealing {
    key: BodyKey,
    /// Number of bytes encrypted so far.
    length: u64,
    tags: Vec<u8>,
}

impl Sealing {
    /// Length of one segment.
    pub const SEGMENT_BYTES: usize = SEGMENT_BYTES as usize;

    /// Encrypts the next bytes in place. All calls except the last must pass complete segments.
    pub fn seal(&mut self, bytes: &mut [u8]) {
        for segment in bytes.chunks_mut(Self::SEGMENT_BYTES) {
            let number = self.length / SEGMENT_BYTES;
            let tag = self.key.seal(SEGMENT_NONCE, number, segment);
            self.tags.extend_from_slice(&tag);
            self.length += segment.len() as u64;
        }
    }

    /// Returns the bytes to write after the body.
    pub fn finish(mut self) -> Vec<u8> {
        let end = self.key.seal(END_NONCE, self.length, &mut []);
        self.tags.extend_from_slice(&end);
        self.tags
    }
}

/// Consecutive segments of an encrypted body, with the ranges to read for them: first the tags, then the
/// bytes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Window {
    /// Range of the tags. It includes the end tag if the window contains the last segment.
    pub tags: Range<u64>,
    /// Range of the segments.
    pub bytes: Range<u64>,
    size: u64,
}

impl Window {
    /// Decrypts the segment that begins at `offset` in the body, in place. `tags` contains the tags of the
    /// window.
    ///
    /// # Errors
    /// The segment was modified, or the body was truncated.
    pub fn open(&self, key: &BodyKey, tags: &[u8], offset: u64, segment: &mut [u8]) -> Result<(), Tampered> {
        let at = (offset - self.bytes.start) / SEGMENT_BYTES * TAG_BYTES;
        let (at, length) = (at as usize, TAG_BYTES as usize);
        let end = offset + segment.len() as u64;
        if end == self.size {
            key.open(END_NONCE, self.size, &mut [], tags.get(at + length..).ok_or(Tampered)?)?;
        }
        key.open(SEGMENT_NONCE, offset / SEGMENT_BYTES, segment, tags.get(at..at + length).ok_or(Tampered)?)
    }

    /// Returns the range of the segment that begins at `offset`.
    pub fn segment(&self, offset: u64) -> Range<u64> {
        offset..self.bytes.end.min(offset + SEGMENT_BYTES)
    }
}

/// Returns the windows to read for a range of an encrypted body of `size` bytes.
pub fn windows(size: u64, range: Range<u64>) -> impl Iterator<Item = Window> {
    let first = range.start / SEGMENT_BYTES;
    let last = if range.is_empty() { first } else { range.end.div_ceil(SEGMENT_BYTES) };
    (first..last).step_by(WINDOW_SEGMENTS as usize).map(move |from| {
        let until = last.min(from + WINDOW_SEGMENTS);
        let bytes = from * SEGMENT_BYTES..size.min(until * SEGMENT_BYTES);
        let with_end = until + u64::from(bytes.end == size);
        Window { tags: size + from * TAG_BYTES..size + with_end * TAG_BYTES, bytes, size }
    })
}

#[cfg(test)]
#[path = "sealed_body_tests.rs"]
mod tests;
