//! The job that keeps the health registry and its metrics current while nobody asks for the status.

use std::sync::Arc;
use std::sync::OnceLock;
use std::sync::Weak;
use std::time::Duration;

use super::AdminState;
use super::status;
use crate::jobs::JobControl;
use crate::jobs::worker::Job;
use crate::jobs::worker::Step;
use crate::jobs::worker::StepFuture;
use crate::sys::timer;

/// Time between two surveys: the usual interval of a scraper of metrics. It is also the time limit of a survey.
const INTERVAL: Duration = Duration::from_secs(30);

/// Time between two looks for the server while it starts.
const PAUSE_AT_START: Duration = Duration::from_secs(5);

/// Surveys all components of the server. Its clones share the server, which is known only after the jobs have started.
#[derive(Clone, Default)]
pub struct HealthJob(Arc<OnceLock<Weak<AdminState>>>);

impl HealthJob {
    /// Makes the job survey a server, and returns its state for the listeners.
    pub fn watch(&self, state: AdminState) -> Arc<AdminState> {
        let state = Arc::new(state);
        self.0.get_or_init(|| Arc::downgrade(&state));
        state
    }
}

impl Job for HealthJob {
    fn name(&self) -> &'static str {
        "health"
    }

    fn pause(&self) -> Duration {
        if self.0.get().is_some() { INTERVAL } else { PAUSE_AT_START }
    }

    fn step<'a>(&'a mut self, _control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(async {
            let Some(state) = self.0.get().and_then(Weak::upgrade) else { return Ok(Step::Idle) };
            // A failure is no error of the job: a later status would report it although the components answer again.
            if !matches!(timer::timeout(INTERVAL, status::survey(&state, false)).await, Ok(Ok(_))) {
                state.metrics.health.set(false, std::iter::empty());
            }
            Ok(Step::Idle)
        })
    }
}
