//! Recognises the save of a program that first renames the old file, so that the file keeps its versions, links and shares.
//!
//! ```text
//!   Report.docx ─▶ ~WRL0002.tmp        a new Report.docx is written or renamed        ~WRL0002.tmp is deleted
//! ```
//!
//! The commit of the last step rewrites the trash as if the new content had overwritten the old one.

use super::Trash;
use super::entries::TrashEntry;
use super::key_history::SAVE_TIME;
use super::key_history::is_temporary;
use crate::meta::Expect;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::trash::TrashId;
use crate::meta::keys::trash::TrashKey;
use crate::meta::keys::trash::TrashKind;
use crate::store::Error;
use crate::store::authors::Author;
use crate::store::authors::AuthorRole;
use crate::store::objects::versioned_key::VersionedKey;
use crate::store::sharing::is_folder;

/// Returns whether a key may be that of the old content during a save. People also use `.bak`, to set a file aside for another one.
pub(in crate::store) fn may_be_backup(key: &str) -> bool {
    !is_folder(key) && is_temporary(key) && !key.to_ascii_lowercase().ends_with(".bak")
}

impl Trash<'_> {
    /// Ends a save in the transaction that deletes its backup file, and returns the key of the saved file. The backup then
    /// needs no entry. Returns `None` and adds nothing if the file is no such backup.
    pub(in crate::store) async fn finish_save(
        self,
        transaction: &mut Transaction,
        backup: &VersionedKey<'_>,
    ) -> Result<Option<String>, Error> {
        let is_recent = |entry: &TrashEntry| self.store.now().distance(entry.name.id.at) <= SAVE_TIME;
        let mut own = self.last_entries(backup.bucket, backup.key.as_str()).await?;
        own.pop_if(|last| last.name.id.kind == TrashKind::Purged);
        let Some(arrival) = own.pop().filter(is_recent) else { return Ok(None) };
        let Some(saved) = arrival.renamed_from().filter(|key| !is_temporary(key)) else { return Ok(None) };
        let Some(current) = self.store.objects().read_row(keys::current(backup.bucket, saved)).await? else {
            return Ok(None);
        };
        // A visitor cannot replace a file, so its upload is another one.
        if AuthorRole::Writer.read(&current.record) == Some(Author::Visitor) {
            return Ok(None);
        }
        let mut later = self.last_entries(backup.bucket, saved).await?;
        later.retain(|entry| entry.name.id > arrival.name.id && entry.name.id.kind != TrashKind::Purged);
        let Some((departure, rest)) = later.split_first().filter(|(first, rest)| is_save(first, rest)) else {
            return Ok(None);
        };
        // The old content stays until the new one is there, so a restore finds the file at any time.
        let replaced = match rest.first() {
            Some(next) if !next.name.id.kind.has_content() => next.name.id.at,
            Some(next) => next.version.record.head.modified.min(next.name.id.at),
            None => current.record.head.modified,
        };
        let at = replaced.max(departure.name.id.at);
        transaction.expect(Expect::Revision(current.row, current.revision));
        arrival.delete_rows(transaction);
        // A standby drops its provisional entry for the backup when it learns that the primary has none.
        transaction.delete(TrashKey { id: self.new_id(TrashKind::Deleted), ..arrival.name.clone() }.entry());
        let overwrite = TrashId { at, kind: TrashKind::Removed, ..departure.name.id };
        self.move_entry(transaction, backup.bucket(), departure, overwrite).await?;
        Ok(Some(saved.to_owned()))
    }
}

/// Returns whether the entries of a key show that its file has left, and that only new content has come since.
fn is_save(departure: &TrashEntry, later: &[TrashEntry]) -> bool {
    let is_new_content = |entry: &TrashEntry| match entry.name.id.kind {
        TrashKind::Removed | TrashKind::Changed => true,
        TrashKind::Added => entry.completes_save(),
        TrashKind::Renamed | TrashKind::Deleted | TrashKind::Purged => false,
    };
    departure.name.id.kind == TrashKind::Renamed && later.iter().all(is_new_content)
}
