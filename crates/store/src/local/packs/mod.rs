//! Packs: blobs that contain the part files of many small blobs, their *members*.
//!
//! A pack is immutable, and is placed, coded, repaired and scrubbed like any other blob. A row gives the position of each
//! member. `rows` has these rows, `open` reads through them, `extract` takes members out of their files, and `write` stores a
//! new pack.

mod extract;
mod open;
mod rows;
mod write;

use super::LocalPartFiles;
use crate::base::BlobId;
use crate::meta::records::PackedBlob;
use crate::volume::PackEntry;

pub(crate) use extract::Extracted;
pub(crate) use extract::PackReader;
pub(crate) use open::OpenContent;
pub(crate) use rows::has_pack_rows;

/// Payloads below this length are packed. From it on, shards of their own waste little space.
const PACKED_BELOW: u64 = 1 << 20;

impl LocalPartFiles {
    /// Returns whether small blobs are packed. Without a parity, that would save no space.
    pub(crate) fn packs_small_blobs(&self) -> bool {
        self.members().rules().parity > 0
    }

    /// Returns whether a blob with a payload of this length belongs in a pack.
    pub(crate) fn belongs_in_pack(&self, length: u64) -> bool {
        length < PACKED_BELOW && self.packs_small_blobs()
    }
}

/// Returns the row of a member of `pack`.
pub fn place_of(pack: BlobId, entry: &PackEntry, is_compressed: bool) -> PackedBlob {
    let PackEntry { offset, payload_bytes, tail_bytes, .. } = *entry;
    PackedBlob { pack, offset, payload_bytes, tail_bytes, is_compressed, has_files: false }
}

/// Returns the entry that the index of its pack has for a blob.
pub const fn entry_of(blob: BlobId, place: &PackedBlob) -> PackEntry {
    let PackedBlob { offset, payload_bytes, tail_bytes, .. } = *place;
    PackEntry { blob, offset, payload_bytes, tail_bytes }
}
