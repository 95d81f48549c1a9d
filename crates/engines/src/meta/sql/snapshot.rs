//! Reads the rows of one moment, in a transaction on a connection of its own.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use tokio_postgres::Row as SqlRow;

use super::SqlMetadataStore;
use super::copying::counters_step;
use super::copying::lookup_steps;
use super::copying::page_steps;
use super::copying::range_step;
use super::copying::rows_in;
use super::engine::failure;
use super::link::Link;
use super::link::Step;
use crate::meta::ColumnFamily;
use crate::meta::Error;
use crate::meta::Row;
use crate::meta::RowKey;
use crate::meta::RowPage;
use crate::sys::timer::timeout;

/// A backup copies parts between two reads, so the usual limit for an idle transaction is too short.
const BEGIN: &str = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; \
                     SET LOCAL idle_in_transaction_session_timeout = '1h'; SELECT 1";

/// Time limit of one statement.
const STATEMENT_MAX: Duration = Duration::from_secs(60);

/// The rows of one moment. The transaction ends when this is dropped.
pub struct SqlSnapshot {
    store: SqlMetadataStore,
    link: Arc<Link>,
}

impl SqlMetadataStore {
    /// Returns a snapshot with all commits that have ended.
    #[doc(hidden)]
    pub async fn snapshot(&self) -> Result<SqlSnapshot, Error> {
        let snapshot = SqlSnapshot::connect(self).await?;
        snapshot.begin().await.map(|()| snapshot)
    }
}

impl SqlSnapshot {
    /// Opens the connection. Until [`Self::begin`], each read sees the newest rows.
    pub(super) async fn connect(store: &SqlMetadataStore) -> Result<Self, Error> {
        let link = store.run(|engine| async move { engine.connect().await }).await?;
        Ok(Self { link: Arc::new(link), store: store.clone() })
    }

    pub(super) async fn begin(&self) -> Result<(), Error> {
        self.batch(BEGIN.to_owned()).await
    }

    /// Runs SQL without parameters.
    pub(super) async fn batch(&self, sql: String) -> Result<(), Error> {
        let link = Arc::clone(&self.link);
        let batch = |_| async move {
            timeout(STATEMENT_MAX, link.batch(&sql))
                .await
                .map_err(|_| silent())?
                .map_err(|error| failure("read", &error))
        };
        self.store.run(batch).await
    }

    /// Returns up to `limit` rows from `from` on, up to the last one that begins with `last`.
    pub(super) async fn range(&self, from: &RowKey, last: &RowKey, limit: usize) -> Result<Vec<Row>, Error> {
        self.read(last.family(), range_step(from, last, limit)).await
    }

    /// Returns the counters of a range of buckets whose ids have the same highest bit.
    pub(super) async fn counters_between(&self, ids: &RangeInclusive<u64>) -> Result<Vec<Row>, Error> {
        self.read(ColumnFamily::Usage, counters_step(ids, usize::MAX)).await
    }

    /// Returns up to `limit` rows of a column family after `after`.
    pub async fn rows(
        &self,
        family: ColumnFamily,
        after: Option<&RowKey>,
        limit: usize,
    ) -> Result<RowPage, Error> {
        let mut rows = Vec::new();
        for step in page_steps(family, after, None, limit) {
            rows.extend(self.read(family, step).await?);
        }
        rows.truncate(limit);
        Ok(RowPage { is_last: rows.len() < limit, rows })
    }

    /// Returns those of the rows that exist, in any order.
    pub async fn existing_rows(&self, keys: &[RowKey]) -> Result<Vec<Row>, Error> {
        let mut found = Vec::new();
        for (family, step) in lookup_steps(keys) {
            found.extend(self.read(family, step).await?);
        }
        Ok(found)
    }

    async fn read(&self, family: ColumnFamily, step: Step) -> Result<Vec<Row>, Error> {
        rows_in(family, &self.query(step).await?)
    }

    async fn query(&self, step: Step) -> Result<Vec<SqlRow>, Error> {
        let link = Arc::clone(&self.link);
        let query = |_| async move {
            let rows = timeout(STATEMENT_MAX, link.rows(&step)).await.map_err(|_| silent())?;
            rows.map_err(|error| failure("read", &error))
        };
        self.store.run(query).await
    }
}

fn silent() -> Error {
    Error::database("read", "the database", "no answer")
}
