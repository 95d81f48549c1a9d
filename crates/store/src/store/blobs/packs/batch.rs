//! Group commit for small bodies: those that arrive while one is being synced are written together, as one pack.
//!
//! The upload whose turn it is writes for all that wait. If it fails or is cancelled, each of the others writes its own files.

use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::MutexGuard;
use tokio::sync::oneshot;

use crate::base::BlobId;
use crate::base::VolumeClass;
use crate::local::LAG_MAX;
use crate::local::NewBlob;
use crate::local::place_of;
use crate::meta::Transaction;
use crate::meta::records::Pack;
use crate::meta::records::PackState;
use crate::meta::records::PackedBlob;
use crate::store::BlobStore;
use crate::store::Error;
use crate::store::Store;
use crate::store::blobs::blob_locks::BlobLock;
use crate::store::blobs::uncommitted_blobs::BlobGuard;
use crate::sys::failpoint::failpoint;
use crate::sys::timer::timeout;
use crate::volume::BUFFER_BYTES;
use crate::volume::BlockSums;
use crate::volume::PackContent;
use crate::volume::PartTail;
use crate::volume::Tail;

/// Length of the waiting bodies from which they are written without waiting for a turn, so that more volumes work at once.
const BATCH_BYTES: usize = 2 << 20;

/// The bodies that wait to be written.
#[derive(Default)]
pub(in crate::store) struct Batcher {
    turn: tokio::sync::Mutex<()>,
    waiting: Mutex<Vec<WaitingBlob>>,
}

struct WaitingBlob {
    blob: BlobId,
    /// Class of its pool.
    class: Option<VolumeClass>,
    payload: Bytes,
    tail: Bytes,
    is_compressed: bool,
    reply: oneshot::Sender<BatchMember>,
}

/// A blob in a durable batch, until the commit that references it.
pub(in crate::store) struct BatchMember {
    batch: Arc<WrittenBatch>,
    place: PackedBlob,
}

/// A batch with members that are not committed yet. Its files are deleted if none of them ever is.
struct WrittenBatch {
    guard: Mutex<BlobGuard>,
    row: Pack,
    /// Each member's commit writes the rows of the pack, so no job may change them before the last one.
    _lock: Option<BlobLock>,
}

impl BatchMember {
    /// Adds the rows of the member and of its pack to the transaction that references it.
    pub(in crate::store) fn add_rows(&self, store: &Store, transaction: &mut Transaction, blob: BlobId) {
        self.batch.guard.lock().add_rows(store, transaction);
        store.local_volumes.put_pack(transaction, self.place.pack, &self.batch.row);
        store.local_volumes.put_member(transaction, blob, &self.place);
    }

    /// Returns the guard of the pack, which shares the fate of its members.
    pub(in crate::store) fn pack_guard(&self) -> parking_lot::MutexGuard<'_, BlobGuard> {
        self.batch.guard.lock()
    }
}

impl Batcher {
    /// Adds a body. Returns whether enough of them wait for a batch.
    fn push(&self, blob: WaitingBlob) -> bool {
        let (mut waiting, class) = (self.waiting.lock(), blob.class);
        waiting.retain(|other| !other.reply.is_closed());
        waiting.push(blob);
        let of_class = waiting.iter().filter(|other| other.class == class);
        of_class.map(|other| other.payload.len() + other.tail.len()).sum::<usize>() >= BATCH_BYTES
    }

    /// Waits until the previous batch is written, but not for a volume that hangs.
    async fn turn(&self, is_full: bool) -> Option<MutexGuard<'_, ()>> {
        if is_full { None } else { timeout(LAG_MAX, self.turn.lock()).await.ok() }
    }

    /// Takes the bodies for the same pool as this one. Returns none if another upload has taken it.
    fn take_with(&self, blob: BlobId) -> Vec<WaitingBlob> {
        let mut waiting = self.waiting.lock();
        let Some(class) = waiting.iter().find(|other| other.blob == blob).map(|own| own.class) else {
            return Vec::new();
        };
        waiting
            .extract_if(.., |other| other.class == class)
            .filter(|other| !other.reply.is_closed())
            .collect()
    }
}

