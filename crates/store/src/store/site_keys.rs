//! The secrets of a running server that backups and the standby need.

use std::sync::Arc;

use crate::auth::sign::Credentials;
use crate::base::Timestamp;
use crate::crypto::MasterKey;
use crate::store::Error;
use crate::store::Machine;
use crate::store::Store;

/// Checks that this server can open a stored master key. The error is a message for the operator.
pub type MasterKeyCheck = Box<dyn Fn(&[u8]) -> Result<(), String> + Send + Sync>;

/// The secrets of a running server that backups and the standby need.
pub struct RecoveryKeys {
    /// Seals the targets of backups.
    pub sealing: MasterKey,
    /// Identifies the master key, and does not reveal it.
    pub fingerprint: u64,
    /// The root credentials, which a standby has too.
    pub root: Credentials,
    /// The file with the root credentials, sealed, if the server has generated them.
    pub generated_root: Option<Vec<u8>>,
    pub can_open: MasterKeyCheck,
}

impl RecoveryKeys {
    /// Purpose of the key in [`Self::sealing`], and of what it seals.
    pub const PURPOSE: &'static str = "recovery";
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

    /// Requests a restart if the site must use another master key than this server does.
    pub(crate) async fn check_master_key(&self) -> Result<(), Error> {
        let own = self.recovery_keys()?.fingerprint;
        if self.role().current().await?.state.as_ref().is_some_and(|site| site.master_key != own) {
            self.site.restart.notify_one();
        }
        Ok(())
    }
}
