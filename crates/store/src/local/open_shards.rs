//! Reads a blob from its shards.
//!
//! A range reads only the data shards that have it. If one of them fails, the same bytes of enough other shards are read
//! and decoded, and the result is verified with the block table of the blob. If that fails too, each block is tried by
//! itself. So a blob can be read while each of its blocks has enough good shards, even if all shards are damaged.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use bytes::BytesMut;
use tokio::sync::OwnedSemaphorePermit;

use super::LocalPartFiles;
use super::shard_reads::ShardBuffers;
use super::shard_reads::ShardBytes;
use super::shard_reads::ShardQuery;
use super::shard_reads::ShardSource;
use super::shard_reads::ShardSources;
use super::slot::StartedCall;
use crate::base::BlobId;
use crate::base::ErasureCode;
use crate::resources::Error;
use crate::resources::upload_buffers::UploadBuffers;
use crate::volume::AlignedBuffer;
use crate::volume::BLOCK_BYTES;
use crate::volume::CellPiece;
use crate::volume::PartReader;
use crate::volume::PartTail;

const BLOCK: u64 = BLOCK_BYTES as u64;

/// Length of a read from which the reader probably continues, so that it is worth decoding whole cells.
const SEQUENTIAL_BYTES: u64 = 2 * BLOCK;

/// Reads of the data shards, one for each shard that has bytes of a range.
type StartedReads = Vec<Option<StartedCall<ShardBytes>>>;

/// Blob that is being read from its shards.
pub(crate) struct OpenShards {
    pub(super) sources: ShardSources,
    pub(super) tail: Arc<PartTail>,
    /// Index, offset and bytes of the shards that were read or calculated in the last decoding, and are needed next.
    kept: Vec<(usize, u64, Bytes)>,
    /// Memory for `kept` in a download.
    loan: Option<OwnedSemaphorePermit>,
    /// Shards that a repair reads one after the other. One decoding calculates all of them.
    pub(super) rebuilt_together: Vec<usize>,
    read_ahead: Option<(Range<u64>, StartedReads)>,
    buffers: Arc<UploadBuffers>,
    /// File descriptors for all shards but one.
    _files: Option<OwnedSemaphorePermit>,
}

impl LocalPartFiles {
    /// Opens the shard with the first byte of `range`, or another one if that fails.
    pub(super) async fn open_shards(
        &self,
        (blob, code): (BlobId, ErasureCode),
        mut shards: Vec<ShardSource>,
        range: &Range<u64>,
    ) -> Result<OpenShards, Error> {
        shards.resize_with(code.width(), ShardSource::default);
        let pools = ShardBuffers { short: Arc::clone(&self.page_cache_buffers), long: self.buffers.pool() };
        let mut sources = ShardSources::new(
            (blob, code),
            shards,
            Arc::clone(&self.metrics),
            pools,
            Arc::clone(&self.hedges),
        );
        sources.check_enough(range)?;
        // The inspection of a repair has read the tails already.
        let known = sources.shards.iter().find_map(|shard| shard.reader.as_ref()?.blob_tail().ok());
        sources.tail = known.map(Arc::new);
        let files = Arc::clone(&self.spare_files).try_acquire_many_owned(u32::from(code.data) - 1).ok();
        // A repair keeps its files, because it may rename them while it reads.
        sources.closes_files = files.is_none() && sources.shards.iter().all(|shard| shard.reader.is_none());
        if sources.tail.is_none() {
            let wanted = code.pieces(range.start..range.start + 1).next().map(|piece| piece.index);
            let query = ShardQuery { range: 0..0, wanted, started: None, needed: 1, skipped: None };
            sources.gather(query, &mut vec![None; code.width()]).await;
        }
        let tail = sources.tail.clone().ok_or_else(|| sources.error())?;
        let (kept, rebuilt_together, buffers) = (Vec::new(), Vec::new(), Arc::clone(&self.buffers));
        Ok(OpenShards {
            sources,
            tail,
            kept,
            loan: None,
            rebuilt_together,
            read_ahead: None,
            buffers,
            _files: files,
        })
    }
}

