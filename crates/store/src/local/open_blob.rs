//! Reads a blob in the form that it has now: copies or shards.
//!
//! Jobs move and recode blobs while they are read. They commit the new location before they delete a file. So a read that
//! misses a file reads the location again, and continues there.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::join_all;

use super::AT_ONCE_BYTES;
use super::LocalPartFiles;
use super::copies::CopyState;
use super::open_part::OpenPart;
use super::open_shards::OpenShards;
use super::shard_reads::ShardSource;
use crate::base::BlobId;
use crate::meta::records::BlobLocation;
use crate::resources::Error;
use crate::resources::read_cache::ReadCache;
use crate::volume::PartTail;

/// Blob that is being read from the volumes.
pub(crate) struct OpenBlob {
    blob: BlobId,
    /// Location row at the time when the files were opened.
    row: Option<Box<BlobLocation>>,
    files: OpenFiles,
}

#[expect(clippy::large_enum_variant, reason = "a read of copies needs no further allocation")]
enum OpenFiles {
    Copies(OpenPart),
    Shards(Box<OpenShards>),
}

impl LocalPartFiles {
    /// Opens a blob for a read from `offset` to its end. Returns `None` if no volume has a file of it.
    pub(crate) fn open(
        &self,
        blob: BlobId,
        offset: u64,
    ) -> impl Future<Output = Result<Option<OpenBlob>, Error>> {
        self.open_range(blob, offset..u64::MAX)
    }

    /// The same for a range, which can be intact in a pack that has lost too many shards.
    pub(super) async fn open_range(
        &self,
        blob: BlobId,
        range: Range<u64>,
    ) -> Result<Option<OpenBlob>, Error> {
        let row = self.location(blob).await?.map(Box::new);
        match self.open_files(blob, row.as_deref(), &range).await {
            Ok(Some(files)) => Ok(Some(OpenBlob { blob, row, files })),
            failed => Box::pin(self.open_elsewhere(blob, row.as_deref(), &range))
                .await
                .map_or(failed.map(|_| None), |it| Ok(Some(it))),
        }
    }

    /// Returns the number of copies of a blob that are reachable and cannot be opened. Shards are counted when they are read.
    pub(crate) async fn count_bad_copies(&self, blob: BlobId) -> usize {
        let members = self.members();
        let looks: Vec<_> = members.slots().iter().map(|slot| slot.look(blob.into())).collect();
        join_all(looks).await.iter().filter(|state| matches!(state, CopyState::Bad(_))).count()
    }

    /// Opens a blob at a location that may not be committed.
    pub(super) async fn open_at(
        &self,
        blob: BlobId,
        location: Option<&BlobLocation>,
    ) -> Result<OpenBlob, Error> {
        let files = self.open_files(blob, location, &(0..u64::MAX)).await?;
        let files = files.ok_or_else(|| Error::Damaged { blob, reason: "no copy was found".to_owned() })?;
        Ok(OpenBlob { blob, row: location.cloned().map(Box::new), files })
    }

    async fn open_files(
        &self,
        blob: BlobId,
        location: Option<&BlobLocation>,
        range: &Range<u64>,
    ) -> Result<Option<OpenFiles>, Error> {
        let members = self.members();
        let Some((location, code)) = location.and_then(|location| Some((location, location.code?))) else {
            let opened = OpenPart::open(blob, members.candidates(blob, location), Arc::clone(&self.metrics));
            return Ok(opened.await?.map(OpenFiles::Copies));
        };
        let source =
            |volume: &Option<_>| ShardSource::new(volume.and_then(|id| members.slot(id)).cloned(), None);
        let shards = location.volumes.iter().map(source).collect();
        Ok(Some(OpenFiles::Shards(Box::new(Box::pin(self.open_shards((blob, code), shards, range)).await?))))
    }

    /// Opens a blob that cannot be read at `tried`: at its newest location, or where the directories have files.
    async fn open_elsewhere(
        &self,
        blob: BlobId,
        tried: Option<&BlobLocation>,
        range: &Range<u64>,
    ) -> Option<OpenBlob> {
        let row = self.location(blob).await.ok()?;
        let mut location = row.clone();
        if location.as_ref() == tried {
            let (files, recorded) =
                (self.members().list_blob(blob).await, tried.and_then(|tried| tried.code));
            let code = *files.codes(recorded).first().filter(|code| files.strength(**code) > 0)?;
            // A read of copies has asked every volume already.
            location = Some(files.location(code, None))
                .filter(|found| code.or(recorded).is_some() && Some(found) != tried);
            location.as_ref()?;
        }
        let files = self.open_files(blob, location.as_ref(), range).await.ok()??;
        Some(OpenBlob { blob, row: row.map(Box::new), files })
    }

