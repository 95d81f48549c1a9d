//! Gives the new version of a file in a home or team folder its lasting id ([`crate::store::file_ids`]). With an
//! id, it inherits the places from which the file has moved.
//!
//! | the version | has the id |
//! |---|---|
//! | is the backup file of a save, or a new temporary file | of its key |
//! | replaces a file | of that file |
//! | completes a save that has deleted the old file, or has renamed it to a backup file | of the old file |
//! | is renamed, moved or restored | that it had before |
//! | is a new file | of no other file |

use super::Cause;
use super::KeyChange;
use super::Provenance;
use crate::base::Timestamp;
use crate::meta::Expect;
use crate::meta::keys;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::store::Error;
use crate::store::Object;
use crate::store::authors::Author;
use crate::store::authors::AuthorRole;
use crate::store::file_ids::FileId;
use crate::store::folder_marks::has_marks;
use crate::store::sharing::is_folder;
use crate::store::trash::key_history::SAVE_TIME;
use crate::store::trash::key_history::is_save;
use crate::store::trash::key_history::is_temporary;
use crate::store::trash::moves::MoveOrigin;
use crate::store::trash::saves::SavedFile;
use crate::store::trash::saves::is_beside;
use crate::store::trash::saves::may_be_backup;
use crate::store::trash::versioned::note_hidden;

/// The id and the origins that a save passes on to the new content.
type SavedIdentity = (FileId, Vec<MoveOrigin>);

