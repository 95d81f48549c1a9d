#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::config::Allowance;
use crate::sys::timer;

const SECOND: Duration = Duration::from_secs(1);

fn senders(requests: Option<u64>, bytes: Option<u64>) -> SenderLimits {
    SenderLimits::new(Limits::new(Allowance { requests, bytes }, ["requests", "bytes"]).unwrap())
}

#[test]
fn without_limits_nothing_is_allocated() {
    assert!(Limits::new(Allowance::default(), ["requests", "bytes"]).is_none());
    let senders = senders(Some(1), None);
    let mut byte_accounts = ByteAccounts::default();
    senders.admit("a", &mut byte_accounts, timer::now()).unwrap();
    assert_eq!(byte_accounts.0.capacity(), 0, "bytes are not limited");
}

#[test]
fn each_sender_has_its_own_limit() {
    let (start, mut byte_accounts) = (timer::now(), ByteAccounts::default());
    let senders = senders(Some(2), None);
    for _ in 0..2 {
        senders.admit("a", &mut byte_accounts, start).unwrap();
    }
    let exceeded = senders.admit("a", &mut byte_accounts, start).unwrap_err();
    assert_eq!(exceeded, Exceeded { setting: "requests", wait: SECOND / 2 });
    senders.admit("b", &mut byte_accounts, start).unwrap();
    senders.admit("a", &mut byte_accounts, start + SECOND / 2).unwrap();
}

#[test]
fn bytes_are_charged_after_the_transfer() {
    let start = timer::now();
    let senders = senders(Some(10), Some(1000));
    let (mut first, mut second, mut late) =
        (ByteAccounts::default(), ByteAccounts::default(), ByteAccounts::default());
    senders.admit("a", &mut first, start).unwrap();
    senders.admit("a", &mut second, start).unwrap();
    first.charge(3000, start);
    let exceeded = senders.admit("a", &mut late, start).unwrap_err();
    assert_eq!(exceeded, Exceeded { setting: "bytes", wait: 2 * SECOND });
    late.charge(1 << 40, start);
    second.charge(1000, start + SECOND);
    assert_eq!(senders.admit("a", &mut late, start + SECOND).unwrap_err().wait, 2 * SECOND);
    senders.admit("a", &mut late, start + 3 * SECOND).unwrap();
    senders.admit("b", &mut ByteAccounts::default(), start).unwrap();
}

#[test]
fn new_senders_do_not_evict_busy_ones() {
    let (start, mut byte_accounts) = (timer::now(), ByteAccounts::default());
    let senders = senders(Some(1), None);
    for number in 0..4 * SENDERS_MAX {
        senders.admit(number, &mut byte_accounts, start).unwrap();
        let _ = senders.admit("a", &mut byte_accounts, start);
    }
    assert!(senders.usage.len() <= SENDERS_MAX + SENDERS_MAX / 8, "{}", senders.usage.len());
    assert!(senders.admit("a", &mut byte_accounts, start).is_err());
}
