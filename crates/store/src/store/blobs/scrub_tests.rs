use crate::meta::ReplicaPlace;
use crate::store::Unthrottled;
use crate::store::fixture::Fixture;

/// A replica is listed from the moment of its attachment, some milliseconds before its database is open.
#[tokio::test]
async fn a_replica_that_is_still_opening_does_not_count_as_unread() {
    let fixture = Fixture::new(1, 1);
    let (meta, maintenance) = (fixture.store.metadata.local().unwrap().store(), fixture.store.maintenance());
    for number in 0..5 {
        let volume = tempfile::tempdir().unwrap();
        let place = ReplicaPlace { name: format!("new-{number}"), path: volume.path().join("meta") };
        meta.attach(place.clone(), false).unwrap();
        while !maintenance.open_replicas().contains(&place.name) {
            std::thread::yield_now();
        }
        let verified = maintenance.verify_replica(place.name.clone(), &Unthrottled).await;
        assert_eq!(verified.map(|(_, damaged)| damaged), Some(0));
        meta.detach(&place.name).unwrap();
    }
}

#[tokio::test]
async fn a_replica_that_was_removed_since_the_listing_does_not_count_as_unread() {
    let fixture = Fixture::new(1, 1);
    let verified = fixture.store.maintenance().verify_replica("removed".to_owned(), &Unthrottled).await;
    assert_eq!(verified, Some((0, 0)));
}
