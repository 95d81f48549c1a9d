//! Verified reads of a part file: each block is checked before any of its bytes is returned.

use std::ops::Range;
use std::path::PathBuf;
use std::sync::OnceLock;

use bytes::Bytes;

use super::AlignedBuffer;
use super::BLOCK_BYTES;
use super::Error;
use super::FOOTER_BYTES;
use super::Footer;
use super::PartName;
use super::PartTail;
use super::VolumeErrorKind;
use super::format::FooterError;
use super::format::PayloadKind;
use crate::base::Md5Digest;
use crate::sys::disk::Disk;
use crate::sys::disk::DiskFile;

/// An open part file whose footer has been checked.
pub struct PartReader {
    file: Box<dyn DiskFile>,
    path: PathBuf,
    name: PartName,
    footer: Footer,
    kind: PayloadKind,
    /// Block table and owner section. They are read and checked on first use.
    table: OnceLock<Vec<u8>>,
}

impl PartReader {
    pub(super) fn open(disk: &dyn Disk, path: PathBuf, name: PartName) -> Result<Self, Error> {
        let opened = disk.open(&path).and_then(|file| Ok((file.length()?, file)));
        let (length, file) = opened.map_err(|error| Error::io("open", &path, error))?;
        let corrupt = |why| Error::new("open", &path, VolumeErrorKind::Corrupt(why));
        let at = length.checked_sub(FOOTER_BYTES as u64).ok_or_else(|| corrupt("the file is too short"))?;
        let mut bytes = [0; FOOTER_BYTES];
        file.read_at(&mut bytes, at).map_err(|error| Error::io("read", &path, error))?;
        let (footer, kind) = Footer::decode(&bytes).map_err(|error| match error {
            FooterError::Corrupt(why) => corrupt(why),
            FooterError::Newer(format) => Error::new("open", &path, VolumeErrorKind::Newer(format)),
        })?;
        if footer.id != name.blob {
            return Err(corrupt("the footer belongs to another blob"));
        }
        let index = if let PayloadKind::Shard(index) = kind { Some(index) } else { None };
        if index != name.shard.map(|shard| shard.index) {
            return Err(corrupt("the footer belongs to another shard"));
        }
        if footer.file_bytes() != length {
            return Err(corrupt("the file length differs from the footer"));
        }
        Ok(Self { file, path, name, footer, kind, table: OnceLock::new() })
    }

    /// Returns the footer.
    pub const fn footer(&self) -> &Footer {
        &self.footer
    }

    /// Returns the MD5 of the payload, as stored in the footer.
    pub const fn md5(&self) -> Md5Digest {
        self.footer.md5
    }

    /// Returns the owner section.
    pub fn owner(&self) -> Result<Vec<u8>, Error> {
        Ok(self.table()?[self.footer.table_bytes() as usize..].to_vec())
    }

    /// Returns everything after the payload, for a [`PartTail`](super::PartTail).
    pub fn tail(&self) -> Result<Vec<u8>, Error> {
        Ok([self.table()?, &self.footer.encode(self.kind)].concat())
    }

    /// Returns whether the file is a copy of a compressed blob.
    #[doc(hidden)]
    pub fn is_compressed(&self) -> bool {
        self.kind == PayloadKind::Compressed
    }

    /// Returns the tail of the whole blob, also if the file is a shard.
    #[doc(hidden)]
    pub fn blob_tail(&self) -> Result<PartTail, Error> {
        let corrupt = |why| Error::new("read", &self.path, VolumeErrorKind::Corrupt(why));
        let decode = |bytes: Bytes| PartTail::decode(self.name.blob, &bytes).map_err(corrupt);
        let Some(shard) = self.name.shard else { return decode(self.tail()?.into()) };
        let (code, section) = (shard.code, Bytes::from(self.owner()?));
        let head = [code.data, code.parity, code.cell_blocks];
        if !section.starts_with(&head) {
            return Err(corrupt("the shard has another code than its name"));
        }
        let tail = decode(section.slice(head.len()..))?;
        match code.shard_length(shard.index.into(), tail.footer().length) == self.footer.length {
            true => Ok(tail),
            false => Err(corrupt("the length of the shard does not match its blob")),
        }
    }

    /// Appends exactly `range` of the payload to `out`, verified. After an error, `out` is unchanged.
    pub fn read_verified(&self, range: Range<u64>, out: &mut Vec<u8>) -> Result<(), Error> {
        let blocks = self.blocks_inside(&range)?;
        let from = out.len();
        out.resize(from + (blocks.end - blocks.start) as usize, 0);
        let checked = self.read_blocks(&mut out[from..], blocks.start);
        if checked.is_err() {
            out.truncate(from);
            return checked;
        }
        out.truncate(from + (range.end - blocks.start) as usize);
        out.drain(from..from + (range.start - blocks.start) as usize);
        Ok(())
    }

