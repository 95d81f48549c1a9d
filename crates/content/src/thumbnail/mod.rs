//! Thumbnails: small JPEG pictures of files that users have uploaded, and PDF files of their office documents.
//!
//! A decoder allocates and computes what a file demands, so only a child process runs it, with limits on memory, pixels
//! and time. The server writes one line of JSON and then the file to the child, which answers with the JPEG or with nothing.
//! For HEIC, AVIF, TIFF and films, an earlier child becomes libvips or ffmpeg in a sandbox, and converts the file to a PNG.
//! For a document, the child loads LibreOffice in the sandbox, and answers with the PDF.

mod advice;
pub mod capture;
pub mod child;
mod colour;
mod jpeg;
mod process;
mod program;
mod render;
mod task;

use serde::Deserialize;
use serde::Serialize;

pub use advice::advice;

/// Largest picture or document that gets a thumbnail, in bytes. Films can have any size.
const FILE_BYTES_MAX: u64 = 64 << 20;

/// Size of a thumbnail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ThumbnailSize {
    /// For a grid.
    Small,
    /// For a whole screen.
    Large,
    /// For magnifying a picture that the browser cannot decode.
    Full,
    /// All pages of an office document.
    Document,
}

impl ThumbnailSize {
    /// Returns the media type of such thumbnails.
    pub const fn content_type(self) -> &'static str {
        if matches!(self, Self::Document) { "application/pdf" } else { "image/jpeg" }
    }

    /// Returns the most pixels of the short and of the long side.
    const fn sides(self) -> (u32, u32) {
        match self {
            Self::Small => (320, 960),
            Self::Large | Self::Document => (2048, 2048),
            Self::Full => (4096, 4096),
        }
    }
}

/// Returns whether a name is that of a picture or film of a format that can have a thumbnail.
pub fn is_picture_name(name: &str) -> bool {
    has_extension(name, &["jpg", "heic", "jpeg", "png", "avif", "bmp", "gif", "heif", "tif", "tiff", "webp"])
        || is_film_name(name)
}

/// Returns whether a name is that of such a film.
pub fn is_film_name(name: &str) -> bool {
    has_extension(name, &["mov", "mp4", "m4v", "mkv", "webm"])
}

fn has_extension(name: &str, known: &[&str]) -> bool {
    name.rsplit_once('.')
        .is_some_and(|(_, extension)| known.iter().any(|known| known.eq_ignore_ascii_case(extension)))
}
