//! Keys of the system rows of restores, backups and the standby.

use super::CopyKind;
use super::RowKey;
use super::SystemRow;
use super::catalogue::DependentCache;
use super::catalogue::RowFate;
use super::catalogue::is_declared;

/// Returns the key of a restore. Without an id, it is the prefix of all.
pub fn restore(id: &str) -> RowKey {
    SystemRow::Restore.key(id)
}

/// Returns the key of the plan for the backups to one target. Without an id, it is the prefix of all.
pub fn backup_plan(id: &str) -> RowKey {
    SystemRow::BackupPlan.key(id)
}

/// Returns the key of the row that metadata has until a backup is completely restored into it.
pub fn unfinished_restore() -> RowKey {
    SystemRow::UnfinishedRestore.row()
}

/// Returns the key of the role of this site.
pub fn site() -> RowKey {
    SystemRow::SiteRole.row()
}

/// Returns the key of the progress of the copy between two sites.
pub fn site_progress() -> RowKey {
    SystemRow::SiteProgress.row()
}

/// Returns the key of the request to promote a standby, or to compare a primary with its standby.
pub fn site_request() -> RowKey {
    SystemRow::SiteRequest.row()
}

/// Returns whether a change of this row outdates the cached rows of buckets. The role of the site and the map of buckets are
/// cached with them.
pub(in crate::meta) fn is_cached_with_buckets(row: &RowKey) -> bool {
    is_declared(row, |kind| kind.invalidates == DependentCache::Buckets)
}

/// Returns whether only a primary may change this row.
pub fn needs_primary(row: &RowKey) -> bool {
    is_declared(row, |kind| kind.fate(CopyKind::Standby) == RowFate::Copied)
}
