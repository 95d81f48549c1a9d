use super::*;

#[test]
fn only_a_matching_pair_of_quotation_marks_is_removed() {
    for (text, expected) in [
        ("\"/data\"", "/data"),
        ("'/data'", "/data"),
        ("\"\"", ""),
        ("\"it's\"", "it's"),
        ("\"", "\""),
        ("\"/data", "\"/data"),
        ("\"/data'", "\"/data'"),
        ("\"a\",\"b\"", "\"a\",\"b\""),
        ("/data", "/data"),
    ] {
        assert_eq!(unquoted(text), expected, "{text}");
    }
}
