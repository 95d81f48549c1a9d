//! Limits wrong passwords, by address and by user.
//!
//! No user is locked out for good. Failures are forgotten with time, and a person who has signed in from an address before has
//! a count of their own there: strangers who try passwords for this user do not use it up. Users who do not exist are counted
//! like all others, so the limits do not reveal who exists.

use std::convert::Infallible;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use quick_cache::sync::Cache;

use super::Error;
use crate::s3::error_code::ErrorCode;
use crate::sys::token_bucket::Rate;
use crate::sys::token_bucket::TokenBucket;

/// Failures for one user: ten at once, and then one each minute.
const PER_USER: Rate = Rate { tokens: 10, per: Duration::from_secs(600) };

/// Failures from one address, which many people can share.
const PER_ADDRESS: Rate = Rate { tokens: 100, per: Duration::from_secs(600) };

/// New users from one address.
const REGISTRATIONS: Rate = Rate { tokens: 10, per: Duration::from_secs(3600) };

/// Counts that are kept. The least used are forgotten first.
const COUNTS_MAX: usize = 1 << 16;

/// Subject of a count.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
enum Subject {
    Address(IpAddr),
    User(String),
    /// A user at an address from which the right password came before.
    KnownUser(String, IpAddr),
    Registration(Option<IpAddr>),
}

/// Failed attempts of the last minutes.
pub(super) struct PasswordAttempts {
    failures: Cache<Subject, Arc<TokenBucket>>,
}

impl PasswordAttempts {
    pub(super) fn new() -> Self {
        Self { failures: Cache::new(COUNTS_MAX) }
    }

    /// Checks that a password may be tried. `user` is the account and the name, as the request gives them.
    ///
    /// # Errors
    /// `SlowDown` with the time to wait.
    pub(super) fn check(&self, user: &str, address: Option<IpAddr>, now: Instant) -> Result<(), Error> {
        for (subject, rate) in self.subjects(user, address) {
            let Some(failures) = self.failures.get(&subject) else { continue };
            failures.check(rate, now).map_err(|wait| slow_down("wrong passwords", wait))?;
        }
        Ok(())
    }

    /// Counts a wrong password.
    pub(super) fn failed(&self, user: &str, address: Option<IpAddr>, now: Instant) {
        for (subject, rate) in self.subjects(user, address) {
            self.bucket(subject, now).charge(1, rate, now);
        }
    }

    /// Remembers the address of a person who knows the password.
    pub(super) fn succeeded(&self, user: &str, address: Option<IpAddr>, now: Instant) {
        if let Some(address) = address {
            self.bucket(Subject::KnownUser(user.to_owned(), address), now);
        }
    }

    /// Counts a registration without an invitation.
    pub(super) fn register(&self, address: Option<IpAddr>, now: Instant) -> Result<(), Error> {
        let registrations = self.bucket(Subject::Registration(address), now);
        registrations.take(REGISTRATIONS, now).map_err(|wait| slow_down("new users", wait))
    }

    fn subjects(&self, user: &str, address: Option<IpAddr>) -> Vec<(Subject, Rate)> {
        let known = address.map(|address| Subject::KnownUser(user.to_owned(), address));
        let known = known.filter(|known| self.failures.get(known).is_some());
        let mut subjects = vec![(known.unwrap_or_else(|| Subject::User(user.to_owned())), PER_USER)];
        subjects.extend(address.map(|address| (Subject::Address(address), PER_ADDRESS)));
        subjects
    }

    fn bucket(&self, subject: Subject, now: Instant) -> Arc<TokenBucket> {
        let new = || Ok::<_, Infallible>(Arc::new(TokenBucket::new(now)));
        let Ok(bucket) = self.failures.get_or_insert_with(&subject, new);
        bucket
    }
}

pub(super) fn slow_down(what: &str, wait: Duration) -> Error {
    let seconds = wait.as_secs() + 1;
    let message = format!("Too many {what}. Try again in {seconds} seconds.");
    Error::with(ErrorCode::SlowDown, message).element("RetryAfterSeconds", seconds.to_string())
}

#[cfg(test)]
#[path = "password_attempts_tests.rs"]
mod tests;
