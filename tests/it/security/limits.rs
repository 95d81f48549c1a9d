//! Rate limits, and limits for failed authentications.

use std::time::Duration;

use holdall::config::Allowance;

use crate::harness::client::Client;
use crate::harness::raw::RawConnection;
use crate::harness::raw::Reply;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;
use crate::harness::server::Server;

/// Number of requests that exceeds the limit of [`ONE`] per second, even if a slow machine sends them.
const MANY: usize = 100;

const ONE: Allowance = Allowance { requests: Some(1), bytes: None };

/// Asserts that a rate limit rejected the request. Returns the seconds to wait.
fn assert_limited(reply: &Reply, setting: &str) -> u64 {
    assert_eq!((reply.status, reply.code().as_str()), (503, "SlowDown"), "{reply:?}");
    assert!(reply.text().contains(&format!("<Limit>{setting}</Limit>")), "{}", reply.text());
    reply.header("retry-after").unwrap().parse().unwrap()
}

fn metrics(server: &Server) -> String {
    RawConnection::request(server.admin_address(), "GET /metrics HTTP/1.1\r\nhost: h\r\n\r\n").text()
}

#[test]
fn a_key_above_its_limit_gets_a_retry_time() {
    let server = Server::with(1, |config| config.rate.per_key = ONE);
    let client = server.client_with_bucket("limited");
    let limited = (0..MANY).map(|_| client.get("/limited")).find(|reply| reply.status != 200).unwrap();
    assert_eq!(assert_limited(&limited, "rate.requests_per_key"), 1);
    // The server must not send `100 Continue`, and so not read the body.
    let request =
        client.request("PUT", "/limited/key").header("expect", "100-continue").body(vec![0; 1 << 20]);
    let reply = (0..MANY).find_map(|_| {
        let mut raw = RawConnection::connect(server.address());
        raw.send(request.head());
        Some(raw.reply()).filter(|reply| reply.status != 100)
    });
    assert_limited(&reply.unwrap(), "rate.requests_per_key");
    std::thread::sleep(Duration::from_secs(1));
    assert_eq!(client.get("/limited").status, 200);
    assert!(metrics(&server).contains("holdall_limited_total{limit=\"rate.requests_per_key\"}"));
}

#[test]
fn failed_requests_do_not_use_up_the_limit_of_others() {
    let server = Server::with(1, |config| {
        config.rate.per_key = ONE;
        config.rate.all = ONE;
    });
    let client = server.client();
    let attacker = Client::new(server.address(), ACCESS_KEY, "a-guessed-secret");
    for _ in 0..MANY {
        assert_ne!(attacker.get("/").status, 200);
        assert_eq!(client.request("GET", "/").anonymous().send().status, 403);
    }
    assert_eq!(client.get("/").status, 200);
}

#[test]
fn bytes_of_complete_and_aborted_uploads_count_towards_the_limit() {
    for is_aborted in [false, true] {
        let server = Server::with(1, |config| config.rate.per_key.bytes = Some(100_000));
        let client = server.client_with_bucket("limited");
        let request = client.request("PUT", "/limited/key").body(vec![7; 1_000_000]);
        let mut raw = RawConnection::connect(server.address());
        if is_aborted {
            raw.send(request.head());
            raw.send(vec![7; 900_000]);
            // The server reads the available bytes first. Then the connection is reset.
            std::thread::sleep(Duration::from_millis(500));
            socket2::SockRef::from(raw.socket()).set_linger(Some(Duration::ZERO)).unwrap();
            drop(raw);
            std::thread::sleep(Duration::from_millis(500));
        } else {
            assert_eq!(request.send_on(&mut raw).status, 200);
        }
        let seconds = assert_limited(&client.get("/limited/key"), "rate.bytes_per_key");
        assert!((2..=9).contains(&seconds), "{seconds} s, aborted: {is_aborted}");
    }
}

#[test]
fn after_too_many_failures_replies_do_not_reveal_which_keys_exist() {
    let server = Server::with(1, |config| config.rate.failed_sign_ins = Some(3));
    let client = server.client();
    let wrong_secret = Client::new(server.address(), ACCESS_KEY, "a-guessed-secret");
    let unknown_key = Client::new(server.address(), "AKIAIOSFODNN7EXAMPLE", "a-guessed-secret");
    for _ in 0..3 {
        assert_eq!(wrong_secret.get("/").code(), "SignatureDoesNotMatch");
    }
    let replies = [&wrong_secret, &unknown_key].map(|attacker| {
        let reply = attacker.get("/");
        assert!(assert_limited(&reply, "rate.failed_sign_ins") > 1);
        let text = reply.text();
        let (start, rest) = text.split_once("<RequestId>").unwrap();
        start.to_owned() + rest.split_once("</RequestId>").unwrap().1
    });
    assert_eq!(replies[0], replies[1], "the replies for known and unknown keys must be equal");
    // Correctly signed requests from the same address still work.
    for _ in 0..MANY {
        assert_eq!(client.get("/").status, 200);
    }
    let text = metrics(&server);
    assert!(text.contains("holdall_failed_sign_ins_total{reason=\"SignatureDoesNotMatch\"} 4"), "{text}");
    assert!(text.contains("holdall_failed_sign_ins_total{reason=\"InvalidAccessKeyId\"} 1"), "{text}");
}

#[test]
fn only_trusted_proxies_can_set_the_client_address() {
    for is_trusted in [false, true] {
        let server = Server::with(1, |config| {
            config.rate.per_address = ONE;
            if is_trusted {
                config.listen.trusted_proxies = vec!["127.0.0.0/8".parse().unwrap()];
            }
        });
        let client = server.client();
        let mut statuses = (0..MANY).map(|number| {
            // Only the last address is from the proxy. The client can invent the others.
            let from = format!("198.51.100.1, 192.0.2.{number}");
            client.request("GET", "/").header("x-forwarded-for", &from).send().status
        });
        assert_eq!(statuses.all(|status| status == 200), is_trusted);
    }
}

#[test]
fn the_admin_listener_counts_and_limits_wrong_keys_but_no_requests() {
    let server = Server::with(1, |config| {
        (config.rate.failed_sign_ins, config.rate.per_address) = (Some(1), ONE);
    });
    let guesser = Client::new(server.admin_address(), ACCESS_KEY, "a-guessed-secret");
    assert_eq!(guesser.get("/admin/v1/jobs").status, 403);
    let limited = guesser.get("/admin/v1/jobs");
    assert_eq!((limited.status, limited.header("retry-after").is_some()), (503, true), "{limited:?}");
    assert!(metrics(&server).contains("holdall_failed_sign_ins_total{reason=\"SignatureDoesNotMatch\"} 2"));
    let operator = Client::new(server.admin_address(), ACCESS_KEY, SECRET_KEY);
    assert!((0..MANY).all(|_| operator.get("/admin/v1/jobs").status == 200));
}
