//! Records the times of the backups in each repository, so that the archive keeps their content. Unlike a plan, this row
//! reaches the standby and restored deployments.

use super::Backups;
use super::repository::Repository;
use crate::base::Timestamp;
use crate::meta::keys::SystemRow;
use crate::meta::records::BackupPlan;
use crate::meta::records::BackupSpan;
use crate::store::Error;

impl Backups<'_> {
    /// Records a running backup, which references content that was archived up to a time.
    pub(super) async fn widen_span(self, repository: &Repository, time: Timestamp) -> Result<(), Error> {
        let BackupSpan { oldest, newest, .. } = self.span(repository).await?;
        // After the clock was set back, the dates of earlier backups are unreliable.
        self.set_span(repository, if time < newest { Timestamp::default() } else { oldest }, newest.max(time))
            .await
    }

    /// Records the time of the oldest backup that has stayed.
    pub(super) async fn narrow_span(self, repository: &Repository, oldest: Timestamp) -> Result<(), Error> {
        self.set_span(repository, oldest, self.span(repository).await?.newest).await
    }

    async fn span(self, repository: &Repository) -> Result<BackupSpan, Error> {
        let row = self.store.metadata.get::<BackupSpan>(&SystemRow::BackupSpan.key(&repository.salt)).await?;
        Ok(row.map(|row| row.record).unwrap_or_default())
    }

    /// Records the span of a repository, if this site deletes in an archive. A backup must not fail because commits have stopped.
    async fn set_span(
        self,
        repository: &Repository,
        oldest: Timestamp,
        newest: Timestamp,
    ) -> Result<(), Error> {
        match self.store.health().check_majority().is_ok() && self.deletes_in_archive().await? {
            true => self.put_span(repository, oldest, newest).await,
            false => Ok(()),
        }
    }

    pub(super) async fn put_span(
        self,
        repository: &Repository,
        oldest: Timestamp,
        newest: Timestamp,
    ) -> Result<(), Error> {
        let row = SystemRow::BackupSpan.key(&repository.salt);
        if let Some(earlier) = self.store.metadata.get::<BackupSpan>(&row).await? {
            self.store.archive_queue().correct_releases(&earlier).await?;
        }
        self.store.put_row(row, &BackupSpan { target: repository.location.clone(), oldest, newest }).await
    }

    /// Gives a span to the backups that only their plan protects: those of an earlier format, or of this site as a standby.
    pub(super) async fn complete_span(self, plan: &BackupPlan) -> Result<(), Error> {
        let Some(newest) = plan.last.as_ref().map(|last| last.time) else { return Ok(()) };
        let spans = self.store.archive_queue().backup_spans().await?;
        let is_recorded =
            spans.iter().any(|(_, span)| span.record.target == plan.name && span.record.newest >= newest);
        if is_recorded || !self.deletes_in_archive().await? {
            return Ok(());
        }
        let span = BackupSpan { target: plan.name.clone(), oldest: Timestamp::default(), newest };
        self.store.put_row(SystemRow::BackupSpan.key(BackupPlan::id_of(&plan.name)), &span).await
    }

    async fn deletes_in_archive(self) -> Result<bool, Error> {
        Ok(self.store.archive_queue().is_configured() && self.store.role().current().await?.is_primary())
    }

    /// Deletes the spans of the target with this id. Returns whether it had any.
    pub(super) async fn forget_spans(self, id: &str) -> Result<bool, Error> {
        if !self.store.role().current().await?.is_primary() {
            return Ok(false);
        }
        let mut spans = self.store.archive_queue().backup_spans().await?;
        spans.retain(|(_, span)| BackupPlan::id_of(&span.record.target) == id);
        for (row, span) in &spans {
            self.store.delete_row(row.clone(), Some(span.revision)).await?;
        }
        Ok(!spans.is_empty())
    }
}
