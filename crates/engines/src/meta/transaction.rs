//! The changes of one request: expectations, and writes to rows and counters. They are applied atomically.

use bytes::Bytes;

use super::Row;
use super::codec;
use super::inline;
use super::keys;
use super::keys::ColumnFamily;
use super::keys::RowKey;
use super::records::Empty;
use super::records::Event;
use super::records::Quota;
use super::records::Record;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::s3::event::DetailedEvent;
use crate::s3::versioning::Versioning;

/// Condition that must be met when the transaction is committed.
#[derive(Debug, Clone)]
pub enum Expect {
    /// The row does not exist.
    Absent(RowKey),
    /// The row was written by this commit.
    Revision(RowKey, u64),
    /// The bucket exists, so it has a usage row. Unlike the revision of the bucket's row, this does not
    /// depend on its configuration.
    BucketExists(BucketId),
    /// The bucket exists and has this versioning state.
    Versioning(BucketId, Versioning),
    /// The bucket has no objects, versions or delete markers.
    NoObjects(BucketId),
    /// The bucket's quota allows this change.
    Quota(BucketId, UsageDelta),
}

/// A change of a bucket's counters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct UsageDelta {
    /// Change of the number of objects.
    pub objects: i64,
    /// Change of the number of bytes.
    pub bytes: i64,
}

impl UsageDelta {
    /// Creates a change of this many objects and bytes, which may be negative.
    pub const fn new(objects: i64, bytes: i64) -> Self {
        Self { objects, bytes }
    }
}

/// With several databases: the place of the rows whose keys do not name their bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum RowScope {
    /// They belong to the only bucket that the transaction changes.
    #[default]
    Transaction,
    Bucket(BucketId),
    /// They are tasks in the database with this number.
    Database(u8),
}

#[derive(Debug, Clone)]
pub(super) enum Write {
    /// A row. Its revision is set when the number of the commit is known.
    Row(RowKey, Vec<u8>),
    /// An event with its queue and its index in the transaction. The number of the commit completes its key.
    Event(u64, u8, Vec<u8>),
    /// An inline value, which has no revision.
    Inline(RowKey, Vec<u8>),
    Delete(RowKey),
    AddUsage(BucketId, UsageDelta),
    /// A change of counters that have no expectations and no settings, and that need not exist.
    AddToCounters(BucketId, UsageDelta),
    Versioning(BucketId, Versioning),
    Quota(BucketId, Quota),
    DropUsage(BucketId),
}

/// A transaction that is being built. If it writes a row several times, the last write wins.
#[derive(Debug, Default)]
pub struct Transaction {
    pub(super) expects: Vec<Expect>,
    pub(super) writes: Vec<Write>,
    pub(super) bytes: usize,
    /// Each scope with the indexes of its first expectation and of its first write.
    scopes: Vec<(RowScope, usize, usize)>,
    /// `true` if it is committed although a migration has paused all commits.
    pub(super) ends_migration: bool,
    /// `true` if it only waits for the transactions before it.
    pub(super) is_barrier: bool,
    /// `true` if it makes a standby equal to its primary.
    #[doc(hidden)]
    pub is_from_primary: bool,
}

impl Transaction {
    /// Creates an empty transaction.
    pub fn new() -> Self {
        Self::default()
    }

    /// Creates a transaction that writes nothing to the volumes. It succeeds when all rows that were visible before it are durable.
    #[doc(hidden)]
    pub fn barrier() -> Self {
        Self { is_barrier: true, ..Self::default() }
    }

    /// Creates an empty transaction that is committed even after [`pause_commits`](super::MetadataStore::pause_commits).
    pub fn end_migration() -> Self {
        Self { ends_migration: true, ..Self::default() }
    }

    /// Sets the scope of the expectations and writes that are added from now on.
    #[doc(hidden)]
    pub fn set_scope(&mut self, scope: RowScope) {
        self.scopes.push((scope, self.expects.len(), self.writes.len()));
    }

