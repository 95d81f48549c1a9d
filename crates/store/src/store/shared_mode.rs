//! State of a server in shared mode: its engines are a shared database and a shared part store.
//!
//! ```text
//!   reserve ─▶ reclaim row ─▶ bytes of the part ─▶ commit: expects and deletes the reclaim row
//!                   │
//!                   └─ older than the delay, because the server crashed or the upload failed ─▶ the part is deleted
//! ```
//!
//! Invariants:
//! - Each part has a reclaim row before its first byte is written, and until a commit references it. So the bytes of failed uploads are found without listing any part.
//! - A part is only deleted after its reclaim row was written again. A commit that still expects the earlier row fails. So a part that a row references is never deleted, whatever the clocks of the servers say.
//! - A reclaim row waits for the delay. Uploads and downloads that take longer write the row again, which postpones it.
//! - No part is deleted unless the database has just been found to belong to the part store.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::time::Instant;

use tokio::sync::Mutex;

use super::BlobMaintenance;
use super::Error;
use super::Store;
use super::blobs::incomplete_orphans::IncompleteOrphans;
use super::blobs::uncommitted_blobs::BlobGuard;
use super::databases::SharedEngineCalls;
use super::engines::TransactionOutcome;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::Databases;
use crate::meta::Expect;
use crate::meta::Garbage;
use crate::meta::RowKey;
use crate::meta::RowScope;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records::Empty;
use crate::meta::records::ReclaimTask;
use crate::sys::failpoint::failpoint;
use crate::sys::timer;

/// Maximum number of ids that are reserved in one commit. One of so many uploads waits for this commit.
const RESERVED_MAX: usize = 64;

/// State of a server that shares its engines.
pub(super) struct SharedMode {
    /// Random id of this process, for leases.
    pub(super) server: [u8; 16],
    /// Time after which parts that no row references are deleted.
    reclaim_delay: Duration,
    /// The longest such time of the other servers, in seconds.
    delay_of_others: AtomicU64,
    /// The ids of each database, by its number. The reclaim row of an upload is in the database of its bucket.
    reserved: Vec<Mutex<ReservedIds>>,
    /// The errors of the failing jobs whose lease this server has, by their names.
    pub(super) failed_jobs: parking_lot::Mutex<BTreeMap<String, String>>,
    pub(super) incomplete_orphans: parking_lot::Mutex<IncompleteOrphans>,
}

/// Ids for the next uploads. Each commit reserves twice as many as the one before, so a quiet server has few unused ones.
#[derive(Default)]
struct ReservedIds {
    /// All are from the same commit.
    unused: Vec<Reservation>,
    last_count: usize,
}

impl ReservedIds {
    /// Adds the deletion of the reclaim rows of all unused ids to a transaction.
    fn give_back(&mut self, transaction: &mut Transaction) {
        std::mem::take(self)
            .unused
            .iter()
            .for_each(|reservation| transaction.delete(keys::reclaim(reservation.blob)));
    }
}

/// Right to create a part: its reclaim row exists.
pub(super) struct Reservation {
    pub(super) blob: BlobId,
    /// Database of the reclaim row.
    scope: RowScope,
    /// Revision of the reclaim row.
    revision: u64,
    /// Time when the row was written.
    since: Instant,
}

impl Reservation {
    /// Adds the withdrawal of the reclaim row to the transaction that references the part.
    pub(super) fn redeem(&self, transaction: &mut Transaction) {
        transaction.set_scope(self.scope);
        transaction.expect(Expect::Revision(keys::reclaim(self.blob), self.revision));
        transaction.delete(keys::reclaim(self.blob));
        transaction.set_scope(RowScope::Transaction);
    }
}

impl SharedMode {
    pub(super) fn new(server: [u8; 16], reclaim_delay: Duration) -> Self {
        let reserved = (0..=u8::MAX).map(|_| Mutex::default()).collect();
        Self {
            server,
            reclaim_delay,
            delay_of_others: AtomicU64::new(0),
            reserved,
            failed_jobs: parking_lot::Mutex::default(),
            incomplete_orphans: parking_lot::Mutex::default(),
        }
    }

    /// Keeps parts at least this long. Another server relies on its delay for its uploads and downloads, or a backup does.
    pub(super) fn set_delay_of_others(&self, delay: Duration) {
        self.delay_of_others.store(delay.as_secs(), Ordering::Relaxed);
    }

    /// Returns the name of this server's lease for a shard of a job.
    pub(super) fn shard_lease(&self, job: &str) -> String {
        format!("{job}/{:032x}", u128::from_be_bytes(self.server))
    }

    /// Returns whether a reclaim row that was written at `since` must be postponed now.
    fn is_due(&self, since: Instant) -> bool {
        timer::since(since) >= self.reclaim_delay / 3
    }

