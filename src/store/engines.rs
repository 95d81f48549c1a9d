//! The storage engines of a deployment: metadata and part files are on this machine, or in shared
//! engines.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;

use super::Error;
use super::blobs::read_cache::ReadCache;
use super::blobs::upload_buffers::SharedBuffer;
use super::commit::StagedBlobs;
use super::engine::BlobReader;
use super::engine::BlobWriter;
use super::engine::Metadata;
use super::engine::PartFiles;
use super::engine::TransactionOutcome;
use super::remote::RemotePart;
use super::remote::RemotePartFiles;
use super::remote::RemoteSink;
use super::shared_commit;
use super::volumes::local;
use super::volumes::local::LocalMetadata;
use super::volumes::local::LocalPartFiles;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::meta::ListPage;
use crate::meta::ListQuery;
use crate::meta::ListVersionsQuery;
use crate::meta::RowKey;
use crate::meta::SqlMetadataStore;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::UploadPage;
use crate::meta::UploadQuery;
use crate::meta::VersionPage;
use crate::meta::records::Record;
use crate::meta::records::Usage;
use crate::sys::trace;
use crate::volume::Tail;

/// Metadata of the deployment. Cloning it is cheap.
#[derive(Clone)]
pub(super) enum MetadataEngine {
    /// RocksDB on the volumes of this machine.
    Local(LocalMetadata),
    /// Shared database.
    Shared(SqlMetadataStore),
}

/// Part files of the deployment.
pub(super) enum PartEngine {
    /// Volumes of this machine.
    Local(Arc<LocalPartFiles>),
    /// Storage of another system.
    Remote(RemotePartFiles),
}

/// Writer of a blob.
pub(super) enum Sink {
    Local(local::Sink),
    Remote(RemoteSink),
}

/// Running write of a buffer.
pub(super) enum Writes {
    Local(local::Writes),
    /// The writer keeps track of them.
    Remote,
}

/// Reader of a blob.
pub(super) enum OpenPart {
    Local(local::OpenPart),
    Remote(RemotePart),
}

impl MetadataEngine {
    /// Returns the metadata on this machine, if it is there.
    pub(super) const fn local(&self) -> Option<&LocalMetadata> {
        match self {
            Self::Local(local) => Some(local),
            Self::Shared(_) => None,
        }
    }

    /// Reads the row of a current object whose body is read next. A shared database returns both at once.
    pub(super) async fn get_with_body<R: Record>(&self, key: &RowKey) -> Result<Option<Stored<R>>, Error> {
        let _span = trace::span("read metadata");
        match self {
            Self::Local(local) => local.get(key).await,
            Self::Shared(shared) => Ok(Box::pin(shared.get_with_body(key)).await?),
        }
    }
}

fn other_engine() -> Error {
    Error::internal("use a part", "the part belongs to another engine")
}

impl Metadata for MetadataEngine {
    async fn get<R: Record>(&self, key: &RowKey) -> Result<Option<Stored<R>>, Error> {
        let _span = trace::span("read metadata");
        match self {
            Self::Local(local) => local.get(key).await,
            Self::Shared(shared) => Ok(Box::pin(shared.get(key)).await?),
        }
    }

    async fn inline(&self, blob: BlobId) -> Result<Option<Bytes>, Error> {
        let _span = trace::span("read metadata");
        match self {
            Self::Local(local) => local.inline(blob).await,
            Self::Shared(shared) => Ok(Box::pin(shared.inline(blob)).await?),
        }
    }

    async fn scan<R: Record>(
        &self,
        prefix: RowKey,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<R>)>, Error> {
        let _span = trace::span("list metadata");
        match self {
            Self::Local(local) => local.scan(prefix, after, limit).await,
            Self::Shared(shared) => Ok(Box::pin(shared.scan(prefix, after, limit)).await?),
        }
    }

