//! The trash: versions that were deleted or overwritten stay for a time, invisible to S3 and outside the quota.
//!
//! The trash of a bucket is an undo log. `entries` writes it in the commits of the changes, `buckets` keeps the rows of
//! deleted buckets and replaced settings, `expiry` deletes old entries, and `emptying` those that an operator selects.
//! `same_content` finds what an erasure has left under other keys, and `erasures` has it removed from packs. `recovery::restore` reads the log.
//!
//! In a home or team folder, the log is also the history of the files: `pages` reads it, `key_history` finds them in it, `history` shows them to
//! people, `saves` keeps a file whole through a save, `returns` recognises it after a restore, and `budgets` and `thinning` bound the size. `versioned` adds the versions of a bucket that has them.
//! `moves` finds those that a file had in another bucket. `activity` tells who has made the changes.
//!
//! Invariants:
//! - An entry owns the content of its version. Only rows and references move; no bytes are copied.
//! - The entries of a bucket expire in the order of time, and the horizon moves in the same commit. So every change after
//!   [`Trash::complete_since`] has an entry, unless an administrator has emptied its prefix or it was thinned out.
//! - An entry expires no earlier than the setting said when it was written. Only a size limit or an emptying is faster.
//! - A locked version that a failback has removed stays behind the horizon until its lock ends.

pub mod activity;
pub mod buckets;
pub(in crate::store) mod budgets;
mod emptying;
pub mod entries;
mod erasures;
pub(crate) mod expiry;
pub mod history;
pub mod key_history;
pub mod moves;
pub mod pages;
mod returns;
pub mod same_content;
pub(in crate::store) mod saves;
mod thinning;
pub(crate) mod undo;
pub mod versioned;

use std::sync::atomic::Ordering;
use std::time::Duration;

use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys::trash;
use crate::meta::keys::trash::TrashFlags;
use crate::meta::keys::trash::TrashId;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::meta::records::BucketTrash;
use crate::meta::records::TrashSince;
use crate::meta::records::TrashSize;
use crate::store::Bucket;
use crate::store::Error;
use crate::store::Store;
use crate::store::UpdateError;

/// Operations on the trash of all buckets.
#[derive(Clone, Copy)]
pub struct Trash<'a> {
    pub(in crate::store) store: &'a Store,
    /// Flags of new entries.
    flags: TrashFlags,
    /// `true` if new entries record changes of the server itself.
    is_by_server: bool,
}

impl Store {
    /// Returns the operations on the trash.
    #[doc(hidden)]
    pub const fn trash(&self) -> Trash<'_> {
        Trash { store: self, flags: TrashFlags::empty(), is_by_server: false }
    }

    /// Gives all buckets without a setting of their own a trash that keeps entries for this time.
    #[must_use]
    #[doc(hidden)]
    pub fn with_trash(mut self, keep: Option<Duration>) -> Self {
        self.rules.default_trash = keep;
        self
    }
}

