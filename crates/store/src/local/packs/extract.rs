//! Reads small blobs into memory as they are stored, so that they can be written to a pack.

use std::ops::Range;

use bytes::Bytes;
use bytes::BytesMut;

use crate::base::BlobId;
use crate::base::VolumeId;
use crate::local::LocalPartFiles;
use crate::local::copies::CopyState;
use crate::local::open_blob::OpenBlob;
use crate::resources::Error;
use crate::volume::BUFFER_BYTES;
use crate::volume::PackEntry;
use crate::volume::PartName;
use crate::volume::PartTail;

/// A complete part file whose checksums are verified.
pub(crate) struct Extracted {
    pub(crate) payload: Bytes,
    pub(crate) tail: PartTail,
}

/// Reader of ranges of one blob in ascending order. It reads ahead, because the members of a pack are short.
pub(crate) struct PackReader<'a> {
    volumes: &'a LocalPartFiles,
    blob: BlobId,
    tail: PartTail,
    /// `None` after an error, because a reader of copies does not return to those that have failed.
    files: Option<OpenBlob>,
    /// The bytes that were read last, and their position.
    chunk: (u64, Bytes),
}

fn damaged(blob: BlobId, reason: &str) -> Error {
    Error::Damaged { blob, reason: reason.to_owned() }
}

impl LocalPartFiles {
    /// Returns whether a file may belong to a pack. If its footer cannot be read, the files on the other volumes decide.
    pub(crate) async fn may_be_pack(&self, volume: VolumeId, name: PartName) -> bool {
        let (members, mut is_unknown) = (self.members(), false);
        let mut is_pack = async |volume, name| match members.slot(volume)?.look(name).await {
            CopyState::Valid(reader) => Some(reader.blob_tail().ok()?.pack_index().is_some()),
            state => {
                is_unknown |= matches!(state, CopyState::Unreachable(_));
                None
            }
        };
        if let Some(is_pack) = is_pack(volume, name).await {
            return is_pack;
        }
        for (volume, name) in members.list_blob(name.blob).await.0 {
            if let Some(is_pack) = is_pack(volume, name).await {
                return is_pack;
            }
        }
        is_unknown
    }
}

impl<'a> PackReader<'a> {
    /// Opens the files of a pack, or of a blob that has its own.
    pub(crate) async fn open(volumes: &'a LocalPartFiles, blob: BlobId) -> Result<Self, Error> {
        let files =
            volumes.open_range(blob, 0..0).await?.ok_or_else(|| damaged(blob, "no copy was found"))?;
        let tail = Bytes::from(files.tail().ok_or_else(|| damaged(blob, "its tail cannot be read"))?);
        let tail = PartTail::decode(blob, &tail).map_err(|reason| damaged(blob, reason))?;
        Ok(Self { volumes, blob, tail, files: Some(files), chunk: (0, Bytes::new()) })
    }

    pub(crate) const fn tail(&self) -> &PartTail {
        &self.tail
    }

    /// Reads a blob that is no pack.
    pub(crate) async fn into_whole(mut self) -> Result<Extracted, Error> {
        let payload = self.read(0..self.tail.footer().length).await?;
        Ok(Extracted { payload, tail: self.tail })
    }

    /// Reads the index of a pack.
    pub(crate) async fn index(&mut self) -> Result<Vec<PackEntry>, Error> {
        let range = self.tail.pack_index().ok_or_else(|| damaged(self.blob, "it is no pack"))?;
        let index = self.read(range.clone()).await?;
        PackEntry::decode_index(&index, range.start).ok_or_else(|| damaged(self.blob, "its index is wrong"))
    }

    /// Reads a member of a pack.
    pub(crate) async fn member(&mut self, entry: &PackEntry) -> Result<Extracted, Error> {
        let mut payload = self.read(entry.offset..entry.tail().end).await?;
        let tail = entry.decode_tail(&payload.split_off(entry.payload_bytes as usize));
        let tail = tail.map_err(|reason| damaged(entry.blob, reason))?;
        match tail.is_sound(&payload, 0) {
            true => Ok(Extracted { payload, tail }),
            false => Err(damaged(entry.blob, "its payload does not match its checksums")),
        }
    }

    /// Returns a copy of a range, so that it keeps no other bytes in memory.
    async fn read(&mut self, range: Range<u64>) -> Result<Bytes, Error> {
        let length = self.tail.footer().length;
        if range.end > length {
            return Err(damaged(self.blob, "the range is outside the payload"));
        }
        let (mut bytes, mut at) = (BytesMut::with_capacity((range.end - range.start) as usize), range.start);
        while at < range.end {
            if !(self.chunk.0..self.chunk.0 + self.chunk.1.len() as u64).contains(&at) {
                let end = (at + 1).next_multiple_of(BUFFER_BYTES as u64).min(length);
                self.chunk = match self.read_files(at..end).await {
                    // The damage may be in a later member.
                    Err(_) if range.end < end => (at, self.read_files(at..range.end).await?),
                    chunk => (at, chunk?),
                };
            }
            let rest = &self.chunk.1[(at - self.chunk.0) as usize..];
            let taken = rest.len().min((range.end - at) as usize);
            bytes.extend_from_slice(&rest[..taken]);
            at += taken as u64;
        }
        Ok(bytes.freeze())
    }

    async fn read_files(&mut self, range: Range<u64>) -> Result<Bytes, Error> {
        let files = match self.files.take() {
            Some(files) => Some(files),
            None => self.volumes.open_range(self.blob, range.clone()).await?,
        };
        let mut files = files.ok_or_else(|| damaged(self.blob, "no copy was found"))?;
        let bytes = self.volumes.read(&mut files, range).await?;
        self.files = Some(files);
        Ok(bytes)
    }
}
