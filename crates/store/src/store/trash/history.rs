//! Reads the trash as people see it: deleted files, and the earlier versions of a file.

use std::collections::VecDeque;

use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::keys::trash;
use crate::meta::keys::trash::TrashId;
use crate::meta::keys::trash::TrashKind;
use crate::store::Error;
use crate::store::Object;
use crate::store::sharing::is_folder;
use crate::store::trash::Trash;
use crate::store::trash::entries::TrashEntry;

/// Entries that are read at once.
const PAGE: usize = 1000;

/// Number of the last entries of a key that its history has.
const ENTRIES_MAX: usize = 200;

/// Number of renames that a history follows.
const RENAMES_MAX: usize = 16;

impl TrashEntry {
    /// Returns whether the entry has an object that was deleted or overwritten.
    fn is_removed_object(&self) -> bool {
        self.name.id.kind == TrashKind::Removed && !self.version.record.head.is_delete_marker
    }
}

impl Trash<'_> {
    /// Returns a page of the deleted files of a folder, or one deleted file, and the key after which the next page begins.
    pub async fn deleted(
        self,
        bucket: BucketId,
        path: &str,
        after: Option<&str>,
    ) -> Result<(Vec<TrashEntry>, Option<String>), Error> {
        self.removed((bucket, path), after, |_, current| current.is_none()).await
    }

    /// Like [`Self::deleted`], for the files whose key has another content now.
    pub async fn replaced(
        self,
        bucket: BucketId,
        path: &str,
        after: Option<&str>,
    ) -> Result<(Vec<TrashEntry>, Option<String>), Error> {
        let differs = |entry: &TrashEntry, current: Option<&Object>| {
            current.is_some_and(|current| current.record.head.etag != entry.version.record.head.etag)
        };
        self.removed((bucket, path), after, differs).await
    }

    /// Returns a page of the last removed object of each key. `is_wanted` also gets the current object of the key.
    async fn removed(
        self,
        (bucket, path): (BucketId, &str),
        after: Option<&str>,
        is_wanted: impl Fn(&TrashEntry, Option<&Object>) -> bool,
    ) -> Result<(Vec<TrashEntry>, Option<String>), Error> {
        let mut entries = match is_folder(path) {
            true => {
                let after = after.map(|key| trash::behind(trash::entries_of(bucket, key)));
                self.scan(trash::entries_from(bucket, path), after, PAGE).await?
            }
            false => self.last_entries(bucket, path, None).await?.into(),
        };
        let next = entries.get(PAGE - 1).map(|last| last.name.key.clone());
        if let Some(key) = &next {
            entries.extend(self.last_entries(bucket, key, None).await?);
        }
        entries.retain(|entry| entry.name.id.kind != TrashKind::Changed);
        let mut deleted = Vec::new();
        for last in entries.chunk_by(|one, other| one.name.key == other.name.key).filter_map(<[_]>::last) {
            let current = crate::meta::keys::current(bucket, &last.name.key);
            if last.is_removed_object()
                && is_wanted(last, self.store.objects().read_row(current).await?.as_ref())
            {
                deleted.push(last.clone());
            }
        }
        Ok((deleted, next))
    }

    /// Returns the earlier versions of a file, newest first. Those from before a rename have its earlier key.
    pub async fn versions(self, bucket: BucketId, key: &str) -> Result<Vec<TrashEntry>, Error> {
        let (mut versions, mut next) = (Vec::new(), Some((key.to_owned(), None)));
        for _ in 0..=RENAMES_MAX {
            let Some((key, before)) = next.take() else { break };
            for entry in self.last_entries(bucket, &key, before).await?.into_iter().rev() {
                if let Some(origin) = entry.renamed_from() {
                    next = Some((origin.to_owned(), Some(entry.name.id)));
                }
                // The entries before a rename belong to another file that had this key.
                if next.is_some() || entry.name.id.kind == TrashKind::Renamed {
                    break;
                }
                versions.extend(Some(entry).filter(TrashEntry::is_removed_object));
            }
        }
        versions.truncate(ENTRIES_MAX);
        Ok(versions)
    }

    /// Returns whether a key has had another file or folder after a time: by a rename, or by the deletion of a folder.
    pub(crate) async fn has_changed_hands(
        self,
        bucket: BucketId,
        key: &str,
        after: Timestamp,
    ) -> Result<bool, Error> {
        let is_other = |entry: &TrashEntry| {
            entry.name.id.kind == TrashKind::Renamed
                || entry.renamed_from().is_some()
                || is_folder(key) && entry.is_removed_object()
        };
        let mut entries = self.last_entries(bucket, key, None).await?;
        entries.retain(|entry| entry.name.id.at > after);
        // So many entries may have pushed out that of a rename.
        Ok(entries.len() == ENTRIES_MAX || entries.iter().any(is_other))
    }

    /// Returns the last entries of a key, oldest first.
    async fn last_entries(
        self,
        bucket: BucketId,
        key: &str,
        before: Option<TrashId>,
    ) -> Result<VecDeque<TrashEntry>, Error> {
        let (mut last, mut after) = (VecDeque::new(), None);
        loop {
            let entries = self.scan(trash::entries_of(bucket, key), after, PAGE).await?;
            after = entries.get(PAGE - 1).map(|entry| entry.name.entry());
            last.extend(
                entries.into_iter().filter(|entry| before.is_none_or(|before| entry.name.id < before)),
            );
            last.drain(..last.len().saturating_sub(ENTRIES_MAX));
            if after.is_none() {
                return Ok(last);
            }
        }
    }
}
