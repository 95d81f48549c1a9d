//! Applies the role of a site to each commit: a standby refuses changes, and a primary adds them to the queue.

use std::sync::Arc;

use parking_lot::RwLock;

use crate::base::Timestamp;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys::CopyKind;
use crate::meta::keys::SystemRow;
use crate::meta::keys::recovery;
use crate::meta::records::Empty;
use crate::meta::records::Event;
use crate::meta::records::SiteProgress;
use crate::meta::records::SiteRole;
use crate::meta::records::SiteState;
use crate::meta::transfer;
use crate::s3::event::EventType;
use crate::store::Error;
use crate::store::Store;

/// Name of the queue of the changes that the standby lacks.
pub const STANDBY_QUEUE: &str = "holdall:standby";

/// The role of this site, read at one generation of the bucket rows. A change of the role increases that generation.
#[derive(Default)]
pub struct RoleCache(RwLock<Option<(u64, CachedRole)>>);

/// The role of this site.
#[derive(Debug, Clone, Default)]
pub struct CachedRole {
    /// `None` if the site never had a standby.
    pub state: Option<Arc<SiteState>>,
    /// `true` if the site has become a standby with data of its own, and no comparison has ended since.
    is_outdated: bool,
}

impl CachedRole {
    /// Returns whether this site accepts writes.
    pub fn is_primary(&self) -> bool {
        self.state.as_ref().is_none_or(|state| state.role == SiteRole::Primary)
    }

    pub(crate) fn has_standby(&self) -> bool {
        self.state.as_ref().is_some_and(|state| state.standby.is_some())
    }

    fn check_primary(&self) -> Result<(), Error> {
        if self.is_primary() { Ok(()) } else { Err(crate::meta::Error::not_primary().into()) }
    }
}

impl RoleCache {
    fn get(&self, generation: u64) -> Option<CachedRole> {
        self.0.read().as_ref().filter(|(cached, _)| *cached == generation).map(|(_, role)| role.clone())
    }

    /// Refuses a write early if the cached role is current and refuses it. Otherwise the commit decides.
    pub(in crate::store) fn check_current(&self, store: &Store) -> Result<(), Error> {
        store.role().refuse_trial()?;
        self.get(store.metadata.bucket_generation()).map_or(Ok(()), |role| role.check_primary())
    }

    /// Checks the role as it was read last, which is at most some seconds ago.
    pub(in crate::store) fn check_last_known(&self) -> Result<(), Error> {
        self.0.read().as_ref().map_or(Ok(()), |(_, role)| role.check_primary())
    }
}

/// The role of this site, and what it permits.
#[derive(Clone, Copy)]
pub struct RoleGuard<'a> {
    pub(crate) store: &'a Store,
}

impl Store {
    /// Returns the checks of the role of this site.
    #[doc(hidden)]
    pub const fn role(&self) -> RoleGuard<'_> {
        RoleGuard { store: self }
    }
}

