//! Key service of deployments without an external one.

use std::future::ready;
use std::sync::Arc;

use super::KeyError;
use super::KeyFuture;
use super::KeyId;
use super::KeyService;
use crate::crypto::DataKey;
use crate::crypto::MasterKey;
use crate::sys::entropy::Entropy;

/// Derives every key from the master key of the deployment. Every key name is therefore valid, and no single
/// key can be lost.
pub(in crate::ops) struct LocalKeyService {
    root: MasterKey,
    entropy: Arc<dyn Entropy>,
}

impl LocalKeyService {
    /// Creates a key service for this master key.
    pub(in crate::ops) fn new(master: &MasterKey, entropy: Arc<dyn Entropy>) -> Self {
        Self { root: master.derive("server-side-encryption"), entropy }
    }

    fn key(&self, key: KeyId<'_>) -> MasterKey {
        self.root.derive(key.name())
    }
}

impl KeyService for LocalKeyService {
    fn seal<'a>(&'a self, key: KeyId<'a>, data_key: &'a DataKey) -> KeyFuture<'a, Vec<u8>> {
        Box::pin(ready(Ok(data_key.seal(&self.key(key), key.context, self.entropy.as_ref()))))
    }

    fn open<'a>(&'a self, key: KeyId<'a>, sealed: &'a [u8]) -> KeyFuture<'a, DataKey> {
        Box::pin(ready(DataKey::open(sealed, &self.key(key), key.context).map_err(|_| KeyError::Damaged)))
    }
}
