//! Signing keys. They are derived from a secret key for one day, region and service, and cached with their
//! HMAC state.

use std::sync::Arc;

use hmac::Hmac;
use hmac::KeyInit as _;
use hmac::Mac as _;
use quick_cache::Equivalent;
use quick_cache::sync::Cache;
use sha2::Digest as _;
use sha2::Sha256;
use zeroize::Zeroize as _;

use super::Secret;
use crate::base::Sha256Digest;

/// Length of the input block of SHA-256. HMAC pads its key with zeros to this length (RFC 2104).
const BLOCK_BYTES: usize = 64;

/// Number of cached signing keys until the server sets their memory. An access key needs one for each day and region.
const CACHE_ENTRIES: usize = 1024;

/// Memory of a cached signing key.
const ENTRY_BYTES: u64 = 512;

/// A signature as text: 64 lower-case hexadecimal digits.
pub(super) type Signature = [u8; 64];

/// Signs messages within one scope.
#[derive(Clone)]
pub(super) struct SigningKey(Hmac<Sha256>);

/// A credential scope without the access key id. A signing key is valid for one scope.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Scope<'a> {
    /// `YYYYMMDD`.
    pub date: &'a str,
    /// Region, such as `us-east-1`.
    pub region: &'a str,
    /// Service, such as `s3`.
    pub service: &'a str,
}

impl Scope<'_> {
    /// Returns the scope as the string to sign contains it: `date/region/service/aws4_request`.
    pub(super) fn text(&self) -> String {
        [self.date, self.region, self.service, TERMINAL].join("/")
    }
}

/// Last component of every credential scope.
pub(super) const TERMINAL: &str = "aws4_request";

impl SigningKey {
    /// Derives the signing key
    /// (<https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-header-based-auth.html#signing-request-intro>).
    pub(super) fn derive(secret: &Secret, scope: &Scope<'_>) -> Self {
        let mut first = Vec::with_capacity(4 + secret.expose().len());
        first.extend_from_slice(b"AWS4");
        first.extend_from_slice(secret.expose().as_bytes());
        let mut key = hmac_with_key(&first);
        first.zeroize();
        for part in [scope.date, scope.region, scope.service, TERMINAL] {
            let mut digest = digest(key, part.as_bytes());
            key = hmac_with_key(&digest);
            digest.zeroize();
        }
        Self(key)
    }

    /// Returns the signature of `message`.
    pub(super) fn sign(&self, message: &[u8]) -> Signature {
        hex_digest(&digest(self.0.clone(), message))
    }
}

fn hmac_with_key(key: &[u8]) -> Hmac<Sha256> {
    let mut block = [0_u8; BLOCK_BYTES];
    if key.len() > BLOCK_BYTES {
        block[..32].copy_from_slice(&Sha256::digest(key));
    } else {
        block[..key.len()].copy_from_slice(key);
    }
    let hmac = Hmac::<Sha256>::new(&block.into());
    block.zeroize();
    hmac
}

fn digest(mut key: Hmac<Sha256>, message: &[u8]) -> Sha256Digest {
    key.update(message);
    key.finalize().into_bytes().into()
}

/// Returns a digest as lower-case hexadecimal digits.
pub(super) fn hex_digest(digest: &Sha256Digest) -> Signature {
    const DIGITS: &[u8; 16] = b"0123456789abcdef";
    let mut text = [0_u8; 64];
    for (pair, byte) in text.as_chunks_mut::<2>().0.iter_mut().zip(digest) {
        pair[0] = DIGITS[usize::from(byte >> 4)];
        pair[1] = DIGITS[usize::from(byte & 15)];
    }
    text
}

/// Returns the signature as a string.
pub(super) fn signature_text(signature: &Signature) -> &str {
    // The bytes are always hexadecimal digits.
    std::str::from_utf8(signature).unwrap_or_default()
}

/// Cache of signing keys. Its size is limited, and it contains only keys that have verified a request, so
/// clients without credentials cannot fill it.
pub(super) struct SigningKeyCache(Cache<CacheKey, (Secret, Arc<SigningKey>)>);

#[derive(PartialEq, Eq, Hash)]
struct CacheKey {
    access_key: Box<str>,
    date: Box<str>,
    region: Box<str>,
    service: Box<str>,
}

/// Borrowed form of [`CacheKey`], with the same fields in the same order, so that both have the same hash.
#[derive(Hash)]
struct SigningKeyLookup<'a> {
    access_key: &'a str,
    scope: Scope<'a>,
}

impl Equivalent<CacheKey> for SigningKeyLookup<'_> {
    fn equivalent(&self, entry: &CacheKey) -> bool {
        *self.access_key == *entry.access_key
            && *self.scope.date == *entry.date
            && *self.scope.region == *entry.region
            && *self.scope.service == *entry.service
    }
}

impl SigningKeyCache {
    pub(super) fn new() -> Self {
        Self(Cache::new(CACHE_ENTRIES))
    }

    pub(super) fn set_memory(&self, bytes: u64) {
        self.0.set_capacity(bytes / ENTRY_BYTES);
    }

    /// Returns the signing key for `scope`, and whether it was cached. A cached key of an older secret is
    /// ignored, so after a rotation the old secret no longer signs requests.
    pub(super) fn find(
        &self,
        access_key: &str,
        secret: &Secret,
        scope: Scope<'_>,
    ) -> (Arc<SigningKey>, bool) {
        if let Some((cached_secret, key)) = self.0.get(&SigningKeyLookup { access_key, scope })
            && cached_secret.matches(secret)
        {
            return (key, true);
        }
        (Arc::new(SigningKey::derive(secret, &scope)), false)
    }

    /// Caches a key that has verified a request.
    pub(super) fn insert(&self, access_key: &str, secret: &Secret, scope: Scope<'_>, key: Arc<SigningKey>) {
        let entry = CacheKey {
            access_key: access_key.into(),
            date: scope.date.into(),
            region: scope.region.into(),
            service: scope.service.into(),
        };
        self.0.insert(entry, (secret.clone(), key));
    }
}
