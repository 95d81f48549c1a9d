#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::io::BufRead as _;
use std::io::BufReader;
use std::io::Read as _;
use std::io::Write as _;
use std::net::TcpListener;

use super::*;
use crate::base::Timestamp;
use crate::sys::timer;

/// Starts a server that confirms each message with the beginning of a reply, and keeps the connection open. Returns its address.
fn start() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        let mut open = Vec::new();
        for stream in listener.incoming() {
            let mut reader = BufReader::new(stream.unwrap());
            let mut head = String::new();
            while !head.ends_with("\r\n\r\n") {
                reader.read_line(&mut head).unwrap();
            }
            reader.read_exact(&mut [0; 2]).unwrap();
            write!(reader.get_mut(), "HTTP/1.1 200 OK\r\ncontent-length: 100\r\n\r\nthe beginning").unwrap();
            open.push(reader);
        }
    });
    address
}

#[actix_rt::test]
async fn a_reply_without_an_end_confirms_and_does_not_hold_up_the_next_message() {
    let target = EventTarget::parse("id", &format!("http://{}/hook", start())).unwrap();
    let webhook = Webhook::of(&target, &HttpClient::default()).unwrap();
    let message = |id: &str| Message {
        id: id.to_owned(),
        key: "bucket/key".to_owned(),
        at: Timestamp::from_secs(1),
        event: "s3:ObjectCreated:Put",
        body: "{}".to_owned(),
    };
    let messages = [message("1"), message("2")];
    let sent = timer::timeout(Duration::from_secs(20), webhook.send(&messages));
    assert_eq!(sent.await.expect("the reply holds up the queue"), Ok(()));
}

#[test]
fn only_redirects_of_the_same_request_to_the_same_server_are_followed() {
    for (status, location, expected) in [
        (307, "/hook/?a=b", Some("https://host:8/hook/?a=b")),
        (308, "https://host:8/new", Some("https://host:8/new")),
        (302, "/hook/", None),
        (307, "http://host:8/new", None),
        (307, "https://host:80/new", None),
        (307, "https://host:8@other/new", None),
        (307, "//other/new", None),
    ] {
        let headers = vec![("location".to_owned(), location.to_owned())];
        let reply = BufferedResponse { status, headers, ..BufferedResponse::default() };
        assert_eq!(redirect("https://host:8/hook", &reply).as_deref(), expected, "{location}");
    }
}
