//! Moves objects to the archive. First every part file is sent. Then one commit marks the object as archived
//! and releases the copies on the volumes.

use std::time::Duration;

use super::Version;
use super::remote::SLICE_BYTES;
use crate::base::BlobId;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records::ArchiveDeleteTask;
use crate::meta::records::Archived;
use crate::store::ArchiveQueue;
use crate::store::Error;
use crate::store::Throttle;
use crate::store::commit::StagedBlobs;
use crate::store::transfer::blob;
use crate::store::transfer::blob::BlobSlice;
use crate::store::transfer::blob::SliceReader;
use crate::sys::failpoint::failpoint;
use crate::sys::timer;

/// Time until sent files are deleted if no object references them by then. A request that was abandoned here
/// can still finish at the archive long after.
const DISCARD_AFTER: Duration = Duration::from_secs(3600);

const _: () = assert!(SLICE_BYTES.is_multiple_of(blob::SLICE_BYTES));

impl<'a> ArchiveQueue<'a> {
    /// Moves a version to the archive. Returns the number of bytes sent.
    pub(super) async fn archive_version<P: Throttle>(
        self,
        version: Version<'_>,
        throttle: &P,
    ) -> Result<u64, Error> {
        // A delete in the meantime must not remove the part files before they are sent.
        let mut reading = self.store.guards.active_reads.enter(self.store.metadata.newest_commit());
        let blobs = match self.store.objects().has_changed(version.object).await? {
            true => None,
            false => self.store.objects().blobs_of(&version.object.record).await?,
        };
        let Some(blobs) = blobs else { return Ok(0) };
        reading.pin_blobs(blobs.clone());
        let id = self.new_id();
        let _lock = self.store.guards.blob_locks.try_lock(id);
        if !blobs.is_empty() {
            let mut transaction = Transaction::new();
            transaction.put(
                keys::archive_delete_task(id),
                &ArchiveDeleteTask { at: self.store.clock.now().plus(DISCARD_AFTER) },
            );
            self.store.try_commit(transaction).await?;
        }
        failpoint!("store::archive::announced");
        let mut bytes = 0;
        for blob in &blobs {
            let mut part = SliceReader::open(self.store, *blob).await?;
            bytes += self.send(id, async |number| part.read(number).await, throttle).await?;
        }
        failpoint!("store::archive::sent");
        if !self.commit_move(version, Archived { id, restoration: None }, StagedBlobs::default()).await? {
            return Ok(0);
        }
        self.store.metrics.archived_bytes.inc_by(bytes);
        Ok(bytes)
    }

    /// Sends a part file of the object with this id to the archive. Returns the length of its payload.
    pub(crate) async fn send<P: Throttle, E: From<Error>>(
        self,
        id: BlobId,
        mut read: impl AsyncFnMut(u32) -> Result<BlobSlice, E>,
        throttle: &P,
    ) -> Result<u64, E> {
        let (archive, first) = (self.store.archive()?, read(0).await?);
        let length = first.part_tail()?.footer().length;
        for number in 0..length.div_ceil(SLICE_BYTES) {
            let (begun, start, mut pieces) = (timer::now(), number * SLICE_BYTES, Vec::new());
            let end = length.min(start + SLICE_BYTES);
            for piece in start / blob::SLICE_BYTES..end.div_ceil(blob::SLICE_BYTES) {
                pieces.push(if piece == 0 {
                    first.payload.0.clone()
                } else {
                    read(piece as u32).await?.payload.0
                });
            }
            archive.put_slice((id, first.blob), number, pieces).await?;
            throttle.spent(end - start, timer::since(begun)).await;
        }
        archive.put_tail((id, first.blob), first.tail.0.to_vec()).await?;
        Ok(length)
    }
}
