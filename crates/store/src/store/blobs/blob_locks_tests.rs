//! Shared and exclusive locks on one blob.

use super::*;

#[tokio::test]
async fn shared_locks_keep_out_an_exclusive_one_until_the_last_is_dropped() {
    let (locks, blob) = (Arc::new(BlobLocks::default()), BlobId::from_bytes([1; 16]));
    let (first, second) = (locks.share(blob).await.unwrap(), locks.share(blob).await.unwrap());
    drop(first);
    assert!(locks.try_lock(blob).is_none());
    drop(second);
    let _exclusive = locks.try_lock(blob).unwrap();
    assert!(locks.try_share(blob).is_none());
}
