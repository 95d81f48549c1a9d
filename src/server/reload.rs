//! Applies changed settings while the server runs.

use super::LiveSettings;
use super::telemetry::LogFilters;
use holdall_core::config;
use holdall_core::config::Loaded;
use holdall_core::config::Log;
use holdall_core::config::Setting;
use holdall_core::config::Sources;
use holdall_core::sys::machine::Machine;

/// Reads the sources of the settings again, and applies those that can change at run time.
pub(crate) struct SettingsReloader {
    sources: Sources,
    machine: Machine,
    /// Values in force. Those that need a restart are the values of the start.
    in_force: Loaded,
    log: LogFilters,
    live: LiveSettings,
}

impl SettingsReloader {
    /// `loaded` are the settings with which the server was started, from the same sources.
    pub(crate) fn new(
        (sources, machine, loaded): (Sources, Machine, Loaded),
        log: LogFilters,
        live: LiveSettings,
    ) -> Self {
        live.shown.set(&loaded);
        Self { sources, machine, in_force: loaded, log, live }
    }

    /// Reloads the settings, and logs for each changed one whether it applies now or after a restart. If one of them is not
    /// valid, nothing changes.
    pub(crate) fn reload(&mut self) {
        let (newer, report) = match config::load_checked(&self.sources, &self.machine) {
            Ok(loaded) => loaded,
            Err(error) => {
                tracing::error!(%error, "the settings were not reloaded, and the previous ones stay in force");
                return;
            }
        };
        newer.warnings.iter().chain(&report.warnings).for_each(|line| tracing::warn!("{line}"));
        // `listen.trusted_proxies` applies at once, but also turns ACME off.
        if self.in_force.config.uses_tls() && !newer.config.uses_tls() {
            tracing::warn!(
                "with these settings, the server serves plain HTTP after a restart (docs/guides/public-url.md)"
            );
        }
        let changed = self.in_force.changed(&newer, &self.machine);
        let (live, others): (Vec<&Setting>, Vec<&Setting>) =
            changed.into_iter().partition(|setting| setting.is_live);
        let is_limit =
            |setting: &&Setting| setting.key.starts_with("rate.") || setting.key == "listen.trusted_proxies";
        self.live.apply(&newer.config, live.iter().any(is_limit));
        // These messages are for the operator who changed the level, so either the old or the new one may show them.
        let level = self.in_force.config.log.level.max(newer.config.log.level);
        self.log.apply(&Log { level, ..newer.config.log.clone() }, newer.config.audit.records);
        for setting in &live {
            tracing::info!(setting = setting.key, "the changed setting applies now");
            self.in_force.adopt(setting, &newer);
        }
        self.live.shown.set(&self.in_force);
        for setting in &others {
            tracing::warn!(setting = setting.key, "the changed setting applies after a restart");
        }
        tracing::info!(changed = live.len() + others.len(), "the settings were reloaded");
        self.log.apply(&newer.config.log, newer.config.audit.records);
        self.in_force.config.log = newer.config.log;
    }
}
