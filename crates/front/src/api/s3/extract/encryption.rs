//! Encryption headers of requests.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use zeroize::Zeroizing;

use super::attributes::Source;
use super::not_implemented;
use crate::gateway::request::Request;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::Hasher;
use crate::s3::encryption::AES256;
use crate::s3::encryption::BucketEncryption;
use crate::s3::encryption::CustomerKey;
use crate::s3::encryption::DEFAULT_KMS_KEY;
use crate::s3::encryption::EncryptionRequest;
use crate::s3::encryption::InvalidCustomerKey;
use crate::s3::encryption::InvalidEncryption;
use crate::s3::encryption::KMS;
use crate::s3::encryption::ManagedEncryption;
use crate::s3::encryption::UNSUPPORTED_ALGORITHMS;
use crate::s3::encryption::object_encryption;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

const ALGORITHM: &str = "x-amz-server-side-encryption";
const KMS_KEY: &str = "x-amz-server-side-encryption-aws-kms-key-id";
const BUCKET_KEY: &str = "x-amz-server-side-encryption-bucket-key-enabled";
const CONTEXT: &str = "x-amz-server-side-encryption-context";

/// Headers with algorithm, key and MD5 digest of an SSE-C key.
const CUSTOMER_KEY_HEADERS: [&str; 3] = [
    "x-amz-server-side-encryption-customer-algorithm",
    "x-amz-server-side-encryption-customer-key",
    "x-amz-server-side-encryption-customer-key-md5",
];

/// Headers with the SSE-C key of the source of a copy.
const SOURCE_KEY_HEADERS: [&str; 3] = [
    "x-amz-copy-source-server-side-encryption-customer-algorithm",
    "x-amz-copy-source-server-side-encryption-customer-key",
    "x-amz-copy-source-server-side-encryption-customer-key-md5",
];

/// Maximum size of a key id and of an encryption context, in bytes.
const TEXT_BYTES_MAX: usize = 4096;

/// Parses the encryption that a request or form sets for a new object.
pub fn requested(source: &impl Source) -> Result<EncryptionRequest, Error> {
    if !has_header_prefix(source, ALGORITHM) {
        return Ok(EncryptionRequest::default());
    }
    let algorithm = source.single_value(ALGORITHM)?;
    let key_id = source.single_value(KMS_KEY)?;
    let bucket_key = bucket_key(source)?;
    if let Some(algorithm) =
        algorithm.as_ref().filter(|_| source.names().any(|name| CUSTOMER_KEY_HEADERS.contains(&name)))
    {
        let message = "Server Side Encryption with Customer provided key is incompatible with the encryption method specified";
        return Err(Error::invalid_argument(ALGORITHM, algorithm, message));
    }
    if let Some(key) = read(source, CUSTOMER_KEY_HEADERS)? {
        return Ok(EncryptionRequest::Customer(key));
    }
    match (algorithm.as_deref(), key_id) {
        (None, None) => Ok(EncryptionRequest::Default { bucket_key }),
        (Some(AES256), None) => {
            let (encryption, context) = (ManagedEncryption::S3, String::new());
            Ok(EncryptionRequest::Managed { encryption, context, bucket_key })
        }
        (Some(KMS), id) => {
            let id = id.as_deref().map_or(Ok(DEFAULT_KMS_KEY), check_key_id)?.to_owned();
            let (encryption, context) = (ManagedEncryption::Kms(id), context(source)?);
            Ok(EncryptionRequest::Managed { encryption, context, bucket_key })
        }
        (Some(name), _) if UNSUPPORTED_ALGORITHMS.contains(&name) => {
            Err(not_implemented("Header", ALGORITHM))
        }
        (None | Some(AES256), Some(id)) => {
            let message = "Server Side Encryption with AWS KMS managed key requires HTTP header \
                           x-amz-server-side-encryption : aws:kms";
            Err(Error::invalid_argument(KMS_KEY, &id, message))
        }
        (Some(other), _) => {
            Err(Error::invalid_argument(ALGORITHM, other, "The encryption method specified is not supported"))
        }
    }
}

fn bucket_key(source: &impl Source) -> Result<Option<bool>, Error> {
    let Some(text) = source.single_value(BUCKET_KEY)? else { return Ok(None) };
    match text.to_ascii_lowercase().as_str() {
        "true" => Ok(Some(true)),
        "false" => Ok(Some(false)),
        _ => Err(Error::invalid_argument(BUCKET_KEY, &text, "The value must be true or false")),
    }
}

