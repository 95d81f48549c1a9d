//! The end of a migration: a short pause of all commits, the decision, and the opening of the new engines.

use std::time::Duration;

use super::BoundTarget;
use super::INCOMING;
use super::MOVED;
use super::MOVING;
use super::pass::Migration;
use super::pass::MigrationProgress;
use super::pass::Phase;
use super::pass::local;
use crate::meta::Transaction;
use crate::meta::records::Cursor;
use crate::store::Error;
use crate::store::Store;
use crate::store::Throttle;
use crate::sys::failpoint::failpoint;
use crate::sys::timer;
use crate::sys::timer::timeout;

/// Writes are paused once a catch-up round takes less than this.
const ROUND_MAX: Duration = Duration::from_secs(1);

/// Maximum length of the pause. If it is over, clients can write again, and the pause is repeated later.
const PAUSE_MAX: Duration = Duration::from_secs(8);

impl Migration {
    /// Sends changes until few are left. Then pauses commits and sends the rest.
    pub(super) async fn end<P: Throttle>(
        &mut self,
        store: &Store,
        target: &BoundTarget,
        throttle: &P,
    ) -> Result<MigrationProgress, Error> {
        let begun = timer::now();
        let metadata = local(store)?.store();
        let slowdown = std::mem::take(&mut self.slowdown);
        let pause = async |time| {
            metadata.pause_commits();
            timer::sleep(time).await;
            metadata.resume_commits();
        };
        let sent = tokio::select! {
            sent = self.send_changes(store, target, throttle, Duration::MAX) => sent,
            never = slowdown.run(pause) => match never {},
        };
        self.slowdown = slowdown;
        metadata.resume_commits();
        let bytes = sent?;
        let progress = MigrationProgress { bytes, ..MigrationProgress::default() };
        if self.misses_changes {
            self.phase = Phase::Begin;
            return Ok(progress);
        }
        if timer::since(begun) > ROUND_MAX {
            self.slowdown.adapt(timer::since(begun));
            return Ok(progress);
        }
        check_target(store, target).await?;
        let paused = timer::now();
        metadata.pause_commits();
        match timeout(PAUSE_MAX, self.send_rest(store, target, throttle)).await {
            Ok(Ok(())) => {
                tracing::info!(
                    seconds = timer::since(paused).as_secs_f64(),
                    "all data is in the new engines"
                );
                self.phase = Phase::Decide;
                Ok(progress)
            }
            failed => {
                metadata.resume_commits();
                failed.unwrap_or_else(|_| {
                    Err(Error::unavailable("the last changes took too long, so clients write again for now"))
                })?;
                Ok(progress)
            }
        }
    }

    /// Sends the last changes while commits are paused.
    async fn send_rest<P: Throttle>(
        &mut self,
        store: &Store,
        target: &BoundTarget,
        throttle: &P,
    ) -> Result<(), Error> {
        // When this is committed, all other commits have ended.
        store.try_commit(Transaction::end_migration()).await?;
        self.send_changes(store, target, throttle, Duration::MAX).await?;
        continue_sequencers(store, target).await?;
        match self.misses_changes {
            true => Err(Error::unavailable("the engines are still different, so they are compared again")),
            false => Ok(()),
        }
    }

    /// Writes the decision. From here on, only the new engines are valid.
    pub(super) async fn decide(&mut self, store: &Store, target: &BoundTarget) -> Result<(), Error> {
        failpoint!("store::migration::before_decision");
        let mut transaction = Transaction::end_migration();
        let position = target.name.as_bytes().to_vec();
        transaction.put(MOVING.row(), &Cursor { position });
        store.try_commit(transaction).await?;
        let metadata = local(store)?.store();
        metadata.sync()?;
        failpoint!("store::migration::after_decision");
        metadata.close_reads(&format!("this deployment has moved to {}", target.name));
        self.phase = Phase::Open;
        Ok(())
    }

    /// Decides, if all data is in the new engines, and lets servers use them. If the database does not answer, this is repeated
    /// until it does.
    pub(super) async fn open(&mut self, store: &Store, target: &BoundTarget) -> Result<(), Error> {
        match self.phase {
            Phase::Decide => self.decide(store, target).await?,
            Phase::Open => {}
            Phase::Idle | Phase::Begin | Phase::Compare | Phase::End => return Ok(()),
        }
        let mut transaction = Transaction::new();
        transaction.delete(INCOMING.row());
        let opened = target.metadata.commit(transaction).await;
        opened.map_err(|error| Error::unavailable(error.to_string()))?;
        failpoint!("store::migration::after_opening");
        let mut transaction = Transaction::end_migration();
        let position = target.name.as_bytes().to_vec();
        transaction.put(MOVED.row(), &Cursor { position });
        transaction.delete(MOVING.row());
        store.try_commit(transaction).await?;
        local(store)?.store().changed_rows().stop();
        tracing::info!(to = target.name, "the deployment has moved; this server can be stopped");
        (self.phase, self.target) = (Phase::Idle, None);
        Ok(())
    }
}

/// Refuses a part store that was emptied during the migration. The comparison sees only rows, so it does not miss the parts.
async fn check_target(store: &Store, target: &BoundTarget) -> Result<(), Error> {
    if target.parts.deployment().await? == store.engines().deployment_id().await? {
        return Ok(());
    }
    Err(Error::unavailable(
        "the part store was emptied or replaced during the migration; restart the server, empty the database as well, and begin again",
    ))
}

/// Makes the events of the new database follow those of the volumes. The events that wait keep their keys there.
async fn continue_sequencers(store: &Store, target: &BoundTarget) -> Result<(), Error> {
    target.metadata.refresh().await?;
    let sequencers =
        store.job_state().sequencers().await?.moved(store.newest_commit(), target.metadata.newest_commit());
    let mut transaction = Transaction::new();
    sequencers.store(&mut transaction);
    target.metadata.commit(transaction).await.map(drop).map_err(|error| Error::unavailable(error.to_string()))
}
