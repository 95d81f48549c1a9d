//! Targets of event notifications, and how their delivery goes.

use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use parking_lot::Mutex;
use parking_lot::RwLock;

use super::recent_deliveries::RecentDeliveries;
use crate::base::Timestamp;
use crate::config::EventTarget;
use crate::meta::records::EventDelivery;
use crate::s3::notification::LOCAL_TARGET;
use crate::sys::timer;

/// Time after the last update from which targets may exist that are not known here.
const OUTDATED: Duration = Duration::from_secs(60);

/// All targets: those of the settings, and those that administrators have added. The jobs and the admin API share them.
#[derive(Default)]
pub struct EventTargets {
    of_settings: Vec<Arc<Target>>,
    added: RwLock<AddedTargets>,
}

#[derive(Default)]
struct AddedTargets {
    targets: Vec<Arc<Target>>,
    /// Reasons why some targets are not used. The log has each of them once.
    unused: Vec<String>,
    updated: Option<Instant>,
}

/// A target, with the results of its delivery since this server started or got its definition. A changed target is a new one.
pub struct Target {
    /// Definition by the administrator.
    pub definition: EventTarget,
    results: Mutex<Results>,
}

#[derive(Default)]
struct Results {
    delivery: EventDelivery,
    recent: RecentDeliveries,
    /// `true` if another server delivers to the target.
    is_elsewhere: bool,
}

/// Status of a target, for operators.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EventTargetStatus {
    /// Definition by the administrator.
    pub definition: EventTarget,
    /// Delivery by this server.
    pub delivery: EventDelivery,
    /// `true` if another server delivers to the target now.
    pub is_elsewhere: bool,
}

impl EventTargets {
    /// Creates the list of targets that the settings define.
    #[doc(hidden)]
    pub fn of_settings(definitions: &[EventTarget]) -> Self {
        let of_settings = definitions.iter().cloned().map(Target::new).collect();
        Self { of_settings, added: RwLock::default() }
    }

    /// Replaces the targets that administrators have added. An error is the reason why one of them cannot be used. Targets with the
    /// same definition as before stay. Those of the settings win.
    #[doc(hidden)]
    pub fn replace_added(&self, definitions: Vec<Result<EventTarget, String>>) {
        let of_settings: Vec<String> =
            self.of_settings.iter().flat_map(|target| target.definition.arns()).collect();
        let mut added = self.added.write();
        let (mut targets, mut unused) = (Vec::new(), Vec::new());
        for definition in definitions {
            match definition {
                Ok(definition) if of_settings.contains(&definition.arn()) => unused.push(format!(
                    "the settings define the event target {}, which was also added at run time; the settings apply",
                    definition.id
                )),
                Ok(mut definition) => {
                    definition.other_arns.retain(|arn| !of_settings.contains(arn));
                    let same = added.targets.iter().find(|target| target.definition == definition);
                    targets.push(same.map_or_else(|| Target::new(definition), Arc::clone));
                }
                Err(reason) => unused.push(reason),
            }
        }
        for reason in unused.iter().filter(|reason| !added.unused.contains(reason)) {
            tracing::warn!("{reason}");
        }
        *added = AddedTargets { targets, unused, updated: Some(timer::now()) };
    }

    /// Returns the status of all targets.
    #[doc(hidden)]
    pub fn statuses(&self) -> Vec<EventTargetStatus> {
        self.all().iter().map(|target| target.status()).collect()
    }

    /// Returns whether a target has this ARN. While the added targets are not known, any ARN can have one, and its events must be kept.
    pub fn contains(&self, arn: &str) -> bool {
        let is_known = self.added.read().updated.is_some_and(|updated| timer::since(updated) < OUTDATED);
        !is_known || self.main_arn(arn).is_some()
    }

    /// Returns the main ARN of the target that has this ARN.
    fn main_arn(&self, arn: &str) -> Option<String> {
        let has_arn = |target: &Arc<Target>| target.definition.arns().iter().any(|other| other == arn);
        self.all().into_iter().find(has_arn).map(|target| target.definition.arn())
    }

    /// Returns the ARN under which lost events of this ARN are counted. There is none for an ARN of AWS that no target has,
    /// because any owner of a bucket can write rules with such ARNs.
    pub(super) fn arn_for_losses(&self, arn: &str) -> Option<String> {
        self.main_arn(arn)
            .or_else(|| (arn.starts_with(LOCAL_TARGET) || self.contains(arn)).then(|| arn.to_owned()))
    }

    pub(super) fn all(&self) -> Vec<Arc<Target>> {
        self.of_settings.iter().chain(&self.added.read().targets).cloned().collect()
    }
}

impl Target {
    fn new(definition: EventTarget) -> Arc<Self> {
        Arc::new(Self { definition, results: Mutex::default() })
    }

    fn status(&self) -> EventTargetStatus {
        let results = self.results.lock();
        EventTargetStatus {
            definition: self.definition.clone(),
            delivery: EventDelivery {
                last_minute: results.recent.count(timer::now()),
                ..results.delivery.clone()
            },
            is_elsewhere: results.is_elsewhere,
        }
    }

    pub(super) fn succeed(&self, count: usize, at: Timestamp) {
        let mut results = self.results.lock();
        results.delivery.delivered += count as u64;
        results.delivery.last_delivered = Some(at);
        results.recent.add(count, timer::now());
    }

    /// Records whether another server delivers to the target.
    pub(super) fn set_elsewhere(&self, is_elsewhere: bool) {
        self.results.lock().is_elsewhere = is_elsewhere;
    }

    /// Records that the target is available. `refusal` is a reason for which it has refused events that still wait. The log has
    /// only the first one, because each event can have its own.
    pub(super) fn recover(&self, refusal: Option<&str>) {
        let before =
            std::mem::replace(&mut self.results.lock().delivery.last_error, refusal.map(str::to_owned));
        match (before, refusal) {
            (Some(_), None) => {
                tracing::info!(target = self.definition.arn(), "the target takes events again")
            }
            (None, Some(reason)) => {
                tracing::warn!(
                    target = self.definition.arn(),
                    reason,
                    "the target refuses events; they wait"
                );
            }
            _ => {}
        }
    }

    /// Records an error. The log has an error once, not at each attempt.
    pub(super) fn fail(&self, reason: String) {
        let mut results = self.results.lock();
        if results.delivery.last_error.as_ref() != Some(&reason) {
            tracing::warn!(target = self.definition.arn(), reason, "events cannot be delivered; they wait");
        }
        results.delivery.last_error = Some(reason);
    }
}

#[cfg(test)]
#[path = "status_tests.rs"]
mod tests;
