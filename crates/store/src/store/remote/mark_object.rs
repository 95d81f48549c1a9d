//! The object of a part store that names its deployment and its database.

use std::sync::Arc;
use std::sync::Weak;

use futures_util::future::BoxFuture;

use super::RemoteStorage;
use super::connection::Connection;
use super::connection::Response;
use crate::meta::MarkStore;
use crate::store::Error;

/// Name of the object. That of a further database continues with a hyphen and its name.
pub(super) const DEPLOYMENT: &str = "deployment";

/// Maximum length of the object. A mark has a few KiB.
const BYTES_MAX: u64 = 256 << 10;

pub(super) struct MarkObject {
    /// A weak reference, because the tasks of the database end after the store is closed.
    pub(super) connection: Weak<Connection>,
    pub(super) url: String,
    pub(super) name: String,
}

pub(super) fn read(connection: &Connection, name: String) -> Response<Option<Vec<u8>>> {
    connection.start(async move |storage: Arc<dyn RemoteStorage>| {
        Ok(storage.get(&name, Some(0..BYTES_MAX)).await?.map(|mark| mark.to_vec()))
    })
}

pub(super) fn write(connection: &Connection, name: String, mark: Vec<u8>) -> Response<()> {
    connection.start(async move |storage: Arc<dyn RemoteStorage>| storage.put(&name, vec![mark.into()]).await)
}

fn answer<T: Send + 'static>(response: Option<Response<T>>) -> BoxFuture<'static, Result<T, String>> {
    Box::pin(async move {
        response.ok_or("the server is stopping")?.wait().await.map_err(|error| match error {
            Error::Unavailable { reason } => reason,
            other => other.to_string(),
        })
    })
}

impl MarkStore for MarkObject {
    fn url(&self) -> &str {
        &self.url
    }

    fn read(&self) -> BoxFuture<'static, Result<Option<Vec<u8>>, String>> {
        answer(self.connection.upgrade().map(|connection| read(&connection, self.name.clone())))
    }

    fn write(&self, mark: Vec<u8>) -> BoxFuture<'static, Result<(), String>> {
        answer(self.connection.upgrade().map(|connection| write(&connection, self.name.clone(), mark)))
    }
}
