//! Prometheus metrics of the server. Only this module and the `metrics_…` files beside it use the `prometheus` crate.

#[path = "metrics_declarations.rs"]
mod declarations;
#[path = "metrics_engines.rs"]
mod engines;

use prometheus::Encoder as _;
use prometheus::GaugeVec;
use prometheus::Histogram;
use prometheus::HistogramVec;
use prometheus::IntCounter;
use prometheus::IntCounterVec;
use prometheus::IntGauge;
use prometheus::IntGaugeVec;
use prometheus::TextEncoder;

use super::metrics_health::HealthGauges;
use super::metrics_load::LoadMetrics;
use super::metrics_protection::ProtectionGauges;
use super::metrics_recovery::RecoveryGauges;
use super::metrics_registry::MetricDeclaration;
use super::metrics_registry::MetricRegistry;

/// All metrics of the server. `docs/reference/metrics.md` is generated from their declarations.
pub struct Metrics {
    registry: MetricRegistry,
    pub(super) requests: IntCounterVec,
    limited: IntCounterVec,
    failed_sign_ins: IntCounterVec,
    request_seconds: HistogramVec,
    pub(super) received_bytes: IntCounter,
    pub(super) sent_bytes: IntCounter,
    /// Open connections to the S3 listener.
    pub connections: IntGauge,
    /// Number of handlers that panicked. It should stay zero.
    pub panics: IntCounter,
    commits: IntCounter,
    commit_group: Histogram,
    commit_seconds: Histogram,
    /// Copies that were given up during a write.
    pub copies_dropped: IntCounter,
    /// Copies that a read found damaged or truncated.
    pub copies_bad: IntCounter,
    /// Reads that used a second copy because the first was slow.
    pub reads_hedged: IntCounter,
    /// Blocks that were cached because their volume was slow.
    pub hot_blocks_kept: IntCounter,
    /// Reads of cached blocks, without any access to a volume.
    pub hot_blocks_read: IntCounter,
    /// Cached blocks that were evicted.
    pub hot_blocks_evicted: IntCounter,
    /// Bytes of the bodies that were written with compression on, before and after it.
    #[doc(hidden)]
    pub compression_content_bytes: IntCounter,
    #[doc(hidden)]
    pub compression_stored_bytes: IntCounter,
    /// Reads from the cache for content that is read often.
    pub read_cache_hits: IntCounter,
    /// Blobs that got a new copy.
    pub repaired_blobs: IntCounter,
    /// Bytes of these new copies.
    pub repaired_bytes: IntCounter,
    /// Bytes of data shards that were calculated from other shards.
    #[doc(hidden)]
    pub decoded_bytes: IntCounter,
    /// Blobs that the recode job has converted.
    #[doc(hidden)]
    pub recoded_blobs: IntCounter,
    /// Payload bytes of these blobs.
    #[doc(hidden)]
    pub recoded_bytes: IntCounter,
    blobs: IntGaugeVec,
    repair_queue: IntGaugeVec,
    /// Blobs without a good copy on any available volume.
    pub blobs_lost: IntGauge,
    /// Copies on a volume other than the one that placement assigns to them.
    pub misplaced_copies: IntGauge,
    /// Damaged copies in quarantine.
    pub quarantined_files: IntGauge,
    scrub: IntGaugeVec,
    job_states: IntGaugeVec,
    certificate_expiry: IntGaugeVec,
    /// Object events that their targets have confirmed.
    pub events_delivered: IntCounter,
    /// Object events that were dropped because no receiver accepted them.
    pub events_dropped: IntCounter,
    event_target_waiting: IntGaugeVec,
    event_target_oldest: IntGaugeVec,
    event_target_rate: GaugeVec,
    event_target_failing: IntGaugeVec,
    event_target_refused: IntGaugeVec,
    /// Bytes written to the archive.
    pub archived_bytes: IntCounter,
    /// Changes that replication targets have.
    pub replicated_changes: IntCounter,
    /// Bytes sent to replication targets.
    pub replicated_bytes: IntCounter,
    replication_waiting: IntGaugeVec,
    replication_lag: IntGaugeVec,
    replication_failures: IntGaugeVec,
    old_server_requests: IntCounterVec,
    part_store_requests: IntCounterVec,
    part_store_seconds: HistogramVec,
    /// Bytes restored from the archive.
    pub restored_bytes: IntCounter,
    lifecycle_actions: IntCounterVec,
    /// Time since the oldest key that the lifecycle job has not processed yet was due.
    pub lifecycle_lag_seconds: IntGauge,
    volume_capacity: IntGaugeVec,
    volume_available: IntGaugeVec,
    volume_state: IntGaugeVec,
    volume_seconds: GaugeVec,
    engine_up: IntGaugeVec,
    engine_problems: IntGaugeVec,
    servers: IntGaugeVec,
    #[doc(hidden)]
    pub protection: ProtectionGauges,
    #[doc(hidden)]
    pub recovery: RecoveryGauges,
    #[doc(hidden)]
    pub health: HealthGauges,
    /// Outcomes of queued mail.
    #[doc(hidden)]
    pub mails: IntCounterVec,
    #[doc(hidden)]
    pub load: LoadMetrics,
}

