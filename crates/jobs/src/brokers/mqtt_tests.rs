#![allow(clippy::unwrap_used, reason = "tests")]
//! The client with brokers that behave as Mosquitto and NATS do not. conformance/events tests those two.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::net::TcpListener;

use super::*;
use crate::brokers::tests::client_of;
use crate::brokers::tests::messages;
use crate::jobs::SendError;

const ACCEPTED_V3: &[u8] = &[0x20, 2, 0, 0];
const ACCEPTED_V5: &[u8] = &[0x20, 3, 0, 0, 0];
const CLOSED: &[u8] = &[];

/// Starts a broker that answers each connection with the next of `answers`, and each message whose body ends with `q` with "quota
/// exceeded". After `!` it closes the connection. Returns its URL, and a log of the versions of connections and the last letters of messages.
async fn start(answers: &'static [&'static [u8]]) -> (String, Arc<Mutex<String>>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (url, log) =
        (format!("mqtt://{}/t", listener.local_addr().unwrap()), Arc::new(Mutex::new(String::new())));
    let shared = Arc::clone(&log);
    tokio::spawn(async move {
        for answer in answers {
            let socket = BufStream::new(Socket::Plain(listener.accept().await.unwrap().0));
            let peer = MqttConnection {
                socket,
                version: MqttVersion::V5,
                window: 0,
                packet_bytes_max: 0,
                is_new: true,
            };
            tokio::spawn(serve(peer, answer, Arc::clone(&shared)));
        }
    });
    (url, log)
}

async fn serve(mut peer: MqttConnection, answer: &[u8], log: Arc<Mutex<String>>) {
    let level = peer.read().await.unwrap().parts().1[6];
    log.lock().push(if level == 5 { '5' } else { '3' });
    peer.write(answer).await.unwrap();
    while answer != CLOSED
        && let Ok(packet) = peer.read().await
    {
        let &[0, 1, b't', high, low, .., last] = packet.parts().1 else { panic!("this is no message") };
        log.lock().push(char::from(last));
        if last == b'!' {
            return;
        }
        let answer = if last == b'q' { vec![0x40, 3, high, low, 0x97] } else { vec![0x40, 2, high, low] };
        peer.write(&answer).await.unwrap();
    }
}

#[tokio::test]
async fn only_a_broker_without_version_5_gets_the_old_version() {
    let cases: [(&'static [&'static [u8]], &str); 4] = [
        (&[&[0x20, 2, 0, 1], ACCEPTED_V3], "53a"),
        (&[&[0x20, 3, 0, 0x84, 0], ACCEPTED_V3], "53a"),
        (&[CLOSED, ACCEPTED_V3, CLOSED], "535a"),
        (&[ACCEPTED_V5], "5a"),
    ];
    for (answers, expected) in cases {
        let (url, log) = start(answers).await;
        assert_eq!(client_of(&url).unwrap().send(&messages(&["a"])).await, Ok(()));
        assert_eq!(*log.lock(), expected);
    }
}

#[tokio::test]
async fn a_broker_that_was_starting_gets_version_5() {
    let (url, _) = start(&[CLOSED, ACCEPTED_V3, ACCEPTED_V5]).await;
    let target = EventTarget::parse("id", &url).unwrap();
    let mqtt = Mqtt::new(target.clone(), crate::tls::Connector::outgoing().unwrap().0);
    assert!(mqtt.connect(&target.hosts[0]).await.unwrap().version == MqttVersion::V5);
}

#[tokio::test]
async fn a_refused_connection_is_explained_and_not_tried_with_the_old_version() {
    let cases: [(&'static [&'static [u8]], &str, &str); 3] = [
        (&[&[0x20, 3, 0, 0x86, 0], ACCEPTED_V3], "", "wrong user name or password"),
        (&[&[0x20, 2, 0, 1], ACCEPTED_V3], "?version=5", "does not support this version"),
        (&[&[0x20, 5, 0, 0, 2, 0x24, 0], ACCEPTED_V3], "", "quality of service 0"),
    ];
    for (answers, query, part) in cases {
        let (url, log) = start(answers).await;
        let outcome = client_of(&format!("{url}{query}")).unwrap().send(&messages(&["a"])).await;
        assert!(
            matches!(&outcome, Err(SendError::Unavailable(reason)) if reason.contains(part)),
            "{outcome:?}"
        );
        assert_eq!(*log.lock(), "5");
    }
}

#[tokio::test]
async fn only_the_message_above_the_quota_is_sent_again() {
    let (url, log) = start(&[ACCEPTED_V5]).await;
    let client = client_of(&url).unwrap();
    for _ in 0..2 {
        let outcome = client.send(&messages(&["a", "q", "b"])).await;
        assert!(
            matches!(&outcome, Err(SendError::Unavailable(reason)) if reason.contains("quota")),
            "{outcome:?}"
        );
    }
    assert_eq!(*log.lock(), "5aqbq");
}

#[tokio::test]
async fn a_message_above_the_limit_of_the_broker_is_refused_alone() {
    // The maximum size of a packet is 20 bytes.
    let (url, log) = start(&[&[0x20, 8, 0, 0, 5, 0x27, 0, 0, 0, 20]]).await;
    let outcome = client_of(&url).unwrap().send(&messages(&[&"x".repeat(20), "a"])).await;
    assert!(
        matches!(&outcome, Err(SendError::Refused(reason)) if reason.contains("too large")),
        "{outcome:?}"
    );
    assert_eq!(*log.lock(), "5a");
}

#[tokio::test]
async fn a_message_after_which_an_old_broker_closes_the_connection_blocks_no_other() {
    let (url, log) = start(&[ACCEPTED_V3, ACCEPTED_V3]).await;
    let client = client_of(&format!("{url}?version=3.1.1")).unwrap();
    assert!(matches!(client.send(&messages(&["!"])).await, Err(SendError::Refused(_))));
    assert_eq!(client.send(&messages(&["a"])).await, Ok(()));
    assert_eq!(*log.lock(), "3!3a");
}

#[tokio::test]
async fn a_large_message_is_sent_to_a_broker_without_a_limit() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("mqtt://{}/t", listener.local_addr().unwrap());
    let body = format!("{}z", "x".repeat(2 * PACKET_BYTES_MAX));
    tokio::spawn(async move {
        let socket = BufStream::new(Socket::Plain(listener.accept().await.unwrap().0));
        let mut peer =
            MqttConnection { socket, version: MqttVersion::V5, window: 0, packet_bytes_max: 0, is_new: true };
        peer.read().await.unwrap();
        peer.write(ACCEPTED_V5).await.unwrap();
        peer.socket.read_exact(&mut vec![0; 2 * PACKET_BYTES_MAX]).await.unwrap();
        while peer.socket.read_u8().await.unwrap() != b'z' {}
        peer.write(&[0x40, 2, 0, 1]).await.unwrap();
    });
    assert_eq!(client_of(&url).unwrap().send(&messages(&[&body])).await, Ok(()));
}
