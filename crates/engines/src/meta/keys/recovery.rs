//! Keys of the system rows of restores, backups and the standby, and the rows that these copy.

use super::ColumnFamily;
use super::ENDED;
use super::RowKey;
use super::identity;
use super::is_portable;
use super::is_reclaim;
use super::system;
use super::trash;

const SITE: &str = "site/role";

/// Beginnings of the system rows that a standby gets.
const ON_STANDBY: [&str; 10] = [
    "people/",
    "share/",
    "shared-path/",
    "credential/",
    "principals/",
    "awaited/",
    "external/",
    "imported/",
    "event-target/",
    "replication-target/",
];

/// Beginnings of the system rows that no backup contains. With them, a restored copy would write to the backups and to the
/// standby of the original.
const NOT_IN_BACKUP: [&str; 3] = ["backup/", "site/", "restore/"];

/// Returns the key of a restore. Without an id, it is the prefix of all.
pub fn restore(id: &str) -> RowKey {
    system(&format!("restore/{id}"))
}

/// Returns the key of the plan for the backups to one target. Without an id, it is the prefix of all.
pub fn backup_plan(id: &str) -> RowKey {
    system(&format!("backup/plan/{id}"))
}

/// Returns the key of the row that metadata has until a backup is completely restored into it.
pub fn unfinished_restore() -> RowKey {
    system("backup/unfinished")
}

/// Returns the key of the role of this site.
pub fn site() -> RowKey {
    system(SITE)
}

/// Returns the key of the progress of the copy between two sites.
pub fn site_progress() -> RowKey {
    system("site/progress")
}

/// Returns the key of the request to promote a standby, or to compare a primary with its standby.
pub fn site_request() -> RowKey {
    system("site/request")
}

/// Returns whether a change of this row outdates the cached rows of buckets. The role of the site and the map of buckets are
/// cached with them.
pub(in crate::meta) fn is_cached_with_buckets(row: &RowKey) -> bool {
    row.family == ColumnFamily::Bucket
        || row.family == ColumnFamily::System
            && [SITE, super::home::BUCKET_MAP].iter().any(|name| row.bytes == name.as_bytes())
}

/// Returns whether a standby gets this row from its primary. It derives all other rows itself.
pub fn is_on_standby(row: &RowKey) -> bool {
    match row.family {
        ColumnFamily::Bucket | ColumnFamily::Current | ColumnFamily::Version => true,
        ColumnFamily::Identity => identity::kind(&row.bytes) != Some(identity::Kind::AccessKeyUse),
        ColumnFamily::System => begins_with(row, &ON_STANDBY) || trash::is_history(row),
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
        ColumnFamily::System => is_portable(row) && !begins_with(row, &NOT_IN_BACKUP),
        _ => is_portable(row) && !is_reclaim(row),
    }
}

fn begins_with(row: &RowKey, prefixes: &[&str]) -> bool {
    prefixes.iter().any(|prefix| row.bytes.starts_with(prefix.as_bytes()))
}
