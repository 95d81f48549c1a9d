//! Redundancy of all blobs: the number of blobs for each number of copies that can be read now.

use std::collections::HashSet;
use std::sync::atomic::AtomicI64;
use std::sync::atomic::Ordering;

use futures_util::future::join_all;

use super::census;
use crate::base::BlobId;
use crate::base::Timestamp;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::store::RepairSummary;

/// Number of damaged parts that each server keeps in memory in shared mode, about 4 MiB.
const REMEMBERED_MAX: usize = 200_000;

/// Rows read at once.
const BATCH: usize = 4096;

/// Redundancy of all blobs.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Redundancy {
    /// Number of copies that each blob should have. Shards count as the copies that survive as many lost volumes.
    pub replicas: usize,
    /// Number of blobs for each number of copies on volumes that respond. The number of copies is the index. The values
    /// are from the last census, updated with the repair queue, with the volumes that respond now, and with the blobs
    /// that were created and deleted since. `None` before the first census.
    pub blobs_by_copies: Option<Vec<u64>>,
    /// Number of blobs in the repair queue for each number of missing copies, which is the index. Includes lost blobs.
    pub queue_by_missing: Vec<u64>,
    /// Number of blobs that cannot be read from the volumes that respond.
    pub lost: u64,
    /// Number of copies that the last census found on a volume where they do not belong.
    pub misplaced_copies: u64,
    /// Number of damaged copies in quarantine, on all volumes that respond.
    pub quarantined_files: u64,
    /// Start time of the last census.
    pub last_census: Option<Timestamp>,
    /// Result of the last complete scrub.
    pub last_scrub: Option<ScrubSummary>,
    /// `true` if no problem is known: the repair queue is empty, the last scrub found no damage and could read
    /// everything, and every volume responds.
    pub is_healthy: bool,
}

/// Result of one pass of the scrub.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ScrubSummary {
    /// Start time.
    pub began: Timestamp,
    /// End time.
    pub ended: Timestamp,
    /// Number of files read.
    pub files: u64,
    /// Number of bytes read.
    pub bytes: u64,
    /// Number of damaged copies.
    pub bad: u64,
    /// Number of files and volumes that could not be read because a volume did not respond.
    pub unread: u64,
}

/// For each directory, the number of blobs that were created since the server started, less those that were deleted. A census reads
/// the directories at different times.
pub(in crate::store) struct BlobCounters([AtomicI64; 256]);

impl Default for BlobCounters {
    fn default() -> Self {
        Self([const { AtomicI64::new(0) }; 256])
    }
}

impl BlobCounters {
    /// Counts a new blob that a committed row references.
    pub(in crate::store) fn count_created(&self, blob: BlobId) {
        self.0[usize::from(blob.as_bytes()[0])].fetch_add(1, Ordering::Relaxed);
    }

    /// Counts a blob that was deleted because no row referenced it any more.
    pub(in crate::store) fn count_deleted(&self, blob: BlobId) {
        self.0[usize::from(blob.as_bytes()[0])].fetch_sub(1, Ordering::Relaxed);
    }

    /// Returns the counter of each directory.
    pub(super) fn read(&self) -> Vec<i64> {
        self.0.iter().map(|counter| counter.load(Ordering::Relaxed)).collect()
    }
}

impl Redundancy {
    /// Returns the number of blobs in the repair queue.
    pub fn queued(&self) -> u64 {
        self.queue_by_missing.iter().sum()
    }
}

impl<'a> BlobMaintenance<'a> {
    /// Calculates the redundancy of all blobs, and updates its metrics. Reads the complete repair queue.
    ///
    /// # Errors
    /// Metadata cannot be read.
    pub async fn redundancy(self) -> Result<Redundancy, Error> {
        let members = self.store.local_volumes.members();
        let replicas = self.store.replicas();
        let queue_by_missing = self.count_repairs().await?;
        let census = self.census();
        let blobs_by_copies = census.as_ref().map(|census| {
            let mut counts = census.by_copies();
            for (missing, blobs) in queue_by_missing.iter().enumerate() {
                census::add_count(&mut counts, replicas.saturating_sub(missing), *blobs);
            }
            // Blobs that were created since the census have all copies, or are in the queue.
            census::add_count(&mut counts, replicas, 0);
            let total = census.blobs_now(&self.store.inspection.blob_counters);
            let others = counts.iter().sum::<u64>() - counts[replicas];
            counts[replicas] = total.saturating_sub(others);
            counts
        });
        let responding = members.slots().iter().filter(|slot| slot.answers());
        let quarantined = join_all(responding.clone().map(|slot| slot.quarantined())).await;
        let last_scrub = *self.store.inspection.last_scrub.read();
        // In a part store, the repair queue has all damage that is left.
        let is_clean =
            last_scrub.is_none_or(|scrub| (scrub.bad == 0 || self.store.is_shared()) && scrub.unread == 0);
        let redundancy = Redundancy {
            replicas,
            blobs_by_copies,
            lost: self.lost_among(&queue_by_missing),
            misplaced_copies: census.as_ref().map_or(0, |census| census.misplaced()),
            quarantined_files: quarantined.into_iter().flatten().map(|files| files as u64).sum(),
            last_census: census.map(|census| census.began()),
            last_scrub,
            is_healthy: queue_by_missing.is_empty()
                && is_clean
                && responding.count() == members.slots().len(),
            queue_by_missing,
        };
        self.update_metrics(&redundancy);
        Ok(redundancy)
    }