impl BlobStore<'_> {
    /// Returns whether a new blob may join a batch. Its files are then not created before its last byte has arrived.
    pub(in crate::store) fn may_batch(self, new: &NewBlob) -> bool {
        new.content_length.is_some_and(|length| length < BUFFER_BYTES as u64)
            && self.store.local_volumes.packs_small_blobs()
    }

    /// Makes a blob durable whose whole payload is in `tail`.
    pub(in crate::store) async fn finish_in_batch(
        self,
        guard: BlobGuard,
        new: NewBlob,
        tail: Tail,
    ) -> Result<BlobGuard, Error> {
        let (batcher, blob, (payload, tail)) =
            (&self.store.transfers.batcher, guard.id(), tail.into_rest_and_tail());
        let tail = PartTail::decode(blob, &tail).map_err(|reason| Error::internal("batch", reason))?;
        let (reply, mut joined) = oneshot::channel();
        let is_full = batcher.push(WaitingBlob {
            blob,
            class: self.store.local_volumes.members().pool(new.class).class,
            payload: payload.clone(),
            tail: tail.bytes().clone(),
            is_compressed: tail.frames().is_some(),
            reply,
        });
        let joined = tokio::select! {
            biased;
            joined = &mut joined => joined,
            turn = batcher.turn(is_full) => {
                match batcher.take_with(blob) {
                    batch if batch.is_empty() => {}
                    batch if batch.len() == 1 => return self.write_alone(guard, new, &payload, &tail).await,
                    batch => self.write_batch(batch).await?,
                }
                drop(turn);
                joined.await
            }
        };
        match joined {
            Ok(member) => Ok(guard.in_batch(member)),
            Err(_) => self.write_alone(guard, new, &payload, &tail).await,
        }
    }

    async fn write_batch(self, batch: Vec<WaitingBlob>) -> Result<(), Error> {
        let (mut guard, now) = (self.register(self.store.new_blob_id()), self.store.clock.now());
        let (pack, class) = (guard.id(), batch.first().and_then(|first| first.class));
        let (_lock, mut content) = (self.store.guards.blob_locks.try_lock(pack), PackContent::default());
        let add = |WaitingBlob { blob, payload, tail, is_compressed, reply, .. }| {
            (reply, place_of(pack, &content.add(blob, payload, tail), is_compressed))
        };
        let places: Vec<_> = batch.into_iter().map(add).collect();
        guard.set_written(self.store.local_volumes.write_batch((pack, now), &content, class).await?);
        failpoint!("store::pack::batch_written");
        let (bytes, live_members) = (content.member_bytes(), places.len() as u32);
        // A member that is never committed is garbage without being counted.
        let row = Pack {
            state: PackState::Batch,
            bytes,
            live_bytes: bytes,
            live_members,
            garbage_since: Some(now),
            has_erased: false,
        };
        let batch = Arc::new(WrittenBatch { guard: Mutex::new(guard), row, _lock });
        for (reply, place) in places {
            drop(reply.send(BatchMember { batch: Arc::clone(&batch), place }));
        }
        Ok(())
    }

    /// Gives a blob files of its own.
    async fn write_alone(
        self,
        guard: BlobGuard,
        new: NewBlob,
        payload: &[u8],
        tail: &PartTail,
    ) -> Result<BlobGuard, Error> {
        let new = NewBlob { stored: NewBlob::stored_length_of(tail), ..new };
        let (sink, footer, mut sums) =
            (self.store.parts.create_with(guard.id(), new).await?, tail.footer(), BlockSums::new());
        sums.update(payload);
        let tail =
            Tail::new((footer.id, footer.created), footer.length, payload, sums, footer.md5, tail.owner());
        self.finish(guard, sink, tail).await
    }
}
