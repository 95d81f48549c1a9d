//! Checksums of S3. They are computed while data is streamed, compared as bytes, and sent as Base64
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/checking-object-integrity.html>).

use std::hash::Hasher as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use crc_fast::CrcAlgorithm;
use sha2::Digest as _;
use twox_hash::XxHash3_64;
use twox_hash::XxHash3_128;
use twox_hash::XxHash64;

use super::crc;
use crate::base::Md5Digest;

/// A checksum algorithm.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum ChecksumAlgorithm {
    /// CRC-32 (ISO-HDLC), the default of most SDKs.
    Crc32,
    /// CRC-32C (Castagnoli).
    Crc32c,
    /// CRC-64/NVME, which S3 computes if the client does not select an algorithm.
    Crc64Nvme,
    /// SHA-1.
    Sha1,
    /// SHA-256.
    Sha256,
    /// SHA-512.
    Sha512,
    /// MD5. `Content-MD5` is another header, which no object keeps.
    Md5,
    /// XXH64 with the seed 0.
    Xxhash64,
    /// XXH3 with 64 bits and the seed 0.
    Xxhash3,
    /// XXH3 with 128 bits and the seed 0.
    Xxhash128,
}

/// Type of the checksum of a multipart object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum ChecksumType {
    /// Checksum of the parts' checksums, followed by `-` and the number of parts.
    Composite,
    /// Checksum of all bytes.
    FullObject,
}

impl ChecksumAlgorithm {
    /// All algorithms.
    pub const ALL: [ChecksumAlgorithm; 10] = [
        Self::Crc32,
        Self::Crc32c,
        Self::Crc64Nvme,
        Self::Sha1,
        Self::Sha256,
        Self::Sha512,
        Self::Md5,
        Self::Xxhash64,
        Self::Xxhash3,
        Self::Xxhash128,
    ];

    /// Returns the name in headers and documents, such as `CRC32C`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Crc32 => "CRC32",
            Self::Crc32c => "CRC32C",
            Self::Crc64Nvme => "CRC64NVME",
            Self::Sha1 => "SHA1",
            Self::Sha256 => "SHA256",
            Self::Sha512 => "SHA512",
            Self::Md5 => "MD5",
            Self::Xxhash64 => "XXHASH64",
            Self::Xxhash3 => "XXHASH3",
            Self::Xxhash128 => "XXHASH128",
        }
    }

    /// Returns the element in XML documents, such as `ChecksumCRC32C`.
    pub const fn element(self) -> &'static str {
        match self {
            Self::Crc32 => "ChecksumCRC32",
            Self::Crc32c => "ChecksumCRC32C",
            Self::Crc64Nvme => "ChecksumCRC64NVME",
            Self::Sha1 => "ChecksumSHA1",
            Self::Sha256 => "ChecksumSHA256",
            Self::Sha512 => "ChecksumSHA512",
            Self::Md5 => "ChecksumMD5",
            Self::Xxhash64 => "ChecksumXXHASH64",
            Self::Xxhash3 => "ChecksumXXHASH3",
            Self::Xxhash128 => "ChecksumXXHASH128",
        }
    }

    /// Returns the header in lower case, such as `x-amz-checksum-crc32c`.
    pub const fn header(self) -> &'static str {
        match self {
            Self::Crc32 => "x-amz-checksum-crc32",
            Self::Crc32c => "x-amz-checksum-crc32c",
            Self::Crc64Nvme => "x-amz-checksum-crc64nvme",
            Self::Sha1 => "x-amz-checksum-sha1",
            Self::Sha256 => "x-amz-checksum-sha256",
            Self::Sha512 => "x-amz-checksum-sha512",
            Self::Md5 => "x-amz-checksum-md5",
            Self::Xxhash64 => "x-amz-checksum-xxhash64",
            Self::Xxhash3 => "x-amz-checksum-xxhash3",
            Self::Xxhash128 => "x-amz-checksum-xxhash128",
        }
    }

    /// Returns the algorithm with this name. Case does not matter.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|algorithm| algorithm.name().eq_ignore_ascii_case(name))
    }

    /// Returns the algorithm with this header.
    pub fn from_header(header: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|algorithm| algorithm.header().eq_ignore_ascii_case(header))
    }

    /// Returns the length of a checksum in bytes.
    pub const fn length(self) -> usize {
        match self {
            Self::Crc32 | Self::Crc32c => 4,
            Self::Crc64Nvme | Self::Xxhash64 | Self::Xxhash3 => 8,
            Self::Md5 | Self::Xxhash128 => 16,
            Self::Sha1 => 20,
            Self::Sha256 => 32,
            Self::Sha512 => 64,
        }
    }

    /// Returns the default type for multipart uploads.
    pub const fn default_type(self) -> ChecksumType {
        match self {
            Self::Crc64Nvme => ChecksumType::FullObject,
            _ => ChecksumType::Composite,
        }
    }

    /// Returns whether multipart uploads can use this type. CRC64NVME has no composite type. Only CRCs have the
    /// full object type, because only they can be computed from the checksums of the parts.
    pub const fn allows(self, kind: ChecksumType) -> bool {
        match kind {
            ChecksumType::Composite => !matches!(self, Self::Crc64Nvme),
            ChecksumType::FullObject => polynomial_of(self).is_some(),
        }
    }
}

