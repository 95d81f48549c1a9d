#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

#[test]
fn pages_in_a_row_are_the_whole_list() {
    for limit in 1..7 {
        let (mut marker, mut seen) = (None, Vec::new());
        loop {
            let page = Page::of((0..5).collect(), &Paging::new(marker.as_deref(), Some(limit)).unwrap());
            assert!(page.items.len() <= limit);
            seen.extend(page.items);
            marker = page.next;
            if marker.is_none() {
                break;
            }
        }
        assert_eq!(seen, [0, 1, 2, 3, 4], "{limit} a page");
    }
}

#[test]
fn a_marker_of_somebody_else_is_refused() {
    assert_eq!(Paging::new(Some("AAAA"), None).unwrap_err().code, ErrorCode::ValidationError);
    let beyond = continuation_token::encode("99");
    assert!(Page::of(vec![1], &Paging::new(Some(&beyond), None).unwrap()).items.is_empty());
}
