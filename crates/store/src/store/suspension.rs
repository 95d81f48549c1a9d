//! The links and shares of deleted files in homes and team folders. They are suspended with the entry of the trash
//! ([`suspended`]), or with that of the version which a delete marker hides. They resume when people restore the file or a program
//! completes its save.
//!
//! Invariants:
//! - A grant resumes only for the content that was deleted, and in a folder only if it has shown every file that was there
//!   or in the trash when the restore began.
//! - The restores of an operator resume no grant, because they also undo the work of intruders.

use std::time::Duration;

use super::Error;
use super::Object;
use super::sharing::GrantHeir;
use super::sharing::SharedPaths;
use super::sharing::is_folder;
use super::trash::key_history::is_save;
use super::trash::saves::is_beside;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::Expect;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::SystemRow;
use crate::meta::keys::suspended;
use crate::meta::keys::trash::TrashKey;
use crate::meta::records;
use crate::meta::records::Empty;
use crate::meta::records::SharedPath;
use crate::s3::versioning::Versioning;

/// Lists that are read at once. An expiry reads a history for each.
const PAGE: usize = 100;

/// Age from which a list can expire. With several databases, it can become visible a moment before its entry.
const AGE_MIN: Duration = Duration::from_secs(60);

fn suspended_key(entry: &TrashKey) -> String {
    suspended::key(&entry.key, entry.id)
}

