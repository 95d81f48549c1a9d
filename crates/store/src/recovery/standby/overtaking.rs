//! Sends two kinds of changes ahead while a batch keeps failing: those of permissions, because they can be revocations, and the
//! deletions that make room on a full standby. They stay in the queue, and are sent again in their turn.

use std::collections::HashSet;

use super::batch::unexpected;
use super::message::SiteReply;
use super::message::SiteRequest;
use super::send::BATCH;
use super::send::SiteSession;
use crate::base::BlobId;
use crate::meta::ColumnFamily;
use crate::meta::RowKey;
use crate::meta::keys;
use crate::meta::keys::catalogue::DependentCache;
use crate::meta::keys::catalogue::RowKind;
use crate::meta::keys::trash::TrashKey;
use crate::meta::records;
use crate::meta::records::Event;
use crate::recovery::RecoveryError;
use crate::recovery::copier::snapshot::Snapshot;
use crate::store::Error;
use crate::store::STANDBY_QUEUE;
use crate::store::Store;
use crate::store::Throttle;
use crate::store::role::rows_of;

/// Pages of the queue that are searched before the batch is tried again.
const PAGES_MAX: usize = 64;

impl SiteSession {
    /// Searches the next rows of the queue, and sends those that may overtake the others.
    pub(super) async fn send_overtaking<P: Throttle>(
        &mut self,
        store: &Store,
        keeps: bool,
        throttle: &P,
    ) -> Result<(), RecoveryError> {
        for _ in 0..PAGES_MAX {
            let page =
                store.job_state().queued::<Event>(STANDBY_QUEUE, self.overtaken.clone(), BATCH).await?;
            let Some((last, _)) = page.last() else { break };
            let changes =
                page.iter().map(|(_, change)| rows_of(&change.record)).collect::<Result<Vec<_>, _>>()?;
            let of_access = changes.iter().filter(|change| change.iter().any(decides_access)).flatten();
            let identities =
                of_access.filter(|row| matches!(row.family(), ColumnFamily::Identity | ColumnFamily::System));
            self.send_ahead(store, identities.cloned().collect(), keeps, throttle).await?;
            self.send_ahead(store, private_buckets(store, changes.concat()).await?, keeps, throttle).await?;
            for row in self.obsolete_versions(store, changes.concat()).await? {
                // The deletion of a version travels with the latest one of its key, which may not fit.
                if let Err(error) = self.send_ahead(store, HashSet::from([row]), keeps, throttle).await {
                    tracing::debug!(%error, "a deletion waits for its turn");
                    self.send(store, SiteRequest::Probe).await?;
                }
            }
            self.overtaken = Some(last.clone());
        }
        Ok(())
    }

    async fn send_ahead<P: Throttle>(
        &mut self,
        store: &Store,
        rows: HashSet<RowKey>,
        keeps: bool,
        throttle: &P,
    ) -> Result<(), RecoveryError> {
        if !rows.is_empty() {
            self.send_rows(store, rows, keeps, throttle).await?;
            // The standby keeps what it has got of the failing batch.
            self.has_content = true;
        }
        Ok(())
    }

    /// Returns the deleted versions among some rows whose part files only the standby still has. Content that was renamed or
    /// copied must stay there until its new row arrives.
    async fn obsolete_versions(
        &self,
        store: &Store,
        rows: Vec<RowKey>,
    ) -> Result<Vec<RowKey>, RecoveryError> {
        let mut versions = HashSet::new();
        for row in rows {
            // The standby can have the content of an entry of the trash as the object that it was.
            let entry = TrashKey::of_entry(&row);
            if let Some(bucket) = entry.as_ref().map(|entry| entry.bucket).or(keys::bucket_of_object(&row))
                && store.metadata.usage(bucket).await?.is_some()
            {
                versions
                    .extend(entry.map(|entry| keys::current(bucket, &entry.key)).into_iter().chain([row]));
            }
        }
        let existing = Snapshot::of(store).await?.rows(versions.iter().cloned().collect()).await?;
        let (deleted, mut obsolete) =
            (Vec::from_iter(versions.into_iter().filter(|row| !existing.contains_key(row))), Vec::new());
        for rows in deleted.chunks(BATCH) {
            let blobs = match self.send(store, SiteRequest::FirstBlobs(rows.to_vec())).await? {
                SiteReply::FirstBlobs(blobs) => blobs,
                other => return unexpected(&other),
            };
            for (row, blob) in blobs {
                obsolete.extend((!store.maintenance().is_referenced(blob).await?).then_some(row));
            }
        }
        Ok(obsolete)
    }
}

/// Returns those of the versions that have part files here, each with the first.
pub(super) async fn first_blobs(store: &Store, rows: Vec<RowKey>) -> Result<Vec<(RowKey, BlobId)>, Error> {
    let mut found = Vec::new();
    for row in rows {
        let Some(version) = store.metadata.get::<records::Object>(&row).await? else { continue };
        found.extend(
            store.objects().referenced_blobs(&version.record).await?.first().map(|blob| (row, *blob)),
        );
    }
    Ok(found)
}

/// Returns the buckets among some rows that have neither a policy nor an ACL. A new grant must not overtake the deletions before it.
async fn private_buckets(store: &Store, mut rows: Vec<RowKey>) -> Result<HashSet<RowKey>, Error> {
    rows.retain(|row| row.family() == ColumnFamily::Bucket);
    let mut private = HashSet::new();
    for row in rows {
        let Some(bucket) = store.metadata.get::<records::Bucket>(&row).await? else { continue };
        let has_policy = bucket.record.configuration::<records::BucketPolicy>()?.is_some();
        if !has_policy && bucket.record.configuration::<records::BucketAcl>()?.is_none() {
            private.insert(row);
        }
    }
    Ok(private)
}

fn decides_access(row: &RowKey) -> bool {
    row.family() == ColumnFamily::Identity
        || RowKind::of(row).is_some_and(|kind| kind.invalidates == DependentCache::Callers)
}
