//! Deletes of blobs and uploads that are no longer referenced, for the reclaim and sweep jobs.

use futures_util::StreamExt as _;
use futures_util::future::join_all;
use futures_util::stream;

use super::blob_locks::BlobLock;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::meta::Expect;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records::Empty;
use crate::meta::records::EndedUpload;
use crate::meta::records::PackedBlob;
use crate::meta::records::ReclaimTask;
use crate::meta::records::Upload;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::store::Shard;
use crate::store::UploadTable;
use crate::sys::failpoint::failpoint;

/// A reclaim row whose blob is deleted or still referenced, so that only the row is left to delete.
struct ProcessedRow {
    transaction: Transaction,
    /// The blob, if its files were deleted.
    deleted: Option<BlobId>,
    _lock: BlobLock,
}

/// The treatment of files that a volume cannot delete now.
#[derive(Clone, Copy, PartialEq, Eq)]
enum UndeletedFiles {
    /// The reclaim row stays until they are deleted.
    Awaited,
    /// They stay, because the blob is about to be written again with the same content. If that fails, the sweep deletes them.
    Tolerated,
}

impl<'a> BlobMaintenance<'a> {
    /// Returns blobs that lost a reference, in the order of their ids.
    pub async fn reclaim_queue(
        self,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<ReclaimTask>)>, Error> {
        self.store.metadata.scan::<ReclaimTask>(keys::reclaims(), after, limit).await
    }

    /// Returns the blobs of a shard that lost a reference, in the order of their ids.
    pub async fn reclaim_shard(
        self,
        shard: Shard,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<ReclaimTask>)>, Error> {
        // The key of a blob is longer, so it is greater.
        let before_first = || keys::of_blobs(&keys::reclaims(), &[shard.first()]);
        let mut rows = self.reclaim_queue(after.or_else(|| Some(before_first())), limit).await?;
        rows.retain(|(_, row)| shard.contains(row.record.blob.as_bytes()[0]));
        Ok(rows)
    }

    /// Processes one reclaim row: deletes the blob unless another row still references it, then deletes the row.
    /// Returns `false` if this must wait, because the commit of the row is not acknowledged yet, a running read may still
    /// need the blob, or the blob is being repaired.
    ///
    /// A row can only get a reference from a row that already has one. So a blob without references in committed state
    /// never gets one again.
    pub async fn reclaim(self, key: &RowKey, row: &Stored<ReclaimTask>) -> Result<bool, Error> {
        if let Some(shared_mode) = &self.store.shared_mode {
            return self.reclaim_shared(shared_mode, key, row).await;
        }
        let processed = self.delete_unreferenced(key, row, UndeletedFiles::Awaited).await?;
        self.delete_quarantined(processed.iter()).await?;
        self.commit_reclaim(processed).await
    }

    /// Processes rows like [`Self::reclaim`], and returns the results in the same order. Local files are deleted one after the
    /// other, but the rows together: a sync for each would keep a slow disk busy.
    pub async fn reclaim_many(self, rows: &[(RowKey, Stored<ReclaimTask>)]) -> Vec<Result<bool, Error>> {
        if self.store.is_shared() {
            let results = stream::iter(rows).map(|(key, row)| self.reclaim(key, row));
            return results.buffered(self.reclaims_at_once()).collect().await;
        }
        let mut processed = Vec::with_capacity(rows.len());
        for (key, row) in rows {
            processed.push(self.delete_unreferenced(key, row, UndeletedFiles::Awaited).await);
        }
        let has_failed = self.delete_quarantined(processed.iter().flatten().flatten()).await.is_err();
        let finish = async |processed: Result<Option<ProcessedRow>, Error>| {
            let processed = processed?;
            // Only the rows stay whose own copies cannot be deleted.
            if has_failed {
                self.delete_quarantined(processed.iter()).await?;
            }
            self.commit_reclaim(processed).await
        };
        join_all(processed.into_iter().map(finish)).await
    }

