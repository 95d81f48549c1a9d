//! Paths below `/minio/` that belong to MinIO's own API, and not to a bucket called `minio`: health checks, which
//! compose files and probes of its users request, and calls of its admin API, which `mc admin` sends.
//!
//! MinIO also has parameters of its own for requests of S3. Listings return metadata with `metadata=true`, `events` waits for events
//! (`crates/service/src/ops/bucket/listen.rs`), and `replication-metrics` shows the progress of copies. `extensions` refuses the others.
//!
//! A bucket called `minio` can exist, so only these exact paths are taken, and health checks and metrics only without a signature.
//!
//! `call` authenticates a call of the admin API, and `dispatch` has one line for each. The other files answer them with the functions of
//! `iam` and `ops`, so there is one set of users. The name of a user is also the id of its first access key.

mod access_keys;
mod call;
pub mod canned_policies;
mod directory;
mod dispatch;
mod entities;
mod error;
pub(crate) mod extensions;
mod groups;
mod metrics;
mod policies;
mod quota;
mod remote_targets;
mod replication_status;
mod server_info;
mod trace;
mod unsupported;
mod usage;
mod users;

use actix_web::http::StatusCode;

use crate::auth::UnverifiedCredentials;
use crate::gateway::request::Request;
use crate::http::reply::Reply;
use crate::ops::Service;
use crate::s3::error::Error;
use crate::s3::host::bucket_of;

pub use call::serve;
pub use remote_targets::NewRemoteTarget;
pub use remote_targets::RemoteTargets;
pub use remote_targets::TargetFuture;
pub(crate) use replication_status::ReplicationProgress;
pub(crate) use replication_status::TargetProgress;
pub(crate) use replication_status::replication_status;

/// A request for MinIO's own API.
pub enum MinioRequest {
    /// A call of the admin API or a request for metrics, which [`serve`] answers.
    Call,
    /// Another request, with its answer.
    Answered(Result<Reply, Error>),
}

/// Answers a request that is for MinIO's own API. Returns `None` for all others. Subdomains of `domains` are bucket
/// names, and their paths are keys.
pub fn answer(request: &Request<'_>, domains: &[String], service: &Service) -> Option<MinioRequest> {
    let call = request.path.strip_prefix("/minio/")?;
    let host = request.bytes("host").and_then(|host| std::str::from_utf8(host).ok());
    if host.is_some_and(|host| bucket_of(host, domains).is_some()) {
        return None;
    }
    if is_admin_call(call) {
        return Some(MinioRequest::Call);
    }
    let is_probe =
        matches!(request.method, "GET" | "HEAD") && request.with_head(UnverifiedCredentials::of).is_none();
    if !is_probe {
        return None;
    }
    if metrics::is_page(call) {
        return Some(MinioRequest::Call);
    }
    health(request, call, service).map(|status| MinioRequest::Answered(Ok(Reply::empty(status))))
}

/// Returns the status of a health check.
fn health(request: &Request<'_>, call: &str, service: &Service) -> Option<StatusCode> {
    let is_ready = match call {
        "health/live" => true,
        "health/cluster/read" => service.reads_and_serves().0 && service.has_read_quorum(),
        "health/ready" => service.reads_and_serves().1,
        "health/cluster" => service.check_ready().is_ok() && service.has_read_quorum(),
        _ => return None,
    };
    // With `maintenance=true`, the client asks whether other servers can serve the data without this one.
    let is_needed = request.query.get("maintenance") == Some("true") && !service.shares_data();
    Some(match is_ready {
        true if call == "health/cluster" && is_needed => StatusCode::PRECONDITION_FAILED,
        true => StatusCode::OK,
        false => StatusCode::SERVICE_UNAVAILABLE,
    })
}

/// Returns whether a path is a call such as `admin/v3/info`. All of them have a version.
fn is_admin_call(call: &str) -> bool {
    let path = call.strip_prefix("admin/v").or_else(|| call.strip_prefix("kms/v"));
    let version = path.and_then(|rest| rest.split_once('/'));
    version.is_some_and(|(number, _)| !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit()))
}
