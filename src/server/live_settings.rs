//! Settings that change while the server runs: those with [`Setting::is_live`](holdall_core::config::Setting), except for the log.

use std::sync::Arc;
use std::time::Duration;

use holdall_core::config::Config;
use holdall_core::config::LiveSetting;
use holdall_core::sys::metrics::Metrics;
use holdall_front::api::admin::ShownSettings;
use holdall_front::gateway::rate_limit::RateLimiter;
use holdall_jobs::jobs::EventLimits;
use holdall_jobs::jobs::SweepSettings;

/// Settings that requests and jobs read again each time. Clones share the values.
#[derive(Clone)]
pub struct LiveSettings {
    pub(super) rate_limiter: Arc<RateLimiter>,
    pub(super) event_limits: LiveSetting<EventLimits>,
    pub(super) sweep: LiveSetting<SweepSettings>,
    pub(super) scrub_interval: LiveSetting<Duration>,
    pub(super) access_log_interval: LiveSetting<Duration>,
    pub(super) shown: ShownSettings,
}

impl LiveSettings {
    pub(super) fn new(config: &Config, metrics: &Arc<Metrics>) -> Self {
        let limiter = RateLimiter::new(&config.rate, &config.listen.trusted_proxies, Arc::clone(metrics));
        Self {
            rate_limiter: Arc::new(limiter),
            event_limits: event_limits(config).into(),
            sweep: sweep(config).into(),
            scrub_interval: config.jobs.scrub_interval.into(),
            access_log_interval: config.jobs.access_log_interval.into(),
            shown: ShownSettings::default(),
        }
    }

    /// Applies the settings of `config` that can change at run time. `has_new_limits`: the rate limits or the trusted proxies
    /// have changed. Only then all senders begin with unused limits.
    pub(super) fn apply(&self, config: &Config, has_new_limits: bool) {
        if has_new_limits {
            self.rate_limiter.configure(&config.rate, &config.listen.trusted_proxies);
        }
        self.event_limits.set(event_limits(config));
        self.sweep.set(sweep(config));
        self.scrub_interval.set(config.jobs.scrub_interval);
        self.access_log_interval.set(config.jobs.access_log_interval);
    }
}

fn event_limits(config: &Config) -> EventLimits {
    EventLimits { keep: config.events.keep, waiting_max: config.events.waiting_max }
}

fn sweep(config: &Config) -> SweepSettings {
    SweepSettings { pause: config.jobs.sweep_interval, ..SweepSettings::default() }
}
