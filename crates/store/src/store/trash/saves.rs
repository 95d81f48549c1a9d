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
use super::key_history::FileAt;
use super::key_history::SAVE_TIME;
use super::key_history::is_same_write;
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
use crate::store::Object;
use crate::store::authors::Author;
use crate::store::authors::AuthorRole;
use crate::store::authors::IMPLIED_MARKER;
use crate::store::file_ids::FileId;
use crate::store::objects::versioned_key::VersionedKey;
use crate::store::sharing::is_folder;

/// Returns whether a key may be that of the old content during a save. People also use `.bak`, to set a file aside for another one.
pub(in crate::store) fn may_be_backup(key: &str) -> bool {
    !is_folder(key) && is_temporary(key) && !key.to_ascii_lowercase().ends_with(".bak")
}

/// Returns whether a program can use the key `other` while it saves a file. It is beside the file, or in the folder that macOS
/// makes there.
pub(in crate::store) fn is_beside(key: &str, other: &str) -> bool {
    let (folder, name) = key.split_at(key.rfind('/').map_or(0, |slash| slash + 1));
    other.strip_prefix(folder).is_some_and(|rest| {
        rest.split_once('/').is_none_or(|(subfolder, file)| {
            subfolder.strip_prefix(name).is_some_and(|end| end.starts_with(".sb-")) && !is_folder(file)
        })
    })
}

/// A save whose old file has the name of a backup file, and whose new content is arriving.
pub(in crate::store) struct PendingSave {
    /// The entry of that rename at the key of the file.
    departure: TrashEntry,
    /// Its entry at the key of the backup file.
    arrival: TrashEntry,
    backup: BackupFile,
    /// `true` if the person who has renamed the old file writes the new one.
    pub(in crate::store) is_own: bool,
}

enum BackupFile {
    Kept(Object),
    Deleted(TrashEntry),
}

/// The file whose backup file a transaction deletes.
pub(in crate::store) struct SavedFile {
    pub(in crate::store) key: String,
    /// `true` if the content of the backup file is among its versions, and so needs no entry.
    pub(in crate::store) has_content: bool,
}

impl Trash<'_> {
    /// Returns the save that new content of `author` completes, if the last entry of its key is `departure`. The old file must have
    /// neither changed nor moved since. If it was deleted, only the same person can complete the save, and only in the same folder.
    pub(in crate::store) async fn pending_save(
        self,
        departure: &TrashEntry,
        author: Option<&Author>,
    ) -> Result<Option<PendingSave>, Error> {
        let TrashKey { bucket, key, id } = &departure.name;
        let Some(backup) = departure.went_to_backup() else { return Ok(None) };
        let mut entries = self.last_entries(*bucket, backup).await?;
        let deletion = entries.pop_if(|last| last.name.id.kind == TrashKind::Deleted);
        let is_arrival = |it: &TrashEntry| it.renamed_from() == Some(key) && it.name.id < *id;
        let Some(arrival) = entries.pop().filter(is_arrival) else { return Ok(None) };
        let is_own = AuthorRole::Actor.read(&arrival.version.record).as_ref() == author;
        let backup = match deletion {
            Some(_) if !is_own || self.has_other_folder(&departure.name).await? => None,
            Some(deletion) => Some(BackupFile::Deleted(deletion)),
            None => {
                self.store.objects().read_row(keys::current(*bucket, backup)).await?.map(BackupFile::Kept)
            }
        };
        Ok(backup.map(|backup| PendingSave { departure: departure.clone(), arrival, backup, is_own }))
    }

    /// Returns whether the folder of an entry has been deleted, renamed or created since.
    async fn has_other_folder(self, TrashKey { bucket, key, id }: &TrashKey) -> Result<bool, Error> {
        let Some(slash) = key.rfind('/') else { return Ok(false) };
        let marker = self.store.objects().read_row(keys::current(*bucket, &key[..=slash])).await?;
        let is_new = |Object { record, .. }: Object| {
            record.head.modified > id.at
                && record.body.user_metadata.iter().all(|(name, _)| name != IMPLIED_MARKER)
        };
        let before = Timestamp::from_millis(id.at.as_millis().saturating_sub(1));
        Ok(marker.is_some_and(is_new) || self.has_changed_hands(*bucket, &key[..=slash], before).await?)
    }

    /// Makes the old file of a save a version, which the new content has replaced at the time `at`. If the backup file is in the
    /// bin, it leaves that, and its entry is returned.
    pub(in crate::store) async fn record_save(
        self,
        transaction: &mut Transaction,
        bucket: &records::Bucket,
        PendingSave { departure, arrival, backup, .. }: PendingSave,
        at: Timestamp,
    ) -> Result<Option<TrashKey>, Error> {
        // The old content stays until the new one is there, so a restore finds the file at any time.
        let overwrite =
            TrashId { at: at.max(departure.name.id.at), kind: TrashKind::Removed, ..departure.name.id };
        self.move_entry(transaction, bucket, &departure, overwrite).await?;
        match backup {
            BackupFile::Kept(file) => {
                transaction.expect(Expect::Revision(file.row, file.revision));
                self.note_backup(transaction, bucket, arrival, &departure).await.map(|()| None)
            }
            BackupFile::Deleted(deletion) => {
                arrival.delete_rows(transaction);
                self.delete_entry(transaction, &deletion).await.map(|()| Some(deletion.name))
            }
        }
    }

    /// Ends a save in the transaction that deletes its backup file. Returns `None` if the file is no such backup.
    pub(in crate::store) async fn finish_save(
        self,
        transaction: &mut Transaction,
        (key, backup): (&VersionedKey<'_>, &records::Object),
    ) -> Result<Option<SavedFile>, Error> {
        let is_recent = |entry: &TrashEntry| self.store.now().distance(entry.name.id.at) <= SAVE_TIME;
        let mut own = self.last_entries(key.bucket, key.key.as_str()).await?;
        own.pop_if(|last| last.name.id.kind == TrashKind::Purged);
        let Some(arrival) = own.pop().filter(is_recent) else { return Ok(None) };
        // The new content may be arriving right now.
        transaction.expect(Expect::Revision(arrival.version.row.clone(), arrival.version.revision));
        let Some(saved) = arrival.backup_of() else { return Ok(None) };
        let current = self.store.objects().read_row(keys::current(key.bucket, saved)).await?;
        let id = FileId::stored_in(&arrival.version.record);
        let Some(current) = current.filter(|it| Some(FileId::of(key.bucket, saved, &it.record)) == id) else {
            return Ok(None);
        };
        transaction.expect(Expect::Revision(current.row, current.revision));
        // The version may have been purged, erased or thinned out meanwhile.
        let history = self.history(key.bucket, saved).await?;
        let is_copy = |it: &&TrashEntry| it.is_removal() && is_same_write(&it.version.record, backup);
        let version = history.entries_of(FileAt::Now).into_iter().rfind(is_copy);
        if let Some(TrashEntry { version, .. }) = version {
            transaction.expect(Expect::Revision(version.row.clone(), version.revision));
            arrival.delete_rows(transaction);
            // A standby drops its provisional entry for the backup when it learns that the primary has none.
            transaction
                .delete(TrashKey { id: self.new_id(TrashKind::Deleted), ..arrival.name.clone() }.entry());
        }
        Ok(Some(SavedFile { key: saved.to_owned(), has_content: version.is_some() }))
    }
}
