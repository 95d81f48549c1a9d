//! Limits wrong passwords, by address and by user.
//!
//! No user is locked out for good. Failures are forgotten with time, and a person who has signed in from an address before has
//! a count of their own there: strangers who try passwords for this user do not use it up. One address cannot use up the count
//! of a user either. Users who do not exist are counted
//! like all others, so the limits do not reveal who exists.

use std::convert::Infallible;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use quick_cache::sync::Cache;

use super::Error;
use crate::base::subscriber_address;
use crate::s3::error_code::ErrorCode;
use crate::sys::token_bucket::Rate;
use crate::sys::token_bucket::TokenBucket;

/// Failures for one user from one address, and addresses with failures for one user: ten at once, and then one each minute.
const PER_USER: Rate = Rate { tokens: 10, per: Duration::from_secs(600) };

/// An address counts once in this time for a user.
const ONCE: Rate = Rate { tokens: 1, per: PER_USER.per };

/// Failures from one address, which many people can share.
const PER_ADDRESS: Rate = Rate { tokens: 100, per: Duration::from_secs(600) };

/// New users from one address.
const REGISTRATIONS: Rate = Rate { tokens: 10, per: Duration::from_secs(3600) };

/// Wrong codes of the second factor of one user, from all addresses together.
const CODES: Rate = Rate { tokens: 10, per: Duration::from_secs(3600) };

/// Requests for a mail from one address.
const MAILS_FROM: Rate = Rate { tokens: 20, per: Duration::from_secs(3600) };

/// Mails of one kind to one e-mail address.
const MAILS_TO: Rate = Rate { tokens: 5, per: Duration::from_secs(3600) };

/// Counts that are kept. The least used are forgotten first.
const COUNTS_MAX: usize = 1 << 16;

/// Subject of a count.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
enum Subject {
    Address(IpAddr),
    /// The addresses from which wrong passwords for a user came.
    User(String),
    /// Wrong passwords for a user from an address.
    UserAt(String, IpAddr),
    /// Shows whether an address was counted for a user.
    Counted(String, IpAddr),
    Registration(IpAddr),
    MailFrom(IpAddr),
    MailTo(String),
}

/// Failed attempts of the last minutes.
pub(super) struct PasswordAttempts {
    failures: Cache<Subject, Arc<TokenBucket>>,
    /// Users with the addresses from which their right password came. Failures cannot push them out.
    known: Cache<(String, IpAddr), ()>,
    /// Wrong codes by the unique id of the user. Only who knows a password adds an entry, so strangers cannot push one out.
    codes: Cache<String, Arc<TokenBucket>>,
}

impl PasswordAttempts {
    pub(super) fn new() -> Self {
        Self {
            failures: Cache::new(COUNTS_MAX),
            known: Cache::new(COUNTS_MAX),
            codes: Cache::new(COUNTS_MAX),
        }
    }

    /// Returns whether the right password of a user has come from this address before.
    pub(super) fn is_known(&self, user: &str, address: Option<IpAddr>) -> bool {
        self.known.get(&(user.to_owned(), subscriber_address(address))).is_some()
    }

    /// Checks that a password may be tried. `user` is the account and the name, as the request gives them.
    ///
    /// # Errors
    /// `SlowDown` with the time to wait.
    pub(super) fn check(&self, user: &str, address: Option<IpAddr>, now: Instant) -> Result<(), Error> {
        for (subject, rate) in self.subjects(user, address, now) {
            let Some(failures) = self.failures.get(&subject) else { continue };
            failures.check(rate, now).map_err(|wait| slow_down("wrong passwords", wait))?;
        }
        Ok(())
    }

    /// Counts a wrong password.
    pub(super) fn failed(&self, user: &str, address: Option<IpAddr>, now: Instant) {
        for (subject, rate) in self.subjects(user, address, now) {
            if matches!(subject, Subject::User(_)) {
                let counted = Subject::Counted(user.to_owned(), subscriber_address(address));
                self.bucket(&counted, now).charge(2, ONCE, now);
            }
            self.bucket(&subject, now).charge(1, rate, now);
        }
    }

    /// Remembers the address of a person who knows the password.
    pub(super) fn succeeded(&self, user: &str, address: Option<IpAddr>) {
        self.known.insert((user.to_owned(), subscriber_address(address)), ());
    }

    /// Runs a comparison with a cached password unless the limit is reached, and records its result. Nothing is awaited in
    /// between, so neither simultaneous nor abandoned requests get an uncounted attempt.
    pub(super) fn try_password(
        &self,
        user: &str,
        address: Option<IpAddr>,
        now: Instant,
        compare: impl FnOnce() -> bool,
    ) -> Result<bool, Error> {
        self.check(user, address, now)?;
        let is_right = compare();
        match is_right {
            true => self.succeeded(user, address),
            false => self.failed(user, address, now),
        }
        Ok(is_right)
    }

    /// Counts a registration without an invitation.
    pub(super) fn register(&self, address: Option<IpAddr>, now: Instant) -> Result<(), Error> {
        let registrations = self.bucket(&Subject::Registration(subscriber_address(address)), now);
        registrations.take(REGISTRATIONS, now).map_err(|wait| slow_down("new users", wait))
    }

    /// Counts a request for a mail.
    pub(super) fn mail_from(&self, address: Option<IpAddr>, now: Instant) -> Result<(), Error> {
        let mails = self.bucket(&Subject::MailFrom(subscriber_address(address)), now);
        mails.take(MAILS_FROM, now).map_err(|wait| slow_down("mails", wait))
    }

    /// Counts a mail to a recipient.
    pub(super) fn mail_to(&self, recipient: &str, now: Instant) -> Result<(), Error> {
        let mails = self.bucket(&Subject::MailTo(recipient.to_ascii_lowercase()), now);
        mails.take(MAILS_TO, now).map_err(|wait| slow_down("mails", wait))
    }

    /// Runs the check of a code unless the user has had too many wrong ones, and counts a wrong one.
    pub(super) fn try_code(
        &self,
        user_id: &str,
        now: Instant,
        check: impl FnOnce() -> bool,
    ) -> Result<bool, Error> {
        let Ok(failures) =
            self.codes.get_or_insert_with(user_id, || Ok::<_, Infallible>(Arc::new(TokenBucket::new(now))));
        failures.check(CODES, now).map_err(|wait| slow_down("wrong codes", wait))?;
        let is_right = check();
        failures.charge(u64::from(!is_right), CODES, now);
        Ok(is_right)
    }

    fn subjects(&self, user: &str, address: Option<IpAddr>, now: Instant) -> Vec<(Subject, Rate)> {
        let (is_known, address) = (self.is_known(user, address), subscriber_address(address));
        let mut subjects = vec![(Subject::UserAt(user.to_owned(), address), PER_USER)];
        if !is_known {
            subjects.push((Subject::Address(address), PER_ADDRESS));
            let counted = self.failures.get(&Subject::Counted(user.to_owned(), address));
            if counted.is_none_or(|counted| counted.check(ONCE, now).is_ok()) {
                subjects.push((Subject::User(user.to_owned()), PER_USER));
            }
        }
        subjects
    }

    fn bucket(&self, subject: &Subject, now: Instant) -> Arc<TokenBucket> {
        let new = || Ok::<_, Infallible>(Arc::new(TokenBucket::new(now)));
        let Ok(bucket) = self.failures.get_or_insert_with(subject, new);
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
