//! Reads the rows of one moment, in a transaction on a connection of its own.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::timeout;
use tokio_postgres::Row as SqlRow;

use super::SqlMetadataStore;
use super::column;
use super::copying::counters_in;
use super::copying::page_step;
use super::engine::failure;
use super::link::Link;
use super::link::Step;
use super::statements::Param;
use super::statements::Statement;
use crate::base::BucketId;
use crate::meta::ColumnFamily;
use crate::meta::Error;
use crate::meta::Row;
use crate::meta::RowKey;
use crate::meta::RowPage;
use crate::meta::keys;
use crate::meta::records::Usage;

/// A backup copies parts between two reads, so the usual limit for an idle transaction is too short.
const BEGIN: &str = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; \
                     SET LOCAL idle_in_transaction_session_timeout = '1h'; SELECT 1";

/// Time limit of one statement.
const STATEMENT_MAX: Duration = Duration::from_secs(60);

/// The rows of one moment. The transaction ends when this is dropped.
pub(crate) struct SqlSnapshot {
    store: SqlMetadataStore,
    link: Arc<Link>,
}

impl SqlMetadataStore {
    /// Returns a snapshot with all commits that have ended.
    pub(crate) async fn snapshot(&self) -> Result<SqlSnapshot, Error> {
        let link = self.run(|engine| async move {
            let link = engine.connect().await?;
            let begun = timeout(STATEMENT_MAX, link.batch(BEGIN)).await.map_err(|_| silent())?;
            begun.map_err(|error| failure("read", &error))?;
            Ok(Arc::new(link))
        });
        Ok(SqlSnapshot { link: link.await?, store: self.clone() })
    }
}

impl SqlSnapshot {
    /// Returns up to `limit` rows of a column family after `after`. The counters have the rows that RocksDB would have, and
    /// come all at once.
    pub(crate) async fn rows(
        &self,
        family: ColumnFamily,
        after: Option<&RowKey>,
        limit: usize,
    ) -> Result<RowPage, Error> {
        if family == ColumnFamily::Usage {
            let mut rows = self.counters(Step::new(Statement::AllUsage, [])).await?;
            rows.retain(|row| after.is_none_or(|after| row.key.order(after).is_gt()));
            return Ok(RowPage { rows, is_last: true });
        }
        let rows = self.read(family, page_step(family, after, None, limit)).await?;
        Ok(RowPage { is_last: rows.len() < limit, rows })
    }

    /// Returns those of the rows that exist, in any order.
    pub(crate) async fn existing_rows(&self, keys: &[RowKey]) -> Result<Vec<Row>, Error> {
        let mut found = Vec::new();
        for family in ColumnFamily::ALL.iter().copied() {
            let wanted = keys.iter().filter(|key| key.family() == family).map(|key| key.bytes().to_vec());
            let wanted: Vec<Vec<u8>> = wanted.collect();
            if wanted.is_empty() {
                continue;
            }
            found.extend(if family == ColumnFamily::Usage {
                let ids = wanted.iter().filter_map(|id| id.first_chunk().copied().map(i64::from_be_bytes));
                self.counters(Step::new(Statement::Usages, [Param::Numbers(ids.collect())])).await?
            } else {
                self.read(family, Step::new(Statement::GetRows(family), [Param::List(wanted)])).await?
            });
        }
        Ok(found)
    }

    async fn counters(&self, step: Step) -> Result<Vec<Row>, Error> {
        let row = |(bucket, usage): (u64, Usage)| Row::of(keys::usage(BucketId(bucket)), &usage);
        Ok(counters_in(&self.query(step).await?)?.into_iter().map(row).collect())
    }

    async fn read(&self, family: ColumnFamily, step: Step) -> Result<Vec<Row>, Error> {
        let row = |row: &SqlRow| Ok(Row::new(RowKey::from_parts(family, column(row, 0)?), column(row, 1)?));
        self.query(step).await?.iter().map(row).collect()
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
