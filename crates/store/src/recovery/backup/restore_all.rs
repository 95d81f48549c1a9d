//! Restores a whole backup into new volumes or engines. If the process stops after a step, the same call continues:
//!
//! 1. A row marks the metadata as incomplete. No server starts on it.
//! 2. The rows are written, each reference after its part. Parts that have a reference and their files are not read again.
//! 3. The mark is deleted, and the metadata is synced.

use std::cell::RefCell;

use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use futures_util::stream;

use super::archived::archived_blob;
use super::parts::PARALLEL;
use super::parts::PartFolder;
use super::parts::by_folder;
use super::parts::referenced_by;
use crate::base::BlobId;
use crate::base::Timestamp;
use crate::meta::Row;
use crate::meta::keys::CopyKind;
use crate::meta::keys::DataRow;
use crate::meta::keys::recovery;
use crate::meta::records::Cursor;
use crate::meta::records::HoldCause;
use crate::meta::transfer::Difference;
use crate::recovery::RecoveryError;
use crate::recovery::backup::Backups;
use crate::recovery::backup::catalog::BackupManifest;
use crate::recovery::backup::repository::Repository;
use crate::recovery::copier::arrival::CopyArrival;
use crate::recovery::copier::rows::RowWriter;
use crate::recovery::refuse;
use crate::s3::event::DetailedEvent;
use crate::store::Error;
use crate::store::STANDBY_QUEUE;
use crate::store::blobs::uncommitted_blobs::BlobGuard;
use crate::store::transfer::blob::BlobWriter;
use crate::sys::failpoint::failpoint;

/// Rows in one commit.
const BATCH: usize = 250;

