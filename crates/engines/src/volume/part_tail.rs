//! The end of a part file without its payload. It allows an archive to return verified bytes.

use std::ops::Range;

use bytes::Bytes;

use super::BLOCK_BYTES;
use super::FOOTER_BYTES;
use super::Footer;
use super::format::PayloadKind;
use super::frames::Frames;
use super::part_reader::is_sound;
use crate::base::BlobId;

/// Block table, owner and footer of a part file.
pub struct PartTail {
    footer: Footer,
    /// Block table and owner.
    table: Bytes,
    /// The same with the footer.
    bytes: Bytes,
    frames: Option<Frames>,
}

impl PartTail {
    /// Decodes the result of [`PartReader::tail`](super::PartReader::tail) for this blob.
    ///
    /// # Errors
    /// Returns the reason why the bytes are not the tail of this blob.
    pub fn decode(id: BlobId, bytes: &Bytes) -> Result<Self, &'static str> {
        let (table, footer) = bytes.split_last_chunk::<FOOTER_BYTES>().ok_or("it is too short")?;
        let (footer, kind) =
            Footer::decode(footer).map_err(|_| "it has no footer that this release can read")?;
        let length = footer.table_bytes() + u64::from(footer.owner_length);
        if footer.id != id || table.len() as u64 != length || crc32fast::hash(table) != footer.table_crc {
            return Err("its footer does not match");
        }
        let owner = &table[footer.table_bytes() as usize..];
        let frames = match kind {
            PayloadKind::Plain => None,
            PayloadKind::Compressed => {
                Some(Frames::decode(owner, footer.length).ok_or("its frames are wrong")?)
            }
            PayloadKind::Shard(_) => return Err("it belongs to a shard"),
        };
        Ok(Self { footer, table: bytes.slice(..table.len()), bytes: bytes.clone(), frames })
    }

    /// Returns the bytes that were decoded.
    #[doc(hidden)]
    pub const fn bytes(&self) -> &Bytes {
        &self.bytes
    }

    /// Returns the frames of a compressed payload.
    #[doc(hidden)]
    pub const fn frames(&self) -> Option<&Frames> {
        self.frames.as_ref()
    }

    /// Returns the length of the payload before compression.
    #[doc(hidden)]
    pub fn content_length(&self) -> u64 {
        self.frames().map_or(self.footer.length, Frames::content_length)
    }

    /// Returns the owner section without a frame table.
    #[doc(hidden)]
    pub fn blob_owner(&self) -> &[u8] {
        &self.owner()[self.frames().map_or(0, Frames::table_bytes)..]
    }

    /// Returns the checksum of the block at `offset` of the payload.
    pub(super) fn block_sum(&self, offset: u64) -> &[u8] {
        &self.table[offset as usize / BLOCK_BYTES * 4..][..4]
    }

    /// Returns the footer.
    pub const fn footer(&self) -> &Footer {
        &self.footer
    }

    /// Returns the owner section.
    pub fn owner(&self) -> &[u8] {
        &self.table[self.footer.table_bytes() as usize..]
    }

    /// Returns the range of the complete blocks that contain `range`, which must be inside the payload.
    pub fn blocks_of(&self, range: &Range<u64>) -> Range<u64> {
        let block = BLOCK_BYTES as u64;
        range.start - range.start % block..range.end.next_multiple_of(block).min(self.footer.length)
    }

    /// Returns whether the checksums of these complete blocks are right. The first block begins at `offset`
    /// of the payload.
    pub fn is_sound(&self, blocks: &[u8], offset: u64) -> bool {
        is_sound(blocks, &self.table[offset as usize / BLOCK_BYTES * 4..])
    }
}
