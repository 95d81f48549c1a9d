#![allow(clippy::unwrap_used, clippy::disallowed_methods, reason = "tests, which also damage files")]

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;
use std::path::PathBuf;

use futures_util::future::join_all;

use super::*;
use crate::base::Timestamp;
use crate::base::VolumeClass;
use crate::base::VolumeLabel;
use crate::base::VolumeRole;
use crate::jobs::Command;
use crate::jobs::RebalanceJob;
use crate::jobs::RecodeJob;
use crate::jobs::RepairJob;
use crate::jobs::fixture::steps_until_idle;
use crate::jobs::fixture::until_idle;
use crate::meta::Transaction;
use crate::meta::keys::SystemRow;
use crate::meta::records::Empty;
use crate::meta::records::Layout;
use crate::store::Bucket;
use crate::store::ChangeOrigin;
use crate::store::PackBacklog;
use crate::store::fixture::Fixture;
use crate::store::fixture::body;
use crate::store::fixture::drain;
use crate::store::fixture::name;
use crate::store::fixture::text;
use crate::sys::clock::SystemClock;

#[path = "pack_erasure_tests.rs"]
mod erasure;
#[path = "pack_full_disk_tests.rs"]
mod full_disk;

const COUNT: u64 = 24;
const LENGTH: usize = 100_000;

struct PackedStore {
    fixture: Fixture,
    bucket: Arc<Bucket>,
}

async fn start(job: &mut dyn Job) {
    let control = JobControl::new(job.name(), 0, Arc::default(), Arc::new(SystemClock));
    control.command(Command::Start);
    steps_until_idle(job, &control).await;
}

impl PackedStore {
    async fn on(fixture: Fixture) -> Self {
        Self { bucket: fixture.bucket("bucket").await, fixture }
    }

    /// Returns six volumes with a parity of 2, and one pack of all objects.
    async fn filled() -> Self {
        let store = Self::on(Fixture::new(6, 3).coded(2)).await;
        store.put(0..COUNT).await;
        store.pack_all().await;
        assert_eq!(store.fixture.widths(), [(4, 6)]);
        store
    }

    fn store(&self) -> Arc<Store> {
        Arc::clone(&self.fixture.store)
    }

    async fn put(&self, numbers: Range<u64>) {
        for number in numbers {
            self.fixture.put(&self.bucket, &number.to_string(), &body(number, LENGTH)).await;
        }
    }

    async fn delete(&self, numbers: Range<u64>) {
        for number in numbers {
            assert!(self.fixture.delete(&self.bucket, &number.to_string()).await);
        }
        self.fixture.reclaim_all().await;
    }

    /// Returns the numbers of the objects that cannot be read.
    async fn unreadable(&self, numbers: Range<u64>) -> Vec<u64> {
        let mut unreadable = Vec::new();
        for number in numbers {
            let object = self.fixture.object(&self.bucket, &number.to_string()).await.unwrap();
            match self.fixture.read(&object, 0..LENGTH as u64).await {
                Ok(bytes) => assert!(bytes == body(number, LENGTH), "object {number} has other bytes"),
                Err(_) => unreadable.push(number),
            }
        }
        unreadable
    }

    /// Runs the job as an operator starts it.
    async fn pack_all(&self) {
        start(&mut PackJob::new(self.store())).await;
        self.fixture.reclaim_all().await;
    }

    /// Runs the job as it runs by itself.
    async fn pack_due(&self) {
        until_idle(&mut PackJob::new(self.store())).await;
        self.fixture.reclaim_all().await;
    }

    async fn repair(&self) {
        until_idle(&mut RebalanceJob::new(self.store(), Arc::new(SystemClock))).await;
        until_idle(&mut RepairJob::new(self.store())).await;
    }

    fn blobs(&self) -> BTreeSet<BlobId> {
        self.fixture.part_files().into_iter().map(|(_, name, _)| name.blob).collect()
    }

    fn rows(&self, kind: SystemRow) -> usize {
        self.fixture.meta.scan::<Empty>(&kind.row(), None, 10_000).unwrap().len()
    }

    async fn lost_keys(&self) -> BTreeSet<u64> {
        let maintenance = self.fixture.store.maintenance();
        let protection = maintenance.protection(&maintenance.redundancy().await.unwrap()).await.unwrap();
        protection.lost_objects.iter().map(|object| object.key.parse().unwrap()).collect()
    }
}

