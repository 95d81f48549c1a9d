//! The pages from which Prometheus reads the metrics of MinIO, in versions 2 and 3 of their names.
//!
//! The pages have the metrics of MinIO that mean the same here. Those for the whole server also have all metrics of Holdall.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use super::server_info;
use super::trace::minio_name;
use crate::api::admin::metrics_text;
use crate::api::s3::pipeline::Pipeline;
use crate::base::MAIN_CANONICAL_ID;
use crate::gateway::Admitted;
use crate::gateway::request::Request;
use crate::http::reply::Reply;
use crate::ops::Service;
use crate::ops::quota::BucketUsage;
use crate::policy::RequiredPermission;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;
use crate::store::VolumeStatus;

/// Pages of version 2, with the beginnings of the names on them, and whether they have the metrics of Holdall.
const PAGES: [(&str, &[&str], bool); 5] = [
    ("v2/metrics/cluster", &["cluster_", "s3_"], true),
    ("v2/metrics/node", &["node_", "s3_"], true),
    ("v2/metrics/bucket", &["bucket_"], false),
    ("v2/metrics/resource", &["node_drive_"], false),
    ("prometheus/metrics", &["cluster_", "s3_"], true),
];

/// Root of the pages of version 3. The rest of a path is the beginning of the names on its page.
const VERSION_3: &str = "metrics/v3";

/// Number of buckets that have metrics of their own.
const BUCKETS_MAX: usize = 10_000;

/// A metric of MinIO: its names in both versions, without `minio_`, and its values by their labels.
struct MinioMetric {
    names: (&'static str, &'static str),
    values: Vec<(String, u64)>,
}

