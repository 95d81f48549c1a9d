//! Reads and writes rows byte for byte, for a migration. The rows keep their revisions, and writes check no expectation.
//! So no server may use the tables meanwhile.

use std::collections::BTreeMap;

use tokio_postgres::Row as SqlRow;

use super::SqlMetadataStore;
use super::column;
use super::link::Step;
use super::statements::Param;
use super::statements::Statement;
use super::usage;
use crate::base::BucketId;
use crate::meta::Error;
use crate::meta::Row;
use crate::meta::keys::ColumnFamily;
use crate::meta::keys::RowKey;
use crate::meta::records::Usage;

impl SqlMetadataStore {
    /// Returns up to `limit` rows of a column family after `after`, up to and including `until`.
    pub async fn rows(
        &self,
        family: ColumnFamily,
        after: Option<&RowKey>,
        until: Option<&RowKey>,
        limit: usize,
    ) -> Result<Vec<Row>, Error> {
        let step = page_step(family, after, until, limit);
        let rows = self.run(|engine| async move { engine.scan(&step).await }).await?;
        let row = |row: &SqlRow| Ok(Row::new(RowKey::from_parts(family, column(row, 0)?), column(row, 1)?));
        rows.iter().map(row).collect()
    }

    /// Writes rows as they are.
    pub async fn copy_rows(&self, rows: Vec<Row>) -> Result<(), Error> {
        let mut families: BTreeMap<usize, [Vec<Vec<u8>>; 2]> = BTreeMap::new();
        for row in rows {
            let (key, value) = row.into_parts();
            let [keys, values] = families.entry(key.family() as usize).or_default();
            keys.push(key.into_bytes());
            values.push(value);
        }
        for (family, columns) in families {
            let statement = Statement::Copy(ColumnFamily::ALL[family]);
            self.change(Step::new(statement, columns.map(Param::List))).await?;
        }
        Ok(())
    }

    /// Deletes rows, whatever their revisions are.
    pub async fn delete_rows(&self, keys: Vec<RowKey>) -> Result<(), Error> {
        let mut families: BTreeMap<usize, Vec<Vec<u8>>> = BTreeMap::new();
        for key in keys {
            families.entry(key.family() as usize).or_default().push(key.into_bytes());
        }
        for (family, keys) in families {
            let statement = Statement::Delete(ColumnFamily::ALL[family]);
            self.change(Step::new(statement, [Param::List(keys)])).await?;
        }
        Ok(())
    }

    /// Returns the counters of all buckets.
    pub async fn all_usage(&self) -> Result<BTreeMap<u64, Usage>, Error> {
        self.summed_usage(Step::new(Statement::AllUsage, [])).await
    }

    /// Returns the counters of those of these buckets that exist, with one statement.
    pub(crate) async fn usages(&self, buckets: &[BucketId]) -> Result<BTreeMap<u64, Usage>, Error> {
        let buckets = buckets.iter().map(|bucket| bucket.0 as i64).collect();
        self.summed_usage(Step::new(Statement::Usages, [Param::Numbers(buckets)])).await
    }

    async fn summed_usage(&self, step: Step) -> Result<BTreeMap<u64, Usage>, Error> {
        let rows = self.run(|engine| async move { engine.scan(&step).await }).await?;
        counters_in(&rows)
    }

    /// Replaces the counters of buckets. `None` deletes them.
    pub async fn copy_usage(&self, counters: Vec<(BucketId, Option<Usage>)>) -> Result<(), Error> {
        let buckets: Vec<i64> = counters.iter().map(|(bucket, _)| bucket.0 as i64).collect();
        self.change(Step::new(Statement::DropUsages, [Param::Numbers(buckets)])).await?;
        let mut columns: [Vec<i64>; 6] = Default::default();
        for (bucket, usage) in counters.iter().filter_map(|(bucket, usage)| Some((bucket, usage.as_ref()?))) {
            for (column, number) in columns.iter_mut().zip(usage::columns(*bucket, usage)) {
                column.push(number);
            }
        }
        self.change(Step::new(Statement::CopyUsage, columns.map(Param::Numbers))).await
    }

    /// Runs a statement that can be repeated, in a transaction of its own.
    async fn change(&self, step: Step) -> Result<(), Error> {
        self.run(|engine| async move { engine.scan(&step).await.map(drop) }).await
    }
}

/// Returns the statement for up to `limit` rows after `after`, up to and including `until`.
pub(super) fn page_step(
    family: ColumnFamily,
    after: Option<&RowKey>,
    until: Option<&RowKey>,
    limit: usize,
) -> Step {
    let behind = |key: &RowKey| [key.bytes(), &[0]].concat();
    let from = Param::Bytes(after.map(behind).unwrap_or_default());
    let limit = Param::Number(i64::try_from(limit).unwrap_or(i64::MAX));
    match until {
        Some(until) => Step::new(Statement::Scan(family), [from, Param::Bytes(behind(until)), limit]),
        None => Step::new(Statement::ScanToEnd(family), [from, limit]),
    }
}

/// Reads the counters of buckets from the result of a statement that sums them.
pub(super) fn counters_in(rows: &[SqlRow]) -> Result<BTreeMap<u64, Usage>, Error> {
    let counted = |row: &SqlRow| {
        let bucket = column::<i64>(row, 0)? as u64;
        let max = [column(row, 4)?, column(row, 5)?];
        let state = i64::from(column::<i32>(row, 1)?);
        Ok((bucket, usage::usage(state, column(row, 2)?, column(row, 3)?, max)))
    };
    rows.iter().map(counted).collect()
}
