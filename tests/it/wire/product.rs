//! HTTP behaviour of the complete server.

use std::time::Duration;

use holdall::auth::sign::SignedPayload;
use holdall::base::Timestamp;

use crate::harness::client::Client;
use crate::harness::raw::RawConnection;
use crate::harness::server::Server;

/// MD5 of the document below.
const MD5: &str = "VUxjCEXWiErKatrg6+J0xA==";

const SHORT_WAIT: Duration = Duration::from_millis(300);

fn short_timeouts() -> Server {
    Server::with(1, |config| {
        config.limits.header_timeout = Duration::from_secs(1);
        config.limits.body_idle_timeout = Duration::from_secs(1);
    })
}

fn stored(client: &Client, target: &str) -> Vec<u8> {
    let reply = client.get(target);
    assert_eq!(reply.status, 200, "{reply:?}");
    reply.body
}

#[test]
fn continue_is_sent_after_the_signature_was_verified() {
    let server = Server::start();
    let client = server.client_with_bucket("expecting");
    let put = |client: &Client| {
        let request = client.request("PUT", "/expecting/key").header("expect", "100-continue").body("hello");
        let head = request.head();
        let mut raw = RawConnection::connect(server.address());
        raw.send(head);
        raw
    };
    let mut raw = put(&client);
    assert_eq!(raw.reply().status, 100);
    raw.send("hello");
    assert_eq!(raw.reply().status, 200);
    assert_eq!(stored(&client, "/expecting/key"), b"hello");

    let attacker = Client::new(server.address(), crate::harness::server::ACCESS_KEY, "another-secret-key");
    let mut raw = put(&attacker);
    let reply = raw.reply();
    assert_eq!((reply.status, reply.code().as_str()), (403, "SignatureDoesNotMatch"));
    assert_eq!(reply.header("connection"), Some("close"));
    assert!(raw.closes(Duration::from_secs(3)));
}

#[test]
fn an_error_can_be_read_while_the_body_is_still_sent() {
    let server = Server::start();
    let client = server.client();
    let request = client
        .request("PUT", "/missing-bucket/key")
        .payload(SignedPayload::Unsigned)
        .header("content-length", "500000000");
    let mut raw = RawConnection::connect(server.address());
    raw.send(request.head());
    for _ in 0..100 {
        if raw.try_send([b'x'; 65536]).is_err() {
            break;
        }
    }
    assert_eq!(raw.reply().code(), "NoSuchBucket");
}

#[test]
fn incomplete_and_stalled_uploads_change_nothing() {
    let server = short_timeouts();
    let client = server.client_with_bucket("cutting");
    for size in [1600, 1_600_000] {
        assert_eq!(client.put("/cutting/key", "old").status, 200);
        let head = client
            .request("PUT", "/cutting/key")
            .payload(SignedPayload::Unsigned)
            .header("content-length", &size.to_string())
            .head();
        for sixteenth in 0..16 {
            let mut raw = RawConnection::connect(server.address());
            raw.send(&head);
            raw.send(vec![b'n'; size / 16 * sixteenth]);
            raw.finish();
            let reply = raw.reply();
            assert_eq!((reply.status, reply.code().as_str()), (400, "IncompleteBody"), "{sixteenth}");
        }
        let mut raw = RawConnection::connect(server.address());
        raw.send(&head);
        raw.send(vec![b'n'; size / 2]);
        let reply = raw.reply();
        assert_eq!((reply.status, reply.code().as_str()), (400, "RequestTimeout"));
        assert!(raw.closes(Duration::from_secs(3)));
        assert_eq!(stored(&client, "/cutting/key"), b"old");
    }
}

#[test]
fn a_slow_head_gets_an_s3_error() {
    let server = short_timeouts();
    let mut raw = RawConnection::connect(server.address());
    raw.drip("GET / HTTP/1.1\r\nhost: h", Duration::from_millis(100));
    assert_eq!(raw.reply().code(), "RequestTimeout");
}

#[test]
fn bytes_are_stored_as_they_were_sent() {
    let server = Server::start();
    let client = server.client_with_bucket("codings");
    let bomb = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3, 0xff, 0xff, 0xff];
    let reply = client.request("PUT", "/codings/key").header("content-encoding", "gzip").body(bomb).send();
    assert_eq!(reply.status, 200, "{reply:?}");
    let reply = client.get("/codings/key");
    assert_eq!((reply.body.as_slice(), reply.header("content-encoding")), (bomb.as_slice(), Some("gzip")));
}

#[test]
fn bodies_of_any_length_arrive_in_any_packets() {
    let server = Server::start();
    let client = server.client_with_bucket("lengths");
    let mut raw = RawConnection::connect(server.address());
    for (length, packet) in [
        (16_383, 5_000),
        (16_384, 5_000),
        (65_536, 1_000),
        (65_537, 70_000),
        (600_000, 9_000),
        (2_000_000, 300_000),
    ] {
        let body: Vec<u8> = (0..length).map(|at| (at * 7 + at / 251) as u8).collect();
        let request = client.request("PUT", "/lengths/key").payload(SignedPayload::Unsigned);
        raw.send(request.header("content-length", &length.to_string()).head());
        for packet in body.chunks(packet) {
            raw.send(packet);
        }
        let reply = raw.reply();
        assert_eq!((reply.status, reply.header("connection")), (200, None), "{length}: {reply:?}");
        assert!(stored(&client, "/lengths/key") == body, "{length}");
    }
}

