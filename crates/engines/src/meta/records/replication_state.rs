//! Records of replication that are stored as JSON: the notes of a change, and the state of a target. A reader ignores
//! fields that it does not know, and absent fields have their default.

use serde::Deserialize;
use serde::Serialize;

use super::Event;
use crate::base::Timestamp;

/// Name of the entry in the metadata of an event that contains the notes.
const NOTES: &str = "replication";

/// Facts about a change in a queue of replication that its version does not have.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ChangeNotes {
    /// Ids of the sites that the change has passed, if it came from another server. Older releases name none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub via: Option<Vec<String>>,
    /// A user has shortened, removed or bypassed a retention in governance mode.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bypass: Option<RetentionBypass>,
    /// `true` if a user has removed a legal hold.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub lifts_hold: bool,
    /// `true` if only the tags or the legal hold have changed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub keeps_retention: bool,
    /// Version id of the copy whose lock is weakened, if the target has version ids of its own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub copy: Option<String>,
    /// `true` if tags and locks replace later changes at the target, because an operator has asked for a repair.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub forces: bool,
    /// `true` if the target has a copy with other content or headers.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub replaces: bool,
    /// Upload that copies a large object.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub upload: Option<String>,
    /// Reason why the change is refused or skipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

/// The end of a retention in governance mode before and after a user has bypassed it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RetentionBypass {
    pub before: Timestamp,
    pub after: Option<Timestamp>,
}

impl ChangeNotes {
    /// Returns the notes of a change. Older releases wrote none.
    pub fn of(event: &Event) -> Self {
        let text = event.user_metadata.iter().find(|(name, _)| name == NOTES);
        text.and_then(|(_, text)| serde_json::from_str(text).ok()).unwrap_or_default()
    }

    /// Returns a change with these notes.
    pub fn attach(&self, event: Event) -> Event {
        // Numbers and strings always have a JSON form.
        let text = serde_json::to_string(self).unwrap_or_default();
        Event { user_metadata: vec![(NOTES.to_owned(), text)], ..event }
    }

    /// Adds the notes of a later change of the same version.
    pub fn join(&mut self, later: Self) {
        // A site has the joined change only if both changes have passed it.
        self.via = self.via.take().zip(later.via).map(|(mut own, later)| {
            own.retain(|site| later.contains(site));
            own
        });
        self.bypass = match (self.bypass, later.bypass) {
            (Some(own), Some(later)) => {
                Some(RetentionBypass { before: own.before.max(later.before), ..later })
            }
            (own, later) => later.or(own),
        };
        self.lifts_hold |= later.lifts_hold;
        self.keeps_retention &= later.keeps_retention;
        self.forces |= later.forces;
        self.replaces |= later.replaces;
        self.copy = later.copy.or(self.copy.take());
        self.upload = self.upload.take().or(later.upload);
    }
}

/// State of a replication target, which all servers of a deployment show.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ReplicationState {
    /// Reason why the target takes no copies now.
    pub error: Option<String>,
    /// Number of times that an operator has asked to try refused changes again.
    pub retries: u64,
    /// Last known position of a target that is a Holdall.
    pub position: Option<SitePosition>,
    /// A recent copy at another kind of target. If it disappears, the target may have lost others, too.
    pub witness: Option<CopyWitness>,
    /// Passes that the server must make by itself. A pass stays in the list until it has ended.
    pub due: Vec<DuePass>,
    /// The current or last pass over the bucket.
    pub pass: PassState,
    /// Number of differences that the last comparison has found, and that no queue contains.
    pub differences: u64,
    /// `true` if these differences remain from a restore of the target.
    pub was_restored: bool,
    /// The log of removals has all deletions after this time.
    pub logged_from: Timestamp,
    /// Time at which this deployment went back to an earlier state, as long as the target may have newer tags and locks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rolled_back: Option<Timestamp>,
}

/// The part of the state of a pass that is not in its [`ReplicationScan`](super::ReplicationScan).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PassState {
    /// `None` if an operator has begun the pass.
    pub cause: Option<DuePass>,
    /// Reason why the pass cannot go on now.
    pub error: Option<String>,
    /// Number of versions that no rule copies.
    pub excluded: u64,
    /// Number of differences that no queue contains.
    pub differences: u64,
}

/// Reason for a pass that the server makes by itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DuePass {
    /// An older release has added the target, and has left out encrypted versions without a trace.
    Upgrade,
    /// A comparison has replaced a pass that had not put all its versions into the queue.
    Copy,
    /// The rules have changed, so they may now match changes that they did not copy before.
    Rules,
    /// The target may have lost copies.
    Compare,
    /// The target has gone back to an earlier state.
    Repair,
    /// This site was a standby. It has the states of the versions, but not the queues that these states refer to.
    Promotion,
}

/// Position of a Holdall in its own history.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SitePosition {
    /// Id of the bucket among all deployments.
    pub site: String,
    /// Number that is the same as long as the metadata cannot have gone back in time.
    pub run: u64,
    /// Epoch of the metadata. Each start begins the next one. It is 0 in a shared database, like the commits.
    pub epoch: u64,
    /// The commit that began the epoch.
    pub first_commit: u64,
    pub last_commit: u64,
}

/// A copy that a target has confirmed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CopyWitness {
    pub key: String,
    /// Version id of the original.
    pub version: String,
    pub copied: Timestamp,
}

impl ReplicationState {
    /// Adds a pass to those that are due. If the same kind of pass runs, it begins again, because it may have passed keys
    /// that have changed.
    pub fn demand(&mut self, pass: DuePass) {
        let running = usize::from(self.pass.cause == Some(pass));
        if self.due.iter().filter(|due| **due == pass).count() <= running {
            self.due.push(pass);
        }
    }
}

#[cfg(test)]
#[path = "replication_state_tests.rs"]
mod tests;
