//! Budgets for the memory that requests hold: large documents in both directions, and pages of listings.

use std::time::Duration;

use super::Admitted;
use crate::iam::budget_holder;
use crate::ops::Error;
use crate::store::budget::Budget;
use crate::store::budget::BudgetLimits;
use crate::store::budget::BudgetUnits;

/// Longest document of a request that needs no budget, in bytes.
const SMALL_DOCUMENT_BYTES: usize = 16 << 10;

/// Limits of the larger documents that are being read, used or sent, in bytes.
const DOCUMENTS: BudgetLimits = BudgetLimits {
    total: 64 << 20,
    share: 8 << 20,
    requests: 1024,
    wait: Duration::from_secs(10),
    refusal: "The server holds at most 8 MiB of documents for one caller, and 64 MiB for all. Send fewer requests at once.",
};

/// Limits of the pages that are being built.
const LISTINGS: BudgetLimits = BudgetLimits {
    total: 48,
    share: 8,
    requests: usize::MAX,
    wait: Duration::from_secs(30),
    refusal: "The server builds at most 8 listings at a time for one caller, and 48 for all. Send fewer requests at once.",
};

/// The budgets of a gateway.
pub(super) struct RequestBudgets {
    documents: Budget,
    listings: Budget,
}

impl RequestBudgets {
    pub(super) fn new() -> Self {
        Self { documents: Budget::new(DOCUMENTS), listings: Budget::new(LISTINGS) }
    }
}

impl Admitted<'_> {
    /// Reserves the memory for the document in the body, which is read only if it has at most `max` bytes.
    pub(crate) async fn reserve_document(&self, max: usize) -> Result<Option<BudgetUnits>, Error> {
        let request = self.arrival.request;
        let bytes = match request.has("transfer-encoding") {
            true => max,
            false => {
                request.text("content-length")?.and_then(|length| length.parse().ok()).unwrap_or(0).min(max)
            }
        };
        if bytes <= SMALL_DOCUMENT_BYTES {
            return Ok(None);
        }
        self.reserve_bytes(bytes).await.map(Some)
    }

    /// Reserves the memory for a document of this size.
    pub async fn reserve_bytes(&self, bytes: usize) -> Result<BudgetUnits, Error> {
        let units = u32::try_from(bytes).unwrap_or(u32::MAX);
        // Boxed, because its future would enlarge that of every request.
        Box::pin(self.gateway.budgets.documents.reserve(&self.holder(), units)).await
    }

    /// Waits until a page of a listing may be built.
    pub(crate) async fn reserve_listing(&self) -> Result<BudgetUnits, Error> {
        let _waiting = self.gateway.metrics.load.listings.enter();
        Box::pin(self.gateway.budgets.listings.enqueue(&self.holder())).await
    }

    fn holder(&self) -> String {
        budget_holder(self.identity(), self.client().address)
    }
}
