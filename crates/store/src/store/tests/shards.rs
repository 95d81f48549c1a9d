//! Erasure coding: reads, repairs and recodings of blobs with shards.

use std::path::Path;

use super::*;
use crate::local::AT_ONCE_BYTES;
use crate::sys::disk::Lasts;
use crate::sys::disk::SimDisk;
use crate::volume::BLOCK_BYTES;
use crate::volume::BlockSums;
use crate::volume::Tail;

#[expect(clippy::disallowed_methods, reason = "damage from outside")]
fn replace(path: &Path, bytes: Option<&[u8]>) {
    bytes.map_or_else(|| std::fs::remove_file(path), |bytes| std::fs::write(path, bytes)).unwrap();
}

#[tokio::test]
async fn the_number_of_data_shards_follows_the_length() {
    let fixture = Fixture::new(6, 3).coded(2);
    let bucket = fixture.bucket("bucket").await;
    for (length, width) in
        [(524_287, (1, 3)), (524_288, (2, 4)), (900_000, (3, 5)), (1 << 20, (4, 6)), (LONG, (4, 6))]
    {
        let content = body(7, length);
        fixture.put(&bucket, "key", &content).await;
        assert_eq!(fixture.widths(), [width], "{length}");
        let object = fixture.object(&bucket, "key").await.unwrap();
        for range in [0..length, 1..2, 262_100..262_200, 65_535..length - 1, length - 1..length] {
            let read = fixture.read(&object, range.start as u64..range.end as u64).await.unwrap();
            assert!(read == content[range.clone()], "{range:?} of {length}");
        }
        fixture.delete(&bucket, "key").await;
        fixture.reclaim_all().await;
        assert_eq!(fixture.widths(), []);
    }
    assert!(fixture.meta.scan::<records::Empty>(&meta::keys::locations(), None, 9).unwrap().is_empty());
}

#[tokio::test]
async fn any_two_lost_shards_are_decoded_and_repaired_and_any_three_are_an_error() {
    let (fixture, bucket) = with_one_blob(6).await;
    let (files, content) = (fixture.part_files(), body(1, LONG));
    let originals: Vec<_> = files.iter().map(|(.., path)| std::fs::read(path).unwrap()).collect();
    let object = fixture.object(&bucket, "key").await.unwrap();
    for pattern in (1..64_u32).filter(|pattern| pattern.count_ones() <= 3) {
        let lost: Vec<usize> = (0..6).filter(|index| pattern >> index & 1 == 1).collect();
        lost.iter().for_each(|index| replace(&files[*index].2, None));
        let read = fixture.read(&object, 0..LONG as u64).await.ok();
        assert!(read.as_ref() == (lost.len() <= 2).then_some(&content), "{lost:?}");
        let outcome = fixture.repair_as_suspect(files[0].1.blob).await;
        assert_eq!(outcome, if lost.len() <= 2 { RepairOutcome::Healthy } else { RepairOutcome::Lost });
        if lost.len() == 3 {
            assert_eq!(fixture.part_files().len(), 3, "the other shards stay");
            lost.iter().for_each(|index| replace(&files[*index].2, Some(&originals[*index])));
        }
        assert!(
            files.iter().zip(&originals).all(|((.., path), bytes)| std::fs::read(path).unwrap() == *bytes)
        );
    }
}

#[tokio::test]
async fn a_short_range_needs_only_its_shard() {
    let (fixture, bucket) = with_one_blob(6).await;
    let files = fixture.part_files();
    let start = files[0].1.code().unwrap().cell_bytes() * 2 + 5000;
    files.iter().enumerate().filter(|(index, _)| *index != 2).for_each(|(_, (.., path))| replace(path, None));
    let object = fixture.object(&bucket, "key").await.unwrap();
    assert!(
        fixture.read(&object, start..start + 4096).await.unwrap() == body(1, LONG)[start as usize..][..4096]
    );
    assert!(fixture.repairs().is_empty(), "no other shard was missed");
}

/// A simulated disk has everything in its page cache. Reads from a disk would have longer chunks.
#[tokio::test]
async fn a_download_returns_to_the_page_cache_after_it_has_opened_or_decoded_a_shard() {
    let (directory, disk) = (tempfile::tempdir().unwrap(), Arc::new(SimDisk::default()));
    std::fs::create_dir(directory.path().join("disk0")).unwrap();
    let fixture = Fixture::open_on(directory, disk, 6, settings(3)).coded(2);
    let bucket = fixture.bucket("bucket").await;
    // The first length has cells that end inside a chunk.
    for (length, lost) in [(3 * LONG, [].as_slice()), (4 << 20, &[1]), (4 << 20, &[0, 3])] {
        let content = body(1, length);
        fixture.put(&bucket, "key", &content).await;
        fixture.reclaim_all().await;
        let (object, files) = (fixture.object(&bucket, "key").await.unwrap(), fixture.part_files());
        for (volume, name, _) in lost.iter().map(|index: &usize| &files[*index]) {
            fixture.volumes[*volume].remove_file(*name).unwrap();
        }
        let mut reader = fixture.store.blobs().open(&object, 7..content.len() as u64).await.unwrap();
        let mut read = content[..7].to_vec();
        while let Some(chunk) = std::future::poll_fn(|cx| reader.poll_next(cx)).await {
            let chunk = chunk.unwrap();
            assert!(chunk.len() <= AT_ONCE_BYTES, "at {} without {lost:?}", read.len());
            read.extend_from_slice(&chunk);
        }
        assert!(read == content, "without {lost:?}");
    }
}

