//! The progress and the findings of a [pass](super::scan) over a replicated bucket.

use crate::base::Timestamp;
use crate::meta::records::DuePass;
use crate::meta::records::PassState;
use crate::meta::records::ReplicationScan;
use crate::meta::records::ReplicationState;
use crate::s3::version_list::ListedVersion;

/// Number of keys with differences that are kept as examples.
const EXAMPLES: usize = 20;

/// A pass as far as it has come.
#[derive(Clone)]
pub(super) struct RunningPass {
    pub(super) scan: ReplicationScan,
    pub(super) state: PassState,
    /// `true` if the target may have lost changes. A stricter lock there then counts as a difference.
    pub(super) is_suspicious: bool,
    /// Versions that only the target has count, too, if they are not newer than this. The target may have lost their deletion.
    pub(super) doubtful_until: Option<Timestamp>,
    /// `true` if this side has gone back in time, so that the target may have newer tags and locks.
    pub(super) is_behind: bool,
}

impl RunningPass {
    /// Returns whether the pass must find the versions that waited in the queues of the former primary.
    pub(super) fn follows_promotion(&self) -> bool {
        self.state.cause == Some(DuePass::Promotion)
    }

    pub(super) fn save(&self, state: &mut ReplicationState, stored: &mut Option<ReplicationScan>) {
        (state.pass, *stored) = (self.state.clone(), Some(self.scan.clone()));
        if self.scan.is_running() {
            return;
        }
        if let Some(index) = state.due.iter().position(|due| Some(*due) == self.state.cause) {
            state.due.remove(index);
        }
        if self.state.cause == Some(DuePass::Upgrade) {
            state.logged_from = self.scan.begun;
        }
        if self.scan.compares {
            state.differences = self.state.differences;
            // A pass from before the restore has not seen all keys as they are now.
            state.rolled_back.take_if(|at| *at <= self.scan.begun && self.scan.different == 0);
            state.was_restored =
                state.differences > 0 && (state.was_restored || self.state.cause == Some(DuePass::Repair));
        } else if state.differences > 0 && self.scan.queued > 0 {
            // This pass may have mended them.
            state.demand(DuePass::Compare);
        }
    }

    pub(super) fn note_extra(&mut self, version: &ListedVersion) {
        self.scan.extra += 1;
        self.state.differences += u64::from(Some(version.modified) <= self.doubtful_until);
        let what = match (version.is_delete_marker, version.is_latest) {
            (true, true) => "only at the target, a delete marker that hides the object there",
            (true, false) => "only at the target, a delete marker",
            (false, true) => "only at the target, and the latest version there",
            (false, false) => "only at the target",
        };
        self.note(what, &version.key, &version.id);
    }

    /// Keeps a difference as an example.
    pub(super) fn note(&mut self, what: &str, key: &str, version: &str) {
        if self.scan.examples.len() < EXAMPLES {
            self.scan.examples.push(format!("{what}: {key} (version {version})"));
        }
    }
}
