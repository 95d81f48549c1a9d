//! Verifies a blob that rows reference, and writes it again from another source if it is lost.
//!
//! The steps of a rewrite, and the state if the server stops after a step:
//!
//! 1. The blob is read to its end, which puts it into the repair queue.
//! 2. The source is written under a temporary id. This shows that it is sound, and that the volumes take it. Files with that id are
//!    orphans, which the sweep deletes.
//! 3. The remaining files of the blob are deleted. It is lost as before, and the restore continues at the next start.
//! 4. The new files are written from the temporary ones, so the source is no longer needed. A read or the census finds them, also
//!    without their location.
//! 5. The location is committed, and the blob leaves its pack. The repair job removes the blob from its queue.
//!
//! Without remaining files, as in a lost pack, there is nothing to protect, and step 4 writes from the source.

use crate::base::BlobId;
use crate::local::temporary_id;
use crate::meta::Transaction;
use crate::recovery::RecoveryError;
use crate::recovery::refuse;
use crate::store::Error;
use crate::store::Store;
use crate::store::Throttle;
use crate::store::blobs::uncommitted_blobs::BlobGuard;
use crate::store::transfer::blob::BlobSlice;
use crate::store::transfer::blob::BlobWriter;
use crate::store::transfer::blob::SliceReader;
use crate::store::transfer::blob::read_whole;
use crate::sys::failpoint::failpoint;
use crate::sys::timer;

/// A copy of a blob outside this store. A rewrite reads each slice once.
pub(in crate::recovery) trait BlobSource {
    /// Reads a slice.
    async fn slice(&self, number: u32) -> Result<BlobSlice, RecoveryError>;
}

/// The verifier and writer of blobs that rows reference.
#[derive(Clone, Copy)]
pub(in crate::recovery) struct BlobRewriter<'a> {
    pub(in crate::recovery) store: &'a Store,
}

impl BlobRewriter<'_> {
    /// Makes sure that a referenced blob can be read. Returns `false` if another job has locked it, or if it was deleted.
    pub(in crate::recovery) async fn verify_or_rewrite<P: Throttle>(
        self,
        blob: BlobId,
        source: &impl BlobSource,
        throttle: &P,
    ) -> Result<bool, RecoveryError> {
        let Some(_lock) = self.store.guards.blob_locks.try_lock(blob) else { return Ok(false) };
        let Err(error) = read_whole(self.store, blob, throttle).await else { return Ok(true) };
        if !self.store.maintenance().is_referenced(blob).await? {
            return Ok(false);
        }
        // The files that are left may be enough when the volume returns, so they must stay.
        if let Some(slot) = self.store.local_volumes.members().slots().iter().find(|slot| !slot.answers()) {
            return refuse(format!(
                "this server has the part {blob} too, but cannot read it while the volume {} is unreachable or has failed; \
                 `holdall status` has the cause. Restore again when the volume works or has been replaced",
                slot.path().display()
            ));
        }
        if !matches!(error, Error::Damaged { .. }) {
            return Err(error.into());
        }
        self.rewrite(blob, source, throttle).await?;
        tracing::warn!(%blob, %error, "a lost part was written again from a backup or the standby");
        Ok(true)
    }

    async fn rewrite<P: Throttle>(
        self,
        blob: BlobId,
        source: &impl BlobSource,
        throttle: &P,
    ) -> Result<(), RecoveryError> {
        if !self.store.is_shared() && !self.store.local_volumes.lists_files_of(blob).await {
            return self.commit_location(blob, self.write_source(blob, blob, source, throttle).await?).await;
        }
        let replaced = self.replace_through(temporary_id(blob), blob, source, throttle).await;
        self.remove_files(temporary_id(blob)).await;
        replaced
    }

    /// Writes the source of a blob under an id.
    async fn write_source<P: Throttle>(
        self,
        id: BlobId,
        blob: BlobId,
        source: &impl BlobSource,
        throttle: &P,
    ) -> Result<BlobGuard, RecoveryError> {
        match self.write_from(id, async |number| source.slice(number).await, throttle).await {
            Err(RecoveryError::Store(Error::Damaged { .. })) => {
                refuse(format!("the part {blob} is damaged on this server and in the backup"))
            }
            written => written,
        }
    }

    async fn replace_through<P: Throttle>(
        self,
        temporary: BlobId,
        blob: BlobId,
        source: &impl BlobSource,
        throttle: &P,
    ) -> Result<(), RecoveryError> {
        let _kept_from_sweep = self.write_source(temporary, blob, source, throttle).await?;
        let mut copy = SliceReader::open(self.store, temporary).await?;
        self.remove_files(blob).await;
        failpoint!("store::rewrite::after_remove");
        let guard = self.write_from(blob, async |number| Ok(copy.read(number).await?), throttle).await?;
        self.commit_location(blob, guard).await
    }

    async fn commit_location(self, blob: BlobId, guard: BlobGuard) -> Result<(), RecoveryError> {
        failpoint!("store::rewrite::before_location");
        if !self.store.is_shared() {
            let mut transaction = Transaction::new();
            let place = self.store.local_volumes.packed(blob).await?;
            if let Some(place) = &place {
                self.store.local_volumes.remove_member(&mut transaction, blob, place);
            }
            guard.replace_rows_of_copy(self.store, &mut transaction);
            // The number of blobs includes a member of a pack only while it has files of its own.
            if self.store.try_commit(transaction).await? && place.is_some_and(|place| !place.record.has_files)
            {
                guard.keep();
            }
        }
        Ok(())
    }

    /// Writes slices as a blob with this id.
    async fn write_from<P: Throttle>(
        self,
        id: BlobId,
        mut read_slice: impl AsyncFnMut(u32) -> Result<BlobSlice, RecoveryError>,
        throttle: &P,
    ) -> Result<BlobGuard, RecoveryError> {
        let mut slice = read_slice(0).await?;
        let mut writer = BlobWriter::create(self.store, id, slice.part_tail()?).await?;
        loop {
            let begun = timer::now();
            writer.write(self.store, &slice.payload.0).await?;
            throttle.spent(slice.payload.0.len() as u64, timer::since(begun)).await;
            let Some(next) = writer.next_slice() else { return Ok(writer.finish(self.store).await?) };
            slice = read_slice(next).await?;
        }
    }

    /// Deletes the files of a blob as far as possible. One that a read-only volume keeps must not prevent new ones on the others.
    async fn remove_files(self, blob: BlobId) {
        let removed = match self.store.is_shared() {
            true => self.store.parts.remove(blob).await,
            false => self.store.local_volumes.remove_listed(blob).await,
        };
        if let Err(error) = removed {
            tracing::warn!(%blob, %error, "a file of a part could not be deleted");
        }
    }
}

#[cfg(test)]
#[path = "rewrite_tests.rs"]
mod tests;
