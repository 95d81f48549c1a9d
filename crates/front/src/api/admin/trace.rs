//! The live trace for `holdall trace`: a reply without an end, with one JSON document on each line.

use std::convert::Infallible;

use actix_web::HttpResponse;
use actix_web::http::header;
use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::stream;
use serde::Deserialize;
use serde::Serialize;

use super::error::AdminError;
use super::error::AdminErrorKind;
use super::handler::AdminRequest;
use super::handler::Sender;
use crate::gateway::live_trace::TraceBatch;
use crate::gateway::live_trace::TracedRequest;
use crate::gateway::query::Query;
use crate::gateway::query::decoded;

/// Maximum number of parameters. Each request of the server is compared with all of them.
const CONDITIONS_MAX: usize = 100;

/// A line of the trace.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TraceLine {
    Request(Box<TracedRequest>),
    /// Number of requests that are missing here, because the client reads too slowly.
    Dropped(u64),
    /// A remark about the trace.
    Notice(String),
}

/// The requests that a client wants. A request must match each field, and one item of each list that is not empty.
#[derive(Default)]
struct TraceConditions {
    only_errors: bool,
    micros_min: u64,
    statuses: Vec<u16>,
    methods: Vec<String>,
    operations: Vec<String>,
    access_keys: Vec<String>,
    /// Beginnings of the decoded path, without its first slash.
    paths: Vec<String>,
}

impl TraceConditions {
    fn parse(query: &str) -> Result<Self, AdminError> {
        let (query, mut all) = (Query::parse(query)?, Self::default());
        if query.names().count() > CONDITIONS_MAX {
            return Err(AdminError::invalid(format!("a trace can have up to {CONDITIONS_MAX} conditions")));
        }
        for (name, value) in query.parameters() {
            let invalid =
                || AdminError::invalid(format!("{name}={value} is not a valid condition of a trace"));
            match name {
                "errors" => all.only_errors = value.parse().map_err(|_| invalid())?,
                "min_micros" => all.micros_min = value.parse().map_err(|_| invalid())?,
                "status" => all.statuses.push(value.parse().map_err(|_| invalid())?),
                "method" => all.methods.push(value.to_owned()),
                "operation" => all.operations.push(value.to_owned()),
                "access_key" => all.access_keys.push(value.to_owned()),
                "path" => all.paths.push(value.strip_prefix('/').unwrap_or(value).to_owned()),
                _ => return Err(invalid()),
            }
        }
        Ok(all)
    }

    fn matches(&self, entry: &TracedRequest) -> bool {
        fn allows<T>(list: &[T], matches: impl Fn(&T) -> bool) -> bool {
            list.is_empty() || list.iter().any(matches)
        }
        let path = entry.path.strip_prefix('/').unwrap_or_default();
        (!self.only_errors || entry.status >= 400)
            && entry.micros >= self.micros_min
            && allows(&self.statuses, |status| *status == entry.status)
            && allows(&self.methods, |method| method.eq_ignore_ascii_case(&entry.method))
            && allows(&self.operations, |operation| operation.eq_ignore_ascii_case(&entry.operation))
            && allows(&self.access_keys, |key| entry.access_key.as_ref() == Some(key))
            && allows(&self.paths, |start| decoded(path).is_ok_and(|path| path.starts_with(start.as_str())))
    }
}

/// Handles a request for the trace.
pub(super) fn follow(request: &AdminRequest<'_>) -> Result<HttpResponse, AdminError> {
    // The credentials of a console session can end while the reply goes on.
    if let Sender::Administrator(_) = request.sender {
        let message = "only the admin listener has the trace; `mc admin trace` gets it with a policy";
        return Err(AdminError::new(AdminErrorKind::Forbidden, message));
    }
    let conditions = TraceConditions::parse(request.query)?;
    let pipeline = request.state.pipeline.upgrade();
    let pipeline =
        pipeline.ok_or_else(|| AdminError::new(AdminErrorKind::Unavailable, "the server is stopping"))?;
    let follower = pipeline.gateway.live_trace.follow(Box::new(move |entry| conditions.matches(entry)));
    let follower = follower.map_err(|error| AdminError::new(AdminErrorKind::Conflict, error.message))?;
    let scope = match pipeline.service.shares_data() {
        true => "the trace has begun; it has the requests of this server only",
        false => "the trace has begun",
    };
    let first = text([TraceLine::Notice(scope.to_owned())].into_iter());
    let rest = stream::unfold(follower, |follower| async { Some((lines(&follower.next().await), follower)) });
    Ok(HttpResponse::Ok()
        .insert_header((header::CONTENT_TYPE, "application/x-ndjson"))
        .insert_header((header::CACHE_CONTROL, "no-store"))
        .streaming(stream::iter([first]).chain(rest).map(Ok::<_, Infallible>)))
}

fn lines(batch: &TraceBatch) -> Bytes {
    let requests =
        batch.entries.iter().map(|entry| TraceLine::Request(Box::new(TracedRequest::clone(entry))));
    text(requests.chain((batch.dropped > 0).then_some(TraceLine::Dropped(batch.dropped))))
}

/// Returns the lines as JSON. Without any, it returns an empty line, because only a write shows whether the client is still there.
fn text(lines: impl Iterator<Item = TraceLine>) -> Bytes {
    // Serialization into memory fails only for types that cannot be serialized at all.
    let lines: Vec<String> = lines.map(|line| serde_json::to_string(&line).unwrap_or_default()).collect();
    (lines.join("\n") + "\n").into()
}

#[cfg(test)]
#[path = "trace_tests.rs"]
mod tests;
