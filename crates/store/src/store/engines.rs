//! The storage engines of a deployment: metadata and part files are on this machine, or in shared
//! engines.
//!
//! On one machine, [`crate::local`] provides them with RocksDB and part files. The dispatch is
//! static, so the local engines return data from memory without a change of thread.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;

use super::Error;
use super::commit::StagedBlobs;
use super::dependencies;
use super::dependencies::ReadTracker;
use super::engine_commit;
use super::remote::RemotePart;
use super::remote::RemotePartFiles;
use super::remote::RemoteSink;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::base::ErasureCode;
use crate::local;
use crate::local::LocalMetadata;
use crate::local::LocalPartFiles;
use crate::local::NewBlob;
use crate::local::Written;
use crate::meta::Coverage;
use crate::meta::Databases;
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
use crate::meta::keys;
use crate::meta::records::Record;
use crate::meta::records::Usage;
use crate::resources::read_cache::ReadCache;
use crate::resources::upload_buffers::SharedBuffer;
use crate::sys::trace;
use crate::volume::PartTail;
use crate::volume::Tail;

/// Result of a commit.
pub(crate) enum TransactionOutcome {
    /// The transaction is durable. Its rows have this revision.
    Committed(u64),
    /// A precondition failed and nothing changed. The caller gets the blobs back for another attempt.
    Conflict {
        /// Index of the failed precondition in the transaction.
        which: usize,
        /// Blobs that the transaction would have referenced.
        staged_blobs: StagedBlobs,
    },
}

/// Metadata of the deployment: an ordered map of rows with optimistic transactions. Cloning it is cheap.
#[derive(Clone)]
pub(crate) enum MetadataEngine {
    /// RocksDB on the volumes of this machine.
    Local(LocalMetadata),
    /// Shared databases.
    Shared(Databases),
}

/// Part files of the deployment: immutable blobs, which are stored redundantly.
pub(crate) enum PartEngine {
    /// Volumes of this machine.
    Local(Arc<LocalPartFiles>),
    /// Storage of another system.
    Remote(RemotePartFiles),
}

/// Writer of a blob. If it is dropped before [`Sink::finish`], the blob is incomplete and never read.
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
pub(crate) enum OpenPart {
    Local(local::OpenContent),
    Remote(RemotePart),
}

impl MetadataEngine {
    /// Returns the metadata on this machine, if it is there.
    pub(crate) const fn local(&self) -> Option<&LocalMetadata> {
        match self {
            Self::Local(local) => Some(local),
            Self::Shared(_) => None,
        }
    }

    /// Reads the row of a current object and does the work of [`Self::refresh`]. With `reads_body`, a shared database also
    /// returns the body that is read next.
    pub(super) async fn refresh_with<R: Record>(
        &self,
        key: &RowKey,
        reads_body: bool,
    ) -> Result<Option<Stored<R>>, Error> {
        let _span = trace::span("read metadata");
        match self {
            Self::Local(local) => local.get(key).await,
            Self::Shared(shared) => Ok(shared.refresh_with(key, reads_body).await?),
        }
    }

    /// Reads one row.
    pub(crate) fn get<R: Record>(
        &self,
        key: &RowKey,
    ) -> impl Future<Output = Result<Option<Stored<R>>, Error>> {
        self.get_in(None, key)
    }

    /// Reads a row whose key does not name its bucket. Without the bucket, this asks all databases.
    pub(super) async fn get_in<R: Record>(
        &self,
        bucket: Option<BucketId>,
        key: &RowKey,
    ) -> Result<Option<Stored<R>>, Error> {
        let _span = trace::span("read metadata");
        dependencies::note_read(key);
        match self {
            Self::Local(local) => local.get(key).await,
            Self::Shared(shared) => Ok(shared.get(bucket, key).await?),
        }
    }

