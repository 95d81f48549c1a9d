use super::*;

#[test]
fn chunks_are_smaller_while_there_are_more_downloads() {
    let downloads = Arc::new(Downloads::new(16 << 20));
    let first = downloads.enter();
    assert_eq!(first.chunk_bytes(), CHUNK_MAX_BYTES);
    let others: Vec<_> = (0..99).map(|_| downloads.enter()).collect();
    assert_eq!(first.chunk_bytes(), 32 << 10, "earlier downloads get smaller chunks too");
    let more: Vec<_> = (0..9_900).map(|_| downloads.enter()).collect();
    assert_eq!(first.chunk_bytes(), CHUNK_MIN_BYTES);
    drop((others, more));
    assert_eq!(first.chunk_bytes(), CHUNK_MAX_BYTES);
}

/// The downloads start one after the other, and their clients stop reading after the first chunk.
#[test]
fn slow_clients_hold_at_most_twice_the_budget() {
    const BUDGET: u64 = 64 << 20;
    let downloads = Arc::new(Downloads::new(BUDGET));
    let mut held = 0;
    let _slow: Vec<_> = (0..2000)
        .map(|_| {
            let download = downloads.enter();
            let chunk = download.chunk_bytes();
            held += if Download::may_read_ahead(chunk) { 2 * chunk } else { chunk };
            download
        })
        .collect();
    assert!(held < 2 * BUDGET, "{held}");
}

#[test]
fn loans_stay_within_the_budget_and_leave_memory_for_other_downloads() {
    let downloads = Arc::new(Downloads::new(64 << 20));
    let borrow_all =
        |download: &BorrowingDownload| Vec::from_iter(std::iter::from_fn(|| download.borrow(4 << 20)));
    let first = BorrowingDownload::new(downloads.enter());
    let of_first = borrow_all(&first);
    let second = BorrowingDownload::new(downloads.enter());
    let of_second = borrow_all(&second);
    assert_eq!((of_first.len(), of_second.len()), (7, 7));
    let third = BorrowingDownload::new(downloads.enter());
    assert!(third.borrow(4 << 20).is_none());
    drop(of_first);
    assert_eq!(borrow_all(&third).len(), 4, "a third of the memory that the chunks leave over");
}
