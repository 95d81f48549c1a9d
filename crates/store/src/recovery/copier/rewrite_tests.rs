use std::cell::RefCell;

use super::*;
use crate::store::PackEffort;
use crate::store::Unthrottled;
use crate::store::fixture::Fixture;
use crate::store::fixture::body;

/// A source that is unreachable after each slice was read once.
struct ReadOnce(RefCell<Vec<Option<BlobSlice>>>);

impl BlobSource for ReadOnce {
    async fn slice(&self, number: u32) -> Result<BlobSlice, RecoveryError> {
        self.0.borrow_mut()[number as usize].take().ok_or_else(|| Error::unavailable("unreachable").into())
    }
}

#[tokio::test]
#[expect(clippy::disallowed_methods, reason = "the test damages files")]
async fn a_rewrite_needs_its_source_only_before_it_deletes_files() {
    const LENGTH: usize = (4 << 20) + 1000;
    let fixture = Fixture::new(3, 2);
    let (bucket, content) = (fixture.bucket("bucket").await, body(1, LENGTH));
    fixture.put(&bucket, "key", &content).await;
    let files = fixture.files();
    let blob = files[0].1.file_name().unwrap().to_str().unwrap().parse().unwrap();
    let mut reader = SliceReader::open(&fixture.store, blob).await.unwrap();
    let source = ReadOnce(RefCell::new(vec![reader.read(0).await.ok(), reader.read(1).await.ok()]));
    for (_, path) in &files {
        let mut bytes = std::fs::read(path).unwrap();
        bytes[LENGTH - 10] ^= 1;
        std::fs::write(path, bytes).unwrap();
    }

    assert!(
        BlobRewriter { store: &fixture.store }.verify_or_rewrite(blob, &source, &Unthrottled).await.unwrap()
    );

    let object = fixture.object(&bucket, "key").await.unwrap();
    assert!(fixture.read(&object, 0..LENGTH as u64).await.unwrap() == content);
    assert_eq!(fixture.files().len(), 2, "no temporary file is left");
}

#[tokio::test]
#[expect(clippy::disallowed_methods, reason = "the test deletes files")]
async fn a_blob_that_leaves_a_lost_pack_is_counted() {
    let fixture = Fixture::new(6, 3).coded(2);
    let (bucket, maintenance) = (fixture.bucket("bucket").await, fixture.store.maintenance());
    for key in ["first", "second"] {
        fixture.put(&bucket, key, &body(1, 100_000)).await;
    }
    let blob = fixture.part_files()[0].1.blob;
    let slice = SliceReader::open(&fixture.store, blob).await.unwrap().read(0).await.ok();
    let mut pass = maintenance.begin_packing(PackEffort::Everything, Default::default()).unwrap();
    while pass.step(maintenance, &Unthrottled).await.unwrap() {}
    fixture.reclaim_all().await;
    fixture.part_files().iter().for_each(|(_, _, path)| std::fs::remove_file(path).unwrap());
    fixture.take_census().await;
    let by_copies = async || maintenance.redundancy().await.unwrap().blobs_by_copies.unwrap();
    assert_eq!(by_copies().await, [1, 0, 0, 0]);

    let (rewriter, source) = (BlobRewriter { store: &fixture.store }, ReadOnce(RefCell::new(vec![slice])));
    assert!(rewriter.verify_or_rewrite(blob, &source, &Unthrottled).await.unwrap());

    assert_eq!(by_copies().await, [1, 0, 0, 1]);
}