    /// Reads several rows at once. Caches cannot depend on this read.
    pub(super) async fn get_all<R: Record>(
        &self,
        keys: Vec<RowKey>,
    ) -> Result<Vec<Option<Stored<R>>>, Error> {
        let _span = trace::span("read metadata");
        dependencies::note_unknown_read();
        match self {
            Self::Local(local) => local.get_all(keys).await,
            Self::Shared(shared) => Ok(shared.get_all(&keys).await?),
        }
    }

    /// Reads the body of an inline blob. Without its bucket, this asks all databases.
    pub(super) async fn inline(
        &self,
        bucket: Option<BucketId>,
        blob: BlobId,
    ) -> Result<Option<Bytes>, Error> {
        let _span = trace::span("read metadata");
        match self {
            Self::Local(local) => local.inline(blob).await,
            Self::Shared(shared) => Ok(Box::pin(shared.inline(bucket, blob)).await?),
        }
    }

    /// Reads up to `limit` rows whose keys begin with `prefix` and follow `after`, in the order of their
    /// keys.
    pub(crate) fn scan<R: Record>(
        &self,
        prefix: RowKey,
        after: Option<RowKey>,
        limit: usize,
    ) -> impl Future<Output = Result<Vec<(RowKey, Stored<R>)>, Error>> {
        self.scan_in(Coverage::Complete, prefix, after, limit)
    }

    /// Like [`Self::scan`], with a choice among several databases.
    pub(super) async fn scan_in<R: Record>(
        &self,
        coverage: Coverage,
        prefix: RowKey,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<R>)>, Error> {
        let _span = trace::span("list metadata");
        dependencies::note_scan(&prefix);
        match self {
            Self::Local(local) => local.scan(prefix, after, limit).await,
            Self::Shared(shared) => Ok(shared.scan(coverage, &prefix, after, limit).await?),
        }
    }

    /// Lists a page of the current objects of a bucket.
    pub(super) async fn list(&self, bucket: BucketId, query: ListQuery) -> Result<ListPage, Error> {
        let _span = trace::span("list metadata");
        match self {
            Self::Local(local) => local.list(bucket, query).await,
            Self::Shared(shared) => {
                let query = &query;
                let list =
                    |database: SqlMetadataStore| async move { database.list(bucket, query.clone()).await };
                Ok(Box::pin(shared.read_bucket(bucket, list)).await?)
            }
        }
    }

    /// Lists a page of all object versions in a bucket.
    pub(super) async fn list_versions(
        &self,
        bucket: BucketId,
        query: ListVersionsQuery,
    ) -> Result<VersionPage, Error> {
        let _span = trace::span("list metadata");
        match self {
            Self::Local(local) => local.list_versions(bucket, query).await,
            Self::Shared(shared) => {
                let query = &query;
                let list = |database: SqlMetadataStore| async move {
                    database.list_versions(bucket, query.clone()).await
                };
                Ok(Box::pin(shared.read_bucket(bucket, list)).await?)
            }
        }
    }

    /// Lists a page of the open uploads of a bucket.
    pub(super) async fn list_uploads(
        &self,
        bucket: BucketId,
        query: UploadQuery,
    ) -> Result<UploadPage, Error> {
        let _span = trace::span("list metadata");
        match self {
            Self::Local(local) => local.list_uploads(bucket, query).await,
            Self::Shared(shared) => {
                let query = &query;
                let list = |database: SqlMetadataStore| async move {
                    database.list_uploads(bucket, query.clone()).await
                };
                Ok(Box::pin(shared.read_bucket(bucket, list)).await?)
            }
        }
    }

    /// Returns the exact usage of a bucket, or `None` if the bucket does not exist.
    pub(crate) async fn usage(&self, bucket: BucketId) -> Result<Option<Usage>, Error> {
        match self {
            Self::Local(local) => local.usage(bucket).await,
            Self::Shared(shared) => Ok(Box::pin(
                shared.read_bucket(bucket, |database| async move { database.usage(bucket).await }),
            )
            .await?),
        }
    }

