//! Quotas of buckets: `mc quota`.

use serde::Deserialize;
use serde::Serialize;

use super::call::Answer;
use super::call::Call;
use super::call::done;
use super::error::CallError;
use crate::http::reply::Reply;
use crate::policy::RequiredPermission;
use crate::store::records::Quota;

/// The only type of quota: writes that exceed it are refused.
const HARD: &str = "hard";

/// A quota in bytes; 0 means none. Older clients only know `quota`, newer ones also `size`.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct BucketQuota {
    quota: u64,
    size: u64,
    /// Bytes per second.
    rate: u64,
    /// Requests per second.
    requests: u64,
    #[serde(skip_serializing_if = "String::is_empty")]
    quotatype: String,
}

pub(super) async fn get(call: &Call<'_>) -> Answer {
    let bucket = call.bucket()?;
    call.authorize("admin:GetBucketQuota", Some(&bucket))?;
    let bytes = call.service.holding(bucket.as_str()).await?.quota.bytes;
    let quotatype = if bytes.is_some() { HARD.to_owned() } else { String::new() };
    let bytes = bytes.unwrap_or_default();
    Ok(Reply::json(&BucketQuota { quota: bytes, size: bytes, quotatype, ..BucketQuota::default() }))
}

pub(super) async fn set(call: &Call<'_>) -> Answer {
    const ACTION: &str = "admin:SetBucketQuota";
    let bucket = call.bucket()?;
    call.authorize(ACTION, Some(&bucket))?;
    call.service.require_not_denied(
        &call.context,
        &RequiredPermission::new("holdall:SetQuota", Some(&bucket), None),
    )?;
    let new: BucketQuota = call.plain_document()?;
    if new.rate > 0 || new.requests > 0 {
        let message =
            "Buckets have no limits for requests; HOLDALL_RATE_REQUESTS_PER_KEY limits each access key.";
        return Err(CallError::invalid(message));
    }
    let bytes = Some(new.size.max(new.quota)).filter(|bytes| *bytes > 0);
    let old = call.service.holding(bucket.as_str()).await?.quota;
    call.service.set_quota(bucket.as_str(), Quota { bytes, ..old }).await?;
    call.context.entry(ACTION, &format!("arn:aws:s3:::{bucket}")).changed();
    Ok(done())
}
