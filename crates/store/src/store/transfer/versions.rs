//! Makes rows of one key equal to those of another store, in one commit. References, counters and the trash follow from the
//! difference. No event is sent, and nothing is replicated: the source has done that.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use serde::Deserialize;
use serde::Serialize;

use futures_util::future::try_join_all;

use crate::base::BlobId;
use crate::base::Timestamp;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::UsageDelta;
use crate::meta::keys;
use crate::meta::keys::trash::TrashId;
use crate::meta::records;
use crate::meta::records::Empty;
use crate::meta::records::Layout;
use crate::s3::name::ObjectKey;
use crate::s3::versioning::Versioning;
use crate::store::Bucket;
use crate::store::Error;
use crate::store::Object;
use crate::store::Store;
use crate::store::commit::CommitOutcome;
use crate::store::commit::bucket_transaction;
use crate::store::objects::versioned_key::VersionedKey;
use crate::store::receipts::Receipt;
use crate::store::transfer::incoming::IncomingContent;
use crate::store::trash::Trash;

/// The rows of one key, each with the version that it must have, or with none.
pub(in crate::store) type WantedRows = Vec<(RowKey, Option<records::Object>)>;

/// The things that must arrive before the rows of a key can be committed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::store) struct MissingContent {
    pub(in crate::store) inline: Vec<BlobId>,
    pub(in crate::store) blobs: Vec<BlobId>,
    /// Further rows of the key. Without them, a version that has only moved would look deleted.
    pub(in crate::store) rows: Vec<RowKey>,
}

/// The writer of the copied rows of one bucket.
#[derive(Clone, Copy)]
pub(in crate::store) struct VersionCopier<'a> {
    pub(in crate::store) store: &'a Store,
    pub(in crate::store) bucket: &'a Arc<Bucket>,
    pub(in crate::store) incoming: &'a IncomingContent,
    /// Time for which the trash keeps removed versions, even if the bucket has no trash.
    pub(in crate::store) keep_at_least: Option<Duration>,
    pub(in crate::store) is_from_primary: bool,
    /// In a comparison, the time after which versions came from the primary. Their entries in the trash are undated.
    pub(in crate::store) undated_after: Option<Timestamp>,
}

impl MissingContent {
    pub(in crate::store) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// Returns a version without the fields that differ between two stores that have the same version.
pub(in crate::store) fn comparable(mut object: records::Object) -> records::Object {
    object.body.layout = Layout::Empty;
    object
}

/// Returns whether two rows have the same version with the same content in the same place.
pub(super) fn is_same_version(one: &records::Object, other: &records::Object) -> bool {
    let head = |records::Object { head, .. }: &records::Object| {
        (head.version, head.modified, head.etag, head.size, head.is_delete_marker)
    };
    let place = |records::Object { body, .. }: &records::Object| {
        (body.is_on_volumes(), body.archived.as_ref().map(|archived| archived.id))
    };
    head(one) == head(other) && place(one) == place(other) && one.body.encryption == other.body.encryption
}

impl<'a> VersionCopier<'a> {
    /// Commits the rows of a key, unless something is missing. Returns what is missing.
    pub(in crate::store) async fn make_equal(
        self,
        key: &ObjectKey,
        wanted: &WantedRows,
    ) -> Result<MissingContent, Error> {
        let versioned_key = VersionedKey::new(Arc::clone(self.bucket), key)?;
        let mut retry = self.store.commit_retry(&versioned_key.lock());
        loop {
            retry.next_attempt().await?;
            let mut transaction = bucket_transaction(versioned_key.bucket);
            transaction.is_from_primary = self.is_from_primary;
            let (mut old, mut is_equal) = (Vec::new(), true);
            for (row, new) in wanted {
                let found = self.store.objects().read_row(row.clone()).await?;
                transaction.expect_unchanged(row.clone(), found.as_ref().map(|found| found.revision));
                is_equal &= found.as_ref().map(|found| comparable(found.record.clone()))
                    == new.clone().map(comparable);
                old.extend(found);
            }
            let mut missing = MissingContent {
                rows: unseen_rows(&versioned_key, &old, wanted),
                ..MissingContent::default()
            };
            if is_equal || !missing.is_empty() {
                self.store.confirm_unchanged(Some(versioned_key.bucket)).await?;
                return Ok(missing);
            }
            self.remove_old(&mut transaction, &versioned_key, &old, wanted).await?;
            let new_blobs =
                self.write_new(&mut transaction, (&versioned_key, &old), wanted, &mut missing).await?;
            match self.incoming.commit(self.store, transaction, new_blobs, &mut missing).await? {
                None | Some(CommitOutcome::Committed) => return Ok(missing),
                Some(CommitOutcome::BucketChanged) => {
                    return Err(Error::unavailable("the bucket was deleted meanwhile"));
                }
                Some(CommitOutcome::Conflict | CommitOutcome::OverQuota) => {}
            }
        }
    }