    async fn list(&self, bucket: BucketId, query: ListQuery) -> Result<ListPage, Error> {
        let _span = trace::span("list metadata");
        match self {
            Self::Local(local) => local.list(bucket, query).await,
            Self::Shared(shared) => Ok(Box::pin(shared.list(bucket, query)).await?),
        }
    }

    async fn list_versions(&self, bucket: BucketId, query: ListVersionsQuery) -> Result<VersionPage, Error> {
        let _span = trace::span("list metadata");
        match self {
            Self::Local(local) => local.list_versions(bucket, query).await,
            Self::Shared(shared) => Ok(Box::pin(shared.list_versions(bucket, query)).await?),
        }
    }

    async fn list_uploads(&self, bucket: BucketId, query: UploadQuery) -> Result<UploadPage, Error> {
        let _span = trace::span("list metadata");
        match self {
            Self::Local(local) => local.list_uploads(bucket, query).await,
            Self::Shared(shared) => Ok(Box::pin(shared.list_uploads(bucket, query)).await?),
        }
    }

    async fn usage(&self, bucket: BucketId) -> Result<Option<Usage>, Error> {
        match self {
            Self::Local(local) => local.usage(bucket).await,
            Self::Shared(shared) => Ok(Box::pin(shared.usage(bucket)).await?),
        }
    }

    async fn commit(
        &self,
        transaction: Transaction,
        staged_blobs: StagedBlobs,
    ) -> Result<TransactionOutcome, Error> {
        let _span = trace::span("commit metadata");
        match self {
            Self::Local(local) => local.commit(transaction, staged_blobs).await,
            Self::Shared(shared) => Box::pin(shared_commit::commit(shared, transaction, staged_blobs)).await,
        }
    }

    fn start_commit(&self, transaction: Transaction) {
        match self {
            Self::Local(local) => local.start_commit(transaction),
            Self::Shared(shared) => shared.start_commit(transaction),
        }
    }

    async fn refresh(&self) -> Result<(), Error> {
        match self {
            Self::Local(local) => local.refresh().await,
            Self::Shared(shared) => Ok(Box::pin(shared.refresh()).await?),
        }
    }

    fn newest_commit(&self) -> u64 {
        match self {
            Self::Local(local) => local.newest_commit(),
            Self::Shared(shared) => shared.newest_commit(),
        }
    }

    fn bucket_generation(&self) -> u64 {
        match self {
            Self::Local(local) => local.bucket_generation(),
            Self::Shared(shared) => shared.bucket_generation(),
        }
    }

    fn identity_generation(&self) -> u64 {
        match self {
            Self::Local(local) => local.identity_generation(),
            Self::Shared(shared) => shared.identity_generation(),
        }
    }

    fn has_stopped(&self) -> bool {
        match self {
            Self::Local(local) => local.has_stopped(),
            Self::Shared(shared) => shared.has_stopped(),
        }
    }
}

impl PartFiles for PartEngine {
    type Sink = Sink;
    type Part = OpenPart;

    async fn create(&self, blob: BlobId, length: Option<u64>) -> Result<Sink, Error> {
        match self {
            Self::Local(local) => local.create(blob, length).await.map(Sink::Local),
            Self::Remote(remote) => Ok(Sink::Remote(remote.create(blob, length))),
        }
    }

    async fn open(&self, blob: BlobId) -> Result<Option<OpenPart>, Error> {
        match self {
            Self::Local(local) => Ok(local.open(blob).await?.map(OpenPart::Local)),
            Self::Remote(remote) => Ok(Box::pin(remote.open(blob)).await?.map(OpenPart::Remote)),
        }
    }

    async fn read(&self, part: &mut OpenPart, range: Range<u64>) -> Result<Bytes, Error> {
        match (self, part) {
            (Self::Local(local), OpenPart::Local(part)) => local.read(part, range).await,
            (_, OpenPart::Remote(part)) => Box::pin(part.read(range)).await,
            (Self::Remote(_), OpenPart::Local(_)) => Err(other_engine()),
        }
    }

