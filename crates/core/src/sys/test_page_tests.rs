use super::*;

#[test]
fn only_the_part_below_the_marker_is_replaced() {
    let page = format!("# Title\n\n{MARKER}\n\nold\n");
    assert_eq!(with_generated(&page, "new"), format!("# Title\n\n{MARKER}\n\nnew\n"));
    assert_eq!(with_generated(&page, "old\n"), page);
    assert_eq!(with_generated("old\n", "new"), format!("{MARKER}\n\nnew\n"));
}

#[test]
fn changed_missing_and_extra_lines_are_differences() {
    assert_eq!(first_difference("a\nb\n", "a\nb\n"), None);
    for page in ["a\nc\n", "a\n"] {
        assert!(first_difference(page, "a\nb\n").is_some_and(|text| text.starts_with("line 2 ")), "{page}");
    }
    assert!(first_difference("a\nb\nc\n", "a\nb\n").is_some());
}
