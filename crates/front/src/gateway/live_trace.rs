//! The live trace: operators follow the requests of this server as they end.
//!
//! Invariants:
//! - While nobody follows, a request only reads one atomic flag.
//! - A request never waits for a follower. Each follower has a queue of bounded size, and learns how many entries did not fit.
//! - An entry has no bodies, and only the values that `redaction` lets through.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::Weak;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;
use std::time::Duration;

use parking_lot::Mutex;
use serde::Deserialize;
use serde::Serialize;

use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::sys::timer;

/// Maximum number of followers. Together, their queues take 32 MiB.
const FOLLOWERS_MAX: usize = 8;

/// Size of the queue of a follower in bytes. It holds about 2,000 ordinary entries.
const QUEUE_BYTES: usize = 4 << 20;

/// Memory that an entry needs beside its texts, and that each of its headers needs.
const ENTRY_BYTES: usize = 512;
const HEADER_BYTES: usize = 64;

/// Time between two looks into a queue. Followers poll, so that requests need not wake them.
const INTERVAL: Duration = Duration::from_millis(50);

/// Time after which a follower without entries gets an empty batch. It then checks its client and its permission.
const IDLE: Duration = Duration::from_secs(1);

/// A request that has ended, as `docs/openapi.json` describes it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TracedRequest {
    /// Time at which the request arrived.
    pub time: String,
    pub request_id: String,
    pub operation: String,
    /// False for calls of IAM, STS, the console and MinIO's admin API.
    pub is_s3: bool,
    pub method: String,
    /// Still percent-encoded, like the query.
    pub path: String,
    pub query: String,
    pub client: Option<IpAddr>,
    /// The access key whose signature was verified.
    pub access_key: Option<String>,
    pub status: u16,
    pub code: Option<String>,
    pub received: u64,
    pub sent: u64,
    /// Time until the reply has ended, and until its head was ready.
    pub micros: u64,
    pub head_micros: u64,
    pub request_headers: BTreeMap<String, String>,
    pub reply_headers: BTreeMap<String, String>,
}

impl TracedRequest {
    fn bytes(&self) -> usize {
        let headers = self.request_headers.iter().chain(&self.reply_headers);
        let headers: usize = headers.map(|(name, value)| HEADER_BYTES + name.len() + value.len()).sum();
        ENTRY_BYTES + self.path.len() + self.query.len() + headers
    }
}

/// Decides whether a follower wants an entry. It runs in the request, so it must be quick.
pub type TraceFilter = Box<dyn Fn(&TracedRequest) -> bool + Send + Sync>;

/// Entries for a follower.
#[derive(Default)]
pub struct TraceBatch {
    pub entries: Vec<Arc<TracedRequest>>,
    /// Number of entries after these that did not fit into the queue.
    pub dropped: u64,
    bytes: usize,
}

struct TraceQueue {
    filter: TraceFilter,
    batch: Mutex<TraceBatch>,
}

/// The followers of a server.
#[derive(Default)]
pub struct LiveTrace {
    is_followed: AtomicBool,
    queues: Mutex<Vec<Weak<TraceQueue>>>,
}

/// Gets entries until it is dropped.
pub struct TraceFollower {
    trace: Arc<LiveTrace>,
    queue: Arc<TraceQueue>,
}

impl LiveTrace {
    /// Returns whether requests must make entries.
    pub(crate) fn is_followed(&self) -> bool {
        self.is_followed.load(Ordering::Relaxed)
    }

    /// Adds a follower, which gets the requests that arrive from now on.
    pub fn follow(self: &Arc<Self>, filter: TraceFilter) -> Result<TraceFollower, Error> {
        let mut queues = self.queues.lock();
        if queues.len() >= FOLLOWERS_MAX {
            let message = format!("{FOLLOWERS_MAX} clients already trace this server.");
            return Err(Error::with(ErrorCode::InvalidRequest, message));
        }
        let queue = Arc::new(TraceQueue { filter, batch: Mutex::default() });
        queues.push(Arc::downgrade(&queue));
        self.is_followed.store(true, Ordering::Relaxed);
        Ok(TraceFollower { trace: Arc::clone(self), queue })
    }

    /// Gives an entry to each follower that wants it.
    pub(super) fn publish(&self, entry: TracedRequest) {
        let (bytes, entry) = (entry.bytes(), Arc::new(entry));
        let queues: Vec<_> = self.queues.lock().iter().filter_map(Weak::upgrade).collect();
        for queue in queues.iter().filter(|queue| (queue.filter)(&entry)) {
            let mut batch = queue.batch.lock();
            if batch.dropped > 0 || batch.bytes + bytes > QUEUE_BYTES {
                batch.dropped += 1;
            } else {
                batch.bytes += bytes;
                batch.entries.push(Arc::clone(&entry));
            }
        }
    }
}

impl TraceFollower {
    /// Waits for entries. After [`IDLE`], it returns an empty batch.
    pub async fn next(&self) -> TraceBatch {
        let began = timer::now();
        loop {
            timer::sleep(INTERVAL).await;
            let batch = std::mem::take(&mut *self.queue.batch.lock());
            if !batch.entries.is_empty() || timer::since(began) >= IDLE {
                return batch;
            }
        }
    }
}

impl Drop for TraceFollower {
    fn drop(&mut self) {
        let (mut queues, own) = (self.trace.queues.lock(), Arc::downgrade(&self.queue));
        queues.retain(|queue| !queue.ptr_eq(&own));
        self.trace.is_followed.store(!queues.is_empty(), Ordering::Relaxed);
    }
}

#[cfg(test)]
#[path = "live_trace_tests.rs"]
mod tests;
