use super::*;

#[test]
fn a_header_differs_if_it_is_missing_or_has_another_meaning() {
    for (name, ours, theirs, is_same) in [
        ("content-type", "text/plain", Some("text/plain"), true),
        ("content-type", "text/plain", Some("text/html"), false),
        ("x-amz-meta-a", "b", None, false),
        ("x-amz-meta-a", "", None, true),
        ("x-amz-meta-a", "grün", Some("grün"), true),
        ("x-amz-meta-a", "grün", Some("=?UTF-8?B?Z3LDvG4=?="), true),
        ("x-amz-meta-a", "green", Some("=?UTF-8?B?Z3LDvG4=?="), false),
        ("expires", "never", Some("soon"), false),
    ] {
        let headers = theirs.map(|theirs| (name.to_owned(), theirs.to_owned())).into_iter().collect();
        let copy = BufferedResponse { headers, ..BufferedResponse::default() };
        let expected = vec![text_header(name, ours)];
        assert_eq!(different_header(&expected, &copy).is_none(), is_same, "{ours} {theirs:?}");
    }
}