impl SharedPaths<'_> {
    /// Returns the keys with links or shares that begin with `prefix`, and then those of the suspended ones.
    pub async fn all_keys(self, bucket: BucketId, prefix: &str) -> Result<Vec<String>, Error> {
        let mut keys = self.keys(bucket, prefix).await?;
        keys.extend(self.suspensions(bucket, prefix).await?.iter().map(suspended_key));
        Ok(keys)
    }

    /// Returns the entries with suspended grants whose keys begin with `prefix`.
    async fn suspensions(self, bucket: BucketId, prefix: &str) -> Result<Vec<TrashKey>, Error> {
        let (mut entries, mut after) = (Vec::new(), None);
        loop {
            let rows =
                self.store.metadata.scan::<Empty>(suspended::lists(bucket, prefix), after, PAGE).await?;
            let found = rows.iter().filter_map(|(row, _)| suspended::entry_in(row));
            entries.extend(found.filter(|entry| entry.key.starts_with(prefix)));
            after = rows.get(PAGE - 1).map(|(row, _)| row.clone());
            if after.is_none() {
                return Ok(entries);
            }
        }
    }

    /// Ends the grants that were suspended with these entries of a bucket.
    pub(crate) async fn end_suspended(
        self,
        bucket: BucketId,
        ends: impl Fn(&TrashKey) -> bool,
    ) -> Result<(), Error> {
        for entry in self.suspensions(bucket, "").await?.iter().filter(|entry| ends(entry)) {
            self.follow_path(bucket, &suspended_key(entry), None).await?;
        }
        Ok(())
    }

    /// Ends the links and shares of a folder and of its subfolders before a task deletes them. Those that the deletion of a marker
    /// will suspend stay until then.
    pub(super) async fn end_before_deletion(
        self,
        bucket: &records::Bucket,
        folder: &str,
    ) -> Result<(), Error> {
        let suspends =
            super::folder_marks::has_marks(bucket) && bucket.versioning()? != Versioning::Suspended;
        for key in self.keys(bucket.id, folder).await?.into_iter().filter(|key| is_folder(key)) {
            if !suspends || self.store.objects().read_row(keys::current(bucket.id, &key)).await?.is_none() {
                self.follow_path(bucket.id, &key, None).await?;
            }
        }
        Ok(())
    }

    /// Resumes the links and shares of a file, or of all in a folder, after a task that began at `started` has restored them.
    pub(super) async fn resume(
        self,
        bucket: &records::Bucket,
        path: &str,
        started: Timestamp,
    ) -> Result<(), Error> {
        for entry in self.suspensions(bucket.id, path).await? {
            if is_folder(path) || entry.key == path {
                self.resume_one(bucket, &entry, started).await?;
            }
        }
        Ok(())
    }

    async fn resume_one(
        self,
        bucket: &records::Bucket,
        entry: &TrashKey,
        started: Timestamp,
    ) -> Result<(), Error> {
        let (from, mut retry) = (suspended_key(entry), self.store.commit_retry(&entry.key));
        loop {
            retry.next_attempt().await?;
            let Some(object) = self.store.trash().restored_object(entry, started).await? else {
                return Ok(());
            };
            if is_folder(&entry.key) {
                self.end_exposing(bucket, (entry, &object), &from, started).await?;
            }
            let mut transaction = Transaction::new();
            transaction.expect(Expect::Revision(object.row, object.revision));
            self.rebind(&mut transaction, (entry.bucket, &from), Some(GrantHeir::Resumed(&entry.key)))
                .await?;
            if self.store.try_commit(transaction).await? {
                return Ok(());
            }
        }
    }

    /// Ends those suspended grants of a restored folder that have not shown all its files.
    async fn end_exposing(
        self,
        bucket: &records::Bucket,
        (folder, marker): (&TrashKey, &Object),
        from: &str,
        started: Timestamp,
    ) -> Result<(), Error> {
        let Some(complete) = self.store.trash().last_complete(bucket, (folder, marker), started).await?
        else {
            return self.follow_path(folder.bucket, from, None).await;
        };
        let later = Timestamp::from_millis(complete.as_millis() + 1);
        let has_moved = self.get(folder.bucket, from).await?.moves.iter().any(|last| last.at >= later);
        self.end_since(folder.bucket, from, if has_moved { Timestamp::default() } else { later }).await
    }

    /// Resumes the links and shares of a key in the transaction that renames the file `from` to it, if that completes a
    /// save: a program has written the new content at `written`, and then deleted the old file.
    pub(super) async fn resume_after_save(
        self,
        transaction: &mut Transaction,
        (bucket, key): (BucketId, &str),
        (from, written): (&str, Timestamp),
    ) -> Result<(), Error> {
        let age = self.store.now().distance(written);
        if !is_beside(key, from) || !is_save(from, key, age) {
            return Ok(());
        }
        let is_of_save = |entry: &TrashKey| entry.key == key && written <= entry.id.at;
        let Some(entry) = self.suspensions(bucket, key).await?.into_iter().rfind(is_of_save) else {
            return Ok(());
        };
        // One transaction can change the list of a key only once, and the rename brings that of the temporary file.
        if self.store.trash().is_last(&entry).await? && self.get(bucket, from).await? == SharedPath::default()
        {
            self.rebind(transaction, (bucket, &suspended_key(&entry)), Some(GrantHeir::Resumed(key))).await?;
        }
        Ok(())
    }

    /// Resumes those links and shares of a deleted backup file that it had taken along from `key`, in the transaction that writes
    /// the new content there. `from` is its earlier key, if it arrives by a rename.
    pub(super) async fn resume_from_backup(
        self,
        transaction: &mut Transaction,
        key: &str,
        from: Option<&str>,
        backup: &TrashKey,
    ) -> Result<(), Error> {
        // One transaction can change the list of a key only once, and the rename brings that of the temporary file.
        if let Some(from) = from
            && self.get(backup.bucket, from).await? != SharedPath::default()
        {
            return Ok(());
        }
        self.rebind(transaction, (backup.bucket, &suspended_key(backup)), Some(GrantHeir::Saved(key))).await
    }

    /// Ends the grants that can no longer resume, among a page of lists. Returns the row after which the next call continues.
    /// A list that fails is passed to `set_aside`, and the others go on.
    pub async fn expire_suspended(
        self,
        after: Option<RowKey>,
        set_aside: impl Fn(Error),
    ) -> Result<Option<RowKey>, Error> {
        let rows = self.store.metadata.scan::<Empty>(SystemRow::SuspendedPath.row(), after, PAGE).await?;
        // A standby gets these changes from its primary.
        if rows.is_empty() || !self.store.role().current().await?.is_primary() {
            return Ok(None);
        }
        for entry in rows.iter().filter_map(|(row, _)| suspended::entry_in(row)) {
            self.expire_one(&entry).await.unwrap_or_else(&set_aside);
        }
        Ok(rows.get(PAGE - 1).map(|(row, _)| row.clone()))
    }

    async fn expire_one(self, entry: &TrashKey) -> Result<(), Error> {
        if self.store.now().distance(entry.id.at) < AGE_MIN || self.store.trash().is_visible(entry).await? {
            return Ok(());
        }
        self.follow_path(entry.bucket, &suspended_key(entry), None).await
    }
}
