//! Reads and writes rows byte for byte, for a migration or a move of buckets. The rows keep their revisions, and writes check no
//! expectation. So no server may use these rows meanwhile.
//!
//! The counters of a bucket appear as the one row that RocksDB would have, without a revision.

use std::collections::BTreeMap;
use std::collections::HashMap;
use std::ops::RangeInclusive;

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
        let mut rows = Vec::new();
        for step in page_steps(family, after, until, limit) {
            if rows.len() < limit {
                rows.extend(self.read_rows(family, step).await?);
            }
        }
        rows.truncate(limit);
        Ok(rows)
    }

    /// Returns those of the rows that exist.
    pub async fn existing_rows(&self, keys: &[RowKey]) -> Result<Vec<Row>, Error> {
        let mut found = Vec::new();
        for (family, step) in lookup_steps(keys) {
            found.extend(self.read_rows(family, step).await?);
        }
        Ok(found)
    }

    async fn read_rows(&self, family: ColumnFamily, step: Step) -> Result<Vec<Row>, Error> {
        rows_in(family, &self.run(|engine| async move { engine.scan(&step).await }).await?)
    }

    /// Writes rows as they are.
    pub async fn copy_rows(&self, rows: Vec<Row>) -> Result<(), Error> {
        let keys: Vec<RowKey> = rows.iter().map(|row| row.key.clone()).collect();
        self.change(replace_steps(&keys, &rows)?).await
    }

    /// Deletes rows, whatever their revisions are.
    pub async fn delete_rows(&self, keys: Vec<RowKey>) -> Result<(), Error> {
        self.change(replace_steps(&keys, &[])?).await
    }

    /// Returns the counters of all buckets.
    pub async fn all_usage(&self) -> Result<BTreeMap<u64, Usage>, Error> {
        self.summed_usage(Step::new(Statement::AllUsage, [])).await
    }

    /// Returns the counters of those of these buckets that exist, with one statement.
    #[doc(hidden)]
    pub async fn usages(&self, buckets: &[BucketId]) -> Result<BTreeMap<u64, Usage>, Error> {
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
    let found: HashMap<&RowKey, &Row> = rows.iter().map(|row| (&row.key, row)).collect();
    let mut counters = Vec::new();
    for key in keys.iter().filter(|key| !is_plain(key)) {
        let Some(ParsedKey::Usage(bucket)) = key.parse() else {
            return Err(Error::corrupt(key.describe(), "it names no bucket"));
        };
        let usage = found.get(key).map(|row| row.decode::<Usage>()).transpose()?;
        counters.push((bucket, usage.map(|usage| usage.record)));
    }
    let mut steps = copy_steps(
        rows.iter().filter(|row| is_plain(&row.key)).map(|row| (row.key.clone(), row.value().to_vec())),
    );
    steps.extend(delete_steps(keys.iter().filter(|key| is_plain(key) && !found.contains_key(key)).cloned()));
    if !counters.is_empty() {
        steps.extend(usage_steps(&counters));
    }
    Ok(steps)
}

/// Converts the result of a statement that returns keys and values, or sums of counters.
pub(super) fn rows_in(family: ColumnFamily, rows: &[SqlRow]) -> Result<Vec<Row>, Error> {
    if family == ColumnFamily::Usage {
        let row = |(bucket, usage): (u64, Usage)| Row::of(keys::usage(BucketId(bucket)), &usage);
        return Ok(counters_in(rows)?.into_iter().map(row).collect());
    }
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

/// Returns the statements for the rows after `after`, up to and including `until`, in their order. Each reads up to `limit` rows.
pub(super) fn page_steps(
    family: ColumnFamily,
    after: Option<&RowKey>,
    until: Option<&RowKey>,
    limit: usize,
) -> Vec<Step> {
    if family == ColumnFamily::Usage {
        let Some(first) = after.and_then(bucket_id).map_or(Some(0), |id| id.checked_add(1)) else {
            return Vec::new();
        };
        let last = until.and_then(bucket_id).unwrap_or(u64::MAX);
        // The database has signed ids, so it sorts the upper half first.
        let halves = [first..=last.min(u64::MAX / 2), first.max(u64::MAX / 2 + 1)..=last];
        return halves.iter().filter(|ids| !ids.is_empty()).map(|ids| counters_step(ids, limit)).collect();
    }
    let behind = |key: &RowKey| [key.bytes(), &[0]].concat();
    let from = Param::Bytes(after.map(behind).unwrap_or_default());
    let limit = Param::Number(i64::try_from(limit).unwrap_or(i64::MAX));
    vec![match until {
        Some(until) => Step::new(Statement::Scan(family), [from, Param::Bytes(behind(until)), limit]),
        None => Step::new(Statement::ScanToEnd(family), [from, limit]),
    }]
}

/// Returns the statement for the counters of up to `limit` buckets, whose ids have the same highest bit.
pub(super) fn counters_step(ids: &RangeInclusive<u64>, limit: usize) -> Step {
    let numbers = [*ids.start() as i64, *ids.end() as i64, i64::try_from(limit).unwrap_or(i64::MAX)];
    Step::new(Statement::UsagesBetween, numbers.map(Param::Number))
}

/// Returns the statements that read these rows, one for each column family.
pub(super) fn lookup_steps(keys: &[RowKey]) -> Vec<(ColumnFamily, Step)> {
    let step = |family: ColumnFamily| {
        let mut wanted = keys.iter().filter(|key| key.family() == family).peekable();
        wanted.peek()?;
        let step = if family == ColumnFamily::Usage {
            let ids = wanted.filter_map(bucket_id).map(|id| id as i64).collect();
            Step::new(Statement::Usages, [Param::Numbers(ids)])
        } else {
            let wanted = wanted.map(|key| key.bytes().to_vec()).collect();
            Step::new(Statement::GetRows(family), [Param::List(wanted)])
        };
        Some((family, step))
    };
    ColumnFamily::ALL.iter().copied().filter_map(step).collect()
}

/// Returns the id in the key of a bucket's counters.
fn bucket_id(key: &RowKey) -> Option<u64> {
    key.bytes().first_chunk().copied().map(u64::from_be_bytes)
}

/// Reads the counters of buckets from the result of a statement that sums them.
fn counters_in(rows: &[SqlRow]) -> Result<BTreeMap<u64, Usage>, Error> {
    let counted = |row: &SqlRow| {
        let bucket = column::<i64>(row, 0)? as u64;
        let max = [column(row, 4)?, column(row, 5)?];
        let state = i64::from(column::<i32>(row, 1)?);
        Ok((bucket, usage::usage(state, column(row, 2)?, column(row, 3)?, max)))
    };
    rows.iter().map(counted).collect()
}