fn flip(path: &Path, at: usize) {
    let mut bytes = std::fs::read(path).unwrap();
    bytes[at] ^= 1;
    std::fs::write(path, bytes).unwrap();
}

#[tokio::test]
async fn small_objects_take_the_space_of_large_ones() {
    let store = PackedStore::filled().await;
    assert!(store.fixture.stored_bytes() < COUNT as usize * LENGTH * 16 / 10);
    let store = PackedStore { fixture: store.fixture.reopen(), ..store };
    assert!(store.unreadable(0..COUNT).await.is_empty(), "also without a parity");
    let object = store.fixture.object(&store.bucket, "7").await.unwrap();
    for range in [0..1, 65_535..65_537, 99_999..100_000] {
        let expected = &body(7, LENGTH)[range.start as usize..range.end as usize];
        assert_eq!(store.fixture.read(&object, range).await.unwrap(), expected);
    }
    assert_eq!(store.fixture.sweep_all().await, 0);
}

#[tokio::test]
async fn concurrent_uploads_share_their_files_and_survive_an_abandoned_one() {
    let store = PackedStore::on(Fixture::new(6, 3).coded(2)).await;
    let mut staged =
        join_all((0..9).map(async |number| store.fixture.stage(&body(number, LENGTH)).await)).await;
    assert!(store.blobs().len() < 9, "{} blobs", store.blobs().len());
    store.pack_all().await;
    assert_eq!(store.fixture.sweep_all().await, 0, "no member is committed yet");
    drop(staged.pop());
    // If that upload had files of its own, their deletion may still run.
    store.fixture.sweep_all().await;
    for (number, staged) in staged.into_iter().enumerate() {
        let (objects, key) = (store.fixture.store.objects(), name(&number.to_string()));
        objects
            .put_object(&store.bucket, &key, Default::default(), staged, crate::store::fixture::always)
            .await
            .unwrap();
        store.pack_all().await;
    }
    assert!(store.unreadable(0..8).await.is_empty());
    assert_eq!((store.blobs().len(), store.fixture.files_with(&body(8, LENGTH)[..999])), (1, 0));
}

#[tokio::test]
async fn gaps_between_members_are_no_garbage() {
    let (store, length) = (PackedStore::on(Fixture::new(6, 3).coded(2)).await, 300 << 10);
    for number in 0..7 {
        store.fixture.put(&store.bucket, &number.to_string(), &body(number, length)).await;
    }
    store.pack_all().await;
    let packs = store.blobs();
    store.pack_all().await;
    assert_eq!((store.blobs(), store.store().maintenance().pack_backlog()), (packs, PackBacklog::default()));
    for number in 0..7 {
        assert!(store.fixture.get(&store.bucket, &number.to_string()).await.unwrap() == body(number, length));
    }
}

#[tokio::test]
async fn a_member_of_medium_size_is_read_in_one_piece() {
    let (store, length) = (PackedStore::on(Fixture::new(6, 3).coded(2)).await, 448 << 10);
    for number in 0..5 {
        store.fixture.put(&store.bucket, &number.to_string(), &body(number, length)).await;
    }
    store.pack_all().await;
    for number in 0..5 {
        let object = store.fixture.object(&store.bucket, &number.to_string()).await.unwrap();
        let mut reader = store.fixture.store.blobs().open(&object, 0..length as u64).await.unwrap();
        let first = std::future::poll_fn(|context| reader.poll_next(context)).await.unwrap().unwrap();
        assert!(first == body(number, length), "{} bytes", first.len());
    }
}

#[tokio::test]
async fn compressed_members_are_read_through_their_frames() {
    let fixture = Fixture::new(6, 3).coded(2);
    let compressing = Arc::into_inner(fixture.store).unwrap().with_compression(true);
    let store = PackedStore::on(Fixture { store: Arc::new(compressing), ..fixture }).await;
    let content = |number: usize| text(number as u64, [300_000, 2_000_000][number % 2]);
    join_all(
        (0..6).map(async |number| {
            store.fixture.put(&store.bucket, &number.to_string(), &content(number)).await
        }),
    )
    .await;
    for _ in 0..2 {
        for number in 0..6 {
            assert!(store.fixture.get(&store.bucket, &number.to_string()).await.unwrap() == content(number));
        }
        store.pack_all().await;
    }
    assert_eq!(store.rows(SystemRow::Packed), 6);
}