    /// Returns the cut-off at the revision `now`: a reclaim row at or below it is due.
    pub(super) fn cutoff(&self, now: u64) -> u64 {
        let delay = self.reclaim_delay.max(Duration::from_secs(self.delay_of_others.load(Ordering::Relaxed)));
        now.saturating_sub(u64::try_from(delay.as_micros()).unwrap_or(u64::MAX))
    }
}

impl Store {
    /// Returns the time by the clock that all servers of the deployment share. It is that of the last access to the
    /// metadata.
    pub fn shared_time(&self) -> Timestamp {
        match self.shared_mode {
            // Revisions of the database are times in microseconds.
            Some(_) => Timestamp::from_millis(self.metadata.newest_commit() / 1000),
            None => self.clock.now(),
        }
    }

    /// Makes sure that cached rows of buckets, users and policies are as new as this call. One machine always has the
    /// newest ones.
    ///
    /// # Errors
    /// The database does not answer.
    pub async fn refresh(&self) -> Result<(), Error> {
        self.metadata.refresh().await
    }

    /// Gives back the rights that this server has not used. Called when the server stops.
    pub async fn release_reserved_blobs(&self) {
        self.engines().release_reserved(|_| true).await;
    }
}

impl SharedEngineCalls<'_> {
    /// Returns the right to create a part in shared engines. On one machine, there is none.
    pub(super) async fn reserve_blob(self, bucket: BucketId) -> Result<Option<Reservation>, Error> {
        let (Some(shared_mode), Some(databases)) = (&self.store.shared_mode, self.databases()) else {
            return Ok(None);
        };
        // Otherwise the upload would wait for a reservation that waits for the database.
        if !databases.accepts_commits(bucket) {
            return Err(Error::unavailable("the database acknowledges no commits"));
        }
        let database = databases.database_of(bucket);
        let mut reserved = shared_mode.reserved[usize::from(database)].lock().await;
        let (mut transaction, scope) = (Transaction::new(), RowScope::Database(database));
        transaction.set_scope(scope);
        if reserved.unused.iter().any(|reservation| shared_mode.is_due(reservation.since)) {
            reserved.give_back(&mut transaction);
        }
        if reserved.unused.is_empty() {
            let (since, count) = (timer::now(), (reserved.last_count * 2).clamp(1, RESERVED_MAX));
            let blobs: Vec<BlobId> = (0..count).map(|_| self.store.new_blob_id()).collect();
            for blob in &blobs {
                transaction
                    .put(keys::reclaim(*blob), &ReclaimTask { blob: *blob, at: self.store.shared_time() });
            }
            let revision = self.commit_for_revision(transaction).await?;
            let revision = revision.ok_or_else(|| Error::unavailable("no part could be reserved"))?;
            let unused = blobs.into_iter().map(|blob| Reservation { blob, scope, revision, since }).collect();
            *reserved = ReservedIds { unused, last_count: count };
        }
        Ok(reserved.unused.pop())
    }

    /// Gives back the rights that are too old to be used. The reclaim job would look for their parts in vain.
    pub async fn release_expired_blobs(self) {
        self.release_reserved(|since| self.store.shared_mode.as_ref().is_some_and(|mode| mode.is_due(since)))
            .await;
    }

    async fn release_reserved(self, is_due: impl Fn(Instant) -> bool) {
        let Some(shared_mode) = &self.store.shared_mode else { return };
        for (database, reserved) in (0..=u8::MAX).zip(&shared_mode.reserved) {
            let mut transaction = Transaction::new();
            {
                // An upload that has the lock gives old ids back itself, and may wait for a database that is away.
                let Ok(mut reserved) = reserved.try_lock() else { continue };
                if !reserved.unused.iter().any(|reservation| is_due(reservation.since)) {
                    continue;
                }
                transaction.set_scope(RowScope::Database(database));
                reserved.give_back(&mut transaction);
            }
            // After an error, the reclaim job finds the rows.
            if let Err(error) = self.store.try_commit(transaction).await {
                tracing::debug!(%error, "reserved parts are left to the reclaim job");
            }
        }
    }

    /// Postpones the reclaim row of a part that is still being uploaded, if it is due.
    pub(super) async fn keep_reserved(self, guard: &mut BlobGuard) -> Result<(), Error> {
        let (Some(shared_mode), Some(reservation)) = (&self.store.shared_mode, guard.reservation_mut())
        else {
            return Ok(());
        };
        if !shared_mode.is_due(reservation.since) {
            return Ok(());
        }
        let since = timer::now();
        match self.postpone(reservation.blob, reservation.revision, reservation.scope).await? {
            Some(revision) => {
                (reservation.revision, reservation.since) = (revision, since);
                Ok(())
            }
            None => Err(self.abandon([reservation.blob]).await),
        }
    }

    /// Writes the reclaim rows of parts again, because others were deleted while the upload went on. Returns the error for the
    /// client.
    pub(super) async fn abandon(self, blobs: impl IntoIterator<Item = BlobId>) -> Error {
        let mut transaction = Transaction::new();
        for blob in blobs {
            transaction.put(keys::reclaim(blob), &ReclaimTask { blob, at: self.store.shared_time() });
        }
        if let Err(error) = self.store.try_commit(transaction).await {
            tracing::warn!(%error, "the bytes of an abandoned upload may stay in the part store");
        }
        Error::unavailable("the upload took too long, and its part was deleted")
    }

    /// Writes a reclaim row again. Returns its new revision, or `None` if the row has changed.
    async fn postpone(self, blob: BlobId, revision: u64, scope: RowScope) -> Result<Option<u64>, Error> {
        let mut transaction = Transaction::new();
        transaction.set_scope(scope);
        transaction.expect(Expect::Revision(keys::reclaim(blob), revision));
        transaction.put(keys::reclaim(blob), &ReclaimTask { blob, at: self.store.shared_time() });
        self.commit_for_revision(transaction).await
    }

    /// Commits a transaction and returns its revision, or `None` after a conflict.
    async fn commit_for_revision(self, transaction: Transaction) -> Result<Option<u64>, Error> {
        match self.store.metadata.commit(transaction, super::commit::StagedBlobs::default()).await? {
            TransactionOutcome::Committed(revision) => Ok(Some(revision)),
            TransactionOutcome::Conflict { .. } => Ok(None),
        }
    }
}