impl Trash<'_> {
    /// Returns the trash whose new entries also have these flags.
    pub(in crate::store) const fn with_flags(self, flags: TrashFlags) -> Self {
        Self { flags: self.flags.union(flags), ..self }
    }

    /// Returns the trash whose new entries record changes of the server itself, or else those of clients.
    pub(in crate::store) const fn by_server(self, is_by_server: bool) -> Self {
        Self { is_by_server, ..self }
    }

    /// Returns the time for which a bucket keeps new entries, or `None` if its trash is off.
    pub fn keep_of(self, bucket: &records::Bucket) -> Result<Option<Duration>, Error> {
        let own = bucket.shared::<BucketTrash>()?.and_then(|setting| setting.keep);
        Ok(own.or(self.store.rules.default_trash).filter(|keep| !keep.is_zero()))
    }

    /// Returns the time for buckets without a setting of their own.
    pub const fn default_keep(self) -> Option<Duration> {
        self.store.rules.default_trash
    }

    /// Changes the setting of a bucket. The time in `setting` is ignored.
    pub async fn configure(self, bucket: &Bucket, setting: BucketTrash) -> Result<(), UpdateError<Error>> {
        let default_since = self.default_since().await?;
        let change = |row: &mut records::Bucket| {
            let since = self.on_since(row, default_since)?.unwrap_or_else(|| self.store.clock.now());
            row.configure(&BucketTrash { since, ..setting });
            Ok(())
        };
        self.store.buckets().change(bucket, change).await
    }

    /// Records since when the server has a default, or that it has none. Called at each start.
    pub async fn note_default(self) -> Result<(), Error> {
        let row = self.store.metadata.get::<TrashSince>(&trash::default_since()).await?;
        let now = TrashSince(self.store.clock.now());
        // After a conflict, another server has done the same.
        match (row, self.store.rules.default_trash) {
            (None, Some(_)) => self.store.replace_row(trash::default_since(), None, &now).await.map(drop),
            (Some(row), None) => {
                self.store.delete_row(trash::default_since(), Some(row.revision)).await.map(drop)
            }
            _ => Ok(()),
        }
    }

    /// Returns the earliest time to which the trash can restore a bucket, or `None` if its trash is off.
    pub async fn complete_since(self, bucket: &records::Bucket) -> Result<Option<Timestamp>, Error> {
        let since = self.on_since(bucket, self.default_since().await?)?;
        self.after_horizon(bucket.id, since).await
    }

    /// Returns the later of a time and the time of the last entry of a bucket that has expired.
    pub async fn after_horizon(
        self,
        bucket: BucketId,
        since: Option<Timestamp>,
    ) -> Result<Option<Timestamp>, Error> {
        let horizon = self.store.metadata.get::<TrashSince>(&trash::horizon(bucket)).await?;
        Ok(since.map(|since| horizon.map_or(since, |horizon| since.max(horizon.record.0))))
    }

    /// Adds to a transaction that a horizon moves forward to this time, unless it is later already.
    pub(crate) async fn advance_horizon(
        self,
        transaction: &mut Transaction,
        row: RowKey,
        to: Timestamp,
    ) -> Result<(), Error> {
        let old = self.store.metadata.get::<TrashSince>(&row).await?;
        transaction.expect_unchanged(row.clone(), old.as_ref().map(|old| old.revision));
        transaction.put(row, &TrashSince(old.map_or(to, |old| old.record.0.max(to))));
        Ok(())
    }

    /// Returns the time since which the trash of a bucket has been on.
    fn on_since(
        self,
        bucket: &records::Bucket,
        default_since: Option<Timestamp>,
    ) -> Result<Option<Timestamp>, Error> {
        let setting = bucket.configuration::<BucketTrash>()?.unwrap_or_default();
        let since = match setting.keep {
            Some(_) => setting.since,
            None => setting.since.max(default_since.unwrap_or_else(|| self.store.clock.now())),
        };
        Ok(self.keep_of(bucket)?.map(|_| since.max(bucket.created)))
    }

    /// Gives the default of a standby the date of its primary, whose entries it has. If each site has had a history of its own, which ends
    /// at `own_until`, the later date applies.
    pub(crate) async fn follow_default(
        self,
        primary: Option<Timestamp>,
        own_until: Timestamp,
    ) -> Result<(), Error> {
        let (Some(own), Some(primary)) = (self.default_since().await?, primary) else { return Ok(()) };
        let since = if own_until == Timestamp::default() { primary } else { own.max(primary) };
        if since == own {
            Ok(())
        } else {
            self.store.put_row(trash::default_since(), &TrashSince(since)).await
        }
    }

    /// Adds to a transaction that the default, if there is one, begins now. A new standby has no entries of the time before it joined.
    pub(crate) async fn restart_default(self, transaction: &mut Transaction) -> Result<(), Error> {
        if self.default_since().await?.is_some() {
            transaction.put(trash::default_since(), &TrashSince(self.store.now()));
        }
        Ok(())
    }

    /// Returns the time since which the server has had a default.
    pub(crate) async fn default_since(self) -> Result<Option<Timestamp>, Error> {
        Ok(self.store.metadata.get::<TrashSince>(&trash::default_since()).await?.map(|row| row.record.0))
    }

    /// Returns the exact size of the trash of a bucket.
    pub async fn size(self, bucket: BucketId) -> Result<TrashSize, Error> {
        let usage = self.store.buckets().usage(trash::counters(bucket)).await?;
        Ok(TrashSize {
            entries: usage.objects.max(0).unsigned_abs(),
            bytes: usage.bytes.max(0).unsigned_abs(),
        })
    }

    /// Returns the size of the trash of all buckets, as the last pass of the job `trash` has found it.
    pub async fn total(self) -> Result<TrashSize, Error> {
        Ok(self
            .store
            .metadata
            .get::<TrashSize>(&trash::total())
            .await?
            .map(|row| row.record)
            .unwrap_or_default())
    }

    /// Stores the size of the trash of all buckets, if it has changed.
    pub async fn set_total(self, total: TrashSize) -> Result<(), Error> {
        if self.total().await? == total { Ok(()) } else { self.store.put_row(trash::total(), &total).await }
    }

    fn new_id(self, kind: TrashKind) -> TrashId {
        // Within a millisecond, the entries of a standby follow those of its primary, which has another counter.
        const FIRST_OF_STANDBY: u32 = 1 << 31;
        let first = if self.flags.contains(TrashFlags::PROVISIONAL) { FIRST_OF_STANDBY } else { 0 };
        let count = self.store.commits.trash_counter.fetch_add(1, Ordering::Relaxed) % FIRST_OF_STANDBY;
        TrashId { at: self.store.clock.now(), number: first + count, flags: self.flags, kind }
    }
}

#[cfg(test)]
pub(crate) mod tests;
