//! Examines the targets between two backups, so that the status does not rely on a backup that is gone.

use std::collections::HashMap;
use std::time::Duration;
use std::time::Instant;

use futures_util::StreamExt as _;
use futures_util::stream;

use super::Backups;
use super::description::DESCRIPTION;
use super::description::SPARE;
use super::target::TargetFiles;
use crate::meta::records::BackupPlan;
use crate::recovery::RecoveryError;
use crate::recovery::refuse;
use crate::store::Error;
use crate::sys::timer;

/// Time between two examinations of a target without a finding. One with a finding is examined each time.
const INTERVAL: Duration = Duration::from_secs(5 * 60);

/// Time limit of an examination.
const ANSWER_MAX: Duration = Duration::from_secs(30);

/// Time until a folder that has not answered is examined again. Each call to a hung mount blocks a thread for good.
const AFTER_SILENCE: Duration = Duration::from_secs(3600);

/// Targets that are examined at once. The key of an encrypted one takes memory to derive.
const AT_ONCE: usize = 2;

/// The time of the next examination of each target.
#[derive(Default)]
pub struct BackupWatch(HashMap<String, Instant>);

impl BackupWatch {
    /// Makes all targets due.
    pub fn reset(&mut self) {
        self.0.clear();
    }

    /// Examines the targets that are due, and records the findings in their plans.
    pub async fn examine(&mut self, backups: Backups<'_>, plans: &[BackupPlan]) -> Result<(), Error> {
        self.0.retain(|_, due| *due > timer::now());
        let due = plans.iter().filter(|plan| plan.last.is_some() && !self.0.contains_key(&plan.name));
        let examine = async |plan| (plan, timer::timeout(ANSWER_MAX, backups.examine(plan)).await);
        for (plan, examined) in
            stream::iter(due).map(examine).buffer_unordered(AT_ONCE).collect::<Vec<_>>().await
        {
            let (finding, pause) = match examined {
                Ok(Ok(None)) => (None, INTERVAL),
                Ok(Ok(Some(problem))) => (Some(problem), Duration::ZERO),
                Ok(Err(error)) => (unreachable(plan, &error.to_string()), Duration::ZERO),
                Err(_) if plan.name.starts_with('/') => (unreachable(plan, "no answer"), AFTER_SILENCE),
                Err(_) => (unreachable(plan, "no answer"), INTERVAL),
            };
            if finding != plan.finding {
                tracing::info!(target = plan.name, finding, "the state of a backup target has changed");
                backups
                    .change(&plan.name, |plan| Some(BackupPlan { finding: finding.clone(), ..plan? }))
                    .await?;
            }
            self.0.insert(plan.name.clone(), timer::now() + pause);
        }
        Ok(())
    }
}

/// Returns the finding about a problem that the next backup ends.
pub(super) fn with_remedy(problem: &str) -> String {
    format!("{problem}; run `holdall backup create`")
}

/// Returns the finding about a target that cannot be read. Without a schedule, its disk may be kept offline.
fn unreachable(plan: &BackupPlan, reason: &str) -> Option<String> {
    match plan.every {
        Some(_) => Some(format!("cannot be read: {reason}")),
        None => plan.finding.clone(),
    }
}

impl Backups<'_> {
    /// Returns the problem of the backups in a target. Of their files, it reads only the newest manifest.
    async fn examine(self, plan: &BackupPlan) -> Result<Option<String>, RecoveryError> {
        let files = TargetFiles::new(&self.unseal(&plan.target)?, self.store.machine().clock)?;
        if !files.has(DESCRIPTION).await? && !files.has(SPARE).await? {
            return refuse(format!(
                "{DESCRIPTION} is missing; the target was emptied, or its disk is not mounted"
            ));
        }
        match self.examine_repository(plan).await {
            Err(error @ RecoveryError::Store(_)) => Err(error),
            Err(error) => Ok(Some(format!("cannot be used: {error}"))),
            Ok(problem) => Ok(problem.map(with_remedy)),
        }
    }

    async fn examine_repository(self, plan: &BackupPlan) -> Result<Option<&'static str>, RecoveryError> {
        let repository = self.open(plan).await?;
        repository.check_owner(&self.deployment().await?).await?;
        let ids = repository.backup_ids().await?;
        // Several disks can take turns at one path. Earlier releases did not record which one had the last backup.
        let last = plan
            .last
            .as_ref()
            .filter(|_| plan.last_repository.is_empty() || plan.last_repository == repository.salt);
        Ok(if ids.is_empty() {
            Some("has no backup any more")
        } else if last.is_some_and(|last| !ids.contains(&last.id)) {
            Some("no longer has the last backup")
        } else if let Some(finding) = repository.recorded_damage().await? {
            Some(finding)
        } else if repository.bad_description.is_some() {
            Some("has a missing or damaged copy of holdall-backup.json")
        } else {
            match repository.manifest(None).await {
                Err(RecoveryError::Damaged { .. }) => Some("has a damaged newest backup"),
                read => read.map(|_| None)?,
            }
        })
    }
}
