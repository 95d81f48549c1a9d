#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::base::Timestamp;
use crate::volume::BlockSums;
use crate::volume::Tail;

const BLOB: BlobId = BlobId::from_bytes([7; 16]);

/// Returns the last object of a part of 300,000 bytes, of which 100,000 are in the last object.
fn last_object() -> Vec<u8> {
    let payload = vec![1; 300_000];
    let mut sums = BlockSums::new();
    sums.update(&payload);
    let tail =
        Tail::new((BLOB, Timestamp::from_secs(1)), 300_000, &payload[200_000..], sums, [3; 16], b"owner");
    let (rest, tail) = tail.into_rest_and_tail();
    [&Header::encode(&[50_000, 200_000], tail.len()), &tail, &rest].map(|bytes| &bytes[..]).concat()
}

fn decode(object: &[u8]) -> Result<Layout, String> {
    Layout::decode(BLOB, Header::decode(object)?, &Bytes::copy_from_slice(object))
}

#[test]
fn a_range_is_found_in_its_pieces() {
    let layout = decode(&last_object()).unwrap();
    assert_eq!((layout.tail.footer().length, layout.tail.owner()), (300_000, &b"owner"[..]));
    let at = layout.payload_at();
    let located = layout.locate(BLOB, &(49_999..200_010));
    let expected = [
        (piece_name(BLOB, 0), 49_999..50_000),
        (piece_name(BLOB, 1), 0..150_000),
        (last_name(BLOB), at..at + 10),
    ];
    assert_eq!(located, expected.map(|(name, range)| ObjectRange { name, range }));
    assert_eq!(
        layout.locate(BLOB, &(50_000..50_001)),
        [ObjectRange { name: piece_name(BLOB, 1), range: 0..1 }]
    );
    assert_eq!(layout.locate(BLOB, &(5..5)), []);
}

#[test]
fn every_changed_or_missing_byte_before_the_payload_is_noticed() {
    let object = last_object();
    let end = Header::decode(&object).unwrap().payload_at();
    assert_eq!(object.len(), end + 100_000);
    for at in 0..end {
        let mut changed = object.clone();
        changed[at] ^= 1;
        assert!(decode(&changed).is_err(), "byte {at}");
        assert!(decode(&object[..at]).is_err(), "{at} bytes");
    }
}

#[test]
fn the_object_of_another_blob_is_refused() {
    let object = last_object();
    let other = BlobId::from_bytes([8; 16]);
    assert!(Layout::decode(other, Header::decode(&object).unwrap(), &object.into()).is_err());
}

#[test]
fn a_newer_format_is_named() {
    let mut object = last_object();
    object[AT_FORMAT] = 2;
    let crc = crc32fast::hash(&object[..AT_CRC]).to_le_bytes();
    object[AT_CRC..HEADER_BYTES].copy_from_slice(&crc);
    assert_eq!(Header::decode(&object), Err("format 2 is newer than this release".to_owned()));
}
