//! Thumbnails: small JPEG pictures of files that users have uploaded.
//!
//! A decoder allocates and computes what a file demands, so only a child process runs it, with limits on memory, pixels
//! and time. The server writes one line of JSON and then the file to the child, which answers with the JPEG or with nothing.

pub mod child;
mod render;

use serde::Deserialize;
use serde::Serialize;

/// Largest file that gets a thumbnail, in bytes.
pub const FILE_BYTES_MAX: u64 = 64 << 20;

/// Size of a thumbnail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ThumbnailSize {
    /// For a grid.
    Small,
    /// For a whole screen.
    Large,
}
