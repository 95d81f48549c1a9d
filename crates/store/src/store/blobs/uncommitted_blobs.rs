//! New blobs, from their creation to the commit of the first row that references them.

use std::collections::HashSet;
use std::sync::Arc;

use parking_lot::Mutex;

use super::packs::batch::BatchMember;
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
    packing: GuardPacking,
    parts: Arc<PartEngine>,
    uncommitted_blobs: Arc<UncommittedBlobs>,
    counters: Arc<BlobCounters>,
    /// Right to create the blob, in shared mode.
    reservation: Option<Reservation>,
    drop_action: DropAction,
}

/// The relation of a new blob to packs.
enum GuardPacking {
    Never,
    /// Its files, which have this length, wait for a pack.
    Queued(u64),
    /// It is in a pack, and has no files.
    Member(Box<BatchMember>),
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

    /// Returns whether no copy or shard is missing.
    pub(super) const fn has_all_files(&self) -> bool {
        self.written.missing == 0
    }

    /// Records the code of the files before they are complete, so that the guard can delete them.
    pub(super) const fn set_code(&mut self, code: Option<ErasureCode>) {
        self.code = code;
    }

    /// Records the files when they are durable.
    pub(super) fn set_written(&mut self, written: Written) {
        self.written = written;
    }

    /// Records that a durable pack contains the blob.
    pub(super) fn in_batch(mut self, member: BatchMember) -> Self {
        self.packing = GuardPacking::Member(Box::new(member));
        self
    }

    /// Adds the rows about the files of the blob to the transaction that references it.
    pub(in crate::store) fn add_rows(&self, store: &Store, transaction: &mut Transaction) {
        match &self.packing {
            GuardPacking::Never => {}
            GuardPacking::Queued(bytes) => store.local_volumes.put_queued(transaction, self.id, Some(*bytes)),
            GuardPacking::Member(member) => member.add_rows(store, transaction, self.id),
        }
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
    pub(crate) fn keep(mut self) {
        self.record_commit();
    }

    fn record_commit(&mut self) {
        match &self.packing {
            GuardPacking::Member(member) => member.pack_guard().record_commit(),
            // Each member of a pack reports its commit.
            _ if self.drop_action == DropAction::Keep => {}
            _ => self.counters.count_created(self.id),
        }
        self.drop_action = DropAction::Keep;
    }

    /// Keeps the blob until the next start, because the outcome of the commit that references it is unknown.
    pub(in crate::store) fn leave(mut self) {
        self.record_unknown_commit();
    }

    fn record_unknown_commit(&mut self) {
        if let GuardPacking::Member(member) = &self.packing {
            member.pack_guard().record_unknown_commit();
        }
        // The next attempt to copy a blob begins after later commits, when the outcome is known.
        if self.drop_action == DropAction::Delete {
            self.drop_action = DropAction::LeaveToRestart;
        }
    }
}

impl Drop for BlobGuard {
    fn drop(&mut self) {
        if self.drop_action == DropAction::Delete && !matches!(self.packing, GuardPacking::Member(_)) {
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
            packing: GuardPacking::Never,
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
        if self.store.local_volumes.belongs_in_pack(tail.footer().length) {
            guard.packing = GuardPacking::Queued(tail.footer().file_bytes());
        }
        guard.code = sink.code();
        guard.written = sink.finish(tail).await?;
        Ok(guard)
    }
}
