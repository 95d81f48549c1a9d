//! Restores of archived objects: part files are copied to the volumes for some days. The files in the archive
//! stay.

use super::Version;
use super::remote::SLICE_BYTES;
use super::remote::read_range;
use super::remote::read_tail;
use crate::base::BlobId;
use crate::base::VolumeClass;
use crate::local::NewBlob;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::Archived;
use crate::meta::records::ReclaimTask;
use crate::meta::records::Restoration;
use crate::store::ArchiveQueue;
use crate::store::Error;
use crate::store::Throttle;
use crate::store::blobs::blob_locks::BlobLock;
use crate::store::blobs::uncommitted_blobs::BlobGuard;
use crate::store::commit::StagedBlobs;
use crate::sys::failpoint::failpoint;
use crate::sys::timer;
use crate::volume::BUFFER_BYTES;
use crate::volume::BlockSums;
use crate::volume::Tail;

/// The part files of an archived version on the volumes, until a commit references them.
pub struct RetrievedParts {
    pub(in crate::store) blobs: StagedBlobs,
    /// The blobs that the volumes had already. They were not read.
    pub(in crate::store) shared: Vec<BlobId>,
    /// Number of bytes that were read from the archive.
    bytes: u64,
    /// While a blob is locked it is not unlinked, so a new reference can join an existing one.
    _locks: Vec<BlobLock>,
}

impl<'a> ArchiveQueue<'a> {
    /// Copies the part files of an archived version to the volumes, unless these have them. Returns `None` if it has changed.
    pub(in crate::store) async fn retrieve<P: Throttle>(
        self,
        object: &records::Object,
        throttle: &P,
    ) -> Result<Option<RetrievedParts>, Error> {
        self.store.check_room()?;
        let Some(archived) = &object.body.archived else { return Ok(None) };
        let Some(blobs) = self.store.objects().blobs_of(object).await? else { return Ok(None) };
        let class = self.store.volume_class(&object.head.storage_class);
        self.check_free_space((archived.id, &blobs), object.head.size, class).await?;
        let (mut locks, mut guards, mut shared, mut bytes) = (Vec::new(), Vec::new(), Vec::new(), 0);
        for blob in &blobs {
            self.store.maintenance().reclaim_for_rewrite(*blob).await?;
            locks.push(self.store.guards.blob_locks.try_lock(*blob).ok_or_else(|| busy(*blob))?);
            if self.store.maintenance().is_referenced(*blob).await? {
                shared.push(*blob);
                continue;
            }
            self.check_unused(*blob).await?;
            let fetched = self.fetch((archived.id, *blob), class, throttle).await;
            let (guard, length) = fetched.inspect_err(|error| self.note_error(archived.id, error))?;
            guards.push(guard);
            bytes += length;
        }
        Ok(Some(RetrievedParts { blobs: StagedBlobs::new(guards), shared, bytes, _locks: locks }))
    }

    /// Copies the part files of a version to the volumes, for this number of days. Returns the number of
    /// bytes read.
    pub(super) async fn restore_version<P: Throttle>(
        self,
        version: Version<'_>,
        days: u32,
        throttle: &P,
    ) -> Result<u64, Error> {
        let object = &version.object.record;
        let (Some(archived), Some(RetrievedParts { blobs, bytes, _locks, .. })) =
            (&object.body.archived, self.retrieve(object, throttle).await?)
        else {
            return Ok(0);
        };
        failpoint!("store::archive::fetched");
        let until = self.store.calendar().midnight(self.store.clock.now(), days);
        let restored = Archived { id: archived.id, restoration: Some(Restoration::Until(until)) };
        if !self.commit_move(version, restored, blobs).await? {
            return Ok(0);
        }
        self.store.metrics.restored_bytes.inc_by(bytes);
        Ok(bytes)
    }

    /// Releases the copies of a version on the volumes, after reading all of it from the archive. If that finds damage, they stay
    /// for the scrub to repair it.
    pub(super) async fn expire_restore<P: Throttle>(
        self,
        version: Version<'_>,
        throttle: &P,
    ) -> Result<u64, Error> {
        let object = &version.object.record;
        let Some(archived) = &object.body.archived else { return Ok(0) };
        for blob in self.store.objects().blobs_of(object).await?.unwrap_or_default() {
            let verified = self.verify_part((archived.id, blob), true, throttle).await;
            verified.inspect_err(|error| self.note_error(archived.id, error))?;
        }
        self.commit_move(version, Archived { id: archived.id, restoration: None }, StagedBlobs::default())
            .await
            .map(|_| 0)
    }