/// An open file can be read after its deletion, and a closed one cannot. Without parity, no hedged read can avoid the file.
#[tokio::test]
async fn a_download_keeps_its_shards_open_only_if_file_descriptors_are_spare() {
    for spare in [3, 2] {
        let fixture = Fixture::new(6, 3).coded(2);
        let (bucket, content) = (fixture.bucket("bucket").await, body(1, 4 << 20));
        fixture.put(&bucket, "key", &content).await;
        let (object, volumes) = (fixture.object(&bucket, "key").await.unwrap(), &fixture.store.local_volumes);
        volumes.spare_files.forget_permits(usize::MAX);
        volumes.spare_files.add_permits(spare);
        for (.., parity) in &fixture.part_files()[4..] {
            replace(parity, None);
        }
        let mut reader = fixture.store.blobs().open(&object, 0..content.len() as u64).await.unwrap();
        let first = std::future::poll_fn(|cx| reader.poll_next(cx)).await.unwrap().unwrap().to_vec();
        replace(&fixture.part_files()[0].2, None);
        match drain(&mut reader).await {
            Ok(rest) => assert!(spare == 3 && [first, rest].concat() == content, "{spare} spare files"),
            Err(error) => assert_eq!((spare, fixture.repairs().len()), (2, 1), "{error}"),
        }
    }
}

#[tokio::test]
async fn a_blob_survives_damage_in_every_shard_at_different_blocks() {
    let (fixture, bucket) = with_one_blob(6).await;
    let files = fixture.part_files();
    let originals: Vec<_> = files.iter().map(|(.., path)| std::fs::read(path).unwrap()).collect();
    for (index, (.., path)) in files.iter().enumerate() {
        let mut bytes = originals[index].clone();
        bytes[index / 2 * BLOCK_BYTES + 9] ^= 1;
        replace(path, Some(&bytes));
    }
    assert!(fixture.get(&bucket, "key").await.unwrap() == body(1, LONG));
    assert_eq!(fixture.repairs().len(), 1);
    assert_eq!(fixture.repair_as_suspect(files[0].1.blob).await, RepairOutcome::Healthy);
    assert!(files.iter().zip(&originals).all(|((.., path), bytes)| std::fs::read(path).unwrap() == *bytes));
}

#[tokio::test]
async fn wrong_parity_with_right_checksums_is_never_sent_and_the_scrub_finds_it() {
    let (fixture, bucket) = with_one_blob(6).await;
    let files = fixture.part_files();
    let (number, name, path) = &files[4];
    let (volume, original) = (&fixture.volumes[*number], std::fs::read(path).unwrap());
    let reader = volume.open_file(*name).unwrap();
    let (wrong, mut sums) = (body(9, reader.footer().length as usize), BlockSums::new());
    sums.update(&wrong);
    let tail = Tail::of_shard(name.shard.unwrap(), &reader.blob_tail().unwrap(), &[&wrong], Some(sums));
    replace(path, None);
    volume.create_file(*name, None).unwrap().finish(&tail).unwrap();
    let scrubbed = fixture.store.maintenance().verify_copy(volume.id(), name.blob, &Unthrottled).await;
    assert_eq!(scrubbed.unwrap().0, ScrubResult::Bad);
    replace(&files[1].2, None);
    assert!(fixture.get(&bucket, "key").await.unwrap() == body(1, LONG));
    assert_eq!(fixture.repair_as_suspect(name.blob).await, RepairOutcome::Healthy);
    assert!(std::fs::read(path).unwrap() == original);
}

#[tokio::test]
async fn shards_that_wait_for_their_deletion_are_not_reported() {
    let (fixture, bucket) = with_one_blob(6).await;
    assert_eq!(fixture.store.maintenance().sample_codes().await.unwrap().len(), 1);
    fixture.put(&bucket, "key", b"short").await;
    assert_eq!(fixture.widths(), [(4, 6)]);
    assert_eq!(fixture.store.maintenance().sample_codes().await.unwrap(), []);
}

#[tokio::test]
async fn blobs_that_change_during_a_census_are_counted_once() {
    let (fixture, bucket) = with_one_blob(6).await;
    let maintenance = fixture.store.maintenance();
    assert!(fixture.delete(&bucket, "key").await);
    let mut census = maintenance.begin_census();
    for key in ["first", "second"] {
        fixture.put(&bucket, key, &body(2, 99_000)).await;
    }
    for directory in 0..=u8::MAX {
        maintenance.census_shard(&mut census, directory).await.unwrap();
    }
    maintenance.publish_census(census);
    let blobs = async || maintenance.redundancy().await.unwrap().blobs_by_copies.unwrap()[3];
    assert_eq!(blobs().await, 3);
    assert_eq!(fixture.reclaim_all().await, 1);
    assert_eq!(blobs().await, 2);
}

