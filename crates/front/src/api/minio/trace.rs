//! `mc admin trace`: the live trace in the format of MinIO.
//!
//! The server applies the filters for kinds of calls, errors and durations. `mc` applies the others.

use std::collections::BTreeMap;
use std::time::Duration;

use actix_web::http::StatusCode;
use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::stream;
use serde_json::Map;
use serde_json::Value;
use serde_json::json;

use super::call::Answer;
use super::call::Call;
use super::error::CallError;
use crate::base::MAIN_CANONICAL_ID;
use crate::gateway::live_trace::TraceFollower;
use crate::gateway::live_trace::TracedRequest;
use crate::gateway::query::decoded;
use crate::gateway::redaction::HIDDEN;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::ops::LastingAccess;
use crate::s3::date;

const ACTION: &str = "admin:ServerTrace";

/// Types of entries. `mc` prints the first with its error text, which makes it fit for notices.
const NOTICE: u8 = 1;
const S3: u8 = 4;
const INTERNAL: u8 = 8;

/// Operations that have another name in MinIO.
const NAMES: [(&str, &str); 20] = [
    ("CreateBucket", "PutBucket"),
    ("CreateMultipartUpload", "NewMultipartUpload"),
    ("DeleteBucketReplication", "DeleteBucketReplicationConfig"),
    ("DeleteObjects", "DeleteMultipleObjects"),
    ("GetBucketLifecycleConfiguration", "GetBucketLifecycle"),
    ("GetBucketNotificationConfiguration", "GetBucketNotification"),
    ("GetBucketReplication", "GetBucketReplicationConfig"),
    ("GetObjectLockConfiguration", "GetBucketObjectLockConfig"),
    ("ListObjects", "ListObjectsV1"),
    ("ListParts", "ListObjectParts"),
    ("ListenBucketNotification", "ListenNotification"),
    ("PostObject", "PostPolicyBucket"),
    ("PutBucketLifecycleConfiguration", "PutBucketLifecycle"),
    ("PutBucketNotificationConfiguration", "PutBucketNotification"),
    ("PutBucketReplication", "PutBucketReplicationConfig"),
    ("PutObjectLockConfiguration", "PutBucketObjectLockConfig"),
    ("RestoreObject", "PostRestoreObject"),
    ("GetObjectAcl", "GetObjectACL"),
    ("UploadPart", "PutObjectPart"),
    ("UploadPartCopy", "CopyObjectPart"),
];

/// Returns the name that MinIO has for an operation of S3.
pub(super) fn minio_name(operation: &str) -> &str {
    NAMES.iter().find(|(own, _)| *own == operation).map_or(operation, |(_, name)| name)
}

/// A client that follows the trace.
struct TraceClient {
    follower: TraceFollower,
    access: LastingAccess,
    /// Name of this server in entries.
    node: String,
}

pub(super) fn follow(call: &Call<'_>) -> Answer {
    call.authorize(ACTION, None)?;
    let is_on = |name| call.parameter(name) == "true";
    let (s3, others, only_errors) =
        (is_on("s3") || is_on("all"), is_on("internal") || is_on("all"), is_on("err"));
    let threshold = go_duration(call.parameter("threshold"))
        .ok_or_else(|| CallError::invalid("The threshold must be a duration such as 5ms or 1m30s."))?;
    let node = call.request.bytes("host").map(String::from_utf8_lossy).unwrap_or_default().into_owned();
    let access = LastingAccess::new(&call.pipeline.service, call.caller, &call.context);
    if !s3 && !others {
        // `mc` does not read the body of an error here, so the reason is the only entry.
        let reason = "Holdall only traces requests: --call s3 or --call internal. `holdall job list` shows the background jobs.";
        return Ok(Reply::bytes("application/json", notice(&access, &node, reason).into_bytes()));
    }
    let filter = move |entry: &TracedRequest| {
        (if entry.is_s3 { s3 } else { others })
            && (!only_errors || entry.status >= 400)
            && Duration::from_micros(entry.micros) >= threshold
    };
    let follower = call.pipeline.gateway.live_trace.follow(Box::new(filter))?;
    let first = match call.service.shares_data() {
        true => notice(&access, &node, "The trace has the requests of this server only."),
        false => " ".to_owned(),
    };
    let rest = stream::unfold(TraceClient { follower, access, node }, |mut client| async {
        Some((client.next().await?, client))
    });
    let mut reply = Reply::empty(StatusCode::OK);
    reply.set("content-type", "text/event-stream");
    reply.body = ReplyBody::Stream(
        None,
        Box::pin(stream::iter([first]).chain(rest).map(|text| Ok(Bytes::from(text)))),
    );
    Ok(reply)
}

