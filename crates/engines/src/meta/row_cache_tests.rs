#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::base::BucketId;
use crate::meta::keys;

fn cached(cache: &RowCache, key: &RowKey) -> Option<Vec<u8>> {
    cache.get(&cache.begin_read(key)?, <[u8]>::to_vec)
}

fn cache_with_row() -> (RowCache, RowKey) {
    let (cache, key) = (RowCache::new(1 << 20), keys::current(BucketId(1), "a"));
    cache.insert(&cache.begin_read(&key).unwrap(), b"old");
    assert_eq!(cached(&cache, &key).unwrap(), b"old");
    (cache, key)
}

#[test]
fn a_row_is_not_cached_while_it_is_written() {
    let (cache, key) = cache_with_row();
    let write = cache.begin_write([&key, &key].into_iter());
    assert!(cache.begin_read(&key).is_none());
    cache.invalidate();
    assert!(cache.begin_read(&key).is_none(), "a new leader does not end the write");
    cache.end_write(write);
    assert_eq!(cached(&cache, &key), None);
    cache.insert(&cache.begin_read(&key).unwrap(), b"new");
    assert_eq!(cached(&cache, &key).unwrap(), b"new");
}

#[test]
fn a_slow_reader_does_not_bring_back_an_old_row() {
    let (cache, key) = cache_with_row();
    let slow = cache.begin_read(&key).unwrap();
    cache.end_write(cache.begin_write([&key].into_iter()));
    cache.insert(&slow, b"old");
    assert_eq!(cached(&cache, &key), None);
}

#[test]
fn rows_of_the_previous_leader_are_not_returned() {
    let (cache, key) = cache_with_row();
    cache.invalidate();
    assert_eq!(cached(&cache, &key), None);
}

#[test]
fn keys_with_the_same_hash_do_not_get_the_same_row() {
    let (cache, key) = cache_with_row();
    let other = VersionedKey { key: b"other", ..cache.begin_read(&key).unwrap() };
    assert_eq!(cache.get(&other, <[u8]>::to_vec), None);
}
