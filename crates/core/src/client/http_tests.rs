#![allow(clippy::unwrap_used, reason = "tests")]

use std::io::Read as _;
use std::io::Write as _;
use std::net::TcpListener;

use bytes::Bytes;

use super::*;

/// Starts a server for one connection, which sends `reply` after each read. Returns its URL.
fn start_server(reply: &'static str) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        drop(listener);
        while stream.read(&mut [0; 4096]).is_ok_and(|length| length > 0) {
            let _ = stream.write_all(reply.as_bytes());
        }
    });
    url
}

fn get() -> OutgoingRequest {
    OutgoingRequest::new("GET", Vec::new(), "")
}

#[actix_rt::test]
async fn a_connection_serves_many_requests() {
    let (client, url) =
        (HttpClient::default(), start_server("HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok"));
    for _ in 0..3 {
        assert_eq!(client.fetch_document(&url, get).await.unwrap().body, "ok");
    }
}

#[actix_rt::test]
async fn a_body_without_a_length_is_not_taken_for_an_empty_one() {
    let response = HttpClient::default().request(&start_server("HTTP/1.1 200 OK\r\n\r\nsome"), get()).await;
    assert_eq!(response.unwrap().read().await.unwrap_err(), "the response has neither a length nor chunks");
}

#[actix_rt::test]
async fn content_must_have_the_length_of_its_request() {
    for content in ["123", "12345"] {
        let body = OutgoingBody::Stream(4, Box::pin(stream::iter([Ok(Bytes::from(content))])));
        let url = start_server("HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n");
        let sent =
            HttpClient::default().request(&url, OutgoingRequest { method: "PUT", body, ..get() }).await;
        assert!(sent.is_err(), "{content}");
    }
}

#[actix_rt::test]
async fn an_invalid_url_is_final() {
    for url in ["ftp://127.0.0.1:1", "127.0.0.1:1", "http://127.0.0.1:port", "http://127.0.0.1:1/a b"] {
        assert!(
            matches!(HttpClient::default().request(url, get()).await, Err(ClientError::Setup(_))),
            "{url}"
        );
    }
}

#[actix_rt::test]
async fn a_public_client_does_not_connect_to_this_machine() {
    let (client, url) =
        (HttpClient::default(), start_server("HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok"));
    for url in [url.clone(), url.replace("127.0.0.1", "localhost")] {
        let refused = client.public_only().request(&url, get()).await;
        assert!(
            matches!(&refused, Err(ClientError::Setup(why)) if why.contains("no public address")),
            "{url}"
        );
    }
    // The server accepts one connection, so it has had none.
    assert_eq!(client.fetch_document(&url, get).await.unwrap().body, "ok");
}

#[actix_rt::test]
async fn a_public_client_gives_its_proxy_only_a_checked_address() {
    let proxy = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = proxy.local_addr().unwrap().to_string();
    let proxies = Proxies::read(|name| name.starts_with("HTTP").then(|| url.clone()));
    let dialer = Dialer { tls: Connector::outgoing().unwrap(), proxies, is_public_only: true };
    // The resolver reads a decimal number as an IPv4 address: 10.0.0.1, and 11.0.0.1 below.
    for (uses_tls, host) in [(true, "10.0.0.1"), (true, "167772161"), (false, "11.0.0.1")] {
        let refused = dialer.connect(uses_tls, host, 443).await.unwrap_err();
        assert_eq!(refused.kind(), std::io::ErrorKind::PermissionDenied, "{host}");
    }
    let first_request = std::thread::spawn(move || {
        let mut request = [0; 21];
        proxy.accept().unwrap().0.read_exact(&mut request).map(|()| request).unwrap()
    });
    dialer.connect(true, "184549377", 443).await.unwrap_err();
    assert_eq!(&first_request.join().unwrap(), b"CONNECT 11.0.0.1:443 ");
}