#[tokio::test]
async fn a_census_enqueues_a_blob_again_only_if_it_has_lost_more_shards() {
    let (fixture, _) = with_one_blob(6).await;
    let (files, maintenance) = (fixture.part_files(), fixture.store.maintenance());
    for (lost, enqueued) in [(Some(0), 1), (None, 0), (Some(1), 1), (None, 0)] {
        lost.into_iter().for_each(|index: usize| replace(&files[index].2, None));
        let mut census = maintenance.begin_census();
        maintenance.census_shard(&mut census, files[0].1.blob.as_bytes()[0]).await.unwrap();
        assert_eq!(census.enqueued(), enqueued, "{lost:?}");
    }
}

#[tokio::test]
async fn the_sweep_deletes_all_shards_of_an_orphan() {
    let (fixture, bucket) = with_one_blob(6).await;
    let files = fixture.part_files();
    let saved: Vec<_> = files.iter().map(|(.., path)| std::fs::read(path).unwrap()).collect();
    fixture.put(&bucket, "key", &body(2, 600_000)).await;
    fixture.reclaim_all().await;
    files.iter().zip(&saved).for_each(|((.., path), bytes)| replace(path, Some(bytes)));
    let (volume, never) = (fixture.volumes[0].id(), Timestamp::from_secs(1 << 40));
    assert_eq!(fixture.store.maintenance().sweep_volume(volume, None, 9, never).await.unwrap().1, 1);
    assert_eq!(fixture.widths(), [(2, 4)]);
}

#[tokio::test]
async fn a_running_read_follows_a_recoding() {
    let (fixture, bucket) = with_one_blob(6).await;
    let fixture = fixture.reopen();
    let object = fixture.object(&bucket, "key").await.unwrap();
    let mut reader = fixture.store.blobs().open(&object, 0..LONG as u64).await.ok().unwrap();
    let mut read = std::future::poll_fn(|cx| reader.poll_next(cx)).await.unwrap().unwrap().to_vec();
    assert!(
        fixture.store.maintenance().recode_blob(fixture.part_files()[0].1.blob, &Unthrottled).await.unwrap()
    );
    assert_eq!(fixture.widths(), [(1, 3)]);
    read.extend(drain(&mut reader).await.unwrap());
    assert!(read == body(1, LONG) && fixture.repairs().is_empty());
}

/// Cuts the power at each disk operation of a recoding, from copies to shards, to another parity, and back. After each
/// cut the blob must be readable, and the repair must leave exactly one complete set of files.
#[tokio::test]
async fn a_power_cut_at_each_step_of_a_recoding_loses_nothing() {
    const EIO: i32 = 5;
    let (directory, mut disk, content) = (tempfile::tempdir().unwrap(), SimDisk::default(), body(3, 800_000));
    std::fs::create_dir(directory.path().join("disk0")).unwrap();
    let mut fixture = Fixture::open_on(directory, Arc::new(disk.clone()), 4, settings(3));
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "key", &content).await;
    let blob = fixture.part_files()[0].1.blob;
    let mut restart = |fixture: Fixture, parity: u8| {
        let Fixture { store, volumes, meta, directory, .. } = fixture;
        let machine = Machine {
            clock: Arc::clone(&store.clock),
            entropy: Arc::clone(&store.entropy),
            metrics: store.metrics(),
        };
        drop(store);
        disk.repair();
        disk = disk.reboot(&mut |_| 0);
        let reopen =
            |volume: &Arc<Volume>| Arc::new(Volume::open(Arc::new(disk.clone()), volume.root()).unwrap());
        let volumes: Vec<_> = volumes.iter().map(reopen).collect();
        let replicas = if parity == 0 { 3 } else { usize::from(parity) + 1 };
        let store = Arc::new(
            Store::on_volumes(Arc::clone(&meta), volumes.clone(), machine, settings(replicas)).unwrap(),
        );
        (Fixture { store, volumes, meta, directory, replicas }.coded(parity), disk.clone())
    };
    for (parity, widths) in [(2, (2, 4)), (1, (3, 4)), (0, (1, 3))] {
        let mut simulated;
        (fixture, simulated) = restart(fixture, parity);
        for at in 1.. {
            simulated.inject(at, EIO, Lasts::Everywhere);
            let recoded = fixture.store.maintenance().recode_blob(blob, &Unthrottled).await;
            assert!(recoded.is_ok() || simulated.has_failed(), "{recoded:?} without a cut");
            (fixture, simulated) = restart(fixture, parity);
            assert!(fixture.get(&bucket, "key").await.unwrap() == content, "cut at {at}");
            assert_eq!(fixture.repair_as_suspect(blob).await, RepairOutcome::Healthy, "cut at {at}");
            assert_eq!(fixture.widths().len(), 1, "cut at {at}");
            if recoded.is_ok() {
                assert!(at > 10, "the cuts have hit the recoding");
                break;
            }
        }
        assert_eq!(fixture.widths(), [widths]);
    }
}
