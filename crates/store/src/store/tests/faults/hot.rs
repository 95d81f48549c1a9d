use super::*;

/// Longer than the time from which a read counts as slow, and longer than any read from memory.
const SLOW: Duration = Duration::from_millis(300);

impl Ward {
    fn hot_blocks_kept(&self) -> u64 {
        self.fixture.store.local_volumes.metrics().hot_blocks_kept.get()
    }
}

#[tokio::test]
async fn blocks_that_were_slow_to_read_are_cached() {
    let ward = Ward::new(1, 1).await;
    ward.put("key", &body_of("key")).await;
    ward.break_volume(0, On::Reads, Fault::Slow(SLOW));
    ward.get("key").await;
    let hits = ward.hits();
    assert!(hits > 0);
    ward.get("key").await;
    // All parts of the object are in memory, for ranges with any start and end.
    let object = ward.fixture.object(&ward.bucket, "key").await.unwrap();
    for range in [0..1, 70_000..70_100, 65_535..LARGE as u64 - 3, LARGE as u64 - 1..LARGE as u64] {
        let read = ward.fixture.read(&object, range.clone()).await.unwrap();
        assert!(read == body_of("key")[range.start as usize..range.end as usize]);
    }
    assert_eq!(ward.hits(), hits, "the disk was read once");
}

#[tokio::test]
async fn a_small_range_caches_its_complete_block() {
    let ward = Ward::new(1, 1).await;
    ward.put("key", &body_of("key")).await;
    ward.break_volume(0, On::Reads, Fault::Slow(SLOW));
    let object = ward.fixture.object(&ward.bucket, "key").await.unwrap();
    let reads_the_disk = async |range: std::ops::Range<u64>| {
        let hits = ward.hits();
        let read = ward.fixture.read(&object, range.clone()).await.unwrap();
        assert!(read == body_of("key")[range.start as usize..range.end as usize]);
        ward.hits() > hits
    };
    assert!(reads_the_disk(100_000..100_010).await);
    assert!(!reads_the_disk(65_536..131_072).await);
    assert!(reads_the_disk(65_535..65_537).await, "the block before was not read yet");
}

#[tokio::test]
async fn blocks_of_a_fast_volume_are_not_cached() {
    let Some(clock) = TestClock::take() else { return };
    let _stopped = clock.stop();
    let ward = Ward::new(1, 1).await;
    for key in ["a", "b", "c", "a", "b", "c"] {
        ward.put(key, &body_of(key)).await;
        ward.get(key).await;
    }
    assert_eq!(ward.hot_blocks_kept(), 0);
}

/// The first copy of some blobs is on a slow volume. Blocks that were read from the other copy are kept in
/// memory, whether they came from its disk or from the page cache.
#[tokio::test]
async fn blocks_of_a_hedged_read_are_cached() {
    for has_page_cache in [false, true] {
        let ward = Ward::new(2, 2).await;
        ward.faults.has_page_cache.store(has_page_cache, Ordering::Relaxed);
        let bodies: Vec<_> = (0..12).map(|number| (format!("k{number}"), body(number, 100_000))).collect();
        for (key, body) in &bodies {
            ward.put(key, body).await;
        }
        ward.break_volume(ward.first_volume(), On::Reads, Fault::Slow(SLOW));
        let mut hedged_keys = 0;
        // On a busy machine any read from a disk can be hedged, so only a key that was hedged is read again.
        for (key, body) in &bodies {
            let before = ward.hedged();
            assert!(ward.fixture.get(&ward.bucket, key).await.unwrap() == *body);
            let hedged = ward.hedged();
            if hedged > before {
                assert!(ward.fixture.get(&ward.bucket, key).await.unwrap() == *body);
                assert_eq!(ward.hedged(), hedged, "{key}");
                hedged_keys += 1;
            }
        }
        assert!(hedged_keys > 0);
    }
}

/// While the blocks of a copy are in memory, reads do not notice damage on the disk. The scrub does.
#[tokio::test]
async fn the_scrub_finds_damage_below_cached_blocks() {
    let ward = Ward::new(1, 1).await;
    ward.put("key", &body_of("key")).await;
    ward.break_volume(0, On::Reads, Fault::Slow(SLOW));
    ward.get("key").await;
    ward.faults.repair();
    let file = ward.fixture.files()[0].1.clone();
    change(&file, |bytes| bytes[LARGE / 2] ^= 1);
    ward.get("key").await;
    assert!(ward.missing().is_empty());
    let blob = file.file_name().unwrap().to_str().unwrap().parse().unwrap();
    let volume = ward.fixture.volumes[0].id();
    let (verdict, _) =
        ward.fixture.store.maintenance().verify_copy(volume, blob, &Unthrottled).await.unwrap();
    assert_eq!(verdict, ScrubResult::Bad);
    assert_eq!(ward.missing(), [1]);
}
