//! The queue of requests that need a child process for their preview.

use std::time::Duration;

use crate::ops::Error;
use crate::s3::error_code::ErrorCode;
use crate::store::budget::Budget;
use crate::store::budget::BudgetLimits;
use crate::store::budget::BudgetUnits;
use crate::sys::peer::Peer;
use crate::thumbnail::ThumbnailSize;
use crate::thumbnail::child;

const REFUSAL: &str = "Too many thumbnails are being made. Try again.";

/// Age from which the request of a closed connection is dropped. A client that has only closed its sending side looks the same.
const ABANDONED_AGE: Duration = Duration::from_secs(1);

/// Limits the child processes. A document can take a minute, so pictures have a queue of their own.
pub(super) struct ThumbnailQueue {
    pictures: Budget,
    documents: Budget,
    memory: Budget,
}

fn budget(total: u32) -> Budget {
    Budget::new(BudgetLimits {
        total,
        share: total,
        requests: 64,
        wait: Duration::from_secs(30),
        refusal: REFUSAL,
    })
}

impl ThumbnailQueue {
    pub(super) fn new() -> Self {
        // A gallery leaves a processor free for requests, which would otherwise wait for the time slice of a child.
        let has_processors = std::thread::available_parallelism().is_ok_and(|count| count.get() > 2);
        let pictures = budget(if has_processors { child::at_once() } else { 1 });
        Self { pictures, documents: budget(1), memory: budget(child::at_once()) }
    }

    /// Waits until a child may start. Galleries cancel the requests for pictures that have left the screen.
    pub(super) async fn turn(&self, holder: &str, size: ThumbnailSize) -> Result<[BudgetUnits; 2], Error> {
        let queue = if size == ThumbnailSize::Document { &self.documents } else { &self.pictures };
        let turn = [queue.reserve(holder, 1).await?, self.memory.reserve(holder, 1).await?];
        match Peer::current().and_then(|peer| peer.age_if_closed()) {
            Some(age) if age >= ABANDONED_AGE => Err(Error::with(ErrorCode::SlowDown, REFUSAL)),
            _ => Ok(turn),
        }
    }
}
