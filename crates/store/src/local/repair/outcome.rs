//! The result of the repair of a blob.

/// Result of a repair.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RepairOutcome {
    /// Every home volume has a good copy or shard.
    Healthy,
    /// There are enough good copies, but one of them cannot be moved to its home volume now.
    Misplaced,
    /// This number of copies is still missing and cannot be created now.
    Degraded(usize),
    /// No volume that responds has a good copy, and the good blocks of the damaged copies are not enough for one.
    Lost,
    /// No row references the blob any more, so it needs no repair.
    Unreferenced,
    /// Another job has locked the blob.
    Locked,
}

/// Result and work of a repair.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RepairSummary {
    /// Result of the repair.
    pub outcome: RepairOutcome,
    /// Number of copies created.
    pub copies: usize,
    /// Number of bytes written for these copies.
    pub bytes: u64,
    /// Number of bad copies moved to quarantine.
    pub quarantined: usize,
    /// Number of copies deleted from volumes where they do not belong.
    pub removed: usize,
}

impl RepairSummary {
    /// Creates the summary of a repair that has changed nothing.
    pub(crate) const fn unchanged(outcome: RepairOutcome) -> Self {
        Self { outcome, copies: 0, bytes: 0, quarantined: 0, removed: 0 }
    }
}
