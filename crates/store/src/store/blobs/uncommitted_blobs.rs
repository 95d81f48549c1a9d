//! New blobs, from their creation to the commit of the first row that references them.

use std::collections::HashSet;
use std::sync::Arc;

use parking_lot::Mutex;

use super::redundancy::BlobCounters;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::base::ErasureCode;
use crate::local::Written;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::store::BlobStore;
use crate::store::Error;
use crate::store::Store;
use crate::store::engines::PartEngine;
use crate::store::engines::Sink;
use crate::store::shared_mode::Reservation;
use crate::volume::Tail;

/// Blobs that exist on volumes and are not referenced by a committed row yet. The sweep must not delete them as orphans.
#[derive(Default)]
pub(in crate::store) struct UncommittedBlobs {
    blobs: Mutex<HashSet<BlobId>>,
}

impl UncommittedBlobs {
    /// Returns whether a running upload owns this blob.
    pub(in crate::store) fn contains(&self, blob: BlobId) -> bool {
        self.blobs.lock().contains(&blob)
    }

    /// Protects the files with an id from the sweep until the returned guard is dropped.
    pub(in crate::store) fn claim(&self, blob: BlobId) -> ClaimedId<'_> {
        self.blobs.lock().insert(blob);
        ClaimedId(self, blob)
    }
}

/// Id under which a repair writes files.
pub(in crate::store) struct ClaimedId<'a>(&'a UncommittedBlobs, BlobId);

impl Drop for ClaimedId<'_> {
    fn drop(&mut self) {
        self.0.blobs.lock().remove(&self.1);
    }
}

/// Owner of a blob that no row references yet. Dropping it deletes the copies in the background.
pub(crate) struct BlobGuard {
    id: BlobId,
    /// Code of the shards; `None` for copies.
    code: Option<ErasureCode>,
    written: Written,
    parts: Arc<PartEngine>,
    uncommitted_blobs: Arc<UncommittedBlobs>,
    counters: Arc<BlobCounters>,
    /// Right to create the blob, in shared mode.
    reservation: Option<Reservation>,
    drop_action: DropAction,
}

/// Effect of dropping a [`BlobGuard`] on its blob.
#[derive(PartialEq, Eq)]
enum DropAction {
    /// Deletes the copies, because no row references the blob.
    Delete,
    /// Keeps the copies, because a committed row references the blob.
    Keep,
    /// Keeps the copies until the next start, because a row may reference the blob. Until then, the sweep does not
    /// delete them either.
    LeaveToRestart,
    /// Leaves the copies to the sweep. The id is not new, so a deletion in the background could hit the next attempt to write it.
    LeaveToSweep,
}

impl BlobGuard {
    pub(in crate::store) const fn id(&self) -> BlobId {
        self.id
    }

    /// Returns whether the files are elsewhere than the ring says, or are shards.
    pub(in crate::store) const fn has_location(&self) -> bool {
        self.written.location.is_some()
    }

    /// Adds the rows about the files of the blob to the transaction that references it.
    pub(in crate::store) fn add_rows(&self, store: &Store, transaction: &mut Transaction) {
        let Written { missing, location, is_narrow } = &self.written;
        if *missing > 0 {
            store.outbox().enqueue_repair(transaction, self.id, *missing);
        }
        if let Some(location) = location {
            store.local_volumes.put_location(transaction, self.id, Some(location));
        }
        if *is_narrow {
            transaction.put_empty(keys::recode(self.id));
        }
    }

    pub(in crate::store) const fn reservation(&self) -> Option<&Reservation> {
        self.reservation.as_ref()
    }

    pub(in crate::store) const fn reservation_mut(&mut self) -> Option<&mut Reservation> {
        self.reservation.as_mut()
    }

    /// Keeps the blob, because a committed row references it.
    pub(in crate::store) fn keep(mut self) {
        self.counters.count_created(self.id);
        self.drop_action = DropAction::Keep;
    }

    /// Keeps the blob until the next start, because the outcome of the commit that references it is unknown.
    pub(in crate::store) fn leave(mut self) {
        // The next attempt to copy a blob begins after later commits, when the outcome is known.
        if self.drop_action != DropAction::LeaveToSweep {
            self.drop_action = DropAction::LeaveToRestart;
        }
    }
}

impl Drop for BlobGuard {
    fn drop(&mut self) {
        if self.drop_action == DropAction::Delete {
            self.parts.remove_later(self.id, self.code);
        }
        if self.drop_action != DropAction::LeaveToRestart {
            self.uncommitted_blobs.blobs.lock().remove(&self.id);
        }
    }
}

impl<'a> BlobStore<'a> {
    /// Registers a new blob. This must happen before its first byte is written.
    pub(in crate::store) fn register(self, id: BlobId) -> BlobGuard {
        self.store.guards.uncommitted_blobs.blobs.lock().insert(id);
        BlobGuard {
            id,
            code: None,
            written: Written::default(),
            parts: Arc::clone(&self.store.parts),
            uncommitted_blobs: Arc::clone(&self.store.guards.uncommitted_blobs),
            counters: Arc::clone(&self.store.inspection.blob_counters),
            reservation: None,
            drop_action: DropAction::Delete,
        }
    }

    /// Registers a blob that exists in another store.
    pub(in crate::store) fn register_copy(self, id: BlobId) -> BlobGuard {
        let mut guard = self.register(id);
        guard.drop_action = DropAction::LeaveToSweep;
        guard
    }

    /// Registers a new blob with a random id.
    pub(in crate::store) async fn register_new(self, bucket: BucketId) -> Result<BlobGuard, Error> {
        let reservation = self.store.engines().reserve_blob(bucket).await?;
        let id =
            reservation.as_ref().map_or_else(|| self.store.new_blob_id(), |reservation| reservation.blob);
        let mut guard = self.register(id);
        guard.reservation = reservation;
        Ok(guard)
    }

    /// Writes the tail of a blob. When this returns, the blob is durable on a quorum of its volumes.
    pub(in crate::store) async fn finish(
        self,
        mut guard: BlobGuard,
        sink: Sink,
        tail: Tail,
    ) -> Result<BlobGuard, Error> {
        guard.code = sink.code();
        guard.written = sink.finish(tail).await?;
        Ok(guard)
    }
}