    /// Returns exactly `range` of the payload, verified. `allocate` must return an empty buffer for that many bytes.
    #[doc(hidden)]
    pub fn read_range(
        &self,
        range: &Range<u64>,
        allocate: impl FnOnce(usize) -> AlignedBuffer,
    ) -> Result<Bytes, Error> {
        let blocks = self.blocks_inside(range)?;
        let length = (blocks.end - blocks.start) as usize;
        let mut buffer = allocate(length);
        self.read_blocks(buffer.extend(length), blocks.start)?;
        Ok(Bytes::from_owner(buffer)
            .slice((range.start - blocks.start) as usize..(range.end - blocks.start) as usize))
    }

    /// Fills `out` with the complete blocks from `offset` on, and verifies them.
    fn read_blocks(&self, out: &mut [u8], offset: u64) -> Result<(), Error> {
        self.file.read_at(out, offset).map_err(|error| Error::io("read", &self.path, error))?;
        self.check(out, offset / BLOCK_BYTES as u64)
    }

    /// Like [`Self::blocks_of`], with an error for a range outside the payload.
    fn blocks_inside(&self, range: &Range<u64>) -> Result<Range<u64>, Error> {
        let outside = VolumeErrorKind::Corrupt("the range is outside the payload");
        self.blocks_of(range).ok_or_else(|| Error::new("read", &self.path, outside))
    }

    /// Appends the blocks that contain `range` to `buffer`, verified, if they are in the page
    /// cache. Returns the position of `range` in these blocks. Returns `None` if this needs the disk, if the
    /// buffer is too small, or after any error.
    pub fn read_at_once(&self, range: &Range<u64>, buffer: &mut AlignedBuffer) -> Option<Range<usize>> {
        let blocks = self.blocks_of(range)?;
        let out = buffer.extend((blocks.end - blocks.start) as usize);
        let within = (range.start - blocks.start) as usize..(range.end - blocks.start) as usize;
        let has_all = within.end <= out.len() && self.file.read_at_once(out, blocks.start);
        let table = self.table_at_once()?;
        (has_all && is_sound(out, &table[blocks.start as usize / BLOCK_BYTES * 4..])).then_some(within)
    }

    /// Returns the range of the complete blocks that contain `range`. A read of `range` reads and checks all
    /// of them. Returns `None` if `range` is not inside the payload.
    pub fn blocks_of(&self, range: &Range<u64>) -> Option<Range<u64>> {
        let block = BLOCK_BYTES as u64;
        let end = range.end.next_multiple_of(block).min(self.footer.length);
        (range.start <= range.end && range.end <= self.footer.length)
            .then(|| range.start - range.start % block..end)
    }

    /// Verifies a range of the payload, and removes it from the page cache.
    pub fn verify(&self, range: Range<u64>, scratch: &mut Vec<u8>) -> Result<(), Error> {
        scratch.clear();
        let (at, length) = (range.start, range.end - range.start);
        let verified = self.read_verified(range, scratch);
        self.file.forget(at, length);
        verified
    }

    /// Removes a range of the payload from the page cache, because it will not be read again soon.
    pub fn forget(&self, range: Range<u64>) {
        self.file.forget(range.start, range.end - range.start);
    }

    /// Checks complete blocks against the table. The last one may be shorter.
    fn check(&self, bytes: &[u8], first_block: u64) -> Result<(), Error> {
        match is_sound(bytes, &self.table()?[first_block as usize * 4..]) {
            true => Ok(()),
            false => {
                Err(Error::new("read", &self.path, VolumeErrorKind::Corrupt("a block's checksum is wrong")))
            }
        }
    }

    /// Returns the block table, or `None` if it must be read from the disk.
    fn table_at_once(&self) -> Option<&[u8]> {
        if let Some(table) = self.table.get() {
            return Some(table);
        }
        let mut table = self.empty_table();
        let sound = self.file.read_at_once(&mut table, self.footer.length)
            && crc32fast::hash(&table) == self.footer.table_crc;
        sound.then(|| self.table.get_or_init(|| table).as_slice())
    }

    fn empty_table(&self) -> Vec<u8> {
        vec![0; (self.footer.table_bytes() + u64::from(self.footer.owner_length)) as usize]
    }

    fn table(&self) -> Result<&[u8], Error> {
        if let Some(table) = self.table.get() {
            return Ok(table);
        }
        let mut table = self.empty_table();
        self.file
            .read_at(&mut table, self.footer.length)
            .map_err(|error| Error::io("read", &self.path, error))?;
        if crc32fast::hash(&table) != self.footer.table_crc {
            return Err(Error::new(
                "read",
                &self.path,
                VolumeErrorKind::Corrupt("the block table's checksum is wrong"),
            ));
        }
        Ok(self.table.get_or_init(|| table))
    }
}

/// Returns whether each block matches its checksum in the table. The last block may be shorter.
pub(super) fn is_sound(bytes: &[u8], table: &[u8]) -> bool {
    let (sums, _) = table.as_chunks();
    bytes.chunks(BLOCK_BYTES).zip(sums).all(|(block, sum)| crc32fast::hash(block).to_le_bytes() == *sum)
}
