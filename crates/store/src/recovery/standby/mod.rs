//! A second site that is kept equal to this one, and takes over when an operator promotes it.
//!
//! ```text
//!   primary:  commit ─▶ queue of changed rows ─┐
//!             comparison of all rows ──────────┴─▶ their state now ─▶ standby: rows, then missing content, then one commit for each key
//! ```
//!
//! The store guards the commits and fills the queue, `send` and `compare` run on the primary, `receive` on the standby, and
//! `message` is their protocol. `takeover` turns a standby into a primary. This file has the commands of operators.
//!
//! Invariants:
//! - A change and its row in the queue are one commit. The row is deleted after the standby has committed the change or a later one.
//! - The standby accepts messages only from the primary of its term. A primary that learns of a higher term refuses writes.
//! - The primary commits a new fencing token for each batch. The standby refuses a sender that does not know the last one.
//! - A version that a comparison removes from the standby goes to its trash, so a write that only one site has is not lost.

mod batch;
mod compare;
mod gaps;
mod key_ring;
mod key_wrap;
pub mod message;
mod overtaking;
mod receive;
pub mod send;
mod shared_history;
mod takeover;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys::recovery;
use crate::meta::records::Empty;
use crate::meta::records::Event;
use crate::meta::records::HoldCause;
use crate::meta::records::SiteProgress;
use crate::meta::records::SiteRole;
use crate::meta::records::SiteState;
use crate::recovery::RecoveryError;
use crate::recovery::refuse;
use crate::store::Error;
use crate::store::STANDBY_QUEUE;
use crate::store::Store;
use message::SiteLink;
use message::SiteReply;
use message::SiteRequest;
use takeover::Takeover;

/// Time without a message after which a standby does not wait for its primary. An idle primary sends one each second.
const SILENCE_MAX: Duration = Duration::from_secs(5);

/// The state of a site, for operators.
#[derive(Debug, Clone)]
pub struct SiteStatus {
    pub state: Arc<SiteState>,
    /// `false` until the standby has got all data once, and while it refuses this site as outdated.
    pub is_complete: bool,
    /// Age of the oldest change that the standby may lack. `None` if this site neither has nor is a standby.
    pub lag: Option<Duration>,
    /// `true` if this standby cannot read the objects that its primary has archived.
    pub lacks_archive: bool,
    /// One sentence for each bucket whose history the standby has only in part.
    pub gaps: Vec<String>,
}

/// Result of a request to promote a site.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Promotion {
    /// The primary is stopping its writes, and sends the last changes.
    Waiting,
    /// This site is the primary. It may lack the changes of this time, if it has not waited for the old primary.
    Done(Option<Duration>),
}

/// Operations on the primary and its standby.
#[derive(Clone, Copy)]
pub struct Sites<'a> {
    pub(super) store: &'a Store,
}

