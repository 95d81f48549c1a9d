//! Part files in a remote storage.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::try_join_all;
use parking_lot::Mutex;

use super::PartListing;
use super::RemotePart;
use super::RemoteSink;
use super::RemoteStorage;
use super::connection::Connection;
use super::connection::limited;
use super::format::HEADER_BYTES;
use super::format::Header;
use super::format::last_name;
use super::format::piece_name;
use super::health::StorageRole;
use super::mark_object;
use super::mark_object::DEPLOYMENT;
use super::mark_object::MarkObject;
use super::opening::PartOpener;
use crate::base::BlobId;
use crate::client::storage::StorageRefusal;
use crate::meta::MarkStore;
use crate::meta::MarkStores;
use crate::meta::deployment_of;
use crate::store::Error;
use crate::store::Settings;
use crate::sys::metrics::Metrics;

/// Number of requests that one removal sends at the same time. It is larger than the number of pieces that an upload sends at
/// the same time. So no piece exists this far after a missing one.
const REMOVING: usize = 8;

/// Length of the object of a trial write. It spans several stripes of an erasure-coded pool, and ends inside one.
const TRIAL_BYTES: usize = 100_001;

/// Part files in the storage of another system, which keeps the copies.
pub struct RemotePartFiles {
    connection: Arc<Connection>,
    pub(in crate::store) opener: Arc<PartOpener>,
    metrics: Arc<Metrics>,
    /// The blob and the reason of the latest trial write, if it has failed.
    failed_trial: Mutex<Option<(BlobId, String)>>,
}

impl RemotePartFiles {
    /// Connects to the storage. Sends no request.
    pub fn new(
        storage: Arc<dyn RemoteStorage>,
        metrics: Arc<Metrics>,
        settings: &Settings,
    ) -> Result<Self, Error> {
        // There are four store threads for each worker, because they wait for disks. These do not.
        let role = StorageRole::PartStore(Arc::clone(&metrics));
        let connection = Arc::new(Connection::new(storage, role, (settings.threads / 4).max(1))?);
        Ok(Self {
            opener: PartOpener::new(Arc::clone(&connection)),
            connection,
            metrics,
            failed_trial: Mutex::default(),
        })
    }

    /// Returns the id of the deployment that the storage belongs to, if it belongs to one.
    pub async fn deployment(&self) -> Result<Option<Vec<u8>>, Error> {
        let mark = mark_object::read(&self.connection, DEPLOYMENT.to_owned()).wait().await?;
        Ok(mark.map(|mark| deployment_of(&mark).to_vec()))
    }

    /// Binds the storage to a deployment.
    pub async fn bind(&self, deployment: Vec<u8>) -> Result<(), Error> {
        mark_object::write(&self.connection, DEPLOYMENT.to_owned(), deployment).wait().await
    }

    /// Returns the object that binds the storage to a database. `url` is that of the storage.
    pub(in crate::store) fn mark_object(&self, url: &str) -> Box<dyn MarkStore> {
        Box::new(MarkObject {
            connection: Arc::downgrade(&self.connection),
            url: url.to_owned(),
            name: DEPLOYMENT.to_owned(),
        })
    }

    /// The same for the further databases.
    pub(in crate::store) fn further_marks(&self, url: &str) -> MarkStores {
        let (connection, url) = (Arc::downgrade(&self.connection), url.to_owned());
        Box::new(move |name| {
            Box::new(MarkObject {
                connection: connection.clone(),
                url: url.clone(),
                name: format!("{DEPLOYMENT}-{name}"),
            })
        })
    }

    /// Returns whether the storage keeps the objects that are deleted, as a bucket with versioning does.
    pub(in crate::store) async fn keeps_versions(&self) -> Result<bool, Error> {
        self.connection.start(async move |storage| storage.has_version(DEPLOYMENT).await).wait().await
    }

    /// Starts to list all objects.
    pub(in crate::store) fn list(&self) -> PartListing {
        PartListing::start(&self.connection)
    }

    /// Returns whether the last object of a part exists.
    pub(in crate::store) async fn is_complete(&self, blob: BlobId) -> Result<bool, Error> {
        let read = async move |storage: Arc<dyn RemoteStorage>| read_head(storage.as_ref(), blob).await;
        Ok(self.connection.start_series(read).wait().await?.is_some())
    }

    /// Deletes objects by their names.
    pub(in crate::store) async fn remove_objects(&self, names: Vec<String>) -> Result<(), Error> {
        for name in names {
            self.connection.start(async move |storage| storage.delete(&name).await).wait().await?;
        }
        Ok(())
    }

    /// Creates a part. Sends no request.
    pub fn create(&self, blob: BlobId, _length: Option<u64>) -> RemoteSink {
        RemoteSink::new(blob, Arc::clone(&self.connection))
    }

    /// Opens a part for verified reads. Returns `None` if it does not exist.
    pub async fn open(&self, blob: BlobId) -> Result<Option<RemotePart>, Error> {
        RemotePart::open(blob, Arc::clone(&self.connection), Arc::clone(&self.metrics)).await
    }

    /// Deletes a part, also an incomplete one.
    pub async fn remove(&self, blob: BlobId) -> Result<(), Error> {
        let removal = async move |storage: Arc<dyn RemoteStorage>| remove(storage.as_ref(), blob).await;
        self.connection.start_series(removal).wait().await
    }