impl OpenShards {
    const fn code(&self) -> ErasureCode {
        self.sources.code
    }

    /// Returns the length of a shard.
    pub(super) fn shard_length(&self, index: usize) -> u64 {
        self.code().shard_length(index, self.tail.footer().length)
    }

    /// Reads and verifies a range of the payload.
    pub(super) async fn read(&mut self, range: Range<u64>) -> Result<Bytes, Error> {
        if range.start > range.end || range.end > self.tail.footer().length {
            return Err(Error::Damaged {
                blob: self.sources.blob,
                reason: "the range is outside the payload".to_owned(),
            });
        }
        let (code, blocks) = (self.code(), self.tail.blocks_of(&range));
        let ahead = self.read_ahead.take().filter(|(ahead, _)| *ahead == range);
        let mut started = ahead.map_or_else(|| self.start(&blocks), |(_, started)| started);
        let (mut of_shards, mut pieces) = (vec![None; code.needed()], Vec::new());
        for piece in code.pieces(range.clone()) {
            let wanted = code.shard_range(piece.index, &blocks);
            if of_shards[piece.index].is_none() {
                let is_sequential = range.end - range.start >= SEQUENTIAL_BYTES;
                let read =
                    self.read_data(piece.index, &wanted, started[piece.index].take(), is_sequential).await;
                of_shards[piece.index] = Some(read?);
            }
            let at = (piece.offset - wanted.start) as usize;
            let length = (piece.range.end - piece.range.start) as usize;
            pieces.extend(of_shards[piece.index].iter().map(|bytes: &Bytes| bytes.slice(at..at + length)));
        }
        if pieces.len() <= 1 {
            return Ok(pieces.pop().unwrap_or_default());
        }
        let mut joined = self.sources.buffers.take((range.end - range.start) as usize);
        for piece in &pieces {
            joined.fill_from(piece);
        }
        Ok(Bytes::from_owner(joined))
    }

    /// Reads a range from the page cache, if its shards are open.
    pub(super) fn read_at_once(&self, range: &Range<u64>, mut buffer: AlignedBuffer) -> Option<Bytes> {
        let mut start = None;
        for piece in self.code().pieces(range.clone()) {
            // Cells end with a block, so the blocks of the next piece follow without a gap.
            let within = self.reader_for(&piece)?.read_at_once(&piece.in_shard(), &mut buffer)?;
            start.get_or_insert(within.start);
        }
        start.map(|start| Bytes::from_owner(buffer).slice(start..start + (range.end - range.start) as usize))
    }

    /// Returns whether [`Self::read_at_once`] fails for another reason than the page cache: a shard must be opened or decoded
    /// first. A lost shard with only a part of the range does not count, because long reads decode such cells faster.
    pub(super) fn lacks_shard(&self, range: &Range<u64>) -> bool {
        let lacks = |piece: CellPiece| {
            self.reader_for(&piece).is_none()
                && (piece.range == *range || self.sources.shards[piece.index].is_fast())
        };
        self.code().pieces(range.clone()).any(lacks)
    }

    /// Returns the file with a piece if it is open and expected to answer soon, unless the last decoding has read the piece.
    fn reader_for(&self, piece: &CellPiece) -> Option<&PartReader> {
        let source = &self.sources.shards[piece.index];
        let is_read = self.in_memory(piece.index, &piece.in_shard()).is_some();
        source.reader.as_deref().filter(|_| source.is_fast() && !is_read)
    }

    /// Starts to read a range that is needed next.
    pub(super) fn read_ahead(&mut self, range: Range<u64>) -> bool {
        self.read_ahead = None;
        let started = self.start(&self.tail.blocks_of(&range));
        self.read_ahead = Some((range, started));
        true
    }

