//! Keys of the system rows of restores, backups and the standby, and the rows that these copy.

use super::ColumnFamily;
use super::ENDED;
use super::RowKey;
use super::SystemRow;
use super::catalogue::DependentCache;
use super::catalogue::is_declared;
use super::identity;
use super::is_portable;
use super::is_reclaim;
use super::trash;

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
    row.family == ColumnFamily::Bucket || is_declared(row, |kind| kind.invalidates == DependentCache::Buckets)
}

/// Returns whether a standby gets this row from its primary. It derives all other rows itself.
pub fn is_on_standby(row: &RowKey) -> bool {
    match row.family {
        ColumnFamily::Bucket | ColumnFamily::Current | ColumnFamily::Version => true,
        ColumnFamily::Identity => identity::kind(&row.bytes) != Some(identity::Kind::AccessKeyUse),
        ColumnFamily::System => is_declared(row, |kind| kind.standby.travels()),
        ColumnFamily::Upload => row.bytes.first() == Some(&ENDED),
        _ => false,
    }
}

/// Returns whether only a primary may change this row. A standby counts the downloads of links without a limit, and deletes
/// old rows of ended uploads and of the trash, itself.
pub fn needs_primary(row: &RowKey) -> bool {
    match row.family {
        ColumnFamily::Identity => identity::decides(row),
        ColumnFamily::Upload => false,
        _ => is_on_standby(row) && !trash::is_history(row),
    }
}

/// Returns whether a backup contains this row.
pub fn is_in_backup(row: &RowKey) -> bool {
    match row.family {
        ColumnFamily::Usage => true,
        ColumnFamily::System => is_declared(row, |kind| kind.backup.travels()),
        _ => is_portable(row) && !is_reclaim(row),
    }
}
