//! Turns a transaction into statements.
//!
//! Transactions lock rows in the same order: by column family, by kind of statement, by key, and counters last.
//!
//! To expect that a row exists or has a revision means to lock it. A row that is expected absent and is written
//! is locked by its unique key. Only if it is expected absent and not written, there is nothing to lock: two
//! transactions could each write the row that the other one expects absent. Such a transaction takes an advisory
//! lock for each row that it expects absent or writes, and checks the absence at its very end.

use std::collections::BTreeMap;

use twox_hash::XxHash64;

use super::freshness::encode_hashes;
use super::link::Step;
use super::statements::Param;
use super::statements::Statement;
use super::usage::Counted;
use super::usage::Slots;
use super::usage::UsageChanges;
use crate::meta::invalidation;
use crate::meta::keys;
use crate::meta::keys::ColumnFamily;
use crate::meta::keys::RowKey;
use crate::meta::transaction::Expect;
use crate::meta::transaction::Transaction;
use crate::meta::transaction::Write;

/// The options of a transaction in one of several databases.
#[derive(Default)]
pub(super) struct BranchOptions {
    pub(super) fence: Option<MapFence>,
    /// Number of the database. It keeps the keys of its events apart from those of the others.
    pub(super) database: u8,
    /// Statements that run before those of the rows.
    pub(super) steps: Vec<Step>,
    /// Name under which the transaction is prepared instead of committed.
    pub(super) prepare_as: Option<String>,
}

/// The condition that the map of buckets stays as it was read. Its conflict has an index that no expectation has.
pub(super) struct MapFence {
    pub(super) revision: Option<u64>,
    pub(super) is_exclusive: bool,
}

impl MapFence {
    /// Returns two statements, because only the second sees the change that the lock has waited for.
    fn steps(self) -> [CheckedStep; 2] {
        let revision = self.revision.into_iter().flat_map(u64::to_be_bytes).collect();
        let check = Step::new(
            Statement::CheckMap,
            [keys::home::bucket_map().into_bytes(), revision].map(Param::Bytes),
        );
        let lock = Step::new(Statement::LockMap { is_exclusive: self.is_exclusive }, []);
        [CheckedStep { step: lock, which: None }, CheckedStep { step: check, which: Some(usize::MAX) }]
    }
}

/// A transaction as statements.
pub(super) struct Changes {
    fence: Option<[CheckedStep; 2]>,
    /// The statement that ends the transaction.
    pub(super) end: Step,
    locks: Option<Step>,
    rows: Vec<CheckedStep>,
    usage: UsageChanges,
    generations: Option<Step>,
    missing: Vec<CheckedStep>,
    /// `true` if the transaction changes what clients have stored, and not only the state of jobs.
    pub(super) changes_data: bool,
}

/// A statement, and the index of an expectation that it checks.
struct CheckedStep {
    step: Step,
    which: Option<usize>,
}

/// The expectation that a statement checks.
pub(super) enum Check {
    /// It checks no expectation.
    Nothing,
    /// It checks the expectation with this index, and maybe others.
    Row(usize),
    /// It checks the expectations of a bucket.
    Bucket(Counted),
}

/// Expectation and last write of a row.
#[derive(Default)]
struct RowChange {
    expect: Option<(usize, Option<u64>)>,
    write: Option<Option<Vec<u8>>>,
}

type Rows = BTreeMap<(usize, Vec<u8>), RowChange>;

