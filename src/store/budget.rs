//! Budgets of memory and threads, which requests reserve before they work.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::Weak;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::OwnedSemaphorePermit;
use tokio::sync::Semaphore;

use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

/// Size of a [`Budget`], in units that its user defines.
#[derive(Debug, Clone, Copy)]
pub(crate) struct BudgetLimits {
    /// Units of all holders together.
    pub total: u32,
    /// Units of one holder.
    pub share: u32,
    /// Requests of one holder that have units or wait for them. More are refused at once.
    pub requests: usize,
    /// Longest wait for units.
    pub wait: Duration,
    /// Message of the refusal, which names the limit.
    pub refusal: &'static str,
}

/// A resource that all callers share. A holder, such as a user, waits for its own share first and then in the common
/// queue. So many requests of one holder delay the others no more than a few do.
pub(crate) struct Budget {
    limits: BudgetLimits,
    total: Arc<Semaphore>,
    shares: Shares,
}

type Shares = Arc<Mutex<HashMap<String, Weak<HolderShare>>>>;

/// The share of one holder. It exists while the holder has requests.
struct HolderShare {
    holder: String,
    units: Arc<Semaphore>,
    shares: Shares,
}

impl Drop for HolderShare {
    fn drop(&mut self) {
        let mut shares = self.shares.lock();
        if shares.get(&self.holder).is_some_and(|share| share.strong_count() == 0) {
            shares.remove(&self.holder);
        }
    }
}

/// Units of a budget. They are free again when this value is dropped.
pub(crate) struct BudgetUnits {
    _permits: [OwnedSemaphorePermit; 2],
    _share: Arc<HolderShare>,
}

impl Budget {
    pub(crate) fn new(limits: BudgetLimits) -> Self {
        Self { limits, total: Arc::new(Semaphore::new(limits.total as usize)), shares: Shares::default() }
    }

    /// Waits for units.
    ///
    /// # Errors
    /// `SlowDown` if they do not become free in time.
    pub(crate) async fn reserve(&self, holder: &str, units: u32) -> Result<BudgetUnits, Error> {
        let (share, units) = (self.share_of(holder), units.min(self.limits.share));
        let own = Arc::clone(&share.units);
        let permits = async {
            let own = own.acquire_many_owned(units).await.ok()?;
            Some([own, Arc::clone(&self.total).acquire_many_owned(units).await.ok()?])
        };
        let permits = match Arc::strong_count(&share) <= self.limits.requests {
            true => tokio::time::timeout(self.limits.wait, permits).await.ok().flatten(),
            false => None,
        };
        let permits = permits.ok_or_else(|| Error::with(ErrorCode::SlowDown, self.limits.refusal))?;
        Ok(BudgetUnits { _permits: permits, _share: share })
    }

    fn share_of(&self, holder: &str) -> Arc<HolderShare> {
        let mut shares = self.shares.lock();
        if let Some(share) = shares.get(holder).and_then(Weak::upgrade) {
            return share;
        }
        let units = Arc::new(Semaphore::new(self.limits.share as usize));
        let share =
            Arc::new(HolderShare { holder: holder.to_owned(), units, shares: Arc::clone(&self.shares) });
        shares.insert(holder.to_owned(), Arc::downgrade(&share));
        share
    }
}

#[cfg(test)]
#[path = "budget_tests.rs"]
mod tests;
