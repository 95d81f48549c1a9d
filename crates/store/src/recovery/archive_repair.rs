//! Verifies one archived version, and writes its damaged part files again, from the volumes or from a backup.

use super::backup::parts::BackedUpPart;
use super::backup::repository::Repository;
use super::copier::rewrite::BlobSource as _;
use crate::base::BlobId;
use crate::meta::RowKey;
use crate::meta::records;
use crate::recovery::Recovery as _;
use crate::recovery::RecoveryError;
use crate::recovery::refuse;
use crate::store::Error;
use crate::store::Store;
use crate::store::Throttle;
use crate::store::transfer::blob::SliceReader;

/// The verifier of some versions.
pub(super) struct ArchiveRepair<'a, P> {
    store: &'a Store,
    throttle: &'a P,
    /// The backup targets that answer. The first damage opens them.
    repositories: Option<Vec<Repository>>,
}

impl<'a, P: Throttle> ArchiveRepair<'a, P> {
    pub(super) const fn new(store: &'a Store, throttle: &'a P) -> Self {
        Self { store, throttle, repositories: None }
    }

    /// Returns why the version with this id in the archive stays unreadable. Fails if the archive is unreachable.
    pub(super) async fn mend(
        &mut self,
        id: BlobId,
        (row, version): (&RowKey, &records::Object),
        reads_all: bool,
    ) -> Result<Option<String>, Error> {
        let (store, archive, mut problem) = (self.store, self.store.archive_queue(), None);
        for blob in store.objects().blobs_of(version).await?.unwrap_or_default() {
            if archive.verify_part((id, blob), reads_all, self.throttle).await.is_ok() {
                continue;
            }
            archive.check().await?;
            let Err(error) = archive.verify_part((id, blob), reads_all, self.throttle).await else {
                continue;
            };
            // The lock delays a deletion in the archive, so a repair leaves no files of a deleted version.
            let _lock = store.guards.blob_locks.share(id).await?;
            if !is_in_row(store, id, row).await? {
                return Ok(None);
            }
            if !matches!(error, Error::Damaged { .. }) {
                problem = Some(error.to_string());
            } else if let Err(obstacle) = self.rewrite(id, blob).await {
                problem = Some(obstacle.to_string());
            } else {
                tracing::warn!(%error, "a part was written to the archive again");
                problem = problem.or(archive
                    .verify_part((id, blob), false, self.throttle)
                    .await
                    .err()
                    .map(|error| error.to_string()));
            }
        }
        Ok(problem)
    }

    async fn rewrite(&mut self, id: BlobId, blob: BlobId) -> Result<u64, RecoveryError> {
        let (store, archive, throttle) = (self.store, self.store.archive_queue(), self.throttle);
        if store.holds().is_held("archive").await? {
            return refuse("the job archive is held");
        }
        let mut sent = match SliceReader::open(store, blob).await {
            Ok(mut part) => archive.send(id, async |number| Ok(part.read(number).await?), throttle).await,
            Err(_) => refuse("no reachable backup has its content"),
        };
        for repository in self.repositories().await? {
            if sent.is_err()
                && let Ok(slices) = repository.part_folder(&mut None, blob).await
                && slices.is_complete(blob)
            {
                let part = BackedUpPart { repository, slices, blob };
                sent = archive.send(id, async |number| part.slice(number).await, throttle).await;
            }
        }
        sent
    }

    async fn repositories(&mut self) -> Result<&[Repository], Error> {
        if self.repositories.is_none() {
            let opened = self.repositories.insert(Vec::new());
            for plan in self.store.backups().plans().await? {
                opened.extend(self.store.backups().open(&plan).await.ok());
            }
        }
        Ok(self.repositories.as_deref().unwrap_or_default())
    }
}

/// Returns whether a row still has the version with this id in the archive.
pub(super) async fn is_in_row(store: &Store, id: BlobId, row: &RowKey) -> Result<bool, Error> {
    let now = store.metadata.get::<records::Object>(row).await?;
    Ok(now.and_then(|now| now.record.body.archived).is_some_and(|archived| archived.id == id))
}
