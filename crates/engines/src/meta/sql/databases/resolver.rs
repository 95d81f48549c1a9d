//! Ends what a killed server or command has left behind: prepared transactions, and the pause of a move. Every server does this.
//!
//! The first row `decision/ID` counts. The coordinator of a transaction writes "commit", and a resolver "rollback".

use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join_all;
use tokio_postgres::error::SqlState;

use super::Databases;
use super::connections::OpenDatabase;
use super::map::BucketMap;
use super::map::FIRST;
use super::map::MovePhase;
use crate::meta::CommitError;
use crate::meta::Error;
use crate::meta::Expect;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys::home;
use crate::meta::records::Cursor;
use crate::meta::sql::column;
use crate::meta::sql::engine::READ_MAX;
use crate::meta::sql::engine::failure;
use crate::meta::sql::link::Step;
use crate::meta::sql::statements::Statement;
use crate::sys::timer;
use crate::sys::timer::sleep;
use crate::sys::timer::timeout_at;

/// Time between two passes.
const INTERVAL: Duration = Duration::from_secs(1);

/// Age in microseconds from which a prepared transaction is resolved. It is below the shortest reclaim delay. A coordinator that
/// was only slow repeats its commit.
const IN_DOUBT_AFTER: i64 = 2_000_000;

/// Time in microseconds after which the pause of a move ends. A command that was only slow pauses again.
const PAUSE_MAX: u64 = 5_000_000;

/// Time in microseconds for which a rollback stays decided, in case its coordinator wakes up: a week.
const ROLLBACK_KEPT: u64 = 7 * 86_400_000_000;

/// Number of decisions that one pass deletes.
const DECISIONS_MAX: usize = 20_000;

/// The outcome of a two-phase commit. The number is the content of its row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum CommitDecision {
    Rollback = 0,
    Commit = 1,
}

impl CommitDecision {
    /// Adds the row of the decision to a transaction, which fails if there is one.
    pub(super) fn record(self, transaction: &mut Transaction, id: &str) {
        transaction.expect(Expect::Absent(home::decision(id)));
        transaction.put(home::decision(id), &Cursor { position: vec![self as u8] });
    }

    fn of(row: &Cursor) -> Self {
        if row.position == [Self::Commit as u8] { Self::Commit } else { Self::Rollback }
    }
}

impl OpenDatabase {
    /// Returns the name of a prepared transaction. Databases of one PostgreSQL server need different ones.
    pub(super) fn prepared_name(&self, id: &str) -> String {
        format!("holdall-{}-{id}", self.number)
    }

    /// Commits a prepared transaction or rolls it back, unless another server has done so.
    pub(super) async fn finish(&self, id: &str, decision: CommitDecision) -> Result<(), Error> {
        let verb = if decision == CommitDecision::Commit { "COMMIT" } else { "ROLLBACK" };
        let (sql, deadline) =
            (format!("{verb} PREPARED '{}'", self.prepared_name(id)), timer::now() + READ_MAX);
        let unknown = |why| Error::database("commit", "a transaction whose outcome is unknown", why);
        self.store
            .run(|engine| async move {
                // All connections for commits may wait for the locks of this transaction.
                let link = engine.scanning(deadline).await?;
                let warnings = link.warnings();
                while let Err(error) =
                    timeout_at(deadline, link.batch(&sql)).await.map_err(|_| unknown("no answer"))?
                {
                    match error.code() {
                        Some(&SqlState::UNDEFINED_OBJECT) => break,
                        // Another server is finishing it.
                        Some(&SqlState::OBJECT_NOT_IN_PREREQUISITE_STATE) => sleep(INTERVAL / 50).await,
                        _ => return Err(failure("commit", &error)),
                    }
                }
                if link.warnings() != warnings {
                    return Err(unknown("the database warned during the commit"));
                }
                link.give_back();
                engine.note_change();
                Ok(())
            })
            .await
    }

    /// Returns the ids of the prepared transactions, each with its age in microseconds.
    async fn prepared_transactions(&self) -> Result<Vec<(String, i64)>, Error> {
        let rows = self
            .store
            .run(|engine| async move { engine.read(&Step::new(Statement::Prepared, [])).await })
            .await?;
        let (prefix, mut found) = (self.prepared_name(""), Vec::new());
        for row in &rows {
            let id = column::<&str>(row, 0)?.strip_prefix(&prefix);
            if let Some(id) = id.filter(|id| id.bytes().all(|byte| byte.is_ascii_hexdigit())) {
                found.push((id.to_owned(), column(row, 1)?));
            }
        }
        Ok(found)
    }
}