/// Values shown for the engines of shared mode.
#[derive(Debug, Clone)]
pub struct EngineFigures {
    /// `true` if the database serves reads, and `true` if it serves writes.
    pub database: [bool; 2],
    /// The same for the part store.
    pub part_store: [bool; 2],
    /// Number of reasons why no part is deleted.
    pub doubts: usize,
    /// Number of settings with which the database can lose acknowledged writes.
    pub unsafe_settings: usize,
    /// Number of settings in which running servers differ.
    pub differing_settings: usize,
    /// `true` while buckets move between databases.
    pub is_moving: bool,
    /// Number of running servers.
    pub servers: usize,
}

/// Values shown for a volume.
#[derive(Debug, Clone)]
pub struct VolumeFigures {
    /// Id of the volume.
    pub volume: String,
    /// Path of the volume, also while the volume is missing.
    pub path: String,
    /// Requested state: active or draining.
    pub state: &'static str,
    /// Health of the volume.
    pub health: &'static str,
    /// Size of the disk in bytes.
    pub capacity_bytes: u64,
    /// Free space of the disk in bytes; `None` while it is unknown.
    pub available_bytes: Option<u64>,
    /// Moving average of the time to read a chunk.
    pub read_seconds: f64,
    /// Moving average of the time to make a part durable.
    pub sync_seconds: f64,
}

/// Values shown for a target of event notifications.
#[derive(Debug, Clone)]
pub struct EventTargetFigures {
    /// ARN of the target.
    pub target: String,
    /// Number of events that wait.
    pub waiting: u64,
    /// Age of the oldest event that waits.
    pub oldest_seconds: u64,
    /// Number of events that were delivered in the last minute.
    pub last_minute: u64,
    /// `true` if the last attempt failed.
    pub is_failing: bool,
}

impl Metrics {
    /// Records an answered request.
    pub fn request(&self, operation: &str, status: u16, seconds: f64) {
        self.requests.with_label_values(&[operation, itoa::Buffer::new().format(status)]).inc();
        self.request_seconds.with_label_values(&[operation]).observe(seconds);
    }

    /// Records a request that was rejected with SlowDown because of this setting.
    pub fn limited(&self, setting: &str) {
        self.limited.with_label_values(&[setting]).inc();
    }

    /// Records a request with an invalid signature. The reason is its S3 error code.
    pub fn failed_sign_in(&self, reason: &str) {
        self.failed_sign_ins.with_label_values(&[reason]).inc();
    }

    /// Records bytes of request and reply bodies.
    pub fn bytes(&self, received: u64, sent: u64) {
        self.received_bytes.inc_by(received);
        self.sent_bytes.inc_by(sent);
    }

    /// Records a write that made `size` transactions durable.
    pub fn commit_group(&self, size: usize, seconds: f64) {
        self.commits.inc_by(size as u64);
        self.commit_group.observe(size as f64);
        self.commit_seconds.observe(seconds);
    }

    /// Sets the number of blobs by their number of copies, which is the index.
    pub fn blobs_by_copies(&self, blobs: &[u64]) {
        set_all(&self.blobs, blobs);
    }

    /// Sets the number of blobs in the repair queue by their number of missing copies, which is the index.
    pub fn repair_queue(&self, blobs: &[u64]) {
        // An empty queue is reported as zero. Without the series, an alert could not distinguish it from a
        // server that reports nothing.
        set_all(&self.repair_queue, if blobs.is_empty() { &[0, 0] } else { blobs });
    }

    /// Sets the result of the last scrub: its age, the bytes read and the damaged copies.
    pub fn scrub(&self, age_seconds: i64, bytes: i64, bad: i64) {
        for (name, value) in [("age_seconds", age_seconds), ("bytes", bytes), ("bad", bad)] {
            self.scrub.with_label_values(&[name]).set(value);
        }
    }

