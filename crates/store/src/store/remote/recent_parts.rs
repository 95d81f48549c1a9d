//! Parts of which ranges were read recently. The requests for the ranges of one download open their part only once.
//!
//! Parts never change, so an entry is never outdated. Entries without use are dropped when another part is opened.

use std::collections::VecDeque;
use std::time::Duration;
use std::time::Instant;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use futures_util::future::Shared;
use parking_lot::Mutex;

use super::opening::PartLocation;
use super::opening::SharedPart;
use super::opening::WantedPart;
use super::transfer::ReadFailure;
use crate::base::BlobId;
use crate::sys::timer;

/// Memory for the heads of parts: about 500 small ones, or ten of 5 GiB.
const HEADS_BYTES_MAX: u64 = 4 << 20;

/// Number of parts that keep the payload of their last object. Its memory is a loan that other downloads lack.
const RESTS_MAX: usize = 4;

/// Time after which an entry without use is dropped. A client needs less for one range.
const IDLE_MAX: Duration = Duration::from_secs(20);

type PartKey = (PartLocation, BlobId);

/// Each waiting download can complete this future, so a slow client delays no other.
type SharedOpening = Shared<BoxFuture<'static, Result<SharedPart, ReadFailure>>>;

/// The parts, from the least recently used one on.
#[derive(Default)]
pub(super) struct RecentParts(Mutex<VecDeque<RecentPart>>);

struct RecentPart {
    key: PartKey,
    opening: SharedOpening,
    head_bytes: u64,
    has_rest: bool,
    used: Instant,
}

impl RecentParts {
    /// Returns a part that is open or being opened. Otherwise calls `open`. `has_rest` tells whether that keeps payload.
    pub(super) fn get_or_open(
        &self,
        wanted: &WantedPart,
        has_rest: bool,
        open: impl FnOnce() -> BoxFuture<'static, Result<SharedPart, ReadFailure>>,
    ) -> SharedOpening {
        let (key, used, mut parts) = ((wanted.location, wanted.blob), timer::now(), self.0.lock());
        parts.retain(|part| used - part.used < IDLE_MAX && !matches!(part.opening.peek(), Some(Err(_))));
        let part = match parts.iter().position(|part| part.key == key).and_then(|index| parts.remove(index)) {
            Some(part) => RecentPart { used, ..part },
            None => {
                RecentPart { key, opening: open().shared(), head_bytes: wanted.head_bytes(), has_rest, used }
            }
        };
        let opening = part.opening.clone();
        parts.push_back(part);
        if parts.iter().filter(|part| part.has_rest).count() > RESTS_MAX
            && let Some(oldest) = parts.iter().position(|part| part.has_rest)
        {
            parts.remove(oldest);
        }
        while parts.iter().map(|part| part.head_bytes).sum::<u64>() > HEADS_BYTES_MAX {
            parts.pop_front();
        }
        opening
    }

    /// Drops the payload that a part keeps. The download that reaches the end of the part has it now.
    pub(super) fn release_rest(&self, key: PartKey, part: &SharedPart) {
        if let Some(recent) = self.0.lock().iter_mut().find(|recent| recent.key == key && recent.has_rest) {
            let without_rest = SharedPart { rest: None, ..part.clone() };
            (recent.opening, recent.has_rest) =
                (std::future::ready(Ok(without_rest)).boxed().shared(), false);
        }
    }

    /// Drops a part whose read has failed, so that the next read asks the storage again.
    pub(super) fn forget(&self, key: PartKey) {
        self.0.lock().retain(|part| part.key != key);
    }
}
