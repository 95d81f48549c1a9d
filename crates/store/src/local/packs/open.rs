//! Reads a blob wherever it is: in files of its own, or in a pack.
//!
//! Jobs move blobs into packs and between them while they are read. They commit the new position before the old files are
//! deleted. So a read that misses a file reads the position again, and continues there.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;

use super::entry_of;
use crate::base::BlobId;
use crate::local::AT_ONCE_BYTES;
use crate::local::LocalPartFiles;
use crate::local::open_blob::OpenBlob;
use crate::meta::records::PackedBlob;
use crate::resources::Error;
use crate::resources::read_cache::ReadCache;
use crate::volume::BLOCK_BYTES;
use crate::volume::BUFFER_BYTES;
use crate::volume::PartTail;

/// Blob that is being read from the volumes. All positions are those in its own payload.
pub(crate) struct OpenContent {
    blob: BlobId,
    /// Files of the blob, or of its pack.
    files: OpenBlob,
    member: Option<Box<OpenMember>>,
    needs_tail: bool,
}

struct OpenMember {
    place: PackedBlob,
    /// `None` if neither the caller nor the decompression needs it. A download then reads only the blocks that it sends.
    tail: Option<Arc<PartTail>>,
}

impl LocalPartFiles {
    /// Opens a blob for a read that begins at `offset`. Returns `None` if no volume has a file of it. Without `needs_tail`,
    /// [`OpenContent::tail`] may be unknown.
    pub(crate) async fn open_content(
        &self,
        blob: BlobId,
        offset: u64,
        needs_tail: bool,
    ) -> Result<Option<OpenContent>, Error> {
        let mut place = self.packed(blob).await?.map(|row| row.record);
        loop {
            let opened = match place {
                None => self.open(blob, offset).await.map(|files| Some((files?, None))),
                Some(place) => Box::pin(self.open_member(blob, place, offset, needs_tail)).await,
            };
            if !matches!(opened, Ok(Some(_))) {
                let tried = std::mem::replace(&mut place, self.packed(blob).await?.map(|row| row.record));
                if tried.map(|place| place.pack) != place.map(|place| place.pack) {
                    continue;
                }
            }
            let opened = opened.map_err(|error| of_member(blob, error))?;
            return Ok(opened.map(|(files, member)| OpenContent { blob, files, member, needs_tail }));
        }
    }

    async fn open_member(
        &self,
        blob: BlobId,
        place: PackedBlob,
        offset: u64,
        needs_tail: bool,
    ) -> Result<Option<(OpenBlob, Option<Box<OpenMember>>)>, Error> {
        let (entry, mut tail) = (entry_of(blob, &place), None);
        let opened = self.open_range(place.pack, place.offset + offset..entry.tail().end).await?;
        let Some(mut files) = opened else { return Ok(None) };
        if needs_tail || place.is_compressed {
            let decoded = entry.decode_tail(&self.read(&mut files, entry.tail()).await?);
            tail =
                Some(Arc::new(decoded.map_err(|reason| Error::Damaged { blob, reason: reason.to_owned() })?));
        }
        Ok(Some((files, Some(Box::new(OpenMember { place, tail })))))
    }

    /// Reads and verifies a range.
    pub(crate) async fn read_content(
        &self,
        part: &mut OpenContent,
        range: Range<u64>,
    ) -> Result<Bytes, Error> {
        loop {
            let outside =
                || Error::Damaged { blob: part.blob, reason: "the range is outside the payload".to_owned() };
            let in_files = part.in_files(&range).ok_or_else(outside)?;
            let read = self.read(&mut part.files, in_files).await;
            if read.is_ok() && part.files.bad() == 0 || !Box::pin(self.follow_move(part, range.start)).await {
                return read.map_err(|error| of_member(part.blob, error));
            }
        }
    }

    /// Opens a blob again if other files contain it now. Returns whether it did.
    async fn follow_move(&self, part: &mut OpenContent, offset: u64) -> bool {
        let opened = part.member.as_ref().map_or(part.blob, |member| member.place.pack);
        if !self.container_of(part.blob).await.is_ok_and(|container| container != opened) {
            return false;
        }
        let Ok(Some(moved)) = self.open_content(part.blob, offset, part.needs_tail).await else {
            return false;
        };
        *part = moved;
        true
    }

    /// Reads and verifies a short range if it is in the page cache.
    pub(crate) fn read_content_at_once(&self, part: &mut OpenContent, range: &Range<u64>) -> Option<Bytes> {
        let in_files = part.in_files(range)?;
        self.read_at_once(&mut part.files, in_files)
    }
}

/// Turns the damage of a pack into that of the member that was read, because callers know nothing of packs.
fn of_member(member: BlobId, error: Error) -> Error {
    match error {
        Error::Damaged { blob, reason } if blob != member => {
            Error::Damaged { blob: member, reason: format!("its pack {blob} is damaged: {reason}") }
        }
        error => error,
    }
}

impl OpenContent {
    /// Returns the position of a range in the open files. `None` if it reaches into another member.
    fn in_files(&self, range: &Range<u64>) -> Option<Range<u64>> {
        let Some(member) = &self.member else { return Some(range.clone()) };
        let PackedBlob { offset, payload_bytes, .. } = member.place;
        (range.start <= range.end && range.end <= payload_bytes.into())
            .then(|| offset + range.start..offset + range.end)
    }

    /// Returns how much is read from the page cache at once. An attempt starts a disk request for the missing bytes, so a member
    /// is read in one piece if its blocks fit into a buffer.
    pub(crate) fn at_once_bytes(&self) -> u64 {
        let fits = |member: &OpenMember| member.place.payload_bytes as usize <= BUFFER_BYTES - BLOCK_BYTES;
        (if self.member.as_deref().is_some_and(fits) { BUFFER_BYTES } else { AT_ONCE_BYTES }) as u64
    }

    /// Returns the number of bad files since the last call.
    pub(crate) fn take_bad(&mut self) -> usize {
        self.files.take_bad()
    }

    /// Stores the blocks in `cache` that copies are slow to read. Those of a pack are not blocks of its members.
    pub(crate) fn cache_slow_reads(&mut self, cache: &Arc<ReadCache>) {
        if self.member.is_none() {
            self.files.cache_slow_reads(cache);
        }
    }

    /// Returns whether a range needs a shard that is not open, so that it cannot be read from the page cache yet.
    pub(crate) fn lacks_shard(&self, range: &Range<u64>) -> bool {
        self.in_files(range).is_some_and(|range| self.files.lacks_shard(&range))
    }

    pub(crate) fn read_ahead(&mut self, range: &Range<u64>) -> bool {
        self.in_files(range).is_some_and(|range| self.files.read_ahead(range))
    }

    pub(crate) fn length(&self) -> Option<u64> {
        match &self.member {
            Some(member) => Some(member.place.payload_bytes.into()),
            None => self.files.length(),
        }
    }

    pub(crate) fn tail(&self) -> Option<Vec<u8>> {
        match &self.member {
            Some(member) => member.tail.as_ref().map(|tail| tail.bytes().to_vec()),
            None => self.files.tail(),
        }
    }

    pub(crate) fn compressed_tail(&self) -> Option<Arc<PartTail>> {
        match &self.member {
            Some(member) => member.tail.clone().filter(|tail| tail.frames().is_some()),
            None => self.files.compressed_tail(),
        }
    }
}
