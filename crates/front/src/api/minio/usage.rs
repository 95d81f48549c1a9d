//! Sizes of the buckets: `mc stat BUCKET`. The call has no pages, so a long reply is streamed, with the totals at its end.

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::stream;
use serde_json::json;

use super::call::Answer;
use super::call::Call;
use crate::base::Timestamp;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::ops::server_info::KeyCounter;
use crate::s3::date;
use crate::s3::error::Error;

/// Writes the JSON document of the reply.
struct UsageWriter {
    counter: KeyCounter,
    begun: Timestamp,
    buckets: u64,
    keys: u64,
    bytes: u64,
}

impl UsageWriter {
    /// Returns the text for the next buckets, and the writer unless the document has ended.
    async fn next(mut self) -> Result<(String, Option<Self>), Error> {
        let ((page, has_more), mut text) = (self.counter.next_page().await?, String::new());
        for bucket in page {
            let versions = if bucket.has_versions { bucket.usage.objects } else { 0 };
            let sizes =
                json!({ "size": bucket.usage.bytes, "objectsCount": bucket.keys, "versionsCount": versions });
            let comma = if self.buckets == 0 { "" } else { "," };
            text += &format!("{comma}{}:{sizes}", json!(bucket.usage.name));
            self.buckets += 1;
            self.keys += bucket.keys;
            self.bytes += bucket.usage.bytes;
        }
        if has_more {
            return Ok((text, Some(self)));
        }
        let (Self { buckets, keys, bytes, .. }, begun) = (&self, date::iso(self.begun));
        text += &format!(
            r#"}},"lastUpdate":"{begun}","objectsCount":{keys},"objectsTotalSize":{bytes},"bucketsCount":{buckets}}}"#
        );
        Ok((text, None))
    }
}

pub(super) async fn info(call: &Call<'_>) -> Answer {
    call.authorize("admin:DataUsageInfo", None)?;
    let (counter, begun) = (call.service.count_keys(), call.service.clock().now());
    let (first, writer) = UsageWriter { counter, begun, buckets: 0, keys: 0, bytes: 0 }.next().await?;
    let first = format!(r#"{{"bucketsUsageInfo":{{{first}"#);
    if writer.is_none() {
        return Ok(Reply::bytes("application/json", first.into_bytes()));
    }
    let rest = stream::try_unfold(writer, async |writer| match writer {
        Some(writer) => writer.next().await.map(Some),
        None => Ok(None),
    });
    let pieces = stream::iter([Ok(first)]).chain(rest).map(|text| text.map(Bytes::from));
    Ok(Reply {
        body: ReplyBody::Stream(None, Box::pin(pieces)),
        ..Reply::bytes("application/json", Vec::new())
    })
}