    /// Replaces the metrics of all replication targets: bucket, id of the target, changes that wait, age of the oldest in seconds.
    pub fn replication(&self, targets: &[(&str, &str, usize, u64)]) {
        self.replication_waiting.reset();
        self.replication_lag.reset();
        self.replication_failures.reset();
        for (bucket, target, waiting, lag) in targets {
            self.replication_waiting.with_label_values(&[bucket, target]).set(*waiting as i64);
            self.replication_lag.with_label_values(&[bucket, target]).set(*lag as i64);
            self.replication_failures(bucket, target, 0);
        }
    }

    /// Sets the number of versions that a replication target lacks for a reason that an operator must remove.
    #[doc(hidden)]
    pub fn replication_failures(&self, bucket: &str, target: &str, count: u64) {
        self.replication_failures.with_label_values(&[bucket, target]).set(count as i64);
    }

    /// Sets the state of a job to 1 and all other states to 0.
    pub fn job_state(&self, job: &str, state: &str, states: &[&str]) {
        for one in states {
            self.job_states.with_label_values(&[job, one]).set(i64::from(*one == state));
        }
    }

    /// Replaces the metrics of all certificates: file, and end in seconds since 1970.
    pub fn certificates(&self, certificates: &[(String, u64)]) {
        self.certificate_expiry.reset();
        for (file, valid_until) in certificates {
            self.certificate_expiry.with_label_values(&[file]).set(clamp(*valid_until));
        }
    }

    /// Records an action of a lifecycle rule on a version or an upload, and whether it succeeded.
    pub fn lifecycle_action(&self, action: &str, is_done: bool) {
        let outcome = if is_done { "done" } else { "failed" };
        self.lifecycle_actions.with_label_values(&[action, outcome]).inc();
    }

    /// Replaces the metrics of all volumes.
    pub fn volumes(&self, volumes: &[VolumeFigures]) {
        for gauge in [&self.volume_capacity, &self.volume_available, &self.volume_state] {
            gauge.reset();
        }
        self.volume_seconds.reset();
        for one in volumes {
            let place = [&*one.volume, &*one.path];
            self.volume_capacity.with_label_values(&place).set(clamp(one.capacity_bytes));
            if let Some(available) = one.available_bytes {
                self.volume_available.with_label_values(&place).set(clamp(available));
            }
            let state = [&*one.volume, &*one.path, one.state, one.health];
            self.volume_state.with_label_values(&state).set(1);
            for (operation, seconds) in [("read", one.read_seconds), ("sync", one.sync_seconds)] {
                let labels = [&*one.volume, &*one.path, operation];
                self.volume_seconds.with_label_values(&labels).set(seconds);
            }
        }
    }

    /// Replaces the metrics of all event targets.
    pub fn event_targets(&self, targets: &[EventTargetFigures]) {
        self.event_target_rate.reset();
        for gauge in [&self.event_target_waiting, &self.event_target_oldest, &self.event_target_failing] {
            gauge.reset();
        }
        for one in targets {
            let target = [&*one.target];
            self.event_target_waiting.with_label_values(&target).set(clamp(one.waiting));
            self.event_target_oldest.with_label_values(&target).set(clamp(one.oldest_seconds));
            self.event_target_rate.with_label_values(&target).set(one.last_minute as f64 / 60.0);
            self.event_target_failing.with_label_values(&target).set(i64::from(one.is_failing));
        }
    }

    /// Replaces the numbers of refused events, by the ARN of their target.
    #[doc(hidden)]
    pub fn refused_events(&self, targets: &[(String, u64)]) {
        self.event_target_refused.reset();
        for (target, count) in targets {
            self.event_target_refused.with_label_values(&[target.as_str()]).set(clamp(*count));
        }
    }

    /// Returns the declarations of all metrics, including those that have no series yet.
    #[doc(hidden)]
    pub fn declarations(&self) -> Vec<MetricDeclaration> {
        self.registry.declarations()
    }

    /// Returns all metrics in the text format of Prometheus.
    pub fn render(&self) -> String {
        self.health.expire();
        let mut text = Vec::new();
        // Encoding into memory fails only for malformed metrics, which `new` would have rejected.
        let _ = TextEncoder::new().encode(&self.registry.gather(), &mut text);
        String::from_utf8(text).unwrap_or_default()
    }
}

/// Converts a number to the type of gauges.
pub(super) fn clamp(number: u64) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}

/// Sets one gauge per index and removes all others.
fn set_all(gauges: &IntGaugeVec, values: &[u64]) {
    gauges.reset();
    for (index, value) in values.iter().enumerate() {
        gauges.with_label_values(&[itoa::Buffer::new().format(index)]).set(clamp(*value));
    }
}
