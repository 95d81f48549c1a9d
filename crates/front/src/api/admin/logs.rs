//! The newest entries of the server log and the audit log, in memory. Like the logs, they belong to the process.
//!
//! Entries name objects, people and keys of all accounts, so only the root user reads them.

use std::collections::BTreeMap;
use std::collections::VecDeque;

use actix_web::HttpResponse;
use actix_web::http::StatusCode;
use parking_lot::Mutex;
use serde::Serialize;

use super::handler::json;

/// Entries of each buffer: about as many as a page can show.
const ENTRIES_MAX: usize = 1000;

/// The server log, without the access log.
pub static SERVER: LogBuffer = LogBuffer::new();

/// Changes in the audit log.
pub static CHANGES: LogBuffer = LogBuffer::new();

/// Refusals in the audit log. Strangers can cause many, which must not displace the changes.
pub static REFUSALS: LogBuffer = LogBuffer::new();

/// An entry of a log.
#[derive(Clone, Serialize)]
pub struct RecentEntry {
    pub time: String,
    pub level: &'static str,
    pub message: String,
    pub fields: BTreeMap<&'static str, String>,
}

/// The newest entries of one kind, newest first.
pub struct LogBuffer(Mutex<VecDeque<RecentEntry>>);

impl LogBuffer {
    const fn new() -> Self {
        Self(Mutex::new(VecDeque::new()))
    }

    /// Adds an entry. A full buffer loses its oldest one.
    pub fn push(&self, entry: RecentEntry) {
        let mut entries = self.0.lock();
        entries.truncate(ENTRIES_MAX - 1);
        entries.push_front(entry);
    }
}

pub(super) fn reply(buffers: &[&LogBuffer]) -> HttpResponse {
    let mut entries = Vec::from_iter(buffers.iter().flat_map(|buffer| buffer.0.lock().clone()));
    entries.sort_by(|one, other| other.time.cmp(&one.time));
    json(StatusCode::OK, &BTreeMap::from([("entries", entries)]))
}
