//! The secrets of a running server that backups and the standby need.

use std::sync::Arc;

use crate::auth::sign::Credentials;
use crate::base::Timestamp;
use crate::crypto::KeyRing;
use crate::crypto::MasterKey;
use crate::meta::Stored;
use crate::meta::keys::SystemRow;
use crate::meta::records::Cursor;
use crate::store::Error;
use crate::store::Machine;
use crate::store::Store;

/// Converts between a key ring and the content of its row, with the operator's key if this server has one.
pub trait KeyRingCodec: Send + Sync {
    /// The error is a message for the operator.
    fn open(&self, stored: &[u8]) -> Result<KeyRing, String>;
    fn seal(&self, ring: &KeyRing) -> Vec<u8>;
}

/// The secrets of a running server that backups and the standby need.
pub struct RecoveryKeys {
    /// Seals the targets of backups.
    pub sealing: MasterKey,
    /// Identifies the first key of the deployment, and does not reveal it.
    pub fingerprint: u64,
    /// Identifies each key of the ring that this server uses.
    pub ids: Vec<u64>,
    /// The root credentials, which a standby has too.
    pub root: Credentials,
    /// The file with the root credentials, sealed, if the server has generated them.
    pub generated_root: Option<Vec<u8>>,
    pub codec: Box<dyn KeyRingCodec>,
}

impl RecoveryKeys {
    /// Purpose of the key in [`Self::sealing`], and of what it seals.
    pub const PURPOSE: &'static str = "recovery";

    /// Returns whether this server decrypts all that a ring with these keys has encrypted.
    pub(crate) fn includes(&self, ids: &[u64]) -> bool {
        ids.iter().all(|id| self.ids.contains(id))
    }
}

impl Store {
    /// Gives the store the secrets of the server, once.
    #[doc(hidden)]
    pub fn set_recovery_keys(&self, keys: RecoveryKeys) {
        let _ = self.site.keys.set(keys);
    }

    /// Returns the time by the clock that dates objects and entries of the trash.
    #[doc(hidden)]
    pub fn now(&self) -> Timestamp {
        self.clock.now()
    }

    /// Returns the services of the machine.
    pub(crate) fn machine(&self) -> Machine {
        Machine {
            clock: Arc::clone(&self.clock),
            entropy: Arc::clone(&self.entropy),
            metrics: self.metrics(),
        }
    }

    pub(crate) fn recovery_keys(&self) -> Result<&RecoveryKeys, Error> {
        self.site.keys.get().ok_or_else(|| Error::unavailable("this server has no master key"))
    }

    /// Waits until the server must start again, because its site has got the master key of a primary.
    #[doc(hidden)]
    pub async fn restart_requested(&self) {
        self.site.restart.notified().await;
    }

    /// Returns the row of the key ring.
    pub(crate) async fn stored_key_ring(&self) -> Result<Stored<Cursor>, Error> {
        let row = self.metadata.get(&SystemRow::MasterKey.row()).await?;
        row.ok_or_else(|| Error::unavailable("the metadata has no master key"))
    }

    /// Requests a restart if the site must use other keys than this server does.
    pub(crate) async fn check_master_key(&self) -> Result<(), Error> {
        let own = self.recovery_keys()?;
        // The ring may be sealed with an operator's key that this server lacks. It only grows, so its length shows a rotation.
        let stored = self.stored_key_ring().await?.record.position;
        if KeyRing::count_in(&stored) != own.ids.len()
            || self
                .role()
                .current()
                .await?
                .state
                .as_ref()
                .is_some_and(|site| site.master_key != own.fingerprint)
        {
            self.site.restart.notify_one();
        }
        Ok(())
    }
}
