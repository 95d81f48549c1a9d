//! Deletes the orphans on a volume: part files that no row references, and that no running upload owns.

use crate::base::BlobId;
use crate::base::Timestamp;
use crate::base::VolumeId;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::store::ReadEpoch;
use crate::sys::failpoint::failpoint;
use crate::volume::PartName;

/// The outcome of the sweep of some part files.
#[derive(Default)]
pub struct SweptPage {
    /// The last blob that was checked. `None` if the rest of the volume is empty, or cannot be listed.
    pub last: Option<BlobId>,
    /// Number of deleted blobs.
    pub deleted: usize,
    /// The first reason why files were not checked or not deleted.
    pub failure: Option<Error>,
}

/// One directory of a volume that is being swept.
struct SweptDirectory {
    volume: VolumeId,
    /// Orphans that were written from this time on stay.
    before: Timestamp,
    /// The names of shards are only known from their directory. It is read once, and only if it has an orphan.
    names: Option<Vec<PartName>>,
}

impl BlobMaintenance<'_> {
    /// Checks up to `limit` part files of a volume after `after`, and deletes the orphans among them: files that were
    /// written before `before`, that no row references and that no running upload owns. Returns the last blob that was
    /// checked, and the number of deleted blobs.
    pub async fn sweep_volume(
        self,
        volume: VolumeId,
        after: Option<BlobId>,
        limit: usize,
        before: Timestamp,
    ) -> Result<(Option<BlobId>, usize), Error> {
        let SweptPage { last, deleted, failure } = self.sweep_page(volume, after, limit, before).await?;
        failure.map_or(Ok((last, deleted)), Err)
    }

    /// The same, but a file that fails stops no other. Fails only if the metadata lacks a majority.
    #[doc(hidden)]
    pub async fn sweep_page(
        self,
        volume: VolumeId,
        after: Option<BlobId>,
        limit: usize,
        before: Timestamp,
    ) -> Result<SweptPage, Error> {
        let listed = match self.store.local_volumes.list(volume, after, limit).await {
            Ok(listed) => listed,
            Err(error) => return Ok(SweptPage { failure: Some(error), ..SweptPage::default() }),
        };
        let mut page = SweptPage { last: listed.last().copied(), ..SweptPage::default() };
        for of_directory in listed.chunk_by(|a, b| a.as_bytes()[0] == b.as_bytes()[0]) {
            let mut directory = SweptDirectory { volume, before, names: None };
            for blob in of_directory {
                match self.sweep_blob(*blob, &mut directory).await {
                    Ok(is_deleted) => page.deleted += usize::from(is_deleted),
                    Err(error) => {
                        self.store.health().check_majority()?;
                        page.failure.get_or_insert(error);
                    }
                }
            }
        }
        Ok(page)
    }

    /// Returns whether all volumes can be read. Otherwise the status reports one, and orphans may have to wait for it.
    #[doc(hidden)]
    pub fn has_all_volumes(self) -> bool {
        self.store.local_volumes.members().slots().iter().all(|slot| slot.answers())
    }

    /// Deletes the files of a blob if it is an orphan that is old enough. Returns whether it did.
    async fn sweep_blob(self, blob: BlobId, directory: &mut SweptDirectory) -> Result<bool, Error> {
        let (volumes, volume, epoch) = (&self.store.local_volumes, directory.volume, self.store.read_epoch());
        if self.is_in_use(blob).await? || self.awaits_reclaim(blob).await? {
            return Ok(false);
        }
        let names = match &mut directory.names {
            Some(names) => names,
            names => names.insert(volumes.list_directory(volume, blob.as_bytes()[0]).await?),
        };
        let names = &names[names.partition_point(|name| name.blob < blob)..];
        let files = &names[..names.partition_point(|name| name.blob == blob)];
        let Some(file) = files.first() else { return Ok(false) };
        if Box::pin(self.adopt_orphan(volume, *file)).await? {
            return Ok(false);
        }
        let is_old = volumes.written(volume, *file).await?.is_some_and(|written| written < directory.before);
        Ok(is_old && self.delete_orphan(blob, files, epoch).await?)
    }

    /// Deletes the files of a blob that reads in `epoch` have shown to be an orphan. Returns `false` if they stay.
    async fn delete_orphan(self, blob: BlobId, files: &[PartName], epoch: ReadEpoch) -> Result<bool, Error> {
        // A job may have given the blob new files since.
        let Some(_lock) = self.store.guards.blob_locks.try_lock(blob) else { return Ok(false) };
        if self.is_in_use(blob).await? {
            return Ok(false);
        }
        // The commit that has made the files needless must not be undone later.
        self.store.confirm_unchanged(epoch, None).await?;
        failpoint!("store::sweep::before_unlink");
        match self.store.local_volumes.remove_orphan(blob, files).await {
            Err(_) if !self.has_all_volumes() => Ok(false),
            removed => removed.map(|()| true),
        }
    }
}
