//! Numbers the branches of a deployment's history that no fencing token tells apart. Retention keeps the newest backup of each branch.

use super::Error;
use super::Store;
use crate::meta::keys::SystemRow;
use crate::meta::records::Cursor;

impl Store {
    /// Makes every backup target keep its newest backup whatever its retention is, because the deployment is about to lose data.
    pub(crate) async fn begin_backup_branch(&self) -> Result<(), Error> {
        // The branches in the targets are unknown here. A take-over adds one to them, so they stay below the seconds of the clock.
        let now = u32::try_from(self.now().as_secs()).unwrap_or_default();
        let branch = self.least_backup_branch().await?.saturating_add(1).max(now);
        self.put_row(SystemRow::BackupBranch.row(), &Cursor { position: branch.to_be_bytes().into() }).await
    }

    /// Returns the lowest branch that a new backup can have.
    pub(crate) async fn least_backup_branch(&self) -> Result<u32, Error> {
        let row = self.metadata.get::<Cursor>(&SystemRow::BackupBranch.row()).await?;
        Ok(row.and_then(|row| row.record.position.try_into().ok()).map_or(0, u32::from_be_bytes))
    }
}
