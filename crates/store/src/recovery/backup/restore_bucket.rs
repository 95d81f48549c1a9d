//! Restores one bucket of a backup into a running server.
//!
//! The versions are written under a new bucket id, and the row of the bucket comes last. So no client sees a half-restored
//! bucket. A restore that fails or is cancelled deletes what it has written.
//!
//! A restored version shares a blob that this server still has, after the blob was read completely. If it is lost, the copy in the
//! backup replaces it, which also repairs the other objects with this blob.

use std::collections::BTreeSet;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use futures_util::stream;

use futures_util::future::try_join_all;

use super::archived::archived_blob;
use super::archived::references_of;
use super::catalog::RowSegment;
use super::catalog::order;
use super::parts::BackedUpPart;
use super::parts::PARALLEL;
use super::parts::PartFolder;
use super::parts::by_folder;
use super::repository::damaged;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::meta::ColumnFamily;
use crate::meta::ParsedKey;
use crate::meta::Row;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::UsageDelta;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::BucketReplication;
use crate::meta::records::BucketTrash;
use crate::meta::records::Quota;
use crate::meta::records::RestoreCounts;
use crate::meta::records::RestoreSource;
use crate::meta::records::RestoreTask;
use crate::meta::records::Usage;
use crate::meta::transfer;
use crate::recovery::Recovery as _;
use crate::recovery::RecoveryError;
use crate::recovery::backup::Backups;
use crate::recovery::backup::repository::Repository;
use crate::recovery::backup::target::BackupTarget;
use crate::recovery::copier::rewrite::BlobRewriter;
use crate::recovery::copier::rewrite::BlobSource;
use crate::recovery::copier::versions::VersionCopier;
use crate::recovery::copier::versions::WantedRows;
use crate::recovery::refuse;
use crate::recovery::restore::expiry::ExpiryRules;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::store::Bucket;
use crate::store::Error;
use crate::store::Store;
use crate::store::Throttle;
use crate::store::archive::slices::SliceSource;
use crate::store::change::CopyRules;
use crate::store::transfer::blob::BlobSlice;
use crate::store::transfer::content::MissingContent;
use crate::store::transfer::incoming::IncomingContent;
use crate::store::transfer::incoming::SliceOutcome;
use crate::sys::timer;

/// Versions of one step. Each step reads the packs with their inline bodies once, and these are in another order.
const STEP_VERSIONS: usize = if cfg!(test) { 40 } else { 20_000 };

/// The remedies if a bucket cannot be restored whole.
const AFTER_DAMAGE: &str = "select another backup with --id, or restore the whole backup to other storage with --skip-damaged, and \
                            copy the objects from there";

/// Versions whose content is in memory at the same time.
const BATCH: usize = 128;

/// Time to wait for the deletion of an earlier copy of a part.
const PAUSE: Duration = Duration::from_secs(1);

/// Time for which one step waits for the deletion of parts.
const WAIT_MAX: Duration = Duration::from_secs(if cfg!(test) { 0 } else { 10 });

/// Reads the rows of a backup by their keys.
struct BackupRows<'a> {
    repository: &'a Repository,
    segments: Vec<RowSegment>,
    /// Index and rows of the segment that was read last.
    cached: Option<(usize, Vec<Row>)>,
    listed: Option<(u8, PartFolder)>,
    /// `true` if this server has the master key of the backup.
    has_key: bool,
    /// The archived blobs of the running step, each with the id of its version in the archive.
    archived: HashMap<BlobId, BlobId>,
}

/// A part file in the backup, or else in the archive.
struct RestoredPart<'a> {
    store: &'a Store,
    saved: BackedUpPart<'a>,
    archived: Option<BlobId>,
}