impl Databases {
    /// Starts the tasks that run until the databases are closed. Each has its own, so that it never waits for another.
    pub(super) fn start_resolver(&self) {
        self.repeat(|databases| async move { databases.resolve().await });
        self.repeat(|databases| async move { databases.end_long_pause().await });
        self.repeat(|databases| async move {
            databases.reopen().await;
            Ok(())
        });
    }

    fn repeat<F: Future<Output = Result<(), Error>> + Send + 'static>(&self, pass: fn(Self) -> F) {
        let state = Arc::downgrade(&self.0);
        self.first().spawn(async move {
            while let Some(state) = state.upgrade() {
                // The status reports a database that fails.
                if let Err(error) = pass(Self(state)).await {
                    tracing::debug!(%error, "a pass over the databases has failed");
                }
                sleep(INTERVAL).await;
            }
        });
    }

    /// Ends the transactions that are in doubt, and deletes the decisions that no database needs any more.
    pub async fn resolve(&self) -> Result<(), Error> {
        // All branches of these decisions were prepared before the databases are asked.
        let decisions = self.first().scan::<Cursor>(home::decision(""), None, DECISIONS_MAX).await?;
        self.refresh().await?;
        let (now, map, mut needed) = (self.first().newest_commit(), self.map().await?, HashSet::new());
        let further = map.members().into_iter().filter(|number| *number != FIRST);
        for resolved in join_all(further.map(|number| self.resolve_in(&map, number))).await {
            needed.extend(resolved?);
        }
        if map.moving.is_none() {
            self.0.settled.store(now, Ordering::Release);
        }
        let mut transaction = Transaction::new();
        for (key, row) in decisions.into_iter().filter(|(key, _)| !needed.contains(key)) {
            if CommitDecision::of(&row.record) == CommitDecision::Commit || row.revision + ROLLBACK_KEPT < now
            {
                transaction.delete(key);
            }
        }
        if transaction.writes.is_empty() {
            return Ok(());
        }
        self.first().commit(transaction).await.map(drop).map_err(CommitError::into_error)
    }

    /// Ends the transactions that are in doubt in one database. Returns the keys of the decisions of the younger ones.
    async fn resolve_in(&self, map: &BucketMap, number: u8) -> Result<Vec<RowKey>, Error> {
        let (database, mut running) = (self.open(map, number).await?, Vec::new());
        database.store.refresh().await?;
        for (id, age) in database.prepared_transactions().await? {
            if age.abs() < IN_DOUBT_AFTER {
                running.push(home::decision(&id));
                continue;
            }
            let decision = self.decision(&id).await?;
            database.finish(&id, decision).await?;
            tracing::info!(
                database = map.database(number).name,
                id,
                ?decision,
                "resolved an in-doubt transaction"
            );
        }
        Ok(running)
    }

    /// Returns the decision for a transaction. If it has none, it gets the rollback.
    async fn decision(&self, id: &str) -> Result<CommitDecision, Error> {
        loop {
            if let Some(row) = self.first().get::<Cursor>(&home::decision(id)).await? {
                return Ok(CommitDecision::of(&row.record));
            }
            let mut transaction = Transaction::new();
            CommitDecision::Rollback.record(&mut transaction, id);
            match self.first().commit(transaction).await {
                Ok(_) | Err(CommitError::Conflict { .. }) => {}
                Err(error) => return Err(error.into_error()),
            }
        }
    }

    /// Lets clients write to buckets again whose move has not ended its pause in time.
    async fn end_long_pause(&self) -> Result<(), Error> {
        let (map, changed) = (self.map().await?, self.follow_map(&self.0.first).await?.unwrap_or(0));
        let is_late = self.first().newest_commit().abs_diff(changed) > PAUSE_MAX;
        let Some(paused) = map.moving.as_ref().filter(|moving| is_late && moving.phase == MovePhase::Paused)
        else {
            return Ok(());
        };
        let resume = |next: &mut BucketMap| match &mut next.moving {
            Some(moving) if next.version == map.version + 1 => {
                moving.phase = MovePhase::Copying;
                Ok(())
            }
            _ => Err(Error::refused("the pause has ended".to_owned())),
        };
        self.change_map(&[paused.from], resume).await.map(drop)
    }
}
