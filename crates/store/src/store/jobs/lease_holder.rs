//! One [lease](super::lease) as this server knows it. The holder asks the database only when a renewal is due.

use std::sync::Arc;
use std::time::Instant;

use crate::store::Error;
use crate::store::LEASE;
use crate::store::LeaseOutcome;
use crate::store::Shard;
use crate::store::Store;
use crate::sys::timer;

/// Acquires, renews and releases one lease.
pub struct LeaseHolder {
    store: Arc<Store>,
    name: String,
    /// Shard of this server, if each server has a lease of its own under this name.
    shard: Option<Shard>,
    /// Time of the last renewal. `None` while this server does not have the lease.
    renewed: Option<Instant>,
    /// `true` from a request for the lease until its answer. One that was cancelled may have acquired it.
    is_asking: bool,
}

impl Store {
    /// Returns the holder of a lease that one server at a time has, or `None` if the work needs no lease,
    /// because no other server can do it.
    #[doc(hidden)]
    pub fn lease(self: &Arc<Self>, name: &str) -> Option<LeaseHolder> {
        let holder = || LeaseHolder {
            store: Arc::clone(self),
            name: name.to_owned(),
            shard: None,
            renewed: None,
            is_asking: false,
        };
        self.is_shared().then(holder)
    }

    /// Returns the holder of this server's lease for a shard of a job, like [`Self::lease`].
    #[doc(hidden)]
    pub fn shard_lease(self: &Arc<Self>, job: &str) -> Option<LeaseHolder> {
        self.lease(job).map(|holder| LeaseHolder { shard: Some(Shard::ALL), ..holder })
    }
}

impl LeaseHolder {
    /// Returns the shard of this server at the last renewal, or `None` if the lease is for all of the work.
    pub const fn shard(&self) -> Option<Shard> {
        self.shard
    }

    /// Returns whether this server has the lease.
    pub const fn is_held(&self) -> bool {
        self.renewed.is_some()
    }

    /// Acquires the lease, or renews it if a third of it is over.
    pub async fn hold(&mut self) -> Result<LeaseOutcome, Error> {
        if self.renewed.is_some_and(|renewed| timer::since(renewed) < LEASE / 3) {
            return Ok(LeaseOutcome::Held);
        }
        let began = timer::now();
        self.is_asking = true;
        let outcome = self.renew().await;
        self.is_asking = false;
        // After an error, the lease may be lost.
        let outcome = outcome.inspect_err(|_| self.renewed = None)?;
        let was_held = self.is_held();
        self.renewed = (outcome != LeaseOutcome::Taken).then_some(began);
        Ok(match outcome {
            LeaseOutcome::Held if !was_held => LeaseOutcome::Acquired,
            outcome => outcome,
        })
    }

    async fn renew(&mut self) -> Result<LeaseOutcome, Error> {
        if self.shard.is_none() {
            return self.store.job_state().hold_lease(&self.name).await;
        }
        let (outcome, shard) = self.store.job_state().hold_shard(&self.name).await?;
        self.shard = Some(shard);
        Ok(outcome)
    }

    /// Gives up the lease, so that another server continues at once.
    pub async fn release(&mut self) {
        if self.renewed.take().is_none() && !self.is_asking {
            return;
        }
        let released = match self.shard {
            Some(_) => self.store.job_state().release_shard(&self.name).await,
            None => self.store.job_state().release_lease(&self.name).await,
        };
        if let Err(error) = released {
            tracing::debug!(job = self.name, %error, "the lease of the job will expire");
        }
    }
}
