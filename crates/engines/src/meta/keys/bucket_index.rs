//! Keys of the system rows of the index of buckets, and of the daily totals. Each deployment builds them itself, so neither a
//! migration nor a backup copies them.

use super::RowKey;
use super::SystemRow;

/// Returns the key of the entry of a bucket under a term. It is also the prefix of the entries of all longer names.
pub fn entry(term: &str, bucket: &str) -> RowKey {
    SystemRow::BucketIndex.key(format_args!("{term}/{bucket}"))
}

/// Returns the name of the bucket in the key of an entry.
pub fn bucket_in(row: &RowKey) -> Option<&str> {
    std::str::from_utf8(&row.bytes).ok()?.rsplit('/').next()
}

/// Returns the key of the row that shows that all buckets have their entries.
pub fn complete() -> RowKey {
    SystemRow::BucketIndexComplete.row()
}

/// Returns the key of the totals of the last daily count.
pub fn daily_totals() -> RowKey {
    SystemRow::DailyTotals.row()
}
