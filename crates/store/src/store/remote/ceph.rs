//! Part files in a pool of a Ceph cluster.

use std::io;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use bytes::BytesMut;
use tokio::sync::OnceCell;
use tokio::sync::mpsc::Sender;
use tokio::sync::oneshot;

use super::RemoteFuture;
use super::RemoteStorage;
use crate::client::storage::StorageRefusal;
use crate::sys::rados::Pool;
use crate::sys::rados::Rados;

/// Number of bytes of one read if the length of the object is unknown.
const READ_BYTES: u64 = 4 << 20;

/// Number of names on a page of a listing.
const PAGE_NAMES: usize = 1000;

/// Place of a pool, and the user who can write there.
#[derive(Debug, Clone)]
pub struct CephPool {
    /// Path of the configuration file of the cluster.
    pub configuration: String,
    /// Name of the user without `client.`.
    pub user: String,
    /// Name of the pool.
    pub pool: String,
}

/// Client of a pool. It connects when it is first used, and again if this failed.
pub struct CephStorage {
    place: CephPool,
    rados: Rados,
    connection: OnceCell<Arc<Pool>>,
}

impl CephStorage {
    /// Loads Ceph's client library. Sends no request.
    ///
    /// # Errors
    /// The library is not installed.
    pub fn new(place: CephPool) -> Result<Self, String> {
        Ok(Self { place, rados: Rados::load()?, connection: OnceCell::new() })
    }

    /// Starts a request, and waits for its result.
    async fn request<T: Send + 'static>(
        &self,
        start: impl FnOnce(&Pool, Box<dyn FnOnce(io::Result<T>) + Send>),
    ) -> Result<Option<T>, String> {
        let pool = self.connection.get_or_try_init(|| self.connect()).await?;
        let (reply, result) = oneshot::channel();
        // The caller may have stopped waiting.
        start(pool, Box::new(move |result| drop(reply.send(result))));
        match result.await {
            Ok(Ok(value)) => Ok(Some(value)),
            Ok(Err(error)) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Ok(Err(error)) => Err(describe(&self.place.pool, &error)),
            Err(_) => Err(format!("Ceph pool {}: the connection was closed", self.place.pool)),
        }
    }

    /// Connects on a thread of its own, because this can take seconds.
    async fn connect(&self) -> Result<Arc<Pool>, String> {
        let (reply, result) = oneshot::channel();
        let (place, rados) = (self.place.clone(), self.rados.clone());
        let connect =
            move || drop(reply.send(Pool::connect(rados, &place.configuration, &place.user, &place.pool)));
        let thread = std::thread::Builder::new().name("ceph-connect".to_owned());
        thread.spawn(connect).map_err(|error| error.to_string())?;
        let connected = result.await.unwrap_or_else(|_| Err("the connection failed".to_owned()));
        connected.map(Arc::new).map_err(|reason| format!("Ceph: {reason}"))
    }
}

/// Returns the reason for a failed request.
pub(super) fn describe(pool: &str, error: &io::Error) -> String {
    let reason = format!("Ceph pool {pool}: {error}");
    match error.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => StorageRefusal::Full.because(reason),
        _ => reason,
    }
}

impl RemoteStorage for CephStorage {
    fn put<'a>(&'a self, name: &'a str, body: Vec<Bytes>) -> RemoteFuture<'a, ()> {
        Box::pin(async move {
            self.request(|pool, done| pool.write(name, &body, done))
                .await?
                .ok_or("the pool does not exist".to_owned())
        })
    }

    fn get<'a>(&'a self, name: &'a str, range: Option<Range<u64>>) -> RemoteFuture<'a, Option<Bytes>> {
        Box::pin(async move {
            let read = async |offset, length: u64| {
                self.request(|pool, done| pool.read(name, offset, length as usize, done)).await
            };
            if let Some(range) = range {
                return Ok(read(range.start, range.end - range.start).await?.map(Bytes::from));
            }
            let mut object = BytesMut::new();
            loop {
                let Some(bytes) = read(object.len() as u64, READ_BYTES).await? else { return Ok(None) };
                object.extend_from_slice(&bytes);
                if (bytes.len() as u64) < READ_BYTES {
                    return Ok(Some(object.freeze()));
                }
            }
        })
    }

    fn list_all(&self, pages: Sender<Vec<String>>) -> RemoteFuture<'_, ()> {
        Box::pin(async move {
            let pool = Arc::clone(self.connection.get_or_try_init(|| self.connect()).await?);
            let (reply, result) = oneshot::channel();
            let list =
                move || drop(reply.send(pool.list(PAGE_NAMES, |page| pages.blocking_send(page).is_ok())));
            // The library has no asynchronous listing.
            let thread = std::thread::Builder::new().name("ceph-list".to_owned());
            thread.spawn(list).map_err(|error| error.to_string())?;
            let listed = result.await.unwrap_or_else(|_| Err(io::ErrorKind::Interrupted.into()));
            listed.map_err(|error| format!("Ceph pool {}: {error}", self.place.pool))
        })
    }

    fn place(&self) -> String {
        format!("Ceph pool {}", self.place.pool)
    }

    fn delete<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, ()> {
        Box::pin(async move { self.request(|pool, done| pool.remove(name, done)).await.map(|_| ()) })
    }
}
