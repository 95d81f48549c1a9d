//! Everything that a replication target lacks, as `docs/openapi.json` describes it: the problems that the status shows, and the
//! list of the versions that were not copied.

use std::sync::Arc;

use serde::Deserialize;
use serde::Serialize;

use super::AdminError;
use super::AdminErrorKind;
use super::AdminState;
use super::handler::AdminRequest;
use super::health::count;
use super::replication_control::find;
use super::wire;
use crate::s3::date;
use crate::s3::name::BucketName;
use crate::s3::replication::ReplicationRule;
use crate::store;
use crate::store::Store;
use crate::store::records::BucketReplication;
use crate::store::records::ChangeNotes;
use crate::store::records::DuePass;
use crate::store::records::Event;
use crate::store::records::ReplicationState;
use crate::store::refused_queue;
use crate::store::skipped_queue;

/// Number of refused changes, and of skipped versions, that are listed.
const FAILURES_MAX: usize = 10_000;

/// Reason why nothing is copied during a pause.
const PAUSED: &str = "replication is paused; `holdall job resume replication` continues it";

/// Error of a target that gets nothing.
pub(super) const WITHOUT_RULE: &str = "no enabled replication rule of the bucket names this target";

/// List of replication targets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TargetReports {
    pub targets: Vec<TargetReport>,
}

/// A replication target with its problems.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TargetReport {
    #[serde(flatten)]
    pub target: wire::ReplicationTarget,
    /// Number of versions that the rules are about, but that cannot be copied.
    #[serde(default)]
    pub skipped: u64,
    /// Number of versions in the last pass that the rules leave out.
    #[serde(default)]
    pub excluded: u64,
    /// Number of differences that the last comparison has left.
    #[serde(default)]
    pub differences: u64,
    /// Prefixes of the enabled rules that name the target.
    #[serde(default)]
    pub prefixes: Vec<String>,
    /// True if one of these rules copies permanent deletions. `None` without such rules, and from earlier releases.
    #[serde(default)]
    pub deletes: Option<bool>,
    /// Reason why the pass cannot go on now.
    #[serde(default)]
    pub pass_error: Option<String>,
    /// The reasons in the status that are about this target.
    #[serde(default)]
    pub problems: Vec<String>,
}

/// The oldest failures of a target.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicationFailures {
    pub failures: Vec<ReplicationFailure>,
    pub truncated: bool,
}

/// A change that a target has refused, or a version that was skipped.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicationFailure {
    pub key: String,
    pub version: String,
    pub time: String,
    pub reason: String,
    /// True if the server tries it again every minute.
    pub retried: bool,
}

/// Number of failures that an operator has given up.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DroppedFailures {
    pub dropped: u64,
}

/// Adds their problems to targets.
pub(super) async fn report(
    admin: &AdminState,
    targets: Vec<wire::ReplicationTarget>,
) -> Result<TargetReports, AdminError> {
    let is_paused =
        admin.backend.jobs()?.iter().any(|job| job.name == "replication" && job.state == "paused");
    let (store, mut reports) = (admin.store.upgrade(), Vec::new());
    // A standby copies nothing, and has no states of the targets.
    let is_primary = match &store {
        Some(store) => store.role().current().await?.is_primary(),
        None => true,
    };
    for target in targets {
        let (mut state, mut skipped, mut rules) = (ReplicationState::default(), (0, None), Vec::new());
        if let Some(store) = &store {
            let (jobs, queue) = (store.job_state(), skipped_queue(&target.arn));
            state = jobs.replication_state(&target.id).await?;
            let count = jobs.waiting_events(std::slice::from_ref(&queue)).await?.0 as u64;
            skipped = (count, first_failure(store, &queue).await?);
            rules = enabled_rules(store, &target).await?;
        }
        let problems = if is_primary { problems(&target, &state, &skipped, is_paused) } else { Vec::new() };
        let is_running = target.pass.as_ref().is_some_and(|pass| pass.ended.is_none());
        let pass_error = is_paused.then(|| PAUSED.to_owned()).or(state.pass.error).filter(|_| is_running);
        reports.push(TargetReport {
            target,
            skipped: skipped.0,
            excluded: state.pass.excluded,
            differences: state.differences,
            deletes: rules.iter().map(|rule| rule.copies_deletes).max(),
            prefixes: rules.into_iter().map(|rule| rule.prefix).collect(),
            pass_error,
            problems,
        });
    }
    Ok(TargetReports { targets: reports })
}

async fn enabled_rules(
    store: &Store,
    target: &wire::ReplicationTarget,
) -> Result<Vec<ReplicationRule>, store::Error> {
    let Ok(name) = BucketName::new(&target.bucket) else { return Ok(Vec::new()) };
    let Some(bucket) = store.buckets().get(&name).await? else { return Ok(Vec::new()) };
    let replication = bucket.record.shared::<BucketReplication>()?;
    let rules = replication.iter().flat_map(|replication| &replication.0.rules);
    Ok(rules.filter(|rule| rule.is_enabled && rule.destination == target.arn).cloned().collect())
}

