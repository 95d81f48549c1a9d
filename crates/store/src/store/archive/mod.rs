//! Archive tier: the part files of objects with certain storage classes move to a bucket of another S3
//! server.
//!
//! ```text
//!                  written with such a class,            RestoreObject
//!                  or moved to it by a rule
//!   on the volumes ──────────────────────────▶ archived ───────────────▶ archived, with copies on the volumes
//!                                                  ◀───────────────────── the restore has expired
//! ```
//!
//! Invariants:
//! - A row marks an object as archived only after the archive has acknowledged all its part files. The same commit releases the copies on the volumes.
//! - The archive contains the same part files as the volumes, with the payload cut into slices ([`remote`]). Encrypted content stays encrypted, and every block is verified when it is read.
//! - All files of an archived object share an id, which only the row of that object references. Before the first byte is sent, a commit writes an [`ArchiveDeleteTask`](records::ArchiveDeleteTask) for the id. The commit that references the id deletes this row. So neither a crash nor a delete leaves files in the archive. The task is due an hour later, when abandoned requests to the archive have ended as well.
//! - Reads of an archived object get the bytes from the archive. They never wait for a restore.

pub(crate) mod discard;
mod inventory;
mod ownership;
mod put;
mod read;
pub(super) mod remote;
pub(in crate::store) mod restore;
pub(crate) mod slices;
pub(super) mod verify;

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use super::Error;
use super::RemoteStorage;
use super::Store;
use super::Throttle;
use super::UpdateError;
use super::change::Cause;
use super::change::KeyChange;
use super::commit::StagedBlobs;
use super::objects::object::Object;
use super::objects::versioned_key::VersionedKey;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::meta::Expect;
use crate::meta::ParsedKey;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::ArchiveTask;
use crate::meta::records::Archived;
use crate::meta::records::Restoration;
use crate::s3::name::ObjectKey;
use crate::store::Outbox;

/// Operations on objects that must move to or from the archive, and on archived files that must be deleted.
#[derive(Clone, Copy)]
pub struct ArchiveQueue<'a> {
    pub(in crate::store) store: &'a Store,
}

/// The archive, and the storage classes of the objects in it.
pub struct ArchiveTier {
    /// S3 bucket that contains the archived files.
    pub remote: Arc<dyn RemoteStorage>,
    /// Storage classes of the objects that move to the archive.
    pub storage_classes: Vec<String>,
}

/// Task to move the part files of a version, which is due.
#[derive(Debug, Clone)]
pub struct DueArchiveTask {
    key: RowKey,
    row: Stored<ArchiveTask>,
}

/// Time after which a task looks again whether the restore of its bucket has ended.
const RESTORE_PAUSE: Duration = Duration::from_secs(10);

/// Number of rows that are read at once.
const BATCH: usize = 1000;

/// Version whose part files must move.
#[derive(Clone, Copy)]
struct Version<'a> {
    versioned_key: &'a VersionedKey<'a>,
    object: &'a Object,
    /// The task that is being processed.
    task: &'a DueArchiveTask,
}

/// Change that a version needs in the archive or on the volumes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ArchiveAction {
    /// Send the part files to the archive.
    Upload,
    /// Copy the part files to the volumes, for this number of days.
    Restore(u32),
    /// Remove the copies on the volumes.
    ExpireRestore,
}

impl Store {
    /// Adds an archive to the store.
    #[must_use]
    pub fn with_archive(mut self, archive: ArchiveTier) -> Self {
        (self.archive, self.transfers.archive_opener) = (Some(archive), Default::default());
        self
    }

    fn archive(&self) -> Result<&ArchiveTier, Error> {
        self.archive.as_ref().ok_or_else(|| {
            Error::unavailable(
                "an object is archived, but no archive is configured; set `archive.*` as before",
            )
        })
    }
}

impl<'a> ArchiveQueue<'a> {
    /// Returns whether this server has an archive.
    pub(crate) const fn is_configured(self) -> bool {
        self.store.archive.is_some()
    }

    /// Returns whether this object belongs into the archive and has not been moved yet.
    pub fn is_pending(self, object: &records::Object) -> bool {
        let is_archived_class =
            |archive: &ArchiveTier| archive.storage_classes.contains(&object.head.storage_class);
        object.body.archived.is_none() && self.store.archive.as_ref().is_some_and(is_archived_class)
    }

