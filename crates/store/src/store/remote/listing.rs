//! Lists all objects of a part store, page by page.

use std::sync::Arc;

use tokio::sync::mpsc;

use super::RemoteStorage;
use super::connection::Connection;
use super::connection::Response;
use crate::base::BlobId;
use crate::store::Error;

/// A running listing. It ends when this is dropped.
pub struct PartListing {
    pages: mpsc::Receiver<Vec<String>>,
    end: Option<Response<()>>,
}

impl PartListing {
    pub(super) fn start(connection: &Connection) -> Self {
        let (sender, pages) = mpsc::channel(1);
        let end = connection
            .start_series(async move |storage: Arc<dyn RemoteStorage>| storage.list_all(sender).await);
        Self { pages, end: Some(end) }
    }

    /// Returns the next names in any order, or `None` after the last ones. A listing that breaks off is an error.
    pub async fn next(&mut self) -> Result<Option<Vec<String>>, Error> {
        match (self.pages.recv().await, &mut self.end) {
            (Some(page), _) => Ok(Some(page)),
            (None, end) => match end.take() {
                Some(end) => end.wait().await.map(|()| None),
                None => Ok(None),
            },
        }
    }
}

/// Returns the blob that an object belongs to, if its name is exactly one that an upload writes.
pub(in crate::store) fn blob_of_name(name: &str) -> Option<BlobId> {
    let (id, piece) = name.split_once('.').map_or((name, None), |(id, piece)| (id, Some(piece)));
    let is_piece =
        piece.is_none_or(|piece| piece.parse::<u32>().is_ok_and(|number| number.to_string() == piece));
    id.parse::<BlobId>().ok().filter(|blob| is_piece && blob.to_string() == id)
}
