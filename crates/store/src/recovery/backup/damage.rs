//! Records that a reader has found damage in a target. Backups share their files, so the next one must not reuse them unverified.
//!
//! The record is a file in the target, because commands read backups without a server. A server also keeps it in the plan until its
//! next backup, so that the status shows it at once, and a read-only target does not lose it.
//!
//! A backup takes the record over when it begins, and deletes only its own. So damage that a reader finds meanwhile stays recorded.

use std::sync::atomic::Ordering;

use bytes::Bytes;

use super::Backups;
use super::repository::Repository;
use crate::meta::records::BackupPlan;
use crate::recovery::RecoveryError;
use crate::store::Error;

/// Name of the empty file that a verification, a restore or a rescue leaves if it has found damage.
const DAMAGE_MARK: &str = "damaged";

/// Name of the empty file that replaces [`DAMAGE_MARK`] from the start of a backup until one has passed its verification.
const REPAIR_MARK: &str = "repairing";

/// The finding about a target with one of these files.
const FINDING: &str = "has damaged files, as a verification, a restore or a repair has found";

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

    /// Takes over the records of damage in the plan and in the target. Returns whether a repair is needed.
    pub(super) async fn begin_repair(&self, plan: &mut BackupPlan) -> Result<bool, Error> {
        if plan.has_damage || self.files.has(DAMAGE_MARK).await? {
            self.files.put(REPAIR_MARK, Bytes::new()).await?;
            self.files.delete(DAMAGE_MARK).await?;
            plan.has_damage = false;
        }
        self.files.has(REPAIR_MARK).await
    }

    /// Records that a new backup has passed its verification.
    pub(super) async fn end_repair(&self) -> Result<(), Error> {
        self.files.delete(REPAIR_MARK).await
    }

    /// Returns the finding about the damage that is recorded in the target.
    pub(super) async fn recorded_damage(&self) -> Result<Option<&'static str>, Error> {
        Ok((self.files.has(DAMAGE_MARK).await? || self.files.has(REPAIR_MARK).await?).then_some(FINDING))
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
