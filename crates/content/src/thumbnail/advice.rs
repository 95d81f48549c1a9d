//! Tells `holdall doctor` which formats get no thumbnails. It tries samples, because an installed program can lack a codec.

use bytes::Bytes;
use futures_util::stream;

use super::ThumbnailSize;
use super::child;
use super::child::ThumbnailError;
use super::program::Converter;
use super::task::ThumbnailTask;

/// Formats, the software that they need, and a grey square in HEVC, which phones write and some distributions leave out.
const SAMPLES: [(&str, &str, &[u8]); 2] = [
    (
        "HEIC, AVIF and TIFF",
        "libvips with libheif (Debian: libvips-tools)",
        include_bytes!("samples/grey.heic"),
    ),
    ("films", "ffmpeg", include_bytes!("samples/grey.mp4")),
];

/// The same for the parts of LibreOffice. Debian's packages `-nogui` lack files that its library needs.
const DOCUMENTS: [(&str, &str, &[u8]); 3] = [
    ("text documents", "LibreOffice (Debian: libreoffice-writer)", include_bytes!("samples/sample.odt")),
    ("spreadsheets", "LibreOffice (Debian: libreoffice-calc)", include_bytes!("samples/sample.ods")),
    ("presentations", "LibreOffice (Debian: libreoffice-impress)", include_bytes!("samples/sample.odp")),
];

/// Memory for a sample in bytes: that of a child on a machine with 1 GiB.
const MEMORY_BYTES: u64 = 256 << 20;

/// Returns a line for each program that does not work. The running program must have [`child::SUBCOMMAND`].
pub async fn advice() -> Vec<String> {
    let mut lines = Vec::new();
    let pictures = SAMPLES.map(|sample| (sample, ThumbnailSize::Small, "thumbnails"));
    let documents = DOCUMENTS.map(|sample| (sample, ThumbnailSize::Document, "previews"));
    for ((formats, software, sample), size, name) in pictures.into_iter().chain(documents) {
        let from = |offset: u64| stream::iter([Ok(Bytes::from_static(&sample[offset as usize..]))]);
        let file_bytes = sample.len() as u64;
        let task =
            ThumbnailTask { size, file_bytes, memory_bytes: MEMORY_BYTES, program: None, scratch: None };
        if let Err(error) = child::make(from(0), async |offset| Ok(from(offset)), task).await {
            lines.push(format!("{name} of {formats}: {}", explained(&error, software, size)));
        }
    }
    // Without this library, the conversion succeeds.
    let office = Converter::Office.find().and_then(|program| program.canonicalize().ok());
    if office.is_some_and(|program| !program.with_file_name("libsmlo.so").exists()) {
        lines.push(
            "formulas are missing from documents; install LibreOffice Math (Debian: libreoffice-math)"
                .to_owned(),
        );
    }
    lines
}

fn explained(error: &ThumbnailError, software: &str, size: ThumbnailSize) -> String {
    match error {
        ThumbnailError::NoProgram(_) => format!("{error}; install {software}, and restart the server"),
        ThumbnailError::NoSandbox(_) => {
            format!("{error}; use Linux 5.13 or later, with Landlock and seccomp allowed")
        }
        ThumbnailError::NoScratch(_) | ThumbnailError::Crowded | ThumbnailError::NoMemory => {
            error.to_string()
        }
        ThumbnailError::BadFile if size == ThumbnailSize::Document => {
            format!("a sample fails; install {software}")
        }
        ThumbnailError::BadFile => {
            format!("a sample fails; install {software} below /usr, with a decoder for HEVC")
        }
        ThumbnailError::Exhausted
        | ThumbnailError::Killed
        | ThumbnailError::Storage(_)
        | ThumbnailError::Process(_) => {
            format!("the child process fails: {error}")
        }
    }
}
