//! Storage systems that hold part files or the archive, and the clients of those that speak HTTP.

pub mod azure;
mod http;
mod range_body;
mod refusal;
pub mod s3;
mod s3_versions;
pub mod url;

use std::ops::Range;
use std::pin::Pin;

use bytes::Bytes;
use futures_util::Stream;
use futures_util::StreamExt as _;
use futures_util::stream;
use tokio::sync::mpsc::Sender;

pub use refusal::StorageRefusal;

/// Response of another storage system. The error is a reason for the log.
pub type RemoteFuture<'a, T> = Pin<Box<dyn Future<Output = Result<T, String>> + 'a>>;

/// Bytes of an object in another storage system, in order. No bytes follow an error.
pub type RemoteChunks<'a> = Pin<Box<dyn Stream<Item = Result<Bytes, String>> + 'a>>;

/// Storage of another system: a map from names to immutable objects.
///
/// Implementations repeat a request themselves where this can help. All requests can be repeated safely.
pub trait RemoteStorage: Send + Sync {
    /// Writes an object, which is durable when this returns. `body` is its content in order.
    fn put<'a>(&'a self, name: &'a str, body: Vec<Bytes>) -> RemoteFuture<'a, ()>;
    /// Reads an object, or a range within it. Returns `None` if the object does not exist. If the object ends within the
    /// range, the result is shorter.
    fn get<'a>(&'a self, name: &'a str, range: Option<Range<u64>>) -> RemoteFuture<'a, Option<Bytes>>;
    /// Reads a range like [`Self::get`], in chunks of at most `bytes_max` bytes, which is all that the caller has memory for.
    /// If the chunks end with an error, the caller asks for the rest again. The default sends one request for each chunk.
    fn get_chunks<'a>(
        &'a self,
        name: &'a str,
        range: Range<u64>,
        bytes_max: u64,
    ) -> RemoteFuture<'a, Option<RemoteChunks<'a>>> {
        let read = move |from: u64| async move {
            let end = range.end.min(from.saturating_add(bytes_max.max(1)));
            let Some(bytes) = self.get(name, Some(from..end)).await? else { return Ok(None) };
            let next = (bytes.len() as u64 == end - from && end < range.end).then_some(end);
            Ok::<_, String>(Some((bytes, next)))
        };
        Box::pin(async move {
            let Some((first, next)) = read(range.start).await? else { return Ok(None) };
            let others = stream::try_unfold(next, move |from| async move {
                let Some(from) = from else { return Ok(None) };
                read(from).await?.map(Some).ok_or_else(|| format!("{name} was deleted while it was read"))
            });
            Ok(Some(stream::iter([Ok(first)]).chain(others).boxed_local()))
        })
    }
    /// Finds out whether the storage answers a read of this object, which need not exist. It does not wait for a busy storage.
    fn probe<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, ()> {
        Box::pin(async move { self.get(name, Some(0..1)).await.map(drop) })
    }
    /// Lists some names that begin with `prefix`. The list is empty only if there are none. Only the archive uses this.
    fn list<'a>(&'a self, prefix: &'a str) -> RemoteFuture<'a, Vec<String>> {
        Box::pin(std::future::ready(Err(format!(
            "this storage cannot list the names that begin with {prefix}"
        ))))
    }
    /// Sends the names of all objects to `pages`, about a thousand at a time and in any order. Ends early if the receiver is
    /// dropped. Only the sweep and the check of a part store use this.
    fn list_all(&self, _pages: Sender<Vec<String>>) -> RemoteFuture<'_, ()> {
        Box::pin(std::future::ready(Err("this storage cannot list its objects".to_owned())))
    }
    /// Returns whether an object has the id of a version, so that a deletion frees no space.
    fn has_version<'a>(&'a self, _name: &'a str) -> RemoteFuture<'a, bool> {
        Box::pin(std::future::ready(Ok(false)))
    }
    /// Returns the place of the storage, for messages.
    fn place(&self) -> String {
        "the storage".to_owned()
    }
    /// Deletes an object if it exists.
    fn delete<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, ()>;
}
