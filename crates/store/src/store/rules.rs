//! Settings that decide how new blobs are stored: parity, compression, and the class of their volumes.

use std::sync::Arc;

use super::Error;
use super::Store;
use crate::base::VolumeClass;
use crate::local::NewBlob;
use crate::local::StoredLength;
use crate::meta::records;
use crate::meta::records::BucketCompression;
use crate::resources::read_cache::ReadCache;
use crate::volume::PARITY_SHARDS_MAX;

impl Store {
    /// Keeps content that is read often, with `bytes` of memory in addition to that for slow volumes.
    #[must_use]
    pub fn with_read_cache(mut self, bytes: u64) -> Self {
        let cache = ReadCache::new(bytes, self.settings.hot_memory_bytes as u64, Arc::clone(&self.metrics));
        self.transfers.read_cache = Arc::new(cache);
        self
    }

    /// Turns erasure coding on: long blobs on the volumes get this number of parity shards, from 1 to 4.
    /// [`Settings::replicas`](super::Settings::replicas) must be one more, because short blobs have copies until they are packed.
    #[must_use]
    pub fn with_parity(self, parity: u8) -> Self {
        if let Some(service) = self.membership_service.as_ref().filter(|_| parity > 0) {
            service.set_parity(parity.min(PARITY_SHARDS_MAX));
            self.transfers.upload_buffers.leave_room_for_parity();
        }
        self
    }

    /// Sets whether buckets without a setting of their own compress new bodies.
    #[must_use]
    pub fn with_compression(mut self, is_default: bool) -> Self {
        self.rules.compresses_by_default = is_default;
        self
    }

    /// Sets the storage classes whose objects belong on hard disks.
    #[doc(hidden)]
    pub fn with_hdd_classes(mut self, storage_classes: Vec<String>) -> Self {
        self.rules.hdd_classes = storage_classes;
        self
    }

    /// Returns whether buckets without a setting of their own compress new bodies.
    #[doc(hidden)]
    pub const fn compresses_by_default(&self) -> bool {
        self.rules.compresses_by_default
    }

    /// Returns whether a bucket compresses new bodies.
    pub(crate) fn compresses(&self, bucket: &records::Bucket) -> Result<bool, Error> {
        Ok(bucket
            .configuration::<BucketCompression>()?
            .map_or(self.rules.compresses_by_default, |setting| setting.0))
    }

    /// Returns whether classes of volumes are in effect.
    pub(super) fn has_classes(&self) -> bool {
        self.local_volumes.members().pools().len() > 1
    }

    /// Returns the class of the volumes for a storage class, which is empty for `STANDARD`.
    #[doc(hidden)]
    pub fn volume_class(&self, storage_class: &str) -> VolumeClass {
        let name = if storage_class.is_empty() { "STANDARD" } else { storage_class };
        if self.rules.hdd_classes.iter().any(|class| class == name) {
            VolumeClass::Hdd
        } else {
            VolumeClass::Ssd
        }
    }

    /// Describes a new blob that is not compressed.
    pub(super) fn new_blob(&self, content_length: Option<u64>, storage_class: &str) -> NewBlob {
        let class = Some(self.volume_class(storage_class));
        NewBlob { content_length, stored: StoredLength::Same, class, may_use_reserve: false }
    }
}
