//! Commits a transaction in the databases of its rows. With several, it takes these steps:
//!
//! 1. Each further database prepares its branch, in the order of their numbers, so that no two transactions wait for each other.
//!    After a crash here, the [resolver](super::resolver) of any server rolls the branches back.
//! 2. The first database commits its branch together with the decision. After a crash here, the resolver commits the others.
//! 3. The further databases commit their branches. Only then is the transaction acknowledged.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;

use super::Coverage;
use super::Databases;
use super::connections::OpenDatabase;
use super::map::BucketMap;
use super::map::FIRST;
use super::random_id;
use super::read::revision_of;
use super::resolver::CommitDecision;
use super::split::Branch;
use super::split::RoutedTransaction;
use super::split::SplitError;
use super::split::TaskCopies;
use crate::meta::CommitError;
use crate::meta::Error;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::home;
use crate::meta::records::Cursor;
use crate::meta::sql::SqlMetadataStore;
use crate::meta::sql::changes::BranchOptions;
use crate::meta::sql::changes::MapFence;
use crate::meta::transfer;
use crate::sys::backoff::Backoff;
use crate::sys::failpoint::failpoint;
use crate::sys::timer;
use crate::sys::timer::sleep;

/// Time for which a commit is repeated. It is longer than the pause that an interrupted move leaves behind.
const RETRY_MAX: Duration = Duration::from_secs(20);

/// Delays between the attempts. The pause of a move usually takes a tenth of a second.
const RETRY: Backoff = Backoff::new(Duration::from_millis(2), Duration::from_millis(100));

/// A branch that is ready to be sent.
pub(super) struct FencedBranch {
    pub(super) database: Arc<OpenDatabase>,
    pub(super) branch: Branch,
    pub(super) options: BranchOptions,
}

/// The revision of a commit, or `None` if nothing was changed and the commit must be built again.
pub(super) type Attempted = Result<Option<u64>, CommitError>;

/// Repeats a commit until it has an outcome.
pub(super) async fn repeated<F: Future<Output = Attempted>>(
    attempt: impl Fn() -> F,
) -> Result<u64, CommitError> {
    let (deadline, mut backoff) = (timer::now() + RETRY_MAX, RETRY);
    loop {
        match attempt().await? {
            Some(revision) => return Ok(revision),
            None if timer::now() > deadline => return Err(CommitError::Overloaded),
            None => sleep(backoff.next_delay()).await,
        }
    }
}

impl FencedBranch {
    /// Commits or prepares the branch.
    pub(super) async fn send(self) -> Attempted {
        let Self { database, branch, options } = self;
        match database.store.commit_branch(branch.transaction, options).await {
            Err(CommitError::Conflict { which }) => match branch.indexes.get(which) {
                Some(&which) => Err(CommitError::Conflict { which }),
                // The map has changed, or a resolver has decided first.
                None => database.store.refresh().await.map(|()| None).map_err(CommitError::Unavailable),
            },
            result => result.map(Some),
        }
    }
}

impl Databases {
    /// Commits a transaction and returns its revision. It runs to its end even if the caller stops waiting.
    pub async fn commit(&self, transaction: Transaction) -> Result<u64, CommitError> {
        if self.is_single() || self.first().is_read_only() {
            return self.first().commit(transaction).await;
        }
        let databases = self.clone();
        let committed = self.first().run(|_| Box::pin(async move { Ok(databases.route(transaction).await) }));
        committed.await.map_err(CommitError::Unavailable)?
    }

    /// Starts a commit whose result nobody needs. It may be lost.
    pub fn start_commit(&self, transaction: Transaction) {
        if self.is_single() {
            return self.first().start_commit(transaction);
        }
        let databases = self.clone();
        self.first().spawn(async move { drop(databases.route(transaction).await) });
    }

    async fn route(&self, transaction: Transaction) -> Result<u64, CommitError> {
        let routed = RoutedTransaction::new(transaction);
        if routed.is_independent_of_map() {
            return self.first().commit(routed.into_transaction()).await;
        }
        repeated(|| self.attempt(&routed)).await
    }

    async fn attempt(&self, routed: &RoutedTransaction) -> Attempted {
        let (map, copies) = self.locate_tasks(routed).await.map_err(CommitError::Unavailable)?;
        let branches = match routed.split(&map, &copies) {
            Ok(branches) => branches,
            Err(SplitError::Paused) => {
                return self.first().refresh().await.map(|()| None).map_err(CommitError::Unavailable);
            }
            Err(SplitError::Conflict(which)) => return Err(CommitError::Conflict { which }),
            Err(SplitError::NoBucket(row)) => {
                return Err(CommitError::Unavailable(Error::database(
                    "commit",
                    &row.describe(),
                    "its bucket is unknown",
                )));
            }
        };
        let mut fenced = Vec::new();
        for (number, mut branch) in branches {
            if let Some(moving) = map.moving.as_ref().filter(|_| !branch.moving_rows.is_empty()) {
                let position = transfer::encode(&branch.moving_rows);
                branch.transaction.put(home::move_log(moving.id, &random_id()), &Cursor { position });
            }
            fenced.push(self.fenced((&map, number), branch, false).await.map_err(CommitError::Unavailable)?);
        }
        self.commit_branches(&map, fenced).await
    }

