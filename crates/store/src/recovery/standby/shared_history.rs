//! Decides from which time on two sites share the history in their trash.
//!
//! An undo log describes one sequence of states, so entries of two sequences must not meet in it. Two sites have had different
//! states if one was promoted without a handover, and earlier releases wrote separate logs. Up to the time at which they join again,
//! each site therefore keeps its own entries, and ignores those of the other and their deletion.

use std::time::Duration;

use crate::base::Timestamp;
use crate::meta::Transaction;
use crate::meta::keys::SystemRow;
use crate::meta::records::SiteHistory;
use crate::recovery::RecoveryError;
use crate::recovery::refuse;
use crate::recovery::standby::Sites;
use crate::store::Error;

/// A primary that asks a site to become its standby.
#[derive(Clone, Copy)]
pub(super) struct JoiningPrimary {
    pub(super) term: u64,
    pub(super) own_history_until: Timestamp,
    /// The time of its clock.
    pub(super) now: Timestamp,
}

/// Largest difference of the two clocks at which sites with different histories join. One date separates the entries of both. It
/// allows for the time that a message takes.
const SKEW_MAX: Duration = Duration::from_secs(10);

impl Sites<'_> {
    pub(super) async fn site_history(self) -> Result<Option<SiteHistory>, Error> {
        Ok(self.store.metadata.get(&SystemRow::SiteHistory.row()).await?.map(|row| row.record))
    }

    /// Returns the time up to which this site has its own history.
    pub(super) async fn own_history_until(self) -> Result<Timestamp, Error> {
        if let Some(history) = self.site_history().await? {
            return Ok(history.own_until);
        }
        // Without the row, a site that has been a standby was one of an earlier release.
        let role = self.store.role().current().await?;
        let was_standby = !role.is_primary() || role.state.is_some_and(|state| state.term > 1);
        let own_until = if was_standby { self.store.clock.now() } else { Timestamp::default() };
        self.store
            .put_row(SystemRow::SiteHistory.row(), &SiteHistory { own_until, handed_over: None })
            .await?;
        Ok(own_until)
    }

    /// Records that this site has sent all changes of a term, or with `None` that it accepts writes again.
    pub(super) async fn note_handover(self, handed_over: Option<u64>) -> Result<(), Error> {
        let Some(history) = self.site_history().await? else { return Ok(()) };
        self.store.put_row(SystemRow::SiteHistory.row(), &SiteHistory { handed_over, ..history }).await
    }

    /// Adds the end of its own history to the transaction that makes this site a standby. Without a handover, the other site may
    /// still have the versions that this one has deleted, so their files stay in the archive.
    pub(super) async fn join_history(
        self,
        transaction: &mut Transaction,
        primary: JoiningPrimary,
        is_empty: bool,
    ) -> Result<(), RecoveryError> {
        let own = self.site_history().await?.unwrap_or_default();
        let own_until = match own.handed_over {
            _ if is_empty => {
                self.store.trash().restart_default(transaction).await?;
                Timestamp::default()
            }
            Some(term) if term + 1 == primary.term => own.own_until.max(primary.own_history_until),
            _ if self.store.now().distance(primary.now) > SKEW_MAX => {
                return refuse(format!(
                    "its clock differs from that of this site by {} s, so their trash would be mixed up; set both clocks, and try again",
                    self.store.now().distance(primary.now).as_secs()
                ));
            }
            _ => {
                self.forget_archive_deletions().await?;
                self.store.clock.now()
            }
        };
        transaction.put(SystemRow::SiteHistory.row(), &SiteHistory { own_until, handed_over: None });
        Ok(())
    }
}
