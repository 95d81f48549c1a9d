//! Prometheus metrics of the server. Only this module and the two `metrics_…` beside it use the `prometheus` crate.

#[path = "metrics_engines.rs"]
mod engines;

use prometheus::Encoder as _;
use prometheus::GaugeVec;
use prometheus::Histogram;
use prometheus::HistogramOpts;
use prometheus::HistogramVec;
use prometheus::IntCounter;
use prometheus::IntCounterVec;
use prometheus::IntGauge;
use prometheus::IntGaugeVec;
use prometheus::Opts;
use prometheus::Registry;
use prometheus::TextEncoder;
use prometheus::core::Collector;

use super::metrics_health::HealthGauges;
use super::metrics_load::LoadMetrics;
use super::metrics_protection::ProtectionGauges;
use super::metrics_recovery::RecoveryGauges;

/// All metrics of the server. `docs/guides/monitoring.md` lists their names and labels.
pub struct Metrics {
    registry: Registry,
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

/// Latency buckets, from a cached HEAD to a slow disk.
const SECONDS: &[f64] =
    &[0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 5.0, 30.0];

/// Labels of the metrics of a volume.
const VOLUME: &[&str] = &["volume", "path"];

/// Labels of the metrics of an event target.
const TARGET: &[&str] = &["target"];

/// Labels of the requested state and the health of a volume.
const HEALTH: &[&str] = &["volume", "path", "state", "health"];

/// Buckets for the number of transactions in one sync: from a single client to all connections.
const GROUP_SIZES: &[f64] = &[1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 64.0, 128.0, 256.0, 1024.0];

/// Adds a new metric to the registry, and returns it.
pub(super) fn register<M: Collector + Clone + 'static>(
    registry: &Registry,
    metric: prometheus::Result<M>,
) -> prometheus::Result<M> {
    metric.and_then(|metric| registry.register(Box::new(metric.clone())).map(|()| metric))
}

