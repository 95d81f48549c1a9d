//! Runs a job in a test until it has nothing to do, without its pauses.

use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::worker::Job;
use super::worker::Step;
use crate::sys::clock::SystemClock;

/// Returns the number of steps. Panics if one fails.
pub(super) async fn until_idle(job: &mut dyn Job) -> usize {
    let control = JobControl::new(job.name(), 0, Arc::default(), Arc::new(SystemClock));
    steps_until_idle(job, &control).await
}

/// The same with the test's own control.
pub(super) async fn steps_until_idle(job: &mut dyn Job, control: &JobControl) -> usize {
    for steps in 1..10_000 {
        let step = job.step(control).await;
        let is_idle = step.as_ref().is_ok_and(|step| *step == Step::Idle);
        control.finish_step(step, Duration::ZERO);
        assert_eq!(control.status().last_error, None);
        if is_idle {
            return steps;
        }
    }
    panic!("the job {} never becomes idle", job.name());
}