#[tokio::test]
async fn space_returns_when_a_quarter_is_deleted_and_nothing_is_left_at_the_end() {
    let store = PackedStore::filled().await;
    let (pack, bytes) = (store.blobs(), store.fixture.stored_bytes());
    store.delete(0..5).await;
    store.pack_due().await;
    let PackBacklog { waiting_blobs, garbage_bytes } = store.fixture.store.maintenance().pack_backlog();
    assert_eq!((store.blobs(), waiting_blobs, garbage_bytes / LENGTH as u64), (pack, 0, 5));
    store.delete(5..12).await;
    store.pack_due().await;
    assert!(store.fixture.stored_bytes() < bytes * 6 / 10 && store.unreadable(12..COUNT).await.is_empty());
    assert_eq!(store.store().maintenance().pack_backlog(), PackBacklog::default());
    store.delete(12..COUNT).await;
    store.pack_due().await;
    assert!(store.blobs().is_empty());
    for kind in [
        SystemRow::Pack,
        SystemRow::Packed,
        SystemRow::PackMember,
        SystemRow::PackGarbage,
        SystemRow::PackQueue,
        SystemRow::Location,
    ] {
        assert_eq!(store.rows(kind), 0, "{kind:?}");
    }
}

#[tokio::test]
async fn a_started_pass_erases_all_deleted_content() {
    let store = PackedStore::filled().await;
    store.delete(3..4).await;
    let traces =
        || body(3, LENGTH).chunks(10_000).map(|chunk| store.fixture.files_with(&chunk[..99])).sum::<usize>();
    assert!(traces() > 0);
    store.pack_all().await;
    assert_eq!(traces(), 0);
}

#[tokio::test]
async fn a_started_pass_is_repeated_for_deletions_that_were_not_reclaimed_yet() {
    let store = PackedStore::filled().await;
    // The reclaim of this large object does not concern any pack, and must not delay the second pass.
    store.fixture.put(&store.bucket, "large", &body(99, 2 << 20)).await;
    let Layout::Blob(large) = store.fixture.object(&store.bucket, "large").await.unwrap().record.body.layout
    else {
        panic!("the object is no blob")
    };
    let _lock = store.fixture.lock_blob(large);
    assert!(
        store.fixture.delete(&store.bucket, "large").await && store.fixture.delete(&store.bucket, "3").await
    );
    let mut job = PackJob::new(store.store());
    start(&mut job).await;
    store.fixture.reclaim_all().await;
    assert_eq!(store.fixture.files_with(&body(3, LENGTH)[..999]), 1);
    until_idle(&mut job).await;
    store.fixture.reclaim_all().await;
    assert_eq!(store.fixture.files_with(&body(3, LENGTH)[..999]), 0);
}

#[tokio::test]
async fn without_a_parity_nothing_waits_for_a_pack() {
    let store = PackedStore::on(Fixture::new(6, 3).coded(2)).await;
    store.put(0..2).await;
    store.pack_due().await;
    assert_eq!(store.store().maintenance().pack_backlog().waiting_blobs, 2);
    let store = PackedStore { fixture: store.fixture.reopen(), ..store };
    store.pack_due().await;
    assert_eq!(store.store().maintenance().pack_backlog(), PackBacklog::default());
}

#[tokio::test]
async fn a_download_follows_its_object_into_another_pack() {
    let store = PackedStore::filled().await;
    store.fixture.put(&store.bucket, "long", &body(1, 1_000_000)).await;
    store.pack_all().await;
    let object = store.fixture.object(&store.bucket, "long").await.unwrap();
    store.delete(0..1).await;
    store.put(0..1).await;
    store.pack_all().await;
    let mut reader = store.fixture.store.blobs().open(&object, 0..1_000_000).await.unwrap();
    let first = std::future::poll_fn(|context| reader.poll_next(context)).await.unwrap().unwrap();
    let before = store.blobs();
    store.delete(0..COUNT).await;
    start(&mut PackJob::new(store.store())).await;
    store.fixture.reclaim_all().await;
    assert!(store.blobs().is_disjoint(&before));
    assert!([&first[..], &drain(&mut reader).await.unwrap()].concat() == body(1, 1_000_000));
    assert!(store.fixture.repairs().is_empty());
}

