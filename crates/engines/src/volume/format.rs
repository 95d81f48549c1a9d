//! The format of part files. `docs/internals/format.md` describes it too; each offset below is derived from the one
//! before, so that the two are easy to compare.
//!
//! ```text
//!   payload            as the client sent it
//!   block table        one CRC-32 per 64 KiB of payload, little-endian
//!   owner              owner section; opaque in this module
//!   footer, 80 bytes   see below; its last four bytes are its checksum
//! ```
//!
//! A shard is a part file too. Its owner section is its code, and then everything after the payload of the whole blob.

use bytes::Bytes;

use crate::base::BlobId;
use crate::base::Md5Digest;
use crate::base::Timestamp;

use super::PartTail;
use super::ShardId;
use super::buffer::AlignedBuffer;
use super::frames::FRAMES_MARK;

/// Payload bytes per checksum. This is small enough for efficient range reads, and large enough for a small
/// table.
pub const BLOCK_BYTES: usize = crate::base::erasure::BLOCK_BYTES;

const MAGIC: &[u8; 8] = b"HOLDPART";
/// Newest format that this release reads and writes. Copies without compression keep format 1.
const FORMAT: u16 = 2;

const AT_MAGIC: usize = 0;
const AT_FORMAT: usize = AT_MAGIC + 8;
/// Zero for a complete copy, one for a shard.
const AT_SCHEME: usize = AT_FORMAT + 2;
const AT_SHARD: usize = AT_SCHEME + 1;
const AT_BLOCK_BYTES: usize = AT_SHARD + 1;
const AT_ID: usize = AT_BLOCK_BYTES + 4;
const AT_LENGTH: usize = AT_ID + 16;
const AT_OWNER_LENGTH: usize = AT_LENGTH + 8;
const AT_TABLE_CRC: usize = AT_OWNER_LENGTH + 4;
const AT_MD5: usize = AT_TABLE_CRC + 4;
const AT_CREATED: usize = AT_MD5 + 16;
const AT_RESERVED: usize = AT_CREATED + 8;
const AT_CRC: usize = AT_RESERVED + 4;
/// Length of the footer in bytes.
pub const FOOTER_BYTES: usize = AT_CRC + 4;

const _: () = assert!(FOOTER_BYTES == 80, "docs/internals/format.md draws 80 bytes");

/// Footer of a part file. It has a fixed length.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Footer {
    /// Id of the blob.
    pub id: BlobId,
    /// Length of the payload in bytes.
    pub length: u64,
    /// Length of the owner section in bytes.
    pub owner_length: u32,
    /// CRC-32 of block table and owner section.
    pub table_crc: u32,
    /// MD5 of the payload.
    pub md5: Md5Digest,
    /// Time when the part file was written.
    pub created: Timestamp,
}

/// Meaning of the payload of a part file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PayloadKind {
    /// The complete blob.
    Plain,
    /// The complete blob, in compressed frames.
    Compressed,
    /// The shard with this index.
    Shard(u8),
}

/// Reason why bytes are not a valid footer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FooterError {
    Corrupt(&'static str),
    Newer(u16),
}

impl Footer {
    /// Returns the length of the block table in bytes.
    pub const fn table_bytes(&self) -> u64 {
        self.length.div_ceil(BLOCK_BYTES as u64) * 4
    }

    /// Returns the length of the file in bytes.
    pub const fn file_bytes(&self) -> u64 {
        self.length + self.table_bytes() + self.owner_length as u64 + FOOTER_BYTES as u64
    }

