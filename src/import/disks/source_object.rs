//! Metadata of versions as an S3 server shows it.

use percent_encoding::percent_decode_str;

use super::encryption;
use super::encryption::Key;
use super::encryption::ServerKey;
use super::key_versions::StoredVersion;
use super::records::ObjectRecord;
use crate::import::source::SourceObject;
use crate::import::source::SourceVersion;
use holdall_core::base::Timestamp;
use holdall_core::s3::checksum::Checksum;
use holdall_core::s3::checksum::ChecksumAlgorithm;
use holdall_core::s3::checksum::ChecksumType;

/// Length of an MD5 digest in hexadecimal digits.
const MD5_DIGITS: usize = 32;

/// Headers that a client gets back, or their beginnings.
const HEADERS: [&str; 9] = [
    "x-amz-meta-",
    "content-",
    "cache-control",
    "expires",
    "x-amz-object-lock-mode",
    "x-amz-object-lock-retain-until-date",
    "x-amz-object-lock-legal-hold",
    "x-amz-storage-class",
    "x-amz-website-redirect-location",
];

/// Bits for the algorithms in the type of a stored checksum.
const ALGORITHM_BITS: [(u16, ChecksumAlgorithm); 5] = [
    (1 << 1, ChecksumAlgorithm::Sha256),
    (1 << 2, ChecksumAlgorithm::Sha1),
    (1 << 3, ChecksumAlgorithm::Crc32),
    (1 << 4, ChecksumAlgorithm::Crc32c),
    (1 << 8, ChecksumAlgorithm::Crc64Nvme),
];

/// Bit for the checksum of a multipart object.
const MULTIPART_BIT: u16 = 1 << 6;

/// Bit for a checksum of a multipart object that does not depend on its parts.
const FULL_OBJECT_BIT: u16 = 1 << 9;

/// Returns a version as a listing shows it. Which one is the latest is not known yet.
pub fn version(server: Option<&ServerKey>, bucket: &str, key: &str, stored: &StoredVersion) -> SourceVersion {
    let millis = u64::try_from(stored.modified() / 1_000_000).unwrap_or_default();
    let mut version = SourceVersion {
        key: key.into(),
        id: stored.id().version(),
        modified: Timestamp::from_millis(millis),
        is_delete_marker: matches!(stored, StoredVersion::Marker(_)),
        ..SourceVersion::default()
    };
    if let StoredVersion::Object(object) = stored {
        version.size = object.record.original_sizes().iter().fold(0, |sum, size| sum.saturating_add(*size));
        version.etag = etag(server, &object.record, bucket, key);
        version.tags = tags(&object.record);
    }
    version
}

/// Returns the metadata of an object. `secret` is its key, if it is encrypted.
pub fn object(record: &ObjectRecord, secret: Option<&Key>) -> SourceObject {
    let is_shown = |name: &str, value: &[u8]| {
        let is_default = name == "x-amz-storage-class" && value == b"STANDARD";
        !is_default && HEADERS.iter().any(|header| name.starts_with(header))
    };
    let headers = record.headers().filter(|(name, value)| is_shown(name, value));
    let mut headers: Vec<_> =
        headers.map(|(name, value)| (name, value.to_vec())).chain(encryption_headers(record)).collect();
    if let Some((checksum, kind)) = checksum(record, secret) {
        headers.push((checksum.algorithm().header().to_owned(), checksum.to_base64().into_bytes()));
        headers.push(("x-amz-checksum-type".to_owned(), kind.name().into()));
    }
    let is_multipart = record.header("etag").is_some_and(|etag| etag.contains(&b'-'));
    let parts = if is_multipart { record.original_sizes() } else { Vec::new() };
    SourceObject { headers, tags: tags(record), parts }
}

/// Returns the checksum that the client has sent. It is stored behind its type, a number with seven bits in each of up to two bytes.
fn checksum(record: &ObjectRecord, secret: Option<&Key>) -> Option<(Checksum, ChecksumType)> {
    let stored = record.internal("crc")?;
    let opened = secret.and_then(|secret| encryption::checksums(secret, stored));
    let (bits, rest) = match if secret.is_some() { opened.as_deref()? } else { stored } {
        [low @ 0..=0x7f, rest @ ..] => (u16::from(*low), rest),
        [low, high @ 0..=0x7f, rest @ ..] => (u16::from(low & 0x7f) | (u16::from(*high) << 7), rest),
        _ => return None,
    };
    let (_, algorithm) = ALGORITHM_BITS.into_iter().find(|(bit, _)| bits & bit != 0)?;
    let kind = match bits & (MULTIPART_BIT | FULL_OBJECT_BIT) {
        MULTIPART_BIT => algorithm.default_type(),
        _ => ChecksumType::FullObject,
    };
    Some((Checksum::new(algorithm, rest.get(..algorithm.length())?.to_vec())?, kind))
}

/// Returns the ETag. Encrypted objects have an encrypted ETag. With SSE-KMS, clients see the end of it, as they do without the key.
fn etag(server: Option<&ServerKey>, record: &ObjectRecord, bucket: &str, key: &str) -> String {
    let etag = String::from_utf8_lossy(record.header("etag").unwrap_or_default()).into_owned();
    let is_sealed = etag.len() > MD5_DIGITS && !etag.contains('-');
    let Some(shown) =
        etag.len().checked_sub(MD5_DIGITS).and_then(|end| etag.get(end..)).filter(|_| is_sealed)
    else {
        return etag;
    };
    let is_visible = record.internal("server-side-encryption-s3-sealed-key").is_some();
    let object_key =
        encryption::object_key(server, record, bucket, key).ok().flatten().filter(|_| is_visible);
    let opened =
        object_key.zip(hex::decode(&etag).ok()).and_then(|(key, sealed)| encryption::etag(&key, &sealed));
    opened.unwrap_or_else(|| shown.into())
}

/// Returns the headers that describe the encryption.
fn encryption_headers(record: &ObjectRecord) -> Vec<(String, Vec<u8>)> {
    let internal = |name: &str| record.internal(&format!("server-side-encryption-{name}"));
    let mut headers = Vec::new();
    let mut add = |suffix: &str, value: &[u8]| {
        headers.push((format!("x-amz-server-side-encryption{suffix}"), value.to_vec()))
    };
    if internal("s3-sealed-key").is_some() {
        add("", b"AES256");
    } else if internal("kms-sealed-key").is_some() {
        add("", b"aws:kms");
        let id = internal("s3-kms-key-id").unwrap_or_default();
        add("-aws-kms-key-id", &[b"arn:aws:kms:", id].concat());
        if let Some(context) = internal("context") {
            add("-context", context);
        }
    }
    headers
}

/// Returns the tags, sorted as a server does. They are stored like the query of a URL.
fn tags(record: &ObjectRecord) -> Vec<(String, String)> {
    let decode = |text: &str| percent_decode_str(&text.replace('+', " ")).decode_utf8_lossy().into_owned();
    let text = String::from_utf8_lossy(record.header("x-amz-tagging").unwrap_or_default());
    let pairs = text
        .split('&')
        .filter(|pair| !pair.is_empty())
        .map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    let mut tags: Vec<_> = pairs.map(|(key, value)| (decode(key), decode(value))).collect();
    tags.sort_unstable();
    tags
}
