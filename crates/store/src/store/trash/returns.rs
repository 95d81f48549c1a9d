//! Finds out what has happened to a file or folder since its deletion, so that only the same one gets its links and shares back.

use std::time::Duration;

use super::Trash;
use super::entries::TrashEntry;
use super::key_history::KeyHistory;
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
use crate::s3::versioning::Versioning;
use crate::store::Error;
use crate::store::Object;

/// Time after the deletion of a folder's marker within which its task has deleted all files.
const DELETION_TIME: Duration = Duration::from_secs(3600);

/// Returns whether a file has come into a folder after the deletion of its marker. `entries` are those of the file's key.
fn is_newer_than(folder: TrashId, file: &records::Object, entries: &[TrashEntry]) -> bool {
    let brings_nothing_new = |entry: &TrashEntry| {
        entry.is_restore() || matches!(entry.name.id.kind, TrashKind::Deleted | TrashKind::Purged)
    };
    file.head.modified > folder.at || !entries.iter().filter(|it| it.name.id > folder).all(brings_nothing_new)
}

/// Returns whether a file that was deleted after the marker of a folder had been in that folder. `entries` are those of the file's key.
fn was_inside(marker: &TrashEntry, file: &records::Object, entries: &[TrashEntry]) -> bool {
    let (before, later) = entries.split_at(entries.partition_point(|it| it.name.id < marker.name.id));
    let was_removed_since_creation = |it: &TrashEntry| {
        it.is_removal()
            && is_same_write(&it.version.record, file)
            && it.name.id.at >= marker.version.record.head.modified
    };
    // A file that was restored only afterwards can have left before the folder existed.
    let has_only_returned = later.first().is_some_and(TrashEntry::is_restore);
    !is_newer_than(marker.name.id, file, entries)
        && (!has_only_returned || before.iter().any(was_removed_since_creation))
}

impl KeyHistory {
    /// Returns the removal that the entry at `index` has undone, if that is a restore and only saves have followed it.
    fn undone_by(&self, index: usize) -> Option<&TrashEntry> {
        let content = self.content_after(index).filter(|_| self.entries[index].is_restore())?;
        let is_save = |entry: &TrashEntry| {
            matches!(entry.name.id.kind, TrashKind::Removed | TrashKind::Changed) || entry.completes_save()
        };
        let mut earlier = self.entries[..index].iter();
        let removal = earlier.rfind(|it| it.is_removal() && is_same_write(&it.version.record, content))?;
        self.entries[index + 1..].iter().all(is_save).then_some(removal)
    }

    /// Returns the restore that has made the content of a deletion the present file, unless that content had returned before.
    /// Other files may have had the name in between.
    fn return_of(&self, deletion: &TrashKey) -> Option<&TrashEntry> {
        let deleted = self.entries.iter().position(|it| it.name == *deletion)?;
        let brings_it = |index: &usize| {
            let is_same = |content| is_same_write(&self.entries[deleted].version.record, content);
            self.entries[*index].is_restore() && self.content_after(*index).is_some_and(is_same)
        };
        let index = (deleted + 1..self.entries.len()).find(brings_it)?;
        (self.undone_by(index)?.name == *deletion).then(|| &self.entries[index])
    }

    /// Returns the removal of the present file that the first restore after the deletion of its folder has undone. Returns `None`
    /// if the file is newer than that deletion, or if more than saves have followed the restore.
    fn return_with(&self, folder: TrashId) -> Option<&TrashEntry> {
        let index = self.entries.iter().position(|it| it.name.id > folder && it.is_restore())?;
        let removal = self.undone_by(index)?;
        // The entries between the two are of other files.
        let own = self.entries.partition_point(|it| it.name.id <= removal.name.id);
        (!is_newer_than(folder, &removal.version.record, &self.entries[..own])).then_some(removal)
    }
}

