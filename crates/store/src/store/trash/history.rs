//! Reads the trash as people see it: deleted files, and the earlier versions of a file. People also purge files here.

use std::collections::HashSet;
use std::collections::VecDeque;

use super::key_history::FileAt;
use super::key_history::SAVE_TIME;
use super::key_history::is_same_write;
use super::key_history::is_temporary;
use super::pages::PAGE;
use super::versioned::join_pages;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::meta::Expect;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::trash::TrashId;
use crate::meta::keys::trash::TrashKey;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records::TrashExpiry;
use crate::store::Bucket;
use crate::store::Error;
use crate::store::Object;
use crate::store::sharing::is_folder;
use crate::store::trash::Trash;
use crate::store::trash::entries::TrashEntry;
use crate::store::trash::entries::write_rows;

/// Number of earlier versions that a file shows.
pub const VERSIONS_MAX: usize = 200;

/// Number of renames that the list of versions follows.
const RENAMES_MAX: usize = 64;

/// A key, and one of the files that have had it.
type FilePlace = (String, FileAt);

impl Trash<'_> {
    /// Returns a page of the deleted files that can return to their keys, and the key after which the next page begins.
    pub async fn deleted(
        self,
        bucket: BucketId,
        path: &str,
        after: Option<&str>,
    ) -> Result<(Vec<TrashEntry>, Option<String>), Error> {
        let hidden = self.hidden_files(bucket, path, after).await?;
        Ok(join_pages(hidden, self.last_deleted((bucket, path), after, false).await?))
    }

    /// Like [`Self::deleted`], for the files whose key another file has now.
    pub async fn replaced(
        self,
        bucket: BucketId,
        path: &str,
        after: Option<&str>,
    ) -> Result<(Vec<TrashEntry>, Option<String>), Error> {
        self.last_deleted((bucket, path), after, true).await
    }

    async fn last_deleted(
        self,
        (bucket, path): (BucketId, &str),
        after: Option<&str>,
        is_taken: bool,
    ) -> Result<(Vec<TrashEntry>, Option<String>), Error> {
        let (histories, next) = self.histories(bucket, path, after).await?;
        let wanted = histories.iter().filter(|history| history.is_taken() == is_taken);
        Ok((wanted.filter_map(|history| history.deleted_files().next().cloned()).collect(), next))
    }

    /// Returns the earlier versions of a file, newest first. Those from before a rename have its earlier key.
    pub async fn versions(self, bucket: BucketId, key: &str) -> Result<Vec<TrashEntry>, Error> {
        self.versions_of(bucket, (key.to_owned(), FileAt::Now)).await
    }

    /// The same for any of the files that have had a key.
    pub(super) async fn versions_of(
        self,
        bucket: BucketId,
        file: FilePlace,
    ) -> Result<Vec<TrashEntry>, Error> {
        // Windows and davfs2 create a file empty before they write the content.
        let is_placeholder = |TrashEntry { name, version }: &TrashEntry| {
            let head = &version.record.head;
            head.size == 0 && (is_temporary(&name.key) || name.id.at.distance(head.modified) <= SAVE_TIME)
        };
        let entries = self.entries_of_file(bucket, file).await?;
        let mut versions =
            Vec::from_iter(entries.into_iter().filter(|entry| entry.is_removal() && !is_placeholder(entry)));
        versions.sort_by_key(|entry| std::cmp::Reverse(entry.name.id));
        versions.truncate(VERSIONS_MAX);
        Ok(versions)
    }

    /// Returns the entries that a file has got, also at its earlier keys.
    pub(super) async fn entries_of_file(
        self,
        bucket: BucketId,
        file: FilePlace,
    ) -> Result<Vec<TrashEntry>, Error> {
        let (mut entries, mut next) = (Vec::new(), VecDeque::from([file]));
        for _ in 0..=RENAMES_MAX {
            let Some(place) = next.pop_front() else { break };
            entries.extend(self.trace(bucket, place, &mut next).await?);
        }
        Ok(entries)
    }

    /// Returns the entries that a file has got at one key, and adds the places of its earlier entries to `next`. A file that was
    /// renamed over another one has those of both.
    async fn trace(
        self,
        bucket: BucketId,
        (key, file): FilePlace,
        next: &mut VecDeque<FilePlace>,
    ) -> Result<Vec<TrashEntry>, Error> {
        let history = match file {
            FileAt::Now => self.history(bucket, &key).await?,
            FileAt::Entry(id) | FileAt::Before(id) | FileAt::Rename(id) => {
                self.history_at(bucket, &key, id).await?
            }
        };
        let entries = Vec::from_iter(history.entries_of(file).into_iter().cloned());
        for entry in &entries {
            match entry.renamed_from().map(|from| (from.to_owned(), FileAt::Rename(entry.name.id))) {
                // A file can have had many temporary names, which have no versions.
                Some(origin) if is_temporary(&origin.0) => next.push_back(origin),
                Some(origin) => next.push_front(origin),
                None => {}
            }
        }
        let first = entries.first().map(|first| first.name.id);
        let is_cut = |first: &TrashId| history.entries.len() >= PAGE && history.entries[0].name.id == *first;
        next.extend(first.filter(is_cut).map(|first| (key, FileAt::Before(first))));
        Ok(entries)
    }

    /// Takes a deleted file and its earlier versions away from people. The operator can restore them until they expire.
    /// Returns `false` if their entries have changed meanwhile.
    pub async fn purge_file(self, bucket: &Bucket, deleted: &TrashKey) -> Result<bool, Error> {
        let (mut last, mut next) =
            (Vec::new(), VecDeque::from([(deleted.key.clone(), FileAt::Entry(deleted.id))]));
        while let Some(place) = next.pop_front() {
            last.extend(self.trace(deleted.bucket, place, &mut next).await?.pop());
        }
        // The oldest keys go first, so the file still leads to all that is left after an interruption.
        for some in last.rchunks(PAGE) {
            if !self.purge_up_to(bucket, some.iter()).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Purges each of these entries with the earlier ones that its file has at the same key. Returns `false` if one has changed meanwhile.
    pub async fn purge_up_to(
        self,
        bucket: &Bucket,
        last: impl Iterator<Item = &TrashEntry>,
    ) -> Result<bool, Error> {
        let (mut transaction, mut names) = (Transaction::new(), HashSet::new());
        for TrashEntry { name, version } in last {
            let purge = TrashKey { id: TrashId { kind: TrashKind::Purged, ..name.id }, ..name.clone() };
            if !names.insert(purge.entry()) {
                continue;
            }
            transaction.expect(Expect::Revision(version.row.clone(), version.revision));
            transaction.expect(Expect::Absent(purge.entry()));
            // Entries expire in the order of their ids, so it stays as long as those that it purges.
            let expiry = TrashExpiry { bucket: bucket.record.name.clone(), expires: name.id.at };
            write_rows(&mut transaction, &purge, &self.without_content(VersionId::NULL), &expiry);
        }
        Ok(names.is_empty() || self.store.try_commit(transaction).await?)
    }

    /// Returns whether a folder has got its name after a time, so that files which were deleted before were never in it.
    pub async fn is_newer_folder(
        self,
        bucket: BucketId,
        folder: &str,
        than: Timestamp,
    ) -> Result<bool, Error> {
        let marker = self.store.objects().read_row(keys::current(bucket, folder)).await?;
        let is_newer = match &marker {
            Some(marker) => marker.record.head.modified > than,
            // Only its links show since when a folder without a marker exists.
            None => {
                let later = Timestamp::from_millis(than.as_millis() + 1);
                !self.store.sharing().links_since(bucket, folder, later).await?.is_empty()
            }
        };
        let entries = self.entries_after(bucket, folder, than).await?;
        let is_undone = |index: usize| {
            let is_current = |marker: &Object| is_same_write(&marker.record, &entries[index].version.record);
            marker.as_ref().is_some_and(is_current)
                && entries.get(index + 1).is_some_and(TrashEntry::is_restore)
        };
        Ok(is_newer || changes_hands(&entries, is_undone))
    }

    /// Returns whether a key has had another file or folder after a time: by a rename, or by a deletion.
    pub async fn has_changed_hands(
        self,
        bucket: BucketId,
        key: &str,
        after: Timestamp,
    ) -> Result<bool, Error> {
        Ok(changes_hands(&self.entries_after(bucket, key, after).await?, |_| false))
    }

    async fn entries_after(
        self,
        bucket: BucketId,
        key: &str,
        time: Timestamp,
    ) -> Result<Vec<TrashEntry>, Error> {
        let mut entries = self.last_entries(bucket, key).await?;
        entries.retain(|entry| entry.name.id.at > time);
        Ok(entries)
    }
}

/// Returns whether the entries of a key show a rename, or a deletion that is not undone.
fn changes_hands(entries: &[TrashEntry], is_undone: impl Fn(usize) -> bool) -> bool {
    let is_other = |(index, entry): (usize, &TrashEntry)| match entry.name.id.kind {
        TrashKind::Renamed => true,
        TrashKind::Deleted => !is_undone(index),
        _ => is_folder(&entry.name.key) && entry.is_removal(),
    };
    let is_save = |index: usize| {
        entries[index].completes_save() && index > 0 && entries[index - 1].name.id.kind == TrashKind::Removed
    };
    let has_arrived =
        (0..entries.len()).any(|index| entries[index].renamed_from().is_some() && !is_save(index));
    // So many entries may have pushed out that of a rename.
    entries.len() >= PAGE || has_arrived || entries.iter().enumerate().any(is_other)
}
