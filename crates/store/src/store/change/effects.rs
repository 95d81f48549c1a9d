//! Derives the effects of a change from the old and the new versions of a key.
//!
//! | effect | request | restore | copy | archive |
//! |---|---|---|---|---|
//! | counters, charges, references to blobs, tasks of the archive, recoding | yes | yes | yes | yes |
//! | trash | yes | yes | provisional | |
//! | events | yes | yes | | yes |
//! | replication, lifecycle tasks, folder marks, links, late writes, audit, authors | yes | yes | | |
//! | quota, budgets of the trash, rules of a tree, reserve of disk space | yes | | reserve | |

use std::time::Duration;

use super::Cause;
use super::KeyChange;
use crate::base::Timestamp;
use crate::base::VolumeClass;
use crate::meta::ColumnFamily;
use crate::meta::Expect;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::UsageDelta;
use crate::meta::keys;
use crate::meta::keys::trash::TrashFlags;
use crate::meta::keys::trash::TrashId;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::s3::versioning::Versioning;
use crate::store::ChangeOrigin;
use crate::store::Error;
use crate::store::Object;
use crate::store::Store;
use crate::store::audit::AuditedRemoval;
use crate::store::authors::Author;
use crate::store::blobs::recode::enqueue_recodes;
use crate::store::folder_marks;
use crate::store::jobs::events::ObjectChange;
use crate::store::objects::object::PendingObject;
use crate::store::objects::versioned_key::VersionedKey;
use crate::store::receipts::Receipt;
use crate::store::sharing::GrantHeir;
use crate::store::trash::Trash;
use crate::store::trash::entries::remove_notes;
use crate::store::trash::key_history::is_save;
use crate::store::trash::key_history::is_temporary;
use crate::store::trash::saves::SavedFile;
use crate::store::trash::saves::may_be_backup;
use crate::store::trash::versioned::entry_id;

/// The versions of one key that a commit removes, keeps in another form, and adds.
#[derive(Default)]
pub(crate) struct VersionTransition<'a> {
    pub(crate) removed: Vec<Object>,
    pub(crate) kept: Vec<KeptVersion>,
    pub(crate) added: Vec<AddedVersion<'a>>,
    /// Key that takes over the links and shares if this one loses its object.
    pub(crate) heir: Option<&'a str>,
}

/// A version that keeps its content.
pub(crate) struct KeptVersion {
    pub(crate) old: Object,
    /// Its row afterwards.
    pub(crate) row: RowKey,
    /// Its new record, or `None` if only the row moves.
    pub(crate) new: Option<Box<records::Object>>,
}

pub(crate) struct AddedVersion<'a> {
    pub(crate) row: RowKey,
    pub(crate) version: &'a mut PendingObject,
    pub(crate) provenance: Provenance<'a>,
}

/// The past of an added version. The trash needs an entry for it unless its date shows when it was added.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Provenance<'a> {
    /// Its date, or the entries that come with it, show that.
    Dated,
    /// It has the earlier date of another place.
    Earlier,
    /// It had this key before, and keeps its date.
    Renamed(&'a str),
}

/// The way in which a version is removed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Removal {
    Deleted,
    /// An object with the same version id takes its place.
    Overwritten,
    /// A delete marker with the same version id takes its place.
    OverwrittenByMarker,
    /// The source of a copy has moved its content to or from the archive. Nothing is lost, so the trash gets no entry.
    Relocated,
}

