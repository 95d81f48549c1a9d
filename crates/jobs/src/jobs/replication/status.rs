//! How replication to the targets goes.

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
    /// Reason why the target takes no copies; `None` if it does.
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
}

impl TargetStatus {
    pub(super) const fn new(arn: String, results: Arc<ReplicationResults>) -> Self {
        Self { arn, results }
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

    /// Returns the error of the last pass.
    pub(super) fn error(&self) -> Option<String> {
        self.results.of(&self.arn).last_error
    }

    /// Forgets the error, because a pass has ended without one, or this server does not serve the target.
    pub(super) fn recover(&self) {
        self.change(|results| results.last_error = None);
    }
}
