//! The time with which the dates of requests are compared. A temporary server follows the clocks of its clients, because tests
//! freeze and move them.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;

use super::AuthError;
use super::RequestHead;
use super::credential::RequestTime;
use super::credential::check_skew;
use super::verifier::date_header;
use crate::base::Timestamp;

/// Stands for a last request whose client had the time of the server.
const NO_SKEW: u64 = u64::MAX;

/// Time of the last request that was signed in its headers, in milliseconds. `None` if only the clock of the server counts.
#[derive(Default)]
pub(super) struct ClientClock(Option<AtomicU64>);

impl ClientClock {
    pub(super) fn new(is_trusted: bool) -> Self {
        Self(is_trusted.then(|| AtomicU64::new(NO_SKEW)))
    }

    /// Calls `verify` with the time that counts for a request. With a trusted clock, that is the date in its signed headers.
    /// A presigned URL or a form has no current date, so it must be valid now or at the time of the last such request.
    pub(super) fn verify<T>(
        &self,
        head: Option<&RequestHead<'_>>,
        now: Timestamp,
        verify: impl Fn(Timestamp) -> Result<T, AuthError>,
    ) -> Result<T, AuthError> {
        let Some(last) = &self.0 else { return verify(now) };
        if let Some(signed) = head.and_then(date_of_signature) {
            let verified = verify(signed)?;
            let is_skewed = check_skew(signed, "", now).is_err();
            last.store(if is_skewed { signed.as_millis() } else { NO_SKEW }, Ordering::Relaxed);
            return Ok(verified);
        }
        verify(now).or_else(|error| match last.load(Ordering::Relaxed) {
            NO_SKEW => Err(error),
            millis => verify(Timestamp::from_millis(millis)),
        })
    }
}

fn date_of_signature(head: &RequestHead<'_>) -> Option<Timestamp> {
    head.value("authorization").filter(|value| value.starts_with(b"AWS"))?;
    Some(RequestTime::parse(date_header(head).ok()?)?.at)
}
