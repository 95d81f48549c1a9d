//! Creates the ids of buckets, uploads and blobs.

use crate::base::BlobId;
use crate::base::BucketId;
use crate::base::UploadId;
use crate::store::Store;

impl Store {
    /// Returns a new, random bucket id. The id decides the database of the bucket, so it avoids those that are away.
    pub fn new_bucket_id(&self) -> BucketId {
        const ATTEMPTS: usize = 100;
        let random = || {
            let mut bytes = [0; 8];
            self.entropy.fill(&mut bytes);
            BucketId(u64::from_be_bytes(bytes))
        };
        let is_usable = |id: &BucketId| {
            self.engines().several_databases().is_none_or(|databases| databases.accepts_new(*id))
        };
        std::iter::repeat_with(random).take(ATTEMPTS).find(is_usable).unwrap_or_else(random)
    }

    /// Returns a new, random upload id.
    pub fn new_upload_id(&self) -> UploadId {
        UploadId::from_bytes(self.random_bytes())
    }

    /// Returns an upload id that begins with the time, so that the uploads of a key are listed in the order of their creation.
    #[doc(hidden)]
    pub fn new_ordered_upload_id(&self) -> UploadId {
        UploadId::from_bytes(*self.new_inline_id().as_bytes())
    }

    pub(super) fn new_blob_id(&self) -> BlobId {
        BlobId::from_bytes(self.random_bytes())
    }

    /// Returns a new id for a body or a manifest that is stored in the metadata: the time in milliseconds,
    /// then 80 random bits. The ids are in order of time, so rows that are written together are stored
    /// together: compactions merge new rows only, and rows that are deleted together leave complete files to
    /// delete.
    pub(super) fn new_inline_id(&self) -> BlobId {
        let mut bytes = self.random_bytes();
        bytes[..6].copy_from_slice(&self.clock.now().as_millis().to_be_bytes()[2..]);
        BlobId::from_bytes(bytes)
    }

    pub(crate) fn random_bytes(&self) -> [u8; 16] {
        let mut bytes = [0; 16];
        self.entropy.fill(&mut bytes);
        bytes
    }
}
