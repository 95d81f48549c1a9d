#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::sys::timer;

const HOME: Option<IpAddr> = Some(IpAddr::V4(std::net::Ipv4Addr::new(192, 0, 2, 1)));

fn stranger(number: u8) -> Option<IpAddr> {
    Some(IpAddr::from([198, 51, 100, number]))
}

/// Returns how many wrong passwords are accepted for a check at once.
fn tries(
    attempts: &PasswordAttempts,
    user: &str,
    from: impl Fn(u8) -> Option<IpAddr>,
    now: Instant,
) -> usize {
    let one_try = |number: &u8| {
        let is_checked = attempts.check(user, from(*number), now).is_ok();
        attempts.failed(user, from(*number), now);
        is_checked
    };
    (0..250).take_while(one_try).count()
}

#[test]
fn guesses_from_many_addresses_count_for_the_user() {
    let (attempts, start) = (PasswordAttempts::new(), timer::now());
    assert_eq!(tries(&attempts, "0/alice", stranger, start), 11);
    assert_eq!(tries(&attempts, "0/bob", stranger, start), 11, "other users have their own count");
    let error = attempts.check("0/alice", HOME, start).unwrap_err();
    assert_eq!((error.code, error.element_value("RetryAfterSeconds")), (ErrorCode::SlowDown, Some("121")));
    attempts.check("0/alice", HOME, start + Duration::from_secs(121)).unwrap();
}

#[test]
fn strangers_do_not_lock_out_a_person_who_has_signed_in_before() {
    let (attempts, start) = (PasswordAttempts::new(), timer::now());
    attempts.succeeded("0/alice", HOME);
    tries(&attempts, "0/alice", stranger, start);
    attempts.check("0/alice", HOME, start).unwrap();
    assert_eq!(tries(&attempts, "0/alice", |_| HOME, start), 11, "the address has a limit, too");
}

#[test]
fn one_address_cannot_try_all_users() {
    let (attempts, start) = (PasswordAttempts::new(), timer::now());
    let mut tried = 0;
    while attempts.check(&format!("0/user{tried}"), HOME, start).is_ok() {
        attempts.failed(&format!("0/user{tried}"), HOME, start);
        tried += 1;
    }
    assert_eq!(tried, 101);
}

#[test]
fn one_stranger_does_not_lock_out_a_user() {
    let (attempts, start) = (PasswordAttempts::new(), timer::now());
    assert_eq!(tries(&attempts, "0/alice", |_| stranger(1), start), 11);
    attempts.check("0/alice", HOME, start).unwrap();
}

#[test]
fn all_addresses_of_an_ipv6_subscriber_count_as_one() {
    let (attempts, start) = (PasswordAttempts::new(), timer::now());
    let subscriber = |number: u8| Some(IpAddr::from([0x2001, 0xdb8, 0, 0, 0, 0, 0, u16::from(number)]));
    assert_eq!(tries(&attempts, "0/alice", subscriber, start), 11);
    attempts.check("0/alice", HOME, start).unwrap();
}
