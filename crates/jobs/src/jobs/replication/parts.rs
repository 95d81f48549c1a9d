//! The parts in which a multipart object is sent. Pure.
//!
//! The parts of an upload stay as they are, so that ETag and checksum stay the same. Appends create parts that no server takes
//! in an upload, so such an object is divided again.

use std::ops::Range;

use crate::base::Md5Digest;
use crate::meta::records::PartEntry;
use crate::s3::checksum::Checksum;

/// Size that every part except the last must have.
const PART_BYTES_MIN: u64 = 5 << 20;

/// Size of the parts of an object that is divided again, as most clients choose it.
const PART_BYTES: u64 = 8 << 20;

/// Maximum number of parts of an upload.
const PARTS_MAX: u64 = 10_000;

/// A range of an object that one request sends, with the digests that are known.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct SentPart {
    pub(super) number: u16,
    pub(super) range: Range<u64>,
    pub(super) md5: Option<Md5Digest>,
    pub(super) checksum: Option<Checksum>,
}

/// Returns the parts to send. Without `keeps_numbers` they are numbered from 1 without gaps, as AWS demands of uploads with
/// checksums. Neither the ETag nor the checksum depends on the numbers.
pub(super) fn plan(parts: &[PartEntry], keeps_numbers: bool) -> Vec<SentPart> {
    let mut end = 0;
    if parts.iter().rev().skip(1).all(|part| part.size >= PART_BYTES_MIN) {
        let sent = |(part, position): (&PartEntry, u16)| {
            end += part.size;
            let number = if keeps_numbers { part.number } else { position };
            SentPart {
                number,
                range: end - part.size..end,
                md5: Some(part.md5),
                checksum: part.checksum.clone(),
            }
        };
        return parts.iter().zip(1..).map(sent).collect();
    }
    let size: u64 = parts.iter().map(|part| part.size).sum();
    let length = PART_BYTES.max(size.div_ceil(PARTS_MAX));
    let sent = |(index, number): (u64, u16)| SentPart {
        number,
        range: index * length..size.min((index + 1) * length),
        md5: None,
        checksum: None,
    };
    (0..size.div_ceil(length).max(1)).zip(1..).map(sent).collect()
}

#[cfg(test)]
#[path = "parts_tests.rs"]
mod tests;
