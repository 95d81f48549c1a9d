//! Storage systems that hold part files or the archive, and the clients of those that speak HTTP.

pub(crate) mod azure;
mod http;
pub(crate) mod s3;

use std::ops::Range;
use std::pin::Pin;

use bytes::Bytes;

/// Response of another storage system. The error is a reason for the log.
pub type RemoteFuture<'a, T> = Pin<Box<dyn Future<Output = Result<T, String>> + 'a>>;

/// Storage of another system: a map from names to immutable objects.
///
/// Implementations repeat a request themselves where this can help. All requests can be repeated safely.
pub trait RemoteStorage: Send + Sync {
    /// Writes an object, which is durable when this returns. `body` is its content in order.
    fn put<'a>(&'a self, name: &'a str, body: Vec<Bytes>) -> RemoteFuture<'a, ()>;
    /// Reads an object, or a range within it. Returns `None` if the object does not exist. If the object ends within the
    /// range, the result is shorter.
    fn get<'a>(&'a self, name: &'a str, range: Option<Range<u64>>) -> RemoteFuture<'a, Option<Bytes>>;
    /// Lists some names that begin with `prefix`. The list is empty only if there are none. Only the archive uses this.
    fn list<'a>(&'a self, prefix: &'a str) -> RemoteFuture<'a, Vec<String>> {
        Box::pin(std::future::ready(Err(format!(
            "this storage cannot list the names that begin with {prefix}"
        ))))
    }
    /// Returns the place of the storage, for messages.
    fn place(&self) -> String {
        "the storage".to_owned()
    }
    /// Deletes an object if it exists.
    fn delete<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, ()>;
}
