//! Turns a standby into the primary. A standby has the data, but none of the work that waits for it, so this derives that work:
//! the tasks of lifecycle rules, the queues of replication, and the next sequencer of events.

use super::batch::unexpected;
use super::message::SiteReply;
use super::message::SiteRequest;
use super::send::SiteSession;
use crate::meta::Row;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys::recovery;
use crate::meta::keys::trash;
use crate::meta::records::DuePass;
use crate::meta::records::Event;
use crate::meta::records::ReplicationState;
use crate::meta::records::SiteRole;
use crate::meta::records::SiteState;
use crate::recovery::Recovery as _;
use crate::recovery::RecoveryError;
use crate::recovery::standby::Sites;
use crate::s3::event::EventType;
use crate::store::Error;
use crate::store::Store;
use crate::store::jobs::events::EVENTS_OF_COMMIT;
use crate::store::refused_queue;

/// Buckets that are prepared in one commit.
const PAGE: usize = 1000;

/// The way in which a site becomes the primary.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Takeover {
    /// The primary has sent everything. None of its events has a higher sequencer.
    HandOver { sequencer: u64 },
    /// The standby has not waited for its primary. `is_complete` says whether it has got all data once.
    Forced { is_complete: bool },
    /// A retired primary goes on with its own queues.
    Resumed,
}

impl Sites<'_> {
    /// Starts the next term with this site as its primary. After a crash, the next promotion repeats all steps.
    pub(super) async fn become_primary(
        self,
        Stored { revision, record: old }: Stored<SiteState>,
        takeover: Takeover,
    ) -> Result<(), RecoveryError> {
        self.note_handover(None).await?;
        self.prepare_buckets(takeover).await?;
        if takeover != Takeover::Resumed {
            self.prepare_replication(takeover).await?;
        }
        let mut transaction = Transaction::new();
        let sequencer = if let Takeover::HandOver { sequencer } = takeover { sequencer } else { 0 };
        self.store.job_state().continue_sequencers(&mut transaction, sequencer).await?;
        transaction.delete(recovery::site_request());
        let (term, primary) = (old.term + 1, self.store.new_bucket_id().0);
        let new = SiteState { role: SiteRole::Primary, term, primary, standby: None, ..old };
        self.change_site(transaction, revision, &new).await?;
        self.store.site.incoming.clear();
        if let Err(error) = self.upgrade_to_format_14().await {
            tracing::warn!(%error, "the data of an earlier release was not upgraded; the next start tries again");
        }
        Ok(())
    }

    /// Schedules the lifecycle rules of all buckets. Without all data, their history begins now.
    async fn prepare_buckets(self, takeover: Takeover) -> Result<(), Error> {
        let mut after = None::<String>;
        loop {
            let (buckets, has_more) = self.store.buckets().list(after.as_deref(), "", PAGE).await?;
            let mut transaction = Transaction::new();
            for bucket in &buckets {
                self.store.outbox().schedule_bucket_scan(&mut transaction, None, bucket);
                if takeover == (Takeover::Forced { is_complete: false }) {
                    self.store
                        .trash()
                        .advance_horizon(&mut transaction, trash::horizon(bucket.id), self.store.clock.now())
                        .await?;
                }
            }
            if !self.store.try_commit(transaction).await? {
                continue;
            }
            if !has_more {
                return Ok(());
            }
            after = buckets.last().map(|bucket| bucket.name.clone());
        }
    }

    /// Makes the job `replication` find the versions that its targets lack.
    pub(in crate::recovery) async fn find_unreplicated(self) -> Result<(), Error> {
        self.change_targets(|state| state.demand(DuePass::Promotion)).await
    }

    /// Starts the replication of a former standby. Without a handover, the deletions that waited are lost, so the job also compares
    /// both sides.
    async fn prepare_replication(self, takeover: Takeover) -> Result<(), Error> {
        self.change_targets(|state| {
            // A target without a state counts as one of an older release.
            state.due.retain(|pass| *pass != DuePass::Upgrade);
            state.logged_from = self.store.clock.now();
            state.demand(DuePass::Promotion);
            if matches!(takeover, Takeover::Forced { .. }) {
                state.demand(DuePass::Compare);
            }
        })
        .await
    }

    async fn change_targets(self, change: impl Fn(&mut ReplicationState)) -> Result<(), Error> {
        for target in self.store.job_state().replication_targets().await? {
            self.store
                .job_state()
                .change_replication_state(&target.record.id, |state, _| change(state))
                .await?;
        }
        Ok(())
    }

    /// Adds changes that waited on the primary to the queues of this site.
    pub(super) async fn add_unreplicated(self, rows: &[Row]) -> Result<(), Error> {
        for rows in rows.chunks(EVENTS_OF_COMMIT) {
            let mut transaction = Transaction::new();
            for row in rows {
                transaction.add_event(&row.decode::<Event>()?.record);
            }
            self.store.try_commit(transaction).await?;
        }
        Ok(())
    }
}

impl SiteSession {
    /// Makes the standby the primary. It has all changes of this site.
    pub(super) async fn hand_over(&self, store: &Store, term: u64) -> Result<(), RecoveryError> {
        for target in store.job_state().replication_targets().await? {
            let arn = target.record.arn();
            for queue in [refused_queue(&arn), arn] {
                self.move_unreplicated(store, &queue).await?;
            }
        }
        store.sites().note_handover(Some(term)).await?;
        let sequencer = store.job_state().last_sequencer().await?;
        self.send(store, SiteRequest::HandOver { sequencer }).await.map(drop)
    }

    /// Sends the changes in a queue of replication that the versions do not show: deletions and weakened locks.
    async fn move_unreplicated(&self, store: &Store, queue: &str) -> Result<(), RecoveryError> {
        let mut after = None;
        loop {
            let mut changes = store.job_state().events_for(queue, after, EVENTS_OF_COMMIT).await?;
            let Some((last, _)) = changes.last() else { return Ok(()) };
            after = Some(last.clone());
            changes.retain(|(_, change)| change.record.kind != EventType::Put);
            if changes.is_empty() {
                continue;
            }
            let rows = changes.iter().map(|(row, change)| Row::of(row.clone(), &change.record)).collect();
            match self.send(store, SiteRequest::Unreplicated(rows)).await? {
                SiteReply::Done => {
                    store.job_state().forget_events(changes.into_iter().map(|(row, _)| row)).await?
                }
                other => return unexpected(&other),
            }
        }
    }
}
