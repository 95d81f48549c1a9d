//! Configuration documents of a bucket, with a cache of decoded ones, because each request to a bucket needs
//! the same documents.

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt;
use std::ops::Deref;
use std::sync::Arc;

use parking_lot::RwLock;
use serde::Deserialize;
use serde::Serialize;

/// Configuration documents by sub-resource.
#[derive(Default, Serialize, Deserialize)]
pub struct Documents {
    encoded: BTreeMap<String, Vec<u8>>,
    /// Decoded documents.
    #[serde(skip)]
    decoded: RwLock<Decoded>,
}

type Decoded = BTreeMap<&'static str, Arc<dyn Any + Send + Sync>>;

impl Documents {
    pub(super) fn of(encoded: BTreeMap<String, Vec<u8>>) -> Self {
        Self { encoded, decoded: RwLock::default() }
    }

    /// Returns a decoded document. `read` decodes it on first use.
    pub(super) fn read<C: Send + Sync + 'static, E>(
        &self,
        name: &'static str,
        read: impl FnOnce(&[u8]) -> Result<C, E>,
    ) -> Result<Option<Arc<C>>, E> {
        let Some(document) = self.encoded.get(name) else { return Ok(None) };
        let cached = self.decoded.read().get(name).cloned();
        if let Some(cached) = cached.and_then(|cached| cached.downcast().ok()) {
            return Ok(Some(cached));
        }
        let decoded = Arc::new(read(document)?);
        self.decoded.write().insert(name, Arc::clone(&decoded) as _);
        Ok(Some(decoded))
    }

    pub(super) fn put(&mut self, name: &'static str, document: Vec<u8>) {
        self.decoded.get_mut().remove(name);
        self.encoded.insert(name.to_owned(), document);
    }

    pub(super) fn remove(&mut self, name: &str) {
        self.decoded.get_mut().remove(name);
        self.encoded.remove(name);
    }
}

impl Deref for Documents {
    type Target = BTreeMap<String, Vec<u8>>;

    fn deref(&self) -> &Self::Target {
        &self.encoded
    }
}

/// A clone is usually changed next, so it begins with an empty cache.
impl Clone for Documents {
    fn clone(&self) -> Self {
        Self { encoded: self.encoded.clone(), decoded: RwLock::default() }
    }
}

impl PartialEq for Documents {
    fn eq(&self, other: &Self) -> bool {
        self.encoded == other.encoded
    }
}

impl Eq for Documents {}

impl fmt::Debug for Documents {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.encoded.fmt(f)
    }
}