impl BlobSource for RestoredPart<'_> {
    async fn slice(&self, number: u32) -> Result<BlobSlice, RecoveryError> {
        let (saved, blob) = (self.saved.slice(number).await, self.saved.blob);
        let (Err(RecoveryError::Damaged { .. }), Some(id)) = (&saved, self.archived) else { return saved };
        match async { SliceSource::open(self.store, Some(id), blob).await?.read(number).await }.await {
            Err(error)
                if matches!(error, Error::Damaged { .. }) || !self.store.archive_queue().is_configured() =>
            {
                refuse(format!(
                    "an archived part is neither in the backup nor in the archive: {error}; {AFTER_DAMAGE}"
                ))
            }
            slice => Ok(slice?),
        }
    }
}

impl BackupRows<'_> {
    /// Returns the rows from `key` to the end of its segment, and the index of the segment.
    async fn from(&mut self, key: &RowKey) -> Result<&[Row], RecoveryError> {
        let index = self.segments.partition_point(|segment| order(&segment.last, key).is_lt());
        let Some(segment) = self.segments.get(index).filter(|segment| segment.last.family() == key.family())
        else {
            return Ok(&[]);
        };
        if self.cached.as_ref().is_none_or(|(cached, _)| *cached != index) {
            self.cached = Some((index, self.repository.rows(segment).await?));
        }
        let rows = self.cached.as_ref().map_or(&[][..], |(_, rows)| rows);
        Ok(&rows[rows.partition_point(|row| row.key.order(key).is_lt())..])
    }

    async fn get(&mut self, key: &RowKey) -> Result<Option<Row>, RecoveryError> {
        Ok(self.from(key).await?.first().filter(|row| row.key == *key).cloned())
    }

    /// Returns the row and the quota of a bucket.
    async fn bucket(&mut self, name: &str) -> Result<(records::Bucket, Quota), RecoveryError> {
        let row = self.get(&keys::bucket(name)).await?;
        let missing = || {
            format!(
                "the backup has no bucket {name:?}; --id selects an earlier one from `holdall backup list`"
            )
        };
        let row = row.ok_or_else(|| RecoveryError::Unknown(missing()))?;
        let bucket = row.decode::<records::Bucket>()?.record;
        let usage = self.get(&keys::usage(bucket.id)).await?.map(|row| row.decode::<Usage>()).transpose()?;
        Ok((bucket, usage.map(|usage| usage.record.quota).unwrap_or_default()))
    }

    /// Returns the next versions of a bucket from the row `start` on: the current objects, and then all others.
    async fn versions(&mut self, bucket: BucketId, mut start: RowKey) -> Result<Vec<Row>, RecoveryError> {
        let mut versions: Vec<Row> = Vec::new();
        while versions.len() < STEP_VERSIONS {
            let rows = self
                .from(&start)
                .await?
                .iter()
                .take_while(|row| keys::bucket_of_object(&row.key) == Some(bucket));
            let before = versions.len();
            versions.extend(rows.take(STEP_VERSIONS - before).cloned());
            start = match versions[before..].last() {
                Some(last) => last.key.next(),
                None if start.family() == ColumnFamily::Current => keys::versions_from(bucket, ""),
                None => break,
            };
        }
        Ok(versions)
    }

    /// Brings the missing content into `incoming`. Returns `false` if a part cannot be written yet.
    async fn fetch<P: Throttle>(
        &mut self,
        copier: VersionCopier<'_>,
        missing: MissingContent,
        throttle: &P,
    ) -> Result<bool, RecoveryError> {
        let (inline, blobs) =
            (BTreeSet::from_iter(missing.inline), Vec::from_iter(BTreeSet::from_iter(missing.blobs)));
        for id in inline {
            let row =
                self.get(&keys::inline(id)).await?.ok_or_else(|| damaged(&format!("with the body {id}")))?;
            copier.incoming.add_inline(&row)?;
        }
        let (repository, archived, mut is_complete) = (self.repository, &self.archived, true);
        for blobs in by_folder(&blobs) {
            let slices = &*repository.part_folder(&mut self.listed, blobs[0]).await?;
            let write = async |blob: &BlobId| {
                let saved = BackedUpPart { repository, slices, blob: *blob };
                let part = RestoredPart { store: copier.store, saved, archived: archived.get(blob).copied() };
                if copier.store.maintenance().is_referenced(*blob).await? {
                    let is_sound = BlobRewriter { store: copier.store }
                        .verify_or_rewrite(*blob, &part, throttle)
                        .await?;
                    if is_sound {
                        copier.incoming.add_verified(*blob);
                    }
                    return Ok(is_sound);
                }
                let mut outcome = SliceOutcome::Next(0);
                while let SliceOutcome::Next(number) = outcome {
                    let (begun, slice) = (timer::now(), part.slice(number).await?);
                    outcome = copier.incoming.add_slice(copier.store, &slice).await?;
                    throttle.spent(slice.payload.0.len() as u64, timer::since(begun)).await;
                }
                Ok::<_, RecoveryError>(outcome == SliceOutcome::Complete)
            };
            let written: Vec<bool> =
                stream::iter(blobs).map(write).buffer_unordered(PARALLEL).try_collect().await?;
            is_complete &= !written.contains(&false);
        }
        Ok(is_complete)
    }
}

