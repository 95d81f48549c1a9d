//! Interface of key services, which contain the keys of SSE-S3 and SSE-KMS.

use std::pin::Pin;

use crate::crypto::DataKey;
use crate::ops::Error;
use crate::s3::encryption::key_name;
use crate::s3::error_code::ErrorCode;

/// Boxed future of a key service.
pub type KeyFuture<'a, T> = Pin<Box<dyn Future<Output = Result<T, KeyError>> + 'a>>;

/// Seals data keys with keys that never leave the service. The service can open a sealed data key as long as
/// it has the key. Rotation does not matter, because older versions of a rotated key are kept.
pub trait KeyService: Send + Sync {
    /// Seals a data key.
    fn seal<'a>(&'a self, key: KeyId<'a>, data_key: &'a DataKey) -> KeyFuture<'a, Vec<u8>>;

    /// Opens a data key that was sealed with this key and context.
    fn open<'a>(&'a self, key: KeyId<'a>, sealed: &'a [u8]) -> KeyFuture<'a, DataKey>;

    /// Checks whether the next request will succeed, and renews what the service needs for that. Must be
    /// called often.
    fn check(&self) -> KeyFuture<'_, ()> {
        Box::pin(std::future::ready(Ok(())))
    }
}

/// Identifies a key of a key service.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KeyId<'a> {
    /// Id of the key from the client or operator: a name, an alias or an ARN.
    pub id: &'a str,
    /// Encryption context, as the client sent it. A data key can only be opened with the context that it was
    /// sealed with.
    pub context: &'a str,
}

impl KeyId<'static> {
    /// Key of SSE-S3. Clients cannot name it.
    pub(in crate::ops) const OF_DEPLOYMENT: Self = Self { id: "", context: "" };
}

impl<'a> KeyId<'a> {
    /// Returns the name of the key. The id can be `name`, `alias/name` or
    /// `arn:aws:kms:region:account:key/name`.
    pub fn name(&self) -> &'a str {
        key_name(self.id)
    }
}

/// Reason why a data key was not sealed or opened.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// The key service has no key with this id.
    #[error("the key {0} does not exist")]
    NoSuchKey(String),
    /// The key service does not allow this server to use the key.
    #[error("the key service denies access to the key {0}")]
    Refused(String),
    /// The sealed data key cannot be opened.
    #[error("a data key cannot be opened: it is damaged, or the key that sealed it was deleted")]
    Damaged,
    /// The key service cannot be reached, or returned an unexpected reply.
    #[error("the key service is unavailable: {0}")]
    Unavailable(String),
}

impl From<KeyError> for Error {
    fn from(error: KeyError) -> Self {
        let code = match &error {
            KeyError::NoSuchKey(_) => return Self::with(ErrorCode::KMSNotFoundException, error.to_string()),
            KeyError::Refused(_) => ErrorCode::AccessDenied,
            KeyError::Damaged => ErrorCode::InternalError,
            KeyError::Unavailable(_) => ErrorCode::ServiceUnavailable,
        };
        tracing::error!(code = code.as_str(), %error, "the key service failed to seal or open a data key");
        Self::new(code)
    }
}