impl Sites<'_> {
    /// Returns the state of this site, or `None` if it never had a standby.
    pub async fn site_status(self) -> Result<Option<SiteStatus>, Error> {
        let Some(state) = self.store.role().current().await?.state else { return Ok(None) };
        let (progress, now) = (self.site_progress().await?, self.store.clock.now());
        let (refusal, holds) =
            (state.standby.clone().map(HoldCause::Outdated), self.store.holds().list().await?);
        let is_refused = holds.iter().any(|hold| Some(&hold.cause) == refusal.as_ref());
        let lag = match (state.role, &state.standby) {
            (SiteRole::Standby, _) => Some(now.distance(progress.equal_at)),
            (_, Some(_)) if !progress.is_complete => Some(now.since(progress.equal_at)),
            (_, Some(_)) => {
                let oldest = self.store.job_state().queued::<Event>(STANDBY_QUEUE, None, 1).await?.pop();
                Some(oldest.map_or(Duration::ZERO, |(_, oldest)| now.distance(oldest.record.at)))
            }
            (_, None) => None,
        };
        let lacks_archive = self.store.site.primary_has_archive.load(Ordering::Relaxed)
            && !self.store.archive_queue().is_configured();
        let is_detached = state.standby.is_some() && self.is_detached().await?;
        let gaps = if lag.is_some() { self.describe_gaps().await? } else { Vec::new() };
        Ok(Some(SiteStatus {
            state,
            is_complete: progress.is_complete && !is_refused && !is_detached,
            lag,
            lacks_archive,
            gaps,
        }))
    }

    /// Makes the server at a URL the standby of this site. With `force`, it may have data that is not known to be older.
    pub async fn add_standby(self, url: &str, force: bool) -> Result<(), RecoveryError> {
        self.store.role().check_primary().await?;
        if self.store.role().current().await?.state.is_none() {
            let primary = self.store.new_bucket_id().0;
            let master_key = self.store.recovery_keys()?.fingerprint;
            let first = SiteState { role: SiteRole::Primary, term: 1, primary, standby: None, master_key };
            self.store.replace_row(recovery::site(), None, &first).await?;
        }
        let Stored { revision, record: state } = self.site_row().await?;
        if let Some(other) = state.standby.as_ref().filter(|other| *other != url) {
            return refuse(format!("this site has the standby {other}; remove it first"));
        }
        let join = SiteRequest::Join {
            wrapped_master_key: self.wrapped_key_ring().await?,
            force,
            own_history_until: self.own_history_until().await?,
            now: self.store.now(),
        };
        match SiteLink::new(self.store, url, &state).await?.send(join, Duration::ZERO).await?.reply {
            SiteReply::Superseded(_) => {
                return refuse(format!(
                    "{url} was promoted after this site; run `holdall site add` there, with the URL of this site"
                ));
            }
            // With a new id of its primary, the standby refuses the branch that it has followed, whatever token that has.
            SiteReply::Outdated if force => {
                let primary = self.store.new_bucket_id().0;
                self.change_site(Transaction::new(), revision, &SiteState { primary, ..state }).await?;
                return Box::pin(self.add_standby(url, force)).await;
            }
            SiteReply::Outdated => return refuse_outdated(url),
            _ => {}
        }
        let mut transaction = Transaction::new();
        transaction.put(
            recovery::site_progress(),
            &SiteProgress { equal_at: self.store.clock.now(), ..SiteProgress::default() },
        );
        transaction.put_empty(recovery::site_request());
        self.change_site(transaction, revision, &SiteState { standby: Some(url.to_owned()), ..state }).await
    }

    /// Stops the copy to the standby. That site stays a standby until it is promoted.
    pub async fn remove_standby(self) -> Result<(), RecoveryError> {
        let Stored { revision, record: state } = self.site_row().await?;
        if state.standby.is_none() {
            return refuse("this site has no standby");
        }
        self.change_site(Transaction::new(), revision, &SiteState { standby: None, ..state }).await
    }

    /// Makes this site the primary. While the old one answers, it hands over, so that no write is missed. `force` does not wait for it.
    pub async fn promote(self, force: bool) -> Result<Promotion, RecoveryError> {
        let (row, progress, now) =
            (self.site_row().await?, self.site_progress().await?, self.store.clock.now());
        match row.record.role {
            SiteRole::Primary => return Ok(Promotion::Done(None)),
            _ if force => {}
            SiteRole::Retired => {
                return refuse(
                    "the standby of this site has taken over, and may have newer data. Run `holdall site add` there, with \
                               the URL of this site. If that site is lost, use --force",
                );
            }
            SiteRole::Standby if !progress.is_complete => {
                return refuse(
                    "the standby has not received all data yet. Wait for `holdall site status`, or use --force to accept that",
                );
            }
            SiteRole::Standby if now.distance(progress.contact) < SILENCE_MAX => {
                return self.request_handover().await.map(|()| Promotion::Waiting);
            }
            SiteRole::Standby => {}
        }
        let lag = (row.record.role == SiteRole::Standby).then(|| now.since(progress.equal_at));
        let takeover = match row.record.role {
            SiteRole::Standby => Takeover::Forced { is_complete: progress.is_complete },
            _ => Takeover::Resumed,
        };
        self.become_primary(row, takeover).await?;
        Ok(Promotion::Done(lag))
    }

    /// Makes the job `site` compare all rows with the standby, because rows have changed without a row in the queue.
    pub(in crate::recovery) async fn request_comparison(self) -> Result<(), Error> {
        match self.store.role().current().await?.has_standby() {
            true => self.store.put_row(recovery::site_request(), &Empty).await,
            false => Ok(()),
        }
    }

    async fn site_row(self) -> Result<Stored<SiteState>, RecoveryError> {
        let row = self.store.metadata.get::<SiteState>(&recovery::site()).await?;
        row.map_or_else(|| refuse("this site neither has a standby nor is one"), Ok)
    }

    /// Returns how far the copy between the two sites has come.
    pub(in crate::recovery) async fn site_progress(self) -> Result<SiteProgress, Error> {
        Ok(self
            .store
            .metadata
            .get::<SiteProgress>(&recovery::site_progress())
            .await?
            .map(|row| row.record)
            .unwrap_or_default())
    }

    /// Commits a transaction together with a new state of this site. A `revision` of 0 means that it had none.
    async fn change_site(
        self,
        mut transaction: Transaction,
        revision: u64,
        state: &SiteState,
    ) -> Result<(), RecoveryError> {
        transaction.expect_unchanged(recovery::site(), (revision != 0).then_some(revision));
        transaction.put(recovery::site(), state);
        if !self.store.try_commit(transaction).await? {
            return Err(Error::unavailable("the role of this site has just changed; try again").into());
        }
        tracing::info!(role = ?state.role, term = state.term, standby = state.standby, "the state of this site has changed");
        self.store.refresh().await?;
        Ok(self.store.role().current().await.map(drop)?)
    }
}

/// Returns the error of a primary whose standby has seen a later fencing token.
fn refuse_outdated<T>(url: &str) -> Result<T, RecoveryError> {
    refuse(format!(
        "the standby {url} has followed a later state of this deployment, so this site runs on an old \
         snapshot or at the same time as a clone. To continue with the data of the standby, run `holdall \
         site promote` there. To replace it with the data of this site, run `holdall site add {url} \
         --force` here"
    ))
}

#[cfg(test)]
mod tests;
