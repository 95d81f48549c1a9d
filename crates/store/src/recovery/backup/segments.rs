//! Writes the rows of a backup. A row that the previous backup has is recognised by its digest, and is not written again.
//!
//! The memory has the digests of one segment, the new rows of one pack, and one bit for each row.

use std::collections::HashMap;
use std::collections::HashSet;
use std::iter::Peekable;

use super::catalog::CHECKPOINT;
use super::catalog::DIGESTS;
use super::catalog::PACKS;
use super::catalog::PackUse;
use super::catalog::RowSegment;
use super::catalog::file;
use super::catalog::order;
use crate::base::BlobId;
use crate::meta::Row;
use crate::meta::RowKey;
use crate::meta::keys;
use crate::meta::transfer::RawBytes;
use crate::recovery::RecoveryError;
use crate::recovery::backup::repository::Repository;
use crate::sys::failpoint::failpoint;

/// Bytes and number of new rows at which a segment ends.
const PACK_MAX: (usize, usize) = if cfg!(test) { (16 << 10, 50) } else { (4 << 20, 20_000) };

/// Number of packs of a segment from which the rows of its two smallest packs are written again, together.
const PACKS_MAX: usize = 12;

/// Least number of new bytes between two checkpoints. With many segments it is more, because a checkpoint lists them all.
const CHECKPOINT_BYTES: usize = 4 * PACK_MAX.0;

/// Writer of the segments of one backup. Rows must come in the [order] of a backup.
pub(super) struct SegmentWriter<'a> {
    repository: &'a Repository,
    /// Segments of the previous backup that follow the open one.
    later: Peekable<std::vec::IntoIter<RowSegment>>,
    /// Segment of the previous backup that the rows are compared with.
    base: Option<RowSegment>,
    /// Packs that have both their files.
    existing: HashSet<BlobId>,
    /// Index in `uses` and in the pack of each row of the base, by its digest.
    known: HashMap<u64, (usize, usize)>,
    uses: Vec<PackUse>,
    new_rows: Vec<Row>,
    new_digests: Vec<u64>,
    new_bytes: usize,
    /// Bytes and number of all rows of the open segment.
    size: (usize, usize),
    last: Option<RowKey>,
    unsaved_bytes: usize,
    written: Vec<RowSegment>,
}

impl<'a> SegmentWriter<'a> {
    /// Creates a writer that reuses the rows of these segments.
    pub(super) async fn new(
        repository: &'a Repository,
        previous: Vec<RowSegment>,
    ) -> Result<Self, RecoveryError> {
        let ids = |names: Vec<String>| {
            names.iter().filter_map(|name| name.parse().ok()).collect::<HashSet<BlobId>>()
        };
        let existing =
            &ids(repository.files.list(PACKS).await?) & &ids(repository.files.list(DIGESTS).await?);
        Ok(Self {
            repository,
            later: previous.into_iter().peekable(),
            base: None,
            existing,
            known: HashMap::new(),
            uses: Vec::new(),
            new_rows: Vec::new(),
            new_digests: Vec::new(),
            new_bytes: 0,
            size: (0, 0),
            last: None,
            unsaved_bytes: 0,
            written: Vec::new(),
        })
    }

    /// Adds the next row.
    pub(super) async fn add(&mut self, row: Row) -> Result<(), RecoveryError> {
        if !self.is_in_base(&row.key) {
            self.end_segment().await?;
            self.open_base(&row.key).await?;
        }
        let (digest, bytes) = (row.digest(self.repository.salt.as_bytes()), row.length() + row.key.length());
        self.size = (self.size.0 + bytes, self.size.1 + 1);
        self.last = Some(row.key.clone());
        match self.known.get(&digest) {
            Some((pack, index)) => self.uses[*pack].insert(*index),
            None => {
                self.new_bytes += bytes;
                self.new_digests.push(digest);
                self.new_rows.push(row);
            }
        }
        let is_pack_full = self.new_bytes >= PACK_MAX.0 || self.new_rows.len() >= PACK_MAX.1;
        let is_segment_full = self.size.0 >= 2 * PACK_MAX.0 || self.size.1 >= 2 * PACK_MAX.1;
        if is_pack_full || is_segment_full { self.end_segment().await } else { Ok(()) }
    }

    /// Returns all segments of the backup.
    pub(super) async fn finish(mut self) -> Result<Vec<RowSegment>, RecoveryError> {
        self.end_segment().await?;
        Ok(self.written)
    }

