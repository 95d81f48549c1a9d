//! Commits transactions: all statements, from `BEGIN` to `COMMIT`, are sent at once.
//!
//! If a statement fails, the database ignores the next ones, and `COMMIT` ends the transaction without a change.
//! If the connection is lost before all answers have arrived, the outcome is unknown. The same is true after a
//! warning: PostgreSQL reports a commit that is not on its synchronous standby as a success with a warning.

use std::time::Duration;
use std::time::Instant;

use tokio_postgres::error::SqlState;

use super::changes::BranchOptions;
use super::changes::Changes;
use super::changes::Check;
use super::engine::Engine;
use super::engine::failure;
use super::engine::is_lost;
use super::link::Link;
use super::link::Step;
use super::statements::REFUSED;
use super::statements::Statement;
use super::usage;
use super::usage::Counted;
use crate::meta::CommitError;
use crate::meta::Error;
use crate::meta::transaction::Transaction;
use crate::sys::backoff::Backoff;
use crate::sys::timer;
use crate::sys::timer::sleep;
use crate::sys::timer::timeout;
use crate::sys::timer::timeout_at;

/// Time limit for a commit.
const COMMIT_MAX: Duration = Duration::from_secs(30);

/// Time after which a commit counts as one that waits, for example for a standby.
const WAITING_MAX: Duration = Duration::from_secs(5);

/// Age of the last comparison of the marks from which a change waits for another one. While the server was idle, an operator may
/// have adopted another database.
const CONFIRM_AFTER: Duration = Duration::from_secs(5);

/// Number of attempts if transactions block each other.
const ATTEMPTS: u32 = 8;

/// Delays between these attempts. The other transaction ends within milliseconds.
const RETRY: Backoff = Backoff::new(Duration::from_millis(1), Duration::from_millis(128));

/// Result of an attempt that was not committed.
enum Refusal {
    /// An expectation is not met.
    Conflict(usize),
    /// Nothing has changed. Another attempt may succeed.
    Again(Error),
    /// The database refuses this transaction, or its outcome is unknown.
    Failed(Error),
}

impl Engine {
    /// Commits a transaction and returns its revision.
    pub(super) async fn commit(&self, transaction: Transaction) -> Result<u64, CommitError> {
        self.commit_branch(transaction, BranchOptions::default()).await
    }

    /// Commits or prepares the share of this database in a transaction.
    pub(super) async fn commit_branch(
        &self,
        transaction: Transaction,
        options: BranchOptions,
    ) -> Result<u64, CommitError> {
        if self.is_read_only {
            return Err(CommitError::Unavailable(Error::trial()));
        }
        let changes = Changes::new(transaction, options).map_err(|which| CommitError::Conflict { which })?;
        // Each commit would wait for its time limit. A probe finds out when they work again.
        if self.health.is_refusing() && !self.health.is_away() {
            let reason = "it acknowledges no commits: it waits for a standby, is read-only, or is overloaded";
            return Err(CommitError::Unavailable(Error::database("commit", "to the database", reason)));
        }
        if changes.changes_data {
            self.confirm(CONFIRM_AFTER).await.map_err(CommitError::Unavailable)?;
        }
        let begun = timer::now();
        let deadline = begun + COMMIT_MAX;
        let mut backoff = RETRY;
        for attempt in 0..ATTEMPTS {
            let result = self.watched(self.attempt(&changes, deadline)).await;
            // A conflict, or a commit that changes no row, does not wait for a standby. So it shows nothing.
            match &result {
                Ok(_) if changes.changes_data => {
                    self.note_change();
                    self.health.committed(true);
                }
                Err(Refusal::Failed(_)) => self.health.committed(false),
                _ => {}
            }
            match result {
                Err(Refusal::Again(_)) if timer::now() >= deadline => break,
                Ok(revision) => {
                    self.metrics
                        .get()
                        .inspect(|metrics| metrics.commit_group(1, timer::since(begun).as_secs_f64()));
                    return Ok(revision);
                }
                Err(Refusal::Conflict(which)) => return Err(CommitError::Conflict { which }),
                Err(Refusal::Failed(error)) => return Err(CommitError::Unavailable(error)),
                Err(Refusal::Again(error)) => {
                    tracing::debug!(%error, attempt, "a commit is repeated");
                    sleep(backoff.next_delay()).await;
                }
            }
        }
        Err(CommitError::Overloaded)
    }

    /// Waits for an attempt. A long wait shows in the health before the attempt ends.
    async fn watched<T>(&self, attempt: impl Future<Output = T>) -> T {
        let mut attempt = std::pin::pin!(attempt);
        if let Ok(result) = timeout(WAITING_MAX, &mut attempt).await {
            return result;
        }
        self.health.committed(false);
        attempt.await
    }

    /// Commits a change without effect, to find out whether commits are acknowledged. Waits as long as the database
    /// does.
    pub(super) async fn attempt_write(&self) -> Result<(), Error> {
        let link = self.committing().await?;
        let write = Step::new(Statement::Probe, []);
        let warnings = link.warnings();
        let written = link.rows(&write).await;
        match written.is_ok() && link.warnings() == warnings {
            true => self.health.committed(true),
            false => link.retire(),
        }
        link.give_back();
        Ok(())
    }

