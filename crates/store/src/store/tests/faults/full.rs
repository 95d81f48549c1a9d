use super::*;
use crate::base::AccountId;
use crate::local::NewBlob;
use crate::local::StoredLength;
use crate::sys::timer;

#[tokio::test]
async fn another_volume_takes_the_copy_of_a_full_one() {
    let ward = Ward::new(3, 2).await;
    ward.break_volume(1, On::Everything, Fault::Room(0));
    for key in ["a", "b", "c", "d", "e", "f"] {
        ward.put(key, &body_of(key)).await;
    }
    assert!(ward.missing().is_empty());
    assert!(ward.fixture.files_of(1).is_empty());
    assert_eq!(ward.health(1), VolumeHealth::Healthy, "it is full, not sick");
}

impl Ward {
    fn with_two_parity_shards(self) -> Self {
        let store = Arc::new(Arc::into_inner(self.fixture.store).unwrap().with_parity(2));
        Self { fixture: Fixture { store, ..self.fixture }, ..self }
    }
}

#[tokio::test]
async fn with_a_parity_full_volumes_never_lower_the_protection() {
    let ward = Ward::new(6, 3).await.with_two_parity_shards();
    for number in 3..6 {
        ward.break_volume(number, On::Everything, Fault::Room(0));
    }
    ward.put("copies", &body(1, 1 << 20)).await;
    assert!(ward.missing().is_empty());
    ward.break_volume(2, On::Everything, Fault::Room(0));
    for length in [100_000, 1 << 20] {
        assert!(matches!(ward.stage(&body(2, length)).await, Err(StageError::Store(Error::NoSpace))));
    }
}

#[tokio::test]
async fn a_volume_without_room_for_an_estimated_length_gets_no_shard() {
    let ward = Ward::new(6, 3).await.with_two_parity_shards();
    let reserve = crate::volume::reserve_bytes(ward.fixture.volumes[5].space().unwrap().total_bytes);
    ward.break_volume(5, On::Everything, Fault::Room(reserve + (8 << 20)));
    for (number, estimate, data) in [(1, 16 << 20, 4), (2, 64 << 20, 3)] {
        let new = NewBlob {
            content_length: Some(1 << 30),
            stored: StoredLength::About(estimate),
            class: None,
            may_use_reserve: false,
        };
        let sink =
            ward.fixture.store.local_volumes.create(BlobId::from_bytes([number; 16]), new).await.unwrap();
        assert_eq!(sink.code().unwrap().data, data);
    }
}

/// The free space was sufficient when the part file was created.
#[tokio::test]
async fn a_volume_that_fills_up_during_a_write_loses_the_copy() {
    for on in [On::Creates, On::Writes, On::Syncs] {
        let ward = Ward::new(3, 3).await;
        ward.break_volume(1, on, Fault::Errno(ENOSPC));
        ward.put("key", &body_of("key")).await;
        assert_eq!(ward.missing(), [1], "{on:?}");
        ward.get("key").await;
        assert_eq!(ward.health(1), VolumeHealth::Healthy);
    }
}

#[tokio::test]
async fn a_full_store_serves_reads_and_deletes_and_accepts_writes_after_space_is_freed() {
    for on in [On::Creates, On::Writes] {
        let ward = Ward::new(3, 3).await;
        ward.put("old", &body_of("old")).await;
        ward.put("older", &body_of("older")).await;
        for round in 0..3 {
            (1..3).for_each(|number| ward.break_volume(number, on, Fault::Errno(ENOSPC)));
            for _ in 0..3 {
                let staged = ward.stage(&body_of("new")).await;
                assert!(matches!(staged.err(), Some(StageError::Store(Error::NoSpace))));
            }
            assert!(ward.fixture.object(&ward.bucket, "new").await.is_none());
            ward.get("old").await;
            if round == 0 {
                assert!(ward.fixture.delete(&ward.bucket, "older").await);
                assert_eq!(ward.fixture.reclaim_all().await, 1);
            }
            ward.faults.repair();
            ward.put(&format!("k{round}"), &body_of("k")).await;
        }
        assert!(ward.missing().is_empty());
        // No file of the refused uploads remains. There are three copies of `old` and of the object of each
        // round.
        while ward.fixture.files().len() > 12 {
            timer::sleep(Duration::from_millis(10)).await;
        }
        assert_eq!(ward.fixture.files().len(), 12);
    }
}

/// A leaked access key must be revocable without a larger disk.
#[tokio::test]
async fn a_full_store_refuses_new_users_but_changes_and_deletes_them() {
    let ward = Ward::new(1, 1).await;
    let store = &ward.fixture.store;
    let key = |name| identity_keys::user(AccountId::MAIN, name);
    let add = async |name| {
        let mut transaction = Transaction::new();
        transaction.expect(Expect::Absent(key(name)));
        transaction.put_empty(key(name));
        store.identities().commit(transaction).await
    };
    assert!(add("ann").await.unwrap());
    assert_eq!(store.health().write_refusal(), None);
    ward.break_volume(0, On::Everything, Fault::Room(0));
    let begun = timer::now();
    while !matches!(add("bob").await, Err(Error::NoSpace)) {
        assert!(timer::since(begun) < Duration::from_secs(20), "nobody noticed that it is full");
        timer::sleep(Duration::from_millis(20)).await;
    }
    assert!(store.health().write_refusal().unwrap().starts_with("uploads fail: the disks are full"));
    let there = store.identities().get::<records::Empty>(&key("ann")).await.unwrap().unwrap();
    let mut rewritten = Transaction::new();
    rewritten.expect(Expect::Revision(key("ann"), there.revision));
    rewritten.put_empty(key("ann"));
    assert!(store.identities().commit(rewritten).await.unwrap());
    let mut deleted = Transaction::new();
    deleted.delete(key("ann"));
    assert!(store.identities().commit(deleted).await.unwrap());
}
