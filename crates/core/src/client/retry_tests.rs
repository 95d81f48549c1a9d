#![allow(clippy::unwrap_used, reason = "tests")]

use std::cell::Cell;

use super::*;
use crate::client::BufferedResponse;
use crate::client::ErrorReply;

fn status(status: u16, code: &str, headers: &[(&str, &str)]) -> ClientError {
    let headers = headers.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    let body = format!("<Error><Code>{code}</Code></Error>").into();
    ErrorReply::new(BufferedResponse { status, headers, body }).into()
}

#[tokio::test]
async fn only_transient_errors_are_repeated() {
    let retries =
        Retries { first_pause: Duration::from_millis(1), patience: Duration::ZERO, ..Retries::STORAGE };
    for (error, expected) in [
        (ClientError::Unavailable("the connection ended".to_owned()), 3),
        (status(503, "", &[]), 3),
        (status(429, "", &[("retry-after", "soon")]), 3),
        (status(400, "RequestTimeout", &[]), 3),
        (status(503, "SlowDown", &[("retry-after", "3600")]), 1),
        (status(400, "BadDigest", &[]), 1),
        (status(403, "", &[]), 1),
        (status(501, "NotImplemented", &[]), 1),
        (ClientError::Setup("invalid peer certificate".to_owned()), 1),
    ] {
        let attempts = Cell::new(0);
        let attempt = async || {
            attempts.set(attempts.get() + 1);
            Err::<(), _>(error.clone())
        };
        assert_eq!(retries.run(attempt).await.unwrap_err().to_string(), error.to_string());
        assert_eq!(attempts.get(), expected, "{error}");
    }
}

#[tokio::test]
async fn a_server_that_throttles_gets_more_attempts_for_a_limited_time() {
    let (first_pause, patience) = (Duration::from_millis(1), Duration::from_millis(100));
    let retries = Retries { first_pause, patience, ..Retries::STORAGE };
    for (error, expected) in
        [(status(503, "SlowDown", &[]), 8..=9), (status(429, "", &[]), 8..=9), (status(500, "", &[]), 3..=3)]
    {
        let attempts = Cell::new(0);
        let attempt = async || {
            attempts.set(attempts.get() + 1);
            Err::<(), _>(error.clone())
        };
        assert!(retries.run(attempt).await.is_err());
        assert!(expected.contains(&attempts.get()), "{error}: {}", attempts.get());
    }
}

#[test]
fn the_pause_is_a_number_of_seconds_or_a_date() {
    let date = ("date", "Wed, 21 Oct 2015 07:28:00 GMT");
    for (code, value, seconds) in [
        (503, "7", Some(7)),
        (429, "Wed, 21 Oct 2015 07:28:09 GMT", Some(9)),
        (503, "Wed, 21 Oct 2015 07:27:00 GMT", Some(0)),
        (503, "-1", None),
        (403, "7", None),
    ] {
        let pause = status(code, "", &[date, ("retry-after", value)]).retry_after();
        assert_eq!(pause, seconds.map(Duration::from_secs), "{code} {value}");
    }
}

#[test]
fn a_server_that_expects_tls_is_recognised() {
    let body = "Client sent an HTTP request to an HTTPS server.\n".into();
    let reply = crate::client::ErrorReply::new(crate::client::BufferedResponse {
        status: 400,
        headers: Vec::new(),
        body,
    });
    assert!(reply.to_string().contains("https://"), "{reply}");
}