#[test]
fn many_short_metadata_headers_are_kept() {
    let server = Server::start();
    let client = server.client_with_bucket("metadata");
    let mut request = client.request("PUT", "/metadata/key").body("x");
    for number in 0..120 {
        request = request.header(&format!("x-amz-meta-{number}"), &format!("v{number}"));
    }
    let reply = request.send();
    assert_eq!(reply.status, 200, "{reply:?}");
    let reply = client.head("/metadata/key");
    for number in 0..120 {
        assert_eq!(reply.header(&format!("x-amz-meta-{number}")), Some(format!("v{number}").as_str()));
    }
}

#[test]
fn a_smuggled_request_stores_nothing() {
    let server = Server::start();
    let client = server.client_with_bucket("smuggling");
    let second = client.request("PUT", "/smuggling/second").body("x");
    let second = second.head() + "x";
    for framing in [
        "content-length: 5\r\ntransfer-encoding: chunked",
        "content-length: +5",
        "transfer-encoding: xchunked",
    ] {
        let mut raw = RawConnection::connect(server.address());
        raw.send(format!("PUT /smuggling/first HTTP/1.1\r\nhost: h\r\n{framing}\r\n\r\n0\r\n\r\n"));
        let _ = raw.try_send(&second);
        assert_eq!(raw.reply().code(), "BadRequest", "{framing}");
        assert!(raw.closes(Duration::from_secs(3)));
    }
    // A request inside a body is part of that body.
    let mut raw = RawConnection::connect(server.address());
    raw.send(client.request("PUT", "/smuggling/first").body(second.clone()).head());
    raw.send(&second);
    assert_eq!(raw.reply().status, 200);
    raw.stays_silent(SHORT_WAIT);
    assert_eq!(client.head("/smuggling/second").status, 404);
}

#[test]
fn head_errors_have_no_body() {
    let server = Server::start();
    let client = server.client_with_bucket("heads");
    let mut raw = RawConnection::connect(server.address());
    for (target, status) in [("/heads/missing", 404), ("/missing-bucket", 404), ("/heads", 200)] {
        let reply = client.request("HEAD", target).send_on(&mut raw);
        assert_eq!(reply.status, status, "{target}");
        assert_eq!(reply.header("transfer-encoding"), None);
        assert!(reply.header("content-length").is_some(), "{target}: {reply:?}");
    }
}

#[test]
fn a_stop_waits_for_running_uploads() {
    let mut server = Server::with(1, |config| config.listen.workers = 1);
    let client = server.client_with_bucket("stopping");
    let body = vec![b'x'; 200_000];
    let head =
        client.request("PUT", "/stopping/key").header("expect", "100-continue").body(body.clone()).head();
    let mut raw = RawConnection::connect(server.address());
    raw.send(head);
    assert_eq!(raw.reply().status, 100);
    raw.send(&body[..100_000]);
    let mut idle = RawConnection::connect(server.address());
    assert_eq!(client.request("HEAD", "/stopping").send_on(&mut idle).status, 200);
    let sender = std::thread::spawn(move || {
        assert!(idle.closes(Duration::from_secs(60)), "the stop reaches the worker");
        raw.send(&body[100_000..]);
        raw.reply()
    });
    server.stop();
    let reply = sender.join().unwrap();
    assert_eq!((reply.status, reply.header("connection")), (200, Some("close")), "{reply:?}");
    server.resume();
    assert_eq!(stored(&server.client(), "/stopping/key").len(), 200_000);
}

#[test]
fn objects_survive_a_restart() {
    let mut server = Server::with(3, |_| {});
    let client = server.client_with_bucket("restarting");
    assert_eq!(client.put("/restarting/key", vec![b'x'; 100_000]).status, 200);
    assert!(server.volume(2).read_dir().unwrap().count() > 0, "the third volume is not used");
    server.restart();
    let client = server.client();
    assert_eq!(stored(&client, "/restarting/key").len(), 100_000);
    let target = client.presign("GET", "/restarting/key", Duration::from_secs(60));
    assert_eq!(client.request("GET", &target).anonymous().send().status, 200);
    assert_eq!(client.request("GET", "/restarting/key").anonymous().send().code(), "AccessDenied");
    let skewed = Timestamp::from_secs(1_500_000_000);
    assert_eq!(client.request("GET", "/restarting/key").at(skewed).send().code(), "RequestTimeTooSkewed");
    let document = "<Delete><Object><Key>key</Key></Object></Delete>";
    let reply =
        client.request("POST", "/restarting?delete=").header("content-md5", MD5).body(document).send();
    assert_eq!(reply.status, 200, "{reply:?}");
    assert_eq!(client.delete("/restarting/key").status, 204);
    let live = RawConnection::request(server.admin_address(), "GET /health/live HTTP/1.1\r\nhost: h\r\n\r\n");
    assert_eq!(live.status, 200);
}

/// After some reads, row and content come from caches, and the socket gets the pages without a copy. The pipelined replies are
/// more than a socket takes at once.
#[test]
fn objects_that_are_read_often_are_complete_and_current() {
    let server = Server::with(1, |config| config.read_cache.chosen_bytes = Some(64 << 20));
    let client = server.client_with_bucket("popular");
    for length in [64 << 10, 900_001, 900_002] {
        let body: Vec<u8> = (0..length).map(|at: usize| ((at + length) % 251) as u8).collect();
        assert_eq!(client.put("/popular/key", body.clone()).status, 200);
        let mut raw = RawConnection::connect(server.address());
        for _ in 0..24 {
            raw.send(client.request("GET", "/popular/key").head());
        }
        for _ in 0..12 {
            let range = client.request("GET", "/popular/key").header("range", "bytes=7-").send();
            assert!(stored(&client, "/popular/key") == body && range.body == body[7..]);
        }
        assert!((0..24).all(|_| raw.reply().body == body));
    }
    assert_eq!(client.delete("/popular/key").status, 204);
    assert_eq!(client.get("/popular/key").status, 404);
}