    /// Returns the trash that keeps a version, or its earlier metadata.
    fn trash_for(self, version: &records::Object) -> Trash<'a> {
        let bits = [
            (self.is_from_primary, TrashId::PROVISIONAL),
            (self.keep_at_least.is_some(), TrashId::COMPARED),
            (self.undated_after.is_some_and(|time| version.head.modified > time), TrashId::UNDATED),
        ];
        self.store.trash().marking(bits.into_iter().filter(|(is_set, _)| *is_set).map(|(_, bit)| bit).sum())
    }

    /// Removes the versions that none of the wanted rows has.
    async fn remove_old(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        old: &[Object],
        wanted: &WantedRows,
    ) -> Result<(), Error> {
        let bucket = versioned_key.bucket;
        for Object { row, record, .. } in old {
            let trash = self.trash_for(record);
            let owner = || versioned_key.owner(record.head.version);
            transaction.delete(row.clone());
            self.store.discharge_version(transaction, (bucket, owner), record).await?;
            if wanted.iter().filter_map(|(_, new)| new.as_ref()).any(|new| is_same_version(record, new)) {
                continue;
            }
            Receipt::delete_restore(transaction, bucket, versioned_key.key, &record.head);
            transaction.count(bucket, UsageDelta::new(-1, -(record.head.size as i64)));
            match trash.keep_of(versioned_key.bucket())?.max(self.keep_at_least) {
                Some(keep) => {
                    trash
                        .keep_version(
                            transaction,
                            versioned_key,
                            record,
                            (crate::store::TrashKind::Removed, keep),
                        )
                        .await?
                }
                // Files in the archive belong to the source.
                None => drop(self.store.objects().release_content(transaction, owner, record).await?),
            }
        }
        Ok(())
    }

    /// Writes the wanted versions. Returns the blobs that the new ones among them reference.
    async fn write_new(
        self,
        transaction: &mut Transaction,
        (versioned_key, old): (&VersionedKey<'_>, &[Object]),
        wanted: &WantedRows,
        missing: &mut MissingContent,
    ) -> Result<BTreeSet<BlobId>, Error> {
        let mut blobs = BTreeSet::new();
        for (row, new) in wanted.iter().filter_map(|(row, new)| Some((row.clone(), new.as_ref()?))) {
            if let Some(old) = old.iter().map(|old| &old.record).find(|old| is_same_version(old, new)) {
                let mut moved = new.clone();
                moved.body.layout = old.body.layout.clone();
                self.trash_for(old).keep_metadata(
                    transaction,
                    versioned_key,
                    (old, &moved),
                    self.keep_at_least,
                )?;
                transaction.put(row, &moved);
                let owner = versioned_key.owner(moved.head.version);
                self.store.charge_version(transaction, (versioned_key.bucket, owner), &moved).await?;
                continue;
            }
            if !self.store.parts.has_room_for_rows() {
                return Err(Error::NoSpace);
            }
            let pending = self.incoming.with_content(self.store, new, missing)?;
            blobs.extend(pending.blobs());
            transaction.count(versioned_key.bucket, UsageDelta::new(1, new.head.size as i64));
            self.store.objects().write_pending(transaction, versioned_key, &pending, row).await?;
        }
        Ok(blobs)
    }

    /// Removes some versions of the bucket. Returns `false` if there were none.
    pub(in crate::store) async fn remove_some(self) -> Result<bool, Error> {
        let (id, metadata) = (self.bucket.record.id, &self.store.metadata);
        let mut rows = metadata.scan::<Empty>(keys::versions_from(id, ""), None, REMOVED_AT_ONCE).await?;
        // Latest versions go last, so that no older one is left without them.
        if rows.is_empty() {
            rows = metadata.scan::<Empty>(keys::objects(id), None, REMOVED_AT_ONCE).await?;
        }
        let remove = async |(row, _): &(RowKey, Stored<Empty>)| {
            let key = keys::object_key(row).and_then(|key| ObjectKey::new(key).ok());
            let key = key.ok_or_else(|| Error::internal("remove a version", row.describe()))?;
            let (mut wanted, mut missing) = (vec![(row.clone(), None)], MissingContent::default());
            for _ in 0..2 {
                wanted.extend(missing.rows.into_iter().map(|row| (row, None)));
                missing = self.make_equal(&key, &wanted).await?;
            }
            Ok::<_, Error>(())
        };
        try_join_all(rows.iter().map(remove)).await?;
        Ok(!rows.is_empty())
    }
}

/// Number of versions that are removed at the same time.
const REMOVED_AT_ONCE: usize = 256;

/// Returns the row to which the latest version would have moved, if it is about to be removed and that row is not among the wanted.
fn unseen_rows(versioned_key: &VersionedKey<'_>, old: &[Object], wanted: &WantedRows) -> Vec<RowKey> {
    let stays = |old: &&Object| {
        wanted.iter().filter_map(|(_, new)| new.as_ref()).any(|new| is_same_version(&old.record, new))
    };
    let removed = old.iter().filter(|old| versioned_key.versioning != Versioning::Never && !stays(old));
    let places = removed
        .map(|old| keys::version(versioned_key.bucket, versioned_key.key.as_str(), old.record.head.version));
    places.filter(|place| wanted.iter().all(|(row, _)| row != place)).collect()
}
