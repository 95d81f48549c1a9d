//! Makes a backup. If the process stops after a step, the next attempt continues:
//!
//! 1. The parts that rows reference now are copied. The next attempt finds them in the listing.
//! 2. A snapshot is taken. Its rows and their new parts are written, with checkpoints. The next attempt has a later snapshot, and
//!    writes only the rows that the checkpoint lacks.
//! 3. The manifest is written. From here on, the backup exists.
//! 4. The checkpoint is deleted. If it stays, the next backup starts from it, and writes some rows again.

use std::collections::HashMap;
use std::time::Duration;

use super::archived::SavedRows;
use super::archived::archived_blob;
use super::archived::references_after;
use super::catalog::BackupOrigin;
use super::catalog::CHECKPOINT;
use super::catalog::MANIFESTS;
use super::catalog::RowSegment;
use super::catalog::families;
use super::catalog::next_id;
use super::parts::PartCopier;
use super::parts::referenced_by;
use super::segments::SegmentWriter;
use crate::base::BlobId;
use crate::base::Timestamp;
use crate::meta::ColumnFamily;
use crate::meta::Row;
use crate::meta::keys;
use crate::meta::keys::CopyKind;
use crate::meta::keys::SystemRow;
use crate::meta::records;
use crate::meta::records::BackupSummary;
use crate::meta::records::Cursor;
use crate::recovery::RecoveryError;
use crate::recovery::backup::Backups;
use crate::recovery::backup::catalog::BackupManifest;
use crate::recovery::backup::repository::Repository;
use crate::recovery::copier::snapshot::Snapshot;
use crate::recovery::refuse;
use crate::store::Error;
use crate::store::Throttle;
use crate::store::archive::discard::archived_after;
use crate::sys::failpoint::failpoint;
use crate::sys::timer;

/// Unreadable objects that the error of a backup names. A verification names more.
const NAMED_MAX: usize = 3;

/// References read at once.
const BATCH: usize = 1000;

/// Parts are copied before the snapshot until one round is faster than this, or for this many rounds. So the snapshot is short.
const ROUND_MAX: Duration = Duration::from_secs(30);
const ROUNDS_MAX: usize = 5;