    pub(super) fn encode(&self, kind: PayloadKind) -> [u8; FOOTER_BYTES] {
        let (format, scheme) = match kind {
            PayloadKind::Plain => (1, [0, 0]),
            PayloadKind::Compressed => (FORMAT, [0, 0]),
            PayloadKind::Shard(index) => (FORMAT, [1, index]),
        };
        let mut bytes = [0; FOOTER_BYTES];
        let mut put = |at: usize, value: &[u8]| bytes[at..at + value.len()].copy_from_slice(value);
        put(AT_MAGIC, MAGIC);
        put(AT_FORMAT, &format.to_le_bytes());
        put(AT_SCHEME, &scheme);
        put(AT_BLOCK_BYTES, &(BLOCK_BYTES as u32).to_le_bytes());
        put(AT_ID, self.id.as_bytes());
        put(AT_LENGTH, &self.length.to_le_bytes());
        put(AT_OWNER_LENGTH, &self.owner_length.to_le_bytes());
        put(AT_TABLE_CRC, &self.table_crc.to_le_bytes());
        put(AT_MD5, &self.md5);
        put(AT_CREATED, &self.created.as_millis().to_le_bytes());
        let crc = crc32fast::hash(&bytes[..AT_CRC]);
        bytes[AT_CRC..].copy_from_slice(&crc.to_le_bytes());
        bytes
    }

    pub(super) fn decode(bytes: &[u8; FOOTER_BYTES]) -> Result<(Self, PayloadKind), FooterError> {
        if &bytes[AT_MAGIC..AT_FORMAT] != MAGIC {
            return Err(FooterError::Corrupt("the file has no footer"));
        }
        if u32_at(bytes, AT_CRC) != crc32fast::hash(&bytes[..AT_CRC]) {
            return Err(FooterError::Corrupt("the footer's checksum is wrong"));
        }
        let format = u16::from_le_bytes([bytes[AT_FORMAT], bytes[AT_FORMAT + 1]]);
        let kind = match (format, bytes[AT_SCHEME], u32_at(bytes, AT_BLOCK_BYTES) as usize) {
            (..FORMAT, 0, BLOCK_BYTES) => PayloadKind::Plain,
            (FORMAT, 0, BLOCK_BYTES) => PayloadKind::Compressed,
            (FORMAT, 1, BLOCK_BYTES) => PayloadKind::Shard(bytes[AT_SHARD]),
            _ => return Err(FooterError::Newer(format)),
        };
        let footer = Self {
            id: BlobId::from_bytes(array_at(bytes, AT_ID)),
            length: u64::from_le_bytes(array_at(bytes, AT_LENGTH)),
            owner_length: u32_at(bytes, AT_OWNER_LENGTH),
            table_crc: u32_at(bytes, AT_TABLE_CRC),
            md5: array_at(bytes, AT_MD5),
            created: Timestamp::from_millis(u64::from_le_bytes(array_at(bytes, AT_CREATED))),
        };
        Ok((footer, kind))
    }
}

fn array_at<const N: usize>(bytes: &[u8; FOOTER_BYTES], at: usize) -> [u8; N] {
    let mut array = [0; N];
    array.copy_from_slice(&bytes[at..at + N]);
    array
}

fn u32_at(bytes: &[u8; FOOTER_BYTES], at: usize) -> u32 {
    u32::from_le_bytes(array_at(bytes, at))
}

/// Calculates the block checksums of a payload that arrives in order.
pub struct BlockSums {
    table: Vec<u8>,
    block: crc32fast::Hasher,
    in_block: usize,
}

impl BlockSums {
    /// Creates the checksums of an empty payload.
    pub fn new() -> Self {
        Self { table: Vec::new(), block: crc32fast::Hasher::new(), in_block: 0 }
    }

    /// Adds the next bytes of the payload.
    pub fn update(&mut self, mut bytes: &[u8]) {
        while !bytes.is_empty() {
            let (now, later) = bytes.split_at(bytes.len().min(BLOCK_BYTES - self.in_block));
            self.block.update(now);
            self.in_block += now.len();
            if self.in_block == BLOCK_BYTES {
                self.close_block();
            }
            bytes = later;
        }
    }

    fn close_block(&mut self) {
        let block = std::mem::take(&mut self.block);
        self.table.extend_from_slice(&block.finalize().to_le_bytes());
        self.in_block = 0;
    }

