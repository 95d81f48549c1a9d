#![allow(clippy::unwrap_used, reason = "tests")]

use std::net::TcpListener;

use super::*;
use crate::client::HttpClient;
use crate::client::OutgoingRequest;

fn response(status: u16, body: &'static str) -> BufferedResponse {
    BufferedResponse { status, headers: Vec::new(), body: body.into() }
}

fn error(status: u16, body: &'static str) -> ClientError {
    ErrorReply::new(response(status, body)).into()
}

#[test]
fn a_range_is_cut_out_if_the_server_ignores_it() {
    let read = |range| read_object(Ok(response(200, "0123456789")), range, "NoSuchKey").unwrap().unwrap();
    assert_eq!(read(None), "0123456789");
    assert_eq!(read(Some(3..5)), "34");
    assert_eq!(read(Some(8..20)), "89");
    assert_eq!(read(Some(15..20)), "");
    assert_eq!(read_object(Err(error(416, "")), Some(15..20), "NoSuchKey").unwrap().unwrap(), "");
    assert!(read_object(Err(error(404, "")), None, "NoSuchKey").is_err(), "another error code");
}

#[test]
fn only_a_missing_object_counts_as_deleted() {
    for (status, body, expected) in [
        (404, "<Error><Code>NoSuchKey</Code></Error>", true),
        (404, "\u{feff}<?xml version=\"1.0\"?><Error><Code>NoSuchKey</Code></Error>", true),
        (404, "<Error><Code>NoSuchBucket</Code></Error>", false),
        (404, "", false),
        (403, "", false),
    ] {
        assert_eq!(if_missing(error(status, body), "NoSuchKey").is_ok(), expected, "{status} {body}");
    }
}

#[test]
fn an_object_that_is_only_accepted_is_not_stored() {
    assert!(stored(response(200, ""), 200).is_ok() && stored(response(202, ""), 200).is_err());
}

#[actix_rt::test]
async fn a_server_that_never_answers_is_an_error() {
    // The system accepts connections for a listener that nobody reads from.
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (client, url) = (HttpClient::default(), format!("http://{}", listener.local_addr().unwrap()));
    let sent = [("GET", 0), ("PUT", 4 << 20), ("DELETE", 0)].map(async |(method, length)| {
        send(0, async || {
            client.request(&url, OutgoingRequest::new(method, Vec::new(), vec![0; length])).await
        })
        .await
    });
    for result in futures_util::future::join_all(sent).await {
        assert_eq!(result.unwrap_err().to_string(), "no response in time");
    }
}

#[test]
fn full_disks_and_quotas_are_recognised() {
    for (status, body, expected) in [
        (507, "", true),
        (507, "<Error><Code>XMinioStorageFull</Code></Error>", true),
        (400, "<Error><Code>XMinioAdminBucketQuotaExceeded</Code></Error>", true),
        (403, "<Error><Code>QuotaExceeded</Code></Error>", true),
        (
            403,
            "<Error><Code>AccessDenied</Code><Message>Bucket size quota is reached</Message></Error>",
            true,
        ),
        (403, "<Error><Code>AccessDenied</Code></Error>", false),
        (503, "<Error><Code>SlowDown</Code></Error>", false),
    ] {
        assert_eq!(is_full(&ErrorReply::new(response(status, body))), expected, "{status} {body}");
    }
}

#[tokio::test]
async fn a_probe_does_not_ask_a_busy_server_again() {
    for (status, body, is_ok, expected) in [
        (206, "x", true, 1),
        (404, "<Error><Code>NoSuchKey</Code></Error>", true, 1),
        (503, "", false, 1),
        (403, "", false, 1),
        (500, "", false, 2),
    ] {
        let attempts = std::cell::Cell::new(0);
        let request = async || {
            attempts.set(attempts.get() + 1);
            let body = Box::pin(stream::iter([Ok(Bytes::from(body))]));
            Ok(StreamedResponse { status, headers: Vec::new(), body })
        };
        assert_eq!(
            (probe("NoSuchKey", request).await.is_ok(), attempts.get()),
            (is_ok, expected),
            "{status}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn only_silence_ends_the_read_of_a_whole_object() {
    let with_pauses = async |pause: Duration| {
        let chunk = move |_| async move {
            timer::sleep(pause).await;
            Ok(Bytes::from("x"))
        };
        Ok(StreamedResponse {
            status: 200,
            headers: Vec::new(),
            body: stream::iter(0..10).then(chunk).boxed_local(),
        })
    };
    assert_eq!(fetch(async || with_pauses(BASE_TIME / 2).await).await.unwrap().body.len(), 10);
    assert!(fetch(async || with_pauses(BASE_TIME * 2).await).await.is_err());
}