    /// Deletes the bad copies of deleted blobs, on all volumes that respond.
    async fn delete_quarantined(self, processed: impl Iterator<Item = &ProcessedRow>) -> Result<(), Error> {
        let (blobs, members) =
            (Vec::from_iter(processed.filter_map(|row| row.deleted)), self.store.local_volumes.members());
        let slots = members.slots().iter().filter(|slot| !blobs.is_empty() && slot.answers());
        let removals = join_all(slots.map(|slot| slot.remove_quarantined(blobs.clone()))).await;
        removals.into_iter().collect::<Result<(), _>>().map_err(|failure| {
            Error::unavailable(format!("deleted content cannot be removed from quarantine: {failure}"))
        })
    }

    /// Returns whether the old files of a deleted blob must stay for now: for a running read, or in shared mode for the reclaim delay.
    pub(crate) async fn keeps_old_files(self, blob: BlobId) -> Result<bool, Error> {
        let row = self.store.metadata.get::<ReclaimTask>(&keys::reclaim(blob)).await?;
        Ok(row.is_some_and(|row| {
            self.store.is_shared() || self.store.guards.active_reads.may_need(blob, row.revision)
        }))
    }

    /// Processes the reclaim row of a blob that is about to be written again, so that neither the job nor an unreachable volume
    /// delays that. The row stays if the old files must.
    pub(crate) async fn reclaim_for_rewrite(self, blob: BlobId) -> Result<(), Error> {
        let key = keys::reclaim(blob);
        let row = self.store.metadata.get::<ReclaimTask>(&key).await?;
        let Some(row) = row.filter(|_| !self.store.is_shared()) else { return Ok(()) };
        self.commit_reclaim(self.delete_unreferenced(&key, &row, UndeletedFiles::Tolerated).await?)
            .await
            .map(drop)
    }

    /// Deletes the files of a blob unless rows need them, and takes a blob without a reference out of its pack. Returns `None`
    /// if this must wait.
    async fn delete_unreferenced(
        self,
        key: &RowKey,
        row: &Stored<ReclaimTask>,
        undeleted: UndeletedFiles,
    ) -> Result<Option<ProcessedRow>, Error> {
        let blob = row.record.blob;
        // Reads can return commits that are not acknowledged yet. If such a commit is lost, the row that references the
        // blob exists again.
        let is_settled = row.revision <= self.store.settled_commit();
        if !is_settled || self.store.guards.active_reads.may_need(blob, row.revision) {
            return Ok(None);
        }
        // A repair could write a copy after the others are deleted, and that copy would remain.
        let Some(_lock) = self.store.guards.blob_locks.try_lock(blob) else { return Ok(None) };
        let (volumes, mut transaction) = (&self.store.local_volumes, Transaction::new());
        let epoch = self.store.read_epoch();
        let (is_referenced, packed) = (self.is_referenced(blob).await?, volumes.packed(blob).await?);
        let deletes_files = match &packed {
            Some(place) => place.record.has_files,
            None => !is_referenced && volumes.pack(blob).await?.is_none(),
        };
        // A failed commit that has given the blob new files is invisible until an election, which can still keep it. Other files
        // are deleted also without a majority, because that can make room for the metadata.
        if self.store.metadata.has_stopped()
            && (is_referenced || self.store.guards.uncommitted_blobs.contains(blob))
        {
            return Ok(None);
        }
        if deletes_files || packed.is_some() && !is_referenced {
            // Each commit that makes content needless writes this row. If it is unchanged, that commit is acknowledged, unless an
            // election has undone it between the two reads.
            let now = self.store.metadata.get::<ReclaimTask>(key).await?;
            if now.is_none_or(|now| now.revision != row.revision) || self.store.read_epoch() != epoch {
                return Ok(None);
            }
        }
        if deletes_files {
            failpoint!("store::reclaim::before_unlink");
            match (self.store.parts.remove(blob).await, undeleted) {
                (Err(error), UndeletedFiles::Tolerated) => {
                    tracing::debug!(%blob, %error, "cannot remove an old copy")
                }
                (removed, _) => removed?,
            }
            failpoint!("store::reclaim::after_unlink");
            // A deleted blob needs no repair.
            transaction.delete(keys::repair(blob));
            volumes.put_location(&mut transaction, blob, None);
            volumes.put_queued(&mut transaction, blob, None);
        }
        match packed {
            Some(place) if !is_referenced => volumes.remove_member(&mut transaction, blob, &place),
            Some(place) if deletes_files => {
                transaction.expect_unchanged(keys::packs::packed(blob), Some(place.revision));
                volumes.put_member(&mut transaction, blob, &PackedBlob { has_files: false, ..place.record });
            }
            _ => {}
        }
        if is_referenced && self.store.has_classes() {
            // The remaining objects may ask for slower volumes.
            transaction.put_empty(keys::recode(blob));
        }
        transaction.expect(Expect::Revision(key.clone(), row.revision));
        transaction.delete(key.clone());
        Ok(Some(ProcessedRow { transaction, deleted: deletes_files.then_some(blob), _lock }))
    }

