//! Copies entries of the trash to a standby, so that a restore to a time gives the same result there.
//!
//! A standby gets the state of a key before the entries of its changes. For each version that it removes, it writes a provisional
//! entry, which keeps the content. The entry of the primary replaces that one, with the true time and kind.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::base::Timestamp;
use crate::meta::Expect;
use crate::meta::Transaction;
use crate::meta::keys::trash;
use crate::meta::keys::trash::TrashFlags;
use crate::meta::keys::trash::TrashKey;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::meta::records::TrashExpiry;
use crate::meta::transfer::Difference;
use crate::recovery::Recovery as _;
use crate::recovery::copier::versions::is_same_version;
use crate::store::Error;
use crate::store::Store;
use crate::store::commit::CommitOutcome;
use crate::store::commit::StagedBlobs;
use crate::store::transfer::content::MissingContent;
use crate::store::transfer::incoming::IncomingContent;
use crate::store::trash::entries::TrashEntry;
use crate::store::trash::entries::with_metadata;
use crate::store::trash::entries::write_rows;

/// Difference between the clocks of two sites up to which a provisional entry is found at once. A comparison finds the others.
const SKEW_MAX: Duration = Duration::from_secs(60);

/// Entries of a key that are searched for another one of the same change.
const SEARCHED_MAX: usize = 1000;

/// The writer of copied entries.
#[derive(Clone, Copy)]
pub(in crate::recovery) struct EntryCopier<'a> {
    pub(in crate::recovery) store: &'a Store,
    pub(in crate::recovery) incoming: &'a IncomingContent,
    /// `true` if the sites may have diverged. Then no content and no metadata is deleted that only the standby has.
    pub(in crate::recovery) keeps: bool,
    /// Up to this time, the standby has its own history.
    pub(in crate::recovery) own_until: Timestamp,
}

/// Returns whether an entry of this kind and record makes another one of its key redundant. Without `is_exact`, the other one may
/// have older tags, ACL or locks beside the same content.
fn replaces(kind: TrashKind, object: &records::Object, other: &TrashEntry, is_exact: bool) -> bool {
    use TrashKind as K;
    let record = &other.version.record;
    let has_same_metadata = with_metadata(record.clone(), object) == *record;
    match (kind, other.name.id.kind) {
        (kind, other_kind) if kind.has_content() && other_kind.has_content() => {
            is_same_version(object, record)
                && (has_same_metadata || !is_exact && !other.name.id.has(TrashFlags::COMPARED))
        }
        (K::Changed, K::Changed) => object.head.version == record.head.version && has_same_metadata,
        _ => false,
    }
}

/// Returns whether an entry with content has the metadata that a provisional entry of a change keeps. A standby sees only such a
/// change if the version was removed, and has returned with other metadata, between two batches.
fn explains(kind: TrashKind, object: &records::Object, other: &TrashEntry) -> bool {
    kind.has_content()
        && !other.name.id.has(TrashFlags::COMPARED)
        && replaces(TrashKind::Changed, object, other, true)
}

