//! `mc replicate status`: what the replication targets of a bucket have received, and what they lack.

use serde_json::Map;
use serde_json::Value;
use serde_json::json;

use super::remote_targets::TargetFuture;
use crate::api::s3::pipeline::Pipeline;
use crate::auth::PayloadVerification;
use crate::gateway::Admitted;
use crate::gateway::request::Request;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::s3::error::Error;
use crate::s3::name::BucketName;
use crate::s3::target::Route;

/// Progress of the replication targets of the server. `api::admin` implements this trait.
pub trait ReplicationProgress: Send + Sync {
    /// Returns the progress of each target of a bucket.
    fn of_bucket<'a>(&'a self, bucket: &'a BucketName) -> TargetFuture<'a, Vec<TargetProgress>>;
}

/// Progress of one target.
pub struct TargetProgress {
    pub arn: String,
    /// False if the last attempt has failed, or if no rule uses the target.
    pub is_online: bool,
    /// Changes and bytes that this server has copied since it started.
    pub copied: (u64, u64),
    /// Changes and bytes that wait.
    pub waiting: (u64, u64),
    /// Number of changes that the target has refused, and of versions that cannot be copied.
    pub failed: u64,
    pub last_copied: Option<String>,
}

pub(super) async fn progress_of(
    pipeline: &Pipeline,
    bucket: &BucketName,
) -> Result<Vec<TargetProgress>, Error> {
    match &pipeline.replication_progress {
        Some(progress) => progress.of_bucket(bucket).await,
        None => Ok(Vec::new()),
    }
}

/// Answers GetBucketReplication with the parameter `replication-metrics`. It needs the same permission, and a bucket with rules.
pub(crate) async fn replication_status(
    pipeline: &Pipeline,
    admitted: &Admitted<'_>,
    request: &Request<'_>,
    route: &Route,
    payload: PayloadVerification,
    body: &mut RequestBody,
) -> Result<Reply, Error> {
    pipeline.run(admitted, request, route, payload, body).await?;
    let targets = match &route.target.bucket {
        Some(bucket) => progress_of(pipeline, bucket).await?,
        None => Vec::new(),
    };
    let mut all = figures(&targets);
    let of_target = |target: &TargetProgress| (target.arn.clone(), figures(std::slice::from_ref(target)));
    all["Stats"] = targets.iter().map(of_target).collect::<Map<_, _>>().into();
    if request.query.get("replication-metrics") != Some("2") {
        return Ok(Reply::json(&all));
    }
    let uptime = pipeline.service.clock().now().since(pipeline.started).as_secs();
    let host = request.bytes("host").map(String::from_utf8_lossy).unwrap_or_default();
    let node = json!({ "nodeName": host, "uptime": uptime, "queueStats": all["queued"] });
    Ok(Reply::json(&json!({ "uptime": uptime, "currStats": all, "queueStats": { "nodes": [node] } })))
}

/// Returns the sums of these targets. MinIO counts the failures of periods, and Holdall those that are not resolved. They stand for
/// each period, so that none reports zero while copies are missing.
fn figures(targets: &[TargetProgress]) -> Value {
    let sum = |figure: fn(&TargetProgress) -> u64| targets.iter().map(figure).sum::<u64>();
    let (waiting, waiting_bytes) = (sum(|target| target.waiting.0), sum(|target| target.waiting.1));
    let failed = json!({ "count": sum(|target| target.failed) });
    json!({
        "replicationCount": sum(|target| target.copied.0),
        "completedReplicationSize": sum(|target| target.copied.1),
        "pendingReplicationCount": waiting,
        "pendingReplicationSize": waiting_bytes,
        "failedReplicationCount": failed["count"],
        "failed": { "lastMinute": failed, "lastHour": failed, "totals": failed },
        "queued": { "curr": { "count": waiting, "bytes": waiting_bytes } },
    })
}
