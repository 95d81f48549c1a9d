//! Status and commands of the jobs, for operators.

use std::sync::Arc;

use parking_lot::RwLock;

use super::control::JobControl;
use crate::base::Timestamp;

/// State of a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum State {
    /// There is nothing to do.
    Idle,
    /// A pass is running.
    Running,
    /// An operator has paused the job.
    Paused,
    /// The last step failed, and the job retries automatically; or the current step hangs.
    Failed,
}

impl State {
    /// Returns the name in replies and metrics.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Idle => "idle",
            Self::Running => "running",
            Self::Paused => "paused",
            Self::Failed => "failed",
        }
    }
}

/// Status of a job.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JobStatus {
    /// Name of the job.
    pub name: &'static str,
    /// State of the job.
    pub state: State,
    /// Limit for reading and writing in bytes per second; 0 for no limit.
    pub rate_bytes_per_second: u64,
    /// Bytes done in this pass.
    pub done_bytes: u64,
    /// Total bytes of this pass, possibly estimated; 0 if unknown.
    pub total_bytes: u64,
    /// Files, blobs or rows done in this pass.
    pub done_items: u64,
    /// Total files, blobs or rows of this pass, possibly estimated; 0 if unknown.
    pub total_items: u64,
    /// Start time of the current pass, or of the last one if none is running.
    pub started: Option<Timestamp>,
    /// Remaining time in seconds at the speed so far; `None` if it cannot be estimated.
    pub eta_seconds: Option<u64>,
    /// End time of the last complete pass.
    pub last_finished: Option<Timestamp>,
    /// Error of the last failed step. The end of a pass without errors clears it.
    pub last_error: Option<String>,
}

/// A command of an operator to a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Command {
    /// Start a pass now and run it at full speed.
    Start,
    /// Pause within a moment. The pause survives a restart.
    Pause,
    /// Continue after a pause.
    Resume,
    /// Limit reading and writing to this many bytes per second; 0 for no limit. The limit survives a restart.
    Rate(u64),
}

/// No job has this name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("there is no job {0:?}")]
pub struct NoSuchJob(pub String);

/// All jobs of the server. The job thread and the admin API share it.
#[derive(Default)]
pub struct JobRegistry {
    jobs: RwLock<Vec<Arc<JobControl>>>,
}

impl JobRegistry {
    /// Returns the status of all jobs, in the order in which they were started.
    pub fn list(&self) -> Vec<JobStatus> {
        self.jobs.read().iter().map(|control| control.status()).collect()
    }

    /// Sends a command to a job. Returns at once; the job reacts within a moment.
    ///
    /// # Errors
    /// No job has this name.
    pub fn command(&self, name: &str, command: Command) -> Result<(), NoSuchJob> {
        let jobs = self.jobs.read();
        let control = jobs.iter().find(|control| control.name() == name);
        let control = control.ok_or_else(|| NoSuchJob(name.to_owned()))?;
        control.command(command);
        Ok(())
    }

    /// Returns the time of the last step that a job has done on this server without an error.
    #[doc(hidden)]
    pub fn last_success_of(&self, name: &str) -> Option<Timestamp> {
        self.jobs.read().iter().find(|control| control.name() == name)?.last_success()
    }

    /// Returns whether a job is in a step that has made no progress for minutes.
    #[doc(hidden)]
    pub fn is_silent(&self, name: &str) -> bool {
        self.jobs.read().iter().any(|control| control.name() == name && control.watchdog.is_silent())
    }

    pub(super) fn add(&self, control: Arc<JobControl>) {
        self.jobs.write().push(control);
    }
}