impl Metrics {
    /// Registers all metrics. Fails only if two metrics have the same name.
    #[expect(clippy::too_many_lines, reason = "one entry for each metric")]
    pub fn new() -> Result<Self, prometheus::Error> {
        let registry = Registry::new();
        let counter = |name, help| register(&registry, IntCounter::new(name, help));
        let counters =
            |name, help, labels| register(&registry, IntCounterVec::new(Opts::new(name, help), labels));
        let gauge = |name, help| register(&registry, IntGauge::new(name, help));
        let gauges =
            |name, help, labels| register(&registry, IntGaugeVec::new(Opts::new(name, help), labels));
        let float_gauges =
            |name, help, labels| register(&registry, GaugeVec::new(Opts::new(name, help), labels));
        let buckets = |name, help, bounds: &[f64]| HistogramOpts::new(name, help).buckets(bounds.to_vec());
        let histogram =
            |name, help, bounds| register(&registry, Histogram::with_opts(buckets(name, help, bounds)));
        let metrics = Self {
            requests: counters(
                "holdall_requests_total",
                "S3 requests by operation and status",
                &["operation", "status"],
            )?,
            limited: counters("holdall_limited_total", "Requests rejected by a rate limit", &["limit"])?,
            failed_sign_ins: counters(
                "holdall_failed_sign_ins_total",
                "Requests with an invalid signature",
                &["reason"],
            )?,
            request_seconds: register(
                &registry,
                HistogramVec::new(
                    buckets("holdall_request_seconds", "Time to the end of the reply", SECONDS),
                    &["operation"],
                ),
            )?,
            received_bytes: counter("holdall_received_bytes_total", "Bytes of request bodies")?,
            sent_bytes: counter("holdall_sent_bytes_total", "Bytes of reply bodies")?,
            connections: gauge("holdall_connections", "Open connections")?,
            panics: counter("holdall_panics_total", "Handlers that panicked")?,
            commits: counter("holdall_commits_total", "Metadata transactions committed")?,
            commit_group: histogram(
                "holdall_commit_group",
                "Transactions that shared one sync",
                GROUP_SIZES,
            )?,
            commit_seconds: histogram("holdall_commit_seconds", "Time of a synced metadata write", SECONDS)?,
            events_delivered: counter(
                "holdall_events_delivered_total",
                "Events that their targets have confirmed",
            )?,
            replicated_changes: counter(
                "holdall_replicated_changes_total",
                "Changes of objects that replication targets have",
            )?,
            replicated_bytes: counter("holdall_replicated_bytes_total", "Bytes sent to replication targets")?,
            replication_waiting: gauges(
                "holdall_replication_waiting",
                "Changes that wait for a replication target",
                &["bucket", "target"],
            )?,
            replication_lag: gauges(
                "holdall_replication_lag_seconds",
                "Age of the oldest change that waits for a replication target",
                &["bucket", "target"],
            )?,
            replication_failures: gauges(
                "holdall_replication_failures",
                "Versions that a replication target has refused, that were skipped, or whose copies are different",
                &["bucket", "target"],
            )?,
            events_dropped: counter(
                "holdall_events_dropped_total",
                "Events dropped because no receiver accepted them",
            )?,
            event_target_waiting: gauges(
                "holdall_event_target_waiting",
                "Events that wait for a target",
                TARGET,
            )?,
            event_target_oldest: gauges(
                "holdall_event_target_oldest_seconds",
                "Age of the oldest event that waits for a target",
                TARGET,
            )?,
            event_target_rate: float_gauges(
                "holdall_event_target_rate",
                "Events per second that a target has confirmed in the last minute",
                TARGET,
            )?,
            event_target_refused: gauges(
                "holdall_event_target_refused",
                "Events that a target has refused, and that wait for another attempt",
                TARGET,
            )?,
            event_target_failing: gauges(
                "holdall_event_target_failing",
                "1 if a target has not taken its last event",
                TARGET,
            )?,
            archived_bytes: counter("holdall_archived_bytes_total", "Bytes written to the archive")?,
            restored_bytes: counter("holdall_restored_bytes_total", "Bytes restored from the archive")?,
            old_server_requests: counters(
                "holdall_old_server_requests_total",
                "Requests to the old server of an import",
                &["result"],
            )?,
            part_store_requests: counters(
                "holdall_part_store_requests_total",
                "Requests to the part store",
                &["operation", "result"],
            )?,
            part_store_seconds: register(
                &registry,
                HistogramVec::new(
                    buckets(
                        "holdall_part_store_request_duration_seconds",
                        "Time until the part store answers",
                        SECONDS,
                    ),
                    &["operation"],
                ),
            )?,
            lifecycle_actions: counters(
                "holdall_lifecycle_actions_total",
                "Actions of lifecycle rules on versions and uploads",
                &["action", "outcome"],
            )?,
            lifecycle_lag_seconds: gauge(
                "holdall_lifecycle_lag_seconds",
                "Seconds since the oldest unprocessed key was due for a lifecycle rule",
            )?,
            copies_dropped: counter("holdall_copies_dropped_total", "Copies given up during a write")?,
            copies_bad: counter("holdall_copies_bad_total", "Copies that a read found damaged")?,
            reads_hedged: counter(
                "holdall_reads_hedged_total",
                "Reads that used a second copy because the first was slow",
            )?,
            hot_blocks_kept: counter(
                "holdall_hot_blocks_kept_total",
                "Blocks of slow volumes that were cached",
            )?,
            hot_blocks_read: counter("holdall_hot_blocks_read_total", "Reads of cached blocks")?,
            hot_blocks_evicted: counter(
                "holdall_hot_blocks_evicted_total",
                "Cached blocks that were evicted",
            )?,
            compression_content_bytes: counter(
                "holdall_compression_content_bytes_total",
                "Bytes before zstd",
            )?,
            compression_stored_bytes: counter("holdall_compression_stored_bytes_total", "Bytes after zstd")?,
            read_cache_hits: counter(
                "holdall_read_cache_hits_total",
                "Reads from the cache for content that is read often",
            )?,
            repaired_blobs: counter("holdall_repaired_blobs_total", "Blobs that got a new copy")?,
            repaired_bytes: counter("holdall_repaired_bytes_total", "Bytes of new copies")?,
            decoded_bytes: counter(
                "holdall_decoded_bytes_total",
                "Bytes of data that were calculated from parity",
            )?,
            recoded_blobs: counter("holdall_recoded_blobs_total", "Blobs that were recoded")?,
            recoded_bytes: counter("holdall_recoded_bytes_total", "Payload bytes of recoded blobs")?,
            blobs: gauges(
                "holdall_blobs",
                "Blobs by their number of copies on available volumes",
                &["copies"],
            )?,
            repair_queue: gauges(
                "holdall_repair_queue",
                "Blobs in the repair queue by their number of missing copies",
                &["missing"],
            )?,
            blobs_lost: gauge("holdall_blobs_lost", "Blobs without a good copy on any available volume")?,
            misplaced_copies: gauge(
                "holdall_misplaced_copies",
                "Copies on another volume than the assigned one",
            )?,
            quarantined_files: gauge("holdall_quarantined_files", "Damaged copies in quarantine")?,
            scrub: gauges(
                "holdall_scrub",
                "The last scrub: age in seconds, bytes read, damaged copies",
                &["of"],
            )?,
            job_states: gauges("holdall_job_state", "1 for the current state of a job", &["job", "state"])?,
            certificate_expiry: gauges(
                "holdall_certificate_expiry_timestamp_seconds",
                "End of a certificate of the listeners, in seconds since 1970",
                &["file"],
            )?,
            volume_capacity: gauges("holdall_volume_capacity_bytes", "Size of a volume's disk", VOLUME)?,
            volume_available: gauges(
                "holdall_volume_available_bytes",
                "Free space of a volume's disk",
                VOLUME,
            )?,
            volume_state: gauges(
                "holdall_volume_state",
                "1 for the requested state and the health of a volume",
                HEALTH,
            )?,
            volume_seconds: float_gauges(
                "holdall_volume_recent_seconds",
                "Moving average of the time that a volume takes for a read or a sync",
                &["volume", "path", "operation"],
            )?,
            engine_up: gauges(
                "holdall_engine_up",
                "1 if the database or the part store serves reads or writes",
                &["engine", "operation"],
            )?,
            engine_problems: gauges(
                "holdall_engine_problems",
                "Problems of the shared engines by kind",
                &["kind"],
            )?,
            // Without labels, a vector has no series until it is set, so a server with volumes does not show it.
            servers: gauges("holdall_servers", "Running servers that share the engines", &[])?,
            protection: ProtectionGauges::new(&registry)?,
            recovery: RecoveryGauges::new(&registry)?,
            health: HealthGauges::new(&registry)?,
            mails: counters("holdall_mails_total", "Outcomes of queued mail", &["outcome"])?,
            load: LoadMetrics::new(&registry)?,
            registry,
        };
        metrics.repair_queue(&[]);
        Ok(metrics)
    }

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
