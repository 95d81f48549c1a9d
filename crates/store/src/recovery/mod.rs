//! Copies of a deployment, and the ways back: backups, the standby, migrations between engines, and restores.
//!
//! `copier` has what they share: the comparison of rows, their writers, and the step after the arrival. The
//! [catalogue](crate::meta::keys::catalogue) selects the rows of each kind of copy. This module uses the store as a request does,
//! and the store does not know it.

mod archive_repair;
pub mod archive_scrub;
pub mod backup;
mod copier;
mod error;
mod fence;
pub mod lost_database;
pub mod lost_key;
pub mod migration;
pub mod rescue;
pub mod restore;
pub mod standby;
mod upgrade;

use crate::meta::records::BackupPlan;
use crate::store::Error;
use crate::store::Store;
use backup::Backups;
use restore::Restores;
use standby::Sites;

pub use error::RecoveryError;
use error::refuse;

/// The parts of this module, as views of a store.
pub trait Recovery {
    /// Returns the operations on backups.
    fn backups(&self) -> Backups<'_>;

    /// Returns the operations on restores.
    fn restores(&self) -> Restores<'_>;

    /// Returns the operations on the primary and its standby.
    fn sites(&self) -> Sites<'_>;
}

impl Recovery for Store {
    fn backups(&self) -> Backups<'_> {
        Backups { store: self }
    }

    fn restores(&self) -> Restores<'_> {
        Restores { store: self }
    }

    fn sites(&self) -> Sites<'_> {
        Sites { store: self }
    }
}

/// Updates the metrics of the trash, the backups and the standby from their rows, which another server may have written.
pub async fn update_metrics(store: &Store) -> Result<(), Error> {
    let (gauges, total) = (&store.metrics.recovery, store.trash().total().await?);
    gauges.trash(total.entries, total.bytes);
    let (now, plans) = (store.now(), store.backups().plans().await?);
    let figures = |plan: &'_ BackupPlan| {
        let since = plan.last.as_ref().map_or(plan.created, |last| last.time);
        (plan.name.clone(), now.distance(since), plan.every)
    };
    gauges.backups(plans.iter().map(figures));
    gauges.site_lag(store.sites().site_status().await?.and_then(|status| status.lag));
    store.check_master_key().await?;
    store.holds().check_clock().await
}
