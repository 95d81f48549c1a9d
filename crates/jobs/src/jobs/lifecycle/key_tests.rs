//! Rules that delete a key with all its versions.

#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::meta::records::BucketKeyExpirations;
use crate::meta::records::BucketVersioning;
use crate::s3::versioning::Versioning;
use crate::store::fixture::Fixture;
use crate::sys::clock::ManualClock;
use crate::sys::clock::SystemClock;

const DAY: Duration = Duration::from_secs(3600);
const ALL_VERSIONS: &str =
    "<Expiration><Days>2</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration>";
const MARKER: &str = "<DelMarkerExpiration><Days>2</Days></DelMarkerExpiration>";

fn configure(row: &mut records::Bucket, actions: &str) {
    let text = format!(
        "<LifecycleConfiguration><Rule><ID>r</ID><Filter><Prefix>old/</Prefix></Filter><Status>Enabled</Status>{actions}\
         </Rule></LifecycleConfiguration>"
    );
    let (rules, keys) = lifecycle::read_with_keys(text.as_bytes(), String::new).unwrap();
    row.configure(&BucketVersioning(Versioning::Enabled));
    row.configure(&BucketLifecycle(rules));
    row.configure(&BucketKeyExpirations(keys));
}

/// Returns a bucket with three versions of each key. The key `old/deleted` also has a delete marker.
async fn filled(fixture: &Fixture, actions: &str) -> Arc<Bucket> {
    let bucket = fixture.bucket("bucket").await;
    let bucket = fixture.configure(&bucket, |row| configure(row, actions)).await;
    for key in ["new/k", "old/deleted", "old/k"].repeat(3) {
        fixture.put(&bucket, key, b"x").await;
    }
    let (key, by) = (ObjectKey::new("old/deleted").unwrap(), ("owner", &ChangeOrigin::Server));
    fixture.store.objects().delete_object::<()>(&bucket, &key, by, |_| Ok(())).await.unwrap();
    bucket
}

/// Applies the rules some days from now. Returns the number of versions of each key, and whether a later check is planned.
async fn after_days(fixture: &Fixture, bucket: &Arc<Bucket>, days: u32) -> [(usize, bool); 3] {
    let clock = ManualClock::new(SystemClock.now().plus(DAY * days));
    let job = LifecycleJob::new(Arc::clone(&fixture.store), Arc::new(clock));
    let BucketLifecycle(rules) = bucket.record.configuration().unwrap().unwrap();
    let keys = bucket.record.key_expirations(&rules).unwrap();
    let bucket_rules = BucketWithRules { bucket: Arc::clone(bucket), rules, keys };
    let mut found = [(0, false); 3];
    for (key, found) in ["new/k", "old/deleted", "old/k"].into_iter().zip(&mut found) {
        let next = job.apply_rules(&bucket_rules, key).await.unwrap();
        let query = ListVersionsQuery { prefix: key.to_owned(), limit: PAGE, ..Default::default() };
        let page = fixture.store.objects().list_versions(bucket.record.id, query).await.unwrap();
        *found = (page.items.len(), next.is_some());
    }
    found
}

#[tokio::test]
async fn an_expired_object_takes_all_its_versions_along() {
    let fixture = Fixture::of_short_days(DAY);
    let bucket = filled(&fixture, ALL_VERSIONS).await;
    assert_eq!(after_days(&fixture, &bucket, 1).await, [(3, false), (4, false), (3, true)]);
    assert_eq!(after_days(&fixture, &bucket, 3).await, [(3, false), (4, false), (0, false)]);
}

#[tokio::test]
async fn an_old_delete_marker_takes_all_versions_along() {
    let fixture = Fixture::of_short_days(DAY);
    let bucket = filled(&fixture, MARKER).await;
    assert_eq!(after_days(&fixture, &bucket, 1).await, [(3, false), (4, true), (3, false)]);
    assert_eq!(after_days(&fixture, &bucket, 3).await, [(3, false), (0, false), (3, false)]);
}

/// Otherwise the locked version would become the current object again.
#[tokio::test]
async fn the_delete_marker_stays_as_long_as_a_version_is_locked() {
    let fixture = Fixture::of_short_days(DAY);
    let bucket = filled(&fixture, MARKER).await;
    let (objects, key) = (fixture.store.objects(), ObjectKey::new("old/deleted").unwrap());
    let query = ListVersionsQuery { prefix: "old/deleted".to_owned(), limit: PAGE, ..Default::default() };
    let oldest = objects.list_versions(bucket.record.id, query).await.unwrap().items.pop().unwrap();
    let id = oldest.into_head_of("old/deleted").unwrap().version;
    let mut held = objects.version(bucket.record.id, &key, id).await.unwrap().unwrap();
    held.record.body.legal_hold = Some(true);
    assert!(objects.update_object(&bucket, &key, &held, &ChangeOrigin::Server).await.unwrap());
    assert_eq!(after_days(&fixture, &bucket, 3).await[1], (2, true));
}

#[tokio::test]
async fn a_number_of_versions_needs_no_days() {
    let fixture = Fixture::of_short_days(DAY);
    let keep = "<NoncurrentVersionExpiration><NewerNoncurrentVersions>1</NewerNoncurrentVersions></NoncurrentVersionExpiration>";
    let bucket = filled(&fixture, keep).await;
    assert_eq!(after_days(&fixture, &bucket, 1).await, [(3, false), (2, false), (2, false)]);
}

/// An older server replaces the rules without the document that it does not know.
#[tokio::test]
async fn actions_of_a_replaced_rule_delete_nothing() {
    let fixture = Fixture::of_short_days(DAY);
    let bucket = filled(&fixture, MARKER).await;
    let left = bucket.record.configuration::<BucketKeyExpirations>().unwrap().unwrap();
    let replace = |row: &mut records::Bucket| {
        configure(row, "<Expiration><Days>90</Days></Expiration>");
        row.configure(&left);
    };
    let bucket = fixture.configure(&bucket, replace).await;
    assert_eq!(after_days(&fixture, &bucket, 3).await[1].0, 4);
}
