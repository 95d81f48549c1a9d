//! Traits that separate the store from its storage engines: one for metadata, one for part files.
//!
//! On one machine, [`super::volumes::local`] implements them with RocksDB and part files. Deployments that
//! outgrow one machine use shared engines. [`super::engines`] chooses between them with static dispatch,
//! so the local implementation returns data from memory without a change of thread.

use std::ops::Range;

use bytes::Bytes;

use super::Error;
use super::blobs::upload_buffers::SharedBuffer;
use super::commit::StagedBlobs;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::meta::ListPage;
use crate::meta::ListQuery;
use crate::meta::ListVersionsQuery;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::UploadPage;
use crate::meta::UploadQuery;
use crate::meta::VersionPage;
use crate::meta::records::Record;
use crate::meta::records::Usage;
use crate::volume::Tail;

/// Result of a commit.
pub(super) enum TransactionOutcome {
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

/// Ordered map of rows with optimistic transactions.
pub(super) trait Metadata {
    /// Reads one row.
    async fn get<R: Record>(&self, key: &RowKey) -> Result<Option<Stored<R>>, Error>;
    /// Reads the body of an inline blob.
    async fn inline(&self, blob: BlobId) -> Result<Option<Bytes>, Error>;
    /// Reads up to `limit` rows whose keys begin with `prefix` and follow `after`, in the order of their
    /// keys.
    async fn scan<R: Record>(
        &self,
        prefix: RowKey,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<R>)>, Error>;
    /// Lists a page of the current objects of a bucket.
    async fn list(&self, bucket: BucketId, query: ListQuery) -> Result<ListPage, Error>;
    /// Lists a page of all object versions in a bucket.
    async fn list_versions(&self, bucket: BucketId, query: ListVersionsQuery) -> Result<VersionPage, Error>;
    /// Lists a page of the open uploads of a bucket.
    async fn list_uploads(&self, bucket: BucketId, query: UploadQuery) -> Result<UploadPage, Error>;
    /// Returns the exact usage of a bucket, or `None` if the bucket does not exist.
    async fn usage(&self, bucket: BucketId) -> Result<Option<Usage>, Error>;
    /// Commits a transaction and keeps or deletes the blobs in `staged_blobs`, even if the caller no longer
    /// waits.
    async fn commit(
        &self,
        transaction: Transaction,
        staged_blobs: StagedBlobs,
    ) -> Result<TransactionOutcome, Error>;
    /// Commits a transaction without waiting for the result. It may be lost.
    fn start_commit(&self, transaction: Transaction);
    /// Makes sure that the three numbers below are as new as this call.
    async fn refresh(&self) -> Result<(), Error>;
    /// Returns the revision of the newest commit that reads are known to see.
    fn newest_commit(&self) -> u64;
    /// Returns a counter that increases after each commit that changes a bucket row.
    fn bucket_generation(&self) -> u64;
    /// Returns a counter that increases after each commit that changes accounts, users, access keys or
    /// policies.
    fn identity_generation(&self) -> u64;
    /// Returns whether no commit can be acknowledged now.
    fn has_stopped(&self) -> bool;
}

/// Immutable blobs in part files, which are stored redundantly.
pub(super) trait PartFiles {
    /// Writer of one blob.
    type Sink: BlobWriter;
    /// Reader of one blob.
    type Part: BlobReader;

    /// Creates a blob of about `length` bytes.
    async fn create(&self, blob: BlobId, length: Option<u64>) -> Result<Self::Sink, Error>;
    /// Opens a blob for verified reads. Returns `None` if no copy exists.
    async fn open(&self, blob: BlobId) -> Result<Option<Self::Part>, Error>;
    /// Reads and verifies a range.
    async fn read(&self, part: &mut Self::Part, range: Range<u64>) -> Result<Bytes, Error>;
    /// Reads and verifies a short range if this needs no waiting. Returns `None` if it does, if the range is
    /// too long, or after any error; [`PartFiles::read`] then returns the error.
    fn read_at_once(&self, part: &mut Self::Part, range: Range<u64>) -> Option<Bytes>;
    /// Deletes a blob.
    async fn remove(&self, blob: BlobId) -> Result<(), Error>;
    /// Deletes a blob that no row has ever referenced, in the background. If this fails, the blob is deleted
    /// later.
    fn remove_later(&self, blob: BlobId);
    /// Returns the number of copies that the server itself keeps of each blob.
    fn replicas(&self) -> usize;
    /// Returns whether there is enough free space for new rows, so that the reserve for deletes remains.
    fn has_room_for_rows(&self) -> bool;
    /// Checks whether blobs can be written now. It uses the results of recent requests.
    fn check_ready(&self) -> Result<(), Error>;
}

/// Writer of one blob. If it is dropped before [`BlobWriter::finish`], the blob is incomplete and never read.
pub(super) trait BlobWriter {
    /// Running write of one buffer.
    type Writes;

    /// Returns the id of the blob.
    fn id(&self) -> BlobId;
    /// Starts writing a buffer at `offset`.
    fn write(&mut self, buffer: SharedBuffer, offset: u64) -> Self::Writes;
    /// Waits for writes. Returns an error if the blob cannot become durable any more.
    async fn settle(&mut self, writes: Self::Writes) -> Result<(), Error>;
    /// Starts to write all buffers that the writer collects. An upload calls this before it waits for a buffer.
    fn send_held(&mut self);
    /// Writes all buffers that the writer collects, and waits until it uses none.
    async fn release(&mut self) -> Result<(), Error>;
    /// Writes the tail and makes the blob durable. Returns the number of missing copies.
    async fn finish(self, tail: Tail) -> Result<usize, Error>;
}

/// Reader of one blob.
pub(super) trait BlobReader {
    /// Starts to read a range that is needed next. Returns whether it did.
    fn read_ahead(&mut self, range: Range<u64>) -> bool;
    /// Returns the number of damaged copies that were found since the last call.
    fn take_bad(&mut self) -> usize;
    /// Returns the length of the payload, if it is known.
    fn length(&self) -> Option<u64>;
    /// Returns the bytes after the payload, if they are known.
    fn tail(&self) -> Option<Vec<u8>>;
}
