#![allow(clippy::unwrap_used, reason = "tests")]

use parking_lot::Mutex;

use super::*;
use crate::client::mock_tests::LocalServer;
use crate::client::mock_tests::LocalSts;
use crate::client::mock_tests::SeenRequest;
use crate::client::mock_tests::environment;
use crate::client::mock_tests::keys;
use crate::client::mock_tests::refusal;
use crate::client::mock_tests::reply;
use crate::sys::clock::SystemClock;

/// More than the sockets take before the server reads.
const LARGE: usize = 32 << 20;

const REGION: &str = "x-amz-bucket-region: eu-west-1\r\n";

fn endpoint(server: &LocalServer, access_key: &str, secret: &str) -> S3Endpoint {
    S3Endpoint { endpoint: server.url.clone(), credentials: keys(access_key, secret) }
}

fn small(method: &'static str, bucket: &str) -> OutgoingRequest {
    let body = OutgoingBody::Bytes(if method == "PUT" { "content" } else { "" }.into());
    S3Request { body, ..S3Request::new(method, bucket, "key") }.encode()
}

fn streamed(length: usize) -> OutgoingRequest {
    let body = OutgoingBody::Stream(length as u64, Box::pin(stream::iter([Ok(vec![7; length].into())])));
    S3Request { body, ..S3Request::new("PUT", "far", "key") }.encode()
}

async fn send(client: &S3Client, server: &S3Endpoint, request: OutgoingRequest) -> Result<(), ClientError> {
    client.request(server, request).await?.success().await.map(drop)
}

fn accept(request: &SeenRequest) -> String {
    if request.is_signed() { reply(200, "", "") } else { refusal(403, "SignatureDoesNotMatch") }
}

/// Starts a server whose bucket `far` is in eu-west-1. Its other buckets are in us-east-1.
fn with_far_bucket(answer: String) -> LocalServer {
    LocalServer::start(move |request| match (request.target.starts_with("/far"), request.scope().1) {
        (true, "eu-west-1") | (false, "us-east-1") => accept(request),
        _ => answer.clone(),
    })
}

#[actix_rt::test]
async fn a_request_is_signed_again_for_the_region_of_its_bucket() {
    let malformed = "<Error><Code>AuthorizationHeaderMalformed</Code><Region>eu-west-1</Region></Error>";
    for (method, answer) in [
        ("PUT", reply(301, REGION, "<Error><Code>PermanentRedirect</Code></Error>")),
        ("GET", reply(307, REGION, "<Error><Code>TemporaryRedirect</Code></Error>")),
        ("PUT", reply(400, "", malformed)),
        ("HEAD", reply(400, REGION, "")),
    ] {
        let (s3, client) = (with_far_bucket(answer), S3Client::new(Arc::new(SystemClock)));
        let server = endpoint(&s3, "key", "secret/key");
        for (bucket, requests) in [("far", 2), ("far", 3), ("near", 4)] {
            send(&client, &server, small(method, bucket)).await.unwrap();
            assert_eq!(s3.count(), requests, "{method} {bucket}");
        }
    }
}

#[actix_rt::test]
async fn a_stream_reaches_the_region_at_the_next_attempt() {
    for length in [100, LARGE] {
        let (s3, client) = (with_far_bucket(reply(301, REGION, "")), S3Client::new(Arc::new(SystemClock)));
        let server = endpoint(&s3, "key", "secret/key");
        let error = send(&client, &server, streamed(length)).await.unwrap_err();
        assert!(error.is_transient() && error.to_string().contains("eu-west-1"), "{error}");
        send(&client, &server, streamed(length)).await.unwrap();
        assert_eq!(s3.seen.lock().last().unwrap().body.len(), length);
    }
}

#[actix_rt::test]
async fn a_redirect_to_another_host_is_explained_and_not_followed() {
    let other = LocalServer::start(accept);
    for (region, advice) in [(REGION, "and the region eu-west-1"), ("", "set the endpoint and the region")] {
        let headers = format!("{region}location: {}/far/key\r\n", other.url);
        let (s3, client) =
            (LocalServer::start(move |_| reply(307, &headers, "")), S3Client::new(Arc::new(SystemClock)));
        for method in ["GET", "HEAD"] {
            let error =
                send(&client, &endpoint(&s3, "key", "secret/key"), small(method, "far")).await.unwrap_err();
            let message = error.to_string();
            assert!(
                !error.is_transient() && message.contains(advice) && message.contains(&other.url),
                "{message}"
            );
        }
    }
    assert_eq!(other.count(), 0);
}

