//! Content that an operator wants gone leaves the packs, whatever interrupts the job.

use super::*;
use crate::meta::records::BucketTrash;
use crate::store::trash::entries::KeySelection;
use crate::sys::timer::TestClock;

const DAY: Duration = Duration::from_secs(86_400);

impl PackedStore {
    async fn filled_with_trash() -> Self {
        let Self { fixture, bucket } = Self::filled().await;
        let trash = BucketTrash { keep: Some(DAY), ..BucketTrash::default() };
        fixture.store.trash().configure(&bucket, trash).await.unwrap();
        Self { bucket: fixture.store.buckets().get_by_name("bucket").await.unwrap().unwrap(), fixture }
    }

    async fn erase(&self, number: u64) {
        self.delete(number..number + 1).await;
        self.empty_trash(KeySelection::Exact(&number.to_string())).await;
    }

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
    let store = PackedStore::filled_with_trash().await;
    store.delete(2..3).await;
    store.empty_trash(KeySelection::Prefix("")).await;
    store.pack_due().await;
    assert!(store.has_content_of(2), "the emptying of a whole trash only frees space");

    store.erase(3).await;
    let store = PackedStore { fixture: store.fixture.reopen().coded(2), ..store };
    store.pack_due().await;
    assert!(!store.has_content_of(3) && store.unreadable(4..COUNT).await.is_empty());
    for (days, rows) in [(6, 1), (1, 0)] {
        clock.advance(days * DAY);
        until_idle(&mut crate::jobs::trash::TrashJob::new(store.store())).await;
        assert_eq!(store.rows(SystemRow::ErasedBlob), rows);
    }
}

/// Runs two passes, and returns the problem that the status shows for the job.
async fn obstacle_of(job: &mut PackJob) -> Option<String> {
    let control = JobControl::new(job.name(), 0, Arc::default(), Arc::new(SystemClock));
    for _ in 0..2 {
        while job.step(&control).await.unwrap() != Step::Idle {}
    }
    control.status().last_error
}

#[tokio::test]
async fn the_status_reports_erased_content_until_its_lost_pack_is_gone() {
    for has_moved in [false, true] {
        let store = PackedStore::filled_with_trash().await;
        let (files, mut job) = (store.fixture.part_files(), PackJob::new(store.store()));
        [0, 4, 5].iter().for_each(|index| flip(&files[*index].2, 7));
        let lost = store.unreadable(0..COUNT).await[0];
        store.repair().await;
        if has_moved {
            assert_eq!(obstacle_of(&mut job).await, None);
        }
        let erased = (lost + 1) % COUNT;
        store.erase(erased).await;
        let obstacle = obstacle_of(&mut job).await.unwrap();
        store.fixture.reclaim_all().await;
        assert!(
            obstacle.starts_with("erased content may remain in 1 pack") && store.has_content_of(erased),
            "{obstacle}"
        );
        store.erase(lost).await;
        assert_eq!(obstacle_of(&mut job).await, None);
        store.fixture.reclaim_all().await;
        assert!(!store.has_content_of(erased));
    }
}

#[tokio::test]
async fn the_status_reports_erased_content_that_stays_for_want_of_a_parity() {
    let store = PackedStore::filled_with_trash().await;
    store.erase(3).await;
    let store = PackedStore { fixture: store.fixture.reopen(), ..store };
    assert!(obstacle_of(&mut PackJob::new(store.store())).await.is_some() && store.has_content_of(3));
    let store = PackedStore { fixture: store.fixture.reopen().coded(2), ..store };
    assert_eq!(obstacle_of(&mut PackJob::new(store.store())).await, None);
    store.fixture.reclaim_all().await;
    assert!(!store.has_content_of(3));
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
async fn a_quarantined_copy_that_cannot_be_deleted_keeps_only_its_own_reclaim_row() {
    let store = PackedStore::on(Fixture::new(3, 3)).await;
    for key in ["damaged", "intact"] {
        store.fixture.put(&store.bucket, key, &body(1, 2 << 20)).await;
    }
    let (number, name, _) = store.fixture.part_files().remove(0);
    let undeletable =
        store.fixture.volumes[number].root().join(format!("quarantine/{}-1-checksum", name.blob));
    std::fs::create_dir_all(&undeletable).unwrap();
    for key in ["damaged", "intact"] {
        assert!(store.fixture.delete(&store.bucket, key).await);
    }
    let maintenance = store.fixture.store.maintenance();
    for _ in 0..20 {
        let outcomes = maintenance.reclaim_many(&maintenance.reclaim_queue(None, 9).await.unwrap()).await;
        let errors = Vec::from_iter(outcomes.iter().filter_map(|it| Some(it.as_ref().err()?.to_string())));
        assert!(errors.len() == 1 && errors[0].contains("from quarantine"), "{errors:?}");
    }
    let waiting = maintenance.reclaim_queue(None, 9).await.unwrap();
    assert_eq!(Vec::from_iter(waiting.iter().map(|(_, row)| row.record.blob)), [name.blob]);
    assert!(store.blobs().is_empty(), "the space is free all the same");
    std::fs::remove_dir(undeletable).unwrap();
    store.fixture.reclaim_all().await;
    assert!(maintenance.reclaim_queue(None, 9).await.unwrap().is_empty());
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
