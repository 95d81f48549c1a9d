#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::crypto::DataKey;
use crate::crypto::MasterKey;
use crate::sys::entropy::SeededEntropy;

fn key_service(master: u8) -> LocalKeyService {
    LocalKeyService::new(&MasterKey::new([master; 32]), Arc::new(SeededEntropy::new(1)))
}

#[tokio::test]
async fn a_data_key_opens_only_with_the_same_key_and_context() {
    let data_key = DataKey::from_bytes(&[5; 32]).unwrap();
    let key = KeyId { id: "orders", context: "e30=" };
    let sealed = key_service(1).seal(key, &data_key).await.unwrap();
    let alias = KeyId { id: "alias/orders", ..key };
    assert_eq!(key_service(1).open(alias, &sealed).await.unwrap().expose(), data_key.expose());
    for (master, other) in [(1, KeyId { id: "invoices", ..key }), (1, KeyId { context: "", ..key }), (2, key)]
    {
        assert!(key_service(master).open(other, &sealed).await.is_err(), "{other:?}");
    }
}
