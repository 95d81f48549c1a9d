//! A connection to the database, with its prepared statements.
//!
//! A statement is prepared when a connection uses it first. Between the database and the server there may be
//! pgbouncer 1.21 or later in transaction mode, which tracks prepared statements. Nothing else outlives a
//! transaction.
//!
//! The library numbers prepared statements, so all servers use the same names. If pgbouncer does not track them, a
//! server could run a statement of another one. Such a connection has statements when it is new.

use std::collections::HashMap;
use std::future::Future;
use std::future::poll_fn;
use std::sync::Arc;
use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;
use std::task::Poll;

use futures_util::future::maybe_done;
use parking_lot::Mutex;
use tokio::sync::OwnedSemaphorePermit;
use tokio_postgres::AsyncMessage;
use tokio_postgres::Client;
use tokio_postgres::Error as SqlError;
use tokio_postgres::Row;
use tokio_postgres::SimpleQueryMessage;
use tokio_postgres::error::Severity;

use super::address::Address;
use super::instance::DatabaseInstance;
use super::statements::Param;
use super::statements::Statement;

const UNTRACKED: &str = "pgbouncer does not track prepared statements, so servers could run those of each other; set \
                         max_prepared_statements to 200 and restart it, or use session mode before version 1.21";

/// A statement with its parameters.
#[derive(Debug)]
pub(super) struct Step {
    pub(super) statement: Statement,
    pub(super) params: Vec<Param>,
}

impl Step {
    pub(super) fn new(statement: Statement, params: impl Into<Vec<Param>>) -> Self {
        Self { statement, params: params.into() }
    }
}

/// An open connection.
pub(super) struct Link {
    pub(super) client: Client,
    prepared: Mutex<HashMap<Statement, tokio_postgres::Statement>>,
    /// Number of warnings that the database has sent.
    warnings: Arc<AtomicU64>,
    is_retired: AtomicBool,
    /// Index of the host in the URL.
    pub(super) host: usize,
    /// The database at the time when the connection was opened.
    pub(super) instance: DatabaseInstance,
    /// Permit that the session occupies until it has ended. It also belongs to the task that receives the answers.
    place: Arc<OnceLock<OwnedSemaphorePermit>>,
}

/// Reason why no connection was opened.
#[derive(Debug)]
pub(super) struct Unreached {
    pub(super) reason: String,
    /// `true` if another attempt would fail too: the name, the password or the database is wrong.
    pub(super) is_final: bool,
    /// `true` if a database has answered, but this server must not use it.
    pub(super) is_refusal: bool,
}

impl Unreached {
    pub(super) const fn passing(reason: String) -> Self {
        Self { reason, is_final: false, is_refusal: false }
    }

    pub(super) const fn refused(reason: String) -> Self {
        Self { reason, is_final: true, is_refusal: true }
    }

    /// Combines the reasons of several hosts.
    pub(super) fn all(failures: &[Self]) -> Self {
        let reasons: Vec<&str> = failures.iter().map(|failure| failure.reason.as_str()).collect();
        Self {
            reason: reasons.join("; "),
            is_final: failures.iter().all(|failure| failure.is_final),
            is_refusal: failures.iter().all(|failure| failure.is_refusal),
        }
    }
}

impl Link {
    /// Connects to one host of the URL.
    pub(super) async fn open(address: &Address, host: usize) -> Result<Self, Unreached> {
        let connected = address.connect(host).await;
        let (client, mut connection) = connected.map_err(|error| Unreached {
            is_final: error.is_final(),
            ..Unreached::passing(error.to_string())
        })?;
        let place = Arc::new(OnceLock::new());
        let occupied = Arc::clone(&place);
        let warnings = Arc::new(AtomicU64::new(0));
        let counted = Arc::clone(&warnings);
        tokio::spawn(async move {
            while let Some(message) = poll_fn(|context| connection.poll_message(context)).await {
                match message {
                    Ok(AsyncMessage::Notice(notice)) => {
                        if notice.parsed_severity().is_none_or(|severity| severity == Severity::Warning) {
                            tracing::warn!(message = notice.message(), "the metadata database warns");
                            counted.fetch_add(1, Ordering::AcqRel);
                        }
                    }
                    Ok(_) => {}
                    Err(_) => break,
                }
            }
            drop(occupied);
        });
        let (prepared, is_retired) = (Mutex::default(), AtomicBool::new(false));
        let (instance, is_mixed) = tokio::try_join!(DatabaseInstance::read(&client), has_statements(&client))
            .map_err(|error| {
                Unreached::passing(format!("{}: {}", address.name(host), super::describe(&error)))
            })?;
        if is_mixed {
            return Err(Unreached { is_final: true, ..Unreached::passing(UNTRACKED.to_owned()) });
        }
        Ok(Self { client, prepared, warnings, is_retired, host, instance, place })
    }

