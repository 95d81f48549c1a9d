//! Requests to a storage system that speaks HTTP, and the meaning of their responses.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use sha2::Digest;
use sha2::digest::Output;

use super::RemoteFuture;
use super::RemoteStorage;
use crate::client::BufferedResponse;
use crate::client::ClientError;
use crate::client::ErrorReply;
use crate::client::OutgoingBody;
use crate::client::Retries;
use crate::client::StreamedResponse;
use crate::client::within;

/// Time limit of an attempt that transfers no data.
const BASE_TIME: Duration = match cfg!(test) {
    true => Duration::from_secs(2),
    false => Duration::from_secs(10),
};

/// Minimum transfer rate of part files in bytes per second. Clients wait for them.
pub(super) const PARTS_RATE_MIN: u64 = 1 << 20;

/// Sends a request, and repeats it after transient errors. `seconds` is the additional time for its data.
pub(super) async fn send(
    seconds: u64,
    request: impl AsyncFn() -> Result<StreamedResponse, ClientError>,
) -> Result<BufferedResponse, ClientError> {
    let attempt = async || request().await?.success().await?.read().await.map_err(ClientError::Unavailable);
    Retries::STORAGE.run(async || within(BASE_TIME + Duration::from_secs(seconds), attempt()).await).await
}

/// Boxes a request, and adds the place of the storage to its error.
pub(super) fn described<'a, T>(
    storage: &'a dyn RemoteStorage,
    request: impl Future<Output = Result<T, ClientError>> + 'a,
) -> RemoteFuture<'a, T> {
    Box::pin(async move { request.await.map_err(|error| format!("{}: {error}", storage.place())) })
}

/// Returns the number of bytes that a request transfers.
pub(super) fn transferred(body: &[Bytes], range: Option<&Range<u64>>) -> u64 {
    body.iter().map(|segment| segment.len() as u64).sum::<u64>()
        + range.map_or(0, |range| range.end - range.start)
}

/// Returns a body that is sent without copying its segments together.
pub(super) fn segments(body: &[Bytes]) -> OutgoingBody {
    let segments: Vec<_> = body.iter().cloned().map(Ok).collect();
    OutgoingBody::Stream(transferred(body, None), Box::pin(futures_util::stream::iter(segments)))
}

/// Returns the digest of a body. Other requests of this thread continue between the segments.
pub(super) async fn digest<D: Digest>(body: &[Bytes]) -> Output<D> {
    let mut digest = D::new();
    for segment in body {
        digest.update(segment);
        tokio::task::yield_now().await;
    }
    digest.finalize()
}

/// Returns the result of a PUT. Only the status `durable` promises that the object is stored.
pub(super) fn stored(response: BufferedResponse, durable: u16) -> Result<(), ClientError> {
    if response.status == durable { Ok(()) } else { Err(ErrorReply::new(response).into()) }
}

/// Returns the result of a GET. `missing` is the error code for an object that does not exist.
pub(super) fn read_object(
    response: Result<BufferedResponse, ClientError>,
    range: Option<Range<u64>>,
    missing: &str,
) -> Result<Option<Bytes>, ClientError> {
    match (response, range) {
        // The server ignores ranges.
        (Ok(BufferedResponse { status: 200, body, .. }), Some(range)) => {
            let end = range.end.min(body.len() as u64);
            Ok(Some(body.slice(range.start.min(end) as usize..end as usize)))
        }
        (Ok(BufferedResponse { status: 200 | 206, body, .. }), _) => Ok(Some(body)),
        (Ok(response), _) => Err(ErrorReply::new(response).into()),
        // The object ends before the range begins.
        (Err(ClientError::Status(reply)), _) if reply.response.status == 416 => Ok(Some(Bytes::new())),
        (Err(error), _) => if_missing(error, missing).map(|()| None),
    }
}

/// Accepts the error for an object that does not exist. A missing bucket or container has another code.
pub(super) fn if_missing(error: ClientError, missing: &str) -> Result<(), ClientError> {
    if error.code() == missing { Ok(()) } else { Err(error) }
}

#[cfg(test)]
#[path = "http_tests.rs"]
mod tests;
