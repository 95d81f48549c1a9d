//! Inline bodies that came with the row of their object, until the request that reads the object takes them.

use std::collections::HashMap;

use parking_lot::Mutex;

use crate::base::BlobId;

/// Maximum number of bodies. A request that fails between the two steps leaves one behind.
const BODIES_MAX: usize = 500;

#[derive(Default)]
pub(super) struct Prefetched(Mutex<HashMap<BlobId, Vec<u8>>>);

impl Prefetched {
    pub(super) fn put(&self, blob: BlobId, value: Vec<u8>) {
        let mut bodies = self.0.lock();
        if bodies.len() >= BODIES_MAX {
            // A request that still needs one of them reads it again.
            bodies.clear();
        }
        bodies.insert(blob, value);
    }

    /// Returns the value of a body. It never changes, so it is current.
    pub(super) fn take(&self, blob: BlobId) -> Option<Vec<u8>> {
        self.0.lock().remove(&blob)
    }
}
