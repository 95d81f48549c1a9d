//! Turns a standby into the primary. A handover also moves the waiting changes that the versions do not show.

use std::time::Duration;

use super::batch::unexpected;
use super::message::SiteReply;
use super::message::SiteRequest;
use super::send::SiteSession;
use crate::meta::Row;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::CopyKind;
use crate::meta::keys::DataRow;
use crate::meta::keys::SystemRow;
use crate::meta::keys::recovery;
use crate::meta::records::ArchiveDeleteTask;
use crate::meta::records::DeclinedHandover;
use crate::meta::records::Empty;
use crate::meta::records::QueuedMail;
use crate::meta::records::Record;
use crate::meta::records::SiteRole;
use crate::meta::records::SiteState;
use crate::recovery::Recovery as _;
use crate::recovery::RecoveryError;
use crate::recovery::copier::arrival::CopyArrival;
use crate::recovery::copier::rows::RowWriter;
use crate::recovery::refuse;
use crate::recovery::standby::Sites;
use crate::s3::event::DetailedEvent;
use crate::s3::event::EventType;
use crate::store::Error;
use crate::store::Store;
use crate::store::jobs::events::EVENTS_OF_COMMIT;
use crate::store::refused_queue;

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

/// Time for which a standby reports that its primary has declined a handover. The command asks several times a second.
const DECLINE_AGE_MAX: Duration = Duration::from_secs(10);

impl Sites<'_> {
    /// Asks the primary to hand over. Fails once if it has just declined.
    pub(super) async fn request_handover(self) -> Result<(), RecoveryError> {
        let row = SystemRow::SiteDeclined.row();
        if let Some(Stored { revision, record }) = self.store.metadata.get::<DeclinedHandover>(&row).await? {
            self.store.delete_row(row.clone(), Some(revision)).await?;
            if self.store.now().distance(record.at) < DECLINE_AGE_MAX {
                return refuse(format!(
                    "the primary cannot hand over, and continues to accept writes: {}. Correct that and try \
                     again, or stop the primary and use --force to take over without the missing changes",
                    record.reason
                ));
            }
        }
        // A handover that has begun goes on, whatever its command is told.
        if self.store.metadata.get::<Empty>(&recovery::site_request()).await?.is_none() {
            self.refuse_lost_parts().await?;
        }
        let mut transaction = Transaction::new();
        transaction.expect_unchanged(row, None);
        transaction.put_empty(recovery::site_request());
        Ok(self.store.try_commit(transaction).await.map(drop)?)
    }

    /// Refuses to replace a running primary by a standby that cannot read all objects.
    async fn refuse_lost_parts(self) -> Result<(), RecoveryError> {
        match self.store.maintenance().count_lost().await? {
            Some(0) => Ok(()),
            None => refuse(
                "a volume of this standby is unreachable, and it is still counting the objects that it cannot read. Mount the volume, or repeat \
                 the command when the job `rebalance` has counted them; if that is paused, run `holdall job resume rebalance`. To promote it \
                 without that, stop the clients, wait until the lag is 0, and use --force",
            ),
            Some(lost) => refuse(format!(
                "this standby has lost parts or packs ({lost}), so objects that the primary serves would be unreadable; `holdall status` \
                 names them. Mount any absent volume. To promote it anyway, stop the clients, wait until the lag is 0, and use --force. Then add the old primary as \
                 the standby, which repairs them"
            )),
        }
    }

    /// Withdraws the request for a handover, and keeps the reason for the operator.
    pub(super) async fn cancel_promotion(self, reason: String) -> Result<(), Error> {
        let mut transaction = Transaction::new();
        transaction.delete(recovery::site_request());
        transaction.put(SystemRow::SiteDeclined.row(), &DeclinedHandover { at: self.store.now(), reason });
        self.store.try_commit(transaction).await.map(drop)
    }

    /// Starts the next term with this site as its primary. After a crash, the next promotion repeats all steps.
    pub(super) async fn become_primary(
        self,
        Stored { revision, record: old }: Stored<SiteState>,
        takeover: Takeover,
    ) -> Result<(), RecoveryError> {
        self.note_handover(None).await?;
        let arrival = CopyArrival {
            copy: CopyKind::Standby,
            last_sequencer: if let Takeover::HandOver { sequencer } = takeover { sequencer } else { 0 },
            has_own_queues: takeover == Takeover::Resumed,
            may_lack_changes: matches!(takeover, Takeover::Forced { .. }),
            may_lack_history: takeover == Takeover::Forced { is_complete: false },
        };
        let mut transaction = arrival.rebuild(self.store).await?;
        transaction.delete(recovery::site_request());
        transaction.delete(SystemRow::SiteOutdated.row());
        if takeover != Takeover::Resumed
            && let Err(error) = self.store.restores().end_those_of_earlier_term(&mut transaction).await
        {
            tracing::warn!(%error, "the restores cannot be read; cancel those that are unfinished");
        }
        let (term, primary) = (old.term + 1, self.store.new_bucket_id().0);
        let new = SiteState { role: SiteRole::Primary, term, primary, standby: None, ..old };
        self.change_site(transaction, revision, &new).await?;
        self.store.site.incoming.clear();
        if let Err(error) = self.upgrade_to_format_14().await {
            tracing::warn!(%error, "the data of an earlier release was not upgraded; the next start tries again");
        }
        Ok(())
    }

    /// Adds work that waited on the primary to the queues of this site: changes and findings of replication, deletions in the archive,
    /// and mail.
    pub(super) async fn add_unreplicated(self, rows: &[Row]) -> Result<(), Error> {
        let mut events = Vec::new();
        for row in rows {
            if DataRow::of(&row.key) == Some(DataRow::ArchiveDeletion) {
                self.store.put_row(row.key.clone(), &row.decode::<ArchiveDeleteTask>()?.record).await?;
            } else if SystemRow::of(&row.key) == Some(SystemRow::Mail) {
                self.store.put_row(row.key.clone(), &row.decode::<QueuedMail>()?.record).await?;
            } else if SystemRow::of(&row.key) == Some(SystemRow::ReplicationState) {
                self.store.job_state().adopt_replication_findings(row).await?;
            } else {
                events.push(row.decode::<DetailedEvent>()?.record);
            }
        }
        RowWriter { store: self.store }.append_events(&events).await
    }

    /// Drops the deletions that wait for the archive.
    pub(super) async fn forget_archive_deletions(self) -> Result<(), Error> {
        loop {
            let tasks = self.store.archive_queue().discards(None, EVENTS_OF_COMMIT).await?;
            if tasks.is_empty() {
                return Ok(());
            }
            self.store.job_state().forget_events(tasks.into_iter().map(|(row, _)| row)).await?;
        }
    }
}

