//! Builds a write from several transactions, which are checked and numbered one after the other.

use std::collections::HashMap;

use rocksdb::WriteBatch;

use super::CommitError;
use super::Error;
use super::codec;
use super::error::ReplicaFault;
use super::event::ReplicaCommand;
use super::event::ReplicaEvent;
use super::event::RowRead;
use super::invalidation;
use super::keys;
use super::keys::RowKey;
use super::records::Record;
use super::records::Usage;
use super::sequencer::LEADER_SILENT_MAX;
use super::sequencer::Sequencer;
use super::transaction::Expect;
use super::transaction::Transaction;
use super::transaction::Write;
use crate::base::BucketId;
use crate::sys::timer;

/// A write that is being built.
#[derive(Default)]
pub(super) struct WriteGroup {
    pub(super) batch: WriteBatch,
    /// Revisions of the rows in this group. `None` means that the row is deleted.
    pub(super) rows: HashMap<RowKey, Option<u64>>,
    /// Counters after this group. `None` means that the bucket is deleted.
    pub(super) usage: HashMap<BucketId, Option<Usage>>,
    /// The counters that are already in the batch.
    pub(super) counted: Vec<(BucketId, Option<Usage>)>,
    /// Commit number of the last transaction in the group.
    pub(super) number: u64,
    pub(super) touches_buckets: bool,
    /// `true` if the group changes rows from which cached callers were built.
    pub(super) touches_identities: bool,
    /// Hashes of the changed rows on which cached data may depend.
    pub(super) cached: Vec<u32>,
    /// Keys that are not in `rows`, if a migration needs all keys.
    pub(super) recorded: Option<Vec<RowKey>>,
}

impl WriteGroup {
    /// Records that cached data may depend on this row.
    fn note_cached(&mut self, key: &RowKey) {
        self.touches_buckets |= keys::recovery::is_cached_with_buckets(key);
        self.touches_identities |= keys::identity::decides(key);
        self.cached.extend(invalidation::hashes_of(key));
    }

    /// Returns all keys of the group if a migration needs them.
    pub(super) fn take_recorded(&mut self) -> Option<Vec<RowKey>> {
        let mut recorded = self.recorded.take()?;
        recorded.extend(self.rows.keys().cloned());
        recorded.extend(self.usage.keys().copied().map(keys::usage));
        Some(recorded)
    }

    /// Creates an empty group that follows this commit.
    pub(super) fn behind(number: u64) -> Self {
        Self { number, ..Self::default() }
    }
}

impl Sequencer {
    /// Adds a transaction to the group if its expectations are met.
    ///
    /// All steps that can fail come before the first write of the transaction is added to the batch.
    pub(super) fn add(
        &mut self,
        group: &mut WriteGroup,
        transaction: Transaction,
    ) -> Result<u64, CommitError> {
        for (which, expect) in transaction.expects.iter().enumerate() {
            if !self.holds(group, expect).map_err(CommitError::Unavailable)? {
                return Err(CommitError::Conflict { which });
            }
        }
        for write in &transaction.writes {
            if let Write::AddUsage(bucket, _)
            | Write::AddToCounters(bucket, _)
            | Write::Versioning(bucket, _)
            | Write::Quota(bucket, _) = write
            {
                self.usage(group, *bucket).map_err(CommitError::Unavailable)?;
            }
        }
        group.number += 1;
        for write in transaction.writes {
            self.apply(group, write).map_err(CommitError::Unavailable)?;
        }
        Ok(group.number)
    }

    fn holds(&mut self, group: &WriteGroup, expect: &Expect) -> Result<bool, Error> {
        match expect {
            Expect::Absent(key) => Ok(self.revision(group, key)?.is_none()),
            Expect::Revision(key, revision) => Ok(self.revision(group, key)? == Some(*revision)),
            Expect::BucketExists(bucket) => Ok(self.usage(group, *bucket)?.is_some()),
            Expect::Versioning(bucket, versioning) => {
                Ok(self.usage(group, *bucket)?.is_some_and(|usage| usage.versioning == *versioning))
            }
            Expect::NoObjects(bucket) => {
                Ok(self.usage(group, *bucket)?.is_some_and(|usage| usage.is_empty()))
            }
            Expect::Quota(bucket, delta) => {
                Ok(self.usage(group, *bucket)?.is_some_and(|usage| usage.allows(*delta)))
            }
        }
    }

    fn revision(&mut self, group: &WriteGroup, key: &RowKey) -> Result<Option<u64>, Error> {
        if let Some(revision) = group.rows.get(key) {
            return Ok(*revision);
        }
        let short = || Error::corrupt(key.describe(), "a short row");
        self.read(key, |row| codec::revision(row).ok_or_else(short))
    }

