use super::*;

const BLOB: BlobId = BlobId::from_bytes([1; 16]);
const OTHER: BlobId = BlobId::from_bytes([2; 16]);

#[test]
fn an_unpinned_read_protects_all_blobs_that_are_released_after_its_start() {
    let active_reads = Arc::new(ActiveReads::default());
    assert!(!active_reads.may_need(BLOB, 8));
    let first = active_reads.enter(7);
    let second = active_reads.enter(9);
    let third = active_reads.enter(7);
    assert!(active_reads.may_need(BLOB, 8));
    assert!(!active_reads.may_need(BLOB, 7), "the blob was released before the reads started");
    drop(first);
    assert!(active_reads.may_need(BLOB, 8), "another read with the same start is running");
    drop(third);
    assert!(!active_reads.may_need(BLOB, 9));
    assert!(active_reads.may_need(BLOB, 10));
    drop(second);
    assert!(!active_reads.may_need(BLOB, 10));
}

#[test]
fn a_pinned_read_protects_only_its_own_blobs() {
    let active_reads = Arc::new(ActiveReads::default());
    let mut first = active_reads.enter(7);
    let mut second = active_reads.enter(7);
    first.pin_blobs(vec![BLOB, BLOB]);
    second.pin_blobs(vec![BLOB]);
    assert!(active_reads.may_need(BLOB, 8));
    assert!(!active_reads.may_need(OTHER, 8));
    drop(first);
    assert!(active_reads.may_need(BLOB, 8), "the other read needs the blob too");
    drop(second);
    assert!(!active_reads.may_need(BLOB, 8));
}
