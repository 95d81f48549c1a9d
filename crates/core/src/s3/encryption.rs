//! Server-side encryption in requests and documents
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/serv-side-encryption.html>).

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use zeroize::Zeroizing;

use super::document::root;
use super::xml::read::Element;
use super::xml::read::Malformed;
use super::xml::write::Writer;
use crate::base::Md5Digest;

/// `AES256`: value of `x-amz-server-side-encryption` for SSE-S3, and the only algorithm of SSE-C.
pub const AES256: &str = "AES256";

/// `aws:kms`: value of `x-amz-server-side-encryption` for SSE-KMS.
pub const KMS: &str = "aws:kms";

/// Algorithms of AWS that Holdall does not have: two layers of encryption, and the encryption of other AWS services.
pub const UNSUPPORTED_ALGORITHMS: [&str; 3] = ["aws:kms:dsse", "aws:fsx", "aws:backup"];

/// Id of the default key for SSE-KMS, if a request or a bucket does not select one.
pub const DEFAULT_KMS_KEY: &str = "aws/s3";

/// Returns the last segment of the id of a key, which selects the key in the key service.
pub fn key_name(id: &str) -> &str {
    id.rsplit('/').next().unwrap_or(id)
}

/// Encryption with keys that the service has.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ManagedEncryption {
    /// SSE-S3: a key of the deployment.
    S3,
    /// SSE-KMS: the id of a key in the key service.
    Kms(String),
}

impl ManagedEncryption {
    /// Returns the name in headers and documents.
    pub const fn algorithm(&self) -> &'static str {
        match self {
            Self::S3 => AES256,
            Self::Kms(_) => KMS,
        }
    }

    /// Returns the id of the key; `None` for SSE-S3.
    pub fn key_id(&self) -> Option<&str> {
        match self {
            Self::S3 => None,
            Self::Kms(id) => Some(id),
        }
    }
}

/// Encryption that a request selects for a new object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EncryptionRequest {
    /// The request selects none, so the default of the bucket applies.
    Default {
        /// `true` for an S3 Bucket Key, `false` for none, if the request contains the choice.
        bucket_key: Option<bool>,
    },
    /// SSE-S3 or SSE-KMS.
    Managed {
        /// The selected encryption.
        encryption: ManagedEncryption,
        /// Encryption context of SSE-KMS: Base64-encoded JSON as the client sent it, or empty.
        context: String,
        /// `true` for an S3 Bucket Key, `false` for none, if the request contains the choice.
        bucket_key: Option<bool>,
    },
    /// SSE-C.
    Customer(CustomerKey),
}

impl Default for EncryptionRequest {
    fn default() -> Self {
        Self::Default { bucket_key: None }
    }
}

/// Key that a request contains for SSE-C. It is never stored, and `Debug` shows only its digest.
#[derive(Clone, PartialEq, Eq)]
pub struct CustomerKey {
    key: Zeroizing<[u8; 32]>,
    md5: Md5Digest,
}

/// The headers of SSE-C are invalid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidCustomerKey {
    /// The algorithm is missing.
    #[error(
        "Requests specifying Server Side Encryption with Customer provided keys must provide a valid encryption algorithm."
    )]
    NoAlgorithm,
    /// The algorithm is not supported.
    #[error("The encryption request you specified is not valid. The valid value is AES256.")]
    Algorithm,
    /// The key is missing.
    #[error(
        "Requests specifying Server Side Encryption with Customer provided keys must provide an appropriate secret key."
    )]
    NoKey,
    /// The key does not have 256 bits, or is not Base64.
    #[error("The secret key was invalid for the specified algorithm.")]
    Key,
    /// The digest of the key is missing.
    #[error(
        "Requests specifying Server Side Encryption with Customer provided keys must provide the client calculated MD5 \
         of the secret key."
    )]
    NoMd5,
    /// The digest does not match the key.
    #[error("The calculated MD5 hash of the key did not match the hash that was provided.")]
    Md5,
}

impl CustomerKey {
    /// Parses the three headers of SSE-C. Returns `None` if the request has none of them.
    pub fn from_headers(
        algorithm: Option<&str>,
        key: Option<&str>,
        md5: Option<&str>,
    ) -> Result<Option<Self>, InvalidCustomerKey> {
        use md5::Digest as _;
        if algorithm.is_none() && key.is_none() && md5.is_none() {
            return Ok(None);
        }
        if algorithm.ok_or(InvalidCustomerKey::NoAlgorithm)? != AES256 {
            return Err(InvalidCustomerKey::Algorithm);
        }
        let text = key.ok_or(InvalidCustomerKey::NoKey)?;
        let mut key = Zeroizing::new([0; 32]);
        let decoded = Zeroizing::new(BASE64.decode(text).map_err(|_| InvalidCustomerKey::Key)?);
        if decoded.len() != key.len() {
            return Err(InvalidCustomerKey::Key);
        }
        key.copy_from_slice(&decoded);
        let digest = Md5Digest::from(md5::Md5::digest(*key));
        match md5.ok_or(InvalidCustomerKey::NoMd5)? == BASE64.encode(digest) {
            true => Ok(Some(Self { key, md5: digest })),
            false => Err(InvalidCustomerKey::Md5),
        }
    }

    /// Returns the plain key. Never log this value.
    pub fn expose(&self) -> &[u8; 32] {
        &self.key
    }