    /// Returns the counters of a bucket, and caches them, so that they are in memory when the transaction is
    /// applied.
    fn usage(&mut self, group: &WriteGroup, bucket: BucketId) -> Result<Option<Usage>, Error> {
        if let Some(usage) = group.usage.get(&bucket) {
            return Ok(*usage);
        }
        if let Some(usage) = self.usage.get(&bucket) {
            return Ok(Some(*usage));
        }
        let key = keys::usage(bucket);
        let usage = self.read(&key, |row| Ok(codec::decode::<Usage>(&key, row)?.record))?;
        if let Some(usage) = usage {
            self.usage.insert(bucket, usage);
        }
        Ok(usage)
    }

    fn apply(&mut self, group: &mut WriteGroup, write: Write) -> Result<(), Error> {
        match write {
            Write::Row(key, mut row) => {
                row[codec::REVISION].copy_from_slice(&group.number.to_be_bytes());
                group.batch.put_cf(self.database()?.family(key.family())?, key.bytes(), row);
                group.note_cached(&key);
                group.rows.insert(key, Some(group.number));
            }
            Write::Event(queue, number, mut row) => {
                row[codec::REVISION].copy_from_slice(&group.number.to_be_bytes());
                let key = keys::event(queue, group.number, number);
                group.batch.put_cf(self.database()?.family(key.family())?, key.bytes(), row);
                group.recorded.as_mut().into_iter().for_each(|recorded| recorded.push(key.clone()));
            }
            Write::Inline(key, value) => {
                group.batch.put_cf(self.database()?.family(key.family())?, key.bytes(), value);
                group.recorded.as_mut().into_iter().for_each(|recorded| recorded.push(key.clone()));
            }
            Write::Delete(key) => {
                group.batch.delete_cf(self.database()?.family(key.family())?, key.bytes());
                group.note_cached(&key);
                group.rows.insert(key, None);
            }
            Write::AddUsage(bucket, delta) | Write::AddToCounters(bucket, delta) => {
                self.change_usage(group, bucket, |usage| {
                    usage.objects += delta.objects;
                    usage.bytes += delta.bytes;
                })?
            }
            Write::Versioning(bucket, versioning) => {
                self.change_usage(group, bucket, |usage| usage.versioning = versioning)?;
            }
            Write::Quota(bucket, quota) => self.change_usage(group, bucket, |usage| usage.quota = quota)?,
            Write::DropUsage(bucket) => {
                group.usage.insert(bucket, None);
            }
        }
        Ok(())
    }

    fn change_usage(
        &mut self,
        group: &mut WriteGroup,
        bucket: BucketId,
        change: impl FnOnce(&mut Usage),
    ) -> Result<(), Error> {
        let mut usage = self.usage(group, bucket)?.unwrap_or_default();
        change(&mut usage);
        group.usage.insert(bucket, Some(usage));
        Ok(())
    }

    pub(super) fn put<R: Record>(
        &self,
        group: &mut WriteGroup,
        key: &RowKey,
        record: &R,
    ) -> Result<(), Error> {
        let mut row = codec::encode(record);
        row[codec::REVISION].copy_from_slice(&group.number.to_be_bytes());
        group.batch.put_cf(self.database()?.family(key.family())?, key.bytes(), row);
        Ok(())
    }

    /// Reads a row as of the last commit. If the leader does not answer or its data is damaged, another
    /// replica becomes the leader, if possible. Between two groups, followers have the same rows.
    fn read<T>(
        &mut self,
        key: &RowKey,
        decode: impl Fn(&[u8]) -> Result<T, Error>,
    ) -> Result<Option<T>, Error> {
        loop {
            let read = self.read_leader(key).and_then(|row| row.as_deref().map(&decode).transpose());
            let Err(error) = read else { return read };
            let Some(slot) = self.leading.as_ref().map(|leading| leading.slot) else { return Err(error) };
            if error.fault() == ReplicaFault::None && !error.is_silence()
                || !self.transfer_leadership(self.last)
            {
                return Err(error);
            }
            tracing::warn!(%error, "the metadata leader failed, and another replica leads");
            if error.fault() == ReplicaFault::Damage {
                self.set.send(ReplicaEvent::Damaged(slot, error));
            }
        }
    }

    /// Reads a row from the leader. If there are several replicas, a hanging disk must not block this thread,
    /// so rows that are not in memory are read by the leader's thread.
    fn read_leader(&self, key: &RowKey) -> RowRead {
        let database = self.database()?;
        if self.members.len() == 1 {
            return Ok(database.row(key)?.map(|row| row.to_vec()));
        }
        if let Some(row) = database.cached_row(key)? {
            return Ok(row);
        }
        let (answer, read) = crossbeam_channel::bounded(1);
        let slot = database.slot;
        let Some(leader) = self.member(slot) else { return Err(self.reason.clone()) };
        leader.send(ReplicaCommand::Row(key.clone(), answer));
        let deadline = timer::now() + LEADER_SILENT_MAX;
        timer::receive_by(&read, deadline)
            .unwrap_or_else(|_| Err(Error::silence(database.path.display().to_string())))
    }
}
