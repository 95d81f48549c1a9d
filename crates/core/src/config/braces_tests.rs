#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

#[test]
fn ranges_are_expanded() {
    let cases: [(&str, &[&str]); 7] = [
        ("./data", &["./data"]),
        ("/mnt/disk{1...4}", &["/mnt/disk1", "/mnt/disk2", "/mnt/disk3", "/mnt/disk4"]),
        ("/d{9...11}/x", &["/d9/x", "/d10/x", "/d11/x"]),
        ("/d{08...10}", &["/d08", "/d09", "/d10"]),
        ("/r{1...2}/d{0...1}", &["/r1/d0", "/r1/d1", "/r2/d0", "/r2/d1"]),
        ("/d{7...7}", &["/d7"]),
        ("/odd{name}...x", &["/odd{name}...x"]),
    ];
    for (text, paths) in cases {
        assert_eq!(expand(text, THREE_DOTS).unwrap(), paths, "{text}");
        let two_dots = text.replace("...", "..");
        assert_eq!(expand(&two_dots, THREE_DOTS).unwrap(), [&*two_dots], "{text}");
        assert_eq!(expand(text, TWO_DOTS).unwrap(), paths, "{text}");
    }
}

#[test]
fn two_dots_are_a_range_too() {
    assert_eq!(expand("/r{1..2}/d{0...1}", TWO_DOTS).unwrap(), ["/r1/d0", "/r1/d1", "/r2/d0", "/r2/d1"]);
    assert_eq!(expand("/{a}/../d{08..09}", TWO_DOTS).unwrap(), ["/{a}/../d08", "/{a}/../d09"]);
    assert!(expand("/d{a..c}", TWO_DOTS).unwrap_err().contains("{a..c}"));
}

#[test]
fn a_malformed_range_is_an_error_that_contains_the_text() {
    for text in
        ["/d{4...1}", "/d{1...}", "/d{...4}", "/d{a...c}", "/d{1....4}", "/d{-1...2}", "/d{1...99999999999}"]
    {
        let error = expand(text, THREE_DOTS).unwrap_err();
        assert!(error.contains(text) && error.contains("{1...4}"), "{error}");
    }
    assert!(expand("/d{1...9999}", THREE_DOTS).unwrap_err().contains("256"));
    assert!(expand("/d{1...99}/{1...99}/{1...99}", THREE_DOTS).unwrap_err().contains("256"));
}
