//! Commits of transactions, and ownership of new blobs until the outcome is known.
//!
//! A PUT takes these steps. If the server stops after a step, the next start finds the state that is
//! described there:
//!
//! 1. Part files are created on R volumes. They are orphans, which the sweep removes.
//! 2. Payload, block table, owner and footer are written and synced, then the directory is synced. The files are still orphans.
//! 3. The transaction is checked, numbered, written and synced (object row, references, counters, outbox). The object exists with all its rows. The client may not have received the reply.
//! 4. The reply is sent. The write is acknowledged.
//! 5. The reclaimer unlinks the blobs of the overwritten version, which it finds in its outbox rows. It repeats this after a restart.
//!
//! Nothing is visible before step 3, and nothing is lost after it.
//!
//! During step 3, and after it has failed, some replicas can have the rows and others not. So a change that finds nothing to do
//! calls [`Store::confirm_unchanged`] instead of a commit.

use std::hash::DefaultHasher;
use std::hash::Hash;
use std::hash::Hasher as _;

use tokio::sync::Mutex;
use tokio::sync::MutexGuard;

use super::Error;
use super::Store;
use super::blobs::uncommitted_blobs::BlobGuard;
use super::engines::TransactionOutcome;
use crate::base::BucketId;
use crate::meta::Expect;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::records::Record;
use crate::sys::failpoint::failpoint;

/// New blobs that a transaction references. The committer owns them until the outcome of the commit is known.
/// So they are kept or deleted correctly even if the client's request was cancelled.
#[derive(Default)]
pub(crate) struct StagedBlobs {
    blobs: Vec<BlobGuard>,
}

impl StagedBlobs {
    pub(crate) fn new(blobs: impl IntoIterator<Item = BlobGuard>) -> Self {
        Self { blobs: blobs.into_iter().collect() }
    }

    /// Adds the preconditions of new blobs in shared engines to the transaction that references them. Returns their
    /// indexes.
    fn redeem(&self, transaction: &mut Transaction) -> std::ops::Range<usize> {
        let first = transaction.expectations();
        self.blobs
            .iter()
            .filter_map(BlobGuard::reservation)
            .for_each(|reservation| reservation.redeem(transaction));
        first..transaction.expectations()
    }

    /// Adds blobs.
    pub(super) fn extend(&mut self, blobs: impl IntoIterator<Item = BlobGuard>) {
        self.blobs.extend(blobs);
    }

    /// Returns the blobs that no commit has taken.
    pub(super) fn into_guards(self) -> impl Iterator<Item = BlobGuard> {
        self.blobs.into_iter()
    }

    fn ids(&self) -> Vec<crate::base::BlobId> {
        self.blobs.iter().map(BlobGuard::id).collect()
    }

    /// Keeps the blobs, because the rows that reference them are durable.
    pub(super) fn release(self) {
        self.blobs.into_iter().for_each(BlobGuard::keep);
    }

    /// Keeps the blobs until the next start, because the rows that reference them may be durable.
    pub(super) fn leave(self) {
        self.blobs.into_iter().for_each(BlobGuard::leave);
    }
}

/// Blobs of a transaction while the committer owns them. If its thread dies without a result, the rows may be
/// durable, so the blobs stay until the next start.
pub(super) struct CommitterBlobs(Option<StagedBlobs>);

impl CommitterBlobs {
    pub(super) const fn new(staged_blobs: StagedBlobs) -> Self {
        Self(Some(staged_blobs))
    }

    /// Returns the blobs when the result of the commit is known.
    pub(super) fn take(mut self) -> StagedBlobs {
        self.0.take().unwrap_or_default()
    }
}

impl Drop for CommitterBlobs {
    fn drop(&mut self) {
        if let Some(staged_blobs) = self.0.take() {
            staged_blobs.leave();
        }
    }
}

/// Reason why an update was not committed.
#[derive(Debug)]
pub enum UpdateError<R> {
    /// The check that the caller passed refused the update.
    Refused(R),
    /// The bucket was deleted.
    NoSuchBucket,
    /// The update would exceed the quota of the bucket.
    OverQuota,
    /// A version of another server cannot be copied, for this reason.
    CannotReplicate(&'static str),
    /// The store failed.
    Store(Error),
}

impl UpdateError<Error> {
    /// Returns the error for a caller that treats all of them alike.
    #[doc(hidden)]
    pub fn into_store_error(self) -> Error {
        match self {
            Self::Refused(error) | Self::Store(error) => error,
            Self::NoSuchBucket => Error::unavailable("the bucket was deleted meanwhile"),
            Self::OverQuota => Error::unavailable("the quota of the bucket is exceeded"),
            Self::CannotReplicate(reason) => Error::unavailable(reason),
        }
    }
}

impl<R> From<Error> for UpdateError<R> {
    fn from(error: Error) -> Self {
        Self::Store(error)
    }
}

/// Number of times that a request builds its transaction before the client must slow down. After the first
/// conflict, writers of one row go one at a time. So each further conflict comes from a change that does not
/// wait for the row's lock.
const ATTEMPTS_MAX: usize = 64;

/// Number of locks in [`RowLocks`]. Few rows have conflicts at the same time, and two rows that share a lock
/// only wait for each other.
const LOCKS: usize = 64;

/// Locks for writers that had a conflict, chosen by the row that they change. The first attempt takes no
/// lock, because most rows have one writer.
pub(super) struct RowLocks([Mutex<()>; LOCKS]);

impl Default for RowLocks {
    fn default() -> Self {
        Self(std::array::from_fn(|_| Mutex::default()))
    }
}

/// Retry loop of one request that changes one row.
pub(crate) struct CommitRetry<'a> {
    row_lock: &'a Mutex<()>,
    guard: Option<MutexGuard<'a, ()>>,
    attempts: usize,
}