#[tokio::test]
async fn a_pack_is_read_and_repaired_after_the_loss_of_any_two_shards() {
    let store = PackedStore::filled().await;
    for (one, other) in (0..6).flat_map(|one| (0..one).map(move |other| (one, other))) {
        let files = store.fixture.part_files();
        [one, other].iter().for_each(|index| std::fs::remove_file(&files[*index].2).unwrap());
        assert!(store.unreadable(0..COUNT).await.is_empty());
        store.repair().await;
        assert_eq!((store.fixture.widths(), store.fixture.repairs().len()), (vec![(4, 6)], 0));
    }
}

#[tokio::test]
async fn damage_beyond_the_parity_costs_only_the_members_in_those_blocks() {
    let store = PackedStore::filled().await;
    let files = store.fixture.part_files();
    [0, 4, 5].iter().for_each(|index| flip(&files[*index].2, 7));
    let unreadable = store.unreadable(0..COUNT).await;
    assert_eq!(unreadable.len(), 1);
    store.repair().await;
    assert_eq!(store.lost_keys().await, BTreeSet::from([unreadable[0]]), "before the others have moved");
    store.pack_due().await;
    assert_eq!(store.unreadable(0..COUNT).await, unreadable);
    assert_eq!(store.lost_keys().await, BTreeSet::from([unreadable[0]]));
    store.delete(unreadable[0]..unreadable[0] + 1).await;
    store.pack_due().await;
    assert_eq!((store.blobs().len(), store.fixture.repairs().len()), (1, 0));
}

#[tokio::test]
async fn intact_members_leave_a_lost_pack_as_soon_as_another_job_unlocks_them() {
    let store = PackedStore::filled().await;
    let (files, mut job) = (store.fixture.part_files(), PackJob::new(store.store()));
    [0, 4, 5].iter().for_each(|index| flip(&files[*index].2, 7));
    let lost = store.unreadable(0..COUNT).await[0];
    store.repair().await;
    let locks = store.fixture.lock_members(files[0].1.blob).await;
    until_idle(&mut job).await;
    drop(locks);
    store.delete(lost..lost + 1).await;
    until_idle(&mut job).await;
    store.fixture.reclaim_all().await;
    assert_eq!((store.blobs().len(), store.fixture.repairs().len()), (1, 0));
}

#[tokio::test]
async fn the_members_on_the_remaining_volumes_outlast_the_loss_of_three() {
    let store = PackedStore::filled().await;
    let files = store.fixture.part_files();
    let lost = [0, 4, 5].map(|index| files[index].0);
    lost.iter().for_each(|number| store.fixture.set_reachable(*number, false));
    let unreadable = store.unreadable(0..COUNT).await;
    assert!((1..COUNT as usize / 2).contains(&unreadable.len()), "{unreadable:?}");
}

/// Returns a store whose metadata is from before a deletion and the newest pack. With `keeps_files`, the earlier files are left.
async fn with_outdated_metadata(keeps_files: bool) -> (PackedStore, Vec<PathBuf>) {
    let copy = |from: &Path, to: &Path| {
        assert!(std::process::Command::new("cp").arg("-a").args([from, to]).status().unwrap().success());
    };
    let store = PackedStore::filled().await;
    store.put(COUNT..COUNT + 2).await;
    let known = store.blobs();
    let PackedStore { fixture: Fixture { store, volumes, meta, directory, .. }, bucket } = store;
    let (current, outdated) = (directory.path().join("disk0/meta"), directory.path().join("outdated"));
    drop((store, volumes, meta));
    copy(&current, &outdated);

    let store = PackedStore { fixture: Fixture::open(directory, 6, 3).coded(2), bucket };
    store.delete(0..1).await;
    start(&mut PackJob::new(store.store())).await;
    if !keeps_files {
        store.fixture.reclaim_all().await;
    }
    let PackedStore { fixture: Fixture { store, volumes, meta, directory, .. }, bucket } = store;
    drop((store, volumes, meta));
    std::fs::remove_dir_all(&current).unwrap();
    copy(&outdated, &current);

    let store = PackedStore { fixture: Fixture::open(directory, 6, 3).coded(2), bucket };
    let shards = store.fixture.part_files().into_iter().filter(|(_, name, _)| !known.contains(&name.blob));
    (store, shards.map(|(_, _, path)| path).collect())
}

