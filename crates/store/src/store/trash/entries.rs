//! Writes the entries of the trash in the transactions of the changes, and lists them.

use std::time::Duration;

use crate::base::BucketId;
use crate::base::VersionId;
use crate::meta::Expect;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::UsageDelta;
use crate::meta::keys;
use crate::meta::keys::trash;
use crate::meta::keys::trash::TrashFlags;
use crate::meta::keys::trash::TrashId;
use crate::meta::keys::trash::TrashKey;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::meta::records::TrashExpiry;
use crate::store::Error;
use crate::store::Object;
use crate::store::authors::Author;
use crate::store::authors::AuthorRole;
use crate::store::charges::version_bytes;
use crate::store::file_ids::FileId;
use crate::store::folder_marks::has_marks;
use crate::store::objects::versioned_key::VersionedKey;
use crate::store::trash::Trash;
use crate::store::trash::key_history::is_temporary;

/// Name of the user metadata in which the entry of an arrival has the earlier key.
const RENAMED_FROM: &str = "from";

/// Name of the user metadata that says whether a rename has completed a save, `true` or `false`. Without it, the earlier key decides.
const IS_SAVE: &str = ":save";

/// Name of the user metadata that marks the entry of a change which no client has asked for.
const BY_SERVER: &str = ":server";

/// Name of the user metadata that ties a file to the backup file of its save. The entry at each of the two keys has the other one.
const BACKUP: &str = ":backup";

/// An entry of the trash.
#[derive(Debug, Clone)]
pub struct TrashEntry {
    pub name: TrashKey,
    /// The version, with the row and the revision of the entry.
    pub version: Object,
}

/// The keys whose entries are listed or deleted.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum KeySelection<'a> {
    Prefix(&'a str),
    Exact(&'a str),
}

impl KeySelection<'_> {
    pub(crate) const ALL: Self = Self::Prefix("");
}

impl std::fmt::Display for KeySelection<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Prefix(prefix) => write!(f, "{prefix}*"),
            Self::Exact(key) => f.write_str(key),
        }
    }
}