    /// Returns the map, and the copies of the tasks that a transaction reads or deletes.
    async fn locate_tasks(&self, routed: &RoutedTransaction) -> Result<(Arc<BucketMap>, TaskCopies), Error> {
        let (tasks, mut copies) = (&routed.unlocated_tasks(), TaskCopies::new());
        if tasks.is_empty() {
            return Ok((self.map().await?, copies));
        }
        // Other tasks can be done twice, but any copy of a reclaim row postpones the deletion of its part.
        let coverage =
            if tasks.iter().any(keys::is_reclaim) { Coverage::Complete } else { Coverage::Reachable };
        let read = |database: SqlMetadataStore| async move { database.existing_rows(tasks).await };
        let (map, found) = self.read_each(coverage, BucketMap::members, read).await?;
        for (number, rows) in found {
            rows.iter()
                .for_each(|row| copies.entry(row.key.clone()).or_default().push((number, revision_of(row))));
        }
        Ok((map, copies))
    }

    /// Makes a branch fail if the copy of the map in its database changes. With `is_exclusive`, the branch waits for all others.
    pub(super) async fn fenced(
        &self,
        (map, number): (&BucketMap, u8),
        branch: Branch,
        is_exclusive: bool,
    ) -> Result<FencedBranch, Error> {
        let database = self.open(map, number).await?;
        let fence = Some(MapFence { revision: self.follow_map(&database).await?, is_exclusive });
        Ok(FencedBranch {
            database,
            branch,
            options: BranchOptions { fence, database: number, ..BranchOptions::default() },
        })
    }

    /// Commits all branches or none. They were built for this map.
    pub(super) async fn commit_branches(
        &self,
        map: &BucketMap,
        mut branches: Vec<FencedBranch>,
    ) -> Attempted {
        if self.known_map().version != map.version {
            return Ok(None);
        }
        if branches.len() == 1 {
            return branches.swap_remove(0).send().await;
        }
        branches.sort_by_key(|branch| (branch.database.number == FIRST, branch.database.number));
        let first = branches.pop_if(|branch| branch.database.number == FIRST);
        let further: Vec<Arc<OpenDatabase>> =
            branches.iter().map(|branch| Arc::clone(&branch.database)).collect();
        let (id, mut permits, mut revision) = (random_id(), Vec::new(), 0);
        for database in &further {
            permits.push(database.prepared.acquire().await);
        }
        for (index, mut branch) in branches.into_iter().enumerate() {
            branch.options.prepare_as = Some(branch.database.prepared_name(&id));
            match branch.send().await {
                Ok(Some(prepared)) => revision = revision.max(prepared),
                refused => return roll_back(&further[..index], &id, refused).await,
            }
        }
        failpoint!("meta::two_phase::after_prepare");
        let has_first = first.is_some();
        match self.decide(first, &id).await {
            Ok(Some(decided)) => revision = revision.max(if has_first { decided } else { 0 }),
            // The decision may exist.
            Err(CommitError::Unavailable(error)) => return Err(CommitError::Unavailable(error)),
            refused => return roll_back(&further, &id, refused).await,
        }
        failpoint!("meta::two_phase::after_decision");
        finish(&further, &id, CommitDecision::Commit)
            .await
            .map(|()| Some(revision))
            .map_err(CommitError::Unavailable)
    }

    /// Commits the decision for a transaction, together with the branch of the first database.
    async fn decide(&self, first: Option<FencedBranch>, id: &str) -> Attempted {
        let empty = || FencedBranch {
            database: Arc::clone(&self.0.first),
            branch: Branch::default(),
            options: BranchOptions::default(),
        };
        let mut first = first.unwrap_or_else(empty);
        CommitDecision::Commit.record(&mut first.branch.transaction, id);
        first.send().await
    }
}

async fn finish(databases: &[Arc<OpenDatabase>], id: &str, decision: CommitDecision) -> Result<(), Error> {
    join_all(databases.iter().map(|database| database.finish(id, decision))).await.into_iter().collect()
}

/// Rolls prepared branches back, and returns the reason for that.
async fn roll_back(databases: &[Arc<OpenDatabase>], id: &str, reason: Attempted) -> Attempted {
    if let Err(error) = finish(databases, id, CommitDecision::Rollback).await {
        tracing::debug!(%error, "a prepared transaction is left to the resolver");
    }
    reason
}