    /// Returns the database that the connection leads to now.
    pub(super) async fn current_instance(&self) -> Result<DatabaseInstance, SqlError> {
        DatabaseInstance::read(&self.client).await
    }

    /// Keeps a permit until the session has ended, which may be long after this connection is dropped.
    pub(super) fn occupy(&self, permit: OwnedSemaphorePermit) {
        let _ = self.place.set(permit);
    }

    /// Returns whether the connection can be used.
    pub(super) fn is_usable(&self) -> bool {
        !self.client.is_closed() && !self.is_retired.load(Ordering::Acquire)
    }

    /// Excludes the connection from further use. It closes when the last statement has ended.
    pub(super) fn retire(&self) {
        self.is_retired.store(true, Ordering::Release);
    }

    /// Returns the number of warnings that the database has sent. A warning arrives before the result of its
    /// statement.
    pub(super) fn warnings(&self) -> u64 {
        self.warnings.load(Ordering::Acquire)
    }

    /// Runs SQL without parameters.
    pub(super) async fn batch(&self, sql: &str) -> Result<(), SqlError> {
        self.client.batch_execute(sql).await
    }

    /// Returns the number in the first row of a query.
    pub(super) async fn number(&self, sql: &str) -> Result<Option<i32>, SqlError> {
        let rows = self.client.query(sql, &[]).await?;
        rows.first().map(|row| row.try_get(0)).transpose()
    }

    /// Returns the first column of all rows of a query.
    pub(super) async fn texts(&self, sql: &str) -> Result<Vec<String>, SqlError> {
        let text = |message| match message {
            SimpleQueryMessage::Row(row) => row.get(0).map(str::to_owned),
            _ => None,
        };
        Ok(self.client.simple_query(sql).await?.into_iter().filter_map(text).collect())
    }

    /// Runs a statement and returns its rows.
    pub(super) async fn rows(&self, step: &Step) -> Result<Vec<Row>, SqlError> {
        let statement = self.prepare(step.statement).await?;
        self.run(statement.as_ref(), step).await
    }

    /// Sends all statements at once, and returns the result of each. A statement that fails does not keep the
    /// next ones from being sent.
    pub(super) async fn pipeline(
        &self,
        steps: &[&Step],
    ) -> Result<Vec<Result<Vec<Row>, SqlError>>, SqlError> {
        let mut statements = Vec::with_capacity(steps.len());
        for step in steps {
            statements.push(self.prepare(step.statement).await?);
        }
        let running =
            steps.iter().zip(&statements).map(|(step, statement)| self.run(statement.as_ref(), step));
        Ok(in_order(running).await)
    }

    /// Prepares a statement, unless it begins or ends a transaction.
    async fn prepare(&self, statement: Statement) -> Result<Option<tokio_postgres::Statement>, SqlError> {
        if statement.is_boundary() {
            return Ok(None);
        }
        if let Some(prepared) = self.prepared.lock().get(&statement) {
            return Ok(Some(prepared.clone()));
        }
        let prepared = self.client.prepare(&statement.text()).await?;
        self.prepared.lock().insert(statement, prepared.clone());
        Ok(Some(prepared))
    }

    async fn run(
        &self,
        statement: Option<&tokio_postgres::Statement>,
        step: &Step,
    ) -> Result<Vec<Row>, SqlError> {
        use futures_util::TryStreamExt;
        let Some(statement) = statement else {
            let sql = match step.params.as_slice() {
                [Param::Name(name)] => format!("{} '{name}'", step.statement.text()),
                _ => step.statement.text(),
            };
            return self.batch(&sql).await.map(|()| Vec::new());
        };
        self.client.query_raw(statement, &step.params).await?.try_collect().await
    }
}

/// Returns whether a session has prepared statements of a server.
pub(super) async fn has_statements(client: &Client) -> Result<bool, SqlError> {
    let sql = "SELECT 1 FROM pg_prepared_statements WHERE name ~ '^s[0-9]+$' LIMIT 1";
    let messages = client.simple_query(sql).await?;
    Ok(messages.iter().any(|message| matches!(message, SimpleQueryMessage::Row(_))))
}

/// Starts all futures in this order, then waits for all. A client sends a statement when its future is polled
/// first.
async fn in_order<F: Future>(futures: impl Iterator<Item = F>) -> Vec<F::Output> {
    let mut futures: Vec<_> = futures.map(|future| Box::pin(maybe_done(future))).collect();
    poll_fn(|context| {
        for future in &mut futures {
            let _ = future.as_mut().poll(context);
        }
        Poll::Ready(())
    })
    .await;
    let mut outputs = Vec::with_capacity(futures.len());
    for mut future in futures {
        future.as_mut().await;
        outputs.extend(future.as_mut().take_output());
    }
    outputs
}
