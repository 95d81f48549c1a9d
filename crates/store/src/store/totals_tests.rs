#![allow(clippy::unwrap_used, reason = "tests")]

use crate::store::CountedUsage;
use crate::store::fixture::Fixture;

#[tokio::test]
async fn a_large_deployment_gets_the_totals_of_the_daily_count() {
    let fixture = Fixture::new(1, 1);
    let first = fixture.bucket("first").await;
    fixture.bucket("second").await;
    fixture.put(&first, "key", b"12345").await;
    let totals = async |limit| {
        let totals = fixture.store.totals_within(limit).await.unwrap();
        (totals.counts.buckets, totals.counts.bytes, totals.counted.is_some())
    };
    assert_eq!([totals(1).await, totals(1).await], [(2, 5, false), (2, 5, true)]);
    fixture.put(&first, "second", b"12").await;

    let (table, mut counted) = (fixture.store.usage_history(), CountedUsage::default());
    table.count_buckets(1, &mut counted).await.unwrap();
    table.finish(1, &counted).await.unwrap();
    fixture.put(&first, "later", b"1").await;
    assert_eq!(totals(1).await, (2, 7, true));
    assert_eq!(totals(2).await, (2, 8, false));
}