    /// Starts to read the data shards with these blocks of the payload, as far as they are expected to answer.
    fn start(&mut self, blocks: &Range<u64>) -> StartedReads {
        let indexes = 0..self.code().needed();
        let start = |index: usize| {
            let range = self.code().shard_range(index, blocks);
            let is_needed = !range.is_empty() && self.in_memory(index, &range).is_none();
            (is_needed && self.sources.shards[index].is_fast()).then(|| self.sources.start(index, &range))?
        };
        indexes.map(start).collect()
    }

    /// Reads blocks of a data shard for a download. If the shard is lost, whole cells are decoded, and the other cells of
    /// the stripe stay in memory. Otherwise each lost cell would read the stripe once more.
    async fn read_data(
        &mut self,
        index: usize,
        range: &Range<u64>,
        started: Option<StartedCall<ShardBytes>>,
        is_sequential: bool,
    ) -> Result<Bytes, Error> {
        if let Some(bytes) = self.in_memory(index, range) {
            return Ok(bytes);
        }
        let is_lost = started.is_none() && !self.sources.shards[index].is_fast();
        if is_lost && is_sequential && self.loan.is_none() {
            self.loan = self.buffers.borrow(self.code().needed());
        }
        let is_widened = is_lost && self.loan.is_some();
        let end = if is_widened { range.end.next_multiple_of(self.code().cell_bytes()) } else { range.end };
        let bytes = self.read_shard(index, range.start..end, started).await?;
        Ok(bytes.slice(..(range.end - range.start) as usize))
    }

    /// Reads or calculates whole blocks of a shard, as far as the shard is long.
    pub(super) async fn read_shard(
        &mut self,
        index: usize,
        range: Range<u64>,
        started: Option<StartedCall<ShardBytes>>,
    ) -> Result<Bytes, Error> {
        // The last block of a short shard is decoded with the longer blocks of the others.
        let range = range.start..range.end.next_multiple_of(BLOCK);
        if let Some(bytes) = self.read_or_decode(index, &range, started, None).await {
            return Ok(bytes);
        }
        let mut joined = BytesMut::new();
        for start in (range.start..range.end.min(self.shard_length(index))).step_by(BLOCK_BYTES) {
            joined.extend_from_slice(&self.read_block(index, start..start + BLOCK).await?);
        }
        Ok(joined.freeze())
    }

    /// Reads or calculates one block. Wrong parity has a right checksum, so this also tries without each parity shard.
    async fn read_block(&mut self, index: usize, block: Range<u64>) -> Result<Bytes, Error> {
        let parity = (self.code().needed()..self.code().width()).filter(|other| *other != index);
        for skipped in std::iter::once(None).chain(parity.map(Some)) {
            if let Some(bytes) = self.read_or_decode(index, &block, None, skipped).await {
                skipped.into_iter().for_each(|wrong| self.sources.mark_bad(wrong));
                return Ok(bytes);
            }
        }
        Err(self.sources.error())
    }

    /// Returns whether blocks of a parity shard are the parity of the data. `None` if too few other shards can be read.
    pub(super) async fn has_right_parity(&mut self, index: usize, range: Range<u64>) -> Option<bool> {
        let stored = self.read_shard(index, range.clone(), None).await.ok()?;
        let (mut found, needed) = (self.all_in_memory(&range), self.code().needed());
        found[index] = None;
        let query =
            ShardQuery { range: range.clone(), wanted: None, started: None, needed, skipped: Some(index) };
        self.sources.gather(query, &mut found).await;
        self.decode(index, &range, &mut found)?;
        Some(found[index].as_ref() == Some(&stored))
    }

    /// Returns whether all shards have good blocks in a range, with the right parity.
    pub(super) async fn is_intact(&mut self, range: Range<u64>) -> bool {
        let (code, mut found) = (self.code(), self.all_in_memory(&range));
        let query = ShardQuery {
            range: range.clone(),
            wanted: None,
            started: None,
            needed: code.width(),
            skipped: None,
        };
        self.sources.gather(query, &mut found).await;
        let mut calculated = found.clone();
        calculated[code.needed()..].fill(None);
        self.rebuilt_together = (code.needed()..code.width()).collect();
        self.decode(code.needed(), &range, &mut calculated).is_some() && calculated == found
    }