impl VersionTransition<'_> {
    fn writes(&self, row: &RowKey) -> bool {
        self.added.iter().any(|added| added.row == *row) || self.kept.iter().any(|kept| kept.row == *row)
    }

    fn old_rows(&self) -> impl Iterator<Item = &RowKey> {
        self.removed.iter().chain(self.kept.iter().map(|kept| &kept.old)).map(|old| &old.row)
    }

    /// Returns whether the current object goes, and no new one takes its place.
    fn loses_object(&self) -> bool {
        let is_current = |row: &RowKey| row.family() == ColumnFamily::Current;
        let stays = |kept: &KeptVersion| is_current(&kept.old.row) && is_current(&kept.row);
        self.old_rows().any(is_current)
            && !self.kept.iter().any(stays)
            && !self.added.iter().any(|added| is_current(&added.row))
    }

    /// Returns whether a key without a current object gets a new one.
    fn gains_object(&self) -> bool {
        let is_current = |row: &RowKey| row.family() == ColumnFamily::Current;
        !self.old_rows().any(is_current) && self.added.iter().any(|added| is_current(&added.row))
    }

    /// Returns the entry by which the bin shows the object that a new delete marker hides.
    fn hidden_entry(&self) -> Option<TrashId> {
        let marker =
            self.added.iter().map(|new| &new.version.object.head).find(|new| new.is_delete_marker)?;
        let hidden = self.kept.iter().find(|kept| kept.old.row.family() == ColumnFamily::Current)?;
        // A restore replaces a marker that is the null version, and then leaves no trace of the deletion.
        (!marker.version.is_null()).then(|| entry_id(&hidden.old.record.head, marker))
    }

    /// Returns the earlier key of an object that arrives by a rename, and the time at which its content was written.
    fn renamed_from(&self) -> Option<(&str, Timestamp)> {
        self.added.iter().find_map(|added| match added.provenance {
            Provenance::Renamed(from) => Some((from, added.version.object.head.modified)),
            Provenance::Dated | Provenance::Earlier => None,
        })
    }

    fn removal_of(added: &[AddedVersion<'_>], old: &records::Object, cause: Cause<'_>) -> Removal {
        let is_followed = matches!(cause, Cause::Copy(rules) if rules.keep_at_least.is_none());
        let identity = |records::Object { head, .. }: &records::Object| (head.modified, head.etag, head.size);
        match added
            .iter()
            .map(|added| &added.version.object)
            .find(|new| new.head.version.is_same(old.head.version))
        {
            None => Removal::Deleted,
            Some(new)
                if is_followed
                    && identity(new) == identity(old)
                    && new.body.archived != old.body.archived =>
            {
                Removal::Relocated
            }
            Some(new) if new.head.is_delete_marker => Removal::OverwrittenByMarker,
            Some(_) => Removal::Overwritten,
        }
    }

    /// Returns whether the change must fit into the quota. A full bucket allows deletions and locks, but no markers that delete nothing.
    fn needs_quota(&self) -> bool {
        let grows = |KeptVersion { old, new, .. }: &KeptVersion| {
            let old = &old.record.body;
            new.as_ref().is_some_and(|new| (&old.tags, &old.acl) != (&new.body.tags, &new.body.acl))
        };
        !self.added.is_empty() && !self.loses_object() || self.kept.iter().any(grows)
    }

    /// Returns whether the change adds to the metadata without a body, whose upload checks the free space. Another ACL and the deletion
    /// of tags can revoke access, so they may use the reserve, as may their repetition.
    fn needs_room(&self) -> bool {
        let is_other_metadata = |KeptVersion { old: Object { record: old, .. }, new, .. }: &KeptVersion| {
            new.as_deref().is_some_and(|new| {
                let loses_tags = new.body.tags.is_empty() && !old.body.tags.is_empty();
                new != old && new.body.acl == old.body.acl && !loses_tags
            })
        };
        self.added.iter().any(|added| added.version.shared_from.is_some())
            || self.kept.iter().any(is_other_metadata)
    }
}

