//! Reads put the blobs that they find damaged into the repair queue.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;

use super::suspect_blobs::SuspectBlobs;
use crate::base::BlobId;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records::PackedBlob;
use crate::meta::records::RepairTask;
use crate::store::BlobMaintenance;
use crate::store::BlobStore;
use crate::store::archive::verify::SuspectArchived;
use crate::store::commit::StagedBlobs;
use crate::store::engines::MetadataEngine;
use crate::sys::clock::Clock;

/// Access of a running read to the repair queue.
pub(super) struct DamageReport {
    metadata: MetadataEngine,
    clock: Arc<dyn Clock>,
    suspect_blobs: Arc<SuspectBlobs>,
    has_new_damage: Arc<AtomicBool>,
    /// The repair queue is never about the archive, which has a scrub of its own.
    pub(super) suspect_archived: Arc<SuspectArchived>,
}

impl BlobStore<'_> {
    /// Adds a blob in which a job has met bad copies to the repair queue, unless it was deleted meanwhile.
    pub(in crate::store) async fn report_bad_copies(self, blob: BlobId, bad_copies: usize) {
        if bad_copies > 0 && self.store.maintenance().is_referenced(blob).await.unwrap_or(true) {
            self.damage_report().enqueue_repair(blob, bad_copies).await;
        }
    }

    pub(super) fn damage_report(self) -> DamageReport {
        DamageReport {
            metadata: self.store.metadata.clone(),
            clock: Arc::clone(&self.store.clock),
            suspect_blobs: Arc::clone(&self.store.inspection.suspect_blobs),
            has_new_damage: Arc::clone(&self.store.inspection.has_new_damage),
            suspect_archived: Arc::clone(&self.store.inspection.suspect_archived),
        }
    }
}

impl BlobMaintenance<'_> {
    /// Returns whether a read has found a bad or missing copy of another blob since the last call.
    #[doc(hidden)]
    pub fn take_new_damage(self) -> bool {
        self.store.inspection.has_new_damage.swap(false, Ordering::Relaxed)
    }
}

impl DamageReport {
    /// Adds a blob with bad copies to the repair queue. The read continues if this fails, because the scrub finds the copies
    /// too. The files of a packed blob are those of its pack.
    pub(super) async fn enqueue_repair(&self, mut blob: BlobId, bad_copies: usize) {
        if self.metadata.local().is_some()
            && let Ok(Some(place)) = self.metadata.get::<PackedBlob>(&keys::packs::packed(blob)).await
        {
            blob = place.record.pack;
        }
        self.suspect_blobs.insert(blob);
        // Nothing is written if the blob is already in the queue. Otherwise every read of a damaged object would write.
        if let Ok(Some(_)) = self.metadata.get::<RepairTask>(&keys::repair(blob)).await {
            return;
        }
        self.has_new_damage.store(true, Ordering::Relaxed);
        let missing = u8::try_from(bad_copies).unwrap_or(u8::MAX);
        let mut transaction = Transaction::new();
        transaction.put(keys::repair(blob), &RepairTask { blob, missing, at: self.clock.now() });
        if let Err(error) = self.metadata.commit(transaction, StagedBlobs::default()).await {
            tracing::warn!(%blob, %error, "a bad copy was noticed but could not be put on the repair queue");
        }
    }
}