#[actix_rt::test]
async fn a_server_that_always_names_another_region_gets_three_requests() {
    let s3 = LocalServer::start(|request| {
        reply(301, &format!("x-amz-bucket-region: {}0\r\n", request.scope().1), "")
    });
    let client = S3Client::new(Arc::new(SystemClock));
    assert!(send(&client, &endpoint(&s3, "key", "secret/key"), small("GET", "far")).await.is_err());
    assert_eq!(s3.count(), 3);
}

/// Starts a server that wants the session token of each key, and returns it with the list of expired keys.
fn with_sessions() -> (LocalServer, Arc<Mutex<Vec<String>>>) {
    let expired = Arc::new(Mutex::new(Vec::new()));
    let list = Arc::clone(&expired);
    let server = LocalServer::start(move |request| match request.scope().0.to_owned() {
        key if request.header("x-amz-security-token") != format!("token/{key}+=") => {
            refusal(403, "InvalidAccessKeyId")
        }
        key if list.lock().contains(&key) => refusal(400, "ExpiredToken"),
        _ if request.target.starts_with("/private") => refusal(403, "AccessDenied"),
        _ => accept(request),
    });
    (server, expired)
}

#[actix_rt::test]
async fn credentials_that_a_server_calls_expired_are_renewed_once() {
    let (sts, (s3, expired)) = (LocalSts::start(), with_sessions());
    let client = S3Client { own_credentials: sts.environment(), ..S3Client::new(sts.clock.clone()) };
    let server = endpoint(&s3, "environment", "");
    let expire = |number: usize| {
        assert_eq!(sts.server.count(), number);
        expired.lock().push(format!("ASIA{number}"));
        sts.wait(Duration::from_secs(60));
    };
    assert_eq!(send(&client, &server, small("GET", "private")).await.unwrap_err().code(), "AccessDenied");
    for (number, method) in [(1, "PUT"), (2, "HEAD")] {
        expire(number);
        let all =
            futures_util::future::join_all((0..8).map(|_| send(&client, &server, small(method, "far"))));
        assert!(all.await.iter().all(Result::is_ok), "{method}");
    }
    for (number, length) in [(3, 100), (4, LARGE)] {
        expire(number);
        let error = send(&client, &server, streamed(length)).await.unwrap_err();
        assert!(error.is_transient() && error.to_string().contains("ExpiredToken"), "{error}");
        send(&client, &server, streamed(length)).await.unwrap();
    }
    // A server that refuses all credentials causes no flood of calls.
    expire(5);
    expired.lock().push("ASIA6".to_owned());
    for _ in 0..4 {
        assert!(send(&client, &server, small("GET", "far")).await.is_err());
    }
    assert_eq!(sts.server.count(), 6);
}

#[actix_rt::test]
async fn variables_sign_only_where_they_are_asked_for() {
    let (s3, expired) = with_sessions();
    let own_credentials = environment(&[
        ("AWS_ACCESS_KEY_ID", "OWN"),
        ("AWS_SECRET_ACCESS_KEY", "secret/OWN"),
        ("AWS_SESSION_TOKEN", "token/OWN+="),
    ]);
    let client = S3Client { own_credentials, ..S3Client::new(Arc::new(SystemClock)) };
    for (access_key, secret) in [("key", "secret/key"), ("", ""), ("environment", "secret")] {
        let error = send(&client, &endpoint(&s3, access_key, secret), small("GET", "far")).await.unwrap_err();
        assert_eq!(error.code(), "InvalidAccessKeyId");
        assert_eq!(s3.seen.lock().pop().unwrap().header("x-amz-security-token"), "");
    }
    let server = endpoint(&s3, "environment", "");
    send(&client, &server, small("GET", "far")).await.unwrap();
    expired.lock().push("OWN".to_owned());
    let error = send(&client, &server, small("GET", "far")).await.unwrap_err().to_string();
    assert!(error.contains("ExpiredToken") && error.contains("from AWS_ACCESS_KEY_ID"), "{error}");
    assert_eq!(s3.count(), 2);
}
