#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::meta::records::Empty;
use crate::recovery::Recovery as _;
use crate::store::fixture::Fixture;

fn share_of(bucket: &str, key: &str) -> FileShare {
    FileShare {
        bucket: bucket.to_owned(),
        key: key.to_owned(),
        may_change: true,
        owner: None,
        recipient: String::new(),
        is_group: false,
        may_publish: None,
        lineage: Default::default(),
        announced: Default::default(),
        created: Default::default(),
    }
}

#[tokio::test]
async fn the_first_start_ends_the_shares_that_no_path_lists() {
    let fixture = Fixture::new(1, 1);
    let (store, bucket) = (&fixture.store, fixture.bucket("team").await);
    for (id, bucket) in
        [("1/ann/listed", "team"), ("1/bob/of-its-predecessor", "team"), ("1/bob/of-no-bucket", "deleted")]
    {
        store.put_row(files::share(id), &share_of(bucket, "")).await.unwrap();
    }
    let list = SharedPath { shares: vec!["1/ann/listed".to_owned()], ..SharedPath::default() };
    store.put_row(files::shared_path(bucket.record.id, ""), &list).await.unwrap();
    store.sites().upgrade_to_format_14().await.unwrap();
    let left = store.metadata.scan::<Empty>(SystemRow::Share.row(), None, 10).await.unwrap();
    assert_eq!(Vec::from_iter(left.iter().filter_map(|(row, _)| files::share_in(row))), ["1/ann/listed"]);
}

#[tokio::test]
async fn an_outdated_list_does_not_move_a_share_that_has_another_key() {
    let fixture = Fixture::new(1, 1);
    let (store, bucket, id) = (&fixture.store, fixture.bucket("home").await.record.id, "1/bob/share");
    store.put_row(files::share(id), &share_of("home", "elsewhere/")).await.unwrap();
    let list = SharedPath { shares: vec![id.to_owned()], ..SharedPath::default() };
    store.put_row(files::shared_path(bucket, "old/"), &list).await.unwrap();
    store.sharing().follow_folder(bucket, "old/", Some("new/")).await.unwrap();
    let share = store.metadata.get::<FileShare>(&files::share(id)).await.unwrap().unwrap();
    assert_eq!(share.record.key, "elsewhere/");
    assert!(store.sharing().keys(bucket, "").await.unwrap().is_empty());
}
