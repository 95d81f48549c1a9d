//! Deletes entries of the trash for good: when their time is over, or when the trash is too large.

use std::time::Duration;

use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::Expect;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys::trash;
use crate::meta::keys::trash::TrashFlags;
use crate::meta::keys::trash::TrashKey;
use crate::meta::records::BucketTrash;
use crate::meta::records::TrashExpiry;
use crate::meta::records::TrashSize;
use crate::store::Error;
use crate::store::Object;
use crate::store::trash::Trash;
use crate::store::trash::entries::TrashEntry;
use crate::sys::failpoint::failpoint;

/// Maximum number of entries in one call.
pub(super) const BATCH: usize = 500;

/// Number of parts from which a transaction takes no further entry.
const PARTS_PER_COMMIT: usize = 2000;

const HAS_CHANGED: &str = "the trash has changed meanwhile; try again";

/// Returns whether an entry has a lock in force that a failback has removed from the bucket, because the other site never got it.
pub(super) fn is_locked(TrashEntry { name, version }: &TrashEntry, now: Timestamp) -> bool {
    name.id.has(TrashFlags::COMPARED) && version.record.body.is_locked(now, false)
}

impl Trash<'_> {
    /// Returns the id and the name of the next bucket that has entries, in the order of ids. It may have been deleted.
    pub async fn next_bucket(self, after: Option<BucketId>) -> Result<Option<(BucketId, String)>, Error> {
        let after = after.map(|bucket| trash::behind(trash::by_time(bucket)));
        let mut rows = self.store.metadata.scan::<TrashExpiry>(trash::all_by_time(), after, 1).await?;
        Ok(rows
            .pop()
            .and_then(|(row, expiry)| Some((TrashKey::of_time_row(&row)?.bucket, expiry.record.bucket))))
    }

    /// Deletes the oldest entries of a bucket that have expired, or that exceed its size limit. Returns what was deleted.
    pub async fn expire(self, id: BucketId, name: &str) -> Result<TrashSize, Error> {
        let bucket = self.store.buckets().get_by_name(name).await?.filter(|bucket| bucket.record.id == id);
        let (keep, bytes_max) = match &bucket {
            Some(bucket) => {
                let setting = bucket.record.configuration::<BucketTrash>()?.unwrap_or_default();
                let drops_early = bucket.record.trash_bytes_for_uploads()?.is_none();
                (self.keep_of(&bucket.record)?.unwrap_or_default(), setting.bytes_max.filter(|_| drops_early))
            }
            None => (Duration::ZERO, None),
        };
        let surplus = match bytes_max {
            Some(bytes_max) => self.size(id).await?.bytes.saturating_sub(bytes_max),
            None => 0,
        };
        let due = self.due_entries(id, keep, surplus).await?;
        let horizon = due.last().map(|entry| entry.name.id.at);
        let mut deleted = TrashSize::default();
        let result = match self.try_delete_entries(&due, horizon, &mut deleted).await {
            Ok(false) => self.expire_singly(&due, &mut deleted).await,
            result => result.map(drop),
        };
        self.store.audit().audit_emptying("ExpireTrash", name, deleted);
        result.map(|()| deleted)
    }

    /// Deletes each entry in a commit of its own, so that one whose key keeps changing holds up no other. Fails if none is deleted.
    pub(crate) async fn expire_singly(
        self,
        due: &[TrashEntry],
        deleted: &mut TrashSize,
    ) -> Result<(), Error> {
        let mut has_conflict = false;
        for TrashEntry { name, .. } in due {
            let Some(entry) = self.entry(name).await? else { continue };
            has_conflict |= !self.try_delete_entries(&[entry], Some(name.id.at), deleted).await?;
        }
        if has_conflict && deleted.entries == 0 { Err(Error::unavailable(HAS_CHANGED)) } else { Ok(()) }
    }

    /// Returns a batch of the oldest entries that have expired, or that make up a surplus of bytes.
    async fn due_entries(
        self,
        id: BucketId,
        keep: Duration,
        mut surplus: u64,
    ) -> Result<Vec<TrashEntry>, Error> {
        let (now, mut due, mut after) = (self.store.clock.now(), Vec::new(), None);
        loop {
            let rows = self.store.metadata.scan::<TrashExpiry>(trash::by_time(id), after, BATCH).await?;
            after = rows.get(BATCH - 1).map(|(row, _)| row.clone());
            for (row, expiry) in rows {
                let name = TrashKey::of_time_row(&row)
                    .ok_or_else(|| Error::internal("read the trash", row.describe()))?;
                if due.len() == BATCH
                    || surplus == 0 && expiry.record.expires.max(name.id.at.plus(keep)) > now
                {
                    return Ok(due);
                }
                let Some(entry) = self.entry(&name).await? else { return Ok(due) };
                // A locked entry does not count against the limit, or it would displace all later ones.
                surplus = surplus.saturating_sub(entry.counted_bytes());
                due.extend((!is_locked(&entry, now)).then_some(entry));
            }
            if after.is_none() {
                return Ok(due);
            }
        }
    }

    /// Deletes entries of one bucket, and moves its horizon forward to this time.
    pub async fn delete_entries(
        self,
        entries: &[TrashEntry],
        horizon: Option<Timestamp>,
    ) -> Result<TrashSize, Error> {
        let mut deleted = TrashSize::default();
        let is_done = self.try_delete_entries(entries, horizon, &mut deleted).await?;
        is_done.then_some(deleted).ok_or_else(|| Error::unavailable(HAS_CHANGED))
    }

    /// The same, in one or more commits, each of which is added to `deleted`. Returns `false` if an entry has changed meanwhile.
    pub(super) async fn try_delete_entries(
        self,
        mut entries: &[TrashEntry],
        horizon: Option<Timestamp>,
        deleted: &mut TrashSize,
    ) -> Result<bool, Error> {
        while let Some(first) = entries.first() {
            let (mut transaction, mut parts) = (Transaction::new(), 0);
            if let Some(horizon) = horizon {
                self.advance_horizon(&mut transaction, trash::horizon(first.name.bucket), horizon).await?;
            }
            let all = entries;
            while let Some((entry, rest)) = entries.split_first().filter(|_| parts < PARTS_PER_COMMIT) {
                self.delete_entry_after(&mut transaction, entry, &all[..all.len() - entries.len()]).await?;
                parts += entry.version.record.body.layout.parts_count().unwrap_or(1);
                entries = rest;
            }
            failpoint!("store::trash::before_delete");
            if !self.store.try_commit(transaction).await? {
                return Ok(false);
            }
            for entry in &all[..all.len() - entries.len()] {
                (deleted.entries, deleted.bytes) =
                    (deleted.entries + 1, deleted.bytes + entry.counted_bytes());
            }
        }
        Ok(true)
    }

    /// Adds the deletion of an entry and of its content to a transaction.
    pub(crate) async fn delete_entry(
        self,
        transaction: &mut Transaction,
        entry: &TrashEntry,
    ) -> Result<(), Error> {
        self.delete_entry_after(transaction, entry, &[]).await
    }

    /// The same in a transaction that deletes the entries `earlier` too. Otherwise each would leave shared archived files to the other.
    pub(super) async fn delete_entry_after(
        self,
        transaction: &mut Transaction,
        entry: &TrashEntry,
        earlier: &[TrashEntry],
    ) -> Result<(), Error> {
        let TrashEntry { name, version: Object { row, record, .. } } = entry;
        entry.delete_rows(transaction);
        let has_files = self.store.objects().release_content(transaction, || row.clone(), record).await?;
        // A standby shares the archive with its primary, which deletes there.
        if has_files && record.body.archived.is_some() && self.store.role().current().await?.is_primary() {
            let is_leaving =
                |other: &RowKey| other == row || earlier.iter().any(|it| it.version.row == *other);
            let version = ((name.bucket, name.key.as_str()), record);
            self.store.archive_queue().release(transaction, version, is_leaving).await?;
        }
        Ok(())
    }

    /// Deletes the expired rows among a page of deleted buckets and replaced settings. A deleted bucket stays as long as it has
    /// entries. Returns the last row of the page.
    pub async fn expire_buckets(self, after: Option<RowKey>) -> Result<Option<RowKey>, Error> {
        let rows = self.bucket_rows(None, after).await?;
        for (row, trashed) in rows.iter().filter(|(_, row)| row.record.expires <= self.store.clock.now()) {
            let (id, mut transaction) = (trashed.record.bucket.id, Transaction::new());
            if trashed.record.is_deleted && self.store.metadata.usage(id).await?.is_none() {
                if self.size(id).await?.entries > 0 {
                    continue;
                }
                transaction.drop_usage(trash::counters(id));
                transaction.delete(trash::horizon(id));
            }
            transaction.expect(Expect::Revision(row.clone(), trashed.revision));
            transaction.delete(row.clone());
            self.store.try_commit(transaction).await?;
        }
        Ok(rows.into_iter().last().map(|(row, _)| row))
    }
}
