//! Gauges of the health of the server and of its components.

use std::time::Duration;
use std::time::Instant;

use parking_lot::Mutex;
use prometheus::IntGaugeVec;
use prometheus::Opts;

use super::metrics::clamp;
use super::metrics_registry::MetricRegistry;
use super::metrics_registry::register;
use super::timer;
use crate::base::Timestamp;

/// Time for which the result of a check counts: the pause of its job, the time limit of the next check, and a margin.
const VALIDITY: Duration = Duration::from_secs(65);

/// The health of one component.
pub struct ComponentFigures<'a> {
    pub kind: &'a str,
    pub name: &'a str,
    pub state: &'a str,
    pub last_success: Option<Timestamp>,
}

/// Gauges that each health check replaces.
pub struct HealthGauges {
    healthy: IntGaugeVec,
    state: IntGaugeVec,
    last_success: IntGaugeVec,
    updated: Mutex<Instant>,
}

impl HealthGauges {
    pub(super) fn new(registry: &MetricRegistry) -> prometheus::Result<Self> {
        let gauges = |name: &str, help: &str, labels: &[&str]| {
            register(registry, IntGaugeVec::new(Opts::new(name, help), labels))
        };
        Ok(Self {
            updated: Mutex::new(timer::now()),
            healthy: gauges(
                "holdall_healthy",
                "1 if the status is `Healthy`; 0 if it is `DEGRADED` or unknown, as it is while the job \
                 `health` is paused",
                &[],
            )?,
            state: gauges(
                "holdall_component_state",
                "1 for the current state of a component: `ok`, `failing` or `unknown`",
                &["kind", "name", "state"],
            )?,
            last_success: gauges(
                "holdall_component_last_success_timestamp_seconds",
                "Time at which a component last worked, in seconds since 1970",
                &["kind", "name"],
            )?,
        })
    }

    /// Reports an unknown health if no check has ended for some time, as when their job is paused or hangs.
    pub(super) fn expire(&self) {
        let age = timer::since(*self.updated.lock());
        if age > VALIDITY {
            self.set(false, std::iter::empty());
        }
    }

    /// Replaces all gauges with the result of a health check.
    pub fn set<'a>(&self, is_healthy: bool, components: impl Iterator<Item = ComponentFigures<'a>>) {
        *self.updated.lock() = timer::now();
        self.healthy.with_label_values::<&str>(&[]).set(i64::from(is_healthy));
        self.state.reset();
        self.last_success.reset();
        for ComponentFigures { kind, name, state, last_success } in components {
            self.state.with_label_values(&[kind, name, state]).set(1);
            if let Some(time) = last_success {
                self.last_success.with_label_values(&[kind, name]).set(clamp(time.as_secs()));
            }
        }
    }
}
