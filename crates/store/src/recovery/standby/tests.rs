#![allow(clippy::unwrap_used, reason = "tests")]
//! The role of one site. `conformance/bad-days` tests two sites together.

use std::convert::Infallible;

use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::SystemRow;
use crate::meta::records::Empty;
use crate::meta::records::Event;
use crate::meta::records::SiteHistory;
use crate::meta::records::SiteRole;
use crate::meta::records::SiteState;
use crate::store::ChangeOrigin;
use crate::store::Store;
use crate::store::fixture::Fixture;
use crate::store::fixture::name;

use super::STANDBY_QUEUE;
use crate::recovery::Recovery as _;
use crate::store::role::rows_of;
use crate::store::trash::tests::DAY;
use crate::store::trash::tests::with_trash;

async fn take_role(store: &Store, role: SiteRole, standby: Option<&str>) {
    let state = SiteState { role, term: 1, primary: 7, standby: standby.map(str::to_owned), master_key: 0 };
    store.sites().change_site(Transaction::new(), 0, &state).await.unwrap();
}

#[tokio::test]
async fn a_primary_queues_the_rows_of_each_change() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "earlier", b"content").await;
    take_role(&fixture.store, SiteRole::Primary, Some("http://127.0.0.1:1")).await;
    fixture.put(&bucket, "key", b"content").await;
    let queued = fixture.store.job_state().queued::<Event>(STANDBY_QUEUE, None, 10).await.unwrap();
    let rows: Vec<_> = queued.iter().flat_map(|(_, change)| rows_of(&change.record).unwrap()).collect();
    assert_eq!(rows, [keys::current(bucket.record.id, "key")]);
}

#[tokio::test]
async fn only_a_forced_promotion_lets_a_retired_site_or_an_incomplete_standby_write() {
    for role in [SiteRole::Standby, SiteRole::Retired] {
        let fixture = Fixture::new(1, 1);
        let (bucket, key) = (fixture.bucket("bucket").await, name("key"));
        fixture.put(&bucket, "key", b"content").await;
        take_role(&fixture.store, role, None).await;
        let deleted = fixture
            .store
            .objects()
            .delete_object(&bucket, &key, ("owner", &ChangeOrigin::Server), |_| Ok::<_, Infallible>(()))
            .await;
        assert!(deleted.is_err());
        assert!(fixture.store.sites().promote(false).await.is_err());
        fixture.store.sites().promote(true).await.unwrap();
        assert!(fixture.delete(&bucket, "key").await);
        assert_eq!(fixture.store.sites().site_status().await.unwrap().unwrap().state.term, 2);
    }
}

#[test]
fn the_master_key_travels_encrypted_with_the_root_secret() {
    let (key, secret) = ([7; 32], |text: &str| crate::auth::Secret::new(text.to_owned()));
    let wrapped = super::key_wrap::wrap(&key, &secret("root secret"), &crate::sys::entropy::seeded());
    assert!(!wrapped.windows(key.len()).any(|part| part == key));
    assert_eq!(*super::key_wrap::open(&wrapped, &secret("root secret")).unwrap(), key);
    assert!(super::key_wrap::open(&wrapped, &secret("another secret")).is_err());
}

#[tokio::test]
async fn the_status_names_the_newest_entry_that_the_standby_lacks_until_it_is_gone() {
    let (fixture, bucket) = with_trash(DAY).await;
    for key in ["earlier", "later"] {
        fixture.put(&bucket, key, b"content").await;
        fixture.delete(&bucket, key).await;
    }
    take_role(&fixture.store, SiteRole::Primary, Some("http://127.0.0.1:1")).await;
    let sites = fixture.store.sites();
    for entry in fixture.store.trash().list(bucket.record.id, "", None, 10).await.unwrap().iter().rev() {
        sites.note_gap(&entry.name).await.unwrap();
    }
    sites.forget_closed_gaps().await.unwrap();
    let gaps = sites.site_status().await.unwrap().unwrap().gaps;
    assert!(
        gaps.len() == 1 && gaps[0].contains("restore bucket") && gaps[0].contains("\"later\""),
        "{gaps:?}"
    );
    fixture.store.empty_trash().await.unwrap();
    sites.forget_closed_gaps().await.unwrap();
    assert!(sites.site_status().await.unwrap().unwrap().gaps.is_empty());
}

#[tokio::test]
async fn the_status_names_the_fault_of_the_standby_until_it_has_none() {
    use super::gaps::StandbyFault as F;
    let (fixture, _) = with_trash(DAY).await;
    take_role(&fixture.store, SiteRole::Primary, Some("http://127.0.0.1:1")).await;
    let sites = fixture.store.sites();
    for (fault, text) in [
        (Some(F::Uncounted), "has not counted"),
        (Some(F::LostParts(7)), "packs (7)"),
        (Some(F::Uncounted), "packs (7)"),
        (Some(F::Detached), "does not follow"),
        (None, ""),
    ] {
        sites.note_fault(fault).await.unwrap();
        sites.forget_damaged_gaps().await.unwrap();
        let gaps = sites.site_status().await.unwrap().unwrap().gaps;
        assert!(gaps.len() == usize::from(fault.is_some()) && gaps.concat().contains(text), "{gaps:?}");
    }
}

#[tokio::test]
async fn a_damaged_row_of_a_gap_is_named_and_stops_nothing() {
    let (fixture, bucket) = with_trash(DAY).await;
    fixture.put(&bucket, "key", b"content").await;
    fixture.delete(&bucket, "key").await;
    take_role(&fixture.store, SiteRole::Primary, Some("http://127.0.0.1:1")).await;
    let sites = fixture.store.sites();
    let entry = fixture.store.trash().list(bucket.record.id, "", None, 10).await.unwrap().remove(0).name;
    for row in [format!("{:016x}", entry.bucket.0), "other".to_owned()] {
        fixture.store.put_row(SystemRow::SiteGap.key(row), &Empty).await.unwrap();
    }
    sites.note_gap(&entry).await.unwrap();
    sites.forget_closed_gaps().await.unwrap();
    let gaps = sites.site_status().await.unwrap().unwrap().gaps;
    assert!(gaps.len() == 2 && gaps[0].contains("\"key\"") && gaps[1].contains("site/gap/other"), "{gaps:?}");
    sites.forget_damaged_gaps().await.unwrap();
    assert_eq!(sites.site_status().await.unwrap().unwrap().gaps, gaps[..1]);
}

#[tokio::test]
async fn only_a_new_gap_stops_a_handover_that_can_still_be_declined() {
    let (fixture, bucket) = with_trash(DAY).await;
    for key in ["earlier", "later"] {
        fixture.put(&bucket, key, b"content").await;
        fixture.delete(&bucket, key).await;
    }
    let (sites, entries) =
        (fixture.store.sites(), fixture.store.trash().list(bucket.record.id, "", None, 10).await.unwrap());
    sites.note_gap(&entries[0].name).await.unwrap();
    take_role(&fixture.store, SiteRole::Retired, Some("http://127.0.0.1:1")).await;
    sites.note_gap(&entries[0].name).await.unwrap();
    let refusal = sites.note_gap(&entries[1].name).await.unwrap_err().to_string();
    assert!(refusal.contains("\"later\"") && refusal.contains("repeat the promotion"), "{refusal}");
    let history = SiteHistory { handed_over: Some(1), ..SiteHistory::default() };
    fixture.store.put_row(SystemRow::SiteHistory.row(), &history).await.unwrap();
    sites.note_gap(&entries[1].name).await.unwrap();
}
