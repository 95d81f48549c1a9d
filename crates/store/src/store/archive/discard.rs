//! Deletion of files in the archive that no object references.

use std::time::Duration;

use super::remote::prefix;
use super::remote::unavailable;
use crate::base::BlobId;
use crate::base::Timestamp;
use crate::meta::Expect;
use crate::meta::ParsedKey;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::SystemRow;
use crate::meta::records::ArchiveDeleteTask;
use crate::meta::records::BackupPlan;
use crate::meta::records::BackupSpan;
use crate::meta::records::BackupSummary;
use crate::store::ArchiveQueue;
use crate::store::Error;

/// Time by which the oldest backup must be later than a release. It covers a clock that was some hours ahead.
const CLOCK_MARGIN: Duration = Duration::from_secs(24 * 3600);

/// Bytes 6 to 9 of an id that begins with its time. The ids of earlier formats are random.
const DATED: [u8; 4] = *b"date";

/// Returns a time before the files with this id were referenced.
pub(crate) fn archived_after(id: BlobId) -> Timestamp {
    let is_dated = id.as_bytes()[6..10] == DATED;
    Timestamp::from_millis(if is_dated { (u128::from_be_bytes(*id.as_bytes()) >> 80) as u64 } else { 0 })
}

impl<'a> ArchiveQueue<'a> {
    /// Returns the id for the files of a version. It has the time, so that their deletion need not wait for earlier backups.
    pub(super) fn new_id(self) -> BlobId {
        let mut bytes = *self.store.new_inline_id().as_bytes();
        bytes[6..10].copy_from_slice(&DATED);
        BlobId::from_bytes(bytes)
    }

    /// Returns the spans of the backups in all known repositories.
    pub(crate) async fn backup_spans(self) -> Result<Vec<(RowKey, Stored<BackupSpan>)>, Error> {
        self.store.metadata.scan(SystemRow::BackupSpan.row(), None, super::BATCH).await
    }

    /// Gives the present date to the tasks that a slow clock has dated before a backup which they follow. Only the revision of the
    /// span shows that order, so this must precede its next write.
    pub(crate) async fn correct_releases(self, span: &Stored<BackupSpan>) -> Result<(), Error> {
        let (now, newest, mut after) = (self.store.now(), span.record.newest, None);
        if now < newest {
            // The present date would be too early as well.
            return Ok(());
        }
        loop {
            let tasks = self.discards(after, super::BATCH).await?;
            after = tasks.get(super::BATCH - 1).map(|(key, _)| key.clone());
            for (key, task) in tasks {
                if task.revision > span.revision && task.record.at.plus(CLOCK_MARGIN) < newest {
                    self.store.replace_row(key, Some(task.revision), &ArchiveDeleteTask { at: now }).await?;
                }
            }
            if after.is_none() {
                return Ok(());
            }
        }
    }

    /// Returns whether a backup may reference the files of a task.
    async fn is_backed_up(self, id: BlobId, task: &Stored<ArchiveDeleteTask>) -> Result<bool, Error> {
        let (spans, released) = (self.backup_spans().await?, task.record.at);
        // A date after the release is from a wrong clock.
        let archived = Some(archived_after(id)).filter(|archived| *archived <= released).unwrap_or_default();
        let overlaps = |Stored { revision, record: span }: &Stored<BackupSpan>| {
            archived <= span.newest
                && (*revision < task.revision || span.oldest <= released.plus(CLOCK_MARGIN))
        };
        // The backups of an earlier format, and those that this site has made as a standby, have no span.
        let plans = self
            .store
            .metadata
            .scan::<BackupPlan>(keys::recovery::backup_plan(""), None, super::BATCH)
            .await?;
        let is_unrecorded = |plan: &BackupPlan, last: &BackupSummary| {
            (last.archived > 0 || plan.every.is_some())
                && archived <= last.time
                && spans
                    .iter()
                    .all(|(_, span)| span.record.target != plan.name || span.record.newest < last.time)
        };
        Ok(spans.iter().any(|(_, span)| overlaps(span))
            || plans.iter().any(|(_, plan)| {
                plan.record.last.as_ref().is_some_and(|last| is_unrecorded(&plan.record, last))
            }))
    }

    /// Returns up to `limit` delete tasks after `after`. Their files are referenced by no object, or by none
    /// yet.
    ///
    /// # Errors
    /// Metadata cannot be read.
    pub async fn discards(
        self,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<ArchiveDeleteTask>)>, Error> {
        self.store.metadata.scan(keys::archive_delete_tasks(), after, limit).await
    }

    /// Deletes the files of one task from the archive. Returns `false` if the task is not due at `now`, if
    /// the files are being sent or read, or if the standby or a backup may still reference them.
    ///
    /// # Errors
    /// The archive does not respond, or the store failed.
    pub async fn discard(
        self,
        key: &RowKey,
        row: &Stored<ArchiveDeleteTask>,
        now: Timestamp,
    ) -> Result<bool, Error> {
        let Some(ParsedKey::Discard(id)) = key.parse() else { return Ok(false) };
        let (epoch, is_settled) = (self.store.read_epoch(), row.revision <= self.store.settled_commit());
        if row.record.at > now || !is_settled || self.store.guards.active_reads.may_need(id, row.revision) {
            return Ok(false);
        }
        if !self.store.role().is_confirmed_by_standby(row.revision).await?
            || self.is_backed_up(id, row).await?
        {
            return Ok(false);
        }
        let Some(_lock) = self.store.guards.blob_locks.try_lock(id) else { return Ok(false) };
        // An election may have undone the task since it was read, and given its number to another commit.
        let current = self.store.metadata.get::<ArchiveDeleteTask>(key).await?;
        if current.is_none_or(|current| current.revision != row.revision) {
            return Ok(false);
        }
        self.store.confirm_unchanged(epoch, None).await?;
        self.delete_all(&prefix(id)).await?;
        let mut transaction = Transaction::new();
        transaction.expect(Expect::Revision(key.clone(), row.revision));
        transaction.delete(key.clone());
        self.store.try_commit(transaction).await
    }

    async fn delete_all(self, prefix: &str) -> Result<(), Error> {
        let remote = &self.store.archive()?.remote;
        loop {
            let names = remote.list(prefix).await.map_err(unavailable)?;
            if names.is_empty() {
                return Ok(());
            }
            // A server that ignores the prefix lists all files. Without this check, all of them would be
            // deleted.
            if let Some(other) = names.iter().find(|name| !name.starts_with(prefix)) {
                return Err(unavailable(format!(
                    "it lists {other}, which does not begin with the prefix {prefix}"
                )));
            }
            for name in &names {
                remote.delete(name).await.map_err(unavailable)?;
            }
        }
    }
}
