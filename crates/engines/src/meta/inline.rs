//! Encoding of inline values: `format (1) | CRC-32 of the body (4, little-endian) | body`. In format 2, one zstd frame
//! takes the place of the body.

use std::cell::RefCell;
use std::ops::RangeInclusive;

use bytes::Bytes;
use zstd_safe::CCtx;
use zstd_safe::DCtx;

use super::Error;
use super::error::MetadataErrorKind;
use super::keys::RowKey;

const PLAIN: u8 = 1;
const COMPRESSED: u8 = 2;
const BODY: usize = 5;

/// Lengths of the bodies that may be compressed. RocksDB compresses shorter ones together, in the blocks of its tables. Only
/// manifests are longer.
const COMPRESSED_BYTES: RangeInclusive<usize> = 1 << 10..=256 << 10;

/// Level of zstd, as in part files.
const LEVEL: i32 = 1;

thread_local! {
    static COMPRESSOR: RefCell<CCtx<'static>> = RefCell::default();
    static DECOMPRESSOR: RefCell<DCtx<'static>> = RefCell::default();
}

pub(super) fn encode(body: &[u8]) -> Vec<u8> {
    value(PLAIN, body, body)
}

/// Returns the value with a compressed body, or `None` unless the body shrinks by an eighth.
pub(super) fn encode_compressed(body: &[u8]) -> Option<Vec<u8>> {
    if !COMPRESSED_BYTES.contains(&body.len()) {
        return None;
    }
    let mut frame: Vec<u8> = Vec::with_capacity(zstd_safe::compress_bound(body.len()));
    let length = COMPRESSOR.with_borrow_mut(|context| context.compress(&mut frame, body, LEVEL)).ok()?;
    (length <= body.len() - body.len().div_ceil(8)).then(|| value(COMPRESSED, body, &frame))
}

fn value(format: u8, body: &[u8], stored: &[u8]) -> Vec<u8> {
    let mut value = Vec::with_capacity(BODY + stored.len());
    value.push(format);
    value.extend_from_slice(&crc32fast::hash(body).to_le_bytes());
    value.extend_from_slice(stored);
    value
}

pub(super) fn decode(key: &RowKey, value: &[u8]) -> Result<Bytes, Error> {
    let corrupt = |what: &'static str| Error::corrupt(key.describe(), what);
    let (head, stored) = value.split_at_checked(BODY).ok_or_else(|| corrupt("a short value"))?;
    let body = match head[0] {
        ..COMPRESSED => Bytes::copy_from_slice(stored),
        COMPRESSED => decompress(stored).ok_or_else(|| corrupt("the frame of a compressed inline body"))?,
        format => {
            return Err(Error::new("read", key.describe(), MetadataErrorKind::Newer(u16::from(format))));
        }
    };
    match crc32fast::hash(&body).to_le_bytes() == head[1..] {
        true => Ok(body),
        false => Err(corrupt("the checksum of an inline body")),
    }
}

/// Returns the content of a frame, or `None` if the frame is invalid or too long.
fn decompress(frame: &[u8]) -> Option<Bytes> {
    let length = usize::try_from(zstd_safe::get_frame_content_size(frame).ok()??).ok()?;
    if length > *COMPRESSED_BYTES.end() {
        return None;
    }
    // zstd writes no more than the capacity.
    let mut body: Vec<u8> = Vec::with_capacity(length);
    DECOMPRESSOR.with_borrow_mut(|context| context.decompress(&mut body, frame)).ok()?;
    Some(body.into())
}

#[cfg(test)]
#[path = "inline_tests.rs"]
mod tests;