impl<'a> KeyChange<'a> {
    /// Adds a transition and all its effects to the commit. The commit requires that the old versions are unchanged.
    pub(crate) async fn apply(&mut self, transition: VersionTransition<'_>) -> Result<(), Error> {
        self.limit(&transition)?;
        self.attempt.changes_versions = true;
        for row in transition.old_rows().filter(|row| !transition.writes(row)) {
            self.rows().delete(row.clone());
        }
        let is_first = self.cause.origin().is_some();
        let saved = if is_first { self.change_key(&transition).await? } else { None };
        let loses_grants = is_first && transition.loses_object();
        let has_bin = |_: &TrashId| !self.cause.is_rename() && folder_marks::has_marks(self.key.bucket());
        let mut deletion = transition.hidden_entry().filter(has_bin);
        let VersionTransition { removed, kept, mut added, heir } = transition;
        // Old references go first, because a copy of an object onto itself references the same blobs again.
        for old in removed {
            let version = old.record.head.version;
            let removal = VersionTransition::removal_of(&added, &old.record, self.cause);
            let kind = self.entry_for(removal).filter(|_| saved.as_ref().is_none_or(|it| !it.has_content));
            deletion =
                self.remove_version(&old, removal, kind).await?.filter(|id| id.kind == TrashKind::Deleted);
            self.rows().expect(Expect::Revision(old.row, old.revision));
            // The entry of the replaced version shows the time.
            for new in added.iter_mut().filter(|new| new.version.object.head.version.is_same(version)) {
                // The history of a file follows it to its earlier key.
                if !(self.keeps_files() && matches!(new.provenance, Provenance::Renamed(_))) {
                    self.note_provenance(new);
                    new.provenance = Provenance::Dated;
                }
            }
        }
        if loses_grants {
            let (store, key) = (self.store, self.key);
            let heir = heir.map(GrantHeir::Renamed).or(saved.as_ref().map(|it| GrantHeir::Saved(&it.key)));
            // A file that a restore removes must not return with its grants, which can be those of an intruder.
            let deletion = deletion.filter(|_| matches!(self.cause, Cause::Request(_)));
            store.sharing().follow(self.rows(), key, heir, deletion).await?;
        }
        for KeptVersion { old, row, new } in kept {
            match new {
                // Its future would enlarge that of every request.
                Some(new) => Box::pin(self.update_version(&old, row, *new)).await?,
                None => self.rows().put(row, &old.record),
            }
            self.rows().expect(Expect::Revision(old.row, old.revision));
        }
        for new in added {
            self.add_version(new).await?;
        }
        Ok(())
    }

    fn limit(&mut self, transition: &VersionTransition<'_>) -> Result<(), Error> {
        match self.cause {
            Cause::Request(_) => {
                self.attempt.needs_quota |= transition.needs_quota() && !self.attempt.is_admitted;
                let (key, store) = (self.key.key.as_str(), self.store);
                self.attempt.leaves_temporary_name |=
                    transition.renamed_from().is_some_and(|(from, written)| {
                        (is_temporary(from) || is_save(from, key, store.now().distance(written)))
                            && !is_temporary(key)
                    });
                if transition.needs_room() { self.store.check_room() } else { Ok(()) }
            }
            Cause::Copy(_) if !transition.added.is_empty() && !self.store.parts.has_room_for_rows() => {
                Err(Error::NoSpace)
            }
            Cause::Restore(_) | Cause::Copy(_) | Cause::Archive => Ok(()),
        }
    }

    /// Returns whether this store records the history of the files in the bucket.
    fn keeps_files(&self) -> bool {
        self.cause.origin().is_some()
            && self.key.versioning == Versioning::Never
            && folder_marks::has_marks(self.key.bucket())
    }

    /// Returns the author that a home or team folder records for the change.
    pub(super) fn author(&self) -> Option<Author> {
        self.cause.origin().filter(|_| folder_marks::has_marks(self.key.bucket())).and_then(Author::of)
    }

    /// Returns the kind of entry that the trash gets for a removed version.
    fn entry_for(&self, removal: Removal) -> Option<TrashKind> {
        match removal {
            Removal::Relocated => None,
            Removal::Deleted if self.cause.is_rename() => Some(TrashKind::Renamed),
            Removal::Deleted if self.keeps_files() => Some(TrashKind::Deleted),
            _ => Some(TrashKind::Removed),
        }
    }

