#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

#[test]
fn wrong_passwords_are_limited_for_each_client_and_link() {
    let checks = PasswordChecks::new();
    let address = |last: u8| IpAddr::from([192, 0, 2, last]);
    let now = Timestamp::from_secs(1_000_000);
    for _ in 0..FAILURES_MAX {
        assert!(checks.begin("a", address(1), now).is_ok());
    }
    let refused = checks.begin("a", address(1), now).err().unwrap();
    assert_eq!(refused.code, ErrorCode::SlowDown);
    assert!(checks.begin("a", address(2), now).is_ok() && checks.begin("b", address(1), now).is_ok());
    assert!(checks.begin("a", address(1), now.plus(WINDOW)).is_ok());
}

#[test]
fn many_clients_together_are_limited_too() {
    let checks = PasswordChecks::new();
    let now = Timestamp::from_secs(1_000_000);
    let guesses =
        (0..=LINK_FAILURES_MAX).map(|client| checks.begin("a", IpAddr::from([192, 0, 2, client as u8]), now));
    assert_eq!(guesses.filter(Result::is_ok).count(), LINK_FAILURES_MAX as usize);
}
