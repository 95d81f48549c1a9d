//! Reads and writes rows byte for byte, for a migration or a move of buckets. The rows keep their revisions, and writes check no
//! expectation. So no server may use these rows meanwhile.

use std::collections::BTreeMap;
use std::collections::HashSet;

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
use crate::meta::keys;
use crate::meta::keys::ColumnFamily;
use crate::meta::keys::ParsedKey;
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
        rows_in(family, &rows)
    }

    /// Writes rows as they are.
    pub async fn copy_rows(&self, rows: Vec<Row>) -> Result<(), Error> {
        self.change(copy_steps(rows.into_iter().map(Row::into_parts))).await
    }

    /// Deletes rows, whatever their revisions are.
    pub async fn delete_rows(&self, keys: Vec<RowKey>) -> Result<(), Error> {
        self.change(delete_steps(keys)).await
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
        self.change(usage_steps(&counters)).await
    }

    /// Runs statements that can be repeated, each in a transaction of its own.
    async fn change(&self, steps: Vec<Step>) -> Result<(), Error> {
        for step in steps {
            self.run(|engine| async move { engine.scan(&step).await }).await?;
        }
        Ok(())
    }
}

fn copy_steps(rows: impl Iterator<Item = (RowKey, Vec<u8>)>) -> Vec<Step> {
    let mut families: BTreeMap<usize, [Vec<Vec<u8>>; 2]> = BTreeMap::new();
    for (key, value) in rows {
        let [keys, values] = families.entry(key.family() as usize).or_default();
        keys.push(key.into_bytes());
        values.push(value);
    }
    families
        .into_iter()
        .map(|(family, columns)| {
            Step::new(Statement::Copy(ColumnFamily::ALL[family]), columns.map(Param::List))
        })
        .collect()
}

fn delete_steps(keys: impl IntoIterator<Item = RowKey>) -> Vec<Step> {
    let mut families: BTreeMap<usize, Vec<Vec<u8>>> = BTreeMap::new();
    for key in keys {
        families.entry(key.family() as usize).or_default().push(key.into_bytes());
    }
    families
        .into_iter()
        .map(|(family, keys)| Step::new(Statement::Delete(ColumnFamily::ALL[family]), [Param::List(keys)]))
        .collect()
}

fn usage_steps(counters: &[(BucketId, Option<Usage>)]) -> Vec<Step> {
    let buckets = counters.iter().map(|(bucket, _)| bucket.0 as i64).collect();
    let mut columns: [Vec<i64>; 6] = Default::default();
    for (bucket, usage) in counters.iter().filter_map(|(bucket, usage)| Some((bucket, usage.as_ref()?))) {
        for (column, number) in columns.iter_mut().zip(usage::columns(*bucket, usage)) {
            column.push(number);
        }
    }
    vec![
        Step::new(Statement::DropUsages, [Param::Numbers(buckets)]),
        Step::new(Statement::CopyUsage, columns.map(Param::Numbers)),
    ]
}

/// Returns the statements that write `rows` and delete the rest of `keys`. Both can have counters.
pub(super) fn replace_steps(keys: &[RowKey], rows: &[Row]) -> Result<Vec<Step>, Error> {
    let is_plain = |key: &RowKey| key.family() != ColumnFamily::Usage;
    let (found, mut counters) = (rows.iter().map(|row| &row.key).collect::<HashSet<_>>(), Vec::new());
    for key in keys.iter().filter(|key| !is_plain(key)) {
        let Some(ParsedKey::Usage(bucket)) = key.parse() else {
            return Err(Error::corrupt(key.describe(), "it names no bucket"));
        };
        let usage = rows.iter().find(|row| row.key == *key).map(Row::decode::<Usage>).transpose()?;
        counters.push((bucket, usage.map(|usage| usage.record)));
    }
    let mut steps = copy_steps(
        rows.iter().filter(|row| is_plain(&row.key)).map(|row| (row.key.clone(), row.value().to_vec())),
    );
    steps.extend(delete_steps(keys.iter().filter(|key| is_plain(key) && !found.contains(key)).cloned()));
    steps.extend(usage_steps(&counters));
    Ok(steps)
}

/// Converts the result of a statement that returns keys and values.
pub(super) fn rows_in(family: ColumnFamily, rows: &[SqlRow]) -> Result<Vec<Row>, Error> {
    rows.iter()
        .map(|row| Ok(Row::new(RowKey::from_parts(family, column(row, 0)?), column(row, 1)?)))
        .collect()
}

/// Returns the statement for up to `limit` rows from `from` on, up to the last one that begins with `last`.
pub(super) fn range_step(from: &RowKey, last: &RowKey, limit: usize) -> Step {
    let (from, limit) =
        (Param::Bytes(from.bytes().to_vec()), Param::Number(i64::try_from(limit).unwrap_or(i64::MAX)));
    match keys::successor(last.bytes()) {
        Some(end) => Step::new(Statement::Scan(last.family()), [from, Param::Bytes(end), limit]),
        None => Step::new(Statement::ScanToEnd(last.family()), [from, limit]),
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
