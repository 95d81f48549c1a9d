#![allow(clippy::unwrap_used, reason = "tests")]

use proptest::prelude::*;

use super::*;
use crate::crypto::DataKey;

const SEGMENT: usize = SEGMENT_BYTES as usize;

fn key() -> BodyKey {
    DataKey::from_bytes(&[3; 32]).unwrap().body_key(&[4; 16])
}

fn body(size: usize) -> Vec<u8> {
    (0..size).map(|number| (number % 251) as u8).collect()
}

/// Encrypts a body, with this number of segments per call.
fn sealed(plain: &[u8], segments_per_call: usize) -> Vec<u8> {
    let (mut bytes, mut sealing) = (plain.to_vec(), key().sealing());
    bytes.chunks_mut(segments_per_call * SEGMENT).for_each(|piece| sealing.seal(piece));
    bytes.extend(sealing.finish());
    bytes
}

fn opened(sealed: &[u8], size: u64, range: Range<u64>) -> Result<Vec<u8>, Tampered> {
    let (key, mut plain) = (key(), Vec::new());
    let slice = |range: &Range<u64>| sealed.get(range.start as usize..range.end as usize).ok_or(Tampered);
    for window in windows(size, range.clone()) {
        let tags = slice(&window.tags)?;
        let mut offset = window.bytes.start;
        while offset < window.bytes.end {
            let at = window.segment(offset);
            let mut segment = slice(&at)?.to_vec();
            window.open(&key, tags, offset, &mut segment)?;
            let part = range.start.max(at.start) - at.start..range.end.min(at.end) - at.start;
            plain.extend_from_slice(&segment[part.start as usize..part.end as usize]);
            offset = at.end;
        }
    }
    Ok(plain)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn every_range_can_be_decrypted(
        size in prop_oneof![1..100_usize, SEGMENT - 1..SEGMENT + 2, 1..5 * SEGMENT],
        segments_per_call in 1..4_usize,
        (from, to) in (0.0..1.0, 0.0..1.0),
    ) {
        let plain = body(size);
        let sealed = sealed(&plain, segments_per_call);
        prop_assert_eq!(sealed.len() as u64, sealed_bytes(size as u64));
        prop_assert_eq!(opened_bytes(sealed.len() as u64), size as u64);
        let (from, to): (f64, f64) = (from, to);
        let start = (from * size as f64) as u64;
        let end = start + (to * (size as f64 - start as f64)).ceil() as u64;
        let decrypted = opened(&sealed, size as u64, start..end).unwrap();
        prop_assert_eq!(decrypted, &plain[start as usize..end as usize]);
    }

    #[test]
    fn a_flipped_bit_is_detected(size in 1..3 * SEGMENT, at in 0.0..1.0, bit in 0..8_u32) {
        let mut sealed = sealed(&body(size), 1);
        let (at, length): (f64, usize) = (at, sealed.len());
        sealed[(at * length as f64) as usize] ^= 1 << bit;
        prop_assert_eq!(opened(&sealed, size as u64, 0..size as u64), Err(Tampered));
    }
}

#[test]
fn encrypted_bytes_contain_no_plain_text() {
    let plain = vec![b'A'; 2 * SEGMENT];
    let sealed = sealed(&plain, 1);
    assert!(!sealed.windows(4).any(|bytes| bytes == b"AAAA"));
    // Segments with the same bytes differ.
    assert_ne!(sealed[..SEGMENT], sealed[SEGMENT..2 * SEGMENT]);
}

#[test]
fn swapped_segments_are_detected() {
    let size = 2 * SEGMENT;
    let sealed = sealed(&body(size), 1);
    let tags = &sealed[size..];
    let swapped =
        [&sealed[SEGMENT..size], &sealed[..SEGMENT], &tags[16..32], &tags[..16], &tags[32..]].concat();
    assert_eq!(opened(&swapped, size as u64, 0..1), Err(Tampered));
}

/// Removes complete segments and their tags, and claims the shorter length.
#[test]
fn truncation_at_the_end_of_a_segment_is_detected() {
    let complete = sealed(&body(3 * SEGMENT), 1);
    let tags = &complete[3 * SEGMENT..];
    let cut = [&complete[..2 * SEGMENT], &tags[..32], &tags[48..]].concat();
    assert_eq!(cut.len() as u64, sealed_bytes(2 * SEGMENT_BYTES));
    assert!(opened(&cut, 2 * SEGMENT_BYTES, 0..SEGMENT_BYTES).is_ok());
    assert_eq!(opened(&cut, 2 * SEGMENT_BYTES, 0..2 * SEGMENT_BYTES), Err(Tampered));
}

#[test]
fn a_range_reads_only_the_segments_it_overlaps() {
    let size = 10 * SEGMENT_BYTES + 5;
    let windows: Vec<Window> = windows(size, SEGMENT_BYTES + 1..SEGMENT_BYTES + 2).collect();
    let [window] = windows.as_slice() else { panic!("{windows:?}") };
    assert_eq!(window.bytes, SEGMENT_BYTES..2 * SEGMENT_BYTES);
    assert_eq!(window.tags, size + 16..size + 32);
    assert_eq!(super::windows(size, 7..7).count(), 0);
}

/// Tags are kept in memory, so their size is limited.
#[test]
fn a_huge_body_is_read_in_windows() {
    let size = 5_u64 << 30;
    let windows: Vec<Window> = windows(size, 1..size).collect();
    assert_eq!(windows.len(), 20);
    assert!(windows.iter().all(|window| window.tags.end - window.tags.start <= (64 << 10) + 16));
    assert!(windows.windows(2).all(|pair| pair[0].bytes.end == pair[1].bytes.start));
    assert_eq!(windows[19].tags.end, sealed_bytes(size));
}

/// Test case 14 of the GCM specification: key, nonce and plaintext are zeros.
#[test]
fn the_cipher_is_aes_256_gcm() {
    let mut bytes = [0; 16];
    let tag = BodyKey::new(&[0; 32]).seal(SEGMENT_NONCE, 0, &mut bytes);
    assert_eq!(hex::encode(bytes), "cea7403d4d606b6e074ec5d3baf39d18");
    assert_eq!(hex::encode(tag), "d0d1c8a799996bf0265b98b5d48ab919");
}

/// Existing data on disks must stay readable.
#[test]
fn the_format_on_disk_does_not_change() {
    let sealed = sealed(b"holdall", 1);
    assert_eq!(
        hex::encode(sealed),
        "ab92a9b6ad7e54548bb9e46e5456cd48a4f9b32838172ac2f09f5e8d5320077fdb98a753887b84"
    );
}
