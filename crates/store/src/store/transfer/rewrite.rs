//! Verifies a blob that rows reference, and writes it again from another source if it is lost.
//!
//! The steps of a rewrite, and the state if the server stops after a step:
//!
//! 1. The blob is read, and then the source, both to their ends. Nothing has changed.
//! 2. The remaining files are deleted. The blob is lost as before, and the source is known to be complete.
//! 3. The new files are written and synced. A read or the census finds them, also without their location.
//! 4. The location is committed. The repair job removes the blob from its queue.

use super::blob::BlobSlice;
use super::blob::BlobWriter;
use super::blob::SLICE_BYTES;
use super::blob::SliceReader;
use crate::base::BlobId;
use crate::meta::Transaction;
use crate::store::Error;
use crate::store::Store;
use crate::store::Throttle;
use crate::store::restore::RecoveryError;
use crate::store::restore::refuse;
use crate::sys::failpoint::failpoint;
use crate::sys::timer;

/// A copy of a blob outside this store.
pub(in crate::store) trait BlobSource {
    /// Returns the number of slices.
    fn count(&self) -> Result<u32, RecoveryError>;

    /// Reads a slice.
    async fn slice(&self, number: u32) -> Result<BlobSlice, RecoveryError>;
}

impl Store {
    /// Makes sure that a referenced blob can be read. Returns `false` if another job has locked it.
    pub(in crate::store) async fn verify_or_rewrite<P: Throttle>(
        &self,
        blob: BlobId,
        source: &impl BlobSource,
        throttle: &P,
    ) -> Result<bool, RecoveryError> {
        let Some(_lock) = self.blob_locks.try_lock(blob) else { return Ok(false) };
        let Err(error) = self.read_whole(blob, throttle).await else { return Ok(true) };
        // The files that are left may be enough when the volume returns, so they must stay.
        if let Some(slot) = self.local_volumes.members().slots().iter().find(|slot| !slot.answers()) {
            return refuse(format!(
                "this server has the part {blob} too, but cannot read it while the volume {} is unreachable; mount the volume, or \
                 remove it with `holdall volume remove --force`, and restore again",
                slot.path().display()
            ));
        }
        if !matches!(error, Error::Damaged { .. }) {
            return Err(error.into());
        }
        verify_source(blob, source).await?;
        self.rewrite(blob, source, throttle).await?;
        tracing::warn!(%blob, %error, "a lost part was written again from a backup");
        Ok(true)
    }

    async fn read_whole<P: Throttle>(&self, blob: BlobId, throttle: &P) -> Result<(), Error> {
        let mut reader = SliceReader::open(self, blob).await?;
        for number in 0..reader.count() {
            let (begun, slice) = (timer::now(), reader.read(number).await?);
            throttle.spent(slice.payload.0.len() as u64, timer::since(begun)).await;
        }
        Ok(())
    }

    async fn rewrite<P: Throttle>(
        &self,
        blob: BlobId,
        source: &impl BlobSource,
        throttle: &P,
    ) -> Result<(), RecoveryError> {
        let mut slice = source.slice(0).await?;
        self.local_volumes.remove_listed(blob).await?;
        failpoint!("store::rewrite::after_remove");
        let mut writer = BlobWriter::create(self, blob, slice.part_tail()?).await?;
        loop {
            let begun = timer::now();
            writer.write(self, &slice.payload.0).await?;
            throttle.spent(slice.payload.0.len() as u64, timer::since(begun)).await;
            let Some(next) = writer.next_slice() else { break };
            slice = source.slice(next).await?;
        }
        let guard = writer.finish(self).await?;
        failpoint!("store::rewrite::before_location");
        let mut transaction = Transaction::new();
        guard.replace_rows_of_copy(self, &mut transaction);
        if !self.is_shared() {
            self.try_commit(transaction).await?;
        }
        Ok(())
    }
}

/// Compares all slices of a source with the checksums in its first one.
async fn verify_source(blob: BlobId, source: &impl BlobSource) -> Result<(), RecoveryError> {
    let (tail, mut length) = (source.slice(0).await?.part_tail()?, 0);
    for number in 0..source.count()? {
        let payload = source.slice(number).await?.payload.0;
        if tail.is_sound(&payload, u64::from(number) * SLICE_BYTES) {
            length += payload.len() as u64;
        }
    }
    match length == tail.footer().length {
        true => Ok(()),
        false => refuse(format!("the part {blob} is damaged on this server and in the backup")),
    }
}
