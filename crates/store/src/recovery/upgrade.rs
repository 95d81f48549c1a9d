//! Corrects what earlier releases have left behind, at the first start with format 14.

use crate::meta::keys::SystemRow;
use crate::meta::records::DuePass;
use crate::meta::records::Empty;
use crate::recovery::copier::arrival::change_targets;
use crate::recovery::standby::Sites;
use crate::store::Error;
use crate::sys::failpoint::failpoint;

impl Sites<'_> {
    /// Returns whether this site must still upgrade its data. A standby gets the result from its primary.
    pub async fn needs_format_14(self) -> Result<bool, Error> {
        Ok(self.store.role().current().await?.is_primary()
            && self.store.metadata.get::<Empty>(&SystemRow::Upgraded14.row()).await?.is_none())
    }

    /// Ends the shares of deleted team folders, and looks for the versions that a promotion has left unreplicated, unless the
    /// upgrade is finished.
    pub async fn upgrade_to_format_14(self) -> Result<(), Error> {
        if !self.needs_format_14().await? {
            return Ok(());
        }
        let ended = self.store.sharing().end_unbound_shares().await?;
        if ended > 0 {
            tracing::warn!(ended, "shares of deleted team folders were revoked");
        }
        if self.store.role().current().await?.state.is_some_and(|state| state.term > 1) {
            change_targets(self.store, |state| state.demand(DuePass::Promotion)).await?;
        }
        Ok(())
    }

    /// Records that the store and all layers above it have upgraded their data.
    pub async fn finish_format_14(self) -> Result<(), Error> {
        failpoint!("recovery::upgrade::before_finish", error)
            .map_err(|error| Error::Unavailable { reason: error.to_string() })?;
        self.store.put_row(SystemRow::Upgraded14.row(), &Empty).await
    }
}
