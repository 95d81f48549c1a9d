//! The storage as the requests of a connection see it: each request is watched and counted.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::stream;
use tokio::sync::mpsc::Sender;

use super::RemoteChunks;
use super::RemoteFuture;
use super::RemoteStorage;
use super::health::StorageHealth;

/// Storage whose requests pass its [`StorageHealth`].
pub(super) struct WatchedStorage(pub(super) Arc<StorageHealth>);

/// Response that is being received. It is counted when it is dropped, because it can still break off.
struct CountedChunks<'a> {
    health: &'a Arc<StorageHealth>,
    chunks: RemoteChunks<'a>,
    /// Time until the response began. The rest depends on the client of the download.
    time: Duration,
    has_failed: bool,
}

impl Drop for CountedChunks<'_> {
    fn drop(&mut self) {
        self.health.role().count("get", !self.has_failed, self.time);
    }
}

impl WatchedStorage {
    async fn send<T>(&self, operation: &'static str, request: RemoteFuture<'_, T>) -> Result<T, String> {
        let (answer, time) = self.0.send(operation, request).await?;
        self.0.role().count(operation, true, time);
        Ok(answer)
    }
}

#[deny(clippy::missing_trait_methods, reason = "a default would hide the method of the storage")]
impl RemoteStorage for WatchedStorage {
    fn put<'a>(&'a self, name: &'a str, body: Vec<Bytes>) -> RemoteFuture<'a, ()> {
        Box::pin(async move {
            let result = self.send("put", self.0.storage.put(name, body)).await;
            self.0.record_write(name, result.as_ref().copied());
            result
        })
    }

    fn get<'a>(&'a self, name: &'a str, range: Option<Range<u64>>) -> RemoteFuture<'a, Option<Bytes>> {
        Box::pin(self.send("get", self.0.storage.get(name, range)))
    }

    fn get_chunks<'a>(
        &'a self,
        name: &'a str,
        range: Range<u64>,
        bytes_max: u64,
    ) -> RemoteFuture<'a, Option<RemoteChunks<'a>>> {
        let health = &self.0;
        Box::pin(async move {
            let (chunks, time) =
                health.send("get", health.storage.get_chunks(name, range, bytes_max)).await?;
            let Some(chunks) = chunks else {
                health.role().count("get", true, time);
                return Ok(None);
            };
            let counted = CountedChunks { health, chunks, time, has_failed: false };
            let chunks = stream::unfold(counted, |mut counted| async move {
                let chunk = counted.health.watch(async { counted.chunks.next().await.transpose() }).await;
                counted.has_failed |= chunk.is_err();
                Some((chunk.transpose()?, counted))
            });
            Ok(Some(chunks.boxed_local()))
        })
    }

    fn probe<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, ()> {
        Box::pin(self.send("get", self.0.storage.probe(name)))
    }

    fn list<'a>(&'a self, prefix: &'a str) -> RemoteFuture<'a, Vec<String>> {
        Box::pin(self.send("get", self.0.storage.list(prefix)))
    }

    fn list_all(&self, pages: Sender<Vec<String>>) -> RemoteFuture<'_, ()> {
        // A listing waits for its receiver, so its duration says nothing about the storage.
        self.0.storage.list_all(pages)
    }

    fn has_version<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, bool> {
        Box::pin(self.send("get", self.0.storage.has_version(name)))
    }

    fn place(&self) -> String {
        self.0.storage.place()
    }

    fn delete<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, ()> {
        Box::pin(self.send("delete", self.0.storage.delete(name)))
    }
}