    pub(super) fn scope_of_expectation(&self, index: usize) -> RowScope {
        self.scopes
            .iter()
            .rfind(|(_, first, _)| *first <= index)
            .map(|(scope, ..)| *scope)
            .unwrap_or_default()
    }

    pub(super) fn scope_of_write(&self, index: usize) -> RowScope {
        self.scopes.iter().rfind(|(.., first)| *first <= index).map(|(scope, ..)| *scope).unwrap_or_default()
    }

    /// Adds an expectation.
    pub fn expect(&mut self, expect: Expect) {
        self.expects.push(expect);
    }

    /// Expects that a row still has the revision with which it was read. `None` means that there was no row.
    #[doc(hidden)]
    pub fn expect_unchanged(&mut self, key: RowKey, revision: Option<u64>) {
        self.expect(match revision {
            Some(revision) => Expect::Revision(key, revision),
            None => Expect::Absent(key),
        });
    }

    /// Expects that the quota of a bucket permits all that the transaction has counted. Changes that add neither objects
    /// nor bytes are always permitted.
    #[doc(hidden)]
    pub fn expect_quota(&mut self, bucket: BucketId) {
        let add = |sum: UsageDelta, write: &Write| match write {
            Write::AddUsage(counted, more) if *counted == bucket => {
                UsageDelta::new(sum.objects + more.objects, sum.bytes + more.bytes)
            }
            _ => sum,
        };
        let usage = self.writes.iter().fold(UsageDelta::default(), add);
        if usage.objects > 0 || usage.bytes > 0 {
            self.expect(Expect::Quota(bucket, usage));
        }
    }

    /// Returns the rows that the transaction has read, and then writes or deletes. Only those for which `is_wanted` is
    /// true are searched.
    #[doc(hidden)]
    pub fn replaced_rows(&self, is_wanted: impl Fn(&RowKey) -> bool) -> Vec<RowKey> {
        let is_written = |key: &RowKey| {
            self.writes
                .iter()
                .any(|write| matches!(write, Write::Row(row, _) | Write::Delete(row) if row == key))
        };
        let read = self.expects.iter().filter_map(|expect| match expect {
            Expect::Absent(key) | Expect::Revision(key, _) => Some(key),
            _ => None,
        });
        read.filter(|key| is_wanted(key) && is_written(key)).cloned().collect()
    }

    /// Returns the rows that the transaction writes or deletes. A new quota counts as a change of the bucket's row.
    #[doc(hidden)]
    pub fn changed_rows(&self) -> impl Iterator<Item = &RowKey> {
        let sets_quota = self.writes.iter().any(|write| matches!(write, Write::Quota(..)));
        let buckets = self.expects.iter().filter_map(move |expect| match expect {
            Expect::Revision(row, _) if sets_quota && row.family() == ColumnFamily::Bucket => Some(row),
            _ => None,
        });
        let written = self.writes.iter().filter_map(|write| match write {
            Write::Row(row, _) | Write::Delete(row) => Some(row),
            _ => None,
        });
        written.chain(buckets)
    }

    /// Returns the number of expectations.
    pub fn expectations(&self) -> usize {
        self.expects.len()
    }

    /// Returns the index of the first expectation that matches.
    pub fn expected(&self, is: impl Fn(&Expect) -> bool) -> Option<usize> {
        self.expects.iter().position(is)
    }

    /// Puts a record.
    pub fn put<R: Record>(&mut self, key: RowKey, record: &R) {
        let row = codec::encode(record);
        self.bytes += key.bytes().len() + row.len();
        self.writes.push(Write::Row(key, row));
    }

    /// Puts a row without fields.
    pub fn put_empty(&mut self, key: RowKey) {
        self.put(key, &Empty);
    }

    /// Adds an event for an object that this transaction changes to the queue of its target. A transaction changes only a few
    /// objects.
    pub fn add_event(&mut self, event: &Event) {
        self.add_to_queue(&event.receiver, codec::encode(event));
    }