/// Returns whether a path below `/minio/` is a page with metrics.
pub(super) fn is_page(path: &str) -> bool {
    PAGES.iter().any(|(page, ..)| *page == path)
        || path.strip_prefix(VERSION_3).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Answers a request for a page.
pub(super) async fn page(
    pipeline: &Pipeline,
    admitted: &Admitted<'_>,
    request: &Request<'_>,
    path: &str,
) -> Result<Reply, Error> {
    let (own, version_2) =
        (metrics_text(&pipeline.gateway.metrics), PAGES.iter().find(|(page, ..)| *page == path));
    let metrics = admitted.call("metrics", async |service, context| {
        let permission = RequiredPermission::new("admin:Prometheus", None, None);
        service.authorize_administration(&context, &permission, MAIN_CANONICAL_ID)?;
        let volumes = service.store().volumes().list();
        let mut all = of_server(service, &volumes);
        all.extend(of_volumes(&volumes));
        // The counts need every database. The other metrics matter most while one is unreachable.
        let omits_buckets = of_contents(service).await.map(|(counts, has_more)| {
            all.extend(counts);
            has_more
        });
        all.extend(of_requests(&own, if version_2.is_some() { "api" } else { "name" }));
        Ok((all, omits_buckets))
    });
    let (metrics, omits_buckets) = metrics.await?;
    let group = path.strip_prefix(VERSION_3).unwrap_or_default().trim_matches('/').replace('/', "_");
    let host = request.bytes("host").map(String::from_utf8_lossy).unwrap_or_default();
    let (mut text, mut is_known) = (String::new(), false);
    for MinioMetric { names: (old, new), values } in &metrics {
        let name = match version_2 {
            Some((_, beginnings, _)) if beginnings.iter().any(|beginning| old.starts_with(beginning)) => old,
            None if new.starts_with(&group) => new,
            _ => continue,
        };
        is_known = true;
        let kind = if old.starts_with("s3_") { "counter" } else { "gauge" };
        // Writing to a string cannot fail.
        let _ = writeln!(text, "# TYPE minio_{name} {kind}");
        for (labels, value) in values {
            let _ = writeln!(
                text,
                "minio_{name}{{{labels}{}}} {value}",
                label("server", &host).trim_end_matches(',')
            );
        }
    }
    if !is_known {
        let message =
            "Holdall does not have this group of MinIO's metrics. /minio/metrics/v3 has all metrics.";
        // A page that consists of counts fails with them.
        return Err(omits_buckets.err().unwrap_or_else(|| Error::with(ErrorCode::NotImplemented, message)));
    }
    let _ = match omits_buckets {
        Ok(false) => Ok(()),
        Ok(true) => writeln!(text, "# Only the first {BUCKETS_MAX} buckets have metrics of their own."),
        Err(_) => writeln!(text, "# Bucket and object counts are omitted: the metadata cannot be read."),
    };
    if version_2.map_or(group.is_empty(), |(.., has_own)| *has_own) {
        text.push_str(&own);
    }
    Ok(Reply::bytes("text/plain; version=0.0.4; charset=utf-8", text.into_bytes()))
}

/// Returns a label with a comma after it.
fn label(name: &str, value: &str) -> String {
    format!("{name}=\"{}\",", value.replace('\\', r"\\").replace('"', "\\\"").replace('\n', r"\n"))
}

/// Returns a metric without labels from its two names and its value.
fn unlabelled((old, new, value): (&'static str, &'static str, u64)) -> MinioMetric {
    MinioMetric { names: (old, new), values: vec![(String::new(), value)] }
}

/// Returns the metrics that count buckets and objects, and whether some buckets have none of their own.
async fn of_contents(service: &Service) -> Result<(Vec<MinioMetric>, bool), Error> {
    let info = service.server_info().await?;
    let (buckets, has_more) = service.first_bucket_usage(BUCKETS_MAX).await?;
    let totals = [
        ("cluster_bucket_total", "cluster_usage_objects_buckets_count", info.buckets),
        ("cluster_usage_total_bytes", "cluster_usage_objects_total_bytes", info.bytes),
        ("cluster_usage_object_total", "cluster_usage_objects_count", info.objects),
    ];
    Ok((totals.into_iter().map(unlabelled).chain(of_buckets(&buckets)).collect(), has_more))
}

fn of_server(service: &Service, volumes: &[VolumeStatus]) -> Vec<MinioMetric> {
    let sum = |figure: fn(&VolumeStatus) -> u64| volumes.iter().map(figure).sum::<u64>();
    let (total, free) = (sum(|volume| volume.capacity_bytes), sum(free_bytes));
    let (drives, online) =
        (sum(|_| 1), sum(|volume| u64::from(server_info::state(volume) == server_info::OK)));
    let pools = service.pools();
    let mut figures = vec![(
        "cluster_health_status",
        "cluster_erasure_set_overall_health",
        u64::from(service.check_ready().is_ok() && service.has_read_quorum()),
    )];
    // Servers that share a part store have no volumes, and zeros would look like a full disk.
    if drives > 0 {
        figures.extend([
            ("cluster_nodes_online_total", "cluster_health_nodes_online_count", 1),
            ("cluster_nodes_offline_total", "cluster_health_nodes_offline_count", 0),
            ("cluster_drive_total", "cluster_health_drives_count", drives),
            ("cluster_drive_online_total", "cluster_health_drives_online_count", online),
            ("cluster_drive_offline_total", "cluster_health_drives_offline_count", drives - online),
            ("cluster_capacity_raw_total_bytes", "cluster_health_capacity_raw_total_bytes", total),
            ("cluster_capacity_raw_free_bytes", "cluster_health_capacity_raw_free_bytes", free),
            (
                "cluster_capacity_usable_total_bytes",
                "cluster_health_capacity_usable_total_bytes",
                pools.iter().map(|pool| pool.usable_bytes).sum(),
            ),
            (
                "cluster_capacity_usable_free_bytes",
                "cluster_health_capacity_usable_free_bytes",
                pools.iter().map(|pool| pool.free_bytes).sum(),
            ),
        ]);
    }
    figures.into_iter().map(unlabelled).collect()
}

fn free_bytes(volume: &VolumeStatus) -> u64 {
    volume.available_bytes.unwrap_or_default()
}

fn of_volumes(volumes: &[VolumeStatus]) -> [MinioMetric; 3] {
    let metric = |names, figure: fn(&VolumeStatus) -> u64| {
        let value = |volume: &VolumeStatus| (label("drive", &volume.path.to_string_lossy()), figure(volume));
        MinioMetric { names, values: volumes.iter().map(value).collect() }
    };
    [
        metric(("node_drive_total_bytes", "system_drive_total_bytes"), |volume| volume.capacity_bytes),
        metric(("node_drive_free_bytes", "system_drive_free_bytes"), free_bytes),
        metric(("node_drive_used_bytes", "system_drive_used_bytes"), |volume| {
            volume.capacity_bytes.saturating_sub(free_bytes(volume))
        }),
    ]
}

fn of_buckets(buckets: &[BucketUsage]) -> [MinioMetric; 3] {
    let metric = |names, figure: fn(&BucketUsage) -> Option<u64>| {
        let value = |bucket: &BucketUsage| Some((label("bucket", &bucket.name), figure(bucket)?));
        MinioMetric { names, values: buckets.iter().filter_map(value).collect() }
    };
    [
        metric(("bucket_usage_total_bytes", "cluster_usage_buckets_total_bytes"), |bucket| {
            Some(bucket.bytes)
        }),
        metric(("bucket_usage_object_total", "cluster_usage_buckets_objects_count"), |bucket| {
            Some(bucket.objects)
        }),
        metric(("bucket_quota_total_bytes", "cluster_usage_buckets_quota_total_bytes"), |bucket| {
            bucket.quota.bytes
        }),
    ]
}

/// Returns the counters of requests, from the text with the metrics of Holdall. `api` is the label for the operation.
fn of_requests(own: &str, api: &str) -> [MinioMetric; 6] {
    let count = |line: &str| {
        let (operation, rest) =
            line.strip_prefix("holdall_requests_total{operation=\"")?.split_once("\",status=\"")?;
        let (status, count) = rest.split_once("\"} ")?;
        let is_s3 = Operation::ALL.iter().any(|known| *known != Operation::Iam && known.name() == operation);
        let name = is_s3.then(|| minio_name(operation))?;
        let name = if api == "api" { name.to_ascii_lowercase() } else { name.to_owned() };
        Some((label(api, &name), status.parse::<u16>().ok()?, count.parse::<u64>().ok()?))
    };
    let counts: Vec<_> = own.lines().filter_map(count).collect();
    let requests = |names, statuses: std::ops::Range<u16>| {
        let mut sums = BTreeMap::<String, u64>::new();
        for (labels, _, count) in counts.iter().filter(|(_, status, _)| statuses.contains(status)) {
            *sums.entry(labels.clone()).or_default() += count;
        }
        MinioMetric { names, values: sums.into_iter().collect() }
    };
    let bytes = |names, beginning: &str| {
        let value = own.lines().find_map(|line| line.strip_prefix(beginning)?.parse::<u64>().ok());
        MinioMetric { names, values: vec![(String::new(), value.unwrap_or_default())] }
    };
    [
        requests(("s3_requests_total", "api_requests_total"), 0..600),
        requests(("s3_requests_errors_total", "api_requests_errors_total"), 400..600),
        requests(("s3_requests_4xx_errors_total", "api_requests_4xx_errors_total"), 400..500),
        requests(("s3_requests_5xx_errors_total", "api_requests_5xx_errors_total"), 500..600),
        bytes(
            ("s3_traffic_received_bytes", "api_requests_traffic_received_bytes"),
            "holdall_received_bytes_total ",
        ),
        bytes(("s3_traffic_sent_bytes", "api_requests_traffic_sent_bytes"), "holdall_sent_bytes_total "),
    ]
}
