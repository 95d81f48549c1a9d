//! Encryption of objects, and the keys that are needed to decrypt them.

use serde::Deserialize;
use serde::Serialize;

/// Encryption of an object or upload.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Encryption {
    /// Holder of the key that decrypts the data key.
    pub holder: KeyHolder,
    /// Key that encrypts the object's data, sealed by the holder.
    pub data_key: Vec<u8>,
}

impl Encryption {
    /// Returns whether the master key seals the data key, and neither a customer nor Vault, which marks its ciphertexts.
    #[doc(hidden)]
    pub fn needs_master_key(&self) -> bool {
        self.holder != KeyHolder::Customer && !self.data_key.starts_with(b"vault:")
    }
}

/// Holder of a key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "StoredKeyHolder", into = "StoredKeyHolder")]
pub enum KeyHolder {
    /// SSE-C: the client. The key is not stored.
    Customer,
    /// SSE-S3: this deployment.
    Deployment {
        /// Id of the key in the key service that seals data keys for the deployment. Empty if the
        /// deployment's own key does.
        key_id: String,
    },
    /// SSE-KMS: the key service.
    KeyService {
        /// Id of the key, as the client sent it.
        key_id: String,
        /// Encryption context of the data key, as the client sent it. Usually empty.
        context: String,
        /// `true` if the object has an S3 Bucket Key. This is only returned to clients.
        bucket_key: bool,
    },
}

/// Key holder as rows contain it. The last variant is separate, so that all other rows stay readable for older releases.
#[derive(Serialize, Deserialize)]
enum StoredKeyHolder {
    Customer,
    Deployment { key_id: String },
    KeyService { key_id: String, context: String },
    KeyServiceWithBucketKey { key_id: String, context: String },
}

impl From<StoredKeyHolder> for KeyHolder {
    fn from(stored: StoredKeyHolder) -> Self {
        match stored {
            StoredKeyHolder::Customer => Self::Customer,
            StoredKeyHolder::Deployment { key_id } => Self::Deployment { key_id },
            StoredKeyHolder::KeyService { key_id, context } => {
                Self::KeyService { key_id, context, bucket_key: false }
            }
            StoredKeyHolder::KeyServiceWithBucketKey { key_id, context } => {
                Self::KeyService { key_id, context, bucket_key: true }
            }
        }
    }
}

impl From<KeyHolder> for StoredKeyHolder {
    fn from(holder: KeyHolder) -> Self {
        match holder {
            KeyHolder::Customer => Self::Customer,
            KeyHolder::Deployment { key_id } => Self::Deployment { key_id },
            KeyHolder::KeyService { key_id, context, bucket_key: false } => {
                Self::KeyService { key_id, context }
            }
            KeyHolder::KeyService { key_id, context, bucket_key: true } => {
                Self::KeyServiceWithBucketKey { key_id, context }
            }
        }
    }
}
