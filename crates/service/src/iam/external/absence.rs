//! Suspends the people of OpenID providers who have not signed in for `openid.absence_limit`.
//!
//! A provider does not report the end of an account. It only stops issuing tokens, so a recent token is the only evidence that the
//! account still exists.

use std::time::Duration;

use super::rights::values;
use super::user::PersonFacts;
use super::user::PersonId;
use super::user::SourceKind;
use crate::base::Timestamp;
use crate::iam::Error;
use crate::iam::IamService;
use crate::store::identity_keys;
use crate::store::records::ExternalUser;
use crate::store::records::Tags;

/// Claim with the time of the last recorded sign-in, in milliseconds.
const SEEN_KEY: &str = "holdall:LastSignIn";

/// Sign-ins of one person that are recorded within the limit. Programs can sign in for each request, and must not commit each time.
const RECORDS_MAX: u32 = 100;

/// Longest time between two checks: the default for a directory.
const INTERVAL_MAX: Duration = Duration::from_secs(5 * 60);

fn last_seen(claims: &Tags) -> Option<Timestamp> {
    values(claims, SEEN_KEY).find_map(|text| text.parse().ok()).map(Timestamp::from_millis)
}

fn seen_at(claims: &Tags, time: Option<Timestamp>) -> Tags {
    claims
        .iter()
        .filter(|(name, _)| name != SEEN_KEY)
        .cloned()
        .chain(time.map(|time| (SEEN_KEY.to_owned(), time.as_millis().to_string())))
        .collect()
}

impl IamService {
    /// Returns the time between two checks, if there is a limit.
    pub(super) fn absence_interval(&self) -> Option<Duration> {
        self.sources.absence_limit.map(|limit| limit.min(INTERVAL_MAX))
    }

    /// Records a person who has shown a token, and returns the name of the user. A refused sign-in neither extends the time nor ends
    /// a suspension.
    pub(super) async fn record_sign_in(
        &self,
        (person, name): (&PersonId, &str),
        facts: &PersonFacts,
        before: Option<&ExternalUser>,
        is_admitted: bool,
    ) -> Result<String, Error> {
        let (now, limit) = (self.clock.now(), self.sources.absence_limit);
        let last = before.and_then(|row| last_seen(&row.claims)).filter(|_| limit.is_some());
        let is_gone = !is_admitted && before.is_some_and(|row| row.is_gone);
        let record = async |time| {
            let facts = PersonFacts { claims: seen_at(&facts.claims, time), is_gone, ..facts.clone() };
            self.record_person(person, name, &facts).await
        };
        let is_due =
            limit.is_some_and(|limit| last.is_none_or(|last| now.distance(last) > limit / RECORDS_MAX));
        if is_admitted && is_due {
            match record(Some(now)).await {
                Ok(user) => return Ok(user),
                // A standby or a full disk refuses the commit, and must still admit a person whose facts are unchanged.
                Err(error) => tracing::warn!(%error, name, "cannot record the time of a sign-in"),
            }
        }
        record(last).await
    }

    /// Suspends all who are absent for too long. For people without a recorded sign-in, or with one in the future, the time begins now.
    pub(super) async fn suspend_absent(&self) -> Result<(), Error> {
        let Some(limit) = self.sources.absence_limit else { return Ok(()) };
        let (now, mut changes) = (self.clock.now(), Vec::new());
        // Sync clients delete the shares of a suspended owner, so a wrong clock must suspend nobody.
        if self.store.holds().doubts_clock().await? {
            return Ok(());
        }
        let check = |_: &_, row: ExternalUser| {
            let new = match last_seen(&row.claims).filter(|last| *last <= now.plus(INTERVAL_MAX)) {
                None => ExternalUser { claims: seen_at(&row.claims, Some(now)), ..row.clone() },
                Some(last) if !row.is_gone && last.plus(limit + limit / RECORDS_MAX) <= now => {
                    ExternalUser { is_gone: true, ..row.clone() }
                }
                Some(_) => return,
            };
            changes.push((row, new));
        };
        self.for_each_row(identity_keys::external_user(SourceKind::Provider.mark()), check).await?;
        for (before, row) in &changes {
            self.update_person(before, row).await?;
            if row.is_gone {
                tracing::info!(user = row.user, "a person has not signed in within openid.absence_limit");
            }
        }
        Ok(())
    }
}
