#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

const fn at(line: usize, column: usize) -> TextPosition {
    TextPosition { line, column }
}

#[test]
fn statements_are_found_in_their_text() {
    let policy =
        "{\n  \"Statement\": [\n    {\"Sid\": \"é}\"}, {\"Sid\": \"b\",\n \"Effect\": \"Deny\"}\n  ]\n}";
    assert_eq!(statement_position(policy, 1), Some((at(3, 5), at(3, 18))));
    assert_eq!(statement_position(policy, 2), Some((at(3, 20), at(4, 19))));
    assert_eq!(statement_position(policy, 3), None);
    assert_eq!(statement_position(policy, 0), None);
    assert_eq!(statement_position(r#"{"Statement":{"Sid":"a"}}"#, 1), Some((at(1, 14), at(1, 25))));
    assert_eq!(statement_position("{", 1), None);
}
