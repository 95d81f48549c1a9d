use super::*;
use crate::cli::human;

#[test]
fn a_value_cannot_begin_a_line() {
    assert_eq!(&*Lines::from("a\nHealthy.\x1b[2J".to_owned()), "a\\nHealthy.\\u{1b}[2J\n");
    assert_eq!(&*Lines::of_own_text("a\n\nb\x07\n"), "a\n\nb\\u{7}\n");
}

#[test]
fn columns_are_as_wide_as_their_escaped_cells() {
    let rows = [vec!["a\r\nb".to_owned(), "x".to_owned()]];
    assert_eq!(&*human::table(&["ID", "NOTE"], &rows), "ID      NOTE\na\\r\\nb  x\n");
}
