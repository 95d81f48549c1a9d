//! Requests to a storage system that speaks HTTP, and the meaning of their responses.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::stream;
use sha2::Digest;
use sha2::digest::Output;

use super::RemoteChunks;
use super::RemoteFuture;
use super::RemoteStorage;
use super::StorageRefusal;
use super::range_body::RangeBody;
use crate::client::BodyStream;
use crate::client::BufferedResponse;
use crate::client::ClientError;
use crate::client::ErrorReply;
use crate::client::OutgoingBody;
use crate::client::Retries;
use crate::client::StreamedResponse;
use crate::client::within;
use crate::sys::timer;

/// Time limit of an attempt that transfers no data.
pub(super) const BASE_TIME: Duration = match cfg!(test) {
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

/// Like [`send`], for a response of unknown length. The time limit applies to each pause in its body.
pub(super) async fn fetch(
    request: impl AsyncFn() -> Result<StreamedResponse, ClientError>,
) -> Result<BufferedResponse, ClientError> {
    let next = |mut body: BodyStream| async move {
        let chunk =
            timer::timeout(BASE_TIME, body.next()).await.map_err(|_| "no response in time".to_owned())?;
        Ok(chunk.transpose()?.map(|chunk| (chunk, body)))
    };
    let attempt = async || {
        let mut response = within(BASE_TIME, async { request().await?.success().await }).await?;
        response.body = stream::try_unfold(response.body, next).boxed_local();
        response.read().await.map_err(ClientError::Unavailable)
    };
    Retries::STORAGE.run(attempt).await
}

/// Sends a GET for a range, and returns its body while it arrives. `missing` is the error code for an object that does not exist.
pub(super) async fn get_chunks<'a>(
    storage: &'a dyn RemoteStorage,
    (range, bytes_max): (&Range<u64>, u64),
    missing: &str,
    request: impl AsyncFn() -> Result<StreamedResponse, ClientError>,
) -> Result<Option<RemoteChunks<'a>>, ClientError> {
    let attempt = async || match request().await?.success().await? {
        response @ StreamedResponse { status: 200 | 206, .. } => RangeBody::new(response, range, bytes_max),
        response => Err(ErrorReply::new(response.document().await?).into()),
    };
    let next = move |mut body: RangeBody| async move {
        let chunk = body.next().await.map_err(|reason| format!("{}: {reason}", storage.place()))?;
        Ok(chunk.map(|chunk| (chunk, body)))
    };
    match Retries::STORAGE.run(async || within(BASE_TIME, attempt()).await).await {
        Ok(body) => Ok(Some(stream::try_unfold(body, next).boxed_local())),
        // The object ends before the range begins.
        Err(ClientError::Status(reply)) if reply.response.status == 416 => {
            Ok(Some(stream::empty().boxed_local()))
        }
        Err(error) => if_missing(error, missing).map(|()| None),
    }
}

/// Sends a GET for the first byte of an object, which need not exist. A busy storage is not asked again.
pub(super) async fn probe(
    missing: &str,
    request: impl AsyncFn() -> Result<StreamedResponse, ClientError>,
) -> Result<(), ClientError> {
    let attempt = async || match request().await?.success().await {
        Err(error) if error.is_throttling() => Ok(Err(error)),
        response => Ok(Ok(response?.document().await?)),
    };
    read_object(Retries::QUICK.run(attempt).await.and_then(|response| response), None, missing).map(drop)
}

/// Boxes a request, and adds the place of the storage to its error.
pub(super) fn described<'a, T>(
    storage: &'a dyn RemoteStorage,
    request: impl Future<Output = Result<T, ClientError>> + 'a,
) -> RemoteFuture<'a, T> {
    Box::pin(async move { request.await.map_err(|error| describe(storage, &error)) })
}

/// Like [`described`] for a PUT, which can also fail because the storage is full.
pub(super) fn described_write<'a>(
    storage: &'a dyn RemoteStorage,
    request: impl Future<Output = Result<(), ClientError>> + 'a,
) -> RemoteFuture<'a, ()> {
    Box::pin(async move {
        request.await.map_err(|error| match error.reply().is_some_and(is_full) {
            true => StorageRefusal::Full.because(format_args!("{}: {error}", storage.place())),
            false => describe(storage, &error),
        })
    })
}

fn describe(storage: &dyn RemoteStorage, error: &ClientError) -> String {
    let reason = format!("{}: {error}", storage.place());
    if error.is_throttling() { StorageRefusal::Busy.because(reason) } else { reason }
}

/// Returns whether a write was refused because of full disks or a quota.
fn is_full(reply: &ErrorReply) -> bool {
    // MinIO has XMinioAdminBucketQuotaExceeded, and Ceph's gateway QuotaExceeded. Garage names its quota only in the message.
    reply.response.status == 507
        || reply.code == "XMinioStorageFull"
        || reply.code.ends_with("QuotaExceeded")
        || (reply.response.status == 403 && reply.message.contains("quota is reached"))
}

/// Names on one page of a listing, and the token of the next page.
pub(super) type NamePage = (Vec<String>, Option<String>);

/// Sends all pages of a listing to `pages`, unless the receiver is dropped. The token of the first page is empty.
pub(super) async fn send_pages(
    pages: tokio::sync::mpsc::Sender<Vec<String>>,
    list: impl AsyncFn(&str) -> Result<NamePage, ClientError>,
) -> Result<(), ClientError> {
    let mut token = String::new();
    loop {
        let (names, next) = list(&token).await?;
        match (pages.send(names).await, next) {
            (Ok(()), Some(next)) => token = next,
            _ => return Ok(()),
        }
    }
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
