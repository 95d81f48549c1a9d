//! Restores: bring a bucket back to an earlier state, from its versions and its trash, or from a backup.
//!
//! `request` finds the buckets and checks a restore, `plan` decides what one key needs, and `keys` does that. This file has
//! the rows of the restores, which the job `restore` continues step by step. `expiry` counts what lifecycle rules can delete again.
//!
//! Invariants:
//! - A restore destroys nothing. It adds versions and delete markers, or moves what it replaces to the trash. So a restore to
//!   the time at which it started undoes it.
//! - It never weakens a lock, and never undoes a change that a client has made since its start.
//! - A key that is right already gets no commit. So every step can be repeated.

mod damage;
mod direct;
pub(in crate::recovery) mod expiry;
pub mod keys;
pub mod plan;
pub mod request;
mod shares;

use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::ParsedKey;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys::recovery;
use crate::meta::records::RestoreCounts;
use crate::meta::records::RestoreSource;
use crate::meta::records::RestoreTask;
use crate::recovery::Recovery as _;
use crate::recovery::RecoveryError;
use crate::recovery::refuse;
use crate::recovery::restore::expiry::ExpiryRules;
use crate::recovery::restore::keys::RestoreScope;
use crate::s3::versioning::Versioning;
use crate::store::Error;
use crate::store::Store;
use crate::store::Throttle;
use crate::store::trash::undo::RestoreStart;
use crate::sys::failpoint::failpoint;

/// Number of ended restores whose rows stay.
const ENDED_MAX: usize = 100;

/// Number of failures that a restore names.
const FAILURES_MAX: usize = 100;

/// Operations on restores.
#[derive(Clone, Copy)]
pub struct Restores<'a> {
    pub(in crate::recovery) store: &'a Store,
}

