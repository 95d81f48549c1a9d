//! Recognizes a lack of memory or threads in the standard error of a child. libvips only warns, and writes a garbled picture.

use std::io::BufRead as _;
use std::io::BufReader;
use std::io::Read;

/// Messages of libvips, GLib, libheif, libtiff, libjpeg, ffmpeg, C++ and Rust, in lower case.
const SHORTAGES: [&str; 8] = [
    "out of memory",
    "cannot allocate memory",
    "failed to allocate",
    "memory allocation",
    "insufficient memory",
    "not enough memory",
    "bad_alloc",
    "resource temporarily unavailable",
];

/// Longest line in bytes. A longer one is read in pieces.
const LINE_BYTES_MAX: u64 = 4096;

/// Reads up to the first line that reports a shortage, or to the end. Returns whether there is such a line.
pub(super) fn reports_shortage(errors: impl Read) -> bool {
    let (mut errors, mut line) = (BufReader::new(errors), Vec::new());
    while errors.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut line).is_ok_and(|length| length > 0) {
        let text = String::from_utf8_lossy(&line).to_ascii_lowercase();
        if SHORTAGES.iter().any(|shortage| text.contains(shortage)) {
            return true;
        }
        line.clear();
    }
    false
}

#[cfg(test)]
#[path = "complaints_tests.rs"]
mod tests;
