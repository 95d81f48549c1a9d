#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::meta::records::Empty;
use crate::recovery::Recovery as _;
use crate::store::fixture::Fixture;

#[tokio::test]
async fn the_first_start_ends_the_shares_that_no_path_lists() {
    let fixture = Fixture::new(1, 1);
    let (store, bucket) = (&fixture.store, fixture.bucket("team").await);
    for (id, bucket) in
        [("1/ann/listed", "team"), ("1/bob/of-its-predecessor", "team"), ("1/bob/of-no-bucket", "deleted")]
    {
        let (bucket, key, recipient) = (bucket.to_owned(), String::new(), String::new());
        let share = FileShare {
            bucket,
            key,
            may_change: true,
            owner: None,
            recipient,
            is_group: false,
            may_publish: None,
            lineage: Default::default(),
            announced: Default::default(),
            created: Default::default(),
        };
        store.put_row(files::share(id), &share).await.unwrap();
    }
    let list = SharedPath { shares: vec!["1/ann/listed".to_owned()], ..SharedPath::default() };
    store.put_row(files::shared_path(bucket.record.id, ""), &list).await.unwrap();
    store.sites().upgrade_to_format_14().await.unwrap();
    let left = store.metadata.scan::<Empty>(SystemRow::Share.row(), None, 10).await.unwrap();
    assert_eq!(Vec::from_iter(left.iter().filter_map(|(row, _)| files::share_in(row))), ["1/ann/listed"]);
}