impl EntryCopier<'_> {
    /// Makes an entry equal to that of the primary. `rows` are the entry and the row with its expiry date.
    pub(in crate::recovery) async fn make_equal(
        self,
        name: &TrashKey,
        rows: &[Difference],
    ) -> Result<MissingContent, Error> {
        match rows {
            _ if name.id.at <= self.own_until => Ok(MissingContent::default()),
            [Difference::Write(entry), Difference::Write(expiry)] => {
                self.add(name, &entry.decode()?.record, &expiry.decode()?.record).await
            }
            _ => self.remove(name).await.map(|()| MissingContent::default()),
        }
    }

    /// Commits an entry of the primary, unless it exists or its content is missing. Returns what is missing.
    async fn add(
        self,
        name: &TrashKey,
        object: &records::Object,
        expiry: &TrashExpiry,
    ) -> Result<MissingContent, Error> {
        let mut retry = self.store.commit_retry(&trash::entries_of(name.bucket, &name.key));
        loop {
            retry.next_attempt().await?;
            let epoch = self.store.read_epoch();
            let (mut transaction, mut missing) = (Transaction::from_primary(), MissingContent::default());
            if self.store.trash().entry(name).await?.is_some() {
                return self.store.confirm_unchanged(epoch, Some(name.bucket)).await.map(|()| missing);
            }
            transaction.expect(Expect::Absent(name.entry()));
            let mut blobs = BTreeSet::new();
            let mut own = self.entries_since(name, name.id.at).await?;
            own.retain(|other| other.name.id.is_provisional());
            let is_explained = |other: &&TrashEntry| !self.keeps && explains(name.id.kind, object, other);
            if let Some(change) = own.iter().find(is_explained) {
                self.store.trash().delete_entry(&mut transaction, change).await?;
            }
            let is_twin = |other: &&TrashEntry| {
                other.name != *name && replaces(name.id.kind, object, other, self.keeps)
            };
            let object = match own.iter().find(is_twin) {
                Some(twin) => self.take_over(&mut transaction, twin, name, object).await?,
                None if !self.store.parts.has_room_for_rows() => return Err(Error::NoSpace),
                None => {
                    let pending = self.incoming.with_content(self.store, object, &mut missing)?;
                    pending.write_content(
                        &mut transaction,
                        || name.entry(),
                        self.compresses(&expiry.bucket).await?,
                    );
                    blobs.extend(pending.blobs());
                    pending.object
                }
            };
            write_rows(&mut transaction, name, &object, expiry);
            let mut staged = StagedBlobs::default();
            self.incoming.stage(self.store, (&mut transaction, &mut staged), blobs, &mut missing).await?;
            let outcome = match missing.is_empty() {
                true => self.store.commit_with_blobs(transaction, &mut staged).await.map(Some),
                false => Ok(None),
            };
            self.incoming.take_back(&mut staged);
            if matches!(outcome?, None | Some(CommitOutcome::Committed)) {
                return Ok(missing);
            }
        }
    }

    /// Deletes an entry that the primary does not have, unless it must be kept.
    async fn remove(self, name: &TrashKey) -> Result<(), Error> {
        let mut retry = self.store.commit_retry(&trash::entries_of(name.bucket, &name.key));
        loop {
            retry.next_attempt().await?;
            let epoch = self.store.read_epoch();
            let mut transaction = Transaction::from_primary();
            let found = match self.store.trash().entry(name).await? {
                None if !self.keeps => self.stand_in(name).await?,
                found => found,
            };
            let entry = match found {
                Some(entry) if !self.keeps || self.is_redundant(&mut transaction, &entry).await? => entry,
                _ => return self.store.confirm_unchanged(epoch, Some(name.bucket)).await,
            };
            self.store.trash().delete_entry(&mut transaction, &entry).await?;
            if self.store.try_commit(transaction).await? {
                return Ok(());
            }
        }
    }

    /// Returns whether an entry of the primary replaces a provisional one, and makes the transaction require that it stays.
    async fn is_redundant(self, transaction: &mut Transaction, entry: &TrashEntry) -> Result<bool, Error> {
        let (name, object) = (&entry.name, &entry.version.record);
        let twins = self.twins(name, object, object.head.modified).await?;
        let twin = twins.into_iter().find(|twin| name.id.is_provisional() && !twin.name.id.is_provisional());
        Ok(twin
            .map(|twin| transaction.expect(Expect::Revision(twin.version.row, twin.version.revision)))
            .is_some())
    }

    /// Returns the provisional entry for an entry that the primary has deleted before it was sent.
    async fn stand_in(self, name: &TrashKey) -> Result<Option<TrashEntry>, Error> {
        if name.id.at.plus(SKEW_MAX) < self.store.sites().site_progress().await?.equal_at {
            return Ok(None);
        }
        let stands_in = |TrashEntry { name: own, version }: &TrashEntry| match (name.id.kind, own.id.kind) {
            _ if !own.id.is_provisional() || own.id.has(TrashFlags::COMPARED) => false,
            (kind, TrashKind::Removed) if kind.has_content() => version.record.head.modified <= name.id.at,
            (kind, own) => kind == own,
        };
        Ok(self.entries_since(name, name.id.at).await?.into_iter().find(stands_in))
    }

    /// Returns the other entries of a key from this time on that keep the same as one entry.
    async fn twins(
        self,
        name: &TrashKey,
        object: &records::Object,
        since: Timestamp,
    ) -> Result<Vec<TrashEntry>, Error> {
        let mut entries = self.entries_since(name, since).await?;
        entries.retain(|other| other.name != *name && replaces(name.id.kind, object, other, self.keeps));
        Ok(entries)
    }

    /// Returns the entries of a key that either site may have written from this time on.
    async fn entries_since(self, name: &TrashKey, since: Timestamp) -> Result<Vec<TrashEntry>, Error> {
        let since = Timestamp::from_millis(since.as_millis().saturating_sub(SKEW_MAX.as_millis() as u64))
            .max(self.own_until);
        let after = trash::entries_until(name.bucket, &name.key, since);
        self.store.trash().scan(trash::entries_of(name.bucket, &name.key), Some(after), SEARCHED_MAX).await
    }

    /// Gives the content of a provisional entry to the entry `name`, and deletes the provisional one. Returns the new record.
    async fn take_over(
        self,
        transaction: &mut Transaction,
        twin: &TrashEntry,
        name: &TrashKey,
        object: &records::Object,
    ) -> Result<records::Object, Error> {
        self.store.trash().hand_over(transaction, twin, name).await?;
        let mut object = object.clone();
        object.body.layout = twin.version.record.body.layout.clone();
        Ok(object)
    }

    async fn compresses(self, bucket: &str) -> Result<bool, Error> {
        let bucket = self.store.buckets().get_by_name(bucket).await?;
        Ok(bucket.map(|bucket| self.store.compresses(&bucket.record)).transpose()?.unwrap_or_default())
    }
}
