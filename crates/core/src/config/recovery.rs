//! Settings for the trash and for the audit of deletes. [`Config`] has no fields for them.

use std::time::Duration;

use super::Config;
use super::given::Given;
use super::loaded::Loaded;

/// Keys of the settings.
pub(super) const TRASH: &str = "storage.trash";
pub(super) const AUDIT_DELETES: &str = "audit.deletes";

/// Longest time for which the trash keeps entries: ten years.
pub const TRASH_SECONDS_MAX: u64 = 3650 * 86_400;

impl Loaded {
    /// Returns the time for which buckets without a setting of their own keep entries in the trash.
    #[doc(hidden)]
    pub fn default_trash(&self) -> Option<Duration> {
        self.given(TRASH).and_then(|given| trash(&given)).flatten()
    }

    /// Returns whether the audit log has a record for each permanent delete.
    #[doc(hidden)]
    pub fn audits_deletes(&self) -> bool {
        self.given(AUDIT_DELETES).and_then(|given| given.truth()).unwrap_or(false)
    }
}

fn trash(given: &Given) -> Option<Option<Duration>> {
    given.choice(&[("off", None)]).or_else(|| given.duration(1..=TRASH_SECONDS_MAX).map(Some))
}

pub(super) fn check_trash(_: &mut Config, given: &Given) -> Option<()> {
    trash(given).map(drop)
}

pub(super) fn check_audit_deletes(_: &mut Config, given: &Given) -> Option<()> {
    given.truth().map(drop)
}
