//! The last step of a copy: derives the rows that the catalogue declares as rebuilt, so that the copy behaves like its original.

use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::CopyKind;
use crate::meta::keys::DataRow;
use crate::meta::keys::SystemRow;
use crate::meta::keys::catalogue::RowFate;
use crate::meta::keys::catalogue::RowKind;
use crate::meta::keys::trash;
use crate::meta::records::DuePass;
use crate::meta::records::Job;
use crate::meta::records::ReplicationState;
use crate::recovery::archive_scrub::ArchiveScrub;
use crate::store::Error;
use crate::store::Store;

/// Buckets that are prepared in one commit.
const PAGE: usize = 1000;

/// Name of the job that verifies all stored bytes.
const SCRUB: &str = "scrub";

/// A copy that is about to serve requests.
#[derive(Debug, Clone, Copy)]
pub(in crate::recovery) struct CopyArrival {
    pub(in crate::recovery) copy: CopyKind,
    /// No event of the original has a higher sequencer. It is 0 if that is unknown.
    pub(in crate::recovery) last_sequencer: u64,
    /// `true` if the store was the original before, and still has its queues.
    pub(in crate::recovery) has_own_queues: bool,
    /// `true` if the original may have had changes that have not arrived.
    pub(in crate::recovery) may_lack_changes: bool,
    /// `true` if the trash may have gaps.
    pub(in crate::recovery) may_lack_history: bool,
}

impl CopyArrival {
    /// Describes a copy that has all rows of one moment.
    pub(in crate::recovery) const fn complete(copy: CopyKind, last_sequencer: u64) -> Self {
        Self { copy, last_sequencer, has_own_queues: false, may_lack_changes: false, may_lack_history: false }
    }

    /// Derives the waiting work. Returns the transaction with which the caller must put the copy into service. After a crash, all
    /// steps can be repeated.
    pub(in crate::recovery) async fn rebuild(self, store: &Store) -> Result<Transaction, Error> {
        if self.rebuilds(DataRow::LifecycleTask.kind()) {
            self.prepare_buckets(store).await?;
        }
        if self.rebuilds(SystemRow::ReplicationState.kind()) && !self.has_own_queues {
            self.prepare_replication(store).await?;
        }
        // A damaged row of a target must not stop a recovery.
        if (self.copy == CopyKind::Backup || self.may_lack_changes)
            && let Err(error) = store.job_state().note_rollback().await
        {
            tracing::warn!(%error, "a repair may overwrite newer tags and locks at replication targets");
        }
        let mut transaction = Transaction::new();
        // The results and the position of the scrub are about the disks of the original. Its rate and its pause stay.
        if SystemRow::Job.kind().fate(self.copy) == RowFate::Copied
            && let Ok(Some(job)) = store.job_state().load(SCRUB).await
        {
            transaction.put(keys::job(SCRUB), &Job { cursor: Vec::new(), last_finished: None, ..job });
        }
        if self.copy == CopyKind::Backup
            && let Ok(Some(job)) = store.job_state().load(ArchiveScrub::JOB).await
        {
            transaction.put(
                keys::job(ArchiveScrub::JOB),
                &Job { cursor: ArchiveScrub::make_due(&job.cursor), ..job },
            );
        }
        match self.rebuilds(DataRow::Event.kind()) {
            true => store.job_state().continue_sequencers(&mut transaction, self.last_sequencer).await?,
            false => store.job_state().start_sequencers(&mut transaction, self.last_sequencer),
        }
        Ok(transaction)
    }

    fn rebuilds(self, kind: &RowKind) -> bool {
        kind.fate(self.copy) == RowFate::Rebuilt
    }

    /// Schedules the lifecycle rules of all buckets. With gaps in the trash, their history begins now.
    async fn prepare_buckets(self, store: &Store) -> Result<(), Error> {
        let mut after = None::<String>;
        loop {
            let (buckets, has_more) = store.buckets().list(after.as_deref(), "", PAGE).await?;
            let mut transaction = Transaction::new();
            for bucket in &buckets {
                store.outbox().schedule_bucket_scan(&mut transaction, None, bucket);
                if self.may_lack_history {
                    store
                        .trash()
                        .advance_horizon(&mut transaction, trash::horizon(bucket.id), store.now())
                        .await?;
                }
            }
            if !store.try_commit(transaction).await? {
                continue;
            }
            if !has_more {
                return Ok(());
            }
            after = buckets.last().map(|bucket| bucket.name.clone());
        }
    }

    /// Makes the job `replication` find the versions that its targets lack. If deletions that waited may be lost, it also
    /// compares both sides.
    async fn prepare_replication(self, store: &Store) -> Result<(), Error> {
        change_targets(store, |state| {
            // A target without a state counts as one of an older release.
            state.due.retain(|pass| *pass != DuePass::Upgrade);
            state.logged_from = store.now();
            state.demand(DuePass::Promotion);
            if self.may_lack_changes {
                state.demand(DuePass::Compare);
            }
        })
        .await
    }
}

/// Changes the state of each replication target.
pub(in crate::recovery) async fn change_targets(
    store: &Store,
    change: impl Fn(&mut ReplicationState),
) -> Result<(), Error> {
    for target in store.job_state().replication_targets().await? {
        store.job_state().change_replication_state(&target.record.id, |state, _| change(state)).await?;
    }
    Ok(())
}

#[cfg(test)]
#[path = "arrival_tests.rs"]
mod tests;
