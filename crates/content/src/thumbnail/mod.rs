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
mod complaints;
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

/// Extensions of the pictures and films that can have a thumbnail, with their media types. The most frequent ones are first.
const PICTURE_TYPES: &[(&str, &str)] = &[
    ("heic", "image/heic"),
    ("jpg", "image/jpeg"),
    ("3gp", "video/3gpp"),
    ("avif", "image/avif"),
    ("bmp", "image/bmp"),
    ("gif", "image/gif"),
    ("heif", "image/heif"),
    ("jpeg", "image/jpeg"),
    ("m4v", "video/mp4"),
    ("mkv", "video/x-matroska"),
    ("mov", "video/quicktime"),
    ("mp4", "video/mp4"),
    ("png", "image/png"),
    ("tif", "image/tiff"),
    ("tiff", "image/tiff"),
    ("webm", "video/webm"),
    ("webp", "image/webp"),
];

/// Returns the media type that a table has for the extension of a name.
pub fn type_by_extension(name: &str, types: &[(&str, &'static str)]) -> Option<&'static str> {
    let (_, extension) = name.rsplit_once('.')?;
    types.iter().find(|(known, _)| known.eq_ignore_ascii_case(extension)).map(|(_, media_type)| *media_type)
}

/// Returns the media type, if a name is that of a picture or film of a format that can have a thumbnail.
pub fn picture_type(name: &str) -> Option<&'static str> {
    type_by_extension(name, PICTURE_TYPES)
}

/// Returns whether a name is that of such a picture or film.
pub fn is_picture_name(name: &str) -> bool {
    picture_type(name).is_some()
}

/// Returns whether a name is that of such a film.
pub fn is_film_name(name: &str) -> bool {
    picture_type(name).is_some_and(|media_type| media_type.starts_with("video/"))
}
