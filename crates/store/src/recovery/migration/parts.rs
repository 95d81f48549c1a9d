//! Copies parts byte for byte. Each block is verified when it is read.

use std::collections::BTreeSet;

use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use futures_util::stream;

use super::BoundTarget;
use crate::base::BlobId;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records::Empty;
use crate::meta::records::ReclaimTask;
use crate::store::Error;
use crate::store::Store;
use crate::store::Throttle;
use crate::store::transfer::blob::SliceReader;
use crate::sys::timer;
use crate::volume::BUFFER_BYTES;

/// Number of parts that are copied at the same time. Each uses up to 12 MiB.
const PARALLEL: usize = 8;

/// Result of copying some parts.
#[derive(Default)]
pub(super) struct CopiedParts {
    /// Parts that were copied. Their reclaim rows can be deleted when rows reference them.
    pub(super) copied: Vec<BlobId>,
    /// Parts that were deleted meanwhile.
    pub(super) gone: BTreeSet<BlobId>,
    /// Length of the copied parts.
    pub(super) bytes: u64,
}

impl BoundTarget {
    /// Copies those of the parts that no row in the new metadata references yet.
    pub(super) async fn copy_parts<P: Throttle>(
        &self,
        store: &Store,
        blobs: BTreeSet<BlobId>,
        throttle: &P,
    ) -> Result<CopiedParts, Error> {
        let is_missing = async |blob: BlobId| {
            let references = self.metadata.scan::<Empty>(keys::blobrefs(blob), None, 1).await?;
            Ok::<_, Error>(references.is_empty().then_some(blob))
        };
        let missing = stream::iter(blobs).map(is_missing).buffer_unordered(PARALLEL);
        let missing: Vec<Option<BlobId>> = missing.try_collect().await?;
        let missing: Vec<BlobId> = missing.into_iter().flatten().collect();
        self.put_reclaims(store, &missing).await?;
        let copy = async |blob: BlobId| Ok::<_, Error>((blob, self.copy_part(store, blob, throttle).await?));
        let mut copies = stream::iter(missing).map(copy).buffer_unordered(PARALLEL);
        let mut result = CopiedParts::default();
        while let Some((blob, length)) = copies.try_next().await? {
            match length {
                Some(length) => {
                    result.copied.push(blob);
                    result.bytes += length;
                }
                None => {
                    result.gone.insert(blob);
                }
            }
        }
        Ok(result)
    }

    /// Writes the reclaim rows of parts that no row may reference. So they are found after the migration.
    pub(super) async fn put_reclaims(&self, store: &Store, blobs: &[BlobId]) -> Result<(), Error> {
        if blobs.is_empty() {
            return Ok(());
        }
        let mut transaction = Transaction::new();
        for blob in blobs {
            let at = store.clock.now();
            transaction.put(keys::reclaim(*blob), &ReclaimTask { blob: *blob, at });
        }
        let committed = self.metadata.commit(transaction).await;
        committed.map(drop).map_err(|error| Error::unavailable(error.to_string()))
    }

    /// Copies a part and returns its length. Returns `None` if it was deleted meanwhile.
    async fn copy_part<P: Throttle>(
        &self,
        store: &Store,
        blob: BlobId,
        throttle: &P,
    ) -> Result<Option<u64>, Error> {
        let error = match self.send_part(store, blob, throttle).await {
            Ok(length) => return Ok(Some(length)),
            Err(error) => error,
        };
        match matches!(error, Error::Damaged { .. }) && !store.maintenance().is_referenced(blob).await? {
            true => Ok(None),
            false => Err(error),
        }
    }

    async fn send_part<P: Throttle>(&self, store: &Store, blob: BlobId, throttle: &P) -> Result<u64, Error> {
        let mut part = SliceReader::open(store, blob).await?;
        let length = part.length();
        let mut sink = self.parts.create(blob, Some(length));
        let chunk = |from: u64| from..length.min(from + BUFFER_BYTES as u64);
        let mut range = chunk(0);
        while !range.is_empty() {
            let begun = timer::now();
            let bytes = part.read_range(range.clone()).await?;
            let next = chunk(range.end);
            if !next.is_empty() {
                part.read_ahead(next.clone());
            }
            sink.write(bytes, range.start);
            sink.settle().await?;
            throttle.spent(range.end - range.start, timer::since(begun)).await;
            range = next;
        }
        sink.finish_copy(part.tail()).await?;
        let written = self.parts.open(blob).await?;
        match written.is_some_and(|written| written.length() == length) {
            true => Ok(length),
            false => Err(Error::unavailable(format!("the part store has lost the part {blob}"))),
        }
    }
}
