//! Describes the holds of a deployment for its status.

use super::wire::HoldDocument;
use crate::api::admin::components::ComponentKind;
use crate::api::admin::components::Survey;
use crate::api::admin::wire::Job;
use crate::s3::date;
use crate::store::holds::IMPLAUSIBLE_JUMP;
use crate::store::records::HoldCause;
use crate::store::records::JobHold;

/// Describes a hold, unless none of its jobs is left. One that needs an operator is added to the reasons of the status.
pub(super) fn describe(
    JobHold { cause, mut jobs }: JobHold,
    existing: &[Job],
    survey: &mut Survey,
) -> Option<HoldDocument> {
    jobs.retain(|name| existing.iter().any(|job| job.name == *name));
    if jobs.is_empty() {
        return None;
    }
    let (reason, condition, until) = match cause {
        HoldCause::Restored(id) => (
            format!("this deployment was restored from the backup {id}"),
            Some("it replaces its original"),
            None,
        ),
        HoldCause::Outdated(place) => (
            format!("{place} has seen a later state of this deployment"),
            Some("no other copy of it is in use"),
            None,
        ),
        HoldCause::Rebuilt => (
            "the metadata was rebuilt".to_owned(),
            Some("no backup and no other site needs the archive"),
            None,
        ),
        HoldCause::ClockJump { seconds, until } => {
            let is_suspect = seconds.unsigned_abs() >= IMPLAUSIBLE_JUMP.as_secs();
            (jump(seconds), is_suspect.then_some("the clock is right"), Some(date::iso(until)))
        }
    };
    let problem =
        condition.map(|condition| format!("{reason}, so jobs are held: run `holdall adopt` if {condition}"));
    survey.add_problems(ComponentKind::Deployment, "", problem);
    Some(HoldDocument { reason, jobs, until })
}

fn jump(seconds: i64) -> String {
    let length = match (seconds.unsigned_abs() + 1800) / 3600 {
        hours @ 0..48 => format!("{hours} hours"),
        hours => format!("{} days", hours / 24),
    };
    match seconds < 0 {
        true => format!("the clock went back by {length}"),
        false => format!("the server was stopped or its clock jumped for {length}"),
    }
}
