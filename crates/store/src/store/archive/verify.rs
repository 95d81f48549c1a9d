//! Finds damage in the archive.

use std::collections::BTreeSet;

use parking_lot::Mutex;

use super::remote::SLICE_BYTES;
use super::remote::read_range;
use super::remote::read_tail;
use crate::base::BlobId;
use crate::store::ArchiveQueue;
use crate::store::Error;
use crate::store::Throttle;
use crate::sys::timer;

/// Maximum number of suspect versions in memory.
const SUSPECTS_MAX: usize = 1000;

/// Ids of the archived versions in which damage was found.
#[derive(Default)]
pub(in crate::store) struct SuspectArchived {
    /// Those of reads, until the scrub takes them.
    of_reads: Mutex<BTreeSet<BlobId>>,
    of_scrub: Mutex<BTreeSet<BlobId>>,
}

impl SuspectArchived {
    pub(in crate::store) fn insert(&self, id: BlobId) {
        let mut ids = self.of_reads.lock();
        if ids.len() < SUSPECTS_MAX {
            ids.insert(id);
        }
    }
}

impl ArchiveQueue<'_> {
    /// Hands a version to the scrub if a read of it has found damage.
    pub(in crate::store) fn note_error(self, id: BlobId, error: &Error) {
        if matches!(error, Error::Damaged { .. }) {
            self.store.inspection.suspect_archived.insert(id);
        }
    }

    /// Returns the versions whose reads have found damage since the last call.
    pub(crate) fn take_suspects(self) -> BTreeSet<BlobId> {
        std::mem::take(&mut *self.store.inspection.suspect_archived.of_reads.lock())
    }

    /// Replaces the versions that the scrub has found damaged, or has yet to examine.
    pub(crate) fn set_suspects_of_scrub(self, ids: BTreeSet<BlobId>) {
        *self.store.inspection.suspect_archived.of_scrub.lock() = ids;
    }

    /// Returns whether a version must be read completely before it is trusted.
    pub(in crate::store) fn is_suspect(self, id: BlobId) -> bool {
        let SuspectArchived { of_reads, of_scrub } = &*self.store.inspection.suspect_archived;
        [of_reads, of_scrub].iter().any(|ids| ids.lock().contains(&id))
    }

    /// Verifies the tail of a part file, and each slice: completely, or only its last block.
    pub(crate) async fn verify_part<P: Throttle>(
        self,
        file: (BlobId, BlobId),
        reads_all: bool,
        throttle: &P,
    ) -> Result<(), Error> {
        let remote = self.store.archive()?.remote.as_ref();
        let tail = read_tail(remote, file).await?;
        let length = tail.footer().length;
        for start in (0..length).step_by(SLICE_BYTES as usize) {
            let (begun, end) = (timer::now(), length.min(start + SLICE_BYTES));
            let range = tail.blocks_of(&(if reads_all { start } else { end - 1 }..end));
            throttle
                .spent(read_range(remote, file, &tail, range).await?.len() as u64, timer::since(begun))
                .await;
        }
        Ok(())
    }
}
