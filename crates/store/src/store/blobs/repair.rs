//! The repair queue, and the repair of one blob from it. The volumes repair its files.
//!
//! The repair row is deleted last, and only if it was not written again in the meantime. So an interrupted repair is
//! repeated.
//!
//! The reclaimer does not delete a blob while it is being repaired ([`crate::store::blobs::blob_locks`]). If the last
//! reference is removed during a repair, the blob is deleted afterwards, with its new files.

use crate::base::BlobId;
use crate::local::RepairOutcome;
use crate::local::RepairRequest;
use crate::local::RepairSummary;
use crate::local::temporary_id;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::keys;
use crate::meta::records::BlobLocation;
use crate::meta::records::RepairTask;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::store::Throttle;
use crate::sys::failpoint::failpoint;

impl<'a> BlobMaintenance<'a> {
    /// Returns up to `limit` rows of the repair queue after `after`, in the order of the blob ids.
    pub async fn repairs(
        self,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<RepairTask>)>, Error> {
        self.store.metadata.scan::<RepairTask>(keys::repairs(), after, limit).await
    }

    /// Creates a good copy of a blob on every home volume, as far as this is possible now, and updates its repair row.
    ///
    /// # Errors
    /// Metadata cannot be read or written. If a volume fails, this is no error, but part of the outcome.
    pub async fn repair_blob<P: Throttle>(self, blob: BlobId, throttle: &P) -> Result<RepairSummary, Error> {
        self.move_blob(blob, None, throttle).await
    }

    /// The same. With a `target`, its volumes become the home volumes.
    #[doc(hidden)]
    pub async fn move_blob<P: Throttle>(
        self,
        blob: BlobId,
        target: Option<&BlobLocation>,
        throttle: &P,
    ) -> Result<RepairSummary, Error> {
        let Some(_lock) = self.store.guards.blob_locks.try_lock(blob) else {
            return Ok(RepairSummary::unchanged(RepairOutcome::Locked));
        };
        let row = self.store.metadata.get::<RepairTask>(&keys::repair(blob)).await?;
        if !self.needs_files(blob).await? {
            self.update_repair_row(blob, row.as_ref(), None).await?;
            return Ok(RepairSummary::unchanged(RepairOutcome::Unreferenced));
        }
        let is_suspect = self.store.inspection.suspect_blobs.remove(blob);
        // The list of suspect blobs is lost when the server stops, so an older row may be about hidden damage.
        let is_old = row.as_ref().is_some_and(|row| row.revision <= self.store.commits.opened_at);
        let queued = row.as_ref().map_or(0, |row| usize::from(row.record.missing));
        let request = RepairRequest { blob, is_suspect: is_suspect || is_old, queued, target };
        // The sweep must not delete a file with the temporary id as an orphan.
        let _claim = self.store.guards.uncommitted_blobs.claim(temporary_id(blob));
        let repaired = self.store.local_volumes.repair(request, throttle).await?;
        let (summary, outcome, replicas) =
            (repaired.summary, repaired.summary.outcome, self.store.replicas());
        if outcome == RepairOutcome::Lost && queued < replicas {
            tracing::error!(%blob, "the volumes that answer have too few good copies or shards of it");
        }
        if outcome == RepairOutcome::Lost {
            self.mark_pack_damaged(blob).await?;
        }
        if repaired.needs_recode {
            self.enqueue_recode(blob).await?;
        }
        // If a read has found damage during the repair, the row stays, so that the next repair reads every copy.
        let is_suspect_again = self.store.inspection.suspect_blobs.contains(blob);
        if is_suspect && outcome != RepairOutcome::Healthy {
            self.store.inspection.suspect_blobs.insert(blob);
        }
        failpoint!("store::repair::before_row");
        let missing = match outcome {
            RepairOutcome::Degraded(missing) => Some(missing),
            RepairOutcome::Lost => Some(replicas),
            _ => None,
        };
        // A volume that does not respond may have its copy. This alone is no reason to add the blob to the queue.
        let needs_update = row.is_some() || missing.is_none() || repaired.has_confirmed_damage;
        if needs_update && !is_suspect_again {
            self.update_repair_row(blob, row.as_ref(), missing).await?;
        }
        self.count_repair(&summary);
        Ok(summary)
    }

    /// Writes the number of missing copies to the repair row, or deletes the row if `missing` is `None`. A row that was
    /// written again in the meantime stays unchanged.
    async fn update_repair_row(
        self,
        blob: BlobId,
        row: Option<&Stored<RepairTask>>,
        missing: Option<usize>,
    ) -> Result<(), Error> {
        let key = keys::repair(blob);
        let missing = missing.map(|missing| u8::try_from(missing).unwrap_or(u8::MAX));
        if row.map(|row| row.record.missing) == missing {
            return Ok(());
        }
        let revision = row.map(|row| row.revision);
        let Some(missing) = missing else { return self.store.delete_row(key, revision).await.map(drop) };
        let at = row.map_or_else(|| self.store.clock.now(), |row| row.record.at);
        self.store.replace_row(key, revision, &RepairTask { blob, missing, at }).await.map(drop)
    }
}