impl Changes {
    /// Returns the statements of a transaction. The error is the index of an expectation that contradicts another
    /// one.
    pub(super) fn new(transaction: Transaction, options: BranchOptions) -> Result<Self, usize> {
        let (mut rows, mut usage, mut events) =
            (Rows::new(), UsageChanges::default(), (Vec::new(), Vec::new(), Vec::new()));
        for (which, expect) in transaction.expects.into_iter().enumerate() {
            if usage.expect(which, &expect) {
                continue;
            }
            let (key, revision) = match expect {
                Expect::Revision(key, revision) => (key, Some(revision)),
                Expect::Absent(key) => (key, None),
                _ => continue,
            };
            let row = rows.entry(place(key)).or_default();
            if row.expect.is_some_and(|(_, other)| other != revision) {
                return Err(which);
            }
            row.expect = row.expect.or(Some((which, revision)));
        }
        let (mut touches_buckets, mut touches_identities, mut cached) = (false, false, Vec::new());
        let mut write = |key: RowKey, value: Option<Vec<u8>>| {
            touches_buckets |= keys::recovery::is_cached_with_buckets(&key);
            touches_identities |= keys::identity::decides(&key);
            cached.extend(invalidation::hashes_of(&key));
            rows.entry(place(key)).or_default().write = Some(value);
        };
        for change in transaction.writes {
            match usage.write(change) {
                Some(Write::Row(key, value) | Write::Inline(key, value)) => write(key, Some(value)),
                Some(Write::Delete(key)) => write(key, None),
                Some(Write::Event(queue, number, value)) => {
                    events.0.push(keys::event_queue(queue).into_bytes());
                    events.1.push(if options.database == 0 {
                        vec![number]
                    } else {
                        vec![number, options.database]
                    });
                    events.2.push(value);
                }
                _ => {}
            }
        }
        let outdates = [
            Param::Flag(touches_buckets),
            Param::Flag(touches_identities),
            Param::Bytes(encode_hashes(cached)),
        ];
        let generations =
            (touches_buckets || touches_identities).then(|| Step::new(Statement::Outdate, outdates));
        let is_data =
            |family| !matches!(family, ColumnFamily::System | ColumnFamily::Outbox | ColumnFamily::Due);
        let changes_data = generations.is_some()
            || rows
                .iter()
                .any(|((family, _), row)| row.write.is_some() && is_data(ColumnFamily::ALL[*family]));
        let mut changes = Self { usage, generations, ..Self::without_rows(options) };
        changes.changes_data |= changes_data;
        changes.add_rows(rows);
        if !events.0.is_empty() {
            let params = [Param::List(events.0), Param::List(events.1), Param::List(events.2)];
            changes.rows.push(CheckedStep { step: Step::new(Statement::Events, params), which: None });
        }
        Ok(changes)
    }

    fn without_rows(BranchOptions { fence, steps, prepare_as, .. }: BranchOptions) -> Self {
        Self {
            fence: fence.map(MapFence::steps),
            end: prepare_as.map_or_else(
                || Step::new(Statement::Commit, []),
                |name| Step::new(Statement::Prepare, [Param::Name(name)]),
            ),
            locks: None,
            changes_data: !steps.is_empty(),
            rows: steps.into_iter().map(|step| CheckedStep { step, which: None }).collect(),
            usage: UsageChanges::default(),
            generations: None,
            missing: Vec::new(),
        }
    }

    /// Returns the statements that update usage counters. Each attempt builds them again.
    pub(super) fn usage_steps(&self, slots: &Slots) -> Vec<(Step, Option<Counted>)> {
        let mut steps = Vec::new();
        self.usage.steps(slots, &mut steps);
        steps
    }

    /// Returns all statements between `BEGIN` and `COMMIT`.
    pub(super) fn steps<'a>(&'a self, usage: &'a [(Step, Option<Counted>)]) -> Vec<(&'a Step, Check)> {
        let unchecked = |step: &'a Step| (step, Check::Nothing);
        let checked = |row: &'a CheckedStep| (&row.step, row.which.map_or(Check::Nothing, Check::Row));
        let counted = |(step, counted): &'a (Step, Option<Counted>)| {
            (step, counted.map_or(Check::Nothing, Check::Bucket))
        };
        let locks = self.fence.iter().flatten().map(checked).chain(self.locks.iter().map(unchecked));
        let rows = self.rows.iter().map(checked);
        let ends = self.generations.iter().map(unchecked).chain(self.missing.iter().map(checked));
        locks.chain(rows).chain(usage.iter().map(counted)).chain(ends).collect()
    }

    /// Returns the expectations of buckets.
    pub(super) fn usage(&self) -> &UsageChanges {
        &self.usage
    }

    fn add_rows(&mut self, rows: Rows) {
        let is_skew = rows
            .values()
            .any(|row| matches!(row, RowChange { expect: Some((_, None)), write: None | Some(None) }));
        if is_skew {
            self.locks = Some(advisory_locks(&rows));
        }
        let mut groups: BTreeMap<(usize, Kind), Group> = BTreeMap::new();
        for ((family, key), row) in rows {
            let kind = Kind::of(&row);
            let group = groups.entry((family, kind)).or_default();
            if let Some((which, revision)) = row.expect {
                group.which.get_or_insert(which);
                group.revisions.extend(revision.map(u64::to_be_bytes));
            }
            group.keys.push(key);
            group.values.extend(row.write.flatten());
        }
        for ((family, kind), group) in groups {
            let steps = match kind {
                Kind::Missing => &mut self.missing,
                _ => &mut self.rows,
            };
            group.add(kind, ColumnFamily::ALL[family], steps);
        }
    }
}

