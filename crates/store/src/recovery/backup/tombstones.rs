//! Deleted manifests on a pool, which must be told from those on an unmounted disk.

use super::catalog::MANIFESTS;
use super::catalog::is_backup_id;
use super::target::TargetFiles;
use crate::meta::records::BackupPlan;
use crate::store::Error;

/// End of the name that a deleted manifest on a pool keeps until the plan no longer lists it.
pub(super) const TOMBSTONE: &str = ".deleted";

impl TargetFiles {
    /// Deletes a manifest. On a pool it leaves a tombstone, because a manifest on an unmounted disk is missing too.
    pub(super) async fn delete_manifest(&self, id: &str) -> Result<(), Error> {
        let name = format!("{MANIFESTS}/{id}");
        match self.is_pooled().await? {
            true => self.rename(&name, &format!("{name}{TOMBSTONE}")).await,
            false => self.delete(&name).await,
        }
    }

    /// Returns the ids of the backups that have a tombstone.
    pub(super) async fn tombstones(&self) -> Result<Vec<String>, Error> {
        let names = if self.is_pooled().await? { self.list(MANIFESTS).await? } else { Vec::new() };
        let ids = names.iter().filter_map(|name| name.strip_suffix(TOMBSTONE));
        Ok(ids.filter(|id| is_backup_id(id)).map(str::to_owned).collect())
    }

    /// Deletes the tombstones that a stored plan no longer needs. Their garbage must have been collected.
    pub(super) async fn delete_tombstones(&self, plan: &BackupPlan) -> Result<(), Error> {
        for id in self.tombstones().await?.iter().filter(|id| !plan.pooled.contains(id)) {
            self.delete(&format!("{MANIFESTS}/{id}{TOMBSTONE}")).await?;
        }
        Ok(())
    }
}