impl Backups<'_> {
    /// Checks that a backup has a bucket and that its new name is free, and stores the restore for the job.
    pub async fn start_restore(
        self,
        (target, backup): (&BackupTarget, Option<&str>),
        name: &BucketName,
        into: Option<&BucketName>,
    ) -> Result<(String, RestoreTask), RecoveryError> {
        self.store.role().check_primary().await?;
        let (restores, new_name) = (self.store.restores(), into.unwrap_or(name));
        let repository = Repository::open(target, &self.store.machine()).await?;
        let find_bucket = async {
            let (mut rows, backup) = self.open_rows(&repository, backup).await?;
            rows.bucket(name.as_str()).await.map(|_| backup)
        };
        let backup = self.recording_damage(&repository, find_bucket).await?;
        restores.check_idle(new_name.as_str()).await?;
        if self.store.buckets().get(new_name).await?.is_some() {
            return refuse(format!("the bucket {new_name} exists; restore into a new one with --into"));
        }
        let source =
            RestoreSource::Backup { target: self.seal(target)?, backup, name: name.as_str().to_owned() };
        Ok(restores
            .add(source, (new_name.as_str(), self.store.new_bucket_id()), self.store.clock.now())
            .await?)
    }

    /// Restores the next versions, or deletes some after a failure. Returns `false` at the end.
    pub(in crate::recovery) async fn advance_restore<P: Throttle>(
        self,
        task: &mut RestoreTask,
        throttle: &P,
    ) -> Result<bool, RecoveryError> {
        let RestoreSource::Backup { target, backup, name } = task.source.clone() else { return Ok(false) };
        let live = self.store.buckets().get_by_name(&task.bucket).await?;
        if live.is_some_and(|live| live.record.id == task.bucket_id) {
            task.error = None;
            return Ok(false);
        }
        if task.error.is_some() {
            return Ok(self.remove_restored(task).await?);
        }
        let repository = Repository::open(&self.unseal(&target)?, &self.store.machine()).await?;
        let step = self.restore_next(&repository, &backup, &name, task, throttle);
        match self.recording_damage(&repository, step).await {
            Err(error @ RecoveryError::Damaged { .. }) => refuse(format!("{error}; {AFTER_DAMAGE}")),
            continues => continues,
        }
    }

    /// Restores the next versions of the bucket `name` in a backup. Returns `false` at the end.
    async fn restore_next<P: Throttle>(
        self,
        repository: &Repository,
        backup: &str,
        name: &str,
        task: &mut RestoreTask,
        throttle: &P,
    ) -> Result<bool, RecoveryError> {
        let (mut rows, _) = self.open_rows(repository, Some(backup)).await?;
        let (source, quota) = rows.bucket(name).await?;
        let new = self.restored_bucket(&source, task)?;
        let position =
            task.after.as_ref().and_then(|after| transfer::decode::<RowKey>(&hex::decode(after).ok()?));
        let versions = rows.versions(source.id, position.unwrap_or_else(|| keys::objects(source.id))).await?;
        let Some(last) = versions.last() else {
            self.store.restores().create_bucket(new, quota).await?;
            self.store.sites().request_comparison().await?;
            return Ok(false);
        };
        let next = hex::encode(transfer::encode(&last.key.next()));
        // Metadata only counts if it is written under a quota.
        let mut counters = Transaction::new();
        counters.count(new.id, UsageDelta::default());
        counters.set_quota(new.id, quota);
        self.store.try_commit(counters).await?;
        let rules = ExpiryRules::of(self.store, &new);
        let bytes = self.write_versions(&mut rows, hidden(new), &versions, throttle).await?;
        let expiring = rules.due_among(self.store, task.bucket_id, &versions).await?;
        task.expiring += expiring;
        let count = versions.len() as u64;
        crate::recovery::restore::add_counts(
            &mut task.counts,
            RestoreCounts { keys: count, restored: count, bytes, ..RestoreCounts::default() },
        );
        task.after = Some(next);
        Ok(true)
    }

    async fn open_rows<'r>(
        self,
        repository: &'r Repository,
        id: Option<&str>,
    ) -> Result<(BackupRows<'r>, String), RecoveryError> {
        let manifest = repository.manifest(id).await?;
        let segments = repository.segments(&manifest.pages).await?;
        let keys = self.store.recovery_keys()?;
        let has_key = manifest.key_fingerprint == keys.fingerprint && keys.includes(&manifest.origin.key_ids);
        Ok((
            BackupRows {
                repository,
                segments,
                cached: None,
                listed: None,
                has_key,
                archived: HashMap::new(),
            },
            manifest.summary.id,
        ))
    }

    /// Returns the row that a restore creates at its end. The replication targets of the source have ended with it.
    fn restored_bucket(
        self,
        source: &records::Bucket,
        task: &RestoreTask,
    ) -> Result<records::Bucket, RecoveryError> {
        let name = BucketName::new(&task.bucket).or_else(|error| refuse(error.to_string()))?;
        let mut bucket = match source.name == task.bucket {
            true => records::Bucket { created: self.store.clock.now(), ..source.clone() },
            false => self.store.restores().renamed(source.clone(), &name),
        };
        bucket.forget::<BucketReplication>();
        Ok(records::Bucket { id: task.bucket_id, ..bucket })
    }

    /// Writes versions into a bucket that has no row yet. Returns their size.
    async fn write_versions<P: Throttle>(
        self,
        rows: &mut BackupRows<'_>,
        bucket: Arc<Bucket>,
        versions: &[Row],
        throttle: &P,
    ) -> Result<u64, RecoveryError> {
        for version in versions {
            let references = references_of(version, async |key| rows.get(&key).await).await?;
            rows.archived.extend(references.iter().filter_map(archived_blob));
        }
        let wanted = versions.iter().map(|row| wanted_row(row, bucket.record.id, rows.has_key));
        let mut wanted: Vec<(ObjectKey, WantedRows)> = wanted.collect::<Result<_, _>>()?;
        let object = |wanted: &WantedRows| wanted.first().and_then(|(_, object)| object.clone());
        wanted.sort_by_cached_key(|(_, wanted)| object(wanted).map(|object| first_body(&object.body.layout)));
        for batch in wanted.chunks(BATCH) {
            let incoming = &IncomingContent::verifying();
            let copier =
                VersionCopier { store: self.store, bucket: &bucket, incoming, rules: CopyRules::default() };
            let mut has_written = false;
            loop {
                let mut missing = MissingContent::default();
                for more in
                    try_join_all(batch.iter().map(|(key, wanted)| copier.make_equal(key, wanted))).await?
                {
                    missing.inline.extend(more.inline);
                    missing.blobs.extend(more.blobs);
                }
                if missing.is_empty() {
                    break;
                }
                // A step that fails after it has written parts would leave further ones to delete.
                if !std::mem::replace(&mut has_written, true) {
                    self.await_deletions(&missing).await?;
                }
                if !rows.fetch(copier, missing, throttle).await? {
                    timer::sleep(PAUSE).await;
                }
            }
        }
        Ok(wanted.iter().filter_map(|(_, wanted)| object(wanted)).map(|object| object.head.size).sum())
    }

    /// Waits until the old files of missing parts are deleted. The error lets other restores and a cancellation have their turn.
    async fn await_deletions(self, missing: &MissingContent) -> Result<(), Error> {
        let (begun, maintenance) = (timer::now(), self.store.maintenance());
        for blob in &missing.blobs {
            while maintenance.keeps_old_files(*blob).await? && !maintenance.is_referenced(*blob).await? {
                if timer::since(begun) > WAIT_MAX {
                    return Err(Error::unavailable(
                        "a restore waits until the old files of a part are deleted, which a running download delays; in \
                         shared mode, the reclaim job does that after its delay, and `holdall engines hold 0s` releases a hold",
                    ));
                }
                timer::sleep(PAUSE).await;
            }
        }
        Ok(())
    }

    /// Deletes some of the versions of a restore that was given up. Returns `false` when none is left.
    async fn remove_restored(self, task: &RestoreTask) -> Result<bool, Error> {
        let (name, owner, region) = (task.bucket.clone(), String::new(), String::new());
        let documents = records::Documents::default();
        let bucket = &hidden(records::Bucket {
            id: task.bucket_id,
            name,
            created: task.started,
            owner,
            region,
            documents,
        });
        let incoming = &IncomingContent::default();
        if (VersionCopier { store: self.store, bucket, incoming, rules: CopyRules::default() })
            .remove_some()
            .await?
        {
            return Ok(true);
        }
        let mut transaction = Transaction::new();
        transaction.drop_usage(task.bucket_id);
        self.store.try_commit(transaction).await.map(|_| false)
    }
}

