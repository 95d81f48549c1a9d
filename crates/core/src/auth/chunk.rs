//! Chunk signatures. Each one covers its chunk and the previous signature; the first one continues from the
//! signature of the request.

use std::sync::Arc;

use sha2::Digest as _;
use sha2::Sha256;
use subtle::ConstantTimeEq as _;

use super::signing_key::Signature;
use super::signing_key::SigningKey;
use super::signing_key::hex_digest;
use super::signing_key::signature_text;
use crate::base::Sha256Digest;

/// SHA-256 of an empty body, a fixed line in the string to sign of every chunk.
const EMPTY_SHA256: &str = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

/// The signature of a chunk or trailer does not match its bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the chunk signature does not match")]
pub struct SignatureMismatch;

/// Computes chunk signatures while the body is streamed. It never stores a chunk
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/sigv4-streaming.html>).
pub struct ChunkSigner {
    key: Arc<SigningKey>,
    /// The lines after the algorithm: time and scope, each with a line feed.
    time_and_scope: String,
    previous: Signature,
    chunk: Sha256,
}

impl ChunkSigner {
    /// Continues from `seed`, the signature of the request head. `time` is the time in the string to sign.
    pub(super) fn new(key: Arc<SigningKey>, time: &str, scope: &str, seed: Signature) -> Self {
        Self { key, time_and_scope: format!("{time}\n{scope}\n"), previous: seed, chunk: Sha256::new() }
    }

    /// Adds the next bytes of the chunk.
    pub fn update(&mut self, bytes: &[u8]) {
        self.chunk.update(bytes);
    }

    /// Ends the chunk and verifies the client's signature. The next chunk continues from it. A chunk without
    /// bytes ends the body.
    pub fn check(&mut self, signature: &[u8]) -> Result<(), SignatureMismatch> {
        let expected = self.sign();
        if expected.ct_eq(signature).into() { Ok(()) } else { Err(SignatureMismatch) }
    }

    /// Ends the chunk and returns its signature, for clients that sign.
    pub fn finish(&mut self) -> String {
        signature_text(&self.sign()).to_owned()
    }

    /// Verifies the signature of the trailer. `lines` contains its headers as `name:value`, each with a line
    /// feed, sorted by name.
    pub fn check_trailer(&mut self, lines: &[u8], signature: &[u8]) -> Result<(), SignatureMismatch> {
        let expected = self.sign_trailer(lines);
        if expected.ct_eq(signature).into() { Ok(()) } else { Err(SignatureMismatch) }
    }

    /// Returns the signature of the trailer, for clients that sign. `lines` is as for
    /// [`Self::check_trailer`].
    pub fn finish_trailer(&mut self, lines: &[u8]) -> String {
        signature_text(&self.sign_trailer(lines)).to_owned()
    }

    fn sign(&mut self) -> Signature {
        let digest: Sha256Digest = self.chunk.finalize_reset().into();
        let hash = hex_digest(&digest);
        self.sign_text("AWS4-HMAC-SHA256-PAYLOAD", &[EMPTY_SHA256, "\n", signature_text(&hash)])
    }

    fn sign_trailer(&mut self, lines: &[u8]) -> Signature {
        let hash = hex_digest(&Sha256::digest(lines).into());
        self.sign_text("AWS4-HMAC-SHA256-TRAILER", &[signature_text(&hash)])
    }

    fn sign_text(&mut self, algorithm: &str, end: &[&str]) -> Signature {
        let mut message = String::with_capacity(320);
        for piece in
            [algorithm, "\n", &self.time_and_scope, signature_text(&self.previous), "\n"].iter().chain(end)
        {
            message.push_str(piece);
        }
        self.previous = self.key.sign(message.as_bytes());
        self.previous
    }
}

#[cfg(test)]
#[path = "chunk_tests.rs"]
mod tests;