    /// Adds the effects on the key as a whole. If the change deletes the backup file of a save, it returns the saved file.
    async fn change_key(&mut self, transition: &VersionTransition<'_>) -> Result<Option<SavedFile>, Error> {
        let (store, key) = (self.store, self.key);
        folder_marks::touch(self.rows(), key);
        // The futures of the rules for homes would enlarge that of every request.
        if self.attempt.is_client_write && transition.gains_object() {
            Box::pin(self.require_place_in_tree()).await?;
        }
        let is_renamed = transition.renamed_from().is_some() || self.attempt.own_temporary.is_some();
        let may_be_save = (self.writes_new_content() || is_renamed)
            && transition.gains_object()
            && folder_marks::has_marks(key.bucket());
        if may_be_save && self.author() != Some(Author::Visitor) {
            Box::pin(self.complete_save(transition)).await?;
        }
        let (loses_object, mut saved) = (transition.loses_object(), None);
        let is_deletion = loses_object && matches!(self.cause, Cause::Request(_)) && !self.cause.is_rename();
        let mut olds = transition.removed.iter().chain(transition.kept.iter().map(|kept| &kept.old));
        if is_deletion
            && folder_marks::has_marks(key.bucket())
            && may_be_backup(key.key.as_str())
            && let Some(Object { record: backup, .. }) = olds.find(|old| old.row == key.current())
        {
            saved = match self.keeps_files() {
                true => Box::pin(store.trash().finish_save(self.rows(), (key, backup))).await?,
                false => Box::pin(self.finish_versioned_save(backup)).await?,
            };
        }
        if !(loses_object && key.versioning == Versioning::Never) {
            store.outbox().schedule_lifecycle_task(self.rows(), key)?;
        }
        Ok(saved)
    }

    /// Gives a new object the versions, links and shares that its key has lost in an earlier step of a save.
    async fn complete_save(&mut self, transition: &VersionTransition<'_>) -> Result<(), Error> {
        let (sharing, key, temporary) = (self.store.sharing(), self.key, self.attempt.own_temporary.take());
        let from = temporary.as_deref().map(|(from, written)| (from.as_str(), *written));
        let from = from.or_else(|| transition.renamed_from());
        let (path, store) = ((key.bucket, key.key.as_str()), self.store);
        if let Some(save) = self.attempt.save.take() {
            let written = transition.added.first().map(|new| new.version.object.head.modified);
            let at = written.filter(|_| from.is_none()).unwrap_or_else(|| store.now());
            if let Some(backup) = store.trash().record_save(self.rows(), key.bucket(), *save, at).await? {
                return sharing
                    .resume_from_backup(self.rows(), path.1, from.map(|(from, _)| from), &backup)
                    .await;
            }
        }
        let Some(author) = self.author().filter(|_| !self.attempt.follows_other_author) else {
            return Ok(());
        };
        if sharing.return_from_backup(self.rows(), path, from, &author).await? {
            return Ok(());
        }
        let Some(from) = from else { return Ok(()) };
        sharing.resume_after_save(self.rows(), path, from).await
    }

    /// Returns the id of the entry that the trash gets.
    async fn remove_version(
        &mut self,
        Object { row, record, .. }: &Object,
        removal: Removal,
        kind: Option<TrashKind>,
    ) -> Result<Option<TrashId>, Error> {
        let (store, key) = (self.store, self.key);
        let owner = || key.owner(record.head.version);
        self.rows().count(key.bucket, UsageDelta::new(-1, -(record.head.size as i64)));
        store.charges().discharge_version(self.rows(), (key.bucket, owner), record).await?;
        Receipt::delete_restore(self.rows(), key.bucket, key.key, &record.head);
        let is_rename = self.cause.is_rename();
        let is_withdrawn = removal == Removal::Deleted
            && key.versioning != Versioning::Never
            && folder_marks::has_marks(key.bucket());
        let flags = if is_withdrawn { TrashFlags::WITHDRAWN } else { TrashFlags::empty() };
        let entry = self.release((row, record), kind, flags).await?;
        let Some(origin) = self.cause.origin() else { return Ok(entry) };
        if store.audit().audits_deletes() {
            let version = record.head.version;
            self.attempt.deleted.extend(match removal {
                Removal::Overwritten => {
                    (!record.head.is_delete_marker).then_some(AuditedRemoval::Overwritten(version))
                }
                _ => (!is_rename).then_some(AuditedRemoval::Deleted(version)),
            });
        }
        // The marker of a rule that a late copy displaces has no event, which would have the sequencer of that copy.
        if removal == Removal::Deleted && !(record.is_marker_of_rule() && origin.original().is_some()) {
            store.late_writes().note_change(self.rows(), row);
            store.outbox().replicate_delete(self.rows(), key, origin, record)?;
            store.outbox().record_event(self.rows(), key, (ObjectChange::Removed, origin), record)?;
        }
        Ok(entry)
    }

