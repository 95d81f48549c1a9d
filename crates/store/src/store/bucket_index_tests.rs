#![allow(clippy::unwrap_used, reason = "tests")]

use std::convert::Infallible;

use super::*;
use crate::s3::name::BucketName;
use crate::store::fixture::Fixture;

async fn found(fixture: &Fixture, term: BucketTerm<'_>, prefix: &str) -> Vec<String> {
    let (mut names, mut after) = (Vec::new(), None);
    loop {
        let page = fixture.store.buckets().find(term, (prefix, after.as_deref()), 2).await.unwrap();
        names.extend(page.buckets.into_iter().map(|bucket| bucket.name));
        after = page.next;
        if after.is_none() {
            return names;
        }
    }
}

async fn entries(fixture: &Fixture) -> usize {
    fixture.store.metadata.scan::<Empty>(keys::system("bucket-index/"), None, 100).await.unwrap().len()
}

#[tokio::test]
async fn the_index_and_a_scan_find_the_same_buckets() {
    let fixture = Fixture::new(1, 1);
    let (buckets, first) = (fixture.store.buckets(), fixture.bucket("aaa").await);
    for name in ["bbb", "bbc", "ccc"] {
        fixture.bucket(name).await;
    }
    let id = crate::base::BucketId(77);
    let other = Bucket { id, name: "bba".to_owned(), owner: "other".to_owned(), ..first.record.clone() };
    buckets.create(other, None).await.unwrap().unwrap();
    let configure = |row: &mut Bucket| {
        row.configure(&BucketConfigurations(Default::default()));
        Ok::<_, Infallible>(())
    };
    buckets.change(&first, configure).await.unwrap();
    for has_index in [false, true] {
        buckets.set_has_index(has_index).await.unwrap();
        assert_eq!(found(&fixture, BucketTerm::Owner("owner"), "").await, ["aaa", "bbb", "bbc", "ccc"]);
        assert_eq!(found(&fixture, BucketTerm::Owner("owner"), "bb").await, ["bbb", "bbc"]);
        assert_eq!(found(&fixture, BucketTerm::Owner("other"), "").await, ["bba"]);
        assert_eq!(found(&fixture, BucketTerm::Configurations, "").await, ["aaa"]);
        assert_eq!(found(&fixture, BucketTerm::Notifications, "").await, [""; 0]);
    }
    let page = buckets.find(BucketTerm::Owner("other"), ("", None), 2).await.unwrap();
    assert_eq!((page.buckets.len(), page.next), (1, None), "the buckets of others are not read");

    buckets
        .change(&first, |row| {
            row.forget::<BucketConfigurations>();
            Ok::<_, Infallible>(())
        })
        .await
        .unwrap();
    buckets.delete(&BucketName::new("bba").unwrap()).await.unwrap();
    assert_eq!(entries(&fixture).await, 4);
}

#[tokio::test]
async fn an_outdated_entry_shows_no_bucket_of_another_owner() {
    let fixture = Fixture::new(1, 1);
    for name in ["aaa", "bbb", "ccc"] {
        fixture.bucket(name).await;
    }
    fixture.store.buckets().set_has_index(true).await.unwrap();
    for name in ["aaa", "gone"] {
        fixture.store.put_row(bucket_index::entry("owner/other", name), &Empty).await.unwrap();
    }
    assert_eq!(found(&fixture, BucketTerm::Owner("other"), "").await, [""; 0]);
}

#[tokio::test]
async fn buckets_of_an_earlier_format_get_their_entries() {
    let fixture = Fixture::new(1, 1);
    let old = Bucket { name: "old".to_owned(), ..fixture.bucket("new").await.record.clone() };
    fixture.store.put_row(keys::bucket("old"), &old).await.unwrap();
    fixture.bucket("pad").await;
    assert_eq!(found(&fixture, BucketTerm::Owner("owner"), "").await, ["new", "old", "pad"]);
    assert_eq!(fixture.store.buckets().add_entries(None).await.unwrap(), (3, None));
    fixture.store.buckets().set_has_index(true).await.unwrap();
    assert_eq!(found(&fixture, BucketTerm::Owner("owner"), "").await, ["new", "old", "pad"]);
}
