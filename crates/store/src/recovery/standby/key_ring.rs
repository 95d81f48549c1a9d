//! Gives a standby the keys of its primary: when it joins, and after a rotation.

use super::Sites;
use super::key_wrap;
use super::message::SiteMessage;
use super::message::SiteReply;
use super::message::SiteRequest;
use crate::crypto::KeyRing;
use crate::meta::keys::SystemRow;
use crate::meta::records::Cursor;
use crate::recovery::RecoveryError;
use crate::recovery::refuse;

impl Sites<'_> {
    /// Returns the key ring in the form in which it travels.
    pub(super) async fn wrapped_key_ring(self) -> Result<Vec<u8>, RecoveryError> {
        let (stored, root) = (self.store.stored_key_ring().await?.record, &self.store.recovery_keys()?.root);
        Ok(key_wrap::wrap(&stored.position, &root.secret, self.store.entropy.as_ref()))
    }

    /// Opens the key ring that a primary has sent.
    pub(super) fn unwrap_key_ring(self, wrapped: &[u8]) -> Result<KeyRing, RecoveryError> {
        let keys = self.store.recovery_keys()?;
        let opened = keys.codec.open(&key_wrap::open(wrapped, &keys.root.secret)?);
        opened.or_else(|why| refuse(format!("it needs the HOLDALL_MASTER_KEY of this site: {why}")))
    }

    /// Returns the reply of a standby whose keys are not those of the sender. It accepts no row that it could not decrypt.
    pub(super) async fn follow_key_ring(
        self,
        message: &SiteMessage,
    ) -> Result<Option<SiteReply>, RecoveryError> {
        let keys = self.store.recovery_keys()?;
        if keys.includes(&message.key_ids) && keys.ids.last() == message.key_ids.last() {
            return Ok(None);
        }
        let SiteRequest::KeyRing(wrapped) = &message.request else {
            return Ok(Some(SiteReply::LacksKeyRing));
        };
        let row = self.store.stored_key_ring().await?;
        let own = keys.codec.open(&row.record.position).or_else(refuse)?;
        // A former primary can have keys that the sender never got, and objects in its trash that need them.
        let ring = own.following(&self.unwrap_key_ring(wrapped)?);
        if ring.extends(&own) {
            // After a conflict, the primary sends its ring again.
            let record = Cursor { position: keys.codec.seal(&ring) };
            self.store.replace_row(SystemRow::MasterKey.row(), Some(row.revision), &record).await?;
        }
        self.store.check_master_key().await?;
        Ok(Some(SiteReply::Restarting))
    }
}