    /// Returns [`Redundancy::lost`] without asking a volume, or `None` until a census has shown what the unreachable volumes have.
    pub(crate) async fn count_lost(self) -> Result<Option<u64>, Error> {
        let has_all_volumes = self.store.local_volumes.members().slots().iter().all(|slot| slot.answers());
        if !has_all_volumes && self.census().is_none_or(|census| census.lacks_returned_volume()) {
            return Ok(None);
        }
        Ok(Some(self.lost_among(&self.count_repairs().await?)))
    }

    fn lost_among(self, queue_by_missing: &[u64]) -> u64 {
        let unreachable = self.census().map_or(0, |census| census.unreachable());
        queue_by_missing.iter().skip(self.store.replicas()).sum::<u64>() + unreachable
    }

    /// Returns the number of blobs in the repair queue for each number of missing copies, which is the index.
    async fn count_repairs(self) -> Result<Vec<u64>, Error> {
        let (mut counts, mut queued, mut after) = (Vec::new(), HashSet::new(), None);
        loop {
            let rows = self.repairs(after, BATCH).await?;
            rows.iter()
                .for_each(|(_, row)| census::add_count(&mut counts, usize::from(row.record.missing), 1));
            if self.store.is_shared() && queued.len() < REMEMBERED_MAX {
                queued.extend(rows.iter().map(|(_, row)| row.record.blob));
            }
            let Some((last, _)) = rows.into_iter().last() else { break };
            after = Some(last);
        }
        self.store.inspection.suspect_blobs.set_queued(queued);
        Ok(counts)
    }

    /// Returns the result of the last complete scrub.
    #[doc(hidden)]
    pub fn last_scrub(self) -> Option<ScrubSummary> {
        *self.store.inspection.last_scrub.read()
    }

    /// Sets the result of the last complete scrub. The scrub job saves it and sets it again after a restart.
    pub fn set_last_scrub(self, summary: ScrubSummary) {
        *self.store.inspection.last_scrub.write() = Some(summary);
    }

    /// Returns the number of corrupt copies and shards that the running scrub has found. It is reset after [`Self::last_scrub`] has them.
    #[doc(hidden)]
    pub fn scrub_damage(self) -> u64 {
        self.store.inspection.scrub_damage.load(Ordering::Acquire)
    }

    /// Sets the result of [`Self::scrub_damage`].
    #[doc(hidden)]
    pub fn set_scrub_damage(self, corrupt: u64) {
        self.store.inspection.scrub_damage.store(corrupt, Ordering::Release);
    }

    fn update_metrics(self, redundancy: &Redundancy) {
        let metrics = &self.store.metrics;
        if let Some(blobs) = &redundancy.blobs_by_copies {
            metrics.blobs_by_copies(blobs);
        }
        metrics.repair_queue(&redundancy.queue_by_missing);
        metrics.blobs_lost.set(as_gauge(redundancy.lost));
        metrics.misplaced_copies.set(as_gauge(redundancy.misplaced_copies));
        metrics.quarantined_files.set(as_gauge(redundancy.quarantined_files));
        if let Some(scrub) = redundancy.last_scrub {
            let age = self.store.clock.now().since(scrub.ended).as_secs();
            metrics.scrub(as_gauge(age), as_gauge(scrub.bytes), as_gauge(scrub.bad));
        }
    }

    /// Counts a repair that has written copies.
    pub(in crate::store) fn count_repair(self, repair: &RepairSummary) {
        if repair.copies > 0 {
            self.store.metrics.repaired_blobs.inc();
            self.store.metrics.repaired_bytes.inc_by(repair.bytes);
        }
    }
}

fn as_gauge(count: u64) -> i64 {
    i64::try_from(count).unwrap_or(i64::MAX)
}
