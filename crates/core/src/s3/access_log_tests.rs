use super::*;

#[test]
fn a_line_has_the_fields_of_the_documentation() {
    let mut entry = AccessLogEntry {
        owner: "79a5".to_owned(),
        bucket: "pics".to_owned(),
        received: date::parse_iso("2019-02-06T00:00:38Z").unwrap(),
        request_id: "3E57".to_owned(),
        operation: name("REST", "GET", Operation::GetObject),
        line: "GET /pics/a%20b HTTP/1.1".to_owned(),
        status: 404,
        code: Some("NoSuchKey"),
        sent: 113,
        total: Duration::from_millis(7),
        host_id: "holdall",
        ..AccessLogEntry::default()
    };
    let line = "79a5 pics [06/Feb/2019:00:00:38 +0000] - - 3E57 REST.GET.OBJECT - \"GET /pics/a%20b HTTP/1.1\" 404 NoSuchKey 113 - 7 \
        0 \"-\" \"-\" - holdall - - - - - - -";
    assert_eq!(entry.to_string(), line);
    // Values from a client cannot add a field or a line.
    entry.user_agent = Some("a\" 200 \"b".to_owned());
    entry.host = Some("a b".to_owned());
    entry.signed = Some("AuthHeader");
    let line = entry.to_string();
    assert!(line.contains("\"a%22 200 %22b\"") && line.ends_with("SigV4 - AuthHeader a+b - - -"), "{line}");
}

#[test]
fn operations_have_the_names_of_the_documentation() {
    for (method, operation, expected) in [
        ("PUT", Operation::PutObject, "REST.PUT.OBJECT"),
        ("PUT", Operation::CopyObject, "REST.COPY.OBJECT"),
        ("PUT", Operation::UploadPart, "REST.PUT.PART"),
        ("POST", Operation::DeleteObjects, "REST.POST.MULTI_OBJECT_DELETE"),
        ("GET", Operation::ListObjectsV2, "REST.GET.BUCKET"),
        ("GET", Operation::GetBucketLogging, "REST.GET.LOGGING_STATUS"),
    ] {
        assert_eq!(name("REST", method, operation), expected);
    }
}
