//! Presents the versions of a home or team folder with versioning as entries of its trash, so that people see one history.
//!
//! A file is deleted if its latest version is a delete marker. The entries exist only in memory, and their rows are those of the versions.

use std::cmp::Reverse;

use super::Trash;
use super::entries::TrashEntry;
use super::history::VERSIONS_MAX;
use super::key_history::TrashStage;
use super::pages::PAGE;
use crate::base::BucketId;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::keys;
use crate::meta::keys::trash;
use crate::meta::keys::trash::TrashFlags;
use crate::meta::keys::trash::TrashId;
use crate::meta::keys::trash::TrashKey;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::meta::records::ObjectHead;
use crate::store::Error;
use crate::store::Object;
use crate::store::file_ids::FileId;
use crate::store::sharing::is_folder;

/// Entries in the order of their keys, and the key after which the next page begins.
pub type EntryPage = (Vec<TrashEntry>, Option<String>);

/// Name of the user metadata in which the delete marker of a deletion has the id of the version that it hides.
const HIDDEN_VERSION: &str = ":hides";

/// Records the version that a deletion hides. If a client deletes that version, the marker hides an earlier one.
pub(in crate::store) fn note_hidden(marker: &mut records::Object, hidden: &ObjectHead) {
    marker.body.user_metadata.push((HIDDEN_VERSION.to_owned(), hidden.version.to_string()));
}

/// Returns the id of the entry for a version that `next` has made noncurrent.
pub(in crate::store) fn entry_id(version: &ObjectHead, next: &ObjectHead) -> TrashId {
    let kind = if next.is_delete_marker { TrashKind::Deleted } else { TrashKind::Removed };
    // The number only tells apart the versions of one millisecond.
    let position = version.version.position();
    let number = (position >> 64) as u32 ^ position as u32;
    TrashId { at: next.modified, number, flags: TrashFlags::empty(), kind }
}

/// Returns the entries for the versions behind the latest one of a key, newest first. Each has the time of its successor.
fn as_entries((bucket, key): (BucketId, &str), latest: &Object, mut older: Vec<Object>) -> Vec<TrashEntry> {
    // The rows have this order already, except for the null version.
    older.sort_by_key(|Object { record, .. }| (Reverse(record.head.modified), record.head.version.is_null()));
    let successors = std::iter::once(latest).chain(&older);
    let entry = |(version, Object { record: next, .. }): (&Object, &Object)| {
        let id = entry_id(&version.record.head, &next.head);
        TrashEntry { name: TrashKey { bucket, key: key.to_owned(), id }, version: version.clone() }
    };
    older.iter().zip(successors).map(entry).filter(TrashEntry::is_removal).collect()
}

/// Joins a page of files that delete markers hide with a page of the trash. Of two files with one key, the newer one stays:
/// while versioning is suspended, a deletion puts the null version into the trash.
pub fn join_pages((mut hidden, next_hidden): EntryPage, (trashed, next_trashed): EntryPage) -> EntryPage {
    let next = next_hidden.into_iter().chain(next_trashed).min();
    hidden.extend(trashed);
    hidden.retain(|entry| next.as_ref().is_none_or(|last| entry.name.key <= *last));
    let age = |entry: &TrashEntry| Reverse((entry.version.record.head.modified, entry.name.id.at));
    hidden.sort_by(|one, other| one.name.key.cmp(&other.name.key).then(age(one).cmp(&age(other))));
    hidden.dedup_by(|later, first| later.name.key == first.name.key);
    (hidden, next)
}

