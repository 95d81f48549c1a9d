//! Gives the new version of a file in a home or team folder its lasting id ([`crate::store::file_ids`]).
//!
//! | the version | has the id |
//! |---|---|
//! | replaces a file, unless it is the backup file of a save | of that file |
//! | completes a save that has deleted the old file, or has renamed it to a temporary name | of the old file |
//! | is renamed, moved or restored | that it had before |
//! | is a new file | of no other file |

use super::Cause;
use super::KeyChange;
use super::Provenance;
use crate::base::Timestamp;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::store::Error;
use crate::store::Object;
use crate::store::authors::Author;
use crate::store::file_ids::FileId;
use crate::store::folder_marks::has_marks;
use crate::store::sharing::is_folder;
use crate::store::trash::key_history::SAVE_TIME;
use crate::store::trash::key_history::is_save;
use crate::store::trash::key_history::is_temporary;
use crate::store::trash::saves::may_be_backup;

impl KeyChange<'_> {
    /// Returns whether this change decides the id of a version. Copies, and a restore to a time, bring the ids with them.
    pub(super) fn assigns_id(&self, new: &records::Object) -> bool {
        has_marks(self.key.bucket())
            && self.cause.origin().is_some()
            && !(self.attempt.is_by_server || new.head.is_delete_marker || is_folder(self.key.key.as_str()))
    }

    /// Gives the version that follows `latest` its id.
    pub(super) async fn assign_id(
        &mut self,
        new: &mut records::Object,
        latest: Option<&records::Object>,
        provenance: Provenance<'_>,
    ) -> Result<(), Error> {
        let (bucket, key) = (self.key.bucket, self.key.key.as_str());
        let from = if let Provenance::Renamed(from) = provenance { Some(from) } else { None };
        let is_backup = from.is_some_and(|from| !is_temporary(from)) && may_be_backup(key);
        self.attempt.backup_key = is_backup.then(|| key.to_owned());
        // An earlier attempt may have given a client's new version an id.
        let own = FileId::stored_in(new).filter(|_| !self.writes_new_content());
        let id = match latest {
            _ if is_backup => own,
            Some(replaced) if !replaced.head.is_delete_marker => FileId::stored_in(replaced),
            _ if is_temporary(key) || matches!(self.cause, Cause::Restore(_)) => own,
            _ if self.author() == Some(Author::Visitor) => Some(FileId::random(&*self.store.entropy)),
            marker => {
                let saved = match marker {
                    Some(marker) => self.hidden_by_save(marker, own).await?,
                    None => self.removed_by_save(from, new.head.modified).await?,
                };
                let id = saved.map(|old| FileId::of(bucket, key, &old.record)).or(own);
                Some(id.unwrap_or_else(|| FileId::random(&*self.store.entropy)))
            }
        };
        FileId::store(id, &mut new.body.user_metadata);
        Ok(())
    }

    /// Returns the version that has left the key in an earlier step of the save that this change completes. The new content was
    /// written at `written`, under the key `from` if it arrives by a rename.
    async fn removed_by_save(
        &mut self,
        from: Option<&str>,
        written: Timestamp,
    ) -> Result<Option<Object>, Error> {
        let (key, now) = (self.key.key.as_str(), self.store.now());
        let is_renamed = from.is_some_and(|from| is_save(from, key, now.distance(written)));
        if !is_renamed && !self.writes_new_content() {
            return Ok(None);
        }
        let last = self.store.trash().last_entries(self.key.bucket, key).await?.pop();
        let Some(last) = last.filter(|last| now.distance(last.name.id.at) <= SAVE_TIME) else {
            return Ok(None);
        };
        // A program that gives its save up renames the backup file back.
        if last.went_to_backup().is_some_and(|backup| Some(backup) != from) {
            return Ok(Some(self.attempt.departure.insert(Box::new(last)).version.clone()));
        }
        Ok((is_renamed && last.name.id.kind == TrashKind::Deleted).then_some(last.version))
    }

    /// The same with versioning, for the version below a delete marker. A rename then names no source, but only a new temporary
    /// file has no id.
    async fn hidden_by_save(
        &self,
        marker: &records::Object,
        own: Option<FileId>,
    ) -> Result<Option<Object>, Error> {
        let is_recent = self.store.now().distance(marker.head.modified) <= SAVE_TIME;
        match is_recent && own.is_none() && self.cause.is_rename() {
            true => self.newest_noncurrent().await,
            false => Ok(None),
        }
    }

    /// Returns whether a client writes the version, and neither a rename nor a task brings it.
    pub(super) fn writes_new_content(&self) -> bool {
        self.attempt.is_client_write && !self.cause.is_rename()
    }
}
