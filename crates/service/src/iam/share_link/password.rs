//! Passwords of share links. Wrong ones are limited for each link and client.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use quick_cache::sync::Cache;

use crate::auth::Secret;
use crate::auth::hash_password;
use crate::auth::verify_password;
use crate::base::Timestamp;
use crate::iam::Error;
use crate::iam::IamService;
use crate::iam::password_attempts::slow_down;
use crate::s3::error_code::ErrorCode;

/// Wrong passwords for one link from one address in [`WINDOW`].
const FAILURES_MAX: u32 = 10;

/// Wrong passwords for one link from all addresses in [`WINDOW`].
const LINK_FAILURES_MAX: u32 = 200;

const WINDOW: Duration = Duration::from_secs(10 * 60);

/// Links and clients whose failures are remembered.
const REMEMBERED_MAX: usize = 20_000;

/// Longest password in bytes.
const PASSWORD_BYTES_MAX: usize = 1024;

/// Start of the current window, and attempts since then.
type Attempts = Arc<Mutex<(Timestamp, u32)>>;

/// Recent failures.
pub(in crate::iam) struct PasswordChecks {
    attempts: Cache<(String, Option<IpAddr>), Attempts>,
}

impl PasswordChecks {
    pub(in crate::iam) fn new() -> Self {
        Self { attempts: Cache::new(REMEMBERED_MAX) }
    }

    /// Counts an attempt before its result is known, so that simultaneous attempts count too.
    fn begin(&self, link: &str, address: IpAddr, now: Timestamp) -> Result<[Attempts; 2], Error> {
        let limits = [(Some(address), FAILURES_MAX), (None, LINK_FAILURES_MAX)];
        let counters = limits.map(|(address, max)| {
            let new = || Ok::<_, std::convert::Infallible>(Attempts::default());
            let Ok(counter) = self.attempts.get_or_insert_with(&(link.to_owned(), address), new);
            (counter, max)
        });
        for (counter, max) in &counters {
            let mut attempts = counter.lock();
            if now.since(attempts.0) >= WINDOW {
                *attempts = (now, 0);
            }
            if attempts.1 >= *max {
                return Err(slow_down("wrong passwords", WINDOW.saturating_sub(now.since(attempts.0))));
            }
        }
        Ok(counters.map(|(counter, _)| {
            counter.lock().1 += 1;
            counter
        }))
    }
}

impl IamService {
    /// Returns the hash of the password of a new link.
    pub async fn hash_link_password(&self, password: String) -> Result<String, Error> {
        self.hash_link_password_for("", password).await
    }

    /// Returns the hash of the password of a link, within the budget of this holder.
    #[doc(hidden)]
    pub async fn hash_link_password_for(&self, holder: &str, password: String) -> Result<String, Error> {
        if password.len() > PASSWORD_BYTES_MAX {
            return Err(Error::with(
                ErrorCode::InvalidRequest,
                format!("A password has at most {PASSWORD_BYTES_MAX} bytes."),
            ));
        }
        let entropy = Arc::clone(&self.entropy);
        let hash = move || hash_password(&Secret::new(password), entropy.as_ref());
        let hash = self.passwords.turn_of(holder).await?.run(hash).await?;
        hash.ok_or_else(|| Error::new(ErrorCode::InternalError))
    }

    /// Checks a password that a visitor has sent. `address` is that of the client.
    ///
    /// # Errors
    /// `AccessDenied` if it is wrong, and `SlowDown` after too many wrong ones.
    pub async fn check_link_password(
        &self,
        link: &str,
        hash: &str,
        password: String,
        address: IpAddr,
    ) -> Result<(), Error> {
        let turn = self.passwords.turn_of_stranger(Some(address)).await?;
        let attempts = self.link_passwords.begin(link, address, self.clock.now())?;
        let hash = hash.to_owned();
        let verify = move || {
            password.len() <= PASSWORD_BYTES_MAX && verify_password(&Secret::new(password), Some(&hash))
        };
        if !turn.run(verify).await? {
            return Err(Error::with(ErrorCode::AccessDenied, "The password is wrong."));
        }
        for counter in attempts {
            let mut attempts = counter.lock();
            attempts.1 = attempts.1.saturating_sub(1);
        }
        Ok(())
    }
}

#[cfg(test)]
#[path = "password_tests.rs"]
mod tests;
