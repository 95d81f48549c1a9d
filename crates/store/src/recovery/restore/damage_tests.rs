//! Restores of versions whose content is known to be lost.

use super::*;

const LENGTH: usize = 200_000;

/// Deletes all part files, and lets a read find that out.
#[expect(clippy::disallowed_methods, reason = "a disk loses the files")]
async fn lose_parts(fixture: &Fixture, bucket: &Bucket, key: &str) {
    fixture.part_files().into_iter().for_each(|(.., path)| std::fs::remove_file(path).unwrap());
    let object = fixture.object(bucket, key).await.unwrap();
    assert!(fixture.read(&object, 0..LENGTH as u64).await.is_err());
}

#[tokio::test]
async fn a_lost_version_does_not_hide_a_sound_earlier_one() {
    let (fixture, bucket) = with_trash(DAY).await;
    let bucket = set(&fixture, &bucket, Versioning::Enabled).await;
    fixture.put(&bucket, "key", b"sound").await;
    fixture.put(&bucket, "key", &body(1, LENGTH)).await;
    lose_parts(&fixture, &bucket, "key").await;
    let before = moment(&fixture).await;
    let lost = fixture.object(&bucket, "key").await.unwrap().record.head.version;
    delete_version(&fixture, &bucket, "key", lost).await;
    let entry = fixture.store.trash().last_removed(bucket.record.id, "key").await.unwrap().unwrap();
    let refusal = fixture.store.restores().restore_entry(&bucket, &entry.name).await.unwrap_err();
    assert!(refusal.to_string().contains("its content is damaged"), "{refusal}");
    assert!(failure_of_restore(&fixture, before).await.contains("its content is damaged"));
    assert_eq!(fixture.get(&bucket, "key").await.unwrap(), b"sound");
}

#[tokio::test]
async fn a_restore_counts_the_lost_versions_that_it_brings_back() {
    let (fixture, bucket) = with_trash(DAY).await;
    fixture.put(&bucket, "lost", &body(1, LENGTH)).await;
    lose_parts(&fixture, &bucket, "lost").await;
    fixture.put(&bucket, "sound", &body(2, LENGTH)).await;
    let before = moment(&fixture).await;
    for key in ["lost", "sound"] {
        fixture.delete(&bucket, key).await;
    }
    restore(&fixture, before).await;
    let task = last_restore(&fixture).await;
    assert_eq!((task.counts.restored, task.damaged), (2, 1));
}

#[tokio::test]
async fn a_lost_earlier_version_does_not_keep_the_later_ones_from_returning() {
    for deleted in [0, 1] {
        let (fixture, bucket) = with_trash(DAY).await;
        let bucket = set(&fixture, &bucket, Versioning::Enabled).await;
        fixture.put(&bucket, "key", b"first").await;
        fixture.put(&bucket, "key", &body(1, LENGTH)).await;
        lose_parts(&fixture, &bucket, "key").await;
        fixture.put(&bucket, "key", b"third").await;
        let before = moment(&fixture).await;
        let mut versions = fixture.store.objects().all_versions(bucket.record.id, "key").await.unwrap();
        versions.sort_by_key(|version| version.record.head.version.position());
        for version in &versions[deleted..] {
            delete_version(&fixture, &bucket, "key", version.record.head.version).await;
        }
        restore(&fixture, before).await;
        let task = last_restore(&fixture).await;
        assert_eq!((task.counts.failed, task.damaged), (0, 1), "{deleted}");
        assert_eq!(fixture.get(&bucket, "key").await.unwrap(), b"third");
    }
}
