//! Packs on volumes that have only their reserve left.

use super::*;
use crate::store::Unthrottled;
use crate::sys::disk::SimDisk;
use crate::volume::reserve_bytes;

fn open_simulated(directory: tempfile::TempDir, disk: &SimDisk) -> Fixture {
    Fixture::open_on(directory, Arc::new(disk.clone()), 6, crate::store::fixture::settings(3)).coded(2)
}

async fn on_simulated_disks() -> (SimDisk, PackedStore) {
    let disk = SimDisk::default();
    let store = PackedStore::on(open_simulated(tempfile::tempdir().unwrap(), &disk)).await;
    (disk, store)
}

/// Returns a store with one pack, on disks that have only their reserve left.
async fn on_full_disks() -> PackedStore {
    let (disk, store) = on_simulated_disks().await;
    store.put(0..COUNT).await;
    store.pack_all().await;
    disk.set_available(reserve_bytes(1 << 40) - 1);
    store
}

#[tokio::test]
async fn space_returns_on_a_full_disk() {
    let store = on_full_disks().await;
    let full = store.blobs();
    store.delete(0..12).await;
    store.pack_due().await;
    assert!(store.blobs().is_disjoint(&full) && store.unreadable(12..COUNT).await.is_empty());
}

#[tokio::test]
async fn copies_are_packed_on_a_full_disk() {
    let (disk, store) = on_simulated_disks().await;
    store.put(0..COUNT).await;
    disk.set_available(reserve_bytes(1 << 40) - 1);
    // A new start forgets the last known free space.
    let PackedStore { fixture: Fixture { store, volumes, meta, directory, .. }, bucket } = store;
    drop((store, volumes, meta));
    let store = PackedStore { fixture: open_simulated(directory, &disk), bucket };
    store.pack_all().await;
    assert_eq!(
        (store.blobs().len(), store.store().maintenance().pack_backlog()),
        (1, PackBacklog::default())
    );
    assert!(store.unreadable(0..COUNT).await.is_empty());
}

#[tokio::test]
async fn gaps_do_not_keep_a_rewrite_from_the_reserve() {
    let (disk, store) = on_simulated_disks().await;
    for number in 0..COUNT {
        store.fixture.put(&store.bucket, &number.to_string(), &body(number, 480 << 10)).await;
    }
    store.pack_all().await;
    let full = store.blobs();
    disk.set_available(reserve_bytes(1 << 40) - 1);
    store.delete(0..1).await;
    store.pack_all().await;
    assert!(store.blobs().is_disjoint(&full));
}

#[tokio::test]
async fn a_rewrite_that_would_grow_a_pack_does_not_take_the_reserve() {
    let store = on_full_disks().await;
    let (full, maintenance) = (store.blobs(), store.fixture.store.maintenance());
    store.delete(0..1).await;
    // Without this volume, the widest code is 3+2.
    store.fixture.set_reachable(5, false);
    let mut pass = maintenance.begin_packing(PackEffort::Everything, HashSet::new()).unwrap();
    while pass.step(maintenance, &Unthrottled).await.unwrap() {}
    assert!(matches!(pass.report.error, Some(Error::NoSpace)), "{:?}", pass.report.error);
    assert_eq!(store.blobs(), full);
}