    /// Returns the exact usage of each bucket, with zeros for those that do not exist.
    pub(super) async fn usages(&self, buckets: &[BucketId]) -> Result<Vec<Usage>, Error> {
        let mut usages = Vec::with_capacity(buckets.len());
        match self {
            Self::Local(local) => {
                let rows = local.get_all::<Usage>(buckets.iter().copied().map(keys::usage).collect()).await?;
                usages.extend(rows.into_iter().map(|row| row.map(|row| row.record).unwrap_or_default()));
            }
            Self::Shared(shared) => {
                let mut found = Box::pin(shared.usages(buckets)).await?;
                usages.extend(buckets.iter().map(|bucket| found.remove(&bucket.0).unwrap_or_default()));
            }
        }
        Ok(usages)
    }

    /// Commits a transaction and keeps or deletes the blobs in `staged_blobs`, even if the caller no longer
    /// waits.
    pub(crate) async fn commit(
        &self,
        transaction: Transaction,
        staged_blobs: StagedBlobs,
    ) -> Result<TransactionOutcome, Error> {
        let _span = trace::span("commit metadata");
        match self {
            Self::Local(local) => engine_commit::to_volumes(local, transaction, staged_blobs).await,
            Self::Shared(shared) => {
                Box::pin(engine_commit::to_databases(shared, transaction, staged_blobs)).await
            }
        }
    }

    /// Commits a transaction without waiting for the result. It may be lost.
    pub(super) fn start_commit(&self, transaction: Transaction) {
        match self {
            Self::Local(local) => local.start_commit(transaction),
            Self::Shared(shared) => shared.start_commit(transaction),
        }
    }

    /// Makes sure that the three numbers below are as new as this call.
    pub(super) async fn refresh(&self) -> Result<(), Error> {
        match self {
            Self::Local(_) => Ok(()),
            Self::Shared(shared) => Ok(Box::pin(shared.refresh()).await?),
        }
    }

    /// Returns the revision of the newest commit that reads are known to see.
    pub(crate) fn newest_commit(&self) -> u64 {
        match self {
            Self::Local(local) => local.newest_commit(),
            Self::Shared(shared) => shared.first().newest_commit(),
        }
    }

    /// Returns a counter that increases after each commit that changes a bucket row.
    pub(super) fn bucket_generation(&self) -> u64 {
        dependencies::note_unknown_read();
        match self {
            Self::Local(local) => local.bucket_generation(),
            Self::Shared(shared) => shared.first().bucket_generation(),
        }
    }

    /// Returns a counter that increases after each commit that changes accounts, users, access keys or
    /// policies.
    pub(super) fn identity_generation(&self) -> u64 {
        dependencies::note_unknown_read();
        match self {
            Self::Local(local) => local.identity_generation(),
            Self::Shared(shared) => shared.first().identity_generation(),
        }
    }

    /// Returns the tracker for values that are cached.
    pub(super) fn tracker(&self) -> ReadTracker<'_> {
        ReadTracker(match self {
            Self::Local(local) => local.invalidations(),
            Self::Shared(shared) => shared.first().invalidations(),
        })
    }

    /// Returns whether no commit can be acknowledged now.
    pub(super) fn has_stopped(&self) -> bool {
        match self {
            Self::Local(local) => local.has_stopped(),
            Self::Shared(shared) => shared.first().has_stopped(),
        }
    }
}

impl PartEngine {
    /// Creates a blob.
    pub(super) async fn create_with(&self, blob: BlobId, new: NewBlob) -> Result<Sink, Error> {
        match self {
            Self::Local(local) => local.create(blob, new).await.map(Sink::Local),
            Self::Remote(remote) => Ok(Sink::Remote(remote.create(blob, new.expected_length()))),
        }
    }

    /// Opens a blob for verified reads. Returns `None` if no copy exists.
    pub(crate) async fn open(&self, blob: BlobId) -> Result<Option<OpenPart>, Error> {
        self.open_at(blob, 0, true).await
    }

