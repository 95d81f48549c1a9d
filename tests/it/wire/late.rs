//! Requests whose client has closed the connection, and replies before the server closes it.

use std::io::Read as _;
use std::io::Write as _;
use std::net::TcpStream;
use std::thread::sleep;
use std::time::Duration;

use crate::harness::client::Client;
use crate::harness::raw::RawConnection;
use crate::harness::server::Server;

const PAUSE: Duration = Duration::from_millis(50);

/// Sends a request without its last byte, lets `meanwhile` run, and then sends the rest and closes the sending side.
/// Returns the status of the reply.
fn overtaken(
    server: &Server,
    (method, target, body): (&str, &str, &str),
    meanwhile: impl FnOnce(&Client),
) -> u16 {
    let client = server.client();
    let request = format!("{}{body}", client.request(method, target).body(body).head());
    let (first, last) = request.split_at(request.len() - 1);
    let mut raw = RawConnection::connect(server.address());
    raw.send(first);
    sleep(PAUSE);
    meanwhile(&client);
    raw.send_last(last);
    raw.reply().status
}

#[test]
fn a_write_of_a_client_that_has_gone_does_not_replace_a_newer_one() {
    let server = Server::start();
    let client = server.client_with_bucket("bkt");
    let write = |client: &Client| assert_eq!(client.put("/bkt/a", "new").status, 200);
    for late in [("PUT", "/bkt/a", "old"), ("DELETE", "/bkt/a", "")] {
        assert_eq!(
            (overtaken(&server, late, write), client.get("/bkt/a").text()),
            (503, "new".to_owned()),
            "{late:?}"
        );
    }
    let delete = |client: &Client| assert_eq!(client.delete("/bkt/a").status, 204);
    assert_eq!(
        (overtaken(&server, ("PUT", "/bkt/a", "old"), delete), client.get("/bkt/a").status),
        (503, 404)
    );

    let tags =
        |value| format!("<Tagging><TagSet><Tag><Key>k</Key><Value>{value}</Value></Tag></TagSet></Tagging>");
    write(&client);
    for target in ["/bkt/a?tagging", "/bkt?tagging"] {
        let status =
            overtaken(&server, ("PUT", target, &tags("old")), |client| drop(client.put(target, tags("new"))));
        assert!(status == 503 && client.get(target).text().contains("new"), "{target}: {status}");
    }
}

#[test]
fn a_client_that_only_closes_its_sending_side_is_served() {
    let server = Server::start();
    let client = server.client_with_bucket("bkt");
    client.put("/bkt/a", "first");
    assert_eq!(
        overtaken(&server, ("PUT", "/bkt/a", "second"), |client| drop(client.put("/bkt/b", "other"))),
        200
    );
    let put = |body: &str| format!("{}{body}", client.request("PUT", "/bkt/a").body(body).head());
    let mut raw = RawConnection::connect(server.address());
    raw.send_last((0..20).map(|number| put(&number.to_string())).collect::<String>());
    assert!((0..20).all(|_| raw.reply().status == 200), "pipelined writes of one key");
    assert_eq!(client.get("/bkt/a").text(), "19");
}

#[test]
fn a_slow_reader_gets_its_reply_although_it_sends_another_request() {
    let server = Server::start();
    let client = server.client_with_bucket("bkt");
    let content = vec![7; 1_000_000];
    client.put("/bkt/file", content.clone());
    let mut stream = TcpStream::connect(server.address()).unwrap();
    stream
        .write_all(client.request("GET", "/bkt/file").header("connection", "close").head().as_bytes())
        .unwrap();
    for _ in 0..3 {
        sleep(Duration::from_millis(800));
        stream.write_all(client.request("HEAD", "/bkt/file").head().as_bytes()).unwrap();
    }
    let mut received = Vec::new();
    stream.read_to_end(&mut received).unwrap();
    assert!(received.ends_with(&content), "{} bytes arrived", received.len());
}