/// Returns the reasons why a target may lack something that does not simply wait for its turn, one sentence each.
fn problems(
    target: &wire::ReplicationTarget,
    state: &ReplicationState,
    (skipped, first_skipped): &(u64, Option<String>),
    is_paused: bool,
) -> Vec<String> {
    let wire::ReplicationTarget { id, bucket, url, .. } = target;
    let mut problems = Vec::new();
    if let Some(why) = target.last_error.as_ref().map(|why| why.trim_end_matches('.')) {
        let waiting = count(target.waiting, "change", "changes");
        let advice = match target.refused {
            0 if why == WITHOUT_RULE => format!("Enable a rule, or run `holdall replication remove {id}`"),
            0 => format!("`holdall replication check {id}` tries the target"),
            _ => format!("`holdall replication failures {id}` lists what the target has refused"),
        };
        problems.push(match target.waiting {
            0 => format!("{bucket} cannot be copied to {url}: {why}. {advice}"),
            _ => format!("{waiting} of {bucket} not copied to {url} yet: {why}. {advice}"),
        });
    }
    if is_paused {
        problems.push(format!("{bucket} is not copied to {url}: {PAUSED}"));
    }
    if let Some(first) = first_skipped {
        let versions = count(*skipped, "version", "versions");
        problems.push(format!("{versions} of {bucket} cannot be copied to {url}: {first}. `holdall replication failures {id}` lists them"));
    }
    let copies =
        target.pass.as_ref().is_some_and(|pass| pass.ended.is_none() && (!pass.compare || pass.repair));
    let why = state
        .pass
        .error
        .as_ref()
        .map(|error| format!(", but cannot continue now: {error}"))
        .unwrap_or_default();
    if state.due.iter().any(|due| matches!(due, DuePass::Compare | DuePass::Repair)) {
        problems.push(format!("{url} may have lost copies of {bucket}; the server compares both sides{why}"));
    } else if copies || !state.due.is_empty() {
        problems.push(format!("the server still looks for versions of {bucket} that {url} lacks{why}"));
    }
    if state.differences > 0 {
        let differences = count(state.differences, "difference", "differences");
        problems.push(format!(
            "the last comparison of {bucket} and {url} found {differences}. `holdall replication verify \
             {id}` shows them; with --repair, it copies again and repeats deletions. `holdall replication \
             discard {id}` accepts them"
        ));
    }
    problems
}

/// Returns the key and the reason of the oldest failure in a queue.
pub(super) async fn first_failure(store: &Store, queue: &str) -> Result<Option<String>, AdminError> {
    let first = store.job_state().events_for(queue, None, 1).await?.pop();
    Ok(first.map(|(_, event)| format!("{}: {}", event.record.key, reason(&event.record))))
}

fn reason(event: &Event) -> String {
    ChangeNotes::of(event).reason.unwrap_or_else(|| "the target has refused it".to_owned())
}

fn store_of(request: &AdminRequest<'_>) -> Result<Arc<Store>, AdminError> {
    request
        .state
        .store
        .upgrade()
        .ok_or_else(|| AdminError::new(AdminErrorKind::Unavailable, "the server is stopping"))
}

/// Lists the refused changes and the skipped versions of the target that a request names.
pub(super) async fn failures(request: &AdminRequest<'_>) -> Result<ReplicationFailures, AdminError> {
    let store = store_of(request)?;
    let (arn, mut list) = (find(&store, request.parameter).await?.arn(), ReplicationFailures::default());
    for (queue, retried) in [(refused_queue(&arn), true), (skipped_queue(&arn), false)] {
        let rows = store.job_state().events_for(&queue, None, FAILURES_MAX + 1).await?;
        list.truncated |= rows.len() > FAILURES_MAX;
        list.failures.extend(rows.into_iter().take(FAILURES_MAX).map(|(_, event)| {
            let (reason, event) = (reason(&event.record), event.record);
            let version = event.version.map(|version| version.to_string()).unwrap_or_default();
            ReplicationFailure { key: event.key, version, time: date::iso(event.at), reason, retried }
        }));
    }
    Ok(list)
}

/// Gives up the failures of the target that a request names, and accepts the differences of its last comparison.
pub(super) async fn drop_failures(request: &AdminRequest<'_>) -> Result<DroppedFailures, AdminError> {
    let store = store_of(request)?;
    let target = find(&store, request.parameter).await?;
    let dropped = store.job_state().drop_replication_failures(&target.arn()).await?;
    let accept = |state: &mut ReplicationState, _: &mut _| {
        // Until a comparison has shown differences, the operator cannot know what a repair would overwrite.
        state.rolled_back = state.rolled_back.filter(|_| state.differences == 0);
        (state.differences, state.was_restored) = (0, false);
    };
    store.job_state().change_replication_state(&target.id, accept).await?;
    tracing::warn!(target = target.arn(), dropped, "an operator discarded changes that were not copied");
    Ok(DroppedFailures { dropped })
}
