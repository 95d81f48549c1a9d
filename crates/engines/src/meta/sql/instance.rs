//! The identity of the database behind a connection. No query here needs a privilege.

use std::fmt;

use serde::Deserialize;
use serde::Serialize;
use tokio_postgres::Client;
use tokio_postgres::Error as SqlError;
use tokio_postgres::SimpleQueryMessage;
use tokio_postgres::error::SqlState;

const GENERAL: &str = "SELECT (SELECT oid FROM pg_database WHERE datname = current_database()), \
     (SELECT c.oid FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace \
     WHERE n.nspname = 'holdall' AND c.relname = 'generation'), \
     (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint, \
     (current_setting('transaction_read_only') = 'off')::int, pg_is_in_recovery()::int";

const CLUSTER: &str = "SELECT system_identifier FROM pg_control_system()";

/// The name of a log file begins with the timeline. The timeline of the last checkpoint would be late after a promotion.
const TIMELINE: &str = "SELECT CASE WHEN NOT pg_is_in_recovery() THEN \
     ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint END";

/// A running database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct DatabaseInstance {
    pub(super) id: DatabaseId,
    pub(super) run: PrimaryRun,
    pub(super) accepts_writes: bool,
    /// `true` for a standby, and during a recovery.
    pub(super) is_standby: bool,
}

/// Numbers that a standby or a copy of the files keeps, and that a restored dump does not keep.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(super) struct DatabaseId {
    /// PostgreSQL's system identifier, or 0 if the database does not reveal it.
    pub(super) cluster: i64,
    /// OID of the database.
    pub(super) database: i64,
    /// OID of the table `holdall.generation`, or 0 if there are no tables.
    pub(super) tables: i64,
}

/// The time from one start of a PostgreSQL server to its next start.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(super) struct PrimaryRun {
    /// Each promotion begins a higher timeline. It is 0 on a standby, and if the database does not reveal it.
    pub(super) timeline: i64,
    /// Start of the server in microseconds since 1970.
    pub(super) started: i64,
}

impl DatabaseInstance {
    /// Returns whether both are the same tables in the same run. A primary that was set read-only still has the newest data.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        (self.id, self.run) == (other.id, other.run)
    }

    pub(super) async fn read(client: &Client) -> Result<Self, SqlError> {
        let (general, cluster, timeline) =
            tokio::join!(numbers(client, GENERAL), optional(client, CLUSTER), optional(client, TIMELINE));
        let general = general?;
        let column = |index: usize| general.get(index).copied().unwrap_or_default();
        Ok(Self {
            id: DatabaseId { cluster: cluster?, database: column(0), tables: column(1) },
            run: PrimaryRun { timeline: timeline?, started: column(2) },
            accepts_writes: column(3) == 1,
            is_standby: column(4) == 1,
        })
    }
}

impl DatabaseId {
    /// Returns whether both are the same tables. An unknown system identifier matches every other one.
    pub(super) fn matches(self, other: Self) -> bool {
        let is_same_cluster = self.cluster == other.cluster || self.cluster == 0 || other.cluster == 0;
        is_same_cluster && (self.database, self.tables) == (other.database, other.tables)
    }
}

impl fmt::Display for DatabaseId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "system identifier {}, OIDs {} and {}", self.cluster, self.database, self.tables)
    }
}

/// Returns the columns of the first row. NULL is 0.
async fn numbers(client: &Client, sql: &str) -> Result<Vec<i64>, SqlError> {
    let row = client.simple_query(sql).await?.into_iter().find_map(|message| match message {
        SimpleQueryMessage::Row(row) => Some(row),
        _ => None,
    });
    let Some(row) = row else { return Ok(Vec::new()) };
    Ok((0..row.len()).map(|index| row.get(index).and_then(|text| text.parse().ok()).unwrap_or(0)).collect())
}

/// Returns a number, or 0 if the database lacks or forbids the function, as some hosted ones do.
async fn optional(client: &Client, sql: &str) -> Result<i64, SqlError> {
    let unavailable = [
        SqlState::INSUFFICIENT_PRIVILEGE,
        SqlState::UNDEFINED_FUNCTION,
        SqlState::FEATURE_NOT_SUPPORTED,
        SqlState::OBJECT_NOT_IN_PREREQUISITE_STATE,
    ];
    match numbers(client, sql).await {
        Ok(numbers) => Ok(numbers.first().copied().unwrap_or_default()),
        Err(error) if error.code().is_some_and(|code| unavailable.contains(code)) => Ok(0),
        Err(error) => Err(error),
    }
}
