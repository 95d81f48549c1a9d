#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::store::fixture::Fixture;
use crate::store::previews::PreviewName;

#[tokio::test]
async fn a_sweep_leaves_the_excerpt_that_was_stored_after_its_scan() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("photos").await;
    fixture.put(&bucket, "a", b"photo").await;
    let (previews, name) = (fixture.store.previews(), || PreviewName::of_folder(bucket.record.id, ""));
    previews.put(name(), b"old", None).await.unwrap();
    let page = fixture.meta.scan::<StoredPreview>(&SystemRow::Preview.row(), None, PAGE).unwrap();
    let examined = Some(page[0].1.record.salt);
    previews.put(name(), b"new", None).await.unwrap();
    previews.sweep_rows(page, false, false).await.unwrap();
    assert!(!previews.put_over(examined, name(), b"pruned", None).await.unwrap());
    assert_eq!(previews.get(name()).await.unwrap().unwrap(), b"new");
}
