//! Tasks that requests create for background jobs.

use serde::Deserialize;
use serde::Serialize;

use super::Record;
use crate::base::BlobId;
use crate::base::Timestamp;
use crate::s3::event::DetailedEvent;

pub use crate::s3::event::Event;

/// Task for a blob that lost a reference. If it was the last one, the files can be deleted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReclaimTask {
    /// Id of the blob.
    pub blob: BlobId,
    /// Time when the task was created.
    pub at: Timestamp,
}

impl Record for ReclaimTask {}

/// Task for a blob with too few valid copies.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RepairTask {
    /// Id of the blob.
    pub blob: BlobId,
    /// Known number of missing or damaged copies.
    pub missing: u8,
    /// Time when the task was created.
    pub at: Timestamp,
}

impl Record for RepairTask {}

// The revision of an event is its position in the order of events.
impl Record for Event {
    // Since format 4, a version id can be a UUID.
    const FORMAT: u8 = 4;

    /// A row with details begins with the event.
    fn reads(format: u8) -> bool {
        DetailedEvent::reads(format)
    }

    fn added_since(format: u8) -> usize {
        match format {
            0 | 1 => 3,
            2 => 1,
            _ => 0,
        }
    }
}

impl Record for DetailedEvent {
    const FORMAT: u8 = 6;

    fn added_since(format: u8) -> usize {
        Event::added_since(format) + usize::from(format < 5) + usize::from(format < 6)
    }
}

/// An event that its target has refused, or that waits for such an event of its object.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefusedEvent {
    pub state: RetryState,
    pub event: DetailedEvent,
}

impl Record for RefusedEvent {
    const FORMAT: u8 = 2;

    fn added_since(format: u8) -> usize {
        usize::from(format < 2)
    }
}

/// The attempts to send an event.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RetryState {
    /// Time of the event.
    pub happened: Timestamp,
    /// Number of refusals. If it is 0, so are the following times.
    pub attempts: u32,
    /// Time of the first refusal.
    pub first: Timestamp,
    /// Time of the last refusal.
    pub last: Timestamp,
    /// Time from which the event is sent again.
    pub next: Timestamp,
    /// Reason of the last refusal.
    pub reason: String,
}

impl RetryState {
    /// Returns the state of an event that was not sent yet.
    pub const fn new(happened: Timestamp) -> Self {
        let never = Timestamp::from_millis(0);
        Self { happened, attempts: 0, first: never, last: never, next: never, reason: String::new() }
    }
}

/// Task for an object key to which a lifecycle rule may apply, or for a bucket with new rules.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LifecycleTask {
    /// Name of the bucket.
    pub bucket: String,
    /// Position in the scan of a complete bucket.
    pub cursor: Option<String>,
}

impl Record for LifecycleTask {}

/// Task for a version whose part files may have to move to or from the archive.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArchiveTask {
    /// Name of the bucket.
    pub bucket: String,
    /// `true` if the last attempt failed.
    pub has_failed: bool,
}

impl Record for ArchiveTask {}

/// Task to delete an archived object that no object references, or not yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArchiveDeleteTask {
    /// Time from which the archived object may be deleted.
    pub at: Timestamp,
}

impl Record for ArchiveDeleteTask {}
