//! Server-side encryption: sealing and opening the data keys of objects
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/serv-side-encryption.html>).
//!
//! ```text
//!   SSE-C     key of the request       ─┐
//!   SSE-S3    key of the deployment    ─┼─ seals ─▶ data key ─ derives ─▶ key of each blob ─ encrypts ─▶ segments
//!   SSE-KMS   key of the key service   ─┘           (in the object row)
//! ```
//!
//! Invariants:
//! - Plain data keys are only in memory. Disks contain only sealed data keys.
//! - The key that seals a data key can be replaced without writing the content again.

mod data_keys;
mod key_service;
mod local_key_service;
mod vault;
mod vault_client;
mod vault_lease;
mod vault_token;

use std::sync::Arc;

use crate::s3::encryption::CustomerKey;
use crate::s3::encryption::ManagedEncryption;
use crate::store::records::Encryption;
use crate::store::records::KeyHolder;

pub(super) use data_keys::check_completion;
pub(super) use data_keys::refuse_blocked;
pub use key_service::KeyError;
pub use key_service::KeyFuture;
pub use key_service::KeyId;
pub use key_service::KeyService;
pub(super) use local_key_service::LocalKeyService;
pub use vault::Vault;
pub use vault::VaultFuture;
pub use vault::VaultResponse;
pub use vault::VaultTransport;
pub use vault_token::VaultToken;

/// Encryption settings of the deployment.
#[derive(Debug, Clone, Default)]
pub struct Settings {
    /// Default encryption of objects in buckets without a configuration of their own.
    pub default: Option<ManagedEncryption>,
    /// Accept SSE-C keys from requests without TLS.
    pub customer_keys_without_tls: bool,
    /// Id of the key that seals data keys for SSE-S3 at the key service. `None` uses the key of the
    /// deployment.
    pub s3_key: Option<String>,
}

/// Encryption headers of a reply.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EncryptionInfo {
    /// SSE-S3 or SSE-KMS, and whether the object has an S3 Bucket Key.
    Managed(ManagedEncryption, bool),
    /// SSE-C, with the MD5 of the request's key in base64.
    Customer(String),
}

impl EncryptionInfo {
    /// Returns the encryption headers of a reply. For SSE-C there are none unless the request contains the
    /// key.
    pub(in crate::ops) fn of(encryption: Option<&Encryption>, key: Option<&CustomerKey>) -> Option<Self> {
        match &encryption?.holder {
            KeyHolder::Customer => key.map(|key| Self::Customer(key.md5())),
            KeyHolder::Deployment { .. } => Some(Self::Managed(ManagedEncryption::S3, false)),
            KeyHolder::KeyService { key_id, bucket_key, .. } => {
                Some(Self::Managed(ManagedEncryption::Kms(key_id.clone()), *bucket_key))
            }
        }
    }
}

impl super::Service {
    /// Returns the key service of a key holder, and the id of the key in it. `None` for SSE-C, because only
    /// the customer has the key.
    fn key_service_for<'a>(&'a self, holder: &'a KeyHolder) -> Option<(&'a dyn KeyService, KeyId<'a>)> {
        match holder {
            KeyHolder::Customer => None,
            KeyHolder::Deployment { key_id } if key_id.is_empty() => {
                Some((&self.local_key_service, KeyId::OF_DEPLOYMENT))
            }
            KeyHolder::Deployment { key_id } => {
                Some((self.key_service.as_ref(), KeyId { id: key_id, context: "" }))
            }
            KeyHolder::KeyService { key_id, context, .. } => {
                Some((self.key_service.as_ref(), KeyId { id: key_id, context }))
            }
        }
    }

    /// Encrypts a secret that the server must use again, with the master key.
    pub fn seal_secret(&self, secret: &[u8], purpose: &str) -> Vec<u8> {
        self.iam.master_key().seal(secret, purpose, self.entropy.as_ref())
    }

    /// Checks the key service of SSE-KMS ([`KeyService::check`]).
    pub async fn check_key_service(&self) -> Result<(), KeyError> {
        self.key_service.check().await
    }

    /// Replaces the key service of SSE-KMS. The default derives all keys from the master key.
    #[must_use]
    pub fn sealing_with(mut self, key_service: Arc<dyn KeyService>) -> Self {
        self.key_service = key_service;
        self
    }
}

#[cfg(test)]
mod tests;
