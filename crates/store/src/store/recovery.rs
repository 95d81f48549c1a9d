//! The state that the trash, backups and the standby keep in a store, and their figures for operators.

use std::sync::Arc;
use std::sync::OnceLock;
use std::sync::atomic::AtomicU32;
use std::time::Duration;

use tokio::sync::Notify;

use crate::auth::sign::Credentials;
use crate::base::Timestamp;
use crate::crypto::MasterKey;
use crate::meta::records::BackupPlan;
use crate::store::Error;
use crate::store::Machine;
use crate::store::Store;
use crate::store::standby::role::RoleCache;
use crate::store::transfer::incoming::IncomingContent;

/// State in the memory of one server.
#[derive(Default)]
pub(super) struct RecoveryState {
    /// Time for which buckets without a setting of their own keep entries in the trash.
    pub(super) default_trash: Option<Duration>,
    /// Orders the entries of the trash that have the same time.
    pub(super) trash_counter: AtomicU32,
    pub(super) audits_deletes: bool,
    pub(super) role: RoleCache,
    /// Content that a primary has sent, and that no row references yet.
    pub(super) incoming: IncomingContent,
    keys: OnceLock<RecoveryKeys>,
    restart: Notify,
}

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
        let _ = self.recovery.keys.set(keys);
    }

    /// Returns the time by the clock that dates objects and entries of the trash.
    #[doc(hidden)]
    pub fn now(&self) -> Timestamp {
        self.clock.now()
    }

    /// Returns the services of the machine.
    pub(super) fn machine(&self) -> Machine {
        Machine {
            clock: Arc::clone(&self.clock),
            entropy: Arc::clone(&self.entropy),
            metrics: self.metrics(),
        }
    }

    pub(super) fn recovery_keys(&self) -> Result<&RecoveryKeys, Error> {
        self.recovery.keys.get().ok_or_else(|| Error::unavailable("this server has no master key"))
    }

    /// Waits until the server must start again, because its site has got the master key of a primary.
    #[doc(hidden)]
    pub async fn restart_requested(&self) {
        self.recovery.restart.notified().await;
    }

    /// Requests a restart if the site must use another master key than this server does.
    pub(super) async fn check_master_key(&self) -> Result<(), Error> {
        let own = self.recovery_keys()?.fingerprint;
        if self.site_role().await?.state.as_ref().is_some_and(|site| site.master_key != own) {
            self.recovery.restart.notify_one();
        }
        Ok(())
    }

    /// Updates the metrics of the trash, the backups and the standby from their rows, which another server may have written.
    #[doc(hidden)]
    pub async fn update_recovery_metrics(&self) -> Result<(), Error> {
        let (gauges, total) = (&self.metrics.recovery, self.trash().total().await?);
        gauges.trash(total.entries, total.bytes);
        let (now, plans) = (self.clock.now(), self.backups().plans().await?);
        let figures = |plan: &'_ BackupPlan| {
            let since = plan.last.as_ref().map_or(plan.created, |last| last.time);
            (plan.name.clone(), now.since(since), plan.every)
        };
        gauges.backups(plans.iter().map(figures));
        gauges.site_lag(self.site_status().await?.and_then(|status| status.lag));
        self.check_master_key().await
    }
}