impl CommitRetry<'_> {
    /// Starts the next attempt. After the first conflict it waits for the lock of the row.
    pub(crate) async fn next_attempt(&mut self) -> Result<(), Error> {
        self.attempts += 1;
        if self.attempts > ATTEMPTS_MAX {
            return Err(Error::Overloaded);
        }
        if self.attempts == 2 {
            self.guard = Some(self.row_lock.lock().await);
        }
        Ok(())
    }
}

/// Result of one attempt to commit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CommitOutcome {
    /// The transaction is durable.
    Committed,
    /// A row has changed. The caller must read it again and build a new transaction.
    Conflict,
    /// The first precondition has failed: the bucket was deleted, or its versioning state has changed.
    BucketChanged,
    /// The transaction would exceed the quota of the bucket.
    OverQuota,
}

/// Returns a transaction that is committed only if the bucket still exists. Its configuration may have
/// changed.
pub(super) fn bucket_transaction(bucket: BucketId) -> Transaction {
    let mut transaction = Transaction::new();
    // This must be the first precondition, see `Store::commit_with_blobs`.
    transaction.expect(Expect::BucketExists(bucket));
    transaction
}

impl Store {
    /// Returns the retry loop for changes of `row`.
    pub(crate) fn commit_retry(&self, row: &impl Hash) -> CommitRetry<'_> {
        let mut hasher = DefaultHasher::new();
        row.hash(&mut hasher);
        let row_lock = &self.commits.row_locks.0[hasher.finish() as usize % LOCKS];
        CommitRetry { row_lock, guard: None, attempts: 0 }
    }

    /// Commits a transaction whose first precondition is about its bucket, as in [`bucket_transaction`]. After a
    /// conflict, `staged_blobs` contains the blobs again.
    pub(crate) async fn commit_with_blobs(
        &self,
        mut transaction: Transaction,
        staged_blobs: &mut StagedBlobs,
    ) -> Result<CommitOutcome, Error> {
        let _activity = self.requests.client_activity.enter();
        self.late_writes().check_in_time(&mut transaction).await?;
        self.role().apply_role(&mut transaction).await?;
        let quota = transaction.expected(|expect| matches!(expect, Expect::Quota(..)));
        staged_blobs.blobs.iter().for_each(|blob| blob.add_rows(self, &mut transaction));
        let reservations = staged_blobs.redeem(&mut transaction);
        failpoint!("store::commit::before_submit");
        match self.metadata.commit(transaction, std::mem::take(staged_blobs)).await? {
            TransactionOutcome::Committed(_) => {
                failpoint!("store::commit::before_reply");
                Ok(CommitOutcome::Committed)
            }
            TransactionOutcome::Conflict { which, staged_blobs: returned } => {
                *staged_blobs = returned;
                if reservations.contains(&which) {
                    return Err(self.engines().abandon(staged_blobs.ids()).await);
                }
                // The next attempt must not use the cached row of the bucket again.
                self.refresh().await?;
                Ok(match which {
                    0 => CommitOutcome::BucketChanged,
                    _ if Some(which) == quota => CommitOutcome::OverQuota,
                    _ => CommitOutcome::Conflict,
                })
            }
        }
    }

    /// Commits a transaction that references no new blob. Returns `false` after a conflict.
    pub(crate) async fn try_commit(&self, mut transaction: Transaction) -> Result<bool, Error> {
        self.late_writes().check_in_time(&mut transaction).await?;
        self.role().apply_role(&mut transaction).await?;
        let outcome = self.metadata.commit(transaction, StagedBlobs::default()).await?;
        Ok(matches!(outcome, TransactionOutcome::Committed(_)))
    }

    /// Writes one row, whatever it contained before.
    pub(crate) async fn put_row<R: Record>(&self, key: RowKey, record: &R) -> Result<(), Error> {
        let mut transaction = Transaction::new();
        transaction.put(key, record);
        self.try_commit(transaction).await.map(drop)
    }

    /// Writes one row that was read with this revision; `None` means that there was no row. Returns `false`
    /// if the row has changed since.
    pub(crate) async fn replace_row<R: Record>(
        &self,
        key: RowKey,
        revision: Option<u64>,
        record: &R,
    ) -> Result<bool, Error> {
        let mut transaction = Transaction::new();
        transaction.expect_unchanged(key.clone(), revision);
        transaction.put(key, record);
        self.try_commit(transaction).await
    }

    /// Deletes one row that was read with this revision. Returns `false` if the row has changed since.
    pub(crate) async fn delete_row(&self, key: RowKey, revision: Option<u64>) -> Result<bool, Error> {
        let mut transaction = Transaction::new();
        transaction.expect_unchanged(key.clone(), revision);
        transaction.delete(key);
        self.try_commit(transaction).await
    }
}
