//! Settings for the trash and for the audit of deletes.

use std::time::Duration;

use super::Config;
use super::given::Given;

/// Longest time for which the trash keeps entries: ten years.
pub const TRASH_SECONDS_MAX: u64 = 3650 * 86_400;

/// Settings for the trash and for the audit of deletes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RecoverySettings {
    /// Time for which buckets without a setting of their own keep entries in the trash.
    pub trash: Option<Duration>,
    /// `true` if the audit log has a record for each permanent delete.
    pub audits_deletes: bool,
}

pub(super) fn apply_trash(config: &mut Config, given: &Given) -> Option<()> {
    let time = given.choice(&[("off", None)]).or_else(|| given.duration(1..=TRASH_SECONDS_MAX).map(Some));
    time.map(|time| config.recovery.trash = time)
}

pub(super) fn apply_audit_deletes(config: &mut Config, given: &Given) -> Option<()> {
    given.truth().map(|is_on| config.recovery.audits_deletes = is_on)
}
