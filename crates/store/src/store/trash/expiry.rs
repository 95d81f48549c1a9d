//! Deletes entries of the trash for good: when their time is over, when the trash is too large, or on request.

use std::collections::HashSet;
use std::time::Duration;

use super::key_history::is_temporary;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::Expect;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys::trash;
use crate::meta::keys::trash::TrashFlags;
use crate::meta::keys::trash::TrashId;
use crate::meta::keys::trash::TrashKey;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records::BucketTrash;
use crate::meta::records::TrashExpiry;
use crate::meta::records::TrashSize;
use crate::store::Error;
use crate::store::Object;
use crate::store::trash::Trash;
use crate::store::trash::entries::KeySelection;
use crate::store::trash::entries::TrashEntry;
use crate::sys::failpoint::failpoint;

/// Maximum number of entries in one call.
const BATCH: usize = 500;

/// Number of parts from which a transaction takes no further entry.
const PARTS_PER_COMMIT: usize = 2000;

/// Longest time between the two entries of one rename.
const SAME_COMMIT: Duration = Duration::from_secs(1);

/// Returns whether the entries of a key after the arrival of a file show that it was deleted there, and has not returned.
fn ends_in_deletion(later: &[TrashEntry]) -> bool {
    // Only the entries of homes and team folders tell an overwrite from a deletion.
    let is_end = |it: &TrashEntry| match it.name.id.kind {
        TrashKind::Removed => !it.name.id.has(TrashFlags::CHARGED),
        kind => kind.has_content(),
    };
    let is_undone = |index: usize| {
        later[index + 1..]
            .iter()
            .find(|it| it.name.id.kind != TrashKind::Purged)
            .is_some_and(TrashEntry::is_restore)
    };
    let end = (0..later.len()).find(|index| is_end(&later[*index]) && !is_undone(*index));
    end.is_some_and(|index| later[index].name.id.kind != TrashKind::Renamed)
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
        let mut surplus = match bytes_max {
            Some(bytes_max) => self.size(id).await?.bytes.saturating_sub(bytes_max),
            None => 0,
        };
        let (now, mut due) = (self.store.clock.now(), Vec::new());
        for (row, expiry) in self.store.metadata.scan::<TrashExpiry>(trash::by_time(id), None, BATCH).await? {
            let name = TrashKey::of_time_row(&row)
                .ok_or_else(|| Error::internal("read the trash", row.describe()))?;
            if surplus == 0 && expiry.record.expires.max(name.id.at.plus(keep)) > now {
                break;
            }
            let Some(entry) = self.entry(&name).await? else { break };
            surplus = surplus.saturating_sub(entry.counted_bytes());
            due.push(entry);
        }
        let horizon = due.last().map(|entry| entry.name.id.at);
        let deleted = self.delete_entries(&due, horizon).await?;
        self.store.audit().audit_emptying("ExpireTrash", name, deleted);
        Ok(deleted)
    }

    /// Deletes some of the entries that were written up to `until`, of the selected keys that follow `after`.
    /// Returns what was deleted, and the entry after which the next call continues.
    pub async fn empty(
        self,
        (bucket, keys): (BucketId, KeySelection<'_>),
        until: Timestamp,
        after: Option<&TrashKey>,
    ) -> Result<(TrashSize, Option<TrashKey>), Error> {
        let mut entries = self.selected(bucket, keys, after, BATCH).await?;
        let next = entries.get(BATCH - 1).map(|last| last.name.clone());
        entries.retain(|entry| entry.name.id.at <= until);
        // The other keys keep their history.
        let horizon =
            entries.iter().map(|entry| entry.name.id.at).max().filter(|_| keys == KeySelection::ALL);
        // The oldest copies go first, so the entries still lead to all that is left after an interruption.
        let mut all = self.earlier_copies(keys, &entries).await?;
        all.reverse();
        all.extend(entries);
        Ok((self.delete_entries(&all, horizon).await?, next))
    }

    /// Returns the further entries that renames have left of these contents, newest first. A file that was deleted at one selected key
    /// leads to all its earlier keys. Other files lead only to temporary ones, which no operator knows.
    async fn earlier_copies(
        self,
        keys: KeySelection<'_>,
        entries: &[TrashEntry],
    ) -> Result<Vec<TrashEntry>, Error> {
        let is_exact = matches!(keys, KeySelection::Exact(_));
        let (mut known, mut copies) =
            (HashSet::<_>::from_iter(entries.iter().map(|it| it.name.entry())), Vec::new());
        for (index, entry) in entries.iter().enumerate() {
            let Some(from) = entry.renamed_from() else { continue };
            let is_whole = is_exact && ends_in_deletion(&entries[index + 1..]);
            let mut arrivals = Vec::from_iter((is_whole || is_temporary(from)).then(|| entry.clone()));
            while let Some(arrival) = arrivals.pop() {
                let Some(departure) = self.departure_of(&arrival).await? else { continue };
                let mut found = if is_whole { self.entries_with(&departure).await? } else { vec![departure] };
                found.retain(|it| known.insert(it.name.entry()));
                arrivals.extend(found.iter().filter(|it| it.renamed_from().is_some()).cloned());
                copies.extend(found.into_iter().rev());
            }
        }
        Ok(copies)
    }

    /// Returns the entry that the rename of an arrival has left at the earlier key.
    async fn departure_of(self, arrival: &TrashEntry) -> Result<Option<TrashEntry>, Error> {
        let (Some(from), TrashKey { bucket, id, .. }) = (arrival.renamed_from(), &arrival.name) else {
            return Ok(None);
        };
        let after = TrashKey { bucket: *bucket, key: from.to_owned(), id: *id }.entry();
        let next = self.scan(trash::entries_of(*bucket, from), Some(after), 1).await?.pop();
        Ok(next
            .filter(|it| it.name.id.kind == TrashKind::Renamed && it.name.id.at.since(id.at) < SAME_COMMIT))
    }

    /// Returns a departure with the entries that go with it, oldest first. In a home or team folder, these are all entries of its file
    /// at this key, whose versions would otherwise count as deleted files. Elsewhere it is only the arrival of the same content.
    async fn entries_with(self, departure: &TrashEntry) -> Result<Vec<TrashEntry>, Error> {
        let TrashKey { bucket, key, id } = &departure.name;
        let history = self.history_at(*bucket, key, *id).await?;
        let Some(last) = history.entries.iter().position(|it| it.name.id == *id) else {
            return Ok(vec![departure.clone()]);
        };
        let until = TrashId { kind: TrashKind::Purged, ..*id };
        let is_of_file = |(index, it): &(usize, &TrashEntry)| {
            it.name.id <= until && it.name.id.has(TrashFlags::CHARGED) && history.is_one_file(*index, last)
        };
        if id.has(TrashFlags::CHARGED) {
            return Ok(history
                .entries
                .iter()
                .enumerate()
                .filter(is_of_file)
                .map(|(_, it)| it.clone())
                .collect());
        }
        let before = history.entries[..last]
            .iter()
            .rfind(|it| !matches!(it.name.id.kind, TrashKind::Changed | TrashKind::Purged));
        Ok(before.filter(|it| it.renamed_from().is_some()).into_iter().chain([departure]).cloned().collect())
    }

    /// Deletes entries of one bucket, and moves its horizon forward to this time.
    pub async fn delete_entries(
        self,
        entries: &[TrashEntry],
        horizon: Option<Timestamp>,
    ) -> Result<TrashSize, Error> {
        let deleted = self.try_delete_entries(entries, horizon).await?;
        deleted.ok_or_else(|| Error::unavailable("the trash has changed meanwhile; try again"))
    }

    /// The same. Returns `None` if one of them has changed meanwhile.
    pub(super) async fn try_delete_entries(
        self,
        mut entries: &[TrashEntry],
        horizon: Option<Timestamp>,
    ) -> Result<Option<TrashSize>, Error> {
        let mut deleted = TrashSize::default();
        while let Some(first) = entries.first() {
            let (mut transaction, mut parts) = (Transaction::new(), 0);
            if let Some(horizon) = horizon {
                self.advance_horizon(&mut transaction, trash::horizon(first.name.bucket), horizon).await?;
            }
            while let Some((entry, rest)) = entries.split_first().filter(|_| parts < PARTS_PER_COMMIT) {
                self.delete_entry(&mut transaction, entry).await?;
                parts += entry.version.record.body.layout.parts_count().unwrap_or(1);
                (deleted.entries, deleted.bytes) =
                    (deleted.entries + 1, deleted.bytes + entry.counted_bytes());
                entries = rest;
            }
            failpoint!("store::trash::before_delete");
            if !self.store.try_commit(transaction).await? {
                return Ok(None);
            }
        }
        Ok(Some(deleted))
    }

    /// Adds the deletion of an entry and of its content to a transaction.
    pub(crate) async fn delete_entry(
        self,
        transaction: &mut Transaction,
        entry: &TrashEntry,
    ) -> Result<(), Error> {
        let (objects, Object { row, record, .. }) = (self.store.objects(), &entry.version);
        entry.delete_rows(transaction);
        let has_files = objects.release_content(transaction, || row.clone(), record).await?;
        if has_files && record.body.archived.is_some() && self.owns_archived(entry).await? {
            objects.release_archived(transaction, record);
        }
        Ok(())
    }

    /// Returns whether an entry is the only user of its files in the archive. A standby shares them with its primary, which
    /// may also have sent it the version again, or an entry of its own for it.
    async fn owns_archived(self, entry: &TrashEntry) -> Result<bool, Error> {
        let id = |object: &Object| object.record.body.archived.as_ref().map(|archived| archived.id);
        let live = self.store.objects().all_versions(entry.name.bucket, &entry.name.key).await?;
        let entries = self.scan(trash::entries_of(entry.name.bucket, &entry.name.key), None, BATCH).await?;
        let others = entries.iter().filter(|other| other.name != entry.name).map(|other| &other.version);
        Ok(self.store.role().current().await?.is_primary()
            && live.iter().chain(others).all(|version| id(version) != id(&entry.version)))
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
