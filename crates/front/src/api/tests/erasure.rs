//! The operator erases a deleted file from the trash of a home, under all keys that it has had.

use std::collections::BTreeMap;

use serde_json::json;

use super::Server;
use super::file_history::moment;
use crate::store::trash::entries::KeySelection;

#[actix_rt::test]
async fn erasing_a_key_leaves_its_content_under_no_earlier_key() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.save("first", 7).await;
    ada.remove("first").await;
    ada.save("first", 8).await;
    ada.save("first", 10).await;
    ada.rename_over("first", "second").await;
    ada.rename_over("second", "third").await;
    ada.remove("third").await;
    ada.call("POST", "purge", json!({ "keys": ["third"] })).await;
    let store = &server.fixture.store;
    let home = store.buckets().get_by_name(&ada.home).await.unwrap().unwrap().record.id;
    store.trash().empty((home, KeySelection::Exact("third")), moment(&server).await, None).await.unwrap();
    assert_eq!((ada.trash_bytes().await, ada.bin().await), (7, BTreeMap::from([("first".to_owned(), 7)])));
}

#[actix_rt::test]
async fn erasing_a_key_spares_the_versions_of_a_file_that_has_passed_through_it() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.save("first", 1).await;
    ada.save("first", 2).await;
    ada.rename_over("first", "second").await;
    ada.rename_over("second", "third").await;
    let store = &server.fixture.store;
    let home = store.buckets().get_by_name(&ada.home).await.unwrap().unwrap().record.id;
    store.trash().empty((home, KeySelection::Exact("second")), moment(&server).await, None).await.unwrap();
    assert_eq!(store.trash().selected(home, KeySelection::Exact("first"), None, 10).await.unwrap().len(), 2);
}

#[actix_rt::test]
async fn erasing_a_key_finds_the_earlier_key_of_a_file_with_more_versions_than_one_batch() {
    let server = Server::new();
    let ada = server.registered("ada", 1 << 30).await;
    ada.save("first", 7).await;
    ada.rename_over("first", "second").await;
    for _ in 0..500 {
        ada.save("second", 1).await;
    }
    ada.remove("second").await;
    let (store, now) = (&server.fixture.store, moment(&server).await);
    let home = store.buckets().get_by_name(&ada.home).await.unwrap().unwrap().record.id;
    let keys = (home, KeySelection::Exact("second"));
    let next = store.trash().empty(keys, now, None).await.unwrap().1.unwrap();
    store.trash().empty(keys, now, Some(&next)).await.unwrap();
    assert_eq!(ada.trash_bytes().await, 0);
}