impl ChecksumType {
    /// Returns the name in headers and documents.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Composite => "COMPOSITE",
            Self::FullObject => "FULL_OBJECT",
        }
    }

    /// Returns the type with this name.
    pub fn from_name(name: &str) -> Option<Self> {
        [Self::Composite, Self::FullObject].into_iter().find(|kind| kind.name() == name)
    }
}

/// The value of a checksum over one run of bytes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Checksum {
    algorithm: ChecksumAlgorithm,
    value: Vec<u8>,
}

impl Checksum {
    /// Creates a checksum. Returns `None` if the length does not fit the algorithm.
    pub fn new(algorithm: ChecksumAlgorithm, value: Vec<u8>) -> Option<Self> {
        (value.len() == algorithm.length()).then_some(Self { algorithm, value })
    }

    /// Returns an MD5 digest as a checksum.
    pub fn of_md5(digest: Md5Digest) -> Self {
        Self { algorithm: ChecksumAlgorithm::Md5, value: digest.to_vec() }
    }

    /// Parses a Base64 text. Returns `None` if it is malformed or has the wrong length.
    pub fn from_base64(algorithm: ChecksumAlgorithm, text: &str) -> Option<Self> {
        Self::new(algorithm, BASE64.decode(text.trim()).ok()?)
    }

    /// Returns the algorithm.
    pub const fn algorithm(&self) -> ChecksumAlgorithm {
        self.algorithm
    }

    /// Returns the raw bytes, most significant first.
    pub fn value(&self) -> &[u8] {
        &self.value
    }

    /// Returns the Base64 text for headers and documents.
    pub fn to_base64(&self) -> String {
        BASE64.encode(&self.value)
    }
}

/// Checksum of a stored object, with its type.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObjectChecksum {
    /// The checksum.
    pub checksum: Checksum,
    /// Composite, or over all bytes.
    pub kind: ChecksumType,
    /// Number of parts of a multipart object; zero if the object was uploaded at once.
    pub parts: u16,
}

impl ObjectChecksum {
    /// Returns the checksum of an object that was uploaded at once.
    pub const fn full_object(checksum: Checksum) -> Self {
        Self { checksum, kind: ChecksumType::FullObject, parts: 0 }
    }

    /// Computes the checksum of a multipart object from the checksums and lengths of its parts, in order.
    /// Returns `None` if the algorithm does not support the type, or if a part has another algorithm.
    pub fn of_parts(
        algorithm: ChecksumAlgorithm,
        kind: ChecksumType,
        parts: &[(&Checksum, u64)],
    ) -> Option<Self> {
        if !algorithm.allows(kind) || parts.iter().any(|(part, _)| part.algorithm != algorithm) {
            return None;
        }
        let count = u16::try_from(parts.len()).ok()?;
        let checksum = match kind {
            ChecksumType::Composite => {
                let mut hasher = Hasher::new(algorithm);
                parts.iter().for_each(|(part, _)| hasher.update(&part.value));
                hasher.finish()
            }
            ChecksumType::FullObject => combined(algorithm, parts)?,
        };
        Some(Self { checksum, kind, parts: count })
    }

    /// Returns the text for headers and documents: Base64, with `-N` for a composite checksum of N parts.
    pub fn to_text(&self) -> String {
        match self.kind {
            ChecksumType::FullObject => self.checksum.to_base64(),
            ChecksumType::Composite => format!("{}-{}", self.checksum.to_base64(), self.parts),
        }
    }
}

/// Computes the CRC of concatenated parts from their CRCs and lengths.
fn combined(algorithm: ChecksumAlgorithm, parts: &[(&Checksum, u64)]) -> Option<Checksum> {
    let polynomial = polynomial_of(algorithm)?;
    let number = |part: &Checksum| part.value.iter().fold(0_u64, |n, byte| n << 8 | u64::from(*byte));
    let (first, rest) = parts.split_first()?;
    let crc = rest
        .iter()
        .fold(number(first.0), |crc, (part, length)| polynomial.combine(crc, number(part), *length));
    Checksum::new(algorithm, crc.to_be_bytes()[8 - algorithm.length()..].to_vec())
}

