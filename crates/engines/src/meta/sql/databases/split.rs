//! Divides a transaction among the databases of its rows. Pure.

use std::collections::BTreeMap;
use std::collections::HashMap;
use std::collections::HashSet;

use super::map::BucketMap;
use super::map::FIRST;
use super::map::MovePhase;
use super::map::folded;
use crate::base::BucketId;
use crate::meta::RowKey;
use crate::meta::keys;
use crate::meta::keys::home::RowHome;
use crate::meta::keys::home::home_of;
use crate::meta::transaction::Expect;
use crate::meta::transaction::RowScope;
use crate::meta::transaction::Transaction;
use crate::meta::transaction::Write;

/// The databases that have a task, each with the revision of its copy.
pub(super) type TaskCopies = HashMap<RowKey, Vec<(u8, u64)>>;

/// The share of one database in a transaction.
#[derive(Debug, Default)]
pub(super) struct Branch {
    pub(super) transaction: Transaction,
    /// For each expectation, its index in the whole transaction.
    pub(super) indexes: Vec<usize>,
    /// The rows of moving buckets that the branch changes.
    pub(super) moving_rows: Vec<RowKey>,
}

/// Reason why a transaction cannot be sent.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum SplitError {
    /// One of its buckets is in the last step of a move.
    Paused,
    /// The expectation with this index is not met.
    Conflict(usize),
    /// Neither the key of this row nor the transaction shows its bucket. The code that has built the transaction is wrong.
    NoBucket(RowKey),
}

/// An expectation or a write, with all that decides its database.
struct RoutedRow {
    /// `None` for a new event.
    key: Option<RowKey>,
    home: RowHome,
    scope: RowScope,
}

impl RoutedRow {
    fn new(key: Option<RowKey>, scope: RowScope) -> Self {
        Self { home: key.as_ref().map_or(RowHome::EachDatabase, home_of), key, scope }
    }
}

/// A transaction with the places of its rows.
pub(super) struct RoutedTransaction {
    transaction: Transaction,
    expects: Vec<RoutedRow>,
    writes: Vec<RoutedRow>,
    /// The only bucket that the transaction changes outside of scopes, or else the only one that it reads.
    bucket: Option<BucketId>,
}

fn expected_row(expect: &Expect) -> RowKey {
    match expect {
        Expect::Absent(key) | Expect::Revision(key, _) => key.clone(),
        Expect::BucketExists(bucket)
        | Expect::Versioning(bucket, _)
        | Expect::NoObjects(bucket)
        | Expect::Quota(bucket, _) => keys::usage(*bucket),
    }
}

fn written_row(write: &Write) -> Option<RowKey> {
    match write {
        Write::Row(key, _) | Write::Inline(key, _) | Write::Delete(key) => Some(key.clone()),
        Write::Event(..) => None,
        Write::AddUsage(bucket, _)
        | Write::AddToCounters(bucket, _)
        | Write::Versioning(bucket, _)
        | Write::Quota(bucket, _)
        | Write::DropUsage(bucket) => Some(keys::usage(*bucket)),
    }
}

/// Returns the different buckets that the rows outside of scopes name.
fn buckets_of(rows: &[RoutedRow]) -> HashSet<u64> {
    let bucket = |row: &RoutedRow| match (row.home, row.scope) {
        (RowHome::Bucket(bucket), RowScope::Transaction) => Some(folded(bucket)),
        _ => None,
    };
    rows.iter().filter_map(bucket).collect()
}

impl RoutedTransaction {
    pub(super) fn new(transaction: Transaction) -> Self {
        let expect = |(index, expect)| {
            RoutedRow::new(Some(expected_row(expect)), transaction.scope_of_expectation(index))
        };
        let write = |(index, write)| RoutedRow::new(written_row(write), transaction.scope_of_write(index));
        let expects: Vec<RoutedRow> = transaction.expects.iter().enumerate().map(expect).collect();
        let writes: Vec<RoutedRow> = transaction.writes.iter().enumerate().map(write).collect();
        let buckets = Some(buckets_of(&writes))
            .filter(|written| !written.is_empty())
            .unwrap_or_else(|| buckets_of(&expects));
        let bucket = buckets.iter().next().filter(|_| buckets.len() == 1).copied().map(BucketId);
        Self { transaction, expects, writes, bucket }
    }

