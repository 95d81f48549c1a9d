//! Lets requests wait in turn when many are in progress.
//!
//! The queues of disks and databases serve in the order of arrival. Without this one, a caller with thousands of connections would fill
//! them, and all others would wait behind that caller or be refused. A long body has [its own queue](crate::store::BlobStore::stage).

use std::sync::Arc;
use std::time::Duration;

use tokio::task::AbortHandle;

use super::request::Request;
use crate::s3::error::Error;
use crate::store::budget::Budget;
use crate::store::budget::BudgetLimits;
use crate::sys::timer;

/// Number of requests that may be in progress without a look at their callers.
const UNQUEUED_MAX: usize = 256;

/// Limits of the further requests.
const QUEUED: BudgetLimits = BudgetLimits {
    total: 512,
    share: 256,
    requests: usize::MAX,
    wait: Duration::from_secs(30),
    refusal: "The server is overloaded: requests have been waiting for 30 seconds. Send fewer requests at once.",
};

/// Time after which a request no longer counts. It may wait for a slow client, or copy a large object.
const TURN_MAX: Duration = Duration::from_secs(2);

/// Longest body of a request that waits here.
const BODY_BYTES_MAX: u64 = 64 << 10;

/// The queue of a gateway.
pub(super) struct RequestQueue {
    /// Each request that has passed without the queue holds a clone.
    unqueued: Arc<()>,
    queued: Budget,
}

/// The permission of a request to go on. It ends when this value is dropped.
pub(super) enum RequestTurn {
    Unqueued {
        _counted: Arc<()>,
    },
    /// The task that holds the unit of the budget.
    Queued(AbortHandle),
}

impl Drop for RequestTurn {
    fn drop(&mut self) {
        if let Self::Queued(task) = self {
            task.abort();
        }
    }
}

/// Returns whether a request has a body that is long, or of unknown length.
pub(super) fn has_long_body(request: &Request<'_>) -> bool {
    let length = |bytes| std::str::from_utf8(bytes).ok()?.parse::<u64>().ok();
    request.has("transfer-encoding")
        || request.bytes("content-length").and_then(length) > Some(BODY_BYTES_MAX)
}

impl RequestQueue {
    pub(super) fn new() -> Self {
        Self { unqueued: Arc::default(), queued: Budget::new(QUEUED) }
    }

    /// Returns a turn if few requests are in progress.
    pub(super) fn try_enter(&self) -> Option<RequestTurn> {
        let has_room = Arc::strong_count(&self.unqueued) <= UNQUEUED_MAX;
        has_room.then(|| RequestTurn::Unqueued { _counted: Arc::clone(&self.unqueued) })
    }

    /// Waits for a turn.
    pub(super) async fn enter(&self, holder: String) -> Result<RequestTurn, Error> {
        let unit = self.queued.enqueue(&holder).await?;
        let task = tokio::spawn(async move {
            timer::sleep(TURN_MAX).await;
            drop(unit);
        });
        Ok(RequestTurn::Queued(task.abort_handle()))
    }
}

#[cfg(test)]
#[path = "request_queue_tests.rs"]
mod tests;
