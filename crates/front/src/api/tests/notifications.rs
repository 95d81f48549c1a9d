//! Events that requests cause.

use super::Server;

#[actix_rt::test]
async fn an_event_contains_caller_and_request_id() {
    let server = Server::with_bucket().await;
    let event_elements: String = ["Created:*", "Removed:*", "Tagging:*"]
        .iter()
        .map(|event| format!("<Event>s3:Object{event}</Event>"))
        .collect();
    let rule = format!(
        "<NotificationConfiguration><QueueConfiguration><Queue>arn:aws:sqs:us-east-1:000000000000:q</Queue>{event_elements}\
         </QueueConfiguration></NotificationConfiguration>"
    );
    assert_eq!(server.send("PUT", "/bkt?notification", &[], rule.as_bytes()).await.status, 200);
    let tags = b"<Tagging><TagSet><Tag><Key>a</Key><Value>1</Value></Tag></TagSet></Tagging>";
    let copied = [("x-amz-copy-source", "/bkt/k")];
    // The source does not have this checksum, so the data is written again.
    let rewritten = [("x-amz-copy-source", "/bkt/k"), ("x-amz-checksum-algorithm", "SHA256")];
    let mut expected = Vec::new();
    for (kind, method, uri, headers, body) in [
        ("ObjectCreated:Put", "PUT", "/bkt/k", &[][..], &b"x"[..]),
        ("ObjectCreated:Copy", "PUT", "/bkt/copy", &copied[..], b""),
        ("ObjectCreated:Copy", "PUT", "/bkt/copy", &rewritten[..], b""),
        ("ObjectTagging:Put", "PUT", "/bkt/k?tagging", &[], tags),
        ("ObjectTagging:Delete", "DELETE", "/bkt/k?tagging", &[], b""),
        ("ObjectRemoved:Delete", "DELETE", "/bkt/k", &[], b""),
    ] {
        let response = server.send(method, uri, headers, body).await;
        assert!(response.status < 300, "{kind}: {}", response.text());
        expected.push((format!("s3:{kind}"), response.header("x-amz-request-id").unwrap().to_owned()));
    }
    let events = server.fixture.store.job_state().events(None, 100).await.unwrap();
    assert!(events.iter().all(|(_, event)| event.record.principal.as_deref() == Some("000000000000")));
    let events = events.into_iter().map(|(_, event)| event.record);
    let events: Vec<_> =
        events.map(|event| (event.kind.name().to_owned(), event.request_id.unwrap().to_string())).collect();
    assert_eq!(events, expected);
}
