//! Keeps a token that is still valid from undoing what has happened since it was issued: a revocation, or a sign-in with fewer rights.

use std::time::Duration;

use serde_json::Value;

use super::rights::values;
use super::user::PersonId;
use crate::auth::Claims;
use crate::base::Timestamp;
use crate::iam::Error;
use crate::iam::IamService;
use crate::store::identity_keys;
use crate::store::records::ExternalUser;

/// Claim with the `iat` of the last token that has changed the memberships or the policies.
const CHANGED_KEY: &str = "holdall:GroupsChanged";

/// Largest difference between the clocks of two servers that counts as normal.
const CLOCK_SKEW_MAX: Duration = Duration::from_secs(15 * 60);

fn issued(token: &Claims) -> Option<u64> {
    token.all.get("iat").and_then(Value::as_f64).map(|seconds| seconds.min(1e12) as u64)
}

/// Returns whether a time is from a clock that was far ahead. It must not make all tokens outdated until then.
fn is_future(time: Timestamp, now: Timestamp) -> bool {
    time > now.plus(CLOCK_SKEW_MAX)
}

/// The `iat` of the token that has given a person their present rights.
#[derive(Clone, Copy)]
pub(super) struct RightsChange(Option<u64>);

impl RightsChange {
    pub(super) fn of(row: Option<&ExternalUser>, now: Timestamp) -> Self {
        let time = row.and_then(|row| values(&row.claims, CHANGED_KEY).find_map(|text| text.parse().ok()));
        Self(time.filter(|time| !is_future(Timestamp::from_secs(*time), now)))
    }

    pub(super) fn is_after(self, token: &Claims) -> bool {
        issued(token).is_some_and(|issued| Some(issued) < self.0)
    }

    /// Returns the claim that stores the last change after a sign-in with a token.
    pub(super) fn claim(self, token: &Claims, is_change: bool) -> Option<(String, String)> {
        self.0.max(issued(token).filter(|_| is_change)).map(|time| (CHANGED_KEY.to_owned(), time.to_string()))
    }
}

impl IamService {
    /// Returns whether the user of a person was revoked after a token was issued, or in the same second.
    pub(super) async fn is_revoked_token(&self, person: &PersonId, token: &Claims) -> Result<bool, Error> {
        let Some(row) = self.record::<ExternalUser>(&person.key()).await? else { return Ok(false) };
        let revoked = self.credential_state(&identity_keys::user_state(&row.user_id)).await?.changed;
        let revoked = revoked.filter(|time| !is_future(*time, self.clock.now()));
        Ok(revoked.zip(issued(token)).is_some_and(|(revoked, issued)| issued <= revoked.as_secs()))
    }
}
