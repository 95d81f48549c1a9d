//! Brings a replica up to date with the leader's log.
//!
//! Each write contains a chain value over all writes before it. So applying the log proves that the replica's
//! history is the beginning of the leader's history. The first write that does not match shows that the
//! histories differ, or that a part of the log is missing.

use rocksdb::WriteBatch;
use rocksdb::WriteBatchIteratorCf;
use rocksdb::WriteOptions;

use super::Error;
use super::codec;
use super::db::Database;
use super::keys::ColumnFamily;
use super::records::Commit;
use crate::meta::keys::SystemRow;

/// Bytes to apply between two syncs.
const SYNC_BYTES: usize = 4 << 20;

/// Result of an attempt to catch up.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum CatchUp {
    /// All readable writes of the log are applied and durable. This is the last one.
    At(Commit),
    /// The replica cannot catch up from the log, for this reason.
    Impossible(&'static str),
}

/// Applies the commits that `source` has and `target` does not. `last` is the last commit of `target`, and
/// `goal` was the last one of `source` just before. `applied` is called after each sync.
pub(super) fn catch_up(
    source: &Database,
    target: &Database,
    (mut last, goal): (Commit, Commit),
    applied: &dyn Fn(Commit) -> Result<(), Error>,
) -> Result<CatchUp, Error> {
    if goal == last {
        return Ok(CatchUp::At(last));
    }
    if goal.number <= last.number {
        return Ok(CatchUp::Impossible("it has commits that were never acknowledged"));
    }
    let mut next = target.db.latest_sequence_number();
    let Ok(log) = source.db.get_updates_since(next) else {
        return Ok(CatchUp::Impossible("the leader's log begins too late"));
    };
    let mut options = WriteOptions::default();
    options.set_sync(false);
    let mut unsynced = 0;
    for write in log {
        // The end of a log that is being written looks damaged. The next attempt reads the rest.
        let Ok((sequence, batch)) = write else { break };
        if batch.is_empty() {
            continue;
        }
        if sequence != next + 1 {
            return Ok(CatchUp::Impossible("the leader's log has a gap after its last commit"));
        }
        let Some(commit) = link(target, last, &batch)? else {
            return Ok(CatchUp::Impossible("its history differs from the leader's"));
        };
        next += batch.len() as u64;
        unsynced += batch.size_in_bytes();
        let written = target.db.write_opt(batch, &options);
        written.map_err(|error| Error::rocksdb("commit", format!("number {}", commit.number), &error))?;
        last = commit;
        if unsynced >= SYNC_BYTES {
            target.sync()?;
            unsynced = 0;
            applied(last)?;
        }
        if last.number >= goal.number {
            break;
        }
    }
    target.sync()?;
    applied(last)?;
    Ok(CatchUp::At(last))
}

/// Returns the commit of a write in the log, if this write follows `last`.
fn link(database: &Database, last: Commit, batch: &WriteBatch) -> Result<Option<Commit>, Error> {
    let mut rows = CommitRow::default();
    batch.iterate_cf(&mut rows);
    let Some(row) = rows.last else { return Ok(None) };
    let key = SystemRow::Commit.row();
    let commit = codec::decode::<Commit>(&key, &row)?.record;
    // The chain value covers the batch before its last row, the commit row, was added: with sequence number 0
    // and one row fewer.
    let mut tail = WriteBatch::new();
    tail.put_cf(database.family(ColumnFamily::System)?, key.bytes(), &row);
    let Some(rows) = batch.data()[HEADER..].strip_suffix(&tail.data()[HEADER..]) else { return Ok(None) };
    let mut chain = crc32fast::Hasher::new_with_initial(last.chain);
    chain.update(&[0; 8]);
    chain.update(&(batch.len() as u32 - 1).to_le_bytes());
    chain.update(rows);
    Ok((commit.number > last.number && commit.chain == chain.finalize()).then_some(commit))
}

/// Length of a batch's header: sequence number (8) and count (4).
const HEADER: usize = 12;

/// Finds the last row of a batch with the key of the commit number.
#[derive(Default)]
struct CommitRow {
    last: Option<Vec<u8>>,
}

impl WriteBatchIteratorCf for CommitRow {
    fn put_cf(&mut self, _family: u32, key: &[u8], value: &[u8]) {
        if key == b"commit" {
            self.last = Some(value.to_vec());
        }
    }

    fn delete_cf(&mut self, _family: u32, _key: &[u8]) {}

    fn merge_cf(&mut self, _family: u32, _key: &[u8], _value: &[u8]) {}
}
