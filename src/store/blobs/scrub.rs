//! Complete reads of single copies and metadata replicas, to find damage.

use std::time::Instant;

use tokio::sync::mpsc;

use crate::base::BlobId;
use crate::base::VolumeId;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records::RepairTask;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::store::Throttle;
use crate::store::volumes::local::CopyState;
use crate::store::volumes::local::LocalMetadata;

/// Number of bytes verified at once. This is enough for the full speed of a disk, and few enough that clients do not wait
/// long for the disk.
const VERIFY_BYTES: u64 = 2 << 20;

/// Result of verifying one copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ScrubResult {
    /// All bytes are unchanged.
    Good,
    /// The copy is damaged. The blob was added to the repair queue.
    Bad,
    /// There is no copy to verify: it was deleted, it is being written, or no row references the blob.
    Skipped,
    /// The volume did not respond.
    Unread,
}

impl<'a> BlobMaintenance<'a> {
    /// Returns the part files in one directory of a volume, in order, or `None` if the volume does not respond.
    pub async fn list_shard(self, volume: VolumeId, shard: u8) -> Option<Vec<BlobId>> {
        let members = self.store.local_volumes.members();
        let slot = members.slot(volume).filter(|slot| slot.answers())?;
        slot.list_shard(shard).await.ok()
    }

    /// Reads and verifies one copy. If it is damaged, its blob is added to the repair queue. Returns the result and the
    /// number of bytes read.
    ///
    /// # Errors
    /// Metadata cannot be read or written.
    pub async fn verify_copy<P: Throttle>(
        self,
        volume: VolumeId,
        blob: BlobId,
        throttle: &P,
    ) -> Result<(ScrubResult, u64), Error> {
        let members = self.store.local_volumes.members();
        let Some(slot) = members.slot(volume) else { return Ok((ScrubResult::Skipped, 0)) };
        let mut begun = Instant::now();
        let reader = match slot.look(blob).await {
            CopyState::Valid(reader) => reader,
            CopyState::Missing => return Ok((ScrubResult::Skipped, 0)),
            CopyState::Unreachable(_) if slot.answers() => return Ok((ScrubResult::Skipped, 0)),
            CopyState::Unreachable(_) => return Ok((ScrubResult::Unread, 0)),
            CopyState::Bad(why) => return Ok((self.report_bad_copy(volume, blob, &why).await?, 0)),
        };
        let length = reader.footer().length;
        let mut from = 0;
        while from < length {
            let end = length.min(from + VERIFY_BYTES);
            match slot.verify(&reader, from..end).await {
                Ok(()) => {}
                Err(failure) if failure.is_of_copy() => {
                    return Ok((self.report_bad_copy(volume, blob, &failure.to_string()).await?, end));
                }
                Err(_) => return Ok((ScrubResult::Unread, from)),
            }
            throttle.spent(end - from, begun.elapsed()).await;
            (from, begun) = (end, Instant::now());
        }
        Ok((ScrubResult::Good, reader.footer().file_bytes()))
    }

    /// Returns the names of the metadata replicas that can be verified now.
    pub fn open_replicas(self) -> Vec<String> {
        self.store.metadata.local().map(LocalMetadata::open_replicas).unwrap_or_default()
    }

    /// Reads a metadata replica completely. A damaged replica is rebuilt automatically if there is another one. Returns
    /// the number of bytes read and the number of damaged places, or `None` if the replica cannot be read now.
    pub async fn verify_replica<P: Throttle>(self, name: String, throttle: &P) -> Option<(u64, u64)> {
        let (sender, mut progress) = mpsc::channel(1);
        let report = move |bytes: u64| {
            // Sending fails only while the server stops.
            let _ = sender.blocking_send(bytes);
        };
        let running = self.store.metadata.local()?.verify(name.clone(), report).ok()?;
        let mut begun = Instant::now();
        while let Some(bytes) = progress.recv().await {
            throttle.spent(bytes, begun.elapsed()).await;
            begun = Instant::now();
        }
        match running.answer().await.ok()? {
            Ok(verified) => {
                let damage = verified.damage.iter().chain(&verified.log_damage);
                damage
                    .clone()
                    .for_each(|damage| tracing::warn!(replica = name, damage, "the scrub found damage"));
                Some((verified.bytes, damage.count() as u64))
            }
            Err(error) => {
                tracing::warn!(replica = name, %error, "a replica of the metadata could not be verified");
                None
            }
        }
    }

    /// Adds a blob with a damaged copy to the repair queue. Copies of blobs that no row references are skipped.
    async fn report_bad_copy(self, volume: VolumeId, blob: BlobId, why: &str) -> Result<ScrubResult, Error> {
        if self.store.uncommitted_blobs.contains(blob) || !self.is_referenced(blob).await? {
            return Ok(ScrubResult::Skipped);
        }
        tracing::warn!(%blob, %volume, why, "the scrub found a bad copy");
        self.store.metrics.copies_bad.inc();
        self.store.suspect_blobs.insert(blob);
        let key = keys::repair(blob);
        let replicas = self.store.local_volumes.members().replicas();
        // Damaged copies on other volumes may be reported at the same time. Each of them increases the number in the row.
        loop {
            let row = self.store.metadata.get::<RepairTask>(&key).await?;
            let missing = row.as_ref().map_or(1, |row| usize::from(row.record.missing) + 1).min(replicas);
            let mut transaction = Transaction::new();
            transaction.expect_unchanged(key.clone(), row.map(|row| row.revision));
            self.store.outbox().enqueue_repair(&mut transaction, blob, missing);
            if self.store.try_commit(transaction).await? {
                return Ok(ScrubResult::Bad);
            }
        }
    }
}
