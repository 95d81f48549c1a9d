#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

const PIECE: usize = PIECE_BYTES as usize;
const BLOCK: u64 = BLOCK_BYTES as u64;

fn cache_of(bytes: u64) -> ReadCache {
    ReadCache::new(bytes, 0, Arc::new(Metrics::new().unwrap()))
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
    cache.insert_blocks(blob(1), 0, &piece(100));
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

/// Creates a cache for this many blocks, as `memory.budget` without `memory.read_cache` does.
fn cache_of_blocks(blocks: u64) -> ReadCache {
    ReadCache::new(0, blocks * (BLOCK + ENTRY_BYTES), Arc::new(Metrics::new().unwrap()))
}

#[test]
fn slow_blocks_are_returned_one_by_one_without_memory_for_pieces() {
    let (cache, bytes) = (cache_of_blocks(20), piece(2 * BLOCK_BYTES + 100));
    let get = |range: Range<u64>| cache.get(blob(1), &range, u64::MAX);
    assert_eq!(get(0..1), None);
    // Three blocks, beginning with the second of the blob. The last one is short.
    cache.insert_blocks(blob(1), BLOCK, &bytes);
    let (mut at, end, mut read) = (BLOCK + 5, 3 * BLOCK + 90, Vec::new());
    while at < end {
        let block = get(at..end).unwrap();
        at += block.len() as u64;
        read.extend_from_slice(&block);
    }
    assert!(read == bytes[5..2 * BLOCK_BYTES + 90]);
    assert_eq!((cache.metrics.hot_blocks_read.get(), cache.metrics.read_cache_hits.get()), (3, 0));
    assert!(cache.has_block(blob(1), 3 * BLOCK) && !cache.has_block(blob(1), 0));
    assert!(!cache.has_block(blob(2), BLOCK));
    assert_eq!(get(3 * BLOCK + 100..3 * BLOCK + 200), None, "after the end of the blob");
    assert_eq!(get(0..BLOCK), None);
    assert!(!cache.record(blob(1), 0) && !cache.record(blob(1), 0), "no piece is worth storing");
}

#[test]
fn a_long_download_does_not_evict_blocks_that_are_read_often() {
    let (cache, block) = (cache_of_blocks(50), piece(BLOCK_BYTES));
    for number in 0..40 {
        cache.insert_blocks(blob(1), number * BLOCK, &block);
        assert!(cache.get(blob(1), &(number * BLOCK..u64::MAX), u64::MAX).is_some());
    }
    for number in 0..1000 {
        cache.insert_blocks(blob(2), number * BLOCK, &block);
    }
    assert!((0..40).all(|number| cache.has_block(blob(1), number * BLOCK)));
    let cached = cache.metrics.hot_blocks_kept.get() - cache.metrics.hot_blocks_evicted.get();
    assert!(cached == cache.entries.len() as u64 && cached <= 50, "{cached}");
}

#[test]
fn pieces_and_blocks_share_the_memory_and_have_their_own_metrics() {
    let cache = ReadCache::new(6 << 20, 2 << 20, Arc::new(Metrics::new().unwrap()));
    let (body, block) = (piece(PIECE), piece(BLOCK_BYTES));
    cache.insert_blocks(blob(1), 0, &block);
    cache.insert(blob(1), 0, &body);
    assert!(cache.get(blob(1), &(0..PIECE_BYTES), u64::MAX).unwrap() == body);
    for number in 0..1000 {
        cache.insert_blocks(blob(2), number * BLOCK, &block);
        cache.insert(blob(3), number * PIECE_BYTES, &body);
    }
    assert!(cache.get(blob(1), &(0..PIECE_BYTES), u64::MAX).unwrap() == body, "a piece with a hit stays");
    assert!((6 << 20..=8 << 20).contains(&cache.entries.weight()));
    assert_eq!((cache.metrics.hot_blocks_read.get(), cache.metrics.read_cache_hits.get()), (0, 2));
    let blocks = cache.entries.iter().filter(|((_, kind, _), _)| *kind == EntryKind::Block).count();
    assert_eq!(cache.metrics.hot_blocks_kept.get() - cache.metrics.hot_blocks_evicted.get(), blocks as u64);
}