    /// Like [`Self::add_event`], with the details of the message.
    #[doc(hidden)]
    pub fn add_detailed_event(&mut self, event: &DetailedEvent) {
        self.add_to_queue(&event.event.receiver, codec::encode(event));
    }

    fn add_to_queue(&mut self, arn: &str, row: Vec<u8>) {
        let index = self.writes.iter().filter(|write| matches!(write, Write::Event(..))).count();
        self.bytes += row.len();
        self.writes.push(Write::Event(keys::event_queue_of(arn), index as u8, row));
    }

    /// Returns an empty transaction with which a standby applies changes of its primary.
    #[doc(hidden)]
    pub fn from_primary() -> Self {
        Self { is_from_primary: true, ..Self::new() }
    }

    /// Puts an inline body.
    pub fn put_inline(&mut self, blob: BlobId, body: &Bytes) {
        self.put_inline_value(blob, inline::encode(body));
    }

    /// Puts an inline body, which is compressed if it shrinks.
    #[doc(hidden)]
    pub fn put_compressed_inline(&mut self, blob: BlobId, body: &Bytes) {
        self.put_inline_value(blob, inline::encode_compressed(body).unwrap_or_else(|| inline::encode(body)));
    }

    fn put_inline_value(&mut self, blob: BlobId, value: Vec<u8>) {
        self.bytes += value.len();
        self.writes.push(Write::Inline(keys::inline(blob), value));
    }

    /// Puts a row of another engine. It gets the revision of this transaction.
    pub fn copy_row(&mut self, row: Row) {
        let (key, value) = row.into_parts();
        self.bytes += key.bytes().len() + value.len();
        self.writes.push(match key.family() {
            ColumnFamily::Inline => Write::Inline(key, value),
            _ => Write::Row(key, value),
        });
    }

    /// Deletes a row if it exists.
    pub fn delete(&mut self, key: RowKey) {
        self.writes.push(Write::Delete(key));
    }

    /// Changes the counters of a bucket, or creates them. This never causes a conflict.
    pub fn count(&mut self, bucket: BucketId, delta: UsageDelta) {
        self.writes.push(Write::AddUsage(bucket, delta));
    }

    /// Changes the counters of a bucket's trash. This never causes a conflict.
    #[doc(hidden)]
    pub fn count_trash(&mut self, bucket: BucketId, delta: UsageDelta) {
        self.writes.push(Write::AddToCounters(keys::trash::counters(bucket), delta));
    }

    /// Changes the versioning state of a bucket.
    pub fn set_versioning(&mut self, bucket: BucketId, versioning: Versioning) {
        self.writes.push(Write::Versioning(bucket, versioning));
    }

    /// Changes the quota of a bucket.
    pub fn set_quota(&mut self, bucket: BucketId, quota: Quota) {
        self.writes.push(Write::Quota(bucket, quota));
    }

    /// Deletes the counters of a deleted bucket.
    pub fn drop_usage(&mut self, bucket: BucketId) {
        self.writes.push(Write::DropUsage(bucket));
    }

    /// Returns whether the transaction may add rows. Rows with an expected revision already exist. Rows of
    /// `system` do not count: they only accompany other rows.
    pub fn adds_rows(&self) -> bool {
        self.adds_rows_besides(|_| false)
    }

    /// The same, without the rows that are exempt.
    #[doc(hidden)]
    pub fn adds_rows_besides(&self, is_exempt: impl Fn(&RowKey) -> bool) -> bool {
        let exists = |key: &RowKey| {
            self.expects.iter().any(|expect| matches!(expect, Expect::Revision(known, _) if known == key))
        };
        self.writes.iter().any(|write| match write {
            Write::Row(key, _) => key.family() != ColumnFamily::System && !exists(key) && !is_exempt(key),
            Write::Event(..) | Write::Inline(..) => true,
            Write::Delete(_)
            | Write::AddUsage(..)
            | Write::AddToCounters(..)
            | Write::Versioning(..)
            | Write::Quota(..)
            | Write::DropUsage(_) => false,
        })
    }
}