impl TraceClient {
    /// Returns the next entries, or a space after some time. `None` if the client has lost its permission, or the server stops.
    async fn next(&mut self) -> Option<String> {
        let batch = self.follower.next().await;
        if self.access.must_end() {
            return None;
        }
        self.access.require(ACTION, MAIN_CANONICAL_ID, None).await.ok()?;
        let mut text = " ".to_owned();
        for entry in &batch.entries {
            text += &(document(entry, &self.node).to_string() + "\n");
            // A full queue takes many milliseconds, in which the other requests of this thread would wait.
            tokio::task::coop::consume_budget().await;
        }
        if batch.dropped > 0 {
            let message =
                format!("{} requests are missing here, because the client reads too slowly.", batch.dropped);
            text += &notice(&self.access, &self.node, &message);
        }
        Some(text)
    }
}

/// Returns an entry with a message of the server.
fn notice(access: &LastingAccess, node: &str, message: &str) -> String {
    let time = date::iso(access.service.clock().now());
    json!({ "type": NOTICE, "nodename": node, "funcname": "holdall.Notice", "time": time, "error": message })
        .to_string()
        + "\n"
}

fn document(entry: &TracedRequest, node: &str) -> Value {
    let path = decoded(&entry.path).unwrap_or_else(|_| entry.path.as_str().into());
    let function = match (entry.is_s3, entry.path.strip_prefix("/minio/")) {
        (true, _) => format!("s3.{}", minio_name(&entry.operation)),
        (false, Some(call)) => format!("admin.{}", call.rsplit('/').next().unwrap_or_default()),
        (false, None) => format!("holdall.{}", entry.operation),
    };
    let mut request_headers = headers(&entry.request_headers);
    if let (Some(access_key), Some(value)) = (&entry.access_key, request_headers.get_mut("Authorization")) {
        *value = json!([format!("Credential={access_key}/, Signature={HIDDEN}")]);
    }
    let ended =
        date::parse_iso(&entry.time).map(|time| date::iso(time.plus(Duration::from_micros(entry.micros))));
    json!({
        "type": if entry.is_s3 { S3 } else { INTERNAL },
        "nodename": node,
        "funcname": function,
        "time": entry.time,
        "path": path,
        "dur": entry.micros * 1000,
        "bytes": entry.received + entry.sent,
        "http": {
            "request": {
                "time": entry.time,
                "proto": "HTTP/1.1",
                "method": entry.method,
                "path": path,
                "rawquery": entry.query,
                "headers": request_headers,
                "client": entry.client,
            },
            "response": { "time": ended, "headers": headers(&entry.reply_headers), "statuscode": entry.status },
            "stats": {
                "inputbytes": entry.received,
                "outputbytes": entry.sent,
                "latency": entry.micros * 1000,
                "timetofirstbyte": entry.head_micros * 1000,
            },
        },
    })
}

/// Returns headers with the capitals that Go gives them, which the filters of `mc` compare.
fn headers(headers: &BTreeMap<String, String>) -> Map<String, Value> {
    let capitalized = |name: &str| {
        let mut before = '-';
        let letter = |letter: char| match std::mem::replace(&mut before, letter) {
            '-' => letter.to_ascii_uppercase(),
            _ => letter,
        };
        name.chars().map(letter).collect::<String>()
    };
    headers.iter().map(|(name, value)| (capitalized(name), json!([value]))).collect()
}

/// Parses a duration as Go writes it, such as `1m30.5s`. An empty text is zero.
fn go_duration(text: &str) -> Option<Duration> {
    const UNITS: [(&str, f64); 7] =
        [("ns", 1e-9), ("µs", 1e-6), ("us", 1e-6), ("ms", 1e-3), ("s", 1.0), ("m", 60.0), ("h", 3600.0)];
    let (mut rest, mut seconds) = (text, 0.0);
    while !rest.is_empty() {
        let (number, after) =
            rest.split_at(rest.find(|letter: char| !letter.is_ascii_digit() && letter != '.')?);
        let (unit, factor) = UNITS.iter().find(|(unit, _)| after.starts_with(unit))?;
        seconds += number.parse::<f64>().ok()? * factor;
        rest = &after[unit.len()..];
    }
    Duration::try_from_secs_f64(seconds).ok()
}

#[cfg(test)]
#[path = "trace_tests.rs"]
mod tests;
