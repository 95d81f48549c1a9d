//! Digests of request bodies. All of them are calculated in one pass, while the body arrives.

use sha2::Digest as _;
use sha2::Sha256;

use super::md5;
use super::md5::Md5;
use crate::base::Md5Digest;
use crate::base::Sha256Digest;
use crate::s3::checksum;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::store::ExpectedDigests;
use crate::store::StageError;
use crate::volume::BlockSums;

/// Digests of a body.
#[derive(Debug, Clone)]
pub struct Digests {
    /// MD5 digest. It is the ETag of a part or of an object that was uploaded in one piece.
    pub md5: Md5Digest,
    /// SHA-256 digest. It is only calculated if the signature of the request covers the complete body.
    pub sha256: Option<Sha256Digest>,
    /// S3 checksum with the algorithm that the client requested, or CRC64NVME.
    pub checksum: Checksum,
}

/// Digests of the bytes of a body that have arrived so far. They move between threads together with the buffers of the
/// body, in order.
pub(in crate::store) struct BodyHasher {
    md5: Md5,
    sha256: Option<Sha256>,
    /// `None` if the checksum is the MD5 digest, which every body has.
    checksum: Option<checksum::Hasher>,
    /// The checksum that the client sends, if the body keeps one with another algorithm.
    sent: Option<Box<checksum::Hasher>>,
    blocks: BlockSums,
}

impl BodyHasher {
    pub(in crate::store) fn new(algorithm: ChecksumAlgorithm, sha256: bool) -> Self {
        Self {
            md5: Md5::new(),
            sha256: sha256.then(Sha256::new),
            checksum: (algorithm != ChecksumAlgorithm::Md5).then(|| checksum::Hasher::new(algorithm)),
            sent: None,
            blocks: BlockSums::new(),
        }
    }

    /// Creates the hasher of a body with these expected digests. `kept` is the algorithm of the checksum that is stored; the
    /// default is that of the client, else CRC64NVME.
    pub(super) fn expecting(expected: &ExpectedDigests, kept: Option<ChecksumAlgorithm>) -> Self {
        let kept = kept.or(expected.algorithm).unwrap_or(ChecksumAlgorithm::Crc64Nvme);
        let sent =
            expected.algorithm.filter(|sent| *sent != kept).map(|sent| Box::new(checksum::Hasher::new(sent)));
        Self { sent, ..Self::new(kept, expected.sha256.is_some()) }
    }

    /// Adds the next bytes of an inline body. They are not added to the block checksums, because only part files have
    /// these.
    pub(in crate::store) fn update_inline(&mut self, bytes: &[u8]) {
        self.md5.update(bytes);
        self.update_sha256_and_checksum(bytes);
    }

    fn update_sha256_and_checksum(&mut self, bytes: &[u8]) {
        if let Some(checksum) = &mut self.checksum {
            checksum.update(bytes);
        }
        if let Some(sent) = &mut self.sent {
            sent.update(bytes);
        }
        if let Some(sha256) = &mut self.sha256 {
            sha256.update(bytes);
        }
    }

    /// Returns the block checksums of the bytes so far. Those of [`Self::finish`] are then of no use.
    pub(super) fn take_blocks(&mut self) -> BlockSums {
        std::mem::take(&mut self.blocks)
    }

    /// Returns the digests of the body and the block checksums of its part file.
    pub(in crate::store) fn finish(self) -> (Digests, BlockSums) {
        let md5 = self.md5.finish();
        let digests = Digests {
            md5,
            sha256: self.sha256.map(|sha256| sha256.finalize().into()),
            checksum: self.checksum.map_or_else(|| Checksum::of_md5(md5), checksum::Hasher::finish),
        };
        (digests, self.blocks)
    }
}

/// Adds the next bytes of each body to its digests and to the block checksums of its part file. `next` returns the digests and
/// the bytes of a body; it is called twice.
pub(in crate::store) fn update_many<T>(bodies: &mut [T], next: impl Fn(&mut T) -> (&mut BodyHasher, &[u8])) {
    // MD5 is first: it is so slow that the bytes arrive from the memory meanwhile. The CRCs would wait for them.
    md5::update_many(bodies.iter_mut().map(&next).map(|(hasher, bytes)| (&mut hasher.md5, bytes)));
    for (hasher, bytes) in bodies.iter_mut().map(next) {
        hasher.update_sha256_and_checksum(bytes);
        hasher.blocks.update(bytes);
    }
}

impl BodyHasher {
    /// Like [`Self::finish`], and compares the digests with those that the client sent.
    pub(super) fn verify(mut self, expected: &ExpectedDigests) -> Result<(Digests, BlockSums), StageError> {
        let sent = self.sent.take().map(|sent| sent.finish());
        let (digests, blocks) = self.finish();
        if expected.sha256.is_some() && expected.sha256 != digests.sha256 {
            return Err(StageError::Sha256Mismatch);
        }
        if expected.md5.is_some_and(|md5| md5 != digests.md5) {
            return Err(StageError::Md5Mismatch);
        }
        let computed = sent.as_ref().unwrap_or(&digests.checksum);
        if expected.checksum.as_ref().is_some_and(|checksum| checksum != computed) {
            return Err(StageError::ChecksumMismatch { algorithm: computed.algorithm() });
        }
        Ok((digests, blocks))
    }
}
