//! Sizes of the buckets: `mc stat BUCKET`.

use serde_json::Map;
use serde_json::Value;
use serde_json::json;

use super::call::Answer;
use super::call::Call;
use crate::http::reply::Reply;
use crate::s3::date;

pub(super) async fn info(call: &Call<'_>) -> Answer {
    call.authorize("admin:DataUsageInfo", None)?;
    let buckets = call.service.count_keys().await?;
    let (mut documents, mut keys, mut bytes) = (Map::<String, Value>::new(), 0, 0);
    for bucket in buckets {
        keys += bucket.keys;
        bytes += bucket.usage.bytes;
        let versions = if bucket.has_versions { bucket.usage.objects } else { 0 };
        let document =
            json!({ "size": bucket.usage.bytes, "objectsCount": bucket.keys, "versionsCount": versions });
        documents.insert(bucket.usage.name, document);
    }
    Ok(Reply::json(&json!({
        "lastUpdate": date::iso(call.service.clock().now()),
        "objectsCount": keys,
        "objectsTotalSize": bytes,
        "bucketsCount": documents.len(),
        "bucketsUsageInfo": documents,
    })))
}
