//! Complete reads of single copies and metadata replicas, to find damage.

use tokio::sync::mpsc;

use crate::base::BlobId;
use crate::base::VolumeId;
use crate::local::FileVerdict;
use crate::local::LocalMetadata;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records::RepairTask;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::store::Throttle;
use crate::sys::timer;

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
    /// Returns the blobs with a file in one directory of a volume, in order, or `None` if the volume does not respond.
    pub async fn list_shard(self, volume: VolumeId, shard: u8) -> Option<Vec<BlobId>> {
        let members = self.store.local_volumes.members();
        let slot = members.slot(volume).filter(|slot| slot.answers())?;
        let mut blobs: Vec<BlobId> =
            slot.list_files(shard).await.ok()?.into_iter().map(|name| name.blob).collect();
        blobs.dedup();
        Some(blobs)
    }

    /// Reads and verifies one copy or shard. If it is damaged, its blob is added to the repair queue. Returns the result and the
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
        let sample = self.store.clock.now().as_millis();
        let (verdict, bytes) = self.store.local_volumes.verify((volume, blob), sample, throttle).await?;
        let result = match verdict {
            FileVerdict::Good => ScrubResult::Good,
            FileVerdict::Bad(why) => self.report_bad_copy(volume, blob, &why).await?,
            FileVerdict::Absent => ScrubResult::Skipped,
            FileVerdict::Unread(_) => ScrubResult::Unread,
        };
        Ok((result, bytes))
    }

    /// Returns the names of the metadata replicas that can be verified now.
    pub fn open_replicas(self) -> Vec<String> {
        self.store.metadata.local().map(LocalMetadata::open_replicas).unwrap_or_default()
    }

    /// Reads a metadata replica completely. A damaged replica is rebuilt automatically if there is another one. Returns
    /// the number of bytes read and the number of damaged places, or `None` if the replica cannot be read now.
    pub async fn verify_replica<P: Throttle>(self, name: String, throttle: &P) -> Option<(u64, u64)> {
        // A replica can be closed or replaced while it is read.
        for _ in 0..2 {
            let metadata = self.store.metadata.local()?;
            metadata.await_opening(&name).await;
            // A new copy is verified before it is opened.
            if !metadata.needs_verification(&name) {
                return Some((0, 0));
            }
            if let Some(verified) = self.read_replica(name.clone(), throttle).await {
                return Some(verified);
            }
        }
        None
    }

    async fn read_replica<P: Throttle>(self, name: String, throttle: &P) -> Option<(u64, u64)> {
        let (sender, mut progress) = mpsc::channel(1);
        let report = move |bytes: u64| {
            // Sending fails only while the server stops.
            let _ = sender.blocking_send(bytes);
        };
        let running = self.store.metadata.local()?.verify(name.clone(), report).ok()?;
        let mut begun = timer::now();
        while let Some(bytes) = progress.recv().await {
            throttle.spent(bytes, timer::since(begun)).await;
            begun = timer::now();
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
        if self.store.guards.uncommitted_blobs.contains(blob) || !self.needs_files(blob).await? {
            return Ok(ScrubResult::Skipped);
        }
        tracing::warn!(%blob, %volume, why, "the scrub found a bad copy");
        self.store.metrics.copies_bad.inc();
        self.store.inspection.suspect_blobs.insert(blob);
        let key = keys::repair(blob);
        // Only the repair can tell whether damaged shards are too many, because their bad blocks may differ.
        let has_shards = self.store.local_volumes.location(blob).await?.is_some_and(|it| it.code.is_some());
        let replicas = self.store.replicas() - usize::from(has_shards);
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

#[cfg(test)]
#[path = "scrub_tests.rs"]
mod tests;