impl Trash<'_> {
    /// Gives the content of a version that a transaction removes to a new entry, and returns its id.
    pub(in crate::store) async fn keep_version(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        object: &records::Object,
        (kind, keep): (TrashKind, Duration),
        actor: Option<Author>,
        backup_key: Option<&str>,
    ) -> Result<TrashId, Error> {
        let mut noted = actor.map(|actor| with_actor(object.clone(), Some(&actor)));
        if let Some(key) = backup_key.filter(|_| kind == TrashKind::Renamed) {
            let metadata = &mut noted.get_or_insert_with(|| object.clone()).body.user_metadata;
            metadata.push((BACKUP.to_owned(), key.to_owned()));
        }
        let name = self.add(transaction, versioned_key, (kind, keep), noted.as_ref().unwrap_or(object));
        for blob in self.store.objects().referenced_blobs(object).await? {
            transaction.delete(keys::blobref(blob, &versioned_key.owner(object.head.version)));
            transaction.put_empty(keys::blobref(blob, &name.entry()));
        }
        Ok(name.id)
    }

    /// Keeps the tags, the ACL and the locks of a version, if a transaction changes them. `least` is a time for which
    /// they are kept in any case.
    pub(in crate::store) fn keep_metadata(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        (old, new): (&records::Object, &records::Object),
        least: Option<Duration>,
    ) -> Result<(), Error> {
        let Some(keep) = self.keep_of(versioned_key.bucket())?.max(least) else { return Ok(()) };
        if with_metadata(new.clone(), old) != *new {
            let entry = with_metadata(self.without_content(old.head.version), old);
            self.add(transaction, versioned_key, (TrashKind::Changed, keep), &entry);
        }
        Ok(())
    }

    /// Records that a transaction adds a version whose date is earlier. If the version replaces one with the same id, the entry
    /// of the replaced version shows the time, and this must not be called.
    pub(in crate::store) fn note_arrival(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        version: VersionId,
        actor: Option<&Author>,
    ) -> Result<(), Error> {
        if let Some(keep) = self.keep_of(versioned_key.bucket())? {
            self.add(
                transaction,
                versioned_key,
                (TrashKind::Added, keep),
                &with_actor(self.without_content(version), actor),
            );
        }
        Ok(())
    }

    /// Records that a transaction renames an object in a bucket without versioning, and whether that completes a save.
    pub(in crate::store) fn note_rename(
        self,
        transaction: &mut Transaction,
        to: &VersionedKey<'_>,
        (from, is_save): (&str, bool),
        actor: Option<&Author>,
    ) -> Result<(), Error> {
        if let Some(keep) = self.keep_of(to.bucket())? {
            let mut entry = self.without_content(VersionId::NULL);
            entry.body.user_metadata.push((RENAMED_FROM.to_owned(), from.to_owned()));
            if is_save != is_temporary(from) {
                entry.body.user_metadata.push((IS_SAVE.to_owned(), is_save.to_string()));
            }
            self.add(transaction, to, (TrashKind::Added, keep), &with_actor(entry, actor));
        }
        Ok(())
    }

    /// Turns the arrival by a rename into that of a copy of the file which has left with `departure`, and whose history it does not share.
    pub(super) async fn note_backup(
        self,
        transaction: &mut Transaction,
        bucket: &records::Bucket,
        mut arrival: TrashEntry,
        TrashEntry { name, version }: &TrashEntry,
    ) -> Result<(), Error> {
        let metadata = &mut arrival.version.record.body.user_metadata;
        *metadata = vec![(BACKUP.to_owned(), name.key.clone())];
        FileId::store(Some(FileId::of(bucket.id, &name.key, &version.record)), metadata);
        // A standby takes an id that it knows for the entry that it has.
        let id = TrashId { number: arrival.name.id.number.wrapping_add(1), ..arrival.name.id };
        self.move_entry(transaction, bucket, &arrival, id).await
    }

    /// Deletes an entry in a transaction, and gives its content to the entry `heir`, which the caller writes.
    pub(crate) async fn hand_over(
        self,
        transaction: &mut Transaction,
        entry: &TrashEntry,
        heir: &TrashKey,
    ) -> Result<(), Error> {
        entry.delete_rows(transaction);
        for blob in self.store.objects().referenced_blobs(&entry.version.record).await? {
            transaction.delete(keys::blobref(blob, &entry.version.row));
            transaction.put_empty(keys::blobref(blob, &heir.entry()));
        }
        Ok(())
    }

    /// Gives an entry another id in a transaction.
    pub(super) async fn move_entry(
        self,
        transaction: &mut Transaction,
        bucket: &records::Bucket,
        entry: &TrashEntry,
        id: TrashId,
    ) -> Result<(), Error> {
        let name = TrashKey { id, ..entry.name.clone() };
        transaction.expect(Expect::Absent(name.entry()));
        self.hand_over(transaction, entry, &name).await?;
        let expires = id.at.plus(self.keep_of(bucket)?.unwrap_or_default());
        write_rows(
            transaction,
            &name,
            &entry.version.record,
            &TrashExpiry { bucket: bucket.name.clone(), expires },
        );
        Ok(())
    }

    pub(super) fn without_content(self, version: VersionId) -> records::Object {
        let mut object = self.store.objects().new_delete_marker("");
        object.head.version = version;
        object
    }

    /// Adds the rows of an entry to a transaction, and returns its key.
    fn add(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        (kind, keep): (TrashKind, Duration),
        object: &records::Object,
    ) -> TrashKey {
        let (bucket, mut id) = (versioned_key.bucket(), self.new_id(kind));
        if has_marks(bucket) {
            id.flags |= TrashFlags::CHARGED;
        }
        let name = TrashKey { bucket: bucket.id, key: versioned_key.key.as_str().to_owned(), id };
        let marked = self.is_by_server.then(|| {
            let mut marked = object.clone();
            marked.body.user_metadata.push((BY_SERVER.to_owned(), String::new()));
            marked
        });
        write_rows(
            transaction,
            &name,
            marked.as_ref().unwrap_or(object),
            &TrashExpiry { bucket: bucket.name.clone(), expires: id.at.plus(keep) },
        );
        name
    }

    /// Returns up to `limit` entries of the keys that begin with `prefix`, by key and then oldest first.
    pub async fn list(
        self,
        bucket: BucketId,
        prefix: &str,
        after: Option<&TrashKey>,
        limit: usize,
    ) -> Result<Vec<TrashEntry>, Error> {
        self.selected(bucket, KeySelection::Prefix(prefix), after, limit).await
    }

    /// The same for any selection of keys.
    pub async fn selected(
        self,
        bucket: BucketId,
        keys: KeySelection<'_>,
        after: Option<&TrashKey>,
        limit: usize,
    ) -> Result<Vec<TrashEntry>, Error> {
        let rows = match keys {
            KeySelection::Prefix(prefix) => trash::entries_from(bucket, prefix),
            KeySelection::Exact(key) => trash::entries_of(bucket, key),
        };
        self.scan(rows, after.map(TrashKey::entry), limit).await
    }

    /// Returns one entry.
    pub async fn entry(self, name: &TrashKey) -> Result<Option<TrashEntry>, Error> {
        let version = self.store.objects().read_row(name.entry()).await?;
        Ok(version.map(|version| TrashEntry { name: name.clone(), version }))
    }

    /// Returns the last entry of a key that has an object.
    pub async fn last_removed(self, bucket: BucketId, key: &str) -> Result<Option<TrashEntry>, Error> {
        let (mut last, mut after) = (None, None);
        loop {
            let entries = self.scan(trash::entries_of(bucket, key), after, 1000).await?;
            after = entries.last().map(|entry| entry.name.entry());
            // Entries without content look like delete markers.
            last = entries.into_iter().rfind(|entry| !entry.version.record.head.is_delete_marker).or(last);
            if after.is_none() {
                return Ok(last);
            }
        }
    }

    pub(crate) async fn scan(
        self,
        prefix: RowKey,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<TrashEntry>, Error> {
        let entry = |(row, Stored { revision, record }): (RowKey, Stored<records::Object>)| {
            let name =
                TrashKey::of_entry(&row).ok_or_else(|| Error::internal("read the trash", row.describe()))?;
            Ok(TrashEntry { name, version: Object { row, revision, record } })
        };
        self.store.metadata.scan(prefix, after, limit).await?.into_iter().map(entry).collect()
    }
}