#[tokio::test]
async fn an_unknown_pack_is_deleted_only_if_its_members_are_intact_elsewhere() {
    for is_damaged in [false, true] {
        let (store, _) = with_outdated_metadata(true).await;
        let copies = store.fixture.part_files().into_iter().filter(|(_, name, _)| name.shard.is_none());
        copies.filter(|_| is_damaged).for_each(|(_, _, path)| flip(&path, LENGTH / 2));
        assert_eq!(store.unreadable(0..COUNT + 2).await.len(), if is_damaged { 2 } else { 0 });
        assert_eq!(store.fixture.sweep_all().await, usize::from(!is_damaged));
        assert!(store.unreadable(0..COUNT + 2).await.is_empty());
    }
}

#[tokio::test]
async fn the_files_of_a_member_are_deleted_only_if_its_pack_has_it() {
    for is_pack_lost in [false, true] {
        let store = PackedStore::on(Fixture::new(6, 3).coded(2)).await;
        store.put(0..COUNT).await;
        let with_content = |(_, _, path): (_, _, PathBuf)| (std::fs::read(&path).unwrap(), path);
        let files = Vec::from_iter(store.fixture.part_files().into_iter().map(with_content));
        store.pack_all().await;
        for (_, _, shard) in store.fixture.part_files().into_iter().filter(|_| is_pack_lost) {
            std::fs::remove_file(shard).unwrap();
        }
        files.iter().for_each(|(content, path)| std::fs::write(path, content).unwrap());
        assert_eq!(store.fixture.sweep_all().await as u64, if is_pack_lost { 0 } else { COUNT });
        assert!(store.unreadable(0..COUNT).await.is_empty());
        store.pack_all().await;
        store.repair().await;
        assert_eq!((store.fixture.widths(), store.lost_keys().await), (vec![(4, 6)], BTreeSet::new()));
    }
}

#[tokio::test]
async fn no_member_leaves_a_pack_whose_volumes_are_unreachable() {
    let store = PackedStore::on(Fixture::new(6, 3).coded(2)).await;
    store.put(0..COUNT).await;
    let with_content = |(_, _, path): (_, _, PathBuf)| (std::fs::read(&path).unwrap(), path);
    let files = Vec::from_iter(store.fixture.part_files().into_iter().map(with_content));
    store.pack_all().await;
    files.iter().for_each(|(content, path)| std::fs::write(path, content).unwrap());
    (3..6).for_each(|number| store.fixture.set_reachable(number, false));
    let future = Timestamp::from_secs(u64::MAX / 2000);
    for volume in &store.fixture.volumes[..3] {
        let swept = store.fixture.store.maintenance().sweep_volume(volume.id(), None, 999, future);
        assert_eq!(swept.await.unwrap().1, 0);
    }
    assert_eq!(store.rows(SystemRow::Packed) as u64, COUNT);
    (3..6).for_each(|number| store.fixture.set_reachable(number, true));
    assert_eq!(store.fixture.sweep_all().await as u64, COUNT);
    assert!(store.unreadable(0..COUNT).await.is_empty());
}

#[tokio::test]
async fn a_damaged_footer_of_one_shard_does_not_hide_an_unknown_pack() {
    let (store, shards) = with_outdated_metadata(false).await;
    let first = shards.iter().min().unwrap();
    flip(first, first.metadata().unwrap().len() as usize - 9);
    assert_eq!(store.fixture.sweep_all().await, 0);
    assert_eq!(store.unreadable(0..COUNT + 2).await, [0]);
}

#[tokio::test]
async fn an_adoption_waits_for_a_blob_that_the_repair_has_locked() {
    let (store, _) = with_outdated_metadata(false).await;
    let object = store.fixture.object(&store.bucket, "5").await.unwrap();
    let Layout::Blob(blob) = object.record.body.layout else { panic!("the object is no blob") };
    let (lock, mut sweep) = (store.fixture.lock_blob(blob), std::pin::pin!(store.fixture.sweep_all()));
    assert!(timer::timeout(Duration::from_secs(1), &mut sweep).await.is_err());
    drop(lock);
    assert_eq!(sweep.await, 0);
    assert_eq!(store.unreadable(0..COUNT + 2).await, [0]);
}

#[tokio::test]
async fn an_unreadable_pack_is_kept_until_a_census_has_found_all_blobs() {
    for keeps_files in [false, true] {
        let (store, shards) = with_outdated_metadata(keeps_files).await;
        shards[..3].iter().for_each(|path| std::fs::remove_file(path).unwrap());
        assert_eq!(store.fixture.sweep_all().await, 0);
        store.repair().await;
        assert_eq!(store.fixture.sweep_all().await, usize::from(keeps_files));
    }
}