impl RoleGuard<'_> {
    /// Returns whether the other site has taken over and no longer tells this one of changes, as the role was read last.
    pub fn is_retired(self) -> bool {
        let is_retired = |state: &Arc<SiteState>| state.role == SiteRole::Retired && state.standby.is_none();
        self.last_known(|role| role.state.as_ref().is_some_and(is_retired))
    }

    /// Returns whether this standby still has rows of its own, as the role was read last. They may grant access that was revoked.
    pub fn is_outdated(self) -> bool {
        self.last_known(|role| role.is_outdated)
    }

    fn last_known(self, is: impl FnOnce(&CachedRole) -> bool) -> bool {
        self.store.site.role.0.read().as_ref().is_some_and(|(_, role)| is(role))
    }

    /// Checks that the metadata can be read, and that this site serves reads.
    pub fn check_reads(self) -> Result<(), Error> {
        if self.is_retired() {
            Err(Error::unavailable("this site is retired"))
        } else if self.is_outdated() {
            Err(Error::unavailable("this standby has not caught up with its primary yet"))
        } else {
            self.store.health().check_readable()
        }
    }

    /// Returns the role of this site, as new as the cached rows of buckets.
    pub async fn current(self) -> Result<CachedRole, Error> {
        let generation = self.store.metadata.bucket_generation();
        if let Some(role) = self.store.site.role.get(generation) {
            return Ok(role);
        }
        let state =
            self.store.metadata.get::<SiteState>(&recovery::site()).await?.map(|row| Arc::new(row.record));
        let is_outdated = state.as_ref().is_some_and(|state| state.role == SiteRole::Standby)
            && self.store.metadata.get::<Empty>(&SystemRow::SiteOutdated.row()).await?.is_some();
        let (role, mut cached) = (CachedRole { state, is_outdated }, self.store.site.role.0.write());
        if cached.as_ref().is_none_or(|(cached, _)| *cached <= generation) {
            *cached = Some((generation, role.clone()));
        }
        Ok(role)
    }

    fn refuse_trial(self) -> Result<(), Error> {
        if self.store.rules.is_trial { Err(crate::meta::Error::trial().into()) } else { Ok(()) }
    }

    /// Refuses a change in a trial, and on a site that is not the primary. Work outside this store must ask before it begins.
    pub async fn check_primary(self) -> Result<(), Error> {
        self.refuse_trial()?;
        self.store.refresh().await?;
        self.current().await?.check_primary()
    }

    /// Checks that receipts can answer repeated requests. Those of a retired site may describe writes that the new primary lacks.
    pub(in crate::store) async fn check_receipts(self) -> Result<(), Error> {
        self.current().await?.check_primary()
    }

    /// Returns whether the standby has confirmed all commits up to a revision, or there is no standby. Until then, a promotion there
    /// would undo them.
    pub(in crate::store) async fn is_confirmed_by_standby(self, revision: u64) -> Result<bool, Error> {
        if !self.current().await?.has_standby() {
            return Ok(true);
        }
        // The queue is read first, because the commit that drops its rows marks the copy as incomplete.
        let oldest = self.store.job_state().queued::<Event>(STANDBY_QUEUE, None, 1).await?.pop();
        let progress = self.store.metadata.get::<SiteProgress>(&recovery::site_progress()).await?;
        Ok(oldest.is_none_or(|(_, change)| change.revision > revision)
            && progress.is_some_and(|row| row.record.is_complete))
    }

    /// Refuses a transaction that the role of this site does not allow, or adds its rows to the queue of the standby.
    pub(in crate::store) async fn apply_role(self, transaction: &mut Transaction) -> Result<(), Error> {
        self.refuse_trial()?;
        if !transaction.changed_rows().any(|row| CopyKind::Standby.selects(row)) {
            return Ok(());
        }
        let role = match self.store.site.role.get(self.store.metadata.bucket_generation()) {
            Some(role) => role,
            // Rare, and its future would enlarge that of every request.
            None => Box::pin(self.current()).await?,
        };
        let is_standby = role.state.as_ref().is_some_and(|state| state.role == SiteRole::Standby);
        if transaction.is_from_primary {
            return if is_standby {
                Ok(())
            } else {
                Err(Error::unavailable("this site is no longer a standby"))
            };
        }
        if transaction.changed_rows().any(recovery::needs_primary) {
            role.check_primary()?;
        }
        if role.has_standby() {
            let rows: Vec<&RowKey> =
                transaction.changed_rows().filter(|row| CopyKind::Standby.selects(row)).collect();
            let change = change_of(&rows, self.store.clock.now());
            transaction.add_event(&change);
        }
        Ok(())
    }
}

/// Returns the row of the queue that names changed rows.
pub(crate) fn change_of(rows: &[&RowKey], at: Timestamp) -> Event {
    Event {
        kind: EventType::Put,
        at,
        bucket: String::new(),
        bucket_owner: String::new(),
        region: String::new(),
        key: hex::encode(transfer::encode(&rows)),
        content: None,
        version: None,
        principal: None,
        address: None,
        request_id: None,
        rule: String::new(),
        receiver: STANDBY_QUEUE.to_owned(),
        content_type: None,
        user_metadata: Vec::new(),
        copy: None,
    }
}

/// Returns the rows that a row of the queue names.
pub(crate) fn rows_of(change: &Event) -> Result<Vec<RowKey>, Error> {
    let rows = hex::decode(&change.key).ok().and_then(|bytes| transfer::decode(&bytes));
    rows.ok_or_else(|| Error::internal("read the queue of the standby", "a row is damaged"))
}