impl TrashEntry {
    /// Returns whether the entry has an object that was deleted or overwritten.
    pub(super) const fn is_removal(&self) -> bool {
        matches!(self.name.id.kind, TrashKind::Removed | TrashKind::Deleted)
            && !self.version.record.head.is_delete_marker
    }

    /// Returns whether the entry has a version that was deleted by its id. Before format 14, only the id of the version shows that.
    pub(super) fn is_withdrawn(&self) -> bool {
        self.name.id.has(TrashFlags::WITHDRAWN)
            || self.is_removal() && !self.version.record.head.version.is_null()
    }

    /// Returns whether the entry records that a restore has brought an object back.
    pub(super) fn is_restore(&self) -> bool {
        self.name.id.kind == TrashKind::Added && self.renamed_from().is_none() && self.backup_of().is_none()
    }

    /// Returns whether a lifecycle rule or a restore to a time has made the change.
    pub(super) fn is_by_server(&self) -> bool {
        self.version.record.body.user_metadata.iter().any(|(name, _)| name == BY_SERVER)
    }

    /// Returns the key of the backup file, if the entry records a rename with which programs begin a save.
    pub(in crate::store) fn went_to_backup(&self) -> Option<&str> {
        self.backup_note().filter(|_| self.name.id.kind == TrashKind::Renamed)
    }

    /// Returns the key of the saved file, if the entry records the arrival of its backup file.
    pub(super) fn backup_of(&self) -> Option<&str> {
        self.backup_note().filter(|_| self.name.id.kind == TrashKind::Added)
    }

    fn backup_note(&self) -> Option<&str> {
        let metadata = &self.version.record.body.user_metadata;
        metadata.iter().find(|(name, _)| name == BACKUP).map(|(_, key)| key.as_str())
    }

    /// Returns the size for which the entry counts.
    pub(super) fn counted_bytes(&self) -> u64 {
        counted_bytes(self.name.id, &self.version.record)
    }

    /// Returns the earlier key of an object that has arrived by a rename.
    pub(super) fn renamed_from(&self) -> Option<&str> {
        let (name, key) = self.version.record.body.user_metadata.first()?;
        (self.name.id.kind == TrashKind::Added && name == RENAMED_FROM).then_some(key.as_str())
    }

    /// Returns whether the entry records the arrival of content that a program has just written under a temporary name.
    pub(super) fn completes_save(&self) -> bool {
        let recorded = self.version.record.body.user_metadata.iter().find(|(name, _)| name == IS_SAVE);
        self.renamed_from()
            .is_some_and(|from| recorded.map_or_else(|| is_temporary(from), |(_, is)| is == "true"))
    }

    /// Adds the deletion of the rows of this entry to a transaction. The caller releases its content, or takes it.
    pub(crate) fn delete_rows(&self, transaction: &mut Transaction) {
        let Object { row, revision, .. } = &self.version;
        transaction.expect(Expect::Revision(row.clone(), *revision));
        transaction.delete(row.clone());
        transaction.delete(self.name.by_time());
        transaction.count_trash(self.name.bucket, UsageDelta::new(-1, -(self.counted_bytes() as i64)));
    }
}

/// Returns the size for which an entry counts. In a home or team folder, large metadata counts as it does for the quota.
pub fn counted_bytes(id: TrashId, object: &records::Object) -> u64 {
    id.kind.content_bytes(object) + if id.has(TrashFlags::CHARGED) { version_bytes(object) } else { 0 }
}

/// Adds the rows of an entry to a transaction, without its content. Returns the key of the entry.
pub(crate) fn write_rows(
    transaction: &mut Transaction,
    name: &TrashKey,
    object: &records::Object,
    expiry: &TrashExpiry,
) -> RowKey {
    let entry = name.entry();
    transaction.put(entry.clone(), object);
    transaction.put(name.by_time(), expiry);
    transaction.count_trash(name.bucket, UsageDelta::new(1, counted_bytes(name.id, object) as i64));
    entry
}

/// Removes what the record of an entry says about its change, because it becomes a version again.
pub(in crate::store) fn remove_notes(version: &mut records::Object) {
    AuthorRole::Actor.write(version, None);
    version.body.user_metadata.retain(|(name, _)| name != BY_SERVER && name != BACKUP);
}

/// Returns the record of an entry with the author of its change.
fn with_actor(mut object: records::Object, actor: Option<&Author>) -> records::Object {
    AuthorRole::Actor.write(&mut object, actor);
    object
}

/// Returns a version with the metadata of another one that clients can change: tags, ACL and locks.
pub(crate) fn with_metadata(mut object: records::Object, from: &records::Object) -> records::Object {
    let (body, from) = (&mut object.body, &from.body);
    (body.tags, body.acl) = (from.tags.clone(), from.acl.clone());
    (body.retention, body.legal_hold) = (from.retention, from.legal_hold);
    object
}