impl Backups<'_> {
    /// Makes a backup with this origin. Parts that cannot be read are left out, and the manifest names them.
    pub(super) async fn create<P: Throttle>(
        self,
        repository: &Repository,
        origin: BackupOrigin,
        throttle: &P,
    ) -> Result<BackupManifest, RecoveryError> {
        let includes_archived = origin.includes_archived;
        self.copy_ahead(repository, includes_archived, throttle).await?;
        failpoint!("store::backup::after_parts");
        let (previous, was_resumed) = previous_segments(repository).await?;
        let mut writer = SegmentWriter::new(repository, previous).await?;
        // In shared mode, the reclaim delay protects the parts of the snapshot.
        let mut protection = Some(self.store.guards.active_reads.enter(self.store.metadata.newest_commit()));
        let (mut saved, time) =
            (SavedRows::new(Snapshot::of(self.store).await?, includes_archived), self.store.clock.now());
        let mut manifest = self.new_manifest(&saved.snapshot, repository, time, origin).await?;
        // From here on, the archive keeps what the snapshot references.
        self.widen_span(repository, time).await?;
        let (mut parts, mut archived) = (PartCopier::new(self.store, repository), None);
        for family in families() {
            let mut after = Some(keys::all(family));
            while let Some(start) = after {
                let begun = timer::now();
                let page = saved.rows_after(&start).await?;
                after = page.rows.last().filter(|_| !page.is_last).map(|last| last.key.clone());
                manifest.origin.omitted.extend(self.copy_referenced(&mut parts, &page.rows, throttle).await?);
                let bytes = page.rows.iter().map(|row| row.length() as u64).sum();
                for row in page.rows.into_iter().filter(|row| CopyKind::Backup.selects(&row.key)) {
                    archived = archived.max(count(&mut manifest.summary, &row)?);
                    writer.add(row).await?;
                }
                throttle.spent(bytes, timer::since(begun)).await;
            }
            protection = protection.filter(|_| family != ColumnFamily::BlobRef);
        }
        drop(saved);
        if includes_archived {
            manifest.summary.archived = 0;
        }
        // After the clock was set back, content can seem newer than the snapshot that references it.
        if let Some(archived) = archived.filter(|archived| *archived > time) {
            self.widen_span(repository, archived).await?;
        }
        manifest.pages = repository.put_segments(&writer.finish().await?).await?;
        (manifest.summary.written, manifest.summary.read) = repository.transferred();
        // A clone with the same schedule may have ended its backup first, and deleted files of this one.
        self.check_token(repository).await?;
        failpoint!("store::backup::before_manifest");
        repository.put(&format!("{MANIFESTS}/{}", manifest.summary.id), manifest.clone()).await?;
        failpoint!("store::backup::after_manifest");
        if was_resumed {
            repository.note_garbage().await?;
        }
        repository.files.delete(CHECKPOINT).await?;
        Ok(manifest)
    }

    /// Copies the parts that these rows reference, and returns those that cannot be read.
    async fn copy_referenced<P: Throttle>(
        self,
        parts: &mut PartCopier<'_>,
        rows: &[Row],
        throttle: &P,
    ) -> Result<Vec<BlobId>, RecoveryError> {
        let (archived, mut omitted) = (rows.iter().filter_map(archived_blob).collect(), Vec::new());
        for (blob, error) in parts.copy(&referenced_by(rows), &archived, throttle).await? {
            if !archived.contains_key(&blob) && !self.store.maintenance().is_referenced(blob).await? {
                return refuse(format!("a part was deleted before it was copied; try again ({error})"));
            }
            omitted.push(blob);
        }
        Ok(omitted)
    }

    /// Copies parts before the snapshot of the backup is taken.
    async fn copy_ahead<P: Throttle>(
        self,
        repository: &Repository,
        includes_archived: bool,
        throttle: &P,
    ) -> Result<(), RecoveryError> {
        let (mut parts, mut after) = (
            PartCopier::new(self.store, repository),
            includes_archived.then(|| keys::all(ColumnFamily::BlobRef)),
        );
        while let Some(start) = after {
            let window = references_after(&Snapshot::of(self.store).await?, &start).await?;
            after = window.rows.last().filter(|_| !window.is_last).map(|last| last.key.clone());
            for rows in window.rows.chunks(BATCH) {
                self.copy_referenced(&mut parts, rows, throttle).await?;
            }
        }
        for _ in 0..ROUNDS_MAX {
            let begun = timer::now();
            self.copy_current_parts(repository, throttle).await?;
            if timer::since(begun) < ROUND_MAX {
                break;
            }
        }
        Ok(())
    }

    /// Copies the parts that rows reference now. One that cannot be read may be deleted by the time of the snapshot.
    async fn copy_current_parts<P: Throttle>(
        self,
        repository: &Repository,
        throttle: &P,
    ) -> Result<(), RecoveryError> {
        let (mut parts, mut after) = (PartCopier::new(self.store, repository), None);
        loop {
            let blobs = self.store.maintenance().referenced_blob_page(after, BATCH).await?;
            let Some(last) = blobs.last() else { return Ok(()) };
            after = Some(*last);
            parts.copy(&blobs, &HashMap::new(), throttle).await?;
        }
    }

    async fn new_manifest(
        self,
        snapshot: &Snapshot,
        repository: &Repository,
        time: Timestamp,
        origin: BackupOrigin,
    ) -> Result<BackupManifest, RecoveryError> {
        let (keys, row) = (self.store.recovery_keys()?, SystemRow::MasterKey.row());
        let master_key = snapshot
            .rows(vec![row.clone()])
            .await?
            .remove(&row)
            .map(|row| row.decode::<Cursor>())
            .transpose()?;
        let id = next_id(&repository.backup_ids().await?.pop().unwrap_or_default(), time);
        Ok(BackupManifest {
            summary: BackupSummary { id, time, ..BackupSummary::default() },
            pages: Vec::new(),
            sequencer: self.store.job_state().last_sequencer().await?,
            key_fingerprint: keys.fingerprint,
            stored_master_key: master_key.map(|row| row.record.position).unwrap_or_default(),
            generated_root: keys.generated_root.clone(),
            origin: BackupOrigin { key_ids: keys.ids.clone(), ..origin },
        })
    }

    /// Describes the parts that a backup lacks, with the first of their objects.
    pub(super) async fn describe_omission(self, manifest: &BackupManifest) -> Result<Option<String>, Error> {
        let first = Vec::from_iter(manifest.origin.omitted.iter().copied().take(NAMED_MAX));
        let owners = self.store.maintenance().owners_of(&first).await?;
        let named: String = owners.iter().take(NAMED_MAX).map(|owner| format!("; {owner}")).collect();
        let named = if named.is_empty() { "; `holdall backup verify` names their objects" } else { &named };
        let (id, count) = (&manifest.summary.id, manifest.omitted_parts());
        Ok((count > 0).then(|| format!("the backup {id} has all data except for {count} of the parts, which the server cannot read{named}")))
    }
}

/// Returns the segments that a new backup builds on, and whether they are those of a checkpoint. Damaged ones only cost a
/// larger backup.
async fn previous_segments(repository: &Repository) -> Result<(Vec<RowSegment>, bool), RecoveryError> {
    let is_unusable =
        |error: &RecoveryError| matches!(error, RecoveryError::Damaged { .. } | RecoveryError::Unknown(_));
    let checkpoint = async { repository.segments(&repository.get::<Vec<BlobId>>(CHECKPOINT).await?).await };
    match checkpoint.await {
        Err(error) if is_unusable(&error) => {}
        segments => return Ok((segments?, true)),
    }
    match async { repository.segments(&repository.manifest(None).await?.pages).await }.await {
        Err(error) if is_unusable(&error) => Ok((Vec::new(), false)),
        segments => Ok((segments?, false)),
    }
}

/// Adds a row to the figures of a backup. Returns the time at which its content was archived.
fn count(summary: &mut BackupSummary, row: &Row) -> Result<Option<Timestamp>, Error> {
    summary.buckets += u64::from(row.key.family() == ColumnFamily::Bucket);
    let is_in_trash = keys::trash::is_entry(&row.key);
    if !is_in_trash && keys::bucket_of_object(&row.key).is_none() {
        return Ok(None);
    }
    let records::Object { head, body } = row.decode::<records::Object>()?.record;
    if !is_in_trash {
        summary.objects += u64::from(!head.is_delete_marker);
        summary.bytes += head.size;
        summary.archived += u64::from(!body.is_on_volumes());
    }
    Ok(body.archived.map(|archived| archived_after(archived.id)))
}