    /// Returns [`Error::NoSpace`] if the blobs of an archived object do not fit on the volumes of a class, before any payload
    /// is read. If the `size` of the content does not fit, their tails tell whether they are shorter.
    async fn check_free_space(
        self,
        (id, blobs): (BlobId, &[BlobId]),
        size: u64,
        class: VolumeClass,
    ) -> Result<(), Error> {
        let pools = self.store.volumes().pools();
        let pool = pools.iter().find(|pool| pool.class.is_none_or(|own| own == class));
        let mut free_bytes = pool.map_or(0, |pool| pool.free_bytes);
        if size < free_bytes {
            return Ok(());
        }
        let remote = self.store.archive()?.remote.as_ref();
        for blob in blobs {
            if !self.store.maintenance().is_referenced(*blob).await? {
                let length = read_tail(remote, (id, *blob)).await?.footer().length;
                free_bytes = free_bytes.checked_sub(length).ok_or(Error::NoSpace)?;
            }
        }
        Ok(())
    }

    /// Returns an error if copies from before the object was archived still exist and may be in use.
    async fn check_unused(self, blob: BlobId) -> Result<(), Error> {
        let row = self.store.metadata.get::<ReclaimTask>(&keys::reclaim(blob)).await?;
        let is_needed = |revision| {
            revision > self.store.settled_commit() || self.store.guards.active_reads.may_need(blob, revision)
        };
        match row.is_some_and(|row| is_needed(row.revision)) {
            true => Err(busy(blob)),
            false => Ok(()),
        }
    }

    /// Copies a part file from the archive to the volumes of a class, byte for byte. Returns its guard and the length of
    /// its payload.
    async fn fetch<P: Throttle>(
        self,
        (id, blob): (BlobId, BlobId),
        class: VolumeClass,
        throttle: &P,
    ) -> Result<(BlobGuard, u64), Error> {
        let remote = self.store.archive()?.remote.as_ref();
        let old = read_tail(remote, (id, blob)).await?;
        let length = old.footer().length;
        // The restore of a bucket may be writing the same blob.
        if self.store.confirmed(self.store.maintenance().is_referenced(blob)).await?
            || self.store.guards.uncommitted_blobs.contains(blob)
        {
            return Err(busy(blob));
        }
        // Reads would prefer the position that the blob still has in a pack, although that may be lost.
        if let Some(place) = self.store.local_volumes.packed(blob).await? {
            let mut transaction = Transaction::new();
            self.store.local_volumes.remove_member(&mut transaction, blob, &place);
            if !self.store.try_commit(transaction).await? {
                return Err(busy(blob));
            }
        }
        let guard = self.store.blobs().register(blob);
        // An earlier attempt may have left copies. A volume that fails to remove its copy gets no new one.
        if let Err(error) = self.store.parts.remove(blob).await {
            tracing::debug!(%blob, %error, "cannot remove an old copy of a blob to retrieve");
        }

        let mut sink = self.store.parts.create_with(blob, NewBlob::copy_of(&old, class)).await?;
        let (mut sums, mut rest, mut from) = (BlockSums::new(), Vec::new(), 0);
        while from < length {
            let (begun, end) = (timer::now(), length.min(from + SLICE_BYTES));
            let slice = read_range(remote, (id, blob), &old, from..end).await?;
            sums.update(&slice);
            for (number, bytes) in (0..).zip(slice.chunks(BUFFER_BYTES)) {
                if bytes.len() < BUFFER_BYTES {
                    rest = bytes.to_vec();
                    break;
                }
                let mut buffer = self.store.transfers.upload_buffers.take().await?;
                buffer.fill_from(bytes);
                let writes = sink.write(buffer.share(), from + number * BUFFER_BYTES as u64);
                sink.settle(writes).await?;
            }
            throttle.spent(end - from, timer::since(begun)).await;
            from = end;
        }
        let footer = old.footer();
        let tail = Tail::new((blob, footer.created), length, &rest, sums, footer.md5, old.owner());
        Ok((self.store.blobs().finish(guard, sink, tail).await?, length))
    }
}

fn busy(blob: BlobId) -> Error {
    Error::unavailable(format!("the blob {blob} is being removed or repaired"))
}
