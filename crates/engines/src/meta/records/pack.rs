//! Records about packs: blobs that contain the part files of many small blobs.

use serde::Deserialize;
use serde::Serialize;

use super::Record;
use crate::base::BlobId;
use crate::base::Timestamp;

/// Position of a blob in a pack.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PackedBlob {
    pub pack: BlobId,
    pub offset: u64,
    pub payload_bytes: u32,
    /// Length of block table, owner section and footer.
    pub tail_bytes: u32,
    /// `true` if a read needs the frame table in the owner section.
    pub is_compressed: bool,
    /// `true` until the reclaim job has deleted the files that the blob had before it was packed.
    pub has_files: bool,
}

impl Record for PackedBlob {}

/// A pack. Its files are kept as long as this row exists. The counts only decide when it is rewritten; the rows of its members
/// decide what is kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pack {
    pub state: PackState,
    /// Length of all members that were written to it.
    pub bytes: u64,
    /// Length of the members that are still needed.
    pub live_bytes: u64,
    pub live_members: u32,
    /// Time since which it may contain deleted content.
    pub garbage_since: Option<Timestamp>,
    /// `true` if an operator has erased some of that content, so that it must not stay.
    pub has_erased: bool,
}

impl Record for Pack {}

/// Origin and condition of a pack.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum PackState {
    /// Concurrent uploads have written it as copies. It waits to be merged with others.
    Batch,
    /// The job `pack` has written it.
    Merged,
    /// The repair cannot restore all of it. Its readable members must move to another pack.
    Damaged,
    /// The sweep has found it without a row. Its garbage may be objects that outdated metadata does not know.
    Adopted,
}

/// Length of a part file that waits for a pack, or that its pack no longer needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberLength(pub u64);

impl Record for MemberLength {}

impl Pack {
    /// Returns the length of the members that are no longer needed.
    pub const fn garbage_bytes(&self) -> u64 {
        self.bytes.saturating_sub(self.live_bytes)
    }
}

impl PackedBlob {
    /// Returns the length of the part file.
    pub const fn bytes(&self) -> u64 {
        self.payload_bytes as u64 + self.tail_bytes as u64
    }
}
