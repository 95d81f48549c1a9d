#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::net::Ipv4Addr;

use super::*;
use crate::sys::timer;

const MINUTE: Duration = Duration::from_secs(60);

const CLIENT: IpAddr = IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1));
const NEIGHBOUR: IpAddr = IpAddr::V4(Ipv4Addr::new(192, 0, 2, 2));

const SEEN: SeenRequest<'_> = SeenRequest { host: "h", port: "none", path: "/" };

#[test]
fn a_missing_port_is_named() {
    for (header, host, port) in
        [("h:9000", "h", "9000"), ("h", "h", "none"), ("[::1]:80", "[::1]", "80"), ("[::1]", "[::1]", "none")]
    {
        let seen = SeenRequest::new(header, "/k");
        assert_eq!((seen.host, seen.port, seen.path), (host, port, "/k"));
    }
}

#[test]
fn after_too_many_failures_the_reason_is_hidden() {
    let start = timer::now();
    let limiter = AuthFailureLimiter::new(Some(Rate { tokens: 3, per: MINUTE }), start);
    let codes = [ErrorCode::InvalidAccessKeyId, ErrorCode::SignatureDoesNotMatch, ErrorCode::InvalidToken];
    for code in codes {
        assert_eq!(limiter.record(CLIENT, code, SEEN, start), Ok(()));
    }
    for code in codes {
        let exceeded = Exceeded { setting: "rate.failed_sign_ins", wait: MINUTE / 3 };
        assert_eq!(limiter.record(CLIENT, code, SEEN, start), Err(exceeded), "the same, whatever was wrong");
    }
    for code in [ErrorCode::ExpiredToken, ErrorCode::RequestTimeTooSkewed, ErrorCode::AccessDenied] {
        assert_eq!(limiter.record(CLIENT, code, SEEN, start), Ok(()), "{code:?} is no guess");
    }
    assert_eq!(limiter.record(NEIGHBOUR, codes[0], SEEN, start), Ok(()));
    assert_eq!(limiter.record(CLIENT, codes[0], SEEN, start + MINUTE / 3), Ok(()));
}

#[test]
fn log_lines_about_failures_are_limited() {
    let start = timer::now();
    let limiter = AuthFailureLimiter::new(None, start);
    let unlogged = |address| limiter.failures.get(&address).unwrap().count.load(Ordering::Relaxed);
    for _ in 0..100 {
        limiter.record(CLIENT, ErrorCode::SignatureDoesNotMatch, SEEN, start).unwrap();
    }
    assert_eq!(unlogged(CLIENT), 99);
    limiter.record(CLIENT, ErrorCode::SignatureDoesNotMatch, SEEN, start + MINUTE).unwrap();
    assert_eq!(unlogged(CLIENT), 0);
    // The log rate limit holds for many addresses together, too.
    let logged = (0..1000_u32).filter(|number| {
        let address = IpAddr::V4(Ipv4Addr::from_bits(*number));
        limiter.record(address, ErrorCode::InvalidAccessKeyId, SEEN, start + 10 * MINUTE).unwrap();
        unlogged(address) == 0
    });
    assert_eq!(logged.count(), 60);
}