    fn read_at_once(&self, part: &mut OpenPart, range: Range<u64>) -> Option<Bytes> {
        match (self, part) {
            (Self::Local(local), OpenPart::Local(part)) => local.read_at_once(part, range),
            (_, OpenPart::Remote(part)) => part.read_at_once(&range),
            (Self::Remote(_), OpenPart::Local(_)) => None,
        }
    }

    async fn remove(&self, blob: BlobId) -> Result<(), Error> {
        match self {
            Self::Local(local) => local.remove(blob).await,
            Self::Remote(remote) => Box::pin(remote.remove(blob)).await,
        }
    }

    fn remove_later(&self, blob: BlobId) {
        match self {
            Self::Local(local) => local.remove_later(blob),
            Self::Remote(remote) => remote.remove_later(blob),
        }
    }

    fn replicas(&self) -> usize {
        match self {
            Self::Local(local) => local.replicas(),
            // The other system makes the copies.
            Self::Remote(_) => 1,
        }
    }

    fn has_room_for_rows(&self) -> bool {
        match self {
            Self::Local(local) => local.has_room_for_rows(),
            Self::Remote(_) => true,
        }
    }

    fn check_ready(&self) -> Result<(), Error> {
        match self {
            Self::Local(local) => local.check_ready(),
            Self::Remote(remote) => remote.check(),
        }
    }
}

impl BlobWriter for Sink {
    type Writes = Writes;

    fn id(&self) -> BlobId {
        match self {
            Self::Local(local) => local.id(),
            Self::Remote(remote) => remote.id(),
        }
    }

    fn write(&mut self, buffer: SharedBuffer, offset: u64) -> Writes {
        match self {
            Self::Local(local) => Writes::Local(local.write(buffer, offset)),
            Self::Remote(remote) => {
                remote.write(buffer.to_bytes(), offset);
                Writes::Remote
            }
        }
    }

    async fn settle(&mut self, writes: Writes) -> Result<(), Error> {
        match (self, writes) {
            (Self::Local(local), Writes::Local(writes)) => local.settle(writes).await,
            (Self::Remote(remote), Writes::Remote) => Box::pin(remote.settle()).await,
            _ => Err(other_engine()),
        }
    }

    fn send_held(&mut self) {
        match self {
            Self::Local(local) => local.send_held(),
            Self::Remote(remote) => remote.send_held(),
        }
    }

    async fn release(&mut self) -> Result<(), Error> {
        match self {
            Self::Local(local) => local.release().await,
            Self::Remote(remote) => Box::pin(remote.release()).await,
        }
    }

    async fn finish(self, tail: Tail) -> Result<usize, Error> {
        match self {
            Self::Local(local) => local.finish(tail).await,
            Self::Remote(remote) => Box::pin(remote.finish(tail)).await,
        }
    }
}

impl OpenPart {
    /// Stores the blocks in `cache` that volumes are slow to read.
    pub(super) fn cache_slow_reads(&mut self, cache: &Arc<ReadCache>) {
        if let Self::Local(local) = self {
            local.cache = Some(Arc::clone(cache));
        }
    }
}

impl BlobReader for OpenPart {
    fn read_ahead(&mut self, range: Range<u64>) -> bool {
        match self {
            Self::Local(local) => local.read_ahead(range),
            Self::Remote(remote) => remote.read_ahead(range),
        }
    }

    fn take_bad(&mut self) -> usize {
        match self {
            Self::Local(local) => local.take_bad(),
            // The other system repairs its copies.
            Self::Remote(_) => 0,
        }
    }

    fn length(&self) -> Option<u64> {
        match self {
            Self::Local(local) => local.length(),
            Self::Remote(remote) => Some(remote.length()),
        }
    }

    fn tail(&self) -> Option<Vec<u8>> {
        match self {
            Self::Local(local) => local.tail(),
            // Only the archive needs it, which is for volumes.
            Self::Remote(_) => None,
        }
    }
}
