//! Replication targets: `mc replicate add` creates one, and then adds a rule that names it.

use std::future::Future;
use std::pin::Pin;

use actix_web::http::StatusCode;
use serde::Deserialize;
use serde_json::Value;
use serde_json::json;

use super::call::Answer;
use super::call::Call;
use super::error::CallError;
use super::replication_status::TargetProgress;
use super::replication_status::progress_of;
use super::unsupported;
use crate::auth::Secret;
use crate::http::reply::Reply;
use crate::s3::date;
use crate::s3::error::Error;
use crate::s3::name::BucketName;
use crate::store::records::ReplicationTarget;

/// Replication targets of the server. `api::admin` implements this trait.
pub trait RemoteTargets: Send + Sync {
    /// Returns the targets of all buckets.
    fn list(&self) -> TargetFuture<'_, Vec<ReplicationTarget>>;

    /// Checks a target and adds it, or replaces the credentials of an existing one.
    fn add(&self, new: NewRemoteTarget) -> TargetFuture<'_, ReplicationTarget>;

    /// Removes a target with its rules, unless changes wait for it.
    fn remove(&self, id: String) -> TargetFuture<'_, ()>;
}

/// Boxed future of [`RemoteTargets`].
pub type TargetFuture<'a, T> = Pin<Box<dyn Future<Output = Result<T, Error>> + 'a>>;

/// A target to add.
pub struct NewRemoteTarget {
    /// Bucket that is copied.
    pub bucket: BucketName,
    /// URL of the bucket that gets the copies.
    pub url: String,
    /// Access key for the other server.
    pub access_key: String,
    /// Secret key for the other server.
    pub secret_key: Secret,
    /// Region of the other server.
    pub region: Option<String>,
}

/// A target, as clients send it.
#[derive(Deserialize, Default)]
#[serde(default)]
struct BucketTarget {
    endpoint: String,
    secure: bool,
    targetbucket: String,
    credentials: TargetCredentials,
    region: String,
    bandwidthlimit: i64,
    #[serde(rename = "replicationSync")]
    replication_sync: bool,
    storageclass: String,
    /// `off` asks for the bucket in the host name.
    path: String,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", default)]
struct TargetCredentials {
    access_key: String,
    secret_key: String,
}

/// Returns the source bucket, and the targets of the server.
fn source<'a>(call: &Call<'a>, action: &str) -> Result<(BucketName, &'a dyn RemoteTargets), CallError> {
    let bucket = call.bucket()?;
    call.authorize(action, Some(&bucket))?;
    let targets = call.remote_targets.ok_or_else(|| unsupported::error("admin/v3/replication"))?;
    Ok((bucket, targets))
}

pub(super) async fn add(call: &Call<'_>) -> Answer {
    let (bucket, targets) = source(call, "admin:SetBucketTarget")?;
    // The target gets the content of the bucket.
    call.service.authorize_for_bucket(&call.context, "s3:PutReplicationConfiguration", &bucket).await?;
    let new: BucketTarget = call.document().await?;
    let unsupported = [
        (new.bandwidthlimit > 0, "a limit for the bandwidth"),
        (new.replication_sync, "synchronous copies"),
        (!new.storageclass.is_empty(), "a storage class for copies"),
        (new.path == "off", "a setting that puts the bucket into the host name"),
    ];
    if let Some((_, what)) = unsupported.iter().find(|(is_set, _)| *is_set) {
        return Err(CallError::invalid(format!("Replication targets do not have {what}.")));
    }
    let scheme = if new.secure { "https" } else { "http" };
    let target = targets.add(NewRemoteTarget {
        bucket,
        url: format!("{scheme}://{}/{}", new.endpoint, new.targetbucket),
        access_key: new.credentials.access_key,
        secret_key: Secret::new(new.credentials.secret_key),
        region: Some(new.region).filter(|region| !region.is_empty()),
    });
    Ok(Reply::json(&target.await?.arn()))
}

pub(super) async fn list(call: &Call<'_>) -> Answer {
    let (bucket, targets) = source(call, "admin:GetBucketTarget")?;
    let (targets, progress) = (targets.list().await?, progress_of(call.pipeline, &bucket).await?);
    let targets = targets.iter().filter(|target| target.bucket == bucket.as_str());
    let documents =
        targets.map(|target| document(target, progress.iter().find(|own| own.arn == target.arn())));
    Ok(Reply::json(&documents.collect::<Vec<_>>()))
}

fn document(target: &ReplicationTarget, progress: Option<&TargetProgress>) -> Value {
    let last_copied = progress.and_then(|progress| progress.last_copied.clone());
    let (scheme, endpoint) = target.endpoint.split_once("://").unwrap_or(("http", &target.endpoint));
    json!({
        "sourcebucket": target.bucket,
        "endpoint": endpoint,
        "secure": scheme == "https",
        "credentials": { "accessKey": target.access_key },
        "targetbucket": target.remote_bucket,
        "arn": target.arn(),
        "type": "replication",
        "region": target.region,
        "isOnline": progress.is_some_and(|progress| progress.is_online),
        "lastOnline": last_copied.unwrap_or_else(|| date::iso(target.added)),
    })
}

pub(super) async fn remove(call: &Call<'_>) -> Answer {
    let (bucket, targets) = source(call, "admin:SetBucketTarget")?;
    let arn = call.parameter("arn");
    let all = targets.list().await?;
    let target = all.into_iter().find(|target| target.bucket == bucket.as_str() && target.arn() == arn);
    let target =
        target.ok_or_else(|| CallError::invalid(format!("The bucket {bucket} has no target {arn}.")))?;
    targets.remove(target.id).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}