const fn polynomial_of(algorithm: ChecksumAlgorithm) -> Option<crc::Polynomial> {
    match algorithm {
        ChecksumAlgorithm::Crc32 => Some(crc::CRC32),
        ChecksumAlgorithm::Crc32c => Some(crc::CRC32C),
        ChecksumAlgorithm::Crc64Nvme => Some(crc::CRC64_NVME),
        ChecksumAlgorithm::Sha1
        | ChecksumAlgorithm::Sha256
        | ChecksumAlgorithm::Sha512
        | ChecksumAlgorithm::Md5
        | ChecksumAlgorithm::Xxhash64
        | ChecksumAlgorithm::Xxhash3
        | ChecksumAlgorithm::Xxhash128 => None,
    }
}

/// Computes a checksum incrementally.
pub struct Hasher(State);

enum State {
    Crc32(crc32fast::Hasher),
    Crc(ChecksumAlgorithm, crc_fast::Digest),
    Sha1(sha1::Sha1),
    Sha256(sha2::Sha256),
    // The larger states are boxed, so that they do not enlarge those of the usual algorithms.
    Sha512(Box<sha2::Sha512>),
    Md5(md5::Md5),
    Xxhash64(XxHash64),
    Xxhash3(Box<XxHash3_64>),
    Xxhash128(Box<XxHash3_128>),
}

impl Hasher {
    /// Creates a hasher.
    pub fn new(algorithm: ChecksumAlgorithm) -> Self {
        Self(match algorithm {
            ChecksumAlgorithm::Crc32 => State::Crc32(crc32fast::Hasher::new()),
            ChecksumAlgorithm::Crc32c => {
                State::Crc(algorithm, crc_fast::Digest::new(CrcAlgorithm::Crc32Iscsi))
            }
            ChecksumAlgorithm::Crc64Nvme => {
                State::Crc(algorithm, crc_fast::Digest::new(CrcAlgorithm::Crc64Nvme))
            }
            ChecksumAlgorithm::Sha1 => State::Sha1(sha1::Sha1::new()),
            ChecksumAlgorithm::Sha256 => State::Sha256(sha2::Sha256::new()),
            ChecksumAlgorithm::Sha512 => State::Sha512(Box::default()),
            ChecksumAlgorithm::Md5 => State::Md5(md5::Md5::new()),
            ChecksumAlgorithm::Xxhash64 => State::Xxhash64(XxHash64::with_seed(0)),
            ChecksumAlgorithm::Xxhash3 => State::Xxhash3(Box::default()),
            ChecksumAlgorithm::Xxhash128 => State::Xxhash128(Box::default()),
        })
    }

    /// Adds the next bytes.
    pub fn update(&mut self, bytes: &[u8]) {
        match &mut self.0 {
            State::Crc32(hasher) => hasher.update(bytes),
            State::Crc(ChecksumAlgorithm::Crc64Nvme, digest) => crc::update_crc64(digest, bytes),
            State::Crc(_, digest) => digest.update(bytes),
            State::Sha1(sha1) => sha1.update(bytes),
            State::Sha256(sha256) => sha256.update(bytes),
            State::Sha512(sha512) => sha512.update(bytes),
            State::Md5(md5) => md5.update(bytes),
            State::Xxhash64(xxhash) => xxhash.write(bytes),
            State::Xxhash3(xxhash) => xxhash.write(bytes),
            State::Xxhash128(xxhash) => xxhash.write(bytes),
        }
    }

    /// Returns the checksum of all added bytes.
    pub fn finish(self) -> Checksum {
        let (algorithm, value) = match self.0 {
            State::Crc32(hasher) => (ChecksumAlgorithm::Crc32, hasher.finalize().to_be_bytes().to_vec()),
            State::Crc(algorithm, digest) => {
                (algorithm, digest.finalize().to_be_bytes()[8 - algorithm.length()..].to_vec())
            }
            State::Sha1(sha1) => (ChecksumAlgorithm::Sha1, sha1.finalize().to_vec()),
            State::Sha256(sha256) => (ChecksumAlgorithm::Sha256, sha256.finalize().to_vec()),
            State::Sha512(sha512) => (ChecksumAlgorithm::Sha512, sha512.finalize().to_vec()),
            State::Md5(md5) => (ChecksumAlgorithm::Md5, md5.finalize().to_vec()),
            State::Xxhash64(xxhash) => (ChecksumAlgorithm::Xxhash64, xxhash.finish().to_be_bytes().to_vec()),
            State::Xxhash3(xxhash) => (ChecksumAlgorithm::Xxhash3, xxhash.finish().to_be_bytes().to_vec()),
            State::Xxhash128(xxhash) => {
                (ChecksumAlgorithm::Xxhash128, xxhash.finish_128().to_be_bytes().to_vec())
            }
        };
        Checksum { algorithm, value }
    }
}

#[cfg(test)]
#[path = "checksum_tests.rs"]
mod tests;