    /// Returns the MD5 digest of the key, as in headers.
    pub fn md5(&self) -> String {
        BASE64.encode(self.md5)
    }
}

impl fmt::Debug for CustomerKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CustomerKey").field("md5", &self.md5()).finish_non_exhaustive()
    }
}

/// `ServerSideEncryptionConfiguration` of a bucket
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_ServerSideEncryptionRule.html>).
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct BucketEncryption {
    /// Encryption of new objects whose request selects none.
    pub default: Option<ManagedEncryption>,
    /// `BucketKeyEnabled`. On AWS it reduces requests to the key service. Here it is stored and returned, also for new
    /// objects, without an effect.
    pub bucket_key: Option<bool>,
    /// `BlockedEncryptionTypes`: `true` if SSE-C is blocked.
    pub blocks_customer_keys: Option<bool>,
}

/// The configuration is invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidEncryption {
    /// The document does not match the schema.
    #[error(transparent)]
    Malformed(#[from] Malformed),
    /// Two elements contradict each other.
    #[error("{0}")]
    Argument(&'static str),
    /// This algorithm of AWS is not supported.
    #[error("Encryption with {0} is not supported")]
    Unsupported(&'static str),
}

impl BucketEncryption {
    /// Parses the document. As on AWS, it must have one rule.
    pub fn read(document: &[u8]) -> Result<Self, InvalidEncryption> {
        let root = root(document, "ServerSideEncryptionConfiguration")?;
        match root.children.as_slice() {
            [rule] if rule.name == "Rule" => Ok(Self {
                default: rule.child("ApplyServerSideEncryptionByDefault").map(managed).transpose()?,
                bucket_key: rule.text_of("BucketKeyEnabled").map(boolean).transpose()?,
                blocks_customer_keys: rule.child("BlockedEncryptionTypes").map(blocked).transpose()?,
            }),
            _ => Err(Malformed.into()),
        }
    }

    /// Writes the document.
    pub fn write(&self) -> Vec<u8> {
        let mut writer = Writer::document("ServerSideEncryptionConfiguration", 512);
        writer.open("Rule");
        if let Some(default) = &self.default {
            writer.open("ApplyServerSideEncryptionByDefault").text("SSEAlgorithm", default.algorithm());
            let key = default.key_id().filter(|id| *id != DEFAULT_KMS_KEY);
            writer.optional("KMSMasterKeyID", key).close("ApplyServerSideEncryptionByDefault");
        }
        writer.boolean("BucketKeyEnabled", self.bucket_key.unwrap_or(false));
        if let Some(blocks) = self.blocks_customer_keys {
            writer.open("BlockedEncryptionTypes");
            writer
                .text("EncryptionType", if blocks { "SSE-C" } else { "NONE" })
                .close("BlockedEncryptionTypes");
        }
        writer.close("Rule");
        writer.finish("ServerSideEncryptionConfiguration")
    }
}

/// Parses `ObjectEncryption` (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_ObjectEncryption.html>).
/// Returns the id of the new key for SSE-KMS, and whether it is an S3 Bucket Key.
pub fn object_encryption(document: &[u8]) -> Result<(String, bool), Malformed> {
    let root = root(document, "ObjectEncryption")?;
    let kms = root.child("SSE-KMS").ok_or(Malformed)?;
    let key = kms.text_of("KMSKeyArn").map(str::trim).filter(|key| !key.is_empty()).ok_or(Malformed)?;
    let bucket_key = kms.text_of("BucketKeyEnabled").map(boolean).transpose()?;
    Ok((key.to_owned(), bucket_key.unwrap_or(false)))
}

fn managed(default: &Element) -> Result<ManagedEncryption, InvalidEncryption> {
    let key = default.text_of("KMSMasterKeyID").map(str::trim).filter(|id| !id.is_empty());
    match (default.text_of("SSEAlgorithm").map(str::trim), key) {
        (Some(AES256), None) => Ok(ManagedEncryption::S3),
        (Some(AES256), Some(_)) => Err(InvalidEncryption::Argument(
            "a KMSMasterKeyID is not applicable if the default sse algorithm is not aws:kms",
        )),
        (Some(KMS), key) => Ok(ManagedEncryption::Kms(key.unwrap_or(DEFAULT_KMS_KEY).to_owned())),
        (Some(other), _) => match UNSUPPORTED_ALGORITHMS.iter().find(|name| **name == other) {
            Some(name) => Err(InvalidEncryption::Unsupported(name)),
            None => Err(Malformed.into()),
        },
        (None, _) => Err(Malformed.into()),
    }
}

fn boolean(text: &str) -> Result<bool, Malformed> {
    text.trim().parse().map_err(|_| Malformed)
}

fn blocked(types: &Element) -> Result<bool, Malformed> {
    match types.children.as_slice() {
        [one] if one.name == "EncryptionType" && one.text.trim() == "SSE-C" => Ok(true),
        [one] if one.name == "EncryptionType" && one.text.trim() == "NONE" => Ok(false),
        _ => Err(Malformed),
    }
}

impl EncryptionRequest {
    /// Returns the SSE-C key of the request.
    #[doc(hidden)]
    pub const fn customer_key(&self) -> Option<&CustomerKey> {
        match self {
            Self::Customer(key) => Some(key),
            Self::Default { .. } | Self::Managed { .. } => None,
        }
    }
}

#[cfg(test)]
#[path = "encryption_tests.rs"]
mod tests;
