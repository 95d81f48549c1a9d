//! Finds out what has happened to a file or folder since its deletion, so that only the same one gets its links and shares back.

use super::Trash;
use super::entries::TrashEntry;
use super::key_history::TrashStage;
use super::key_history::is_same_write;
use super::pages::PAGE;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::keys;
use crate::meta::keys::trash::TrashId;
use crate::meta::keys::trash::TrashKey;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::store::Error;
use crate::store::Object;

/// Returns whether a file has come into a folder after the deletion of its marker. `entries` are those of the file's key.
fn is_newer_than(folder: TrashId, file: &records::Object, entries: &[TrashEntry]) -> bool {
    let brings_nothing_new = |entry: &TrashEntry| {
        entry.is_restore() || matches!(entry.name.id.kind, TrashKind::Deleted | TrashKind::Purged)
    };
    file.head.modified > folder.at || !entries.iter().filter(|it| it.name.id > folder).all(brings_nothing_new)
}

/// Returns the last time up to the deletion of its folder at which a restored file was in it, or `None` if its entries show none.
fn last_seen(folder: TrashId, file: &records::Object, entries: &[TrashEntry]) -> Option<Timestamp> {
    if is_newer_than(folder, file, entries) || !entries.last()?.is_restore() {
        return None;
    }
    // The first removal counts that no restore has undone before the folder was deleted.
    let since = entries.iter().rposition(|it| it.name.id < folder && it.is_restore()).unwrap_or_default();
    let is_removal = |entry: &&TrashEntry| entry.is_removal() && is_same_write(&entry.version.record, file);
    Some(entries[since..].iter().find(is_removal)?.name.id.at.min(folder.at))
}

impl Trash<'_> {
    /// Returns whether an entry exists, and people have not deleted it for good.
    pub(in crate::store) async fn is_visible(self, entry: &TrashKey) -> Result<bool, Error> {
        let history = self.history(entry.bucket, &entry.key).await?;
        let mut entries = history.entries.iter().zip(&history.stages);
        Ok(entries.any(|(it, stage)| it.name == *entry && *stage != TrashStage::Purged))
    }

    /// Returns whether nothing has happened to a key since this entry.
    pub(in crate::store) async fn is_last(self, entry: &TrashKey) -> Result<bool, Error> {
        Ok(self.last_entries(entry.bucket, &entry.key).await?.last().is_some_and(|last| last.name == *entry))
    }

    /// Returns the object of a key if it is that of this deletion, and has returned for the first time at `started` or later.
    pub(in crate::store) async fn restored_object(
        self,
        deletion: &TrashKey,
        started: Timestamp,
    ) -> Result<Option<Object>, Error> {
        let current = self.store.objects().read_row(keys::current(deletion.bucket, &deletion.key)).await?;
        let mut entries = self.last_entries(deletion.bucket, &deletion.key).await?;
        entries.retain(|entry| entry.name.id >= deletion.id);
        let Some(deleted) = entries.first().filter(|first| first.name == *deletion) else { return Ok(None) };
        let has_returned = entries
            .iter()
            .position(TrashEntry::is_restore)
            .is_some_and(|index| index + 1 == entries.len() && entries[index].name.id.at >= started);
        Ok(current.filter(|current| has_returned && is_same_write(&current.record, &deleted.version.record)))
    }

    /// Returns the time up to which all files that are now in a folder were still in it, or `None` if one may be newer.
    pub(in crate::store) async fn last_complete(self, folder: &TrashKey) -> Result<Option<Timestamp>, Error> {
        let (mut complete, mut after) = (folder.id.at, folder.key.clone());
        loop {
            let files = self.store.current_objects((folder.bucket, &folder.key), Some(&after), PAGE).await?;
            for (key, file) in &files {
                let entries = self.last_entries(folder.bucket, key).await?;
                let Some(seen) = last_seen(folder.id, &file.record, &entries) else { return Ok(None) };
                complete = complete.min(seen);
            }
            let Some((last, _)) = files.into_iter().nth(PAGE - 1) else { return Ok(Some(complete)) };
            after = last;
        }
    }

    /// Returns whether one of these deleted files was never in the folder that has the name of its own now.
    pub async fn has_foreign_file(
        self,
        bucket: BucketId,
        folder: &str,
        files: &[TrashEntry],
    ) -> Result<bool, Error> {
        let Some(first) = files.iter().map(|file| file.name.id.at).min() else { return Ok(false) };
        if self.is_newer_folder(bucket, folder, first).await? {
            return Ok(true);
        }
        // While the marker was in the trash, other files could come and go under its name.
        let entries = self.last_entries(bucket, folder).await?;
        for TrashEntry { name, version } in files {
            let before =
                entries.iter().rfind(|it| it.name.id < name.id && it.name.id.kind != TrashKind::Purged);
            if let Some(deletion) = before.filter(|it| it.name.id.kind == TrashKind::Deleted)
                && entries.iter().any(|it| it.name.id > name.id && it.is_restore())
                && is_newer_than(
                    deletion.name.id,
                    &version.record,
                    &self.last_entries(bucket, &name.key).await?,
                )
            {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