impl<'a> BlobMaintenance<'a> {
    /// Returns how often [`Self::protect_reads`] must be called, or `None` on one machine.
    pub fn read_protection_interval(self) -> Option<Duration> {
        self.store.shared_mode.as_ref().map(|shared_mode| shared_mode.reclaim_delay / 3)
    }

    /// Returns how many reclaim rows the job processes at the same time. A shared database and a part store answer slowly, but
    /// many requests at once.
    pub fn reclaims_at_once(self) -> usize {
        if self.store.is_shared() { 32 } else { 1 }
    }

    /// Returns how long the reclaim job rests after a pass. Rows of shared engines wait for minutes anyway.
    pub fn reclaim_pause(self) -> Duration {
        const SHORTEST: Duration = Duration::from_millis(500);
        match &self.store.shared_mode {
            Some(shared_mode) => (shared_mode.reclaim_delay / 30).max(SHORTEST),
            None => SHORTEST,
        }
    }

    /// Postpones the deletion of the parts that running downloads need.
    ///
    /// # Errors
    /// The database does not answer.
    pub async fn protect_reads(self) -> Result<(), Error> {
        for blob in self.store.guards.active_reads.pinned_blobs() {
            let row = self.store.metadata.get::<ReclaimTask>(&keys::reclaim(blob)).await?;
            if let Some(row) = row {
                self.store.engines().postpone(blob, row.revision, RowScope::Transaction).await?;
            }
        }
        Ok(())
    }

    /// Processes a reclaim row of shared engines, like [`Self::reclaim`].
    pub(super) async fn reclaim_shared(
        self,
        shared_mode: &SharedMode,
        key: &RowKey,
        row: &Stored<ReclaimTask>,
    ) -> Result<bool, Error> {
        let blob = row.record.blob;
        if row.revision
            > shared_mode.cutoff(self.store.engines().databases().map_or(0, Databases::settled_time))
        {
            return Ok(false);
        }
        let mut revision = row.revision;
        if !self.is_referenced(blob).await? {
            if !self.store.engines().may_delete(Garbage::Reclaimed).await? {
                return Ok(false);
            }
            // From here on, no upload can reference the part.
            let Some(claimed) = self.store.engines().postpone(blob, revision, RowScope::Transaction).await?
            else {
                return Ok(false);
            };
            // An upload only withdraws the copy of the row that its own database has.
            if self.store.engines().several_databases().is_some() && self.is_referenced(blob).await? {
                return Ok(false);
            }
            revision = claimed;
            failpoint!("store::reclaim::before_unlink");
            self.store.parts.remove(blob).await?;
            failpoint!("store::reclaim::after_unlink");
            // A part that no longer exists is not damaged.
            if let Some(repair) = self.store.metadata.get::<Empty>(&keys::repair(blob)).await? {
                self.store.delete_row(keys::repair(blob), Some(repair.revision)).await?;
            }
        }
        // If the part has lost its last reference in the meantime, its row is new and stays.
        self.store.delete_row(key.clone(), Some(revision)).await
    }
}
