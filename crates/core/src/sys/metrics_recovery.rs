//! Gauges of the trash, the backups and the standby.

use std::time::Duration;

use prometheus::IntGaugeVec;
use prometheus::Opts;

use super::metrics::clamp;
use super::metrics_registry::MetricRegistry;
use super::metrics_registry::register;

/// Gauges that one job of each server sets.
pub struct RecoveryGauges {
    trash_entries: IntGaugeVec,
    trash_bytes: IntGaugeVec,
    backup_age: IntGaugeVec,
    backup_interval: IntGaugeVec,
    site_lag: IntGaugeVec,
}

impl RecoveryGauges {
    pub(super) fn new(registry: &MetricRegistry) -> prometheus::Result<Self> {
        let gauges = |name: &str, help: &str, labels: &[&str]| {
            register(registry, IntGaugeVec::new(Opts::new(name, help), labels))
        };
        Ok(Self {
            trash_entries: gauges("holdall_trash_entries", "Entries in the trash of all buckets", &[])?,
            trash_bytes: gauges(
                "holdall_trash_bytes",
                "Size of the versions in the trash of all buckets",
                &[],
            )?,
            backup_age: gauges("holdall_backup_age_seconds", "Age of the last complete backup", &["target"])?,
            backup_interval: gauges(
                "holdall_backup_interval_seconds",
                "Interval of the backup schedule",
                &["target"],
            )?,
            site_lag: gauges(
                "holdall_site_lag_seconds",
                "Age of the oldest change that the standby may lack; reported by both sites",
                &[],
            )?,
        })
    }

    /// Sets the size of the trash.
    pub fn trash(&self, entries: u64, bytes: u64) {
        self.trash_entries.with_label_values::<&str>(&[]).set(clamp(entries));
        self.trash_bytes.with_label_values::<&str>(&[]).set(clamp(bytes));
    }

    /// Replaces the name, the age and the interval of all targets of backups.
    pub fn backups(&self, targets: impl Iterator<Item = (String, Duration, Option<Duration>)>) {
        self.backup_age.reset();
        self.backup_interval.reset();
        for (name, age, interval) in targets {
            self.backup_age.with_label_values(&[&name]).set(clamp(age.as_secs()));
            interval.inspect(|interval| {
                self.backup_interval.with_label_values(&[&name]).set(clamp(interval.as_secs()))
            });
        }
    }

    /// Sets the lag of the standby, or removes the gauge if there is none.
    pub fn site_lag(&self, lag: Option<Duration>) {
        match lag {
            Some(lag) => self.site_lag.with_label_values::<&str>(&[]).set(clamp(lag.as_secs())),
            None => self.site_lag.reset(),
        }
    }
}