    /// Returns the next action for a version, and its date. Restores have the earliest date, because clients
    /// wait for them.
    fn next_action(self, object: &records::Object) -> Option<(Timestamp, ArchiveAction)> {
        let Some(archived) = &object.body.archived else {
            return self.is_pending(object).then(|| (self.store.clock.now(), ArchiveAction::Upload));
        };
        match archived.restoration? {
            Restoration::Asked(days) => Some((Timestamp::default(), ArchiveAction::Restore(days))),
            Restoration::Until(at) => Some((at, ArchiveAction::ExpireRestore)),
        }
    }

    /// Returns up to `limit` tasks that are due, the oldest first.
    ///
    /// # Errors
    /// Metadata cannot be read.
    pub async fn moves(self, limit: usize) -> Result<Vec<DueArchiveTask>, Error> {
        let now = self.store.clock.now();
        let rows = self.store.metadata.scan::<ArchiveTask>(keys::archive_tasks(), None, limit).await?;
        let is_due = |key: &RowKey| matches!(key.parse(), Some(ParsedKey::Move(at, _)) if at <= now);
        Ok(rows
            .into_iter()
            .filter(|(key, _)| is_due(key))
            .map(|(key, row)| DueArchiveTask { key, row })
            .collect())
    }

    /// Moves the part files of a version to the place where they belong. Returns the number of bytes moved.
    /// If the version was replaced in the meantime, its task stays.
    ///
    /// # Errors
    /// The archive does not respond, or the store failed. The caller must [postpone](Self::postpone) the
    /// task.
    pub async fn settle_move<P: Throttle>(self, task: &DueArchiveTask, throttle: &P) -> Result<u64, Error> {
        let mut transaction = Transaction::new();
        transaction.delete(task.key.clone());
        let Some((bucket, object, key)) = self.version_of(task).await? else {
            if self.awaits_bucket(task).await? {
                return self.postpone(task, self.store.clock.now().plus(RESTORE_PAUSE)).await.map(|()| 0);
            }
            return self.store.try_commit(transaction).await.map(|_| 0);
        };
        let versioned_key = match self.store.objects().versioned_key::<Infallible>(&bucket, &key).await {
            Ok(versioned_key) => versioned_key,
            Err(UpdateError::Store(error)) => return Err(error),
            // The version was deleted with its bucket, and the row will be deleted, too.
            Err(_) => return Ok(0),
        };
        let version = Version { versioned_key: &versioned_key, object: &object, task };
        match self.next_action(&object.record).filter(|(at, _)| *at <= self.store.clock.now()) {
            None => {
                transaction.expect(Expect::Revision(object.row.clone(), object.revision));
                self.store.try_commit(transaction).await.map(|_| 0)
            }
            Some((_, ArchiveAction::Upload)) => self.archive_version(version, throttle).await,
            Some((_, ArchiveAction::Restore(days))) => self.restore_version(version, days, throttle).await,
            Some((_, ArchiveAction::ExpireRestore)) => self.expire_restore(version, throttle).await,
        }
    }

