//! The `Range` header (RFC 9110, section 14).

use std::ops::Range;

/// A `Range` header applied to the size of an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ResolvedRange {
    /// The header has no usable range. The reply is the entire object with status 200, as in S3 for several
    /// ranges and for other units.
    Whole,
    /// The reply contains these bytes, with status 206.
    Part(Range<u64>),
    /// No byte of the range exists: status 416.
    Unsatisfiable,
}

/// Applies a `Range` header to an object of `size` bytes.
pub fn resolve(header: &str, size: u64) -> ResolvedRange {
    let Some(spec) = header.trim().strip_prefix("bytes=") else { return ResolvedRange::Whole };
    let Some((first, last)) = spec.trim().split_once('-') else { return ResolvedRange::Whole };
    let (first, last) = (first.trim(), last.trim());
    match (number(first), number(last)) {
        (Some(first), Some(last)) if first > last => ResolvedRange::Whole,
        (Some(first), _) if first >= size && (last.is_empty() || number(last).is_some()) => {
            ResolvedRange::Unsatisfiable
        }
        (Some(first), Some(last)) => ResolvedRange::Part(first..last.saturating_add(1).min(size)),
        (Some(first), None) if last.is_empty() => ResolvedRange::Part(first..size),
        (None, Some(0)) if first.is_empty() => ResolvedRange::Unsatisfiable,
        // As on AWS: the last bytes of an empty object are the whole object. Readers of Parquet and ZIP files ask for them.
        (None, Some(_)) if first.is_empty() && size == 0 => ResolvedRange::Whole,
        (None, Some(suffix)) if first.is_empty() => ResolvedRange::Part(size.saturating_sub(suffix)..size),
        _ => ResolvedRange::Whole,
    }
}

/// Parses `x-amz-copy-source-range`, which must be `bytes=first-last`. Returns `None` for other ranges.
pub fn parse_exact(header: &str) -> Option<Range<u64>> {
    let (first, last) = header.trim().strip_prefix("bytes=")?.split_once('-')?;
    let (first, last) = (number(first)?, number(last)?);
    (first <= last).then(|| first..last.saturating_add(1))
}

/// Parses a number of digits. Numbers over 64 bits become the maximum, which is after the end of every
/// object.
fn number(text: &str) -> Option<u64> {
    let digits = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    digits.then(|| text.parse().unwrap_or(u64::MAX))
}

#[cfg(test)]
#[path = "range_tests.rs"]
mod tests;
