//! Recognises the save of a program that first renames the old file, so that the file keeps its versions, links and shares.
//!
//! ```text
//!   Report.docx ─▶ ~WRL0002.tmp        a new Report.docx is written or renamed        ~WRL0002.tmp is deleted
//! ```
//!
//! The commit of the new content rewrites the trash as if that had overwritten the old one, of which the backup file is a copy.
//! Some programs keep that file. A mounted drive that delays its uploads deletes it before the new content arrives.

use super::Trash;
use super::entries::TrashEntry;
use super::key_history::SAVE_TIME;
use super::key_history::is_temporary;
use crate::base::Timestamp;
use crate::meta::Expect;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::trash::TrashId;
use crate::meta::keys::trash::TrashKey;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::store::Error;
use crate::store::file_ids::FileId;
use crate::store::objects::versioned_key::VersionedKey;
use crate::store::sharing::is_folder;

/// Returns whether a key may be that of the old content during a save. People also use `.bak`, to set a file aside for another one.
pub(in crate::store) fn may_be_backup(key: &str) -> bool {
    !is_folder(key) && is_temporary(key) && !key.to_ascii_lowercase().ends_with(".bak")
}

impl Trash<'_> {
    /// Makes the file that has left for a backup file with `departure` a version, which new content has replaced at the time `at`.
    /// Adds nothing if the backup file has changed or moved since. If it is in the bin, it leaves that, and its entry is returned.
    pub(in crate::store) async fn record_save(
        self,
        transaction: &mut Transaction,
        bucket: &records::Bucket,
        departure: &TrashEntry,
        at: Timestamp,
    ) -> Result<Option<TrashKey>, Error> {
        let Some(backup) = departure.went_to_backup() else { return Ok(None) };
        let entries = self.last_entries(bucket.id, backup).await?;
        let is_arrival = |it: &TrashEntry| {
            it.renamed_from() == Some(&departure.name.key) && it.name.id < departure.name.id
        };
        let deletion = match entries.iter().rposition(is_arrival).map(|first| &entries[first..]) {
            Some([arrival]) => {
                let row = keys::current(bucket.id, backup);
                let Some(file) = self.store.objects().read_row(row).await? else { return Ok(None) };
                transaction.expect(Expect::Revision(file.row, file.revision));
                self.note_backup(transaction, bucket, arrival, &departure.name.key).await?;
                None
            }
            Some([arrival, deletion]) if deletion.name.id.kind == TrashKind::Deleted => {
                arrival.delete_rows(transaction);
                self.delete_entry(transaction, deletion).await?;
                Some(deletion.name.clone())
            }
            _ => return Ok(None),
        };
        // The old content stays until the new one is there, so a restore finds the file at any time.
        let overwrite =
            TrashId { at: at.max(departure.name.id.at), kind: TrashKind::Removed, ..departure.name.id };
        self.move_entry(transaction, bucket, departure, overwrite).await?;
        Ok(deletion)
    }

    /// Ends a save in the transaction that deletes its backup file, and returns the key of the saved file. The backup then
    /// needs no entry. Returns `None` if the file is no such backup.
    pub(in crate::store) async fn finish_save(
        self,
        transaction: &mut Transaction,
        (key, backup): (&VersionedKey<'_>, &records::Object),
    ) -> Result<Option<String>, Error> {
        let is_recent = |entry: &TrashEntry| self.store.now().distance(entry.name.id.at) <= SAVE_TIME;
        let mut own = self.last_entries(key.bucket, key.key.as_str()).await?;
        own.pop_if(|last| last.name.id.kind == TrashKind::Purged);
        let Some(arrival) = own.pop().filter(is_recent) else { return Ok(None) };
        // The new content may be arriving right now.
        transaction.expect(Expect::Revision(arrival.version.row.clone(), arrival.version.revision));
        let Some(saved) = arrival.backup_of() else { return Ok(None) };
        let current = self.store.objects().read_row(keys::current(key.bucket, saved)).await?;
        let is_saved_file =
            |it: &records::Object| Some(FileId::of(key.bucket, saved, it)) == FileId::stored_in(backup);
        let Some(current) = current.filter(|it| is_saved_file(&it.record)) else { return Ok(None) };
        transaction.expect(Expect::Revision(current.row, current.revision));
        arrival.delete_rows(transaction);
        // A standby drops its provisional entry for the backup when it learns that the primary has none.
        transaction.delete(TrashKey { id: self.new_id(TrashKind::Deleted), ..arrival.name.clone() }.entry());
        Ok(Some(saved.to_owned()))
    }
}
