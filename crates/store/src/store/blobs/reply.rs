//! Reads for clients. They fail before the reply begins where that can be known, and their errors name the object.
//!
//! The first bytes are read before the reply begins. Damage further on breaks off the reply, and the client tries again.
//! So the server remembers where a reply broke off, and the next read of that range tries this place first.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::RwLock;

use crate::base::VersionId;
use crate::crypto::DataKey;
use crate::meta::ParsedKey;
use crate::meta::RowKey;
use crate::store::BlobStore;
use crate::store::Bucket;
use crate::store::Error;
use crate::store::Object;
use crate::store::ObjectReader;
use crate::store::OpenError;
use crate::store::Store;

/// Number of places that are remembered. Clients try again within seconds, and each read looks at all places.
const REMEMBERED_MAX: usize = 64;

/// Number of bytes after the last good one that are tried. The chunk that has failed was not longer.
const TRIED_BYTES: u64 = 512 << 10;

/// Places at which replies broke off, the oldest first.
#[derive(Default)]
pub(in crate::store) struct BrokenReads(RwLock<VecDeque<BrokenRead>>);

#[derive(PartialEq, Eq)]
struct BrokenRead {
    row: RowKey,
    revision: u64,
    /// Position in the object of the first byte that could not be read.
    offset: u64,
}

impl BrokenReads {
    /// Returns a place inside the range at which a reply broke off.
    fn find(&self, object: &Object, range: &Range<u64>) -> Option<u64> {
        let is_inside = |read: &&BrokenRead| read.is_of(object) && range.contains(&read.offset);
        self.0.read().iter().find(is_inside).map(|read| read.offset)
    }

    fn insert(&self, read: BrokenRead) {
        let mut reads = self.0.write();
        if !reads.contains(&read) {
            reads.push_back(read);
        }
        if reads.len() > REMEMBERED_MAX {
            reads.pop_front();
        }
    }
}

impl BrokenRead {
    fn is_of(&self, object: &Object) -> bool {
        self.revision == object.revision && self.row == object.row
    }
}

/// Object and position of a running read.
pub(in crate::store) struct ReadProgress {
    bucket: Arc<Bucket>,
    row: RowKey,
    revision: u64,
    version: VersionId,
    /// Bytes of the object that were read.
    read: Range<u64>,
    broken_reads: Arc<BrokenReads>,
}

impl ReadProgress {
    pub(super) fn new(store: &Store, bucket: &Arc<Bucket>, object: &Object, start: u64) -> Self {
        Self {
            bucket: Arc::clone(bucket),
            row: object.row.clone(),
            revision: object.revision,
            version: object.record.head.version,
            read: start..start,
            broken_reads: Arc::clone(&store.transfers.broken_reads),
        }
    }

    /// Takes note of the next chunk and returns it. An error gets the name of the object.
    pub(super) fn follow(&mut self, chunk: Result<Bytes, Error>) -> Result<Bytes, Error> {
        match &chunk {
            Ok(bytes) => self.read.end += bytes.len() as u64,
            Err(_) if self.read.is_empty() => {}
            Err(_) => {
                let (row, revision, offset) = (self.row.clone(), self.revision, self.read.end);
                self.broken_reads.insert(BrokenRead { row, revision, offset });
            }
        }
        chunk.map_err(|error| named(error, &self.bucket, &self.row, self.version))
    }
}

impl BlobStore<'_> {
    /// Opens a range like [`Self::open_with`], and reads its first bytes.
    #[doc(hidden)]
    pub async fn open_for_reply(
        self,
        bucket: &Arc<Bucket>,
        object: &Object,
        range: Range<u64>,
        data_key: Option<&DataKey>,
    ) -> Result<ObjectReader, OpenError> {
        if let Some(offset) = self.store.transfers.broken_reads.find(object, &range) {
            Box::pin(self.try_again(bucket, object, offset..range.end, data_key)).await?;
        }
        let opened = self.open_in(Some(bucket), object, range, data_key).await;
        let mut reader = opened.map_err(|error| named_open_error(error, bucket, object))?;
        poll_fn(|cx| reader.poll_begin(cx)).await?;
        Ok(reader)
    }

    /// Reads the beginning of a range at which a reply broke off, and forgets the place if that works now.
    async fn try_again(
        self,
        bucket: &Bucket,
        object: &Object,
        range: Range<u64>,
        data_key: Option<&DataKey>,
    ) -> Result<(), OpenError> {
        let read = async {
            let tried = range.start..range.end.min(range.start + TRIED_BYTES);
            let mut reader = self.open_with(object, tried, data_key).await?;
            while poll_fn(|cx| reader.poll_next(cx)).await.transpose()?.is_some() {}
            Ok(())
        };
        read.await.map_err(|error| named_open_error(error, bucket, object))?;
        self.store
            .transfers
            .broken_reads
            .0
            .write()
            .retain(|read| !read.is_of(object) || read.offset != range.start);
        Ok(())
    }
}

fn named_open_error(error: OpenError, bucket: &Bucket, object: &Object) -> OpenError {
    match error {
        OpenError::Changed => OpenError::Changed,
        OpenError::Store(error) => named(error, bucket, &object.row, object.record.head.version).into(),
    }
}

/// Adds bucket, key and version to the reason of an error.
fn named(mut error: Error, bucket: &Bucket, row: &RowKey, version: VersionId) -> Error {
    if let Error::Unavailable { reason } | Error::Damaged { reason, .. } | Error::Internal { reason, .. } =
        &mut error
        && let Some(ParsedKey::Current(_, key) | ParsedKey::Version(_, key, _)) = row.parse()
    {
        *reason = format!("{reason} (bucket {}, key {key:?}, version {version})", bucket.record.name);
    }
    error
}