impl SiteSession {
    /// Gives up a handover, because changes cannot be sent. Writes resume only after the standby has withdrawn its request, and
    /// never once it may have been told to take over.
    pub(super) async fn decline_handover(
        &self,
        store: &Store,
        error: &RecoveryError,
    ) -> Result<(), RecoveryError> {
        let (sites, term) = (store.sites(), self.link.state.term);
        if sites.site_history().await?.is_some_and(|history| history.handed_over == Some(term)) {
            return Ok(());
        }
        self.expect_done(store, SiteRequest::Decline(error.to_string())).await?;
        let Stored { revision, record } = sites.site_row().await?;
        if record != self.link.state || record.role == SiteRole::Primary {
            return Ok(());
        }
        sites
            .change_site(Transaction::new(), revision, &SiteState { role: SiteRole::Primary, ..record })
            .await
    }

    /// Makes the standby the primary. It has all changes of this site.
    pub(super) async fn hand_over(&self, store: &Store, term: u64) -> Result<(), RecoveryError> {
        for target in store.job_state().replication_targets().await? {
            let findings = store.job_state().replication_findings(&target.record.id).await?;
            self.expect_done(store, SiteRequest::Unreplicated(vec![findings])).await?;
            let arn = target.record.arn();
            for queue in [refused_queue(&arn), arn] {
                self.move_unreplicated(store, &queue).await?;
            }
        }
        self.move_queue::<ArchiveDeleteTask>(store, keys::archive_delete_tasks()).await?;
        self.move_queue::<QueuedMail>(store, SystemRow::Mail.row()).await?;
        store.sites().note_handover(Some(term)).await?;
        let sequencer = store.job_state().last_sequencer().await?;
        self.send(store, SiteRequest::HandOver { sequencer }).await.map(drop)
    }

    /// Sends the tasks of a queue that only a primary works on.
    async fn move_queue<R: Record>(&self, store: &Store, queue: RowKey) -> Result<(), RecoveryError> {
        loop {
            let tasks = store.metadata.scan::<R>(queue.clone(), None, EVENTS_OF_COMMIT).await?;
            if tasks.is_empty() {
                return Ok(());
            }
            let rows = tasks.iter().map(|(row, task)| Row::of(row.clone(), &task.record)).collect();
            self.expect_done(store, SiteRequest::Unreplicated(rows)).await?;
            store.job_state().forget_events(tasks.into_iter().map(|(row, _)| row)).await?;
        }
    }

    async fn expect_done(&self, store: &Store, request: SiteRequest) -> Result<(), RecoveryError> {
        match self.send(store, request).await? {
            SiteReply::Done => Ok(()),
            other => unexpected(&other),
        }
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
            self.expect_done(store, SiteRequest::Unreplicated(rows)).await?;
            store.job_state().forget_events(changes.into_iter().map(|(row, _)| row)).await?;
        }
    }
}
