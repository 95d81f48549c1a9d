//! Records of stored previews and capture dates.

use serde::Deserialize;
use serde::Serialize;

use super::Record;
use crate::base::Timestamp;
use crate::meta::RowKey;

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
pub struct PreviewChunk(pub Vec<u8>);

impl Record for PreviewChunk {}

/// The bytes that all previews count for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PreviewTotal(pub u64);

impl Record for PreviewTotal {}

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

/// The captures in a bucket whose digests have the same first 8 bits. The last ones to be read come first.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CaptureShard(pub Vec<StoredCapture>);

impl Record for CaptureShard {}