impl KeyChange<'_> {
    /// Returns whether this change decides the id of a version. Copies, and a restore to a time, bring the ids with them.
    pub(super) fn assigns_id(&self, new: &records::Object) -> bool {
        has_marks(self.key.bucket())
            && self.cause.origin().is_some()
            && !(self.attempt.is_by_server || new.head.is_delete_marker || is_folder(self.key.key.as_str()))
    }

    /// Notes the source of a rename with versioning, whose new version names neither it nor its writer.
    pub(in crate::store) fn note_source(&mut self, from: &str, source: &records::Object) {
        let (key, age) = (self.key.key.as_str(), self.store.now().distance(source.head.modified));
        // Under any other name, an upload and the result of a rename look the same.
        let is_own_temporary = is_temporary(from)
            && is_beside(key, from)
            && is_save(from, key, age)
            && AuthorRole::Writer.read(source) == self.author()
            && AuthorRole::Saver.read(source).is_none();
        self.attempt.own_temporary =
            is_own_temporary.then(|| Box::new((from.to_owned(), source.head.modified)));
        self.attempt.renames_backup_of = FileId::saved_in(source);
    }

    /// Gives the version that follows `latest` its id.
    pub(super) async fn assign_id(
        &mut self,
        new: &mut records::Object,
        latest: Option<&records::Object>,
        provenance: Provenance<'_>,
    ) -> Result<(), Error> {
        let key = self.key.key.as_str();
        let from = if let Provenance::Renamed(from) = provenance { Some(from) } else { None };
        // With versioning, a rename names no source.
        let is_backup = self.cause.is_rename()
            && may_be_backup(key)
            && from.is_none_or(|from| !is_temporary(from) && is_beside(from, key));
        self.attempt.backup_key = is_backup.then(|| key.to_owned());
        // Such a rename or restore also makes its author the writer, so the next rename must be able to tell the file from an upload.
        let is_rewritten = provenance == Provenance::Dated
            && (self.cause.is_rename() || matches!(self.cause, Cause::Restore(_)));
        let is_set_aside = is_backup || is_rewritten && is_temporary(key);
        AuthorRole::Saver.write(new, self.author().filter(|_| is_set_aside).as_ref());
        self.attempt.moves_id = self.cause.is_rename() && !is_backup;
        let is_own = |version: &records::Object| AuthorRole::Writer.read(version) == self.author();
        self.attempt.follows_other_author = match latest.filter(|_| self.attempt.own_temporary.is_some()) {
            // A marker without an id only repeats a deletion.
            Some(marker) => !is_own(marker) || FileId::stored_in(marker).is_none(),
            None => from.is_some() && !is_own(new),
        };
        // An earlier attempt may have given a client's new version an id.
        let own = FileId::stored_in(new).filter(|_| !self.writes_new_content());
        if self.writes_new_content() {
            MoveOrigin::clear(&mut new.body.user_metadata);
        }
        // An earlier attempt has replaced the id of a backup file already.
        let saved = own.or_else(|| FileId::saved_in(new)).filter(|_| is_backup);
        FileId::store_saved(saved, &mut new.body.user_metadata);
        let (id, origins) = match latest {
            _ if is_backup => (None, Vec::new()),
            Some(replaced) if !replaced.head.is_delete_marker => {
                (FileId::stored_in(replaced), MoveOrigin::all_of(replaced))
            }
            _ if is_temporary(key) || matches!(self.cause, Cause::Restore(_)) => (own, Vec::new()),
            marker => {
                let (saved, origins) = match marker {
                    _ if self.author() == Some(Author::Visitor) => None,
                    Some(marker) => self.hidden_by_save(marker).filter(|_| own.is_none()),
                    None => self.removed_by_save(from, new.head.modified).await?,
                }
                .unzip();
                let id = saved.or(own).unwrap_or_else(|| FileId::random(&*self.store.entropy));
                (Some(id), origins.unwrap_or_default())
            }
        };
        FileId::store(id, &mut new.body.user_metadata);
        MoveOrigin::add(origins, &mut new.body.user_metadata);
        Ok(())
    }

    /// Gives a delete marker the ids of the file and of the version that it hides, unless a rename takes those along.
    pub(super) fn leave_id(&self, marker: &mut records::Object, hidden: Option<&Object>) {
        let (bucket, key) = (self.key.bucket, self.key.key.as_str());
        let hidden = hidden.filter(|it| !it.record.head.is_delete_marker && !self.attempt.moves_id);
        let Some(hidden) = hidden.filter(|_| has_marks(self.key.bucket())) else { return };
        if !self.cause.is_rename() {
            note_hidden(marker, &hidden.record.head);
        }
        if !is_folder(key) {
            FileId::store(Some(FileId::of(bucket, key, &hidden.record)), &mut marker.body.user_metadata);
            MoveOrigin::add(MoveOrigin::all_of(&hidden.record), &mut marker.body.user_metadata);
            AuthorRole::Saver.write(marker, self.attempt.backup_key.as_ref().and(self.author()).as_ref());
        }
    }

    /// Returns the identity of the file that has left the key in an earlier step of the save that this change completes. The new content
    /// was written at `written`, under the key `from` if it arrives by a rename.
    async fn removed_by_save(
        &mut self,
        from: Option<&str>,
        written: Timestamp,
    ) -> Result<Option<SavedIdentity>, Error> {
        let (trash, key, now) = (self.store.trash(), self.key.key.as_str(), self.store.now());
        if !from.map_or(self.writes_new_content(), |from| is_beside(key, from)) {
            return Ok(None);
        }
        let last = trash.last_entries(self.key.bucket, key).await?.pop();
        let Some(last) = last.filter(|last| now.distance(last.name.id.at) <= SAVE_TIME) else {
            return Ok(None);
        };
        let is_same_file = match from {
            // A program that gives its save up renames the backup file back.
            Some(from) if last.went_to_backup() == Some(from) => written == last.version.record.head.modified,
            Some(from) if !is_save(from, key, now.distance(written)) || self.attempt.follows_other_author => {
                false
            }
            Some(_) if last.name.id.kind == TrashKind::Deleted => {
                self.attempt.follows_other_author =
                    AuthorRole::Actor.read(&last.version.record) != self.author();
                !self.attempt.follows_other_author
            }
            _ => {
                let save = trash.pending_save(&last, self.author().as_ref()).await?;
                self.attempt.follows_other_author = save.as_ref().is_some_and(|save| !save.is_own);
                self.attempt.save = save.map(Box::new);
                self.attempt.save.is_some()
            }
        };
        let removed = &last.version.record;
        Ok(is_same_file.then(|| (FileId::of(self.key.bucket, key, removed), MoveOrigin::all_of(removed))))
    }

    /// The same with versioning. Only the lack of an id then shows that a renamed file was a temporary one.
    fn hidden_by_save(&self, marker: &records::Object) -> Option<SavedIdentity> {
        let is_recent = self.store.now().distance(marker.head.modified) <= SAVE_TIME;
        let is_saver = AuthorRole::Saver.read(marker).is_some_and(|saver| Some(saver) == self.author());
        let is_save = self.attempt.own_temporary.is_some() || is_saver && self.writes_new_content();
        FileId::stored_in(marker)
            .filter(|id| is_recent && (is_save || self.attempt.renames_backup_of == Some(*id)))
            .map(|id| (id, MoveOrigin::all_of(marker)))
    }

    /// Returns the file that gets its links and shares back if this change deletes its backup file, with versioning. One person must
    /// have made all steps of the save.
    pub(super) async fn finish_versioned_save(
        &mut self,
        backup: &records::Object,
    ) -> Result<Option<SavedFile>, Error> {
        let (store, bucket, author) = (self.store, self.key.bucket, self.author());
        if author.is_none() || AuthorRole::Saver.read(backup) != author {
            return Ok(None);
        }
        let moves = store.sharing().get(bucket, self.key.key.as_str()).await?.moves;
        let last = moves.into_iter().max_by_key(|last| last.at);
        let Some(last) = last.filter(|last| store.now().distance(last.at) <= SAVE_TIME) else {
            return Ok(None);
        };
        let is_new_content = |Object { record, .. }: &Object| {
            FileId::saved_in(backup) == Some(FileId::of(bucket, &last.from, record))
                && AuthorRole::Writer.read(record) == author
        };
        let file = store.objects().read_row(keys::current(bucket, &last.from)).await?;
        let Some(file) = file.filter(is_new_content) else { return Ok(None) };
        self.rows().expect(Expect::Revision(file.row, file.revision));
        Ok(Some(SavedFile { key: last.from, has_content: false }))
    }

    /// Returns whether a client writes the version, and neither a rename nor a task brings it.
    pub(super) fn writes_new_content(&self) -> bool {
        self.attempt.is_client_write && !self.cause.is_rename()
    }
}
