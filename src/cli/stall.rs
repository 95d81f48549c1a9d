//! Ends the wait of a command for a job that keeps failing, and tells the user why a job does not advance.

use std::time::Duration;
use std::time::Instant;

use anyhow::ensure;

use super::remote::AdminClient;
use super::terminal::say_aside;
use holdall_core::sys::timer;
use holdall_front::api::admin::wire::Job;

/// Time for which a command waits for a job that fails without progress. It covers the restart of a database or of a target.
const FAILING_MAX: Duration = Duration::from_secs(120);

/// The time for which a job has failed since its last progress.
#[derive(Default)]
pub(super) struct Stall {
    failed_for: Duration,
    /// A retry can begin at zero again, so only a new maximum counts as progress.
    furthest: u64,
    last_look: Option<Instant>,
}

impl Stall {
    /// Takes the result of one look at the job. `progress` grows while the work advances.
    ///
    /// # Errors
    /// The job has failed for too long.
    pub(super) fn note(&mut self, job: &str, failure: Option<&str>, progress: u64) -> anyhow::Result<()> {
        let elapsed = self.last_look.replace(timer::now()).map(timer::since).unwrap_or_default();
        if progress > self.furthest {
            (self.furthest, self.failed_for) = (progress, Duration::ZERO);
        } else if let Some(failure) = failure {
            self.failed_for += elapsed;
            ensure!(
                self.failed_for < FAILING_MAX,
                "the job {job} makes no progress: {failure}. The server keeps trying; `holdall status` shows the result"
            );
        }
        Ok(())
    }
}

/// A job that a command waits for.
pub(super) struct AwaitedJob {
    name: &'static str,
    reported: Option<String>,
    stall: Stall,
}

impl AwaitedJob {
    pub(super) fn new(name: &'static str) -> Self {
        Self { name, reported: None, stall: Stall::default() }
    }

    /// Asks the server for the state of the job, and prints each new obstacle. `progress` counts work that the job does not report.
    pub(super) fn look(&mut self, remote: &mut AdminClient, progress: u64) -> anyhow::Result<Job> {
        let name = self.name;
        let job: Job = remote.get(&format!("/admin/v1/jobs/{name}"))?;
        if job.last_error.is_none() {
            self.stall = Stall::default();
        }
        let failure = job.last_error.as_deref().filter(|_| job.state == "failed");
        self.stall.note(name, failure, progress + job.done_bytes + job.done_items)?;
        let obstacle = match job.state.as_str() {
            "paused" => Some(format!("the job {name} is paused; `holdall job resume {name}` continues it")),
            _ => failure.map(|error| format!("the job {name} tries again after this error: {error}")),
        };
        if let Some(obstacle) = obstacle.filter(|obstacle| self.reported.as_ref() != Some(obstacle)) {
            say_aside!("holdall: {obstacle}");
            self.reported = Some(obstacle);
        }
        Ok(job)
    }
}

#[cfg(test)]
#[path = "stall_tests.rs"]
mod tests;
