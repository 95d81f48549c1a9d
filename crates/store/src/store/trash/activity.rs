//! Derives who has changed which files from their versions and from the trash. So activity has no rows of its own: it is thinned out,
//! purged and copied with them.

use std::collections::HashMap;
use std::collections::HashSet;

use super::Trash;
use super::entries::TrashEntry;
use super::key_history::FileAt;
use super::key_history::SAVE_TIME;
use super::key_history::is_temporary;
use super::pages::PAGE;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::keys;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::store::Error;
use crate::store::authors::Author;
use crate::store::authors::AuthorRole;
use crate::store::authors::IMPLIED_MARKER;

/// The kind of a change of a file. Changes of one millisecond are in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "lowercase")]
pub enum ActivityKind {
    Saved,
    Moved,
    Deleted,
    Restored,
}

/// A change of a file, or of the marker of a folder.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileActivity {
    pub at: Timestamp,
    pub kind: ActivityKind,
    pub key: String,
    /// The key before a move.
    pub from: Option<String>,
    pub author: Option<Author>,
}

impl FileActivity {
    /// Returns the change that has written a version, unless that was invisible to people.
    pub fn of_version(key: &str, version: &records::Object) -> Option<Self> {
        let kind = if version.head.is_delete_marker { ActivityKind::Deleted } else { ActivityKind::Saved };
        let author = AuthorRole::Writer.read(version);
        let is_visible = version.body.user_metadata.iter().all(|(name, _)| name != IMPLIED_MARKER);
        is_visible.then(|| Self { at: version.head.modified, kind, key: key.to_owned(), from: None, author })
    }

    /// Returns whether this only renames a temporary file that its author has written in one of these changes.
    pub fn ends_save(&self, changes: &[Self]) -> bool {
        let is_its_write = |write: &Self| {
            (write.kind, &write.key, &write.author) == (ActivityKind::Saved, &self.key, &self.author)
                && write.at <= self.at
                && self.at.since(write.at) <= SAVE_TIME
        };
        self.from.as_deref().is_some_and(is_temporary) && changes.iter().any(is_its_write)
    }

    /// Returns the write of the content of an entry, and the change that has made the entry.
    fn of_entry(entry: &TrashEntry) -> impl Iterator<Item = Self> + use<> {
        let (key, record, from) = (&entry.name.key, &entry.version.record, entry.renamed_from());
        let author = AuthorRole::Actor.read(record);
        let kind = match (entry.name.id.kind, from) {
            (TrashKind::Deleted, _) => Some(ActivityKind::Deleted),
            (_, Some(_)) => Some(ActivityKind::Moved),
            (TrashKind::Added | TrashKind::Removed, None) => {
                author.is_some().then_some(ActivityKind::Restored)
            }
            (TrashKind::Renamed | TrashKind::Changed | TrashKind::Purged, None) => None,
        };
        let change = |kind| Self {
            at: entry.name.id.at,
            kind,
            key: key.clone(),
            from: from.map(str::to_owned),
            author,
        };
        Self::of_version(key, record).filter(|_| entry.is_removal()).into_iter().chain(kind.map(change))
    }
}

/// Returns whether a key is a temporary one, or that of a lock or swap file of LibreOffice or Vim.
fn is_of_program(key: &str) -> bool {
    let name = key.rsplit('/').next().unwrap_or(key);
    is_temporary(key)
        || name.starts_with(".~lock.")
        || name == "4913"
        || name.starts_with('.') && [".swp", ".swx"].iter().any(|end| name.ends_with(end))
}

/// Drops the changes of temporary and lock files. A file only has such a name if several people have changed it, or if it got
/// the name by a rename and was then deleted.
fn drop_own_temporaries(changes: &mut Vec<FileActivity>) {
    let mut seen = HashMap::<_, (HashSet<_>, Vec<_>)>::new();
    for change in changes.iter().filter(|change| is_of_program(&change.key)) {
        let (authors, kinds) = seen.entry(change.key.clone()).or_default();
        authors.insert(change.author.clone());
        kinds.push(change.kind);
    }
    seen.retain(|_, (authors, kinds)| {
        authors.len() == 1
            && !(kinds.contains(&ActivityKind::Moved) && kinds.contains(&ActivityKind::Deleted))
    });
    changes.retain(|change| !seen.contains_key(&change.key));
}

impl Trash<'_> {
    /// Returns the changes that a file had before its present content, also under its earlier keys.
    pub async fn file_activity(self, bucket: BucketId, key: &str) -> Result<Vec<FileActivity>, Error> {
        let mut entries = self.entries_of_file(bucket, (key.to_owned(), FileAt::Now)).await?;
        entries.retain(|entry| entry.name.key == key || !is_temporary(&entry.name.key));
        let versions = self.version_rows(keys::versions_of(bucket, key), None).await?;
        let versions =
            versions.iter().filter_map(|(key, version)| FileActivity::of_version(key, &version.record));
        Ok(entries.iter().flat_map(FileActivity::of_entry).chain(versions).collect())
    }

    /// Returns the same for a page of the files below a folder and of those in its bin, under their last keys. A file that was moved
    /// out has none. Also returns the key after which the next page begins.
    pub async fn folder_activity(
        self,
        (bucket, folder): (BucketId, &str),
        after: Option<&str>,
    ) -> Result<(Vec<FileActivity>, Option<String>), Error> {
        let (histories, next) = self.histories(bucket, folder, after).await?;
        let mut changes = Vec::new();
        for history in &histories {
            let deleted = history.deleted_files().next().map(|last| FileAt::Entry(last.name.id));
            let entries = deleted.into_iter().chain([FileAt::Now]).flat_map(|file| history.entries_of(file));
            changes.extend(entries.flat_map(FileActivity::of_entry));
        }
        let after = after.map(|key| keys::trash::behind(keys::versions_of(bucket, key)));
        let versions = self.version_rows(keys::versions_from(bucket, folder), after).await?;
        changes.extend(
            versions.iter().filter_map(|(key, version)| FileActivity::of_version(key, &version.record)),
        );
        let next = next.into_iter().chain(versions.get(PAGE - 1).map(|(key, _)| key.clone())).min();
        changes.retain(|change| next.as_ref().is_none_or(|last| change.key <= *last));
        drop_own_temporaries(&mut changes);
        Ok((changes, next))
    }
}
