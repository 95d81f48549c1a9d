//! Copies entries of the trash to a standby, so that a restore to a time gives the same result there.
//!
//! A standby gets the state of a key before the entries of its changes. For each version that it removes, it writes a provisional
//! entry, which keeps the content. The entry of the primary replaces that one, with the true time and kind.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::base::Timestamp;
use crate::meta::Expect;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::trash;
use crate::meta::keys::trash::TrashKey;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::meta::records::TrashExpiry;
use crate::store::Error;
use crate::store::Store;
use crate::store::commit::CommitOutcome;
use crate::store::transfer::incoming::IncomingContent;
use crate::store::transfer::versions::MissingContent;
use crate::store::transfer::versions::is_same_version;
use crate::store::trash::entries::TrashEntry;
use crate::store::trash::entries::with_metadata;
use crate::store::trash::entries::write_rows;

/// Difference between the clocks of two sites up to which a provisional entry is found at once. A comparison finds the others.
const SKEW_MAX: Duration = Duration::from_secs(60);

/// Entries of a key that are searched for another one of the same change.
const SEARCHED_MAX: usize = 1000;

/// The writer of copied entries.
#[derive(Clone, Copy)]
pub(in crate::store) struct EntryCopier<'a> {
    pub(in crate::store) store: &'a Store,
    pub(in crate::store) incoming: &'a IncomingContent,
}

/// Returns whether two entries of a key keep the same content, or the same metadata of a version.
fn keeps_the_same(kind: TrashKind, object: &records::Object, other: &TrashEntry) -> bool {
    use TrashKind as K;
    let record = &other.version.record;
    match (kind, other.name.id.kind) {
        (K::Removed | K::Renamed, K::Removed | K::Renamed) => is_same_version(object, record),
        (K::Changed, K::Changed) => {
            object.head.version == record.head.version && with_metadata(record.clone(), object) == *record
        }
        _ => false,
    }
}

impl EntryCopier<'_> {
    /// Commits an entry of the primary, unless it exists or its content is missing. Returns what is missing.
    pub(in crate::store) async fn add(
        self,
        name: &TrashKey,
        object: &records::Object,
        expiry: &TrashExpiry,
    ) -> Result<MissingContent, Error> {
        let mut retry = self.store.commit_retry(&trash::entries_of(name.bucket, &name.key));
        loop {
            retry.next_attempt().await?;
            let (mut transaction, mut missing) = (Transaction::from_primary(), MissingContent::default());
            if self.store.trash().entry(name).await?.is_some() {
                return self.store.confirm_unchanged(Some(name.bucket)).await.map(|()| missing);
            }
            transaction.expect(Expect::Absent(name.entry()));
            let mut blobs = BTreeSet::new();
            let twins = self.twins(name, object, name.id.at).await?;
            let object = match twins.iter().find(|twin| twin.name.id.is_provisional()) {
                Some(twin) => self.take_over(&mut transaction, twin, name, object).await?,
                None if !self.store.parts.has_room_for_rows() => return Err(Error::NoSpace),
                None => {
                    let pending = self.incoming.with_content(self.store, object, &mut missing)?;
                    pending.write_content(
                        &mut transaction,
                        &name.entry(),
                        self.compresses(&expiry.bucket).await?,
                    );
                    blobs.extend(pending.blobs());
                    pending.object
                }
            };
            write_rows(&mut transaction, name, &object, expiry);
            if matches!(
                self.incoming.commit(self.store, transaction, blobs, &mut missing).await?,
                None | Some(CommitOutcome::Committed)
            ) {
                return Ok(missing);
            }
        }
    }

    /// Deletes an entry that the primary does not have. With `keeps`, it stays unless another entry keeps the same, because the
    /// primary may never have had its version.
    pub(in crate::store) async fn remove(self, name: &TrashKey, keeps: bool) -> Result<(), Error> {
        let mut retry = self.store.commit_retry(&trash::entries_of(name.bucket, &name.key));
        loop {
            retry.next_attempt().await?;
            let Some(entry) = self.store.trash().entry(name).await? else {
                return self.store.confirm_unchanged(Some(name.bucket)).await;
            };
            let (mut transaction, object) = (Transaction::from_primary(), &entry.version.record);
            if keeps {
                let since = if name.id.kind == TrashKind::Changed {
                    Timestamp::default()
                } else {
                    object.head.modified
                };
                let Some(twin) = self.twins(name, object, since).await?.pop() else { return Ok(()) };
                transaction.expect(Expect::Revision(twin.version.row, twin.version.revision));
            }
            self.store.trash().delete_entry(&mut transaction, &entry).await?;
            if self.store.try_commit(transaction).await? {
                return Ok(());
            }
        }
    }

    /// Returns the other entries of a key from this time on that keep the same as one entry.
    async fn twins(
        self,
        name: &TrashKey,
        object: &records::Object,
        since: Timestamp,
    ) -> Result<Vec<TrashEntry>, Error> {
        let since = Timestamp::from_millis(since.as_millis().saturating_sub(SKEW_MAX.as_millis() as u64));
        let (prefix, after) =
            (trash::entries_of(name.bucket, &name.key), trash::entries_until(name.bucket, &name.key, since));
        let mut entries = self.store.trash().scan(prefix, Some(after), SEARCHED_MAX).await?;
        entries.retain(|other| other.name != *name && keeps_the_same(name.id.kind, object, other));
        Ok(entries)
    }

    /// Gives the content of a provisional entry to the entry `name`, and deletes the provisional one. Returns the new record.
    async fn take_over(
        self,
        transaction: &mut Transaction,
        twin: &TrashEntry,
        name: &TrashKey,
        object: &records::Object,
    ) -> Result<records::Object, Error> {
        twin.delete_rows(transaction);
        for blob in self.store.objects().referenced_blobs(&twin.version.record).await? {
            transaction.delete(keys::blobref(blob, &twin.version.row));
            transaction.put_empty(keys::blobref(blob, &name.entry()));
        }
        let mut object = object.clone();
        object.body.layout = twin.version.record.body.layout.clone();
        Ok(object)
    }

    async fn compresses(self, bucket: &str) -> Result<bool, Error> {
        let bucket = self.store.buckets().get_by_name(bucket).await?;
        Ok(bucket.map(|bucket| self.store.compresses(&bucket.record)).transpose()?.unwrap_or_default())
    }
}
