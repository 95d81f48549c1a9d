#![allow(clippy::unwrap_used, reason = "tests")]

use futures_util::stream;

use super::*;
use crate::client::text_header;

fn response(status: u16, header: (&str, &str), body: &[Result<&'static str, &str>]) -> StreamedResponse {
    let body: Vec<_> = body.iter().map(|chunk| chunk.map(Bytes::from).map_err(str::to_owned)).collect();
    let headers = vec![text_header(header.0, header.1)];
    StreamedResponse { status, headers, body: Box::pin(stream::iter(body)) }
}

/// Returns the chunks of at most four bytes, and the error after them.
async fn chunks(response: StreamedResponse, range: Range<u64>) -> String {
    let (mut body, mut all) = (RangeBody::new(response, &range, 4).unwrap(), Vec::new());
    loop {
        match body.next().await {
            Ok(Some(chunk)) => all.push(String::from_utf8(chunk.to_vec()).unwrap()),
            Ok(None) => return all.join("|"),
            Err(reason) => return format!("{}, then {reason}", all.join("|")),
        }
    }
}

#[tokio::test]
async fn a_range_arrives_in_chunks_of_equal_size() {
    let partial = || response(206, ("content-range", "bytes 1-9/10"), &[Ok("1"), Ok("234567"), Ok("89")]);
    assert_eq!(chunks(partial(), 1..10).await, "1234|5678|9");
    assert_eq!(chunks(partial(), 1..50).await, "1234|5678|9", "the object ends within the range");
    assert!(RangeBody::new(partial(), &(2..10), 4).is_err());
}

#[tokio::test]
async fn a_range_is_cut_out_of_a_complete_object() {
    for header in [("content-length", "10"), ("transfer-encoding", "chunked")] {
        let whole = || response(200, header, &[Ok("01"), Ok("23456"), Ok("789")]);
        assert_eq!(chunks(whole(), 3..8).await, "3456|7");
        assert_eq!(chunks(whole(), 8..20).await, "89");
        assert_eq!(chunks(whole(), 15..20).await, "");
    }
}

#[tokio::test]
async fn a_response_that_ends_early_is_an_error_after_its_bytes() {
    let header = ("content-range", "bytes 0-9/10");
    assert_eq!(
        chunks(response(206, header, &[Ok("01234"), Err("reset")]), 0..10).await,
        "0123|4, then reset"
    );
    let short = chunks(response(206, header, &[Ok("01234")]), 0..10).await;
    assert_eq!(short, "0123|4, then the response ends before its range");
}

#[tokio::test]
async fn a_response_that_stops_is_an_error_after_its_bytes() {
    let mut stopping = response(206, ("content-range", "bytes 0-9/10"), &[Ok("01")]);
    stopping.body = Box::pin(stopping.body.chain(stream::pending()));
    assert_eq!(chunks(stopping, 0..10).await, "01, then the server sends nothing");
}