    async fn read_or_decode(
        &mut self,
        index: usize,
        range: &Range<u64>,
        started: Option<StartedCall<ShardBytes>>,
        skipped: Option<usize>,
    ) -> Option<Bytes> {
        let (mut found, needed) = (self.all_in_memory(range), self.code().needed());
        if found[index].is_none() {
            let query = ShardQuery { range: range.clone(), wanted: Some(index), started, needed, skipped };
            self.sources.gather(query, &mut found).await;
        }
        if found[index].is_none() {
            self.decode(index, range, &mut found)?;
            let is_needed = |other: usize| match self.loan {
                Some(_) => (index..needed).contains(&other),
                None => other > index && self.rebuilt_together.contains(&other),
            };
            let kept = found.iter().enumerate().filter(|(other, _)| is_needed(*other));
            self.kept =
                kept.filter_map(|(other, bytes)| Some((other, range.start, bytes.clone()?))).collect();
        }
        found.swap_remove(index)
    }

    /// Calculates the shard `index`, and all data shards that `found` lacks. Returns `None` if `found` has too few shards,
    /// or if a calculated block of the payload has a wrong checksum.
    fn decode(&self, index: usize, range: &Range<u64>, found: &mut [Option<Bytes>]) -> Option<()> {
        let code = self.code();
        let length_of = |shard| self.shard_length(shard).min(range.end).saturating_sub(range.start) as usize;
        let length = length_of(0);
        let pad = |bytes: &Bytes| match bytes.len() < length {
            true => Bytes::from([&bytes[..], &vec![0; length - bytes.len()]].concat()),
            false => bytes.clone(),
        };
        let padded: Vec<Option<Bytes>> = found.iter().map(|bytes| bytes.as_ref().map(pad)).collect();
        let is_target = |shard: &usize| {
            *shard < code.needed() || *shard == index || self.rebuilt_together.contains(shard)
        };
        let targets: Vec<usize> =
            (0..code.width()).filter(is_target).filter(|shard| found[*shard].is_none()).collect();
        let mut rebuilt: Vec<AlignedBuffer> =
            targets.iter().map(|_| self.sources.buffers.take(length)).collect();
        let mut out: Vec<&mut [u8]> = rebuilt.iter_mut().map(|buffer| buffer.extend(length)).collect();
        code.rebuild(&padded.iter().map(Option::as_deref).collect::<Vec<_>>(), &targets, &mut out)?;
        for (shard, buffer) in targets.into_iter().zip(rebuilt) {
            let bytes = Bytes::from_owner(buffer).slice(..length_of(shard));
            let mut blocks = bytes.chunks(BLOCK_BYTES).zip((range.start..).step_by(BLOCK_BYTES));
            let is_sound = |(block, at)| self.tail.is_sound(block, code.payload_offset(shard, at));
            if shard < code.needed() && !blocks.all(is_sound) {
                return None;
            }
            self.sources.metrics.decoded_bytes.inc_by(if shard < code.needed() {
                bytes.len() as u64
            } else {
                0
            });
            found[shard] = Some(bytes);
        }
        Some(())
    }

    fn all_in_memory(&self, range: &Range<u64>) -> Vec<Option<Bytes>> {
        (0..self.code().width()).map(|index| self.in_memory(index, range)).collect()
    }

    /// Returns a range of a shard if it was kept, or if the shard ends before it.
    fn in_memory(&self, index: usize, range: &Range<u64>) -> Option<Bytes> {
        let end = range.end.min(self.shard_length(index));
        if end <= range.start {
            return Some(Bytes::new());
        }
        let (_, at, bytes) = self.kept.iter().find(|(other, at, _)| *other == index && *at <= range.start)?;
        (end <= at + bytes.len() as u64)
            .then(|| bytes.slice((range.start - at) as usize..(end - at) as usize))
    }
}
