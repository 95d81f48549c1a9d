//! Content that an operator wants gone leaves the packs, whatever interrupts the job.

use super::*;
use crate::meta::records::BucketTrash;
use crate::store::trash::entries::KeySelection;
use crate::sys::timer::TestClock;

const DAY: Duration = Duration::from_secs(86_400);

impl PackedStore {
    fn has_content_of(&self, number: u64) -> bool {
        body(number, LENGTH).chunks(10_000).any(|chunk| self.fixture.files_with(&chunk[..99]) > 0)
    }

    async fn empty_trash(&self, keys: KeySelection<'_>) {
        let (trash, now) = (self.fixture.store.trash(), self.fixture.store.now());
        assert!(trash.empty((self.bucket.record.id, keys), now, None).await.unwrap().0.entries > 0);
        self.fixture.reclaim_all().await;
    }
}

#[tokio::test]
async fn an_erased_object_leaves_its_pack_without_a_request() {
    let Some(clock) = TestClock::take() else { return };
    let PackedStore { fixture, bucket } = PackedStore::filled().await;
    fixture
        .store
        .trash()
        .configure(&bucket, BucketTrash { keep: Some(DAY), ..BucketTrash::default() })
        .await
        .unwrap();
    let store = PackedStore {
        bucket: fixture.store.buckets().get_by_name("bucket").await.unwrap().unwrap(),
        fixture,
    };
    store.delete(2..3).await;
    store.empty_trash(KeySelection::Prefix("")).await;
    store.pack_due().await;
    assert!(store.has_content_of(2), "the emptying of a whole trash only frees space");

    store.delete(3..4).await;
    store.empty_trash(KeySelection::Exact("3")).await;
    let store = PackedStore { fixture: store.fixture.reopen().coded(2), ..store };
    store.pack_due().await;
    assert!(!store.has_content_of(3) && store.unreadable(4..COUNT).await.is_empty());
    for (days, rows) in [(6, 1), (1, 0)] {
        clock.advance(days * DAY);
        until_idle(&mut crate::jobs::trash::TrashJob::new(store.store())).await;
        assert_eq!(store.rows(SystemRow::ErasedBlob), rows);
    }
}

#[tokio::test]
async fn a_request_outlasts_a_locked_pack_and_a_restart() {
    let store = PackedStore::filled().await;
    store.delete(3..4).await;
    let (lock, mut job) =
        (store.fixture.lock_blob(store.blobs().pop_first().unwrap()), PackJob::new(store.store()));
    start(&mut job).await;
    assert!(store.has_content_of(3) && job.has_news_since(&[]));
    drop(lock);
    let mut restarted = PackJob::new(store.store());
    restarted.resume(&job.cursor());
    until_idle(&mut restarted).await;
    store.fixture.reclaim_all().await;
    assert!(!store.has_content_of(3) && restarted.cursor().is_empty());
}

#[tokio::test]
async fn a_volume_that_refuses_files_does_not_keep_garbage_in_its_pack() {
    let store = PackedStore::filled().await;
    store.delete(3..4).await;
    let shard = store.fixture.files_of(5).remove(0);
    let directories =
        std::fs::read_dir(shard.ancestors().nth(2).unwrap()).unwrap().map(|it| it.unwrap().path());
    for directory in Vec::from_iter(directories.filter(|directory| !shard.starts_with(directory))) {
        std::fs::remove_dir(&directory).and_then(|()| std::fs::write(&directory, "")).unwrap();
    }
    store.pack_all().await;
    assert!(!store.has_content_of(3) && store.unreadable(4..COUNT).await.is_empty());
}

#[tokio::test]
async fn deleted_content_leaves_the_quarantine() {
    let store = PackedStore::filled().await;
    let (number, name, shard) = store.fixture.part_files().remove(0);
    flip(&shard, 7);
    store.fixture.repair_as_suspect(name.blob).await;
    let quarantined = || store.fixture.volumes[number].quarantined().unwrap();
    store.delete(3..4).await;
    assert_eq!(quarantined(), 1, "the pack is still in use");
    store.pack_all().await;
    assert_eq!(quarantined(), 0);
}

#[tokio::test]
async fn a_request_outlasts_a_pass_that_has_met_locked_members() {
    let store = PackedStore::filled().await;
    store.delete(3..4).await;
    let (pack, mut job) = (store.fixture.part_files()[0].1.blob, PackJob::new(store.store()));
    let _locks = store.fixture.lock_members(pack).await;
    start(&mut job).await;
    assert!(store.has_content_of(3) && job.request.is_some());
}
