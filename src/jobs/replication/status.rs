//! How replication to the targets goes.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::base::Timestamp;

/// Results of all targets since this server started. The job and the admin API share them.
#[derive(Default)]
pub struct ReplicationResults(Mutex<BTreeMap<String, TargetResults>>);

/// Results of a target.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TargetResults {
    /// Number of changes that this server has copied.
    pub copied: u64,
    /// Number of bytes that it has sent.
    pub copied_bytes: u64,
    /// Time of the last copy.
    pub last_copied: Option<Timestamp>,
    /// Error of the last attempt; `None` if it succeeded.
    pub last_error: Option<String>,
}

impl ReplicationResults {
    /// Returns the results of the target with this ARN.
    pub fn of(&self, arn: &str) -> TargetResults {
        self.0.lock().get(arn).cloned().unwrap_or_default()
    }
}

/// Status of one target.
pub(super) struct TargetStatus {
    arn: String,
    results: Arc<ReplicationResults>,
    /// Number of refusals.
    refused: Cell<u64>,
    /// Number of refusals up to which all were tried again. Those that were refused again count again.
    retried: Cell<u64>,
}

impl TargetStatus {
    pub(super) fn new(arn: String, results: Arc<ReplicationResults>) -> Self {
        Self { arn, results, refused: Cell::new(0), retried: Cell::new(0) }
    }

    fn change(&self, change: impl FnOnce(&mut TargetResults)) {
        change(self.results.0.lock().entry(self.arn.clone()).or_default());
    }

    pub(super) fn succeed(&self, changes: usize, bytes: u64, at: Timestamp) {
        self.change(|results| {
            results.copied += changes as u64;
            results.copied_bytes += bytes;
            results.last_copied = Some(at);
        });
    }

    /// Records an error. The log has an error once, not at each attempt.
    pub(super) fn fail(&self, reason: String) {
        self.change(|results| {
            if results.last_error.as_ref() != Some(&reason) {
                tracing::warn!(target = self.arn, reason, "objects cannot be copied; they wait");
            }
            results.last_error = Some(reason);
        });
    }

    /// Records that the target has refused an object.
    pub(super) fn refuse(&self, reason: String) {
        self.refused.set(self.refused.get() + 1);
        self.fail(reason);
    }

    /// Returns the number of refusals.
    pub(super) fn refusals(&self) -> u64 {
        self.refused.get()
    }

    /// Forgets the first refusals, which were all tried again.
    pub(super) fn forget_refusals(&self, count: u64) {
        self.retried.set(count);
    }

    /// Records the end of a pass without errors.
    pub(super) fn recover(&self) {
        if self.refused == self.retried {
            self.change(|results| results.last_error = None);
        }
    }
}