    /// The same for a read that begins at `offset`. Only the shard with this byte is opened. Without `needs_tail`,
    /// [`OpenPart::tail`] may be unknown.
    pub(super) async fn open_at(
        &self,
        blob: BlobId,
        offset: u64,
        needs_tail: bool,
    ) -> Result<Option<OpenPart>, Error> {
        match self {
            Self::Local(local) => {
                Ok(local.open_content(blob, offset, needs_tail).await?.map(OpenPart::Local))
            }
            Self::Remote(remote) => Ok(Box::pin(remote.open(blob)).await?.map(OpenPart::Remote)),
        }
    }

    /// Returns the number of bad copies of a blob that could not be opened. The server does not see those of a part store.
    pub(super) async fn count_bad_copies(&self, blob: BlobId, error: &Error) -> usize {
        match self {
            _ if matches!(error, Error::Damaged { .. }) => self.replicas(),
            // An unreachable volume may have the last sound copy, so the damage on the others must not go unnoticed.
            Self::Local(local) => {
                local.count_bad_copies(local.container_of(blob).await.unwrap_or(blob)).await
            }
            Self::Remote(_) => 0,
        }
    }

    /// Reads and verifies a range.
    pub(crate) async fn read(&self, part: &mut OpenPart, range: Range<u64>) -> Result<Bytes, Error> {
        match (self, part) {
            (Self::Local(local), OpenPart::Local(part)) => local.read_content(part, range).await,
            (_, OpenPart::Remote(part)) => Box::pin(part.read(range)).await,
            (Self::Remote(_), OpenPart::Local(_)) => Err(other_engine()),
        }
    }

    /// Reads and verifies a short range if this needs no waiting. Returns `None` if it does, if the range is
    /// too long, or after any error; [`Self::read`] then returns the error.
    pub(super) fn read_at_once(&self, part: &mut OpenPart, range: Range<u64>) -> Option<Bytes> {
        match (self, part) {
            (Self::Local(local), OpenPart::Local(part)) => local.read_content_at_once(part, &range),
            (_, OpenPart::Remote(part)) => part.read_at_once(&range),
            (Self::Remote(_), OpenPart::Local(_)) => None,
        }
    }

    /// Deletes a blob.
    pub(crate) async fn remove(&self, blob: BlobId) -> Result<(), Error> {
        match self {
            Self::Local(local) => local.remove(blob).await,
            Self::Remote(remote) => Box::pin(remote.remove(blob)).await,
        }
    }

    /// Deletes a blob that no row has ever referenced, in the background. If this fails, the blob is deleted
    /// later.
    pub(super) fn remove_later(&self, blob: BlobId, code: Option<ErasureCode>) {
        match self {
            Self::Local(local) => local.remove_later(blob, code),
            Self::Remote(remote) => remote.remove_later(blob),
        }
    }

    /// Returns the number of copies that the server itself keeps of each blob.
    pub(super) fn replicas(&self) -> usize {
        match self {
            Self::Local(local) => local.replicas(),
            // The other system makes the copies.
            Self::Remote(_) => 1,
        }
    }

    /// Returns whether there is enough free space for new rows, so that the reserve for deletes remains.
    pub(crate) fn has_room_for_rows(&self) -> bool {
        self.has_reserves(1)
    }

    /// Returns whether there is enough free space for rows that can be computed again. They must not be the reason why an upload fails.
    pub(super) fn has_room_for_caches(&self) -> bool {
        self.has_reserves(2)
    }

    fn has_reserves(&self, count: u64) -> bool {
        match self {
            Self::Local(local) => local.has_reserves(count),
            Self::Remote(_) => true,
        }
    }

    /// Checks whether blobs can be written now. It uses the results of recent requests.
    pub(super) fn check_ready(&self) -> Result<(), Error> {
        match self {
            Self::Local(local) => local.check_ready(),
            Self::Remote(remote) => remote.check(),
        }
    }
}

impl Sink {
    /// Returns the code of the shards, or `None` if the blob has none.
    pub(super) fn code(&self) -> Option<ErasureCode> {
        match self {
            Self::Local(local) => local.code(),
            Self::Remote(_) => None,
        }
    }

