//! Records with which a deployment notices that its clock or its data has moved in time, and holds its jobs.

use serde::Deserialize;
use serde::Serialize;

use super::Record;
use crate::base::Timestamp;

/// The holds of a deployment, one for each cause.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobHolds(pub Vec<JobHold>);

impl Record for JobHolds {}

/// Jobs that the server has paused by itself.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobHold {
    pub cause: HoldCause,
    /// Names of the jobs that no operator has resumed yet.
    pub jobs: Vec<String>,
}

/// The reason for a hold.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum HoldCause {
    /// The deployment comes from the backup with this id.
    Restored(String),
    /// The standby or backup target with this name has seen a later state of the deployment.
    Outdated(String),
    /// The clock has skipped this many seconds, or gone back if they are negative.
    ClockJump { seconds: i64, until: Timestamp },
    /// The metadata was rebuilt with the objects of the archive, and does not know which of them a backup or another site needs.
    Rebuilt,
}

/// A recent time at which a server was running.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClockReading(pub Timestamp);

impl Record for ClockReading {}
