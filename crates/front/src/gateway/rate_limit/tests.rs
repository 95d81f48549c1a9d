#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::time::Duration;

use super::*;
use crate::base::AccountId;
use crate::base::Session;
use crate::base::Timestamp;
use crate::config::Allowance;
use crate::config::SETTINGS;
use crate::sys::timer;

const SECOND: Duration = Duration::from_secs(1);

fn rate_limiter(change: impl FnOnce(&mut config::Rate)) -> RateLimiter {
    let mut rate = config::Rate::default();
    change(&mut rate);
    RateLimiter::new(&rate, &[], Arc::new(Metrics::new().unwrap()))
}

fn requests(number: u64) -> Allowance {
    Allowance { requests: Some(number), bytes: None }
}

fn identity(access_key: &str) -> Identity {
    Identity::Authenticated(Arc::new(Caller::main_root(access_key)))
}

/// Returns the setting of the exceeded limit and the seconds to wait.
fn exceeded_limit(result: Result<(), Error>) -> (String, String) {
    let error = result.unwrap_err();
    assert_eq!(error.code, ErrorCode::SlowDown);
    (
        error.element_value(LIMIT_ELEMENT).unwrap().to_owned(),
        error.element_value(RETRY_AFTER).unwrap().to_owned(),
    )
}

#[test]
fn the_limit_by_access_key_is_checked_before_the_overall_limit() {
    let rate_limiter = rate_limiter(|rate| {
        rate.all = requests(3);
        rate.per_key = requests(1);
    });
    let (now, mut byte_accounts) = (timer::now() + SECOND, ByteAccounts::default());
    rate_limiter.admit(&identity("a"), &mut byte_accounts, now).unwrap();
    for _ in 0..10 {
        let limit = ("rate.requests_per_key".to_owned(), "1".to_owned());
        assert_eq!(exceeded_limit(rate_limiter.admit(&identity("a"), &mut byte_accounts, now)), limit);
    }
    // The ten refused requests did not count for the overall limit.
    rate_limiter.admit(&identity("b"), &mut byte_accounts, now).unwrap();
    rate_limiter.admit(&Identity::Anonymous, &mut byte_accounts, now).unwrap();
    let (setting, _) = exceeded_limit(rate_limiter.admit(&Identity::Anonymous, &mut byte_accounts, now));
    assert_eq!(setting, "rate.requests");
}

#[test]
fn a_request_after_the_returned_wait_time_is_accepted() {
    let rate_limiter = rate_limiter(|rate| rate.all.bytes = Some(1000));
    let (now, mut byte_accounts) = (timer::now() + SECOND, ByteAccounts::default());
    rate_limiter.admit(&Identity::Anonymous, &mut byte_accounts, now).unwrap();
    byte_accounts.charge(3100, now);
    let (setting, seconds) =
        exceeded_limit(rate_limiter.admit(&Identity::Anonymous, &mut ByteAccounts::default(), now));
    assert_eq!((setting.as_str(), seconds.as_str()), ("rate.bytes", "3"), "2.1 s are not enough");
    rate_limiter.admit(&Identity::Anonymous, &mut ByteAccounts::default(), now + 3 * SECOND).unwrap();
}

#[test]
fn addresses_are_limited_before_authentication() {
    let rate_limiter = rate_limiter(|rate| rate.per_address = requests(1));
    let (now, mut byte_accounts) = (timer::now(), ByteAccounts::default());
    let from = |address: &str| ClientInfo { address: address.parse().ok(), ..ClientInfo::default() };
    rate_limiter.check_address(&from("2001:db8::1"), &mut byte_accounts, now).unwrap();
    let (setting, _) =
        exceeded_limit(rate_limiter.check_address(&from("2001:db8::2"), &mut byte_accounts, now));
    assert_eq!(setting, "rate.requests_per_address");
    rate_limiter.check_address(&from("192.0.2.1"), &mut byte_accounts, now).unwrap();
}

#[test]
fn temporary_credentials_share_the_limit_of_their_principal() {
    let temporary = |access_key: &str, principal: &Principal| Caller {
        principal: principal.clone(),
        session: Some(Session {
            issued: Timestamp::default(),
            expires: Timestamp::default(),
            claims: Vec::new(),
            sign_in: None,
        }),
        ..Caller::root(AccountId::new(7).unwrap(), "77".into(), access_key)
    };
    let role = |id: &str, session: &str| Principal::AssumedRole {
        name: "r".to_owned(),
        path: "/".to_owned(),
        id: id.to_owned(),
        session: session.to_owned(),
    };
    let federated = |name: &str| Principal::FederatedUser { name: name.to_owned(), issuer: String::new() };
    let first = temporary("ASIA1", &role("AROA1", "one"));
    assert_eq!(rate_limit_key(&first), rate_limit_key(&temporary("ASIA2", &role("AROA1", "two"))));
    assert_ne!(rate_limit_key(&first), rate_limit_key(&temporary("ASIA1", &role("AROA2", "one"))));
    assert_eq!(
        rate_limit_key(&temporary("ASIA1", &federated("a"))),
        rate_limit_key(&temporary("ASIA2", &federated("b")))
    );
    assert_ne!(rate_limit_key(&Caller::main_root("AKIA1")), rate_limit_key(&Caller::main_root("AKIA2")));
}

#[test]
fn errors_name_the_setting_of_the_exceeded_limit() {
    let all = Allowance { requests: Some(1), bytes: Some(1) };
    let rate_limiter = rate_limiter(|rate| (rate.all, rate.per_key, rate.per_address) = (all, all, all));
    let now = timer::now() + SECOND;
    let client = ClientInfo::default();
    let mut names = vec!["rate.failed_sign_ins".to_owned()];
    for is_paid in [false, true] {
        for check in [
            &(|byte_accounts: &mut ByteAccounts| rate_limiter.check_address(&client, byte_accounts, now))
                as &dyn Fn(&mut ByteAccounts) -> Result<(), Error>,
            &|byte_accounts: &mut ByteAccounts| rate_limiter.admit(&identity("a"), byte_accounts, now),
            &|byte_accounts: &mut ByteAccounts| rate_limiter.admit(&Identity::Anonymous, byte_accounts, now),
        ] {
            let mut byte_accounts = ByteAccounts::default();
            let _ = check(&mut byte_accounts);
            if is_paid {
                byte_accounts.charge(2, now);
            }
            names.extend(
                check(&mut byte_accounts)
                    .err()
                    .map(|error| error.element_value(LIMIT_ELEMENT).unwrap().to_owned()),
            );
        }
    }
    for name in names {
        assert!(SETTINGS.iter().any(|setting| setting.key == name), "{name}");
    }
}