/// Returns the place of a row in the order of locks.
fn place(key: RowKey) -> (usize, Vec<u8>) {
    (key.family() as usize, key.into_bytes())
}

/// Returns whether transactions may expect the absence of rows of this column family. All others belong to a
/// blob, a part or a task, and there may be very many in one transaction.
const fn can_be_missed(family: ColumnFamily) -> bool {
    !matches!(
        family,
        ColumnFamily::BlobRef
            | ColumnFamily::Part
            | ColumnFamily::Inline
            | ColumnFamily::Outbox
            | ColumnFamily::Due
    )
}

fn advisory_locks(rows: &Rows) -> Step {
    let is_locked = |((family, _), row): &(&(usize, Vec<u8>), &RowChange)| {
        matches!(row.expect, Some((_, None)))
            || can_be_missed(ColumnFamily::ALL[*family]) && matches!(row.write, Some(Some(_)))
    };
    let hash = |((family, key), _): (&(usize, Vec<u8>), &RowChange)| {
        XxHash64::oneshot(XxHash64::oneshot(0, ColumnFamily::ALL[*family].name().as_bytes()), key) as i64
    };
    let mut hashes: Vec<i64> = rows.iter().filter(is_locked).map(hash).collect();
    hashes.sort_unstable();
    hashes.dedup();
    Step::new(Statement::Lock, [Param::Numbers(hashes)])
}

/// Kind of a statement for rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Replace,
    Take,
    Hold,
    Create,
    Delete,
    Put,
    Missing,
}

impl Kind {
    const fn of(row: &RowChange) -> Self {
        match (&row.expect, &row.write) {
            (Some((_, Some(_))), Some(Some(_))) => Self::Replace,
            (Some((_, Some(_))), Some(None)) => Self::Take,
            (Some((_, Some(_))), None) => Self::Hold,
            (Some((_, None)), Some(Some(_))) => Self::Create,
            (Some((_, None)), _) => Self::Missing,
            (None, Some(Some(_))) => Self::Put,
            (None, _) => Self::Delete,
        }
    }
}

/// Rows of one family that one statement changes.
#[derive(Default)]
struct Group {
    which: Option<usize>,
    keys: Vec<Vec<u8>>,
    values: Vec<Vec<u8>>,
    revisions: Vec<[u8; 8]>,
}

impl Group {
    fn add(self, kind: Kind, family: ColumnFamily, steps: &mut Vec<CheckedStep>) {
        let Self { which, keys, values, revisions } = self;
        let (statement, params) = match kind {
            Kind::Replace => {
                for ((key, revision), value) in keys.into_iter().zip(revisions).zip(values) {
                    let params = [key, revision.to_vec(), value].map(Param::Bytes);
                    steps.push(CheckedStep { step: Step::new(Statement::Replace(family), params), which });
                }
                return;
            }
            Kind::Take => {
                (Statement::Take(family), vec![Param::List(keys), Param::Bytes(revisions.concat())])
            }
            Kind::Hold => {
                (Statement::Hold(family), vec![Param::List(keys), Param::Bytes(revisions.concat())])
            }
            Kind::Create => (Statement::Create(family), vec![Param::List(keys), Param::List(values)]),
            Kind::Put => (Statement::Put(family), vec![Param::List(keys), Param::List(values)]),
            Kind::Delete => (Statement::Delete(family), vec![Param::List(keys)]),
            Kind::Missing => (Statement::Missing(family), vec![Param::List(keys)]),
        };
        steps.push(CheckedStep { step: Step::new(statement, params), which });
    }
}