#[tokio::test]
async fn outdated_metadata_finds_its_blobs_in_newer_packs() {
    let (store, _) = with_outdated_metadata(false).await;
    assert_eq!(store.unreadable(0..COUNT + 2).await.len() as u64, COUNT + 2);
    assert_eq!(store.fixture.sweep_all().await, 0);
    assert_eq!(store.unreadable(0..COUNT + 2).await, [0], "only the object that was deleted later");
    store.fixture.reclaim_all().await;
    store.repair().await;
    assert_eq!(store.lost_keys().await, BTreeSet::from([0]));
}

#[tokio::test]
async fn an_adopted_pack_keeps_the_objects_that_the_metadata_does_not_know() {
    let (store, shards) = with_outdated_metadata(false).await;
    store.delete(1..COUNT / 2).await;
    assert_eq!(store.fixture.sweep_all().await, 0);
    store.pack_all().await;
    assert!(shards.iter().all(|shard| shard.exists()) && store.unreadable(COUNT / 2..COUNT).await.is_empty());
    store.delete(COUNT / 2..COUNT + 2).await;
    store.pack_due().await;
    assert!(shards.iter().all(|shard| shard.exists()), "also without any object that it knows");
}

#[tokio::test]
async fn a_member_stays_in_its_pack_while_a_newer_deletion_may_be_undone() {
    let store = PackedStore::filled().await;
    assert!(store.fixture.delete(&store.bucket, "0").await);
    let maintenance = store.fixture.store.maintenance();
    let [(key, row)] = &maintenance.reclaim_queue(None, 9).await.unwrap()[..] else { panic!("not one row") };
    let mut newer = Transaction::new();
    newer.put(key.clone(), &row.record);
    store.fixture.meta.commit(newer).unwrap();
    assert!(!maintenance.reclaim(key, row).await.unwrap());
    assert_eq!(store.rows(SystemRow::Packed) as u64, COUNT);
}

#[tokio::test]
async fn a_recoding_packs_stored_objects_and_changes_the_code_of_packs() {
    let store = PackedStore::on(Fixture::new(6, 3)).await;
    store.put(0..COUNT).await;
    let store = PackedStore { fixture: store.fixture.reopen().coded(2), ..store };
    store.pack_all().await;
    assert_eq!(store.fixture.widths(), [(1, 3 * COUNT as usize)], "a start alone rewrites nothing");
    start(&mut RecodeJob::new(store.store())).await;
    store.pack_all().await;
    assert_eq!(store.fixture.widths(), [(4, 6)]);
    let store = PackedStore { fixture: Fixture { replicas: 4, ..store.fixture }.reopen().coded(3), ..store };
    start(&mut RecodeJob::new(store.store())).await;
    assert_eq!(store.fixture.widths(), [(3, 6)]);
    assert!(store.unreadable(0..COUNT).await.is_empty());
}

#[tokio::test]
async fn a_drain_moves_packs_and_a_transition_moves_a_member() {
    let store = PackedStore::on(Fixture::new(9, 3).coded(2)).await;
    let (fixture, hdd) =
        (&store.fixture, VolumeLabel { role: VolumeRole::Data, class: Some(VolumeClass::Hdd) });
    fixture
        .store
        .volumes()
        .set_labels(fixture.volumes[5..].iter().map(|volume| (volume.id(), hdd)).collect())
        .await
        .unwrap();
    store.put(0..COUNT).await;
    store.pack_all().await;
    let mut object = fixture.object(&store.bucket, "3").await.unwrap();
    object.record.head.storage_class = "STANDARD_IA".to_owned();
    assert!(
        fixture
            .store
            .objects()
            .update_object(&store.bucket, &name("3"), &object, &ChangeOrigin::Server)
            .await
            .unwrap()
    );
    fixture.store.volumes().drain(fixture.volumes[4].id(), false).await.unwrap();
    for _ in 0..2 {
        store.repair().await;
        until_idle(&mut RecodeJob::new(store.store())).await;
    }
    fixture.store.volumes().remove(fixture.volumes[4].id(), false).await.unwrap();
    store.pack_all().await;
    let on_hdd = fixture.part_files().into_iter().filter(|(volume, ..)| *volume >= 5).count();
    assert_eq!(
        (on_hdd, fixture.widths(), store.rows(SystemRow::Packed) as u64),
        (3, vec![(1, 3), (2, 4)], COUNT - 1)
    );
    assert!(store.unreadable(0..COUNT).await.is_empty());
}