impl Restores<'_> {
    /// Returns the running restores and the last ones that have ended, with their ids, oldest first.
    pub async fn list(self) -> Result<Vec<(String, RestoreTask)>, Error> {
        let rows =
            self.store.metadata.scan::<RestoreTask>(recovery::restore(""), None, usize::MAX >> 1).await?;
        let named = |(row, task): (RowKey, Stored<RestoreTask>)| match row.parse() {
            Some(ParsedKey::System(name)) => Some((name.rsplit('/').next()?.to_owned(), task.record)),
            _ => None,
        };
        Ok(rows.into_iter().filter_map(named).collect())
    }

    /// Returns one restore.
    pub async fn get(self, id: &str) -> Result<Option<RestoreTask>, Error> {
        Ok(self.store.metadata.get::<RestoreTask>(&recovery::restore(id)).await?.map(|row| row.record))
    }

    /// Returns the ids of the backups that unfinished restores read.
    pub(in crate::recovery) async fn backups_in_use(self) -> Result<Vec<String>, Error> {
        let backup = |(_, task): (String, RestoreTask)| match task.source {
            RestoreSource::Backup { backup, .. } if task.ended.is_none() => Some(backup),
            _ => None,
        };
        Ok(self.list().await?.into_iter().filter_map(backup).collect())
    }

    /// Returns whether a restore of a bucket to this time undoes an earlier one.
    async fn is_undo(self, bucket: BucketId, to: Timestamp) -> Result<bool, Error> {
        Ok(self.list().await?.iter().any(|(_, task)| task.bucket_id == bucket && task.started == to))
    }

    /// Refuses a restore into a bucket that another one is changing.
    pub(in crate::recovery) async fn check_idle(self, bucket: &str) -> Result<(), RecoveryError> {
        match self.list().await?.into_iter().find(|(_, task)| task.bucket == bucket && task.ended.is_none()) {
            Some((id, _)) => {
                refuse(format!("the restore {id} is changing {bucket}; wait for it to finish, or cancel it"))
            }
            None => Ok(()),
        }
    }

    /// Stores a new restore, and returns it with its id.
    pub(in crate::recovery) async fn add(
        self,
        source: RestoreSource,
        (bucket, bucket_id): (&str, BucketId),
        started: Timestamp,
    ) -> Result<(String, RestoreTask), Error> {
        let id = format!("{:011x}{}", started.as_millis(), hex::encode(&self.store.random_bytes()[..2]));
        let (bucket, counts) = (bucket.to_owned(), RestoreCounts::default());
        let task = RestoreTask {
            source,
            bucket,
            bucket_id,
            started,
            ended: None,
            after: None,
            counts,
            failures: Vec::new(),
            error: None,
            kept: 0,
            expiring: 0,
            damaged: 0,
            marks_entries: true,
        };
        let mut transaction = Transaction::new();
        let ended = self.list().await?.into_iter().rev().filter(|(_, task)| task.ended.is_some());
        ended.skip(ENDED_MAX).for_each(|(id, _)| transaction.delete(recovery::restore(&id)));
        transaction.put(recovery::restore(&id), &task);
        self.store.try_commit(transaction).await?;
        Ok((id, task))
    }

    /// Makes the job give up a restore. The keys that it has restored from versions and the trash stay restored.
    pub async fn cancel(self, id: &str) -> Result<(), RecoveryError> {
        loop {
            let row = self.store.metadata.get::<RestoreTask>(&recovery::restore(id)).await?;
            let mut row = row.ok_or_else(|| RecoveryError::Unknown(format!("there is no restore {id:?}")))?;
            if row.record.ended.is_some() {
                return refuse(format!("the restore {id} is no longer running"));
            }
            row.record.error.get_or_insert_with(|| "it was cancelled".to_owned());
            if self.store.replace_row(recovery::restore(id), Some(row.revision), &row.record).await? {
                return Ok(());
            }
        }
    }

    /// Ends the unfinished restores to a time of a site that becomes the primary again. They would undo the other site's changes.
    pub(in crate::recovery) async fn end_those_of_earlier_term(
        self,
        transaction: &mut Transaction,
    ) -> Result<(), Error> {
        for (id, task) in self.list().await? {
            if task.ended.is_none() && matches!(task.source, RestoreSource::History { .. }) {
                let (ended, error) =
                    (Some(self.store.clock.now()), Some("the other site took over".to_owned()));
                transaction.put(recovery::restore(&id), &RestoreTask { ended, error, ..task });
            }
        }
        Ok(())
    }

    /// Does the next part of a restore, and returns its new state. After an error, the same call continues.
    pub async fn advance<P: Throttle>(self, id: &str, throttle: &P) -> Result<Option<RestoreTask>, Error> {
        let Some(row) = self.store.metadata.get::<RestoreTask>(&recovery::restore(id)).await? else {
            return Ok(None);
        };
        let mut task = row.record;
        self.store.folders().note_restore(&task.bucket).await?;
        let has_more = match &task.source {
            RestoreSource::History { .. } if task.error.is_some() => Ok(false),
            RestoreSource::History { .. } => self.advance_history(&mut task).await,
            RestoreSource::Backup { .. } => self.store.backups().advance_restore(&mut task, throttle).await,
        };
        match has_more {
            Ok(true) => {}
            Ok(false) => task.ended = Some(self.store.clock.now()),
            Err(RecoveryError::Store(error)) => return Err(error),
            Err(error) => task.error = Some(error.to_string()),
        }
        self.store.folders().note_restore(&task.bucket).await?;
        task.failures.truncate(FAILURES_MAX);
        failpoint!("store::restore::before_progress");
        // After a conflict, the restore was cancelled.
        self.store.replace_row(recovery::restore(id), Some(row.revision), &task).await?;
        Ok(Some(task))
    }

    /// Restores the next keys. Returns `false` after the last ones.
    async fn advance_history(self, task: &mut RestoreTask) -> Result<bool, RecoveryError> {
        let RestoreSource::History { bucket: source, prefix, to, .. } = &task.source else {
            return Ok(false);
        };
        let target = self.store.buckets().get_by_name(&task.bucket).await?;
        let Some(target) = target.filter(|target| target.record.id == task.bucket_id) else {
            return refuse("the bucket was deleted meanwhile");
        };
        let horizon = self.store.trash().after_horizon(*source, Some(*to)).await?;
        if horizon > Some(*to) && target.record.versioning()? != Versioning::Enabled {
            return refuse("entries of the trash that it needs have expired meanwhile");
        }
        let scope = RestoreScope {
            source: *source,
            rules: ExpiryRules::of(self.store, &target.record),
            target,
            prefix: prefix.clone(),
            to: *to,
            is_undo: self.is_undo(*source, *to).await?,
            started: Some(RestoreStart { at: task.started, marks_entries: task.marks_entries }),
        };
        self.end_shares_since_start(&scope, task.started).await?;
        let page = self.page(&scope, task.after.as_deref(), true).await?;
        self.end_shares_since_start(&scope, task.started).await?;
        add_counts(&mut task.counts, page.counts);
        task.kept += page.kept;
        task.expiring += page.expiring;
        task.damaged += page.damaged;
        task.failures.extend(page.failures);
        task.after = page.next;
        Ok(task.after.is_some())
    }
}

/// Adds counts to a sum.
pub const fn add_counts(sum: &mut RestoreCounts, more: RestoreCounts) {
    sum.keys += more.keys;
    sum.restored += more.restored;
    sum.bytes += more.bytes;
    sum.removed += more.removed;
    sum.failed += more.failed;
}

#[cfg(test)]
pub(in crate::recovery) mod tests;
