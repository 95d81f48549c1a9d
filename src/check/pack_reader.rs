//! Reads a pack without a server. Blocks of lost or damaged shards are decoded from the others.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;

use holdall_core::base::BlobId;
use holdall_core::base::ErasureCode;
use holdall_engines::volume::BLOCK_BYTES;
use holdall_engines::volume::PackEntry;
use holdall_engines::volume::PartName;
use holdall_engines::volume::PartReader;
use holdall_engines::volume::PartTail;
use holdall_engines::volume::Volume;

const BLOCK: u64 = BLOCK_BYTES as u64;

/// The files of one pack. After an interrupted recoding, they have several codes.
pub(super) struct OfflinePack {
    files: Vec<(PartName, PartReader)>,
    tail: PartTail,
    /// The block that was read last, and its position. Short members share it.
    block: Option<(u64, Vec<u8>)>,
}

impl OfflinePack {
    /// Opens files, each with the index of its volume. Returns `None` if none is valid.
    pub(super) fn open(
        volumes: &[Arc<Volume>],
        files: impl Iterator<Item = (usize, PartName)>,
    ) -> Option<Self> {
        let open = |(volume, name): (usize, PartName)| Some((name, volumes[volume].open_file(name).ok()?));
        let files: Vec<_> = files.filter_map(open).collect();
        let tail = files.iter().find_map(|(_, file)| file.blob_tail().ok())?;
        Some(Self { files, tail, block: None })
    }

    /// The same for the files that the directories list.
    pub(super) fn find(volumes: &[Arc<Volume>], pack: BlobId) -> Option<Self> {
        let files_on = |(number, volume): (usize, &Arc<Volume>)| {
            volume.files_of(pack).unwrap_or_default().into_iter().map(move |name| (number, name))
        };
        Self::open(volumes, volumes.iter().enumerate().flat_map(files_on))
    }

    /// Reads the index.
    pub(super) fn entries(&mut self) -> Option<Vec<PackEntry>> {
        let index = self.tail.pack_index()?;
        PackEntry::decode_index(&self.read(index.clone())?, index.start)
    }

    /// Reads block table, owner section and footer of a member.
    pub(super) fn tail_of(&mut self, entry: &PackEntry) -> Option<PartTail> {
        entry.decode_tail(&self.read(entry.tail())?).ok()
    }

    /// Returns whether the whole payload of a member can be read.
    pub(super) fn has_payload(&mut self, entry: &PackEntry) -> bool {
        self.read(entry.payload()).is_some()
    }

    fn read(&mut self, range: Range<u64>) -> Option<Bytes> {
        if range.end > self.tail.footer().length {
            return None;
        }
        let mut bytes = Vec::new();
        for start in (range.start - range.start % BLOCK..range.end).step_by(BLOCK_BYTES) {
            let block = match self.block.take().filter(|(cached, _)| *cached == start) {
                Some((_, block)) => block,
                None => self.read_block(self.tail.blocks_of(&(start..start + 1)))?,
            };
            let within =
                range.start.saturating_sub(start) as usize..block.len().min((range.end - start) as usize);
            bytes.extend_from_slice(&block[within]);
            self.block = Some((start, block));
        }
        Some(bytes.into())
    }

    /// Reads one block of the payload from any file that has it, or else decodes it.
    fn read_block(&self, block: Range<u64>) -> Option<Vec<u8>> {
        let directly = |(name, file): &(PartName, PartReader)| match name.shard {
            None => read_file(file, block.clone()),
            Some(shard) => {
                let piece = shard.code.pieces(block.clone()).next()?;
                (piece.index == usize::from(shard.index)).then(|| read_file(file, piece.in_shard()))?
            }
        };
        let mut codes = Vec::from_iter(self.files.iter().filter_map(|(name, _)| name.code()));
        codes.sort_unstable();
        codes.dedup();
        let decoded = codes.into_iter().filter_map(|code| self.decode(code, &block));
        self.files
            .iter()
            .filter_map(directly)
            .chain(decoded)
            .find(|bytes| self.tail.is_sound(bytes, block.start))
    }

    fn decode(&self, code: ErasureCode, block: &Range<u64>) -> Option<Vec<u8>> {
        let piece = code.pieces(block.clone()).next()?;
        let shard_end = |index| code.shard_length(index, self.tail.footer().length).min(piece.offset + BLOCK);
        let length = (shard_end(0) - piece.offset) as usize;
        let source = |index: usize| {
            let name = PartName::of_shard(self.tail.footer().id, code, index);
            let mut files = self.files.iter().filter(|(other, _)| *other == name);
            let mut bytes = match shard_end(index) <= piece.offset {
                true => Vec::new(),
                false => files.find_map(|(_, file)| read_file(file, piece.offset..shard_end(index)))?,
            };
            bytes.resize(length, 0);
            Some(bytes)
        };
        let sources: Vec<_> =
            (0..code.width()).map(|index| source(index).filter(|_| index != piece.index)).collect();
        let (sources, mut bytes) = (Vec::from_iter(sources.iter().map(Option::as_deref)), vec![0; length]);
        code.rebuild(&sources, &[piece.index], &mut [&mut bytes])?;
        bytes.truncate((block.end - block.start) as usize);
        Some(bytes)
    }
}

fn read_file(file: &PartReader, range: Range<u64>) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    file.read_verified(range, &mut bytes).ok().map(|()| bytes)
}