impl Trash<'_> {
    /// Returns a page of the files in a folder, or the one file, that delete markers hide.
    pub async fn hidden_files(
        self,
        bucket: BucketId,
        path: &str,
        after: Option<&str>,
    ) -> Result<EntryPage, Error> {
        let prefix =
            if is_folder(path) { keys::versions_from(bucket, path) } else { keys::versions_of(bucket, path) };
        let after = after.map(|key| trash::behind(keys::versions_of(bucket, key)));
        let rows = self.version_rows(prefix, after).await?;
        let (next, mut files) =
            (rows.get(PAGE - 1).map(|(key, _)| key.clone()).filter(|_| is_folder(path)), Vec::new());
        for of_key in rows.chunk_by(|one, other| one.0 == other.0) {
            let (key, marker) = &of_key[0];
            if marker.row != keys::delete_marker(bucket, key) {
                continue;
            }
            let older = match next.as_ref() == Some(key) {
                true => self.version_rows(keys::versions_of(bucket, key), Some(marker.row.clone())).await?,
                false => of_key[1..].to_vec(),
            };
            let older = older.into_iter().map(|(_, version)| version).collect();
            files.extend(as_entries((bucket, key), marker, older).into_iter().next());
        }
        Ok((files, next))
    }

    /// Returns the earlier versions of a key in a bucket with versioning, newest first. They include the earlier files with this key,
    /// which the bin cannot show.
    pub async fn versions_of_key(self, bucket: BucketId, key: &str) -> Result<Vec<TrashEntry>, Error> {
        let (mut all, history) = (self.versions(bucket, key).await?, self.history(bucket, key).await?);
        all.retain(|entry| entry.name.key != key);
        let visible = history.in_stage(TrashStage::Bin).chain(history.in_stage(TrashStage::History));
        all.extend(visible.filter(|entry| entry.is_removal()).cloned());
        all.extend(self.noncurrent_versions(bucket, key).await?);
        all.sort_by_key(|entry| Reverse((entry.version.record.head.modified, entry.name.id.at)));
        all.truncate(VERSIONS_MAX);
        Ok(all)
    }

    /// Returns the entry for the newest noncurrent version of a key if a deletion has hidden that very version, and the current object.
    pub(super) async fn last_hidden(
        self,
        bucket: BucketId,
        key: &str,
    ) -> Result<Option<(TrashEntry, Option<Object>)>, Error> {
        let rows = self.version_rows(keys::versions_of(bucket, key), None).await?;
        let mut older = Vec::from_iter(rows.into_iter().map(|(_, version)| version));
        let notes = older.iter().flat_map(|version| &version.record.body.user_metadata);
        let hidden =
            Vec::from_iter(notes.filter(|(name, _)| name == HIDDEN_VERSION).map(|(_, id)| id.clone()));
        if hidden.is_empty() {
            return Ok(None);
        }
        let current = self.store.objects().read_row(keys::current(bucket, key)).await?;
        let latest = current.clone().unwrap_or_else(|| older.remove(0));
        let is_hidden = |entry: &TrashEntry| {
            entry.name.id.kind == TrashKind::Deleted
                && hidden.contains(&entry.version.record.head.version.to_string())
        };
        let newest = as_entries((bucket, key), &latest, older).into_iter().next();
        Ok(newest.filter(is_hidden).map(|entry| (entry, current)))
    }

    /// Returns the deletion that the current object of a key has undone, and that object. A restore with versioning writes a copy of
    /// the hidden version.
    pub(super) async fn undone_deletion(
        self,
        bucket: BucketId,
        key: &str,
    ) -> Result<Option<(TrashEntry, Object)>, Error> {
        let Some((entry, Some(current))) = self.last_hidden(bucket, key).await? else {
            return Ok(None);
        };
        let file = |Object { record, .. }: &Object| (FileId::of(bucket, key, record), record.head.etag);
        Ok((file(&entry.version) == file(&current)).then_some((entry, current)))
    }

    async fn noncurrent_versions(self, bucket: BucketId, key: &str) -> Result<Vec<TrashEntry>, Error> {
        let rows = self.version_rows(keys::versions_of(bucket, key), None).await?;
        let mut older = Vec::from_iter(rows.into_iter().map(|(_, version)| version));
        if older.is_empty() {
            return Ok(Vec::new());
        }
        let current = self.store.objects().read_row(keys::current(bucket, key)).await?;
        let latest = current.unwrap_or_else(|| older.remove(0));
        Ok(as_entries((bucket, key), &latest, older))
    }

    pub(super) async fn version_rows(
        self,
        prefix: RowKey,
        after: Option<RowKey>,
    ) -> Result<Vec<(String, Object)>, Error> {
        let version = |(row, Stored { revision, record }): (RowKey, Stored<records::Object>)| {
            let key =
                keys::object_key(&row).ok_or_else(|| Error::internal("list versions", row.describe()))?;
            Ok((key, Object { row, revision, record }))
        };
        self.store.metadata.scan(prefix, after, PAGE).await?.into_iter().map(version).collect()
    }
}
