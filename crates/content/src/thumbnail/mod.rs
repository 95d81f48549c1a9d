//! Thumbnails: small JPEG pictures of files that users have uploaded.
//!
//! A decoder allocates and computes what a file demands, so only a child process runs it, with limits on memory, pixels
//! and time. The server writes one line of JSON and then the file to the child, which answers with the JPEG or with nothing.
//! For HEIC, AVIF, TIFF and films, an earlier child becomes libvips or ffmpeg in a sandbox, and converts the file to a PNG.

mod advice;
pub mod child;
mod colour;
mod jpeg;
mod program;
mod render;
mod task;

use serde::Deserialize;
use serde::Serialize;

pub use advice::advice;

/// Largest picture that gets a thumbnail, in bytes. Films can have any size.
const FILE_BYTES_MAX: u64 = 64 << 20;

/// Size of a thumbnail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ThumbnailSize {
    /// For a grid.
    Small,
    /// For a whole screen.
    Large,
}