    /// Deletes a part in the background, if it is complete. Its reclaim row is still there, and deletes what is left. The storage
    /// may still be receiving pieces of an incomplete part, and those would remain after the others are deleted.
    pub fn remove_later(&self, blob: BlobId) {
        self.connection.start_detached(async move |storage| {
            let removed = async {
                match read_head(storage.as_ref(), blob).await? {
                    Some(head) => remove_complete(storage.as_ref(), blob, &head).await,
                    None => Ok(()),
                }
            };
            if let Err(reason) = removed.await {
                tracing::debug!(%blob, reason, "a part could not be deleted; the reclaimer will delete it");
            }
        });
    }

    /// Returns an error if the storage did not answer the latest requests. Sends no request that the caller waits for.
    pub fn check(&self) -> Result<(), Error> {
        self.connection.check()
    }

    /// Asks the storage now whether it answers, within five seconds.
    #[doc(hidden)]
    pub async fn probe(&self) -> Result<(), Error> {
        self.connection.probe().await
    }

    /// Writes an object under the name of an unused blob, compares it, and deletes it. After a crash, it is an orphan.
    pub(in crate::store) async fn try_write(&self, blob: BlobId) -> Result<(), Error> {
        // A storage that refuses deletions gets only one such object.
        let blob = self.failed_trial.lock().as_ref().map_or(blob, |(earlier, _)| *earlier);
        let trial = async move |storage: Arc<dyn RemoteStorage>| {
            let (storage, name) = (storage.as_ref(), last_name(blob));
            let content = Bytes::from_iter((0..TRIAL_BYTES).map(|offset| (offset % 251) as u8));
            limited(storage, storage.put(&name, vec![content.clone()])).await?;
            let read = limited(storage, storage.get(&name, None)).await;
            limited(storage, storage.delete(&name)).await?;
            let is_intact = read? == Some(content);
            is_intact.then_some(()).ok_or_else(|| "it does not return what was written".to_owned())
        };
        let result = self.connection.start_series(trial).wait().await;
        *self.failed_trial.lock() = result.as_ref().err().map(|error| (blob, error.to_string()));
        result
    }

    /// Returns whether a failure calls for another trial write.
    pub(in crate::store) fn claim_trial(&self) -> bool {
        // A small trial part could fit into a full storage, and hide that it is full.
        let is_suspect = self.connection.take_suspicion() && self.write_failure().is_none();
        is_suspect || self.write_refusal().or_else(|| self.trial_failure()).is_some()
    }

    /// Returns why the latest trial write has failed, if it has.
    pub(in crate::store) fn trial_failure(&self) -> Option<String> {
        self.failed_trial.lock().as_ref().map(|(_, reason)| reason.clone())
    }

    /// Returns why the latest write has failed although the storage answers reads, until a write succeeds.
    pub(crate) fn write_failure(&self) -> Option<String> {
        self.connection.write_failure()
    }

    /// The same, unless the storage is only full. Smaller parts and deletions can succeed then.
    pub(in crate::store) fn write_refusal(&self) -> Option<String> {
        self.write_failure().filter(|reason| StorageRefusal::of(reason) != Some(StorageRefusal::Full))
    }
}

/// Deletes a part, also an incomplete one.
async fn remove(storage: &dyn RemoteStorage, blob: BlobId) -> Result<(), String> {
    match read_head(storage, blob).await? {
        Some(head) => remove_complete(storage, blob, &head).await,
        None => remove_pieces(storage, blob, find_end(storage, blob).await?).await,
    }
}

/// Reads the header of the last object. Returns `None` if the part is incomplete or does not exist.
async fn read_head(storage: &dyn RemoteStorage, blob: BlobId) -> Result<Option<Bytes>, String> {
    limited(storage, storage.get(&last_name(blob), Some(0..HEADER_BYTES as u64))).await
}

/// Deletes a part that has a last object, which is deleted at the end.
async fn remove_complete(storage: &dyn RemoteStorage, blob: BlobId, head: &[u8]) -> Result<(), String> {
    let pieces = match Header::decode(head).map(|header| header.pieces as usize) {
        Ok(0) => 0,
        Ok(pieces) if exists(storage, blob, pieces - 1).await? => pieces,
        // An earlier removal was interrupted, or the header is damaged.
        _ => find_end(storage, blob).await?,
    };
    remove_pieces(storage, blob, pieces).await?;
    limited(storage, storage.delete(&last_name(blob))).await
}

/// Deletes pieces from the last to the first, so that an interrupted removal can continue.
async fn remove_pieces(storage: &dyn RemoteStorage, blob: BlobId, mut pieces: usize) -> Result<(), String> {
    while pieces > 0 {
        let from = pieces.saturating_sub(REMOVING);
        let delete = async |number| limited(storage, storage.delete(&piece_name(blob, number))).await;
        try_join_all((from..pieces).rev().map(delete)).await?;
        pieces = from;
    }
    Ok(())
}

/// Returns a number that is larger than those of all existing pieces, if the last ones are missing.
async fn find_end(storage: &dyn RemoteStorage, blob: BlobId) -> Result<usize, String> {
    // The piece before `found` exists, and the piece before `missing` does not.
    let (mut found, mut missing) = (0, 1);
    while exists(storage, blob, missing - 1).await? {
        (found, missing) = (missing, missing * 2);
    }
    while missing - found > 1 {
        let middle = usize::midpoint(found, missing);
        match exists(storage, blob, middle - 1).await? {
            true => found = middle,
            false => missing = middle,
        }
    }
    // Other pieces can follow the missing one, if they were sent or deleted at the same time.
    Ok(found + REMOVING)
}

async fn exists(storage: &dyn RemoteStorage, blob: BlobId, number: usize) -> Result<bool, String> {
    let read = limited(storage, storage.get(&piece_name(blob, number), Some(0..1))).await?;
    Ok(read.is_some())
}
