//! Records of stored previews and capture dates.

use serde::Deserialize;
use serde::Serialize;

use super::Record;
use crate::base::Timestamp;
use crate::meta::RowKey;
use crate::meta::transfer::RawBytes;

/// The description of a preview.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredPreview {
    /// The row of the version that it shows.
    pub source: RowKey,
    /// Digest of the fields of that version which change with its content.
    pub fingerprint: String,
    /// Length of all chunks. 0 if the file has no preview.
    pub bytes: u32,
    /// Derives the key of the chunks from the data key of the version, if it has one.
    pub salt: [u8; 16],
    /// `None` if it stays as long as its version.
    pub expires: Option<Timestamp>,
    /// CRC-32 of all chunks.
    pub checksum: u32,
}

impl Record for StoredPreview {}

/// A part of the content of a preview.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PreviewChunk(pub RawBytes);

impl PreviewChunk {
    /// Length to which a chunk is padded with zeros, so that RocksDB keeps it apart from other rows.
    pub const BYTES_MIN: usize = 4 << 10;
}

impl Record for PreviewChunk {}

/// The bytes that previews count for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PreviewTotal {
    pub stored: u64,
    /// Those that were deleted since all previews were last rewritten. They may still take space.
    pub deleted: u64,
}

impl Record for PreviewTotal {
    const FORMAT: u8 = 2;

    fn added_since(format: u8) -> usize {
        usize::from(format < 2)
    }
}

/// The capture date of a photo or film, and the duration of a film.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredCapture {
    /// Digest of the ETag and the size of the file.
    pub content: u64,
    /// Seconds since 1970.
    pub time: Option<i64>,
    /// `true` if `time` is the local time of the camera, and `false` for UTC.
    pub is_local: bool,
    /// Duration in milliseconds.
    pub duration: Option<u32>,
}

/// The captures in a bucket whose digests have the same first 11 bits. The last ones to be read come first.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CaptureShard(pub Vec<StoredCapture>);

impl Record for CaptureShard {}