    /// Gives the content of a removed version to an entry of this kind and with these flags in the trash, or to the jobs that delete it.
    /// Returns the id of the entry.
    async fn release(
        &mut self,
        (row, version): (&RowKey, &records::Object),
        kind: Option<TrashKind>,
        flags: TrashFlags,
    ) -> Result<Option<TrashId>, Error> {
        let (objects, key, (trash, least)) = (self.store.objects(), self.key, self.trash_for(version));
        if let Some(entry) = kind.zip(trash.keep_of(key.bucket())?.max(least)) {
            // In all other cases, the next version or the entry of the new key names the author.
            let needs_actor = entry.0 == TrashKind::Deleted || matches!(self.cause, Cause::Restore(_));
            let actor = self.author().filter(|_| needs_actor);
            let (trash, backup_key) = (trash.with_flags(flags), self.attempt.backup_key.clone());
            // Its future would enlarge that of every request.
            return Box::pin(trash.keep_version(
                self.rows(),
                key,
                version,
                entry,
                actor,
                backup_key.as_deref(),
            ))
            .await
            .map(Some);
        }
        let has_files =
            objects.release_content(self.rows(), || key.owner(version.head.version), version).await?;
        // The files of a copy in the archive belong to its source.
        if has_files && version.body.archived.is_some() && !matches!(self.cause, Cause::Copy(_)) {
            let (archive, version) = (self.store.archive_queue(), ((key.bucket, key.key.as_str()), version));
            Box::pin(archive.release(self.rows(), version, |other| other == row)).await?;
        }
        Ok(None)
    }