impl Trash<'_> {
    /// Returns whether an entry exists, and people have not deleted it for good.
    pub(in crate::store) async fn is_visible(self, entry: &TrashKey) -> Result<bool, Error> {
        if self.last_hidden(entry.bucket, &entry.key).await?.is_some_and(|(it, _)| it.name == *entry) {
            return Ok(true);
        }
        let history = self.history(entry.bucket, &entry.key).await?;
        let mut entries = history.entries.iter().zip(&history.stages);
        Ok(entries.any(|(it, stage)| it.name == *entry && *stage != TrashStage::Purged))
    }

    /// Returns whether nothing has happened to a key since this entry.
    pub(in crate::store) async fn is_last(self, entry: &TrashKey) -> Result<bool, Error> {
        if let Some((hidden, current)) = self.last_hidden(entry.bucket, &entry.key).await? {
            return Ok(hidden.name == *entry && current.is_none());
        }
        Ok(self.last_entries(entry.bucket, &entry.key).await?.last().is_some_and(|last| last.name == *entry))
    }

    /// Returns the object of a key if it is that of this deletion, and has returned for the first time at `started` or later.
    pub(in crate::store) async fn restored_object(
        self,
        deletion: &TrashKey,
        started: Timestamp,
    ) -> Result<Option<Object>, Error> {
        if let Some((undone, current)) = self.undone_deletion(deletion.bucket, &deletion.key).await? {
            return Ok(
                (undone.name == *deletion && current.record.head.modified >= started).then_some(current)
            );
        }
        let current = self.store.objects().read_row(keys::current(deletion.bucket, &deletion.key)).await?;
        let history = self.history(deletion.bucket, &deletion.key).await?;
        let has_returned = history.return_of(deletion).is_some_and(|restore| restore.name.id.at >= started);
        Ok(current.filter(|_| has_returned))
    }

    /// Returns the time up to which all files of a restored folder were still in it, or `None` if one may be newer. Files that were
    /// written after its `marker` returned, in a restore that began at `started`, do not count.
    pub(in crate::store) async fn last_complete(
        self,
        bucket: &records::Bucket,
        (folder, marker): (&TrashKey, &Object),
        started: Timestamp,
    ) -> Result<Option<Timestamp>, Error> {
        // A date can be in the future, and a revision also changes with the tags, so neither suffices.
        let is_later = |file: &Object| file.record.head.modified > started && file.revision > marker.revision;
        let has_versioning = self.store.buckets().usage(folder.bucket).await?.versioning != Versioning::Never;
        // Only the trash shows that a client has uncovered an earlier version by deleting later ones.
        if has_versioning && self.complete_since(bucket).await?.is_none_or(|since| since > folder.id.at) {
            return Ok(None);
        }
        let (mut complete, mut after) = (folder.id.at, folder.key.clone());
        loop {
            let files = self.store.current_objects((folder.bucket, &folder.key), Some(&after), PAGE).await?;
            for (key, file) in &files {
                match self.removal_time(folder, key, has_versioning).await? {
                    Some(removed) => complete = complete.min(removed),
                    // With versioning, a restored file has a new date too.
                    None if is_later(file) && !has_versioning => {}
                    None => return Ok(None),
                }
            }
            let Some((last, _)) = files.into_iter().nth(PAGE - 1) else { return Ok(Some(complete)) };
            after = last;
        }
    }

    /// Returns the time at which a restored file had been removed, or `None` unless it was in its folder before that was deleted.
    async fn removal_time(
        self,
        folder: &TrashKey,
        key: &str,
        has_versioning: bool,
    ) -> Result<Option<Timestamp>, Error> {
        let history = self.history(folder.bucket, key).await?;
        if has_versioning {
            let undone = self.undone_deletion(folder.bucket, key).await?.map(|(entry, _)| entry);
            // A client can uncover a version, and then delete it again.
            let was_inside = |TrashEntry { name, version }: &TrashEntry| {
                !is_newer_than(folder.id, &version.record, &history.entries)
                    && name.id.at <= folder.id.at.plus(DELETION_TIME)
            };
            return Ok(undone.filter(was_inside).map(|entry| entry.name.id.at));
        }
        Ok(history.return_with(folder.id).map(|removal| removal.name.id.at))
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
        let marker = self.store.objects().read_row(keys::current(bucket, folder)).await?;
        let mut entries = self.last_entries(bucket, folder).await?;
        entries.retain(|it| it.name.id.kind != TrashKind::Purged);
        for TrashEntry { name, version } in files {
            let (before, later) = entries.split_at(entries.partition_point(|it| it.name.id < name.id));
            let is_foreign = match before.last() {
                // The folder had no marker then, and the entry that could tell since when has expired.
                None => later.first().is_some_and(TrashEntry::is_restore),
                Some(departure)
                    if matches!(departure.name.id.kind, TrashKind::Deleted | TrashKind::Renamed)
                        && later.iter().any(TrashEntry::is_restore) =>
                {
                    // A folder loses its marker before its files. A restore can then bring back the marker of an earlier one.
                    marker.as_ref().is_some_and(|it| !is_same_write(&it.record, &departure.version.record))
                        || !was_inside(
                            departure,
                            &version.record,
                            &self.last_entries(bucket, &name.key).await?,
                        )
                }
                Some(_) => false,
            };
            if is_foreign {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
