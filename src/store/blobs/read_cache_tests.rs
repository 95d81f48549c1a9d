#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

const PIECE: usize = PIECE_BYTES as usize;

fn cache_of(bytes: u64) -> ReadCache {
    ReadCache::new(bytes, Arc::new(Metrics::new().unwrap()))
}

fn blob(number: u8) -> BlobId {
    BlobId::from_bytes([number; 16])
}

fn piece(length: usize) -> Bytes {
    (0..length).map(|at| (at / 7) as u8).collect::<Vec<u8>>().into()
}

#[test]
fn a_range_is_returned_up_to_the_end_of_its_piece() {
    let (cache, body) = (cache_of(16 << 20), piece(2 * PIECE + 100));
    for start in [0, PIECE, 2 * PIECE] {
        cache.insert(blob(1), start as u64, &body.slice(start..body.len().min(start + PIECE)));
    }
    let (mut at, end, mut read) = (5, body.len() as u64 - 7, Vec::new());
    while at < end {
        let bytes = cache.get(blob(1), &(at..end), u64::MAX).unwrap();
        at += bytes.len() as u64;
        read.extend_from_slice(&bytes);
    }
    assert!(read == body[5..body.len() - 7]);
    assert_eq!(cache.get(blob(2), &(0..1), u64::MAX), None);
    assert_eq!(
        cache.get(blob(1), &(body.len() as u64..u64::MAX), u64::MAX),
        None,
        "after the end of the blob"
    );
}

/// Otherwise each of many slow clients could keep a piece that the cache has given up.
#[test]
fn a_download_that_may_hold_little_gets_a_copy() {
    let (cache, body) = (cache_of(16 << 20), piece(PIECE));
    cache.insert(blob(1), 0, &body);
    let bytes = cache.get(blob(1), &(10..PIECE_BYTES), 16 << 10).unwrap();
    assert!(bytes == body[10..10 + (16 << 10)]);
    assert!(!body.as_ptr_range().contains(&bytes.as_ptr()));
    let shared = cache.get(blob(1), &(10..PIECE_BYTES), PIECE_BYTES).unwrap();
    assert!(body.as_ptr_range().contains(&shared.as_ptr()));
}

#[test]
fn only_the_second_read_is_worth_storing() {
    let cache = cache_of(64 << 20);
    assert!(!cache.record(blob(1), 0) && !cache.record(blob(1), PIECE_BYTES) && !cache.record(blob(2), 0));
    assert!(cache.record(blob(1), 0) && cache.record(blob(1), PIECE_BYTES));
}

#[test]
fn only_complete_pieces_of_a_chunk_are_stored() {
    let (cache, body) = (cache_of(64 << 20), piece(3 * PIECE + 100));
    let length = body.len() as u64;
    for _ in 0..2 {
        cache.record_chunk(blob(1), 5..2 * PIECE_BYTES + 9, &body.slice(5..2 * PIECE + 9), length);
        cache.record_chunk(blob(1), 3 * PIECE_BYTES..length, &body.slice(3 * PIECE..), length);
    }
    let cached = |number: u64| cache.get(blob(1), &(number * PIECE_BYTES..length), u64::MAX);
    assert_eq!(
        [0, 1, 2, 3].map(|number| cached(number).map(|bytes| bytes.len())),
        [None, Some(PIECE), None, Some(100)]
    );
    assert!(cached(1).unwrap() == body[PIECE..2 * PIECE]);
}

#[test]
fn a_cache_without_memory_stores_nothing() {
    let cache = cache_of(0);
    assert!(!cache.record(blob(1), 0) && !cache.record(blob(1), 0));
    cache.insert(blob(1), 0, &piece(100));
    assert_eq!(cache.get(blob(1), &(0..100), u64::MAX), None);
}

#[test]
fn a_long_piece_moves_to_immutable_pages_after_some_hits() {
    let cache = cache_of(16 << 20);
    for (number, length, moves) in [(1, PIECE - 1, true), (2, 4096, false)] {
        cache.insert(blob(number), 0, &piece(length));
        for hits in 0..HITS_BEFORE_PAGES + 2 {
            let bytes = cache.get(blob(number), &(3..PIECE_BYTES), u64::MAX).unwrap();
            assert!(bytes == piece(length)[3..]);
            assert_eq!(zero_copy::is_immutable(&bytes), moves && hits >= HITS_BEFORE_PAGES);
        }
    }
}
