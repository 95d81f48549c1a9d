//! Server access log records that are not written yet. They are kept in memory because requests do not wait
//! for them. Like AWS, the server does not guarantee that every record is delivered
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/ServerLogs.html>).

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::base::BucketId;
use crate::base::Timestamp;
use crate::store::Bucket;

/// Maximum size of all pending records, in bytes. It holds the records of about ten thousand requests a
/// second until they are written. Further records are lost and counted.
const PENDING_BYTES_MAX: usize = 32 << 20;

/// Size at which the log of one bucket is written without waiting for more records.
const FULL_LOG_BYTES: usize = 1 << 20;

const DAY_MILLIS: u64 = 86_400_000;

/// Pending records of all buckets.
#[derive(Default)]
pub struct AccessLogs {
    pending: Mutex<PendingLogs>,
}

#[derive(Default)]
struct PendingLogs {
    bytes: usize,
    lost: u64,
    logs: BTreeMap<LogKey, Log>,
}

/// Name of the bucket, its id, and day. A log object has the records of one day, and a name can get another owner.
type LogKey = (String, Option<BucketId>, u64);

fn log_key(bucket: String, source: Option<&Arc<Bucket>>, at: Timestamp) -> LogKey {
    (bucket, source.map(|row| row.record.id), at.as_millis() / DAY_MILLIS)
}

/// Records of one bucket and one day.
#[derive(Debug, Default)]
struct Log {
    source: Option<Arc<Bucket>>,
    since: Timestamp,
    lines: String,
}

/// Records that a job is writing to a log object. If this is dropped before [`Taken::is_written`], they are
/// pending again.
pub struct Taken {
    logs: Arc<AccessLogs>,
    source: Option<Arc<Bucket>>,
    /// Name of the bucket that received the requests.
    pub bucket: String,
    /// Date of the oldest record.
    pub since: Timestamp,
    /// The records, one a line.
    pub lines: String,
}

impl AccessLogs {
    /// Adds the record of a request that was received at `at`.
    pub fn add(&self, bucket: &str, at: Timestamp, record: &str) {
        self.add_record(bucket, None, at, record);
    }

    /// Adds a record with the row of its bucket, which may be deleted, or no longer be logged, when the record is written.
    #[doc(hidden)]
    pub fn add_for(&self, source: &Arc<Bucket>, at: Timestamp, record: &str) {
        self.add_record(&source.record.name, Some(source), at, record);
    }

    fn add_record(&self, bucket: &str, source: Option<&Arc<Bucket>>, at: Timestamp, record: &str) {
        let mut pending = self.pending.lock();
        if pending.bytes + record.len() >= PENDING_BYTES_MAX {
            pending.lost += 1;
            return;
        }
        pending.bytes += record.len() + 1;
        let log = pending.logs.entry(log_key(bucket.to_owned(), source, at)).or_default();
        if log.lines.is_empty() {
            log.since = at;
        }
        log.source = source.cloned();
        log.lines.push_str(record);
        log.lines.push('\n');
    }

    /// Takes a log that is full, or whose oldest record is from `until` or earlier.
    pub fn take(self: &Arc<Self>, until: Timestamp) -> Option<Taken> {
        let mut pending = self.pending.lock();
        let is_due = |log: &Log| log.since <= until || log.lines.len() >= FULL_LOG_BYTES;
        let key = pending.logs.iter().find(|(_, log)| is_due(log)).map(|(key, _)| key.clone())?;
        let log = pending.logs.remove(&key)?;
        pending.bytes -= log.lines.len();
        Some(Taken {
            logs: Arc::clone(self),
            source: log.source,
            bucket: key.0,
            since: log.since,
            lines: log.lines,
        })
    }

    /// Returns the number of records that were lost since the last call.
    pub fn take_lost(&self) -> u64 {
        std::mem::take(&mut self.pending.lock().lost)
    }
}

impl Taken {
    /// Returns the row that the bucket had at the time of the last request, if the records were added with it.
    #[doc(hidden)]
    pub fn source(&self) -> Option<Arc<Bucket>> {
        self.source.clone()
    }

    /// Drops the records, because they were written or can never be written.
    pub fn is_written(mut self) {
        self.lines.clear();
    }
}

impl Drop for Taken {
    fn drop(&mut self) {
        if self.lines.is_empty() {
            return;
        }
        let mut pending = self.logs.pending.lock();
        pending.bytes += self.lines.len();
        let key = log_key(std::mem::take(&mut self.bucket), self.source.as_ref(), self.since);
        let log = pending.logs.entry(key).or_default();
        log.lines.insert_str(0, &self.lines);
        (log.since, log.source) = (self.since, log.source.take().or(self.source.take()));
    }
}

#[cfg(test)]
#[path = "access_logs_tests.rs"]
mod tests;