    /// Starts writing a buffer at `offset`.
    pub(super) fn write(&mut self, buffer: SharedBuffer, offset: u64) -> Writes {
        match self {
            Self::Local(local) => Writes::Local(local.write(buffer, offset)),
            Self::Remote(remote) => {
                remote.write(buffer.to_bytes(), offset);
                Writes::Remote
            }
        }
    }

    /// Waits for writes. Returns an error if the blob cannot become durable any more.
    pub(super) async fn settle(&mut self, writes: Writes) -> Result<(), Error> {
        match (self, writes) {
            (Self::Local(local), Writes::Local(writes)) => local.settle(writes).await,
            (Self::Remote(remote), Writes::Remote) => Box::pin(remote.settle()).await,
            _ => Err(other_engine()),
        }
    }

    /// Starts to write all buffers that the writer collects. An upload calls this before it waits for a buffer.
    pub(super) fn send_held(&mut self) {
        // Volumes get every buffer at once.
        if let Self::Remote(remote) = self {
            remote.send_held();
        }
    }

    /// Writes all buffers that the writer collects, and waits until it uses none.
    pub(super) async fn release(&mut self) -> Result<(), Error> {
        match self {
            Self::Local(_) => Ok(()),
            Self::Remote(remote) => Box::pin(remote.release()).await,
        }
    }

    /// Writes the tail and makes the blob durable.
    pub(super) async fn finish(self, tail: Tail) -> Result<Written, Error> {
        match self {
            Self::Local(local) => local.finish(tail).await,
            Self::Remote(remote) => Box::pin(remote.finish(tail)).await.map(|_| Written::default()),
        }
    }
}

impl OpenPart {
    /// Stores the blocks in `cache` that volumes are slow to read.
    pub(super) fn cache_slow_reads(&mut self, cache: &Arc<ReadCache>) {
        if let Self::Local(local) = self {
            local.cache_slow_reads(cache);
        }
    }

    /// Returns whether a range needs a shard that is not open, so that it cannot be read from the page cache yet.
    pub(super) fn lacks_shard(&self, range: &Range<u64>) -> bool {
        matches!(self, Self::Local(local) if local.lacks_shard(range))
    }

    /// Returns how much is read from the page cache at once.
    pub(super) fn at_once_bytes(&self) -> u64 {
        match self {
            Self::Local(local) => local.at_once_bytes(),
            Self::Remote(_) => crate::local::AT_ONCE_BYTES as u64,
        }
    }

    /// Starts to read a range that is needed next. Returns whether it did.
    pub(crate) fn read_ahead(&mut self, range: Range<u64>) -> bool {
        match self {
            Self::Local(local) => local.read_ahead(&range),
            Self::Remote(remote) => remote.read_ahead(range),
        }
    }

    /// Returns the number of damaged copies that were found since the last call.
    pub(super) fn take_bad(&mut self) -> usize {
        match self {
            Self::Local(local) => local.take_bad(),
            // The other system repairs its copies.
            Self::Remote(_) => 0,
        }
    }

    /// Returns the length of the payload, if it is known.
    pub(crate) fn length(&self) -> Option<u64> {
        match self {
            Self::Local(local) => local.length(),
            Self::Remote(remote) => Some(remote.length()),
        }
    }

    /// Returns the tail of a compressed blob on the volumes.
    pub(super) fn compressed_tail(&self) -> Option<Arc<PartTail>> {
        match self {
            Self::Local(local) => local.compressed_tail(),
            Self::Remote(_) => None,
        }
    }

    /// Returns the bytes after the payload, if they are known.
    pub(crate) fn tail(&self) -> Option<Vec<u8>> {
        match self {
            Self::Local(local) => local.tail(),
            Self::Remote(remote) => Some(remote.tail().bytes().to_vec()),
        }
    }
}

fn other_engine() -> Error {
    Error::internal("use a part", "the part belongs to another engine")
}
