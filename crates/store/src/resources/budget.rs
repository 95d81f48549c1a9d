//! Budgets of memory and threads, which requests reserve before they work.

use std::collections::BTreeSet;
use std::collections::HashMap;
use std::sync::Arc;
use std::sync::Weak;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::time::Instant;

use parking_lot::Mutex;
use tokio::sync::OwnedSemaphorePermit;
use tokio::sync::Semaphore;

use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::sys::timer;

/// Size of a [`Budget`], in units that its user defines.
#[derive(Debug, Clone, Copy)]
pub struct BudgetLimits {
    /// Units of all holders together.
    pub total: u32,
    /// Units of one holder.
    pub share: u32,
    /// Requests of one holder that have units or wait for them. More are refused at once.
    pub requests: usize,
    /// Longest wait for units. With [`Budget::enqueue`], the wait of earlier requests from which on new ones are refused.
    pub wait: Duration,
    /// Message of the refusal, which names the limit.
    pub refusal: &'static str,
}

/// A resource that all callers share. A holder, such as a user, waits for its own share first and then in the common
/// queue. So many requests of one holder delay the others no more than a few do.
pub struct Budget {
    limits: BudgetLimits,
    total: Arc<Semaphore>,
    shares: Shares,
    waiters: WaitingRequests,
}

/// The times since which requests wait in a queue, each with a number that makes it unique.
#[derive(Default)]
struct WaitingRequests(Mutex<BTreeSet<(Instant, u64)>>, AtomicU64);

/// A request in [`WaitingRequests`].
struct WaitingRequest<'a>(&'a WaitingRequests, (Instant, u64));

impl WaitingRequests {
    fn enter(&self) -> WaitingRequest<'_> {
        let entry = (timer::now(), self.1.fetch_add(1, Ordering::Relaxed));
        self.0.lock().insert(entry);
        WaitingRequest(self, entry)
    }

    fn longest_wait(&self) -> Duration {
        self.0.lock().first().map_or(Duration::ZERO, |(since, _)| timer::since(since))
    }
}

impl Drop for WaitingRequest<'_> {
    fn drop(&mut self) {
        self.0.0.lock().remove(&self.1);
    }
}

type Shares = Arc<Mutex<HashMap<String, Weak<HolderShare>>>>;

/// The share of one holder. It exists while the holder has requests.
struct HolderShare {
    holder: String,
    units: Arc<Semaphore>,
    shares: Shares,
    waiters: WaitingRequests,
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
pub struct BudgetUnits {
    _permits: [OwnedSemaphorePermit; 2],
    _share: Arc<HolderShare>,
}

impl Budget {
    pub fn new(limits: BudgetLimits) -> Self {
        let total = Arc::new(Semaphore::new(limits.total as usize));
        Self { limits, total, shares: Shares::default(), waiters: WaitingRequests::default() }
    }

    /// Waits for units.
    ///
    /// # Errors
    /// `SlowDown` if they do not become free in time.
    pub async fn reserve(&self, holder: &str, units: u32) -> Result<BudgetUnits, Error> {
        let (share, units) = (self.share_of(holder), units.min(self.limits.share));
        let own = Arc::clone(&share.units);
        let permits = async {
            let own = own.acquire_many_owned(units).await.ok()?;
            Some([own, Arc::clone(&self.total).acquire_many_owned(units).await.ok()?])
        };
        let permits = match Arc::strong_count(&share) <= self.limits.requests {
            true => timer::timeout(self.limits.wait, permits).await.ok().flatten(),
            false => None,
        };
        Ok(BudgetUnits { _permits: permits.ok_or_else(|| self.refusal())?, _share: share })
    }

    /// Waits for one unit, however long that takes. This is for units that their holders keep only for a short time.
    ///
    /// # Errors
    /// `SlowDown` at once, if a request of this holder or one in the common queue already waits for too long.
    pub async fn enqueue(&self, holder: &str) -> Result<BudgetUnits, Error> {
        let share = self.share_of(holder);
        if share.waiters.longest_wait().max(self.waiters.longest_wait()) > self.limits.wait
            || Arc::strong_count(&share) > self.limits.requests
        {
            return Err(self.refusal());
        }
        let of_holder = share.waiters.enter();
        let own = Arc::clone(&share.units).acquire_owned().await.map_err(|_| self.refusal())?;
        let _of_all = self.waiters.enter();
        let common = Arc::clone(&self.total).acquire_owned().await.map_err(|_| self.refusal())?;
        drop(of_holder);
        Ok(BudgetUnits { _permits: [own, common], _share: share })
    }

    fn refusal(&self) -> Error {
        Error::with(ErrorCode::SlowDown, self.limits.refusal)
    }

    fn share_of(&self, holder: &str) -> Arc<HolderShare> {
        let mut shares = self.shares.lock();
        if let Some(share) = shares.get(holder).and_then(Weak::upgrade) {
            return share;
        }
        let units = Arc::new(Semaphore::new(self.limits.share as usize));
        let (all, waiters) = (Arc::clone(&self.shares), WaitingRequests::default());
        let share = Arc::new(HolderShare { holder: holder.to_owned(), units, shares: all, waiters });
        shares.insert(holder.to_owned(), Arc::downgrade(&share));
        share
    }
}

#[cfg(test)]
#[path = "budget_tests.rs"]
mod tests;
