use super::*;
use crate::store::fixture::Fixture;
use crate::store::fixture::body;
use crate::store::transfer::blob::SliceReader;

#[tokio::test]
async fn a_blob_does_not_arrive_while_a_job_may_delete_files_with_its_names() {
    let (source, target) = (Fixture::new(1, 1), Fixture::new(1, 1));
    source.put(&*source.bucket("bucket").await, "key", &body(1, 100_000)).await;
    let blob = source.part_files()[0].1.blob;
    let slice = SliceReader::open(&source.store, blob).await.unwrap().read(0).await.unwrap();
    let (incoming, lock) = (IncomingContent::default(), target.lock_blob(blob));
    assert_eq!(incoming.add_slice(&target.store, &slice).await.unwrap(), SliceOutcome::Later);
    assert!(target.part_files().is_empty());
    drop(lock);
    assert_eq!(incoming.add_slice(&target.store, &slice).await.unwrap(), SliceOutcome::Complete);
    assert_eq!(target.part_files().len(), 1);
}
