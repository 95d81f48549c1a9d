//! Corrects what earlier releases have left behind, at the first start with format 14.

use crate::meta::keys::SystemRow;
use crate::meta::records::DuePass;
use crate::meta::records::Empty;
use crate::recovery::copier::arrival::change_targets;
use crate::recovery::standby::Sites;
use crate::store::Error;

impl Sites<'_> {
    /// Ends the shares of deleted team folders, and looks for the versions that a promotion has left unreplicated, unless that was
    /// done. A standby gets the result from its primary.
    pub async fn upgrade_to_format_14(self) -> Result<(), Error> {
        let (done, role) = (SystemRow::Upgraded14.row(), self.store.role().current().await?);
        if !role.is_primary() || self.store.metadata.get::<Empty>(&done).await?.is_some() {
            return Ok(());
        }
        let ended = self.store.sharing().end_unbound_shares().await?;
        if ended > 0 {
            tracing::warn!(ended, "shares of deleted team folders were revoked");
        }
        if role.state.is_some_and(|state| state.term > 1) {
            change_targets(self.store, |state| state.demand(DuePass::Promotion)).await?;
        }
        self.store.put_row(done, &Empty).await
    }
}
