//! The content of a version as its client sent it: decrypted and decompressed.

use std::io;
use std::io::Read;
use std::ops::Range;
use std::sync::Arc;

use bytes::Buf as _;
use bytes::Bytes;
use minlz::s2;

use super::dare::Decrypted;
use super::encryption;
use super::encryption::Key;
use super::error::DiskError;
use super::error::VersionName;
use super::key_versions::KeyVersions;
use super::key_versions::StoredObject;
use super::part_reader::PartReader;

/// Length of the pieces of decrypted or decompressed content.
const PIECE: u64 = 256 << 10;

/// Compressions of MinIO. The older one is a subset of the other.
const COMPRESSIONS: [&[u8]; 2] = [b"klauspost/compress/s2", b"golang/snappy/LZ77"];

type Pieces = Box<dyn Iterator<Item = Result<Bytes, DiskError>> + Send>;

/// Reads the content piece by piece. It ends after an error.
pub struct DiskReader {
    key: Arc<KeyVersions>,
    object: Arc<StoredObject>,
    name: VersionName,
    secret: Option<Key>,
    /// Indices of the parts that follow.
    parts: Range<usize>,
    pieces: Pieces,
}

impl DiskReader {
    /// Reads a part, or all of them. An encrypted object needs its key.
    pub(super) fn new(
        key: Arc<KeyVersions>,
        object: Arc<StoredObject>,
        name: VersionName,
        secret: Option<Key>,
        part: Option<usize>,
    ) -> Result<Self, DiskError> {
        let count = object.record.part_sizes.len();
        let parts = part.map_or(0..count, |part| part..part.saturating_add(1));
        let compression = object.record.internal("compression");
        let reason = if parts.end > count {
            Some(format!("it has {count} parts"))
        } else if secret.is_none()
            && compression.is_none()
            && object.record.original_sizes() != object.record.part_sizes
        {
            Some("its metadata has two different sizes for a part".into())
        } else if let Some(tier) = object.record.remote_tier() {
            Some(format!("its content is in the remote tier {tier}"))
        } else {
            let is_unknown = compression.is_some_and(|name| !COMPRESSIONS.contains(&name));
            is_unknown.then(|| "its compression is unknown".into())
        };
        match reason {
            Some(reason) => Err(DiskError::Unreadable { version: name, reason }),
            None => Ok(Self { key, object, name, secret, parts, pieces: Box::new(std::iter::empty()) }),
        }
    }

    fn open(&self, part: usize) -> Pieces {
        let record = &self.object.record;
        let stored =
            PartReader::new(Arc::clone(&self.key), Arc::clone(&self.object), self.name.clone(), part);
        let is_compressed = record.internal("compression").is_some();
        if self.secret.is_none() && !is_compressed {
            return Box::new(stored);
        }
        let mut source: Box<dyn Read + Send> = Box::new(Source { pieces: stored, piece: Bytes::new() });
        if let Some(secret) = &self.secret {
            source = Box::new(Decrypted::new(source, encryption::part_key(secret, record, part)));
        }
        if is_compressed && record.part_sizes[part] > 0 {
            source = Box::new(s2::Reader::new(source));
        }
        let remaining = record.original_sizes()[part];
        Box::new(Restored { source, remaining, is_at_end: false, name: self.name.clone() })
    }
}

impl Iterator for DiskReader {
    type Item = Result<Bytes, DiskError>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            match self.pieces.next() {
                Some(Err(error)) => {
                    self.parts = 0..0;
                    self.pieces = Box::new(std::iter::empty());
                    return Some(Err(error));
                }
                Some(piece) => return Some(piece),
                None => {
                    let part = self.parts.next()?;
                    self.pieces = self.open(part);
                }
            }
        }
    }
}

/// Stored content as a stream.
struct Source {
    pieces: PartReader,
    piece: Bytes,
}

impl Read for Source {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while !self.piece.has_remaining() {
            match self.pieces.next() {
                Some(piece) => self.piece = piece.map_err(io::Error::other)?,
                None => return Ok(0),
            }
        }
        let length = buffer.len().min(self.piece.len());
        self.piece.copy_to_slice(&mut buffer[..length]);
        Ok(length)
    }
}

/// Decrypted and decompressed content, which must have the length that the metadata says.
struct Restored {
    source: Box<dyn Read + Send>,
    remaining: u64,
    is_at_end: bool,
    name: VersionName,
}

impl Restored {
    fn piece(&mut self) -> Result<Bytes, DiskError> {
        let mut piece = Vec::new();
        let read = self.source.by_ref().take(PIECE).read_to_end(&mut piece);
        let unreadable = |reason: String| DiskError::Unreadable { version: self.name.clone(), reason };
        read.map_err(|error| {
            error.downcast::<DiskError>().unwrap_or_else(|error| unreadable(error.to_string()))
        })?;
        self.is_at_end = piece.is_empty();
        match self.remaining.checked_sub(piece.len() as u64) {
            Some(remaining) if remaining == 0 || !self.is_at_end => self.remaining = remaining,
            _ => {
                return Err(unreadable("its content does not have the length that its metadata says".into()));
            }
        }
        Ok(piece.into())
    }
}

impl Iterator for Restored {
    type Item = Result<Bytes, DiskError>;

    fn next(&mut self) -> Option<Self::Item> {
        let piece = if self.is_at_end { return None } else { self.piece() };
        self.is_at_end |= piece.is_err();
        Some(piece).filter(|piece| !matches!(piece, Ok(bytes) if bytes.is_empty()))
    }
}