    /// Returns whether a row belongs to the base. The last segment of a column family has no end.
    fn is_in_base(&mut self, key: &RowKey) -> bool {
        let Some(base) = self.base.as_ref().filter(|base| base.last.family() == key.family()) else {
            return false;
        };
        key.order(&base.last).is_le()
            || self.later.peek().is_none_or(|next| next.last.family() != key.family())
    }

    /// Makes the previous segment of a row the base, and reads its digests.
    async fn open_base(&mut self, key: &RowKey) -> Result<(), RecoveryError> {
        // A column family without a previous segment has a base without packs.
        self.base = Some(RowSegment { last: keys::all(key.family()), packs: Vec::new() });
        while let Some(next) =
            self.later.next_if(|next| order(&next.last, key).is_lt() || next.last.family() == key.family())
        {
            let is_found = order(&next.last, key).is_ge();
            if next.last.family() == key.family() {
                self.base = Some(next);
            }
            if is_found {
                break;
            }
        }
        let mut packs: Vec<PackUse> = self.base.iter().flat_map(|base| base.packs.clone()).collect();
        // The space of a pack that is more than half unused is freed when its last backup is deleted.
        packs.retain(|pack| self.existing.contains(&pack.id) && pack.count() * 2 >= pack.rows);
        if packs.len() >= PACKS_MAX {
            packs.sort_by_key(|pack| std::cmp::Reverse(pack.count()));
            packs.truncate(packs.len() - 2);
        }
        (self.known, self.uses) = (HashMap::new(), Vec::new());
        for pack in packs {
            let digests = match self.repository.get::<RawBytes>(&file(DIGESTS, pack.id)).await {
                Ok(digests) => digests.0,
                Err(RecoveryError::Damaged { .. }) => continue,
                Err(error) => return Err(error),
            };
            let digests = digests.as_chunks().0.iter().map(|digest| u64::from_be_bytes(*digest));
            let place = self.uses.len();
            self.known.extend(
                digests.take(pack.rows as usize).enumerate().map(|(index, digest)| (digest, (place, index))),
            );
            self.uses.push(PackUse::unused(pack.id, pack.rows as usize));
        }
        Ok(())
    }

    /// Writes the new rows of the open segment as a pack. Further rows of the same base go to a new segment.
    async fn end_segment(&mut self) -> Result<(), RecoveryError> {
        let Some(last) = self.last.take() else { return Ok(()) };
        let reset =
            |pack: &mut PackUse| std::mem::replace(pack, PackUse::unused(pack.id, pack.rows as usize));
        let mut packs: Vec<PackUse> =
            self.uses.iter_mut().map(reset).filter(|pack| pack.count() > 0).collect();
        if !self.new_rows.is_empty() {
            let mut pack = PackUse::unused(self.repository.new_id(), self.new_rows.len());
            (0..self.new_rows.len()).for_each(|row| pack.insert(row));
            let digests: Vec<u8> = self.new_digests.drain(..).flat_map(u64::to_be_bytes).collect();
            self.repository.put(&file(PACKS, pack.id), std::mem::take(&mut self.new_rows)).await?;
            self.repository.put(&file(DIGESTS, pack.id), RawBytes(digests.into())).await?;
            failpoint!("store::backup::after_pack");
            packs.push(pack);
        }
        self.written.push(RowSegment { last, packs });
        self.unsaved_bytes += std::mem::take(&mut self.new_bytes);
        self.size = (0, 0);
        if self.unsaved_bytes >= CHECKPOINT_BYTES * (1 + self.written.len() / 256) {
            self.save_checkpoint().await?;
        }
        Ok(())
    }

    /// Saves the new segments and the rest of the previous ones. They are no state that existed, but the best base for the next attempt.
    async fn save_checkpoint(&mut self) -> Result<(), RecoveryError> {
        let is_open = |base: &&RowSegment| {
            self.written.last().is_some_and(|done| order(&done.last, &base.last).is_lt())
        };
        let rest = self.base.iter().filter(is_open).cloned().chain(self.later.clone());
        let segments: Vec<RowSegment> = self.written.iter().cloned().chain(rest).collect();
        let pages = self.repository.put_segments(&segments).await?;
        self.unsaved_bytes = 0;
        self.repository.put(CHECKPOINT, pages).await
    }
}
