//! Names, labels and help texts of the metrics. A help text is also the row of its metric in `docs/reference/metrics.md`.

use prometheus::GaugeVec;
use prometheus::Histogram;
use prometheus::HistogramOpts;
use prometheus::HistogramVec;
use prometheus::IntCounter;
use prometheus::IntCounterVec;
use prometheus::IntGauge;
use prometheus::IntGaugeVec;
use prometheus::Opts;

use super::Metrics;
use crate::sys::metrics_health::HealthGauges;
use crate::sys::metrics_load::LoadMetrics;
use crate::sys::metrics_protection::ProtectionGauges;
use crate::sys::metrics_recovery::RecoveryGauges;
use crate::sys::metrics_registry::MetricRegistry;
use crate::sys::metrics_registry::register;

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

impl Metrics {
    /// Registers all metrics. Fails only if two metrics have the same name.
    #[expect(clippy::too_many_lines, reason = "one entry for each metric")]
    pub fn new() -> Result<Self, prometheus::Error> {
        let registry = MetricRegistry::default();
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
                "S3 requests by operation and HTTP status",
                &["operation", "status"],
            )?,
            limited: counters(
                "holdall_limited_total",
                "Requests rejected by a rate limit, by setting; `attempts` stands for the limits on \
                 passwords and registrations",
                &["limit"],
            )?,
            failed_sign_ins: counters(
                "holdall_failed_sign_ins_total",
                "Requests with an invalid signature, by S3 error code",
                &["reason"],
            )?,
            request_seconds: register(
                &registry,
                HistogramVec::new(
                    buckets(
                        "holdall_request_seconds",
                        "Duration of S3 requests, to the end of the response",
                        SECONDS,
                    ),
                    &["operation"],
                ),
            )?,
            received_bytes: counter("holdall_received_bytes_total", "Bytes of request bodies")?,
            sent_bytes: counter("holdall_sent_bytes_total", "Bytes of response bodies")?,
            connections: gauge("holdall_connections", "Open connections")?,
            panics: counter(
                "holdall_panics_total",
                "Request handlers that panicked. Each one is a bug; please report it",
            )?,
            commits: counter("holdall_commits_total", "Metadata transactions committed")?,
            commit_group: histogram(
                "holdall_commit_group",
                "Transactions that shared one sync",
                GROUP_SIZES,
            )?,
            commit_seconds: histogram(
                "holdall_commit_seconds",
                "Duration of a metadata sync; in shared mode, of the whole commit",
                SECONDS,
            )?,
            events_delivered: counter(
                "holdall_events_delivered_total",
                "Notification events that their targets have acknowledged",
            )?,
            replicated_changes: counter(
                "holdall_replicated_changes_total",
                "Object changes delivered to replication targets",
            )?,
            replicated_bytes: counter("holdall_replicated_bytes_total", "Bytes sent to replication targets")?,
            replication_waiting: gauges(
                "holdall_replication_waiting",
                "Changes queued for a replication target, counted up to 10,000",
                &["bucket", "target"],
            )?,
            replication_lag: gauges(
                "holdall_replication_lag_seconds",
                "Age of the oldest change queued for a replication target",
                &["bucket", "target"],
            )?,
            replication_failures: gauges(
                "holdall_replication_failures",
                "Changes that a replication target rejected, skipped versions, and differences found by \
                 the last comparison",
                &["bucket", "target"],
            )?,
            events_dropped: counter(
                "holdall_events_dropped_total",
                "Notification events dropped because they were too old or the queue was full",
            )?,
            event_target_waiting: gauges(
                "holdall_event_target_waiting",
                "Events queued for a target, counted up to 10,000",
                TARGET,
            )?,
            event_target_oldest: gauges(
                "holdall_event_target_oldest_seconds",
                "Age of the oldest event queued for a target",
                TARGET,
            )?,
            event_target_rate: float_gauges(
                "holdall_event_target_rate",
                "Events per second that a target acknowledged in the last minute",
                TARGET,
            )?,
            event_target_refused: gauges(
                "holdall_event_target_refused",
                "Events that a target rejected and that wait for another attempt",
                TARGET,
            )?,
            event_target_failing: gauges(
                "holdall_event_target_failing",
                "1 if the last attempt failed or rejected events are queued; `holdall event-target \
                 list` shows the reason",
                TARGET,
            )?,
            archived_bytes: counter("holdall_archived_bytes_total", "Bytes moved to the archive")?,
            restored_bytes: counter("holdall_restored_bytes_total", "Bytes retrieved from the archive")?,
            old_server_requests: counters(
                "holdall_old_server_requests_total",
                "Requests to the source of an import: `done`, `missing` (the source lacks the object \
                 too), `refused` or `failed`",
                &["result"],
            )?,
            part_store_requests: counters(
                "holdall_part_store_requests_total",
                "Requests to the part store: `get`, `put` or `delete`; `ok` or `error`. Retries do not \
                 count, and a missing object is `ok`",
                &["operation", "result"],
            )?,
            part_store_seconds: register(
                &registry,
                HistogramVec::new(
                    buckets(
                        "holdall_part_store_request_duration_seconds",
                        "Duration of requests to the part store; for downloads, until the response begins",
                        SECONDS,
                    ),
                    &["operation"],
                ),
            )?,
            lifecycle_actions: counters(
                "holdall_lifecycle_actions_total",
                "Actions of lifecycle rules: `expire`, `transition` or `abort`; `done` or `failed`",
                &["action", "outcome"],
            )?,
            lifecycle_lag_seconds: gauge(
                "holdall_lifecycle_lag_seconds",
                "Time that the oldest due key has been waiting for the lifecycle job",
            )?,
            copies_dropped: counter(
                "holdall_copies_dropped_total",
                "Copies that a write abandoned because a volume failed or was too slow. Check that disk",
            )?,
            copies_bad: counter(
                "holdall_copies_bad_total",
                "Copies that a read found missing or damaged. Check that disk",
            )?,
            reads_hedged: counter(
                "holdall_reads_hedged_total",
                "Reads that also tried a second copy because the first was slow",
            )?,
            hot_blocks_kept: counter(
                "holdall_hot_blocks_kept_total",
                "Blocks of 64 KiB from slow volumes that were cached in memory",
            )?,
            hot_blocks_read: counter(
                "holdall_hot_blocks_read_total",
                "Reads of cached blocks of slow volumes",
            )?,
            hot_blocks_evicted: counter(
                "holdall_hot_blocks_evicted_total",
                "Cached blocks of slow volumes that were evicted",
            )?,
            compression_content_bytes: counter(
                "holdall_compression_content_bytes_total",
                "Bytes of bodies above `storage.inline_limit` that were written with compression on, as \
                 clients sent them",
            )?,
            compression_stored_bytes: counter(
                "holdall_compression_stored_bytes_total",
                "Bytes of bodies that were written with compression on, as stored, before copies and \
                 parity",
            )?,
            read_cache_hits: counter(
                "holdall_read_cache_hits_total",
                "Reads of up to 256 KiB that were served from the read cache",
            )?,
            repaired_blobs: counter(
                "holdall_repaired_blobs_total",
                "Blobs for which a repair or a move wrote a new copy",
            )?,
            repaired_bytes: counter("holdall_repaired_bytes_total", "Bytes written by repairs and moves")?,
            decoded_bytes: counter(
                "holdall_decoded_bytes_total",
                "Bytes computed from other shards because a shard was missing or damaged",
            )?,
            recoded_blobs: counter(
                "holdall_recoded_blobs_total",
                "Blobs that the job `recode` has converted",
            )?,
            recoded_bytes: counter(
                "holdall_recoded_bytes_total",
                "Payload bytes that the job `recode` has converted",
            )?,
            blobs: gauges(
                "holdall_blobs",
                "Blobs by their number of copies on available volumes, from the last census and kept up \
                 to date",
                &["copies"],
            )?,
            repair_queue: gauges(
                "holdall_repair_queue",
                "Blobs queued for repair, by their number of missing copies",
                &["missing"],
            )?,
            blobs_lost: gauge(
                "holdall_blobs_lost",
                "Blobs with neither an intact copy nor enough shards on the available volumes; a \
                 returning volume may have them. In shared mode, damaged parts",
            )?,
            misplaced_copies: gauge(
                "holdall_misplaced_copies",
                "Copies that the last census found on the wrong volume; they are being moved",
            )?,
            quarantined_files: gauge("holdall_quarantined_files", "Damaged copies in `quarantine/`")?,
            scrub: gauges(
                "holdall_scrub",
                "The last scrub: `age_seconds`, `bytes` read and `bad` copies",
                &["of"],
            )?,
            job_states: gauges(
                "holdall_job_state",
                "1 for the current state of a job: `idle`, `running`, `paused` or `failed`. Prometheus \
                 renames the label `job` to `exported_job`",
                &["job", "state"],
            )?,
            certificate_expiry: gauges(
                "holdall_certificate_expiry_timestamp_seconds",
                "Expiry date of a listener's certificate, in seconds since 1970",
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
                "1 for the current state (`active`, `draining`) and health (`healthy`, `suspect`, \
                 `read_only`, `failed`, `probing`, `absent`) of a volume",
                HEALTH,
            )?,
            volume_seconds: float_gauges(
                "holdall_volume_recent_seconds",
                "Moving average of the duration of one operation on a volume: `read` of a chunk or \
                 `sync` of a part",
                &["volume", "path", "operation"],
            )?,
            engine_up: gauges(
                "holdall_engine_up",
                "In shared mode, 1 if the `database` or the `part_store` serves a `read` or a `write`",
                &["engine", "operation"],
            )?,
            engine_problems: gauges(
                "holdall_engine_problems",
                "In shared mode: `doubt` (a second primary or part store), `unsafe_setting` of the \
                 database, `differing_setting` of the servers, `unfinished_move` of buckets",
                &["kind"],
            )?,
            // Without labels, a vector has no series until it is set, so a server with volumes does not show it.
            servers: gauges("holdall_servers", "In shared mode, the number of running servers", &[])?,
            protection: ProtectionGauges::new(&registry)?,
            recovery: RecoveryGauges::new(&registry)?,
            health: HealthGauges::new(&registry)?,
            mails: counters(
                "holdall_mails_total",
                "Mail that was `sent`, `deferred` (each attempt), `refused` permanently, `expired`, or \
                 not queued because of an `overflow`",
                &["outcome"],
            )?,
            load: LoadMetrics::new(&registry)?,
            registry,
        };
        metrics.repair_queue(&[]);
        Ok(metrics)
    }
}
