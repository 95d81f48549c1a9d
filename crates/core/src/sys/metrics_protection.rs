//! Metrics of the protection of the data and of the usable space. A server with shared engines does not show them.

use prometheus::IntGaugeVec;
use prometheus::Opts;

use super::metrics::clamp;
use super::metrics_registry::MetricRegistry;
use super::metrics_registry::register;

/// The gauges. Each is a vector, because a vector has no series until it is set.
pub struct ProtectionGauges {
    tolerance: IntGaugeVec,
    usable: IntGaugeVec,
    usable_free: IntGaugeVec,
    weaker_blobs: IntGaugeVec,
    recode_queue: IntGaugeVec,
}

impl ProtectionGauges {
    pub(super) fn new(registry: &MetricRegistry) -> prometheus::Result<Self> {
        let gauges = |name: &str, help: &str, labels: &[&str]| {
            register(registry, IntGaugeVec::new(Opts::new(name, help), labels))
        };
        Ok(Self {
            tolerance: gauges(
                "holdall_volume_failures_tolerated",
                "Additional volumes that can fail without losing `data`, and without stopping commits \
                 of `metadata`. The smaller number applies",
                &["of"],
            )?,
            usable: gauges(
                "holdall_usable_bytes",
                "Content that fits on the empty volumes of a pool, in large parts without compression. \
                 The pool is `all`, or `ssd` and `hdd`",
                &["pool"],
            )?,
            usable_free: gauges(
                "holdall_usable_free_bytes",
                "Content that still fits in a pool, in large parts without compression",
                &["pool"],
            )?,
            weaker_blobs: gauges(
                "holdall_blobs_weaker",
                "Complete blobs with a lower parity than the settings require",
                &[],
            )?,
            recode_queue: gauges(
                "holdall_recode_queue",
                "Blobs queued for the job `recode`, counted up to 10,000",
                &[],
            )?,
        })
    }

    /// Sets the numbers of further volumes that may fail. `data` is `None` while it is unknown.
    pub fn tolerances(&self, data: Option<usize>, metadata: usize) {
        for (of, volumes) in data.map(|data| ("data", data)).into_iter().chain([("metadata", metadata)]) {
            self.tolerance.with_label_values(&[of]).set(clamp(volumes as u64));
        }
    }

    /// Replaces the metrics of all pools: name, usable bytes, and those of them that are free.
    pub fn pools(&self, pools: &[(&str, u64, u64)]) {
        self.usable.reset();
        self.usable_free.reset();
        for (pool, usable, free) in pools {
            self.usable.with_label_values(&[pool]).set(clamp(*usable));
            self.usable_free.with_label_values(&[pool]).set(clamp(*free));
        }
    }

    /// Sets the number of blobs with too low a parity, and of those that wait for the job `recode`.
    pub fn recodes(&self, weaker: u64, queued: u64) {
        self.weaker_blobs.with_label_values::<&str>(&[]).set(clamp(weaker));
        self.recode_queue.with_label_values::<&str>(&[]).set(clamp(queued));
    }
}