    /// Tries to commit once. Returns the revision.
    async fn attempt(&self, changes: &Changes, deadline: Instant) -> Result<u64, Refusal> {
        let link = self.committing().await.map_err(Refusal::Failed)?;
        if !link.instance.accepts_writes {
            return Err(Refusal::Failed(Error::database("commit", "to the database", "it is read-only")));
        }
        let usage = changes.usage_steps(&self.slots);
        let result = self.send(&link, changes, &usage, deadline).await;
        usage.iter().filter_map(|(_, counted)| counted.as_ref()).for_each(|used| self.slots.release(used));
        link.give_back();
        result
    }

    async fn send(
        &self,
        link: &Link,
        changes: &Changes,
        usage: &[(Step, Option<Counted>)],
        deadline: Instant,
    ) -> Result<u64, Refusal> {
        let [begin, time] = [Statement::Begin, Statement::Time].map(|statement| Step::new(statement, []));
        let checked = changes.steps(usage);
        // A statement that checks something also returns the time.
        let needs_time = checked.iter().all(|(_, check)| matches!(check, Check::Nothing));
        let mut steps = vec![&begin];
        steps.extend(checked.iter().map(|(step, _)| *step));
        steps.extend(needs_time.then_some(&time));
        steps.push(&changes.end);
        let warnings = link.warnings();
        let results = match timeout_at(deadline, link.pipeline(&steps)).await {
            Ok(Ok(results)) => results,
            // A statement could not be prepared, so none was sent.
            Ok(Err(error)) => {
                link.retire();
                let is_lost = is_lost(&error);
                let error = failure("commit", &error);
                return Err(if is_lost { Refusal::Again(error) } else { Refusal::Failed(error) });
            }
            Err(_) => {
                link.retire();
                return Err(Refusal::Failed(unknown("no answer")));
            }
        };
        if let Some(index) = results.iter().position(Result::is_err)
            && let Some(Err(error)) = results.get(index)
        {
            if is_lost(error) {
                link.retire();
            }
            self.health.note_write_error(error);
            // Without `BEGIN`, each next statement may have committed by itself.
            let is_unknown = index == 0 || index + 1 == results.len() && !is_blocked(error);
            let check = index.checked_sub(1).and_then(|index| checked.get(index)).map(|(_, check)| check);
            return Err(match is_unknown {
                true => Refusal::Failed(unknown(&super::describe(error))),
                false => self.refusal(changes, check, error),
            });
        }
        self.health.answered();
        if link.warnings() != warnings {
            return Err(Refusal::Failed(unknown("the database warned during the commit")));
        }
        for ((_, check), result) in checked.iter().zip(results.iter().skip(1)) {
            if let (Check::Bucket(counted), Ok(rows)) = (check, result) {
                self.slots.learn(counted, rows.first().and_then(|row| row.try_get(1).ok()));
            }
        }
        let times = results.iter().flatten().flatten().filter_map(|row| row.try_get::<_, i64>(0).ok());
        let revision = times.max().and_then(|time| u64::try_from(time).ok());
        revision.ok_or_else(|| Refusal::Failed(unknown("no revision")))
    }

    /// Returns the meaning of the first error in a transaction.
    fn refusal(&self, changes: &Changes, check: Option<&Check>, error: &tokio_postgres::Error) -> Refusal {
        let Some(cause) = error.as_db_error() else {
            return Refusal::Failed(unknown(&super::describe(error)));
        };
        if is_blocked(error) || is_lost(error) {
            return Refusal::Again(failure("commit", error));
        }
        if !cause.message().contains(REFUSED) {
            return Refusal::Failed(failure("commit", error));
        }
        match check {
            Some(Check::Row(which)) => Refusal::Conflict(*which),
            Some(Check::Bucket(counted)) => {
                let usage = usage::parse(cause.message());
                let unmet = changes.usage().unmet(counted.bucket, usage.as_ref());
                let quota = usage.map(|usage| usage.quota).unwrap_or_default();
                self.slots.forget(counted.bucket, quota.objects.is_some() || quota.bytes.is_some());
                unmet.map_or_else(|| Refusal::Again(failure("commit", error)), Refusal::Conflict)
            }
            _ => Refusal::Failed(failure("commit", error)),
        }
    }
}

/// Returns whether another transaction was in the way.
fn is_blocked(error: &tokio_postgres::Error) -> bool {
    let codes = [
        SqlState::T_R_DEADLOCK_DETECTED,
        SqlState::T_R_SERIALIZATION_FAILURE,
        SqlState::LOCK_NOT_AVAILABLE,
        // Two commits of the same microsecond have events.
        SqlState::UNIQUE_VIOLATION,
    ];
    error.code().is_some_and(|code| codes.contains(code))
}

fn unknown(why: &str) -> Error {
    Error::database("commit", "a transaction whose outcome is unknown", why)
}
