#![allow(clippy::unwrap_used, reason = "tests")]
//! The client with a server that follows the text protocol of NATS.

use std::io::BufRead as _;
use std::io::BufReader;
use std::io::Read as _;
use std::io::Write as _;
use std::net::TcpListener;

use super::*;
use crate::base::Timestamp;
use crate::brokers::connection::Connected;
use crate::jobs::EventSender as _;
use crate::jobs::SendError;

/// Starts a server for one connection that denies an account the subjects with these beginnings. Returns its address.
fn start(denied: &'static [&'static str]) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        let mut reader = BufReader::new(stream.try_clone().unwrap());
        let info =
            r#"{"server_id":"test","version":"2.10.0","proto":1,"headers":true,"max_payload":1048576}"#;
        write!(stream, "INFO {info}\r\n").unwrap();
        let mut line = String::new();
        while reader.read_line(&mut line).unwrap() > 0 {
            let words: Vec<&str> = line.split_whitespace().collect();
            let is_denied = |subject: &str| denied.iter().any(|start| subject.starts_with(start));
            match words[..] {
                ["PING"] => write!(stream, "PONG\r\n").unwrap(),
                ["SUB", subject, _] if is_denied(subject) => {
                    write!(stream, "-ERR 'Permissions Violation for Subscription to \"{subject}\"'\r\n")
                        .unwrap();
                }
                ["PUB", subject, length] => {
                    let mut body = vec![0; length.parse::<usize>().unwrap() + 2];
                    reader.read_exact(&mut body).unwrap();
                    if is_denied(subject) {
                        write!(stream, "-ERR 'Permissions Violation for Publish to \"{subject}\"'\r\n")
                            .unwrap();
                    }
                }
                _ => {}
            }
            line.clear();
        }
    });
    address
}

fn client(address: &str) -> Connected<Nats> {
    let target = EventTarget::parse("id", &format!("nats://{address}/photos?jetstream=false")).unwrap();
    Connected::new(Nats::new(target, crate::tls::Connector::outgoing().unwrap().0), &[address.to_owned()])
}

fn message() -> Message {
    Message {
        id: "1".to_owned(),
        key: "bucket/key".to_owned(),
        at: Timestamp::from_secs(1),
        event: "s3:ObjectCreated:Put",
        body: "{}".to_owned(),
    }
}

#[tokio::test]
async fn an_account_without_inboxes_gets_confirmations() {
    let client = client(&start(&["_INBOX."]));
    for _ in 0..3 {
        assert_eq!(client.send(&[message(), message()]).await, Ok(()));
    }
}

#[tokio::test]
async fn a_message_that_the_account_may_not_send_is_not_confirmed() {
    let client = client(&start(&["_INBOX.", "photos"]));
    let Err(SendError::Unavailable(reason)) = client.send(&[message()]).await else {
        panic!("it was confirmed")
    };
    assert!(reason.contains("Publish to \"photos\""), "{reason}");
}
