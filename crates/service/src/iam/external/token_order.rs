//! Keeps a token that is still valid from undoing what has happened since it was issued: a revocation, or a sign-in with fewer rights.

use std::time::Duration;

use serde_json::Value;

use super::rights::values;
use super::user::PersonId;
use crate::auth::Claims;
use crate::base::Timestamp;
use crate::iam::Error;
use crate::iam::IamService;
use crate::iam::transaction::IamTransaction;
use crate::iam::web_identity::JWT;
use crate::store::identity_keys;
use crate::store::records::Compromise;
use crate::store::records::CredentialState;
use crate::store::records::ExternalUser;
use crate::store::records::Login;
use crate::store::records::Tags;

/// Claim with the `iat` of the last token that has changed the memberships, the policies or the stored claims.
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

/// Returns whether two lists have the same claims of a token. The others are the server's own.
pub(super) fn has_same_claims(one: &Tags, other: &Tags) -> bool {
    let is_of_token = |(key, _): &&(String, String)| key.split(':').next() == Some(JWT);
    one.iter().filter(is_of_token).eq(other.iter().filter(is_of_token))
}

/// Ends the tokens of a user of a directory or provider, and what its sign-ins have created. The server has no password of it whose
/// change could do that. `login` must count the end of its sessions.
pub(in crate::iam) fn record_revocation(transaction: &mut IamTransaction<'_>, user_id: &str, login: &Login) {
    let Some(person) = PersonId::of_user(user_id) else { return };
    let state = CredentialState { generation: login.ended_sessions, ..CredentialState::default() };
    transaction.put_row(identity_keys::user_state(user_id), &state);
    transaction.put_row(person.revocation_key(), &Compromise(transaction.call.service.clock.now()));
}

impl IamService {
    /// Returns whether the user of a person was revoked after a token was issued, or in the same second.
    pub(super) async fn is_revoked_token(&self, person: &PersonId, token: &Claims) -> Result<bool, Error> {
        let revoked = self.record(&person.revocation_key()).await?.map(|Compromise(time)| time);
        let revoked = revoked.filter(|time| !is_future(*time, self.clock.now()));
        Ok(revoked.zip(issued(token)).is_some_and(|(revoked, issued)| issued <= revoked.as_secs()))
    }
}
