//! Moves objects to the archive. First every part file is sent. Then one commit marks the object as archived
//! and releases the copies on the volumes.

use std::time::Duration;

use bytes::BytesMut;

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
use crate::sys::failpoint::failpoint;
use crate::sys::timer;
use crate::volume::BUFFER_BYTES;

/// Time until sent files are deleted if no object references them by then. A request that was abandoned here
/// can still finish at the archive long after.
const DISCARD_AFTER: Duration = Duration::from_secs(3600);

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
            bytes += self.send(id, *blob, throttle).await?;
        }
        failpoint!("store::archive::sent");
        if !self.commit_move(version, Archived { id, restoration: None }, StagedBlobs::default()).await? {
            return Ok(0);
        }
        self.store.metrics.archived_bytes.inc_by(bytes);
        Ok(bytes)
    }

    /// Sends a part file to the archive. Returns the length of its payload.
    async fn send<P: Throttle>(self, id: BlobId, blob: BlobId, throttle: &P) -> Result<u64, Error> {
        let archive = self.store.archive()?;
        let lost = || Error::Damaged { blob, reason: "no copy was found".to_owned() };
        let mut part = self.store.parts.open(blob).await?.ok_or_else(lost)?;
        let length = part.length().ok_or_else(lost)?;
        let mut from = 0;
        while from < length {
            let (begun, end) = (timer::now(), length.min(from + SLICE_BYTES));
            let mut slice = BytesMut::with_capacity((end - from) as usize);
            while from + (slice.len() as u64) < end {
                let at = from + slice.len() as u64;
                let chunk = at..end.min(at + BUFFER_BYTES as u64);
                slice.extend_from_slice(&self.store.parts.read(&mut part, chunk).await?);
            }
            archive.put_slice((id, blob), from / SLICE_BYTES, slice.freeze()).await?;
            throttle.spent(end - from, timer::since(begun)).await;
            from = end;
        }
        archive.put_tail((id, blob), part.tail().ok_or_else(lost)?).await?;
        Ok(length)
    }
}
