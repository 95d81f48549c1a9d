use std::cell::RefCell;

use super::*;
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
