#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

#[test]
fn a_request_must_match_each_kind_of_condition() {
    let entry = TracedRequest {
        operation: "GetObject".to_owned(),
        method: "GET".to_owned(),
        path: "/photos/red%20flower".to_owned(),
        access_key: Some("ann".to_owned()),
        status: 404,
        micros: 2000,
        ..TracedRequest::default()
    };
    let matches = |query| TraceConditions::parse(query).unwrap().matches(&entry);
    for query in [
        "",
        "errors=true&min_micros=2000",
        "status=200&status=404",
        "method=get&operation=getobject&access_key=ann",
        "path=photos%2Fred%20f",
        "path=%2Fphotos",
    ] {
        assert!(matches(query), "{query}");
    }
    for query in ["min_micros=2001", "status=404&method=PUT", "operation=Get", "access_key=Ann", "path=red"] {
        assert!(!matches(query), "{query}");
    }
    assert!(
        !TraceConditions::parse("errors=true")
            .unwrap()
            .matches(&TracedRequest { status: 304, ..entry.clone() })
    );
}

#[test]
fn unknown_conditions_are_refused() {
    for query in ["bucket=photos", "status=teapot", "errors=yes", &"status=1&".repeat(CONDITIONS_MAX + 1)] {
        assert!(TraceConditions::parse(query).is_err(), "{query}");
    }
}

#[test]
fn dropped_entries_have_a_line() {
    let mut batch = TraceBatch::default();
    assert_eq!(lines(&batch), "\n");
    batch.dropped = 3;
    assert_eq!(lines(&batch), "{\"dropped\":3}\n");
}