    async fn commit_reclaim(self, processed: Option<ProcessedRow>) -> Result<bool, Error> {
        let Some(ProcessedRow { transaction, deleted, _lock }) = processed else { return Ok(false) };
        if self.store.try_commit(transaction).await?
            && let Some(blob) = deleted
        {
            self.store.inspection.blob_counters.count_deleted(blob);
        }
        Ok(true)
    }

    /// Returns whether rows need the files of the blob, or a running upload owns it.
    pub(in crate::store) async fn is_in_use(self, blob: BlobId) -> Result<bool, Error> {
        // The uploads must be checked first: an upload owns its blob until the rows that reference it are committed.
        Ok(self.store.guards.uncommitted_blobs.contains(blob) || self.needs_files(blob).await?)
    }

    /// Returns whether a row references the blob.
    pub(crate) async fn is_referenced(self, blob: BlobId) -> Result<bool, Error> {
        Ok(!self.store.metadata.scan::<Empty>(keys::blobrefs(blob), None, 1).await?.is_empty())
    }

    /// Checks that the part store accepts deletions, with a part that does not exist. A refused deletion is repeated only after
    /// the reclaim delay. Volumes need no such check.
    #[doc(hidden)]
    pub async fn check_deletions(self) -> Result<(), Error> {
        if self.store.is_shared() { self.store.parts.remove(self.store.new_blob_id()).await } else { Ok(()) }
    }

    /// Returns whether the reclaim job has yet to take a blob out of its pack that this commit or an earlier one has deleted.
    #[doc(hidden)]
    pub async fn has_deleted_members_until(self, commit: u64) -> Result<bool, Error> {
        let mut after = None;
        loop {
            let mut rows = self.reclaim_queue(after, 1024).await?;
            for blob in rows.iter().filter(|(_, row)| row.revision <= commit).map(|(_, row)| row.record.blob)
            {
                if self.store.local_volumes.packed(blob).await?.is_some() && !self.is_referenced(blob).await?
                {
                    return Ok(true);
                }
            }
            let Some((last, _)) = rows.pop() else { return Ok(false) };
            after = Some(last);
        }
    }

    /// Returns whether the reclaim job will process the blob.
    pub(super) async fn awaits_reclaim(self, blob: BlobId) -> Result<bool, Error> {
        Ok(self.store.metadata.get::<ReclaimTask>(&keys::reclaim(blob)).await?.is_some())
    }
}

impl<'a> UploadTable<'a> {
    /// Checks up to `limit` open uploads after `after`, and deletes those whose bucket was deleted. Returns the last upload
    /// that was checked.
    pub async fn sweep(self, after: Option<RowKey>, limit: usize) -> Result<Option<RowKey>, Error> {
        let rows = self.store.metadata.scan::<Upload>(keys::all_open_uploads(), after, limit).await?;
        // The previous bucket, and whether it exists. Uploads of one bucket follow each other.
        let mut previous: Option<(BucketId, bool)> = None;
        for (key, upload) in &rows {
            let Some(bucket) = keys::bucket_of_upload(key) else { continue };
            let exists = match previous {
                Some((previous, exists)) if previous == bucket => exists,
                _ => self.store.metadata.usage(bucket).await?.is_some(),
            };
            previous = Some((bucket, exists));
            if !exists {
                self.forget(key, upload.record.id, upload.revision).await?;
            }
        }
        Ok(rows.into_iter().last().map(|(key, _)| key))
    }

    /// Returns the rows of completed and aborted uploads, of all buckets.
    pub async fn ended(
        self,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<EndedUpload>)>, Error> {
        self.store.metadata.scan(keys::ended_uploads(), after, limit).await
    }
}