    /// Reads and verifies a range.
    pub(crate) async fn read(&self, part: &mut OpenBlob, range: Range<u64>) -> Result<Bytes, Error> {
        let read = part.read_here(range.clone()).await;
        match read.is_ok() && part.bad() == 0 {
            true => read,
            false => Box::pin(self.follow(part, range, read)).await,
        }
    }

    /// Continues a read that has missed files at the new location of the blob, if there is one. These files are not bad.
    async fn follow(
        &self,
        part: &mut OpenBlob,
        range: Range<u64>,
        read: Result<Bytes, Error>,
    ) -> Result<Bytes, Error> {
        let has_moved = self.location(part.blob).await.is_ok_and(|row| row.as_ref() != part.row.as_deref());
        if (has_moved || read.is_err())
            && let Some(mut moved) = self.open_elsewhere(part.blob, part.row.as_deref(), &range).await
            && let Ok(bytes) = moved.read_here(range).await
        {
            let bad = if has_moved { 0 } else { part.bad() };
            *part = moved;
            *part.bad_mut() += bad;
            return Ok(bytes);
        }
        read
    }

    pub(crate) fn read_at_once(&self, part: &mut OpenBlob, range: Range<u64>) -> Option<Bytes> {
        let buffer = match (range.end - range.start) as usize {
            ..=AT_ONCE_BYTES => self.page_cache_buffers.take(),
            _ => self.buffers.pool().take(),
        };
        match &mut part.files {
            OpenFiles::Copies(copies) => copies.read_at_once(&range, buffer),
            OpenFiles::Shards(shards) => shards.read_at_once(&range, buffer),
        }
    }
}

impl OpenBlob {
    /// Reads a range from the open files only.
    pub(super) async fn read_here(&mut self, range: Range<u64>) -> Result<Bytes, Error> {
        match &mut self.files {
            OpenFiles::Copies(copies) => copies.read(range).await,
            OpenFiles::Shards(shards) => Box::pin(shards.read(range)).await,
        }
    }

    /// Returns the shards, or `None` if the blob has copies.
    pub(super) fn shards(&mut self) -> Option<&mut OpenShards> {
        match &mut self.files {
            OpenFiles::Copies(_) => None,
            OpenFiles::Shards(shards) => Some(shards),
        }
    }

    pub(super) const fn bad(&self) -> usize {
        match &self.files {
            OpenFiles::Copies(copies) => copies.bad,
            OpenFiles::Shards(shards) => shards.sources.bad,
        }
    }

    const fn bad_mut(&mut self) -> &mut usize {
        match &mut self.files {
            OpenFiles::Copies(copies) => &mut copies.bad,
            OpenFiles::Shards(shards) => &mut shards.sources.bad,
        }
    }

    /// Returns the number of bad files since the last call. Bad shards count as one, because a larger number can stand for a
    /// lost blob. The repair finds the true number.
    pub(crate) fn take_bad(&mut self) -> usize {
        match &mut self.files {
            OpenFiles::Copies(copies) => copies.take_bad(),
            OpenFiles::Shards(shards) => {
                let bad = std::mem::take(&mut shards.sources.bad);
                shards.sources.metrics.copies_bad.inc_by(bad as u64);
                bad.min(1)
            }
        }
    }

    /// Stores the blocks in `cache` that copies are slow to read. The cache has only content, so not of compressed blobs.
    pub(crate) fn cache_slow_reads(&mut self, cache: &Arc<ReadCache>) {
        if let OpenFiles::Copies(copies) = &mut self.files
            && copies.compressed_tail.is_none()
        {
            copies.cache = Some(Arc::clone(cache));
        }
    }

    /// Returns whether a range needs a shard that is not open, so that it cannot be read from the page cache yet.
    pub(crate) fn lacks_shard(&self, range: &Range<u64>) -> bool {
        matches!(&self.files, OpenFiles::Shards(shards) if shards.lacks_shard(range))
    }

    pub(crate) fn read_ahead(&mut self, range: Range<u64>) -> bool {
        match &mut self.files {
            OpenFiles::Copies(copies) => copies.read_ahead(range),
            OpenFiles::Shards(shards) => shards.read_ahead(range),
        }
    }

    pub(crate) fn length(&self) -> Option<u64> {
        match &self.files {
            OpenFiles::Copies(copies) => copies.length(),
            OpenFiles::Shards(shards) => Some(shards.tail.footer().length),
        }
    }

    /// Returns the tail of the whole blob.
    pub(crate) fn tail(&self) -> Option<Vec<u8>> {
        match &self.files {
            OpenFiles::Copies(copies) => copies.tail(),
            OpenFiles::Shards(shards) => Some(shards.tail.bytes().to_vec()),
        }
    }

    pub(crate) fn compressed_tail(&self) -> Option<Arc<PartTail>> {
        match &self.files {
            OpenFiles::Copies(copies) => copies.compressed_tail.clone(),
            OpenFiles::Shards(shards) => shards.tail.frames().is_some().then(|| Arc::clone(&shards.tail)),
        }
    }
}
