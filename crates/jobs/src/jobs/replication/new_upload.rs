//! Begins a multipart upload at a target, so that a copy that is dropped meanwhile leaves no upload behind.
//!
//! A pause, or an error of another copy, drops all running copies. An upload whose id is saved continues later. Any other
//! upload must be aborted, because nobody else knows it.

use super::remote::Remote;
use crate::client::ClientError;
use crate::client::HeaderList;
use crate::store::Original;

/// An upload whose id is not saved yet. Dropping it aborts the upload.
pub(super) struct NewUpload {
    remote: Remote,
    key: String,
    pub(super) id: String,
    is_saved: bool,
}

impl NewUpload {
    /// Creates the upload in a task of its own, which receives the id also if the caller is dropped.
    pub(super) async fn begin(
        remote: &Remote,
        key: &str,
        original: Original,
        headers: HeaderList,
    ) -> Result<Self, ClientError> {
        let (remote, key) = (remote.clone(), key.to_owned());
        let creating = tokio::task::spawn_local(async move {
            let id = remote.create_upload(&key, &original, headers).await?;
            Ok(Self { remote, key, id, is_saved: false })
        });
        creating.await.map_err(|error| ClientError::Unavailable(error.to_string()))?
    }

    /// Keeps the upload, because its id is saved now. Returns the id.
    pub(super) fn keep(mut self) -> String {
        self.is_saved = true;
        std::mem::take(&mut self.id)
    }
}

impl Drop for NewUpload {
    fn drop(&mut self) {
        if self.is_saved {
            return;
        }
        let (remote, key, id) = (self.remote.clone(), self.key.clone(), self.id.clone());
        tokio::task::spawn_local(async move {
            if let Err(error) = remote.abort_upload(&key, &id).await {
                tracing::warn!(key, %error, "an upload without parts stays at a replication target");
            }
        });
    }
}

#[cfg(test)]
#[path = "new_upload_tests.rs"]
mod tests;