/// Returns whether a header with this prefix was sent. Most requests have no encryption headers, and this
/// check needs only one pass.
fn has_header_prefix(source: &impl Source, prefix: &str) -> bool {
    source.names().any(|name| name.starts_with(prefix))
}

/// Checks a key id: a name, an alias, or an ARN that ends in one of them.
fn check_key_id(id: &str) -> Result<&str, Error> {
    match id.len() <= TEXT_BYTES_MAX && !id.is_empty() && !id.ends_with('/') {
        true => Ok(id),
        false => Err(Error::invalid_argument(KMS_KEY, id, "Invalid key id")),
    }
}

/// Checks the encryption context, which is JSON in base64. It is stored as it was sent.
fn context(source: &impl Source) -> Result<String, Error> {
    let Some(text) = source.single_value(CONTEXT)? else { return Ok(String::new()) };
    let json = BASE64.decode(text.as_bytes()).ok().filter(|_| text.len() <= TEXT_BYTES_MAX);
    match json.and_then(|json| serde_json::from_slice::<serde_json::Map<_, _>>(&json).ok()) {
        Some(_) => Ok(text.into_owned()),
        None => {
            let message = "The header must be a JSON object of strings, encoded in base64";
            Err(Error::invalid_argument(CONTEXT, &text, message))
        }
    }
}

/// Parses the SSE-C key that is required to write a part or to read an object.
pub fn customer_key(request: &Request<'_>) -> Result<Option<CustomerKey>, Error> {
    if has_header_prefix(request, ALGORITHM) { read(request, CUSTOMER_KEY_HEADERS) } else { Ok(None) }
}

/// Parses the SSE-C key of the source of a copy.
pub fn source_key(request: &Request<'_>) -> Result<Option<CustomerKey>, Error> {
    read(request, SOURCE_KEY_HEADERS)
}

/// Parses the SSE-C key to read an object. Reads do not accept the headers of SSE-S3 and SSE-KMS.
pub fn reading_key(request: &Request<'_>) -> Result<Option<CustomerKey>, Error> {
    if !has_header_prefix(request, ALGORITHM) {
        return Ok(None);
    }
    for name in [ALGORITHM, KMS_KEY] {
        if let Some(value) = request.text(name)? {
            let message = format!("{name} header is not supported for this operation.");
            return Err(Error::invalid_argument(name, value, message));
        }
    }
    customer_key(request).map_err(|error| match error.code {
        ErrorCode::InvalidArgument if has_intact_key(request) => Error::new(ErrorCode::AccessDenied),
        _ => error,
    })
}

/// Returns whether the SSE-C key of a request matches its digest. If it has another length, AWS takes it for a wrong key.
fn has_intact_key(request: &Request<'_>) -> bool {
    let [Some(_), Some(key), Some(md5)] = CUSTOMER_KEY_HEADERS.map(|name| request.bytes(name)) else {
        return false;
    };
    let mut hasher = Hasher::new(ChecksumAlgorithm::Md5);
    hasher.update(&Zeroizing::new(BASE64.decode(key).unwrap_or_default()));
    hasher.finish().to_base64().as_bytes() == md5
}

fn read(source: &impl Source, names: [&'static str; 3]) -> Result<Option<CustomerKey>, Error> {
    let [algorithm, key, md5] = names;
    let values = (source.single_value(algorithm)?, source.single_value(key)?, source.single_value(md5)?);
    let read = CustomerKey::from_headers(values.0.as_deref(), values.1.as_deref(), values.2.as_deref());
    read.map_err(|error| match error {
        InvalidCustomerKey::Algorithm => Error::new(ErrorCode::InvalidEncryptionAlgorithmError),
        _ => Error::with(ErrorCode::InvalidArgument, error.to_string()),
    })
}

/// Parses the document of UpdateObjectEncryption. Returns the key id, and whether it is an S3 Bucket Key.
pub fn of_object(document: &[u8]) -> Result<(String, bool), Error> {
    let (id, bucket_key) = object_encryption(document)?;
    check_key_id(&id)?;
    Ok((id, bucket_key))
}

/// Parses the document of PutBucketEncryption.
pub fn of_bucket(document: &[u8]) -> Result<BucketEncryption, Error> {
    BucketEncryption::read(document).map_err(|error| match error {
        InvalidEncryption::Malformed(error) => Error::from(error),
        InvalidEncryption::Argument(message) => Error::with(ErrorCode::InvalidArgument, message),
        InvalidEncryption::Unsupported(name) => not_implemented("SSEAlgorithm", name),
    })
}

#[cfg(test)]
#[path = "encryption_tests.rs"]
mod tests;