    /// Ends the task of a version, and records its new state in the archive, also if its other metadata changes in the meantime.
    /// Returns `false` without a change if the version was deleted or its content was replaced or moved.
    async fn commit_move(
        self,
        Version { versioned_key, object, task }: Version<'_>,
        archived: Archived,
        mut staged_blobs: StagedBlobs,
    ) -> Result<bool, Error> {
        let (objects, read) = (self.store.objects(), &object.record);
        let is_in_place = |now: &Object| {
            (&now.record.body.layout, &now.record.body.archived) == (&read.body.layout, &read.body.archived)
        };
        let plan = async |mut change: KeyChange<'_>, _: &mut ()| {
            let found = objects.version(change.key.bucket, change.key.key, read.head.version).await?;
            let Some(old) = found.filter(is_in_place) else { return Ok(false) };
            change.rows().delete(task.key.clone());
            if read.body.archived.is_none() {
                change.rows().delete(keys::archive_delete_task(archived.id));
            }
            let mut new = old.record.clone();
            new.body.archived = Some(Box::new(archived.clone()));
            change.update(old, new).await?;
            Ok::<_, UpdateError<Infallible>>(true)
        };
        let key = versioned_key.with_key(versioned_key.key);
        match objects.change(key, Cause::Archive, &mut staged_blobs, &mut (), plan).await {
            Err(UpdateError::Store(error)) => Err(error),
            moved => Ok(moved.unwrap_or(false)),
        }
    }

    /// Postpones a failed task.
    ///
    /// # Errors
    /// Metadata cannot be written.
    pub async fn postpone(self, task: &DueArchiveTask, until: Timestamp) -> Result<(), Error> {
        let Some(ParsedKey::Move(_, owner)) = task.key.parse() else { return Ok(()) };
        let mut transaction = Transaction::new();
        transaction.expect(Expect::Revision(task.key.clone(), task.row.revision));
        transaction.delete(task.key.clone());
        let record = ArchiveTask { has_failed: true, ..task.row.record.clone() };
        transaction.put(keys::archive_task(until, &owner), &record);
        self.store.try_commit(transaction).await.map(drop)
    }

    /// Makes all failed tasks due now.
    ///
    /// # Errors
    /// Metadata cannot be read or written.
    pub async fn retry_failed_moves(self) -> Result<(), Error> {
        let (now, mut after) = (self.store.clock.now(), None);
        loop {
            let rows = self.store.metadata.scan::<ArchiveTask>(keys::archive_tasks(), after, BATCH).await?;
            let Some((last, _)) = rows.last() else { return Ok(()) };
            after = Some(last.clone());
            for (key, row) in rows.into_iter().filter(|(_, row)| row.record.has_failed) {
                self.postpone(&DueArchiveTask { key, row }, now).await?;
            }
        }
    }

    /// Fails if no archive is configured.
    pub(crate) fn require_settings(self) -> Result<(), Error> {
        self.store.archive().map(drop)
    }

    /// Checks whether the archive can be listed and read, if there is one.
    ///
    /// # Errors
    /// The archive does not respond, or refuses the requests. The error contains the reason.
    pub async fn check(self) -> Result<(), Error> {
        let Some(archive) = &self.store.archive else { return Ok(()) };
        archive.remote.list("none/").await.map_err(remote::unavailable)?;
        archive.remote.get("none/none", None).await.map(drop).map_err(remote::unavailable)
    }

    /// Returns whether the version of a task exists although its bucket was not found. A restore writes that row last.
    async fn awaits_bucket(self, task: &DueArchiveTask) -> Result<bool, Error> {
        let Some((id, key, version)) = version_in_key(&task.key) else { return Ok(false) };
        let Ok(key) = ObjectKey::new(&key) else { return Ok(false) };
        Ok(self.store.objects().version(id, &key, version).await?.is_some())
    }

    /// Returns the version of a task with its bucket and key, if the version still exists.
    async fn version_of(
        self,
        task: &DueArchiveTask,
    ) -> Result<Option<(Arc<super::Bucket>, Object, ObjectKey)>, Error> {
        let Some((id, key, version)) = version_in_key(&task.key) else { return Ok(None) };
        let bucket = self.store.buckets().get_by_name(&task.row.record.bucket).await?;
        let (Some(bucket), Ok(key)) = (bucket.filter(|bucket| bucket.record.id == id), ObjectKey::new(&key))
        else {
            return Ok(None);
        };
        let object = self.store.objects().version(id, &key, version).await?;
        Ok(object.map(|object| (bucket, object, key)))
    }
}

impl<'a> Outbox<'a> {
    /// Adds a task for a version that this transaction writes, if its part files must move.
    pub(super) fn schedule_move(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        object: &records::Object,
    ) {
        if let Some((at, _)) = self.store.archive_queue().next_action(object) {
            let row = keys::archive_task(at, &versioned_key.owner(object.head.version));
            transaction
                .put(row, &ArchiveTask { bucket: versioned_key.bucket().name.clone(), has_failed: false });
        }
    }
}

/// Returns bucket, key and version id from the key of a task.
fn version_in_key(key: &RowKey) -> Option<(BucketId, String, VersionId)> {
    let ParsedKey::Move(_, owner) = key.parse()? else { return None };
    match owner.parse()? {
        ParsedKey::Current(bucket, name) => Some((bucket, name, VersionId::NULL)),
        ParsedKey::Version(bucket, name, id) => Some((bucket, name, id)),
        _ => None,
    }
}

#[cfg(test)]
mod tests;