impl Backups<'_> {
    /// Writes all rows and parts of a backup into this store, which must be new. No client may use it. Its jobs are
    /// held. With `skipped`, damaged parts are added to it, and their objects cannot be read. Archived content is not
    /// written. If the backup was made with it, the result is the number of its omitted parts.
    pub async fn restore_all(
        self,
        repository: &Repository,
        manifest: &BackupManifest,
        skipped: Option<&RefCell<Vec<BlobId>>>,
    ) -> Result<Option<usize>, RecoveryError> {
        let restored = repository.recording_damage(self.write_all(repository, manifest, skipped)).await;
        if let Some(mut skipped) = skipped.map(RefCell::borrow_mut) {
            // The references of a blob can be in two batches.
            skipped.sort_unstable();
            skipped.dedup();
        }
        if skipped.is_some_and(|skipped| {
            skipped.borrow().iter().any(|blob| !manifest.origin.omitted.contains(blob))
        }) {
            repository.mark_damaged().await;
        }
        restored
    }

    async fn write_all(
        self,
        repository: &Repository,
        manifest: &BackupManifest,
        skipped: Option<&RefCell<Vec<BlobId>>>,
    ) -> Result<Option<usize>, RecoveryError> {
        let is_resumed = self.mark_unfinished(&manifest.summary.id).await?;
        let segments = repository.segments(&manifest.pages).await?;
        RowWriter { store: self.store }.forget_events().await?;
        let (mut listed, mut omitted) = (None, None);
        for segment in &segments {
            let mut rows = repository.rows(segment).await?;
            for (blob, _) in rows.iter().filter_map(archived_blob) {
                *omitted.get_or_insert(0) += usize::from(manifest.origin.omitted.contains(&blob));
            }
            rows.retain(|row| archived_blob(row).is_none());
            for rows in rows.chunks(BATCH) {
                let blobs = self.unwritten(referenced_by(rows), is_resumed).await?;
                let guards = self.write_parts(repository, &mut listed, &blobs, skipped).await?;
                self.write_rows(rows, guards).await?;
                failpoint!("store::backup::after_rows");
            }
        }
        let newest = repository.newest_sound_manifest().await?.summary.time;
        self.put_span(repository, Timestamp::default(), newest).await?;
        self.store.holds().place(HoldCause::Restored(manifest.summary.id.clone())).await?;
        let mut transaction =
            CopyArrival::complete(CopyKind::Backup, manifest.sequencer).rebuild(self.store).await?;
        transaction.delete(recovery::unfinished_restore());
        self.store.try_commit(transaction).await?;
        self.store.metadata.local().map_or(Ok(()), |local| local.store().sync())?;
        Ok(omitted)
    }

    /// Returns the backup whose restore into this store has not ended.
    pub async fn unfinished_restore(self) -> Result<Option<String>, Error> {
        let mark = self.store.metadata.get::<Cursor>(&recovery::unfinished_restore()).await?;
        Ok(mark.map(|mark| String::from_utf8_lossy(&mark.record.position).into_owned()))
    }

    /// Returns whether an earlier attempt has begun this restore.
    async fn mark_unfinished(self, id: &str) -> Result<bool, RecoveryError> {
        match self.unfinished_restore().await? {
            Some(begun) if begun == id => Ok(true),
            Some(begun) => refuse(format!(
                "the storage has a part of the backup {begun}; name that one with --id to continue. To restore another one, empty \
                 the directories first, or the database and the part store"
            )),
            None if (RowWriter { store: self.store }).has_been_used().await? => refuse(
                "a server has used this storage; restore into new directories, or into an empty database and part store. If nothing \
                 was stored there, you can empty these instead",
            ),
            None => {
                self.store.put_row(recovery::unfinished_restore(), &Cursor { position: id.into() }).await?;
                Ok(false)
            }
        }
    }

    /// Returns those of the blobs that the store lacks. An earlier attempt may have skipped a part, and written its references.
    async fn unwritten(self, blobs: Vec<BlobId>, is_resumed: bool) -> Result<Vec<BlobId>, Error> {
        let lacks_files = async |blob| match self.store.parts.open(blob).await {
            Err(Error::Damaged { .. }) => Ok(true),
            opened => opened.map(|part| part.is_none()),
        };
        let unwritten = async |blob: BlobId| {
            let is_referenced = self.store.maintenance().is_referenced(blob).await?;
            Ok((!is_referenced || is_resumed && lacks_files(blob).await?).then_some(blob))
        };
        let found: Result<Vec<_>, Error> =
            stream::iter(blobs).map(unwritten).buffered(PARALLEL).try_collect().await;
        Ok(found?.into_iter().flatten().collect())
    }

    /// Writes blobs that the store lacks.
    async fn write_parts(
        self,
        repository: &Repository,
        listed: &mut Option<(u8, PartFolder)>,
        blobs: &[BlobId],
        skipped: Option<&RefCell<Vec<BlobId>>>,
    ) -> Result<Vec<BlobGuard>, RecoveryError> {
        let mut guards = Vec::new();
        for blobs in by_folder(blobs) {
            let slices = &*repository.part_folder(listed, blobs[0]).await?;
            let write = async |blob: &BlobId| {
                let count = slices.count(*blob)?;
                let first = repository.slice(*blob, 0, count).await?;
                let mut writer = BlobWriter::create(self.store, *blob, first.part_tail()?).await?;
                writer.write(self.store, &first.payload.0).await?;
                for number in 1..count {
                    writer
                        .write(self.store, &repository.slice(*blob, number, count).await?.payload.0)
                        .await?;
                }
                Ok::<_, RecoveryError>(Some(writer.finish(self.store).await?))
            };
            let write_or_skip = async |blob: &BlobId| match (write(blob).await, skipped) {
                (Err(RecoveryError::Damaged { .. }), Some(skipped)) => {
                    skipped.borrow_mut().push(*blob);
                    Ok(None)
                }
                (written, _) => written,
            };
            let written: Vec<_> =
                stream::iter(blobs).map(write_or_skip).buffer_unordered(PARALLEL).try_collect().await?;
            guards.extend(written.into_iter().flatten());
        }
        Ok(guards)
    }

    /// Commits rows together with the blobs that they reference.
    async fn write_rows(self, rows: &[Row], guards: Vec<BlobGuard>) -> Result<(), Error> {
        let (events, others): (Vec<_>, Vec<_>) =
            rows.iter().partition(|row| DataRow::of(&row.key) == Some(DataRow::Event));
        let events = events.into_iter().map(|row| row.decode::<DetailedEvent>().map(|row| row.record));
        let mut events = events.collect::<Result<Vec<_>, _>>()?;
        // The restored deployment has no standby.
        events.retain(|event| event.event.receiver != STANDBY_QUEUE);
        let writer = RowWriter { store: self.store };
        writer.write(others.into_iter().cloned().map(Difference::Write).collect(), guards).await?;
        writer.append_events(&events).await
    }
}