/// Returns a bucket without a trash, for the time until its row is written.
fn hidden(mut record: records::Bucket) -> Arc<Bucket> {
    record.configure(&BucketTrash { keep: Some(Duration::ZERO), ..BucketTrash::default() });
    Arc::new(Bucket { revision: 0, record })
}

/// Returns the first inline body of a layout, or its blob. Versions are restored in this order.
fn first_body(layout: &records::Layout) -> Option<(bool, BlobId)> {
    match layout {
        records::Layout::Inline(id) | records::Layout::Manifest { id, .. } => Some((true, *id)),
        records::Layout::Blob(id) => Some((false, *id)),
        records::Layout::Empty | records::Layout::Parts(_) => None,
    }
}

/// Returns the key of a version in a backup, and its row in another bucket.
fn wanted_row(row: &Row, bucket: BucketId, has_key: bool) -> Result<(ObjectKey, WantedRows), RecoveryError> {
    let (key, place) = match row.parse() {
        Some(ParsedKey::Current(_, key)) => (key.clone(), keys::current(bucket, &key)),
        Some(ParsedKey::DeleteMarker(_, key)) => (key.clone(), keys::delete_marker(bucket, &key)),
        Some(ParsedKey::Version(_, key, id)) => (key.clone(), keys::version(bucket, &key, id)),
        _ => return refuse(format!("the row {} is unknown to this release", row.key.describe())),
    };
    let mut object = row.decode::<records::Object>()?.record;
    object.body.replication = None;
    // Files in the archive belong to one version, so this one is written to the volumes and archived again.
    object.body.archived = None;
    if !has_key && object.body.encryption.as_ref().is_some_and(|encryption| encryption.needs_master_key()) {
        return refuse(format!(
            "{key:?} is encrypted with the master key of another deployment, or of a later state of this one; restore the whole backup instead"
        ));
    }
    Ok((ObjectKey::new(key).or_else(|error| refuse(error.to_string()))?, vec![(place, Some(object))]))
}
