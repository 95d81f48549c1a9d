//! Repair of a single blob. Afterwards, every volume on which the blob belongs has a good copy, and no other volume has
//! one.
//!
//! The steps, and the state if the server stops after a step:
//!
//! 1. The copy on every volume is inspected. Nothing has changed.
//! 2. A new copy is written and synced with its directory. If a bad copy is in the way, the new copy has a temporary name.
//!    The bad copy is still there. A copy with a temporary name is an orphan, which the sweep deletes.
//! 3. The bad copy moves to quarantine, and the new copy takes its name. Between the two, this volume has no copy with the
//!    right name, but another volume has one that was read completely. The repair row still exists, so the blob is repaired
//!    again. If no other copy was read completely, the new copy replaces the bad one in one step, without quarantine.
//! 4. When every home volume has a good copy, the other copies are deleted. The next census finds those that are left.
//! 5. The repair row is deleted, unless it was written again in the meantime. The blob is inspected once more.
//!
//! A new copy consists of blocks that were verified when they were read, from whichever copy has them. So two damaged
//! copies are enough for a good one, unless the same block is damaged in both. The new copy has the same id, owner, digest
//! and time, so all copies are identical files.
//!
//! The reclaimer does not delete a blob while it is being repaired ([`crate::store::blobs::blob_locks`]). If the last
//! reference is removed during a repair, the blob is deleted afterwards, with its new copies.

mod copy;
mod inspect;

use crate::base::BlobId;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::keys;
use crate::meta::records::RepairTask;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::store::Throttle;
use crate::sys::failpoint::failpoint;

use inspect::BlobRepair;

/// Result of a repair.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RepairOutcome {
    /// Every home volume has a good copy.
    Healthy,
    /// There are enough good copies, but one of them cannot be moved to its home volume now.
    Misplaced,
    /// This number of copies is still missing and cannot be created now.
    Degraded(usize),
    /// No volume that responds has a good copy, and the good blocks of the damaged copies are not enough for one.
    Lost,
    /// No row references the blob any more, so it needs no repair.
    Unreferenced,
    /// Another job has locked the blob.
    Locked,
}

/// Result and work of a repair.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RepairSummary {
    /// Result of the repair.
    pub outcome: RepairOutcome,
    /// Number of copies created.
    pub copies: usize,
    /// Number of bytes written for these copies.
    pub bytes: u64,
    /// Number of bad copies moved to quarantine.
    pub quarantined: usize,
    /// Number of copies deleted from volumes where they do not belong.
    pub removed: usize,
}

impl RepairSummary {
    /// Creates the summary of a repair that has changed nothing.
    const fn unchanged(outcome: RepairOutcome) -> Self {
        Self { outcome, copies: 0, bytes: 0, quarantined: 0, removed: 0 }
    }
}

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
        let Some(_lock) = self.store.blob_locks.try_lock(blob) else {
            return Ok(RepairSummary::unchanged(RepairOutcome::Locked));
        };
        let row = self.store.metadata.get::<RepairTask>(&keys::repair(blob)).await?;
        if !self.is_referenced(blob).await? {
            self.update_repair_row(blob, row.as_ref(), None).await?;
            return Ok(RepairSummary::unchanged(RepairOutcome::Unreferenced));
        }
        let is_suspect = self.store.suspect_blobs.remove(blob);
        let mut repair = BlobRepair::inspect(self.store, blob, throttle).await;
        // A copy can be damaged behind a valid footer. This is possible if a read has found damage, if the row counts more
        // copies than are visibly missing, or if the row is older than the server's start, because the list of suspect
        // blobs is lost then. Besides, surplus copies are deleted only after the other copies were read.
        let may_have_hidden_damage = |row: &Stored<RepairTask>| {
            row.revision <= self.store.opened_at || usize::from(row.record.missing) > repair.visibly_missing()
        };
        if is_suspect || row.as_ref().is_some_and(may_have_hidden_damage) || repair.has_surplus() {
            repair.read_all().await;
        }
        repair.create_missing_copies().await;
        let outcome = repair.outcome();
        if outcome == RepairOutcome::Healthy {
            repair.remove_surplus().await;
        }
        if outcome == RepairOutcome::Lost
            && row.as_ref().is_none_or(|row| usize::from(row.record.missing) < repair.replicas())
        {
            tracing::error!(%blob, "no volume that answers has a good copy of it");
        }
        // If a read has found damage during the repair, the row stays, so that the next repair reads every copy.
        let is_suspect_again = self.store.suspect_blobs.contains(blob);
        if is_suspect && outcome != RepairOutcome::Healthy {
            self.store.suspect_blobs.insert(blob);
        }
        let summary = repair.summary(outcome);
        failpoint!("store::repair::before_row");
        let missing = match outcome {
            RepairOutcome::Degraded(missing) => Some(missing),
            RepairOutcome::Lost => Some(repair.replicas()),
            _ => None,
        };
        // A volume that does not respond may have its copy. This alone is no reason to add the blob to the queue.
        let needs_update = row.is_some() || missing.is_none() || repair.has_confirmed_damage();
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
