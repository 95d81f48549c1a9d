#![allow(clippy::unwrap_used, reason = "tests")]

use std::io::BufRead as _;
use std::io::BufReader;
use std::io::Read as _;
use std::io::Write as _;
use std::net::TcpListener;
use std::thread::JoinHandle;

use super::*;
use crate::auth::Secret;
use crate::client::mock_tests::LocalServer;
use crate::client::mock_tests::keys;
use crate::client::mock_tests::refusal;
use crate::client::mock_tests::reply;
use crate::sys::clock::SystemClock;

/// Starts an S3 server on the loopback interface that gives these answers, one on each connection. The thread
/// returns the heads of the requests.
fn start(answers: &'static [&'static str]) -> (BucketClient, JoinHandle<Vec<String>>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let endpoint = format!("http://{}", listener.local_addr().unwrap());
    let server = std::thread::spawn(move || answers.iter().map(|answer| serve(&listener, answer)).collect());
    let credentials = Credentials {
        access_key: "key".to_owned(),
        secret: Secret::new("secret".to_owned()),
        region: "us-east-1".to_owned(),
    };
    let bucket =
        RemoteBucket { endpoint, bucket: "cold".to_owned(), prefix: "deep/".to_owned(), credentials };
    (BucketClient::new(bucket, Arc::new(SystemClock)), server)
}

fn serve(listener: &TcpListener, answer: &str) -> String {
    let (mut stream, _) = listener.accept().unwrap();
    let mut reader = BufReader::new(stream.try_clone().unwrap());
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        assert!(reader.read_line(&mut head).unwrap() > 0, "{head}");
    }
    let head = head.to_ascii_lowercase();
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
    reader.read_exact(&mut vec![0; length.map_or(0, |length| length.parse().unwrap())]).unwrap();
    let length = answer.len();
    write!(stream, "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: {length}\r\n\r\n{answer}")
        .unwrap();
    head
}

#[actix_rt::test]
async fn objects_are_sent_with_their_md5() {
    let (client, server) = start(&[""]);
    client.put("name", vec![Bytes::from_static(b"hel"), Bytes::from_static(b"lo")]).await.unwrap();
    let heads = server.join().unwrap();
    assert!(heads[0].starts_with("put /cold/deep/name http/1.1\r\n"), "{heads:?}");
    assert!(heads[0].contains("\r\ncontent-md5: xufakrxlkna5cz2rebffkg==\r\n"), "{heads:?}");
}

#[actix_rt::test]
async fn a_page_without_names_is_not_the_end_of_a_listing() {
    const EMPTY: &str = "<ListBucketResult><IsTruncated>true</IsTruncated>\
                         <NextContinuationToken>a/b=</NextContinuationToken></ListBucketResult>";
    const LAST: &str = "<ListBucketResult><IsTruncated>false</IsTruncated>\
                        <Contents><Key>deep/x/1</Key></Contents></ListBucketResult>";
    let (client, server) = start(&[EMPTY, LAST]);
    assert_eq!(client.list("x/").await, Ok(vec!["x/1".to_owned()]));
    let heads = server.join().unwrap();
    let line = "get /cold?continuation-token=a%2fb%3d&list-type=2&prefix=deep%2fx%2f http/1.1\r\n";
    assert!(heads[1].starts_with(line), "{heads:?}");
}

#[actix_rt::test]
async fn a_listing_that_makes_no_progress_is_an_error() {
    const PAGE: &str = "<ListBucketResult><IsTruncated>true</IsTruncated>\
                        <NextContinuationToken>a</NextContinuationToken></ListBucketResult>";
    const CUT: &str = "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>";
    for answers in [&[PAGE, PAGE][..], &[CUT]] {
        let (client, server) = start(answers);
        assert!(client.list("x/").await.is_err());
        server.join().unwrap();
    }
}

#[actix_rt::test]
async fn a_storage_class_that_needs_a_restore_fails_the_write() {
    for (answer, requests) in [(reply(206, "", "x"), 3), (refusal(403, "InvalidObjectState"), 4)] {
        let s3 = LocalServer::start(move |request| match request.header("x-amz-storage-class") {
            "ARCHIVE" => reply(200, "", ""),
            _ => answer.clone(),
        });
        let (endpoint, credentials) = (s3.url.clone(), keys("key", "secret"));
        let bucket = RemoteBucket { endpoint, bucket: "cold".to_owned(), prefix: String::new(), credentials };
        let client = BucketClient::new(bucket, Arc::new(SystemClock)).with_storage_class(Some("ARCHIVE"));
        for _ in 0..2 {
            let error = client.put("name", vec![Bytes::from_static(b"x")]).await.err().unwrap_or_default();
            assert_eq!(error.contains("archive.remote_storage_class"), requests == 4, "{error}");
        }
        assert_eq!(s3.count(), requests);
    }
}
