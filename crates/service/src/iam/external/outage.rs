//! Limits the time for which people keep their access while the directory cannot confirm them.
//!
//! The rows of the people have the beginning of an outage, so a restart does not extend the time. The next answer of the
//! directory replaces their claims.

use std::time::Duration;

use super::rights::values;
use super::user::SourceKind;
use crate::base::Timestamp;
use crate::iam::Error;
use crate::iam::IamService;
use crate::store::identity_keys;
use crate::store::records::ExternalUser;

/// Claim with the time, in milliseconds, since which the directory has not answered.
const UNCONFIRMED_KEY: &str = "holdall:UnconfirmedSince";

/// Shorter outages are not recorded, because that takes two commits for each person.
const RECORDED_AFTER: Duration = Duration::from_secs(60 * 60);

/// Time after which a person counts as gone. Programs outlast a long weekend without the directory.
const UNCONFIRMED_MAX: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// Returns the new row of a person, if an outage that this server has seen since `began` changes it.
fn during_outage(row: &ExternalUser, began: Timestamp, now: Timestamp) -> Option<ExternalUser> {
    match values(&row.claims, UNCONFIRMED_KEY).find_map(|text| text.parse().ok()).map(Timestamp::from_millis)
    {
        _ if row.is_gone => None,
        Some(since) => {
            (since.plus(UNCONFIRMED_MAX) <= now).then(|| ExternalUser { is_gone: true, ..row.clone() })
        }
        None => {
            let mut row = row.clone();
            row.claims.push((UNCONFIRMED_KEY.to_owned(), began.as_millis().to_string()));
            Some(row)
        }
    }
}

impl IamService {
    /// Records an outage of the directory, and stops the people who have been unconfirmed for too long.
    pub(super) async fn note_outage(&self, began: Timestamp) -> Result<(), Error> {
        let (now, mut changes) = (self.clock.now(), Vec::new());
        if now < began.plus(RECORDED_AFTER) {
            return Ok(());
        }
        let add =
            |_: &_, row: ExternalUser| changes.extend(during_outage(&row, began, now).map(|new| (row, new)));
        self.for_each_row(identity_keys::external_user(SourceKind::Directory.mark()), add).await?;
        for (before, row) in &changes {
            self.update_person(before, row).await?;
        }
        Ok(())
    }
}

#[cfg(test)]
#[path = "outage_tests.rs"]
mod tests;