    /// Returns whether all rows are in the first database, whatever the map says.
    pub(super) fn is_independent_of_map(&self) -> bool {
        let is_in_first = |row: &RoutedRow| {
            matches!(
                (row.home, row.scope),
                (RowHome::Database(FIRST) | RowHome::EachDatabase, RowScope::Transaction)
            )
        };
        self.expects.iter().chain(&self.writes).all(is_in_first)
    }

    pub(super) fn into_transaction(self) -> Transaction {
        self.transaction
    }

    /// Returns the bucket to whose database a row goes.
    fn bucket_of(&self, row: &RoutedRow) -> Option<BucketId> {
        match (row.home, row.scope) {
            (RowHome::Bucket(bucket) | RowHome::Task(Some(bucket)), _) => Some(bucket),
            (RowHome::Database(_), _) | (_, RowScope::Database(_)) => None,
            (_, RowScope::Bucket(bucket)) => Some(bucket),
            (_, RowScope::Transaction) => self.bucket,
        }
    }

    /// Returns the tasks whose copies must be looked for. A change of a bucket just adds its tasks to its own database.
    pub(super) fn unlocated_tasks(&self) -> Vec<RowKey> {
        let writes = self.writes.iter().zip(&self.transaction.writes);
        let writes =
            writes.filter(|(row, write)| matches!(write, Write::Delete(_)) || self.bucket_of(row).is_none());
        let rows = self.expects.iter().chain(writes.map(|(row, _)| row));
        let tasks = rows.filter(|row| {
            matches!(row.home, RowHome::Task(_)) && !matches!(row.scope, RowScope::Database(_))
        });
        Vec::from_iter(tasks.filter_map(|row| row.key.clone()).collect::<HashSet<_>>())
    }

    /// Returns the database of a row, and whether a move must copy the row again if it changes.
    fn locate(&self, row: &RoutedRow, map: &BucketMap) -> Result<(u8, bool), SplitError> {
        let Some(bucket) = self.bucket_of(row) else {
            return match (row.home, row.scope, &row.key) {
                (RowHome::SomeBucket, _, Some(key)) if map.has_several() => {
                    Err(SplitError::NoBucket(key.clone()))
                }
                (RowHome::Database(number), ..) | (_, RowScope::Database(number), _) => {
                    Ok((map.successor(number), false))
                }
                _ => Ok((FIRST, false)),
            };
        };
        let moves = matches!(row.home, RowHome::Bucket(_) | RowHome::SomeBucket);
        match map.move_of(bucket).map(|moving| moving.phase) {
            Some(MovePhase::Paused) => Err(SplitError::Paused),
            phase => Ok((map.place(bucket).database, moves && phase == Some(MovePhase::Copying))),
        }
    }

    /// Returns the branch of each database.
    pub(super) fn split(
        &self,
        map: &BucketMap,
        copies: &TaskCopies,
    ) -> Result<BTreeMap<u8, Branch>, SplitError> {
        let mut branches: BTreeMap<u8, Branch> = BTreeMap::new();
        let copies_of = |row: &RoutedRow| copies.get_key_value(row.key.as_ref()?);
        for (index, (row, expect)) in self.expects.iter().zip(&self.transaction.expects).enumerate() {
            let mut add = |number, expect| {
                let branch = branches.entry(number).or_default();
                branch.transaction.expect(expect);
                branch.indexes.push(index);
            };
            let Some((key, copies)) = copies_of(row) else {
                add(self.locate(row, map)?.0, expect.clone());
                continue;
            };
            let newest = copies.iter().map(|(_, revision)| revision).max();
            if !matches!(expect, Expect::Revision(_, expected) if Some(expected) == newest) {
                return Err(SplitError::Conflict(index));
            }
            copies
                .iter()
                .for_each(|(number, revision)| add(*number, Expect::Revision(key.clone(), *revision)));
        }
        for (row, write) in self.writes.iter().zip(&self.transaction.writes) {
            let places = match copies_of(row) {
                Some((_, copies)) => copies.iter().map(|(number, _)| (*number, false)).collect(),
                None => vec![self.locate(row, map)?],
            };
            for (number, is_moving) in places {
                let branch = branches.entry(number).or_default();
                branch.transaction.writes.push(write.clone());
                branch.moving_rows.extend(row.key.as_ref().filter(|_| is_moving).cloned());
            }
        }
        Ok(branches)
    }
}

#[cfg(test)]
#[path = "split_tests.rs"]
mod tests;
