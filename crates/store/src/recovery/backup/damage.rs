//! Records that a reader has found damage in a target. Backups share their files, so the next one must not reuse them unverified.
//!
//! The record is a file in the target, because commands read backups without a server. A server also keeps it in the plan until its
//! next backup, so that the status shows it at once, and a read-only target does not lose it.

use std::sync::atomic::Ordering;

use bytes::Bytes;

use super::Backups;
use super::repository::Repository;
use crate::meta::records::BackupPlan;
use crate::recovery::RecoveryError;
use crate::store::Error;

/// Name of the empty file that a verification, a restore or a rescue leaves if it has found damage.
pub(super) const DAMAGE_MARK: &str = "damaged";

impl Repository {
    /// Awaits work that reads a backup, and records the damage at which it fails.
    pub async fn recording_damage<T>(
        &self,
        work: impl Future<Output = Result<T, RecoveryError>>,
    ) -> Result<T, RecoveryError> {
        let result = work.await;
        if matches!(result, Err(RecoveryError::Damaged { .. })) {
            self.mark_damaged().await;
        }
        result
    }

    /// Returns whether damage was found that the target has refused to record.
    pub fn has_unrecorded_damage(&self) -> bool {
        self.has_unrecorded_damage.load(Ordering::Relaxed)
    }

    /// Records damage in the target, which may be read-only for the caller.
    pub(super) async fn mark_damaged(&self) {
        self.has_damage.store(true, Ordering::Relaxed);
        if let Err(error) = self.files.put(DAMAGE_MARK, Bytes::new()).await {
            // Operators filter by the log target of release 0.2.0.
            tracing::warn!(target: "holdall::store::backup::verify", %error, "the damage cannot be recorded in the target");
            self.has_unrecorded_damage.store(true, Ordering::Relaxed);
        }
    }

    /// Moves the record of damage from the plan into the target.
    pub(super) async fn take_damage_of(&self, plan: &mut BackupPlan) -> Result<(), Error> {
        if plan.has_damage {
            self.files.put(DAMAGE_MARK, Bytes::new()).await?;
            plan.has_damage = false;
        }
        Ok(())
    }
}

impl Backups<'_> {
    /// Like [`Repository::recording_damage`]. The plan of the target, if there is one, gets the record too.
    pub(in crate::recovery) async fn recording_damage<T>(
        self,
        repository: &Repository,
        work: impl Future<Output = Result<T, RecoveryError>>,
    ) -> Result<T, RecoveryError> {
        let result = repository.recording_damage(work).await;
        if repository.has_damage.load(Ordering::Relaxed) {
            self.change(&repository.location, |plan| Some(BackupPlan { has_damage: true, ..plan? })).await?;
        }
        result
    }
}
