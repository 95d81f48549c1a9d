#![allow(clippy::unwrap_used, reason = "tests")]

use std::cell::Cell;

use super::*;

fn refused(status: u16, code: &str) -> RequestError {
    let (path, message) = ("/b/k".to_owned(), "text".to_owned());
    RequestError::Refused { method: "PUT", path, status, code: code.to_owned(), message }
}

#[tokio::test]
async fn requests_are_repeated_until_the_server_is_back() {
    let left = Cell::new(3);
    let attempt = async || match left.replace(left.get() - 1) {
        0 => Ok(7),
        1 => Err(RequestError::Unavailable("no connection".to_owned())),
        2 => Err(refused(503, "SlowDown")),
        _ => Err(refused(500, "")),
    };
    assert_eq!(persist(attempt).await, Ok(7));
    let error = persist(async || Err::<(), _>(refused(403, "AccessDenied"))).await.unwrap_err();
    assert_eq!(error.to_string(), "PUT /b/k: 403 AccessDenied text");
}

/// A damaged object must not stop the import, and a server that restarts must not make objects fail.
#[tokio::test]
async fn a_version_that_cannot_be_read_is_given_up() {
    let broken = async || Err::<(), _>(RequestError::Unavailable("the connection ended".to_owned()));
    let error = repeat(broken, async || Ok(())).await.unwrap_err();
    assert_eq!(error.to_string(), "8 attempts have failed: the connection ended");
    let away = async || Err(RequestError::Unavailable("away".to_owned()));
    assert_eq!(repeat(broken, away).await, Err(RequestError::Unavailable("away".to_owned())));
    assert!(repeat(async || Err::<(), _>(refused(403, "")), away).await.unwrap_err().has_status(403));
}