    /// Returns the trash for a change that this store is the first to make.
    const fn own_trash(&self) -> Trash<'a> {
        self.store.trash().by_server(self.attempt.is_by_server)
    }

    /// Returns the trash that keeps a version or its earlier metadata, and the time for which it does so in any case.
    fn trash_for(&self, version: &records::Object) -> (Trash<'a>, Option<Duration>) {
        let Cause::Copy(rules) = self.cause else { return (self.own_trash(), None) };
        let flags = [
            (rules.is_from_primary, TrashFlags::PROVISIONAL),
            (rules.keep_at_least.is_some(), TrashFlags::COMPARED),
            (rules.undated_after.is_some_and(|time| version.head.modified > time), TrashFlags::UNDATED),
        ];
        let flags = flags.into_iter().filter(|(is_set, _)| *is_set).map(|(_, flag)| flag).collect();
        (self.store.trash().with_flags(flags), rules.keep_at_least)
    }

    async fn update_version(
        &mut self,
        old: &Object,
        row: RowKey,
        mut new: records::Object,
    ) -> Result<(), Error> {
        let (store, key, old) = (self.store, self.key, &old.record);
        let owner = || key.owner(old.head.version);
        if !matches!(self.cause, Cause::Archive) {
            store.charges().discharge_version(self.rows(), (key.bucket, owner), old).await?;
            store.charges().charge_version(self.rows(), (key.bucket, owner), &new).await?;
        }
        let (trash, least) = self.trash_for(old);
        trash.keep_metadata(self.rows(), key, (old, &new), least)?;
        self.move_content(old, &new).await?;
        if let Some(origin) = self.cause.origin() {
            store.late_writes().note_change(self.rows(), &row);
            let replicated = store.outbox().replicate_change(self.rows(), key, origin, (old, &new))?;
            // A copied change can bring only its time.
            if *old != new {
                store.outbox().record_event(
                    self.rows(),
                    key,
                    (ObjectChange::MetadataChanged, origin),
                    &new,
                )?;
            }
            new = replicated.unwrap_or(new);
        }
        self.rows().put(row, &new);
        Ok(())
    }

    /// Adds the effects of another storage class, and of another place of the content.
    async fn move_content(&mut self, old: &records::Object, new: &records::Object) -> Result<(), Error> {
        let (store, key) = (self.store, self.key);
        let is_in_place =
            old.head.storage_class == new.head.storage_class && old.body.archived == new.body.archived;
        if !is_in_place || self.cause.origin().is_some() {
            store.outbox().schedule_move(self.rows(), key, new);
        }
        if self.needs_recoding(store.volume_class(&old.head.storage_class), new) {
            let parts = store.objects().part_entries(&new.body.layout).await?.unwrap_or_default();
            enqueue_recodes(self.rows(), new, &parts);
        }
        if old.body.is_on_volumes() == new.body.is_on_volumes() {
            return Ok(());
        }
        let owner = key.owner(new.head.version);
        for blob in store.objects().referenced_blobs(old).await? {
            store.outbox().drop_reference(self.rows(), blob, &owner);
        }
        for blob in store.objects().referenced_blobs(new).await? {
            self.rows().put_empty(keys::blobref(blob, &owner));
        }
        let change = match (&old.body.archived, new.body.is_on_volumes()) {
            (None, _) => return Ok(()),
            (Some(_), true) => ObjectChange::Restored,
            (Some(_), false) => ObjectChange::RestoreExpired,
        };
        store.outbox().record_event(self.rows(), key, (change, &ChangeOrigin::Server), new)
    }

    /// Returns whether the content of a version belongs on other volumes than those of this class.
    fn needs_recoding(&self, class: VolumeClass, version: &records::Object) -> bool {
        class != self.store.volume_class(&version.head.storage_class)
            && version.body.is_on_volumes()
            && self.store.has_classes()
    }

    /// Records the time of a rename, which the date of its object does not show.
    fn note_provenance(&mut self, new: &AddedVersion<'_>) {
        if let Provenance::Renamed(_) = new.provenance {
            self.store.late_writes().note_change(self.rows(), &new.row);
        }
    }

    /// Adds the entry that shows when, and by whom, a version with an earlier date was added.
    fn note_past(&mut self, provenance: Provenance<'_>, head: &records::ObjectHead) -> Result<(), Error> {
        let (trash, key) = (self.own_trash(), self.key);
        let actor = if provenance == Provenance::Dated { None } else { self.author() };
        match provenance {
            Provenance::Dated => Ok(()),
            Provenance::Earlier => trash.note_arrival(self.rows(), key, head.version, actor.as_ref()),
            Provenance::Renamed(from) => {
                let is_save = is_save(from, key.key.as_str(), self.store.now().distance(head.modified))
                    && !self.attempt.follows_other_author;
                trash.note_rename(self.rows(), key, (from, is_save), actor.as_ref())
            }
        }
    }

    async fn add_version(&mut self, new: AddedVersion<'_>) -> Result<(), Error> {
        self.note_provenance(&new);
        let (store, key, AddedVersion { row, version, provenance }) = (self.store, self.key, new);
        let (id, size) = (version.object.head.version, version.object.head.size);
        self.rows().count(key.bucket, UsageDelta::new(1, size as i64));
        self.note_past(provenance, &version.object.head)?;
        remove_notes(&mut version.object);
        let compresses = !version.inline.is_empty() && store.compresses(key.bucket())?;
        version.write_content(self.rows(), || key.owner(id), compresses);
        store.outbox().schedule_move(self.rows(), key, &version.object);
        if version.shared_from.is_some_and(|class| self.needs_recoding(class, &version.object)) {
            enqueue_recodes(self.rows(), &version.object, &version.parts);
        }
        if let Some(origin) = self.cause.origin() {
            store.outbox().replicate(self.rows(), key, origin, &mut version.object)?;
            let change = match version.object.head.is_delete_marker {
                true => ObjectChange::DeleteMarkerCreated,
                false => ObjectChange::Written,
            };
            store.outbox().record_event(self.rows(), key, (change, origin), &version.object)?;
        }
        self.rows().put(row, &version.object);
        store.charges().charge_version(self.rows(), (key.bucket, || key.owner(id)), &version.object).await
    }
}

/// Does the effects that are no rows.
pub(super) fn after_commit(
    store: &Store,
    key: &VersionedKey<'_>,
    cause: Cause<'_>,
    deleted: &[AuditedRemoval],
) {
    if let Some(origin) = cause.origin() {
        deleted.iter().for_each(|removal| store.audit().audit_delete(key, *removal, origin));
    }
}

/// Writes a version whose states of replication have changed. These record the progress of a job, and have no effects.
pub(in crate::store) fn store_copy_states(transaction: &mut Transaction, version: Object) {
    transaction.expect(Expect::Revision(version.row.clone(), version.revision));
    transaction.put(version.row, &version.record);
}
