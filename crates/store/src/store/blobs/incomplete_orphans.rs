//! The age of orphans that lack their last object. A restore of the part store may still bring it.
//!
//! They get no reclaim row, because their pieces can have gaps, behind which the reclaim job would not look. Their age is in
//! memory, so a restart only postpones their deletion.

use std::collections::BTreeMap;

use crate::base::BlobId;

/// Number of orphans that one listing records. Further ones wait until these are deleted.
const ORPHANS_MAX: usize = 100_000;

/// The revision of the database at which each incomplete orphan was first listed.
#[derive(Default)]
pub(in crate::store) struct IncompleteOrphans {
    previous: BTreeMap<BlobId, u64>,
    current: BTreeMap<BlobId, u64>,
}

impl IncompleteOrphans {
    /// Forgets the orphans that the last listing has not found.
    pub(in crate::store) fn begin_listing(&mut self) {
        self.previous = std::mem::take(&mut self.current);
    }

    /// Records an orphan at the revision `now`, and returns the revision since which every listing has found it.
    pub(in crate::store) fn listed_since(&mut self, blob: BlobId, now: u64) -> u64 {
        let since = self.current.get(&blob).or(self.previous.get(&blob)).copied().unwrap_or(now);
        if self.current.len() < ORPHANS_MAX {
            self.current.insert(blob, since);
        }
        since
    }
}
