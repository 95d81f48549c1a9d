//! Content that has arrived from a primary or from a backup, until a commit references it.

use std::collections::HashMap;
use std::collections::HashSet;
use std::ops::ControlFlow;

use bytes::Bytes;
use parking_lot::Mutex;
use serde::Deserialize;
use serde::Serialize;

use crate::base::BlobId;
use crate::meta::ParsedKey;
use crate::meta::Row;
use crate::meta::keys;
use crate::meta::records::ReclaimTask;
use crate::store::Error;
use crate::store::Store;
use crate::store::blobs::uncommitted_blobs::BlobGuard;
use crate::store::transfer::blob::BlobSlice;
use crate::store::transfer::blob::BlobWriter;

/// Inline bodies and blobs, by the ids that they have at their source. The sender bounds them: it sends only what the
/// versions of one batch lack.
#[derive(Default)]
pub struct IncomingContent {
    pub(super) inline: Mutex<HashMap<BlobId, Bytes>>,
    pub(super) blobs: Mutex<HashMap<BlobId, BlobGuard>>,
    writers: Mutex<HashMap<BlobId, BlobWriter>>,
    /// The blobs of this store that new versions may share; `None` for all.
    verified: Option<Mutex<HashSet<BlobId>>>,
}

/// The state of a blob after a slice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum SliceOutcome {
    /// The slice with this number must follow.
    Next(u32),
    /// The blob is here.
    Complete,
    /// An earlier copy of the blob waits for its deletion. The blob must be sent again later.
    Later,
}

impl IncomingContent {
    /// Returns no content. A blob that this store has counts as missing until it has been verified.
    pub(crate) fn verifying() -> Self {
        Self { verified: Some(Mutex::default()), ..Self::default() }
    }

    /// Records that a blob of this store has been read completely.
    pub(crate) fn add_verified(&self, blob: BlobId) {
        if let Some(verified) = &self.verified {
            verified.lock().insert(blob);
        }
    }

    /// Returns whether a new version may reference a blob that this store has.
    pub(super) fn may_share(&self, blob: BlobId) -> bool {
        self.verified.as_ref().is_none_or(|verified| verified.lock().contains(&blob))
    }

    /// Forgets all content. The sweep deletes the files.
    pub(crate) fn clear(&self) {
        self.inline.lock().clear();
        self.blobs.lock().clear();
        self.writers.lock().clear();
    }

    /// Adds the row of an inline body, after its checksum is verified.
    pub(crate) fn add_inline(&self, row: &Row) -> Result<(), Error> {
        let Some(ParsedKey::Inline(id)) = row.parse() else {
            return Err(Error::internal("take an inline body", row.key.describe()));
        };
        self.inline.lock().insert(id, row.inline()?);
        Ok(())
    }

    /// Writes a slice of a blob.
    pub(crate) async fn add_slice(&self, store: &Store, slice: &BlobSlice) -> Result<SliceOutcome, Error> {
        let blob = slice.blob;
        let begun =
            self.writers.lock().remove(&blob).filter(|writer| writer.next_slice() == Some(slice.number));
        let mut writer = match begun {
            Some(writer) => writer,
            None if self.blobs.lock().contains_key(&blob) => return Ok(SliceOutcome::Complete),
            None if slice.number > 0 => return Ok(SliceOutcome::Next(0)),
            None => match begin_blob(store, slice).await? {
                ControlFlow::Continue(writer) => writer,
                ControlFlow::Break(outcome) => return Ok(outcome),
            },
        };
        writer.write(store, &slice.payload.0).await?;
        if let Some(next) = writer.next_slice() {
            self.writers.lock().insert(blob, writer);
            return Ok(SliceOutcome::Next(next));
        }
        let guard = writer.finish(store).await?;
        self.blobs.lock().insert(blob, guard);
        Ok(SliceOutcome::Complete)
    }
}

/// Creates the files for the first slice of a blob, unless this store needs or still deletes files with the same names.
async fn begin_blob(
    store: &Store,
    slice: &BlobSlice,
) -> Result<ControlFlow<SliceOutcome, BlobWriter>, Error> {
    let blob = slice.blob;
    store.maintenance().reclaim_for_rewrite(blob).await?;
    let epoch = store.read_epoch();
    // The sweep may be deleting the files of an earlier attempt.
    let lock = store.guards.blob_locks.try_lock(blob);
    // In this order, because a commit ends the first state, and a delete ends the second.
    if store.guards.uncommitted_blobs.contains(blob) {
        return Ok(ControlFlow::Break(SliceOutcome::Later));
    }
    if store.maintenance().is_referenced(blob).await? {
        return Ok(ControlFlow::Break(SliceOutcome::Complete));
    }
    let awaits_reclaim = store.metadata.get::<ReclaimTask>(&keys::reclaim(blob)).await?.is_some();
    // An election between the two reads can undo a deletion, so that neither finds a row.
    if awaits_reclaim || lock.is_none() || store.read_epoch() != epoch {
        return Ok(ControlFlow::Break(SliceOutcome::Later));
    }
    BlobWriter::create(store, blob, slice.part_tail()?).await.map(ControlFlow::Continue)
}

#[cfg(test)]
#[path = "incoming_tests.rs"]
mod tests;
