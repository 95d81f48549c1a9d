//! The health registry: each disk, engine, job and target is ok, failing or unknown, and has the time of its last success.
//!
//! A [`Survey`] is the only source of the reasons in a status, and takes a reason only together with its component. So the
//! status and the metrics cannot disagree.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use serde::Deserialize;
use serde::Serialize;

use super::AdminError;
use crate::base::Timestamp;
use crate::s3::date;
use crate::sys::metrics::Metrics;
use crate::sys::metrics_health::ComponentFigures;

/// The health of one part of a deployment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ComponentReport {
    pub kind: String,
    /// Empty if a deployment has only one component of this kind.
    pub name: String,
    pub state: ComponentState,
    /// Time at which the component was last known to work.
    pub last_success: Option<String>,
    /// The reasons in the status that are about this component.
    pub problems: Vec<String>,
}

/// The state of a component.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ComponentState {
    Ok,
    Failing,
    /// It has not worked yet, is paused, or cannot be examined.
    Unknown,
}

impl ComponentState {
    /// Returns the name in replies and metrics.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Failing => "failing",
            Self::Unknown => "unknown",
        }
    }
}

/// The kinds of components.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ComponentKind {
    /// The settings, the holds, and the other servers.
    Deployment,
    /// The ability to acknowledge writes on volumes.
    Writes,
    /// The stored content and its redundancy.
    Data,
    Volume,
    Database,
    PartStore,
    Job,
    EventTarget,
    ReplicationTarget,
    BackupTarget,
    Site,
}

impl ComponentKind {
    const fn name(self) -> &'static str {
        match self {
            Self::Deployment => "deployment",
            Self::Writes => "writes",
            Self::Data => "data",
            Self::Volume => "volume",
            Self::Database => "database",
            Self::PartStore => "part_store",
            Self::Job => "job",
            Self::EventTarget => "event_target",
            Self::ReplicationTarget => "replication_target",
            Self::BackupTarget => "backup_target",
            Self::Site => "site",
        }
    }
}

/// The proof that a component works. The absence of problems is not enough.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Evidence {
    /// The survey has just examined it.
    Examined,
    /// Its last attempt succeeded at this time.
    Succeeded(Timestamp),
    /// Nothing shows it at present. It can have the time of an earlier success.
    Missing(Option<Timestamp>),
}

impl Evidence {
    /// Returns the evidence of a success at this time, unless the component may have stopped working since.
    pub(super) const fn of(last_success: Option<Timestamp>, is_doubtful: bool) -> Self {
        match last_success {
            Some(time) if !is_doubtful => Self::Succeeded(time),
            earlier => Self::Missing(earlier),
        }
    }

    /// Like [`Self::of`], for a date in the format of the documents.
    pub(super) fn of_date(last_success: Option<&str>, is_doubtful: bool) -> Self {
        Self::of(last_success.and_then(date::parse_iso), is_doubtful)
    }
}

type ComponentId = (ComponentKind, String);

/// One examination of all components.
#[derive(Default)]
pub(super) struct Survey {
    evidence: BTreeMap<ComponentId, Evidence>,
    /// In the order in which an operator should read them.
    problems: Vec<(ComponentId, String)>,
}

impl Survey {
    /// Records a component, its evidence and its problems.
    pub(super) fn report(
        &mut self,
        kind: ComponentKind,
        name: &str,
        evidence: Evidence,
        problems: impl IntoIterator<Item = String>,
    ) {
        self.evidence.insert((kind, name.to_owned()), evidence);
        self.add_problems(kind, name, problems);
    }

    /// Records further problems of a component. One that has not reported is failing.
    pub(super) fn add_problems(
        &mut self,
        kind: ComponentKind,
        name: &str,
        problems: impl IntoIterator<Item = String>,
    ) {
        for problem in problems {
            self.evidence.entry((kind, name.to_owned())).or_insert(Evidence::Missing(None));
            self.problems.push(((kind, name.to_owned()), problem));
        }
    }

    /// Returns the result of an examination. Its error becomes a problem, so that it does not hide the other components.
    pub(super) fn tolerate<T>(&mut self, kind: ComponentKind, result: Result<T, AdminError>) -> Option<T> {
        let subject = kind.name().replace('_', " ");
        let problem = |error| [format!("the health of a {subject} cannot be determined: {error}")];
        result.map_err(|error| self.add_problems(kind, "", problem(error))).ok()
    }

    /// Appends advice to the problems that contain this text.
    pub(super) fn advise(&mut self, text: &str, advice: &str) {
        let concerned = self.problems.iter_mut().filter(|(_, problem)| problem.contains(text));
        concerned.for_each(|(_, problem)| problem.push_str(advice));
    }

    /// Returns all problems.
    pub(super) fn reasons(&self) -> Vec<String> {
        self.problems.iter().map(|(_, problem)| problem.clone()).collect()
    }
}

/// Remembers the last success of each component since the start of the server.
#[derive(Default)]
pub(super) struct HealthRegistry {
    last_successes: Mutex<BTreeMap<ComponentId, Timestamp>>,
}

impl HealthRegistry {
    /// Records a survey, also in the metrics, and returns the state of its components.
    pub(super) fn record(&self, survey: Survey, now: Timestamp, metrics: &Metrics) -> Vec<ComponentReport> {
        let is_healthy = survey.problems.is_empty();
        let mut problems: BTreeMap<ComponentId, Vec<String>> = BTreeMap::new();
        survey.problems.into_iter().for_each(|(id, problem)| problems.entry(id).or_default().push(problem));
        let mut last_successes = self.last_successes.lock();
        let earlier = std::mem::take(&mut *last_successes);
        let mut reports = Vec::new();
        for (id, evidence) in survey.evidence {
            let problems = problems.remove(&id).unwrap_or_default();
            let (state, success) = judge(evidence, problems.is_empty(), now);
            let success = success.or_else(|| earlier.get(&id).copied());
            let (kind, name) = (id.0.name().to_owned(), id.1.clone());
            reports.push(ComponentReport {
                kind,
                name,
                state,
                last_success: success.map(date::iso),
                problems,
            });
            last_successes.extend(success.map(|success| (id, success)));
        }
        metrics.health.set(is_healthy, reports.iter().map(figures));
        reports
    }
}

/// Returns the state of a component, and its last success if the evidence has one.
const fn judge(
    evidence: Evidence,
    has_no_problem: bool,
    now: Timestamp,
) -> (ComponentState, Option<Timestamp>) {
    match (evidence, has_no_problem) {
        (Evidence::Examined, true) => (ComponentState::Ok, Some(now)),
        (Evidence::Examined, false) => (ComponentState::Failing, None),
        (Evidence::Succeeded(time), true) => (ComponentState::Ok, Some(time)),
        (Evidence::Succeeded(time), false) => (ComponentState::Failing, Some(time)),
        (Evidence::Missing(earlier), true) => (ComponentState::Unknown, earlier),
        (Evidence::Missing(earlier), false) => (ComponentState::Failing, earlier),
    }
}

fn figures(report: &ComponentReport) -> ComponentFigures<'_> {
    let last_success = report.last_success.as_deref().and_then(date::parse_iso);
    ComponentFigures { kind: &report.kind, name: &report.name, state: report.state.name(), last_success }
}

#[cfg(test)]
#[path = "components_tests.rs"]
mod tests;
