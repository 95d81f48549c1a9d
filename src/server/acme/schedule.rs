//! When a certificate is ordered. Authorities limit failed validations and duplicate certificates, so the pauses outlast a restart.

use std::ops::Range;
use std::time::Duration;

use holdall_core::base::Timestamp;
use holdall_core::tls::IssuedCertificate;
use holdall_store::store::certificates::OrderHistory;

/// Pause after one failure. It doubles with each further one.
const RETRY_FIRST: Duration = Duration::from_secs(120);
const RETRY_MAX: Duration = Duration::from_secs(6 * 3600);

/// Pause after a success. To a clock that is far ahead, each new certificate looks expired.
const REORDER_MIN: Duration = Duration::from_secs(2 * 86_400);

/// The clock of an authority may be ahead by this much.
const SKEW_MAX: Duration = Duration::from_secs(300);

pub(super) const fn validity(certificate: &IssuedCertificate) -> Range<Timestamp> {
    certificate.valid_from..certificate.expiry.valid_until
}

pub(super) fn is_valid(validity: &Range<Timestamp>, now: Timestamp) -> bool {
    validity.start <= now.plus(SKEW_MAX) && now < validity.end
}

/// Returns the time from which a certificate is renewed. A standby waits longer, because its primary usually sends the new one.
pub(super) fn renewal(validity: &Range<Timestamp>, is_primary: bool) -> Timestamp {
    validity.start.plus(validity.end.since(validity.start) / 6 * if is_primary { 4 } else { 5 })
}

/// Returns whether the pause after the last order has ended. A date far in the future ends it too.
pub(super) fn may_order(orders: &OrderHistory, validity: Option<&Range<Timestamp>>, now: Timestamp) -> bool {
    let lifetime = validity.map_or(Duration::MAX, |validity| validity.end.since(validity.start));
    let pause = match orders.failures.checked_sub(1) {
        None => REORDER_MIN.min(lifetime / 3),
        Some(doublings) => {
            RETRY_FIRST.saturating_mul(2_u32.saturating_pow(doublings)).min(RETRY_MAX).min(lifetime / 24)
        }
    };
    orders.ordered.is_none_or(|ordered| now.distance(ordered) >= pause.max(RETRY_FIRST))
}

#[cfg(test)]
#[path = "schedule_tests.rs"]
mod tests;