    fn finish(mut self) -> Vec<u8> {
        if self.in_block > 0 {
            self.close_block();
        }
        self.table
    }
}

impl Default for BlockSums {
    fn default() -> Self {
        Self::new()
    }
}

/// Everything after the last full buffer of a part file. It is built once for all copies.
pub struct Tail {
    pub(super) offset: u64,
    pub(super) buffer: AlignedBuffer,
    footer: Footer,
}

impl Tail {
    /// Creates the tail of blob `id`. `rest` is the payload after the last full buffer, and `sums` cover all
    /// of the payload.
    pub fn new(
        (id, created): (BlobId, Timestamp),
        length: u64,
        rest: &[u8],
        sums: BlockSums,
        md5: Md5Digest,
        owner: &[u8],
    ) -> Self {
        Self::of_pieces((id, created), length, &[rest], sums, md5, owner)
    }

    /// The same if the rest of the payload is in several pieces.
    pub(super) fn of_pieces(
        (id, created): (BlobId, Timestamp),
        length: u64,
        rest: &[&[u8]],
        sums: BlockSums,
        md5: Md5Digest,
        owner: &[u8],
    ) -> Self {
        let is_compressed = owner.first() == Some(&FRAMES_MARK);
        let kind = if is_compressed { PayloadKind::Compressed } else { PayloadKind::Plain };
        let footer = Footer { id, length, owner_length: 0, table_crc: 0, md5, created };
        Self::assemble(footer, kind, rest, &sums.finish(), owner)
    }

    /// Creates the tail of a shard of the blob with the tail `whole`. `rest` is the end of the shard's payload, in pieces.
    /// Without `sums`, the shard must be a data shard, whose checksums are those of the blob.
    #[doc(hidden)]
    pub fn of_shard(shard: ShardId, whole: &PartTail, rest: &[&[u8]], sums: Option<BlockSums>) -> Self {
        let (code, index) = (shard.code, usize::from(shard.index));
        let length = code.shard_length(index, whole.footer().length);
        let sum = |offset| whole.block_sum(code.payload_offset(index, offset));
        let of_blob = || (0..length).step_by(BLOCK_BYTES).flat_map(sum).copied().collect();
        let table = sums.map_or_else(of_blob, BlockSums::finish);
        let owner = [&[code.data, code.parity, code.cell_blocks], &whole.bytes()[..]].concat();
        let footer = Footer { length, ..whole.footer().clone() };
        Self::assemble(footer, PayloadKind::Shard(shard.index), rest, &table, &owner)
    }

    /// Joins the sections, and writes their lengths and their checksum into the footer.
    fn assemble(footer: Footer, kind: PayloadKind, rest: &[&[u8]], table: &[u8], owner: &[u8]) -> Self {
        let mut crc = crc32fast::Hasher::new();
        crc.update(table);
        crc.update(owner);
        let footer = Footer { owner_length: owner.len() as u32, table_crc: crc.finalize(), ..footer };
        let rest_bytes: usize = rest.iter().map(|piece| piece.len()).sum();
        let mut buffer = AlignedBuffer::with_capacity(rest_bytes + table.len() + owner.len() + FOOTER_BYTES);
        for piece in rest.iter().copied().chain([table, owner, &footer.encode(kind)]) {
            buffer.fill_from(piece);
        }
        Self { offset: footer.length - rest_bytes as u64, buffer, footer }
    }

    /// Returns the rest of the payload, and everything after the payload.
    pub fn into_rest_and_tail(self) -> (Bytes, Bytes) {
        let rest = (self.footer.length - self.offset) as usize;
        let bytes = Bytes::from_owner(self.buffer);
        (bytes.slice(..rest), bytes.slice(rest..))
    }

    /// Returns the footer inside the tail.
    pub const fn footer(&self) -> &Footer {
        &self.footer
    }
}
