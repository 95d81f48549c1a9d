//! Says in which database a row is, if the metadata is in several. Also has the keys of the rows that join the databases.

use super::ColumnFamily;
use super::ENDED;
use super::EVENT;
use super::OPEN;
use super::ParsedKey;
use super::QUEUED_EVENT;
use super::REPAIR;
use super::RowKey;
use super::SystemRow;
use super::catalogue::RowOwner;
use super::catalogue::owned_by;
use super::trash;
use crate::base::BucketId;

/// Length of the key of an event in the first database. In the others, the number of the database follows.
const EVENT_BYTES: usize = 18;

/// The place of a row, or of all rows with a prefix.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::meta) enum RowHome {
    /// The database with this number. The first one has all rows that belong to no bucket.
    Database(u8),
    /// The database of this bucket. The row moves with it.
    Bucket(BucketId),
    /// The same for a row whose key does not name its bucket. Also a prefix of the rows of many buckets.
    SomeBucket,
    /// Each database has such a row of its own, which never moves.
    EachDatabase,
    /// A task stays in the database that it was written to. Several databases can have it, and then the newest copy counts.
    Task(Option<BucketId>),
}

/// Returns the place of a row, or of the rows that begin with a prefix.
pub(in crate::meta) fn home_of(row: &RowKey) -> RowHome {
    let id_at = |start: usize| Some(BucketId(u64::from_be_bytes(*row.bytes.get(start..)?.first_chunk()?)));
    let bucket_at = |start| id_at(start).map_or(RowHome::SomeBucket, RowHome::Bucket);
    match row.family {
        ColumnFamily::Bucket | ColumnFamily::Identity => RowHome::Database(0),
        ColumnFamily::Version if trash::is_entry(row) => bucket_at(8),
        ColumnFamily::Current | ColumnFamily::Version | ColumnFamily::Usage => bucket_at(0),
        ColumnFamily::Upload => bucket_at(1),
        ColumnFamily::Part | ColumnFamily::Inline => RowHome::SomeBucket,
        ColumnFamily::BlobRef => match row.parse() {
            Some(ParsedKey::BlobRef(_, owner)) => home_of(&owner),
            _ => RowHome::SomeBucket,
        },
        ColumnFamily::Due => RowHome::Task(id_at(8)),
        ColumnFamily::Outbox => match row.bytes.first().copied() {
            Some(REPAIR | EVENT) => RowHome::Database(0),
            Some(trash::BY_TIME) => bucket_at(1),
            Some(QUEUED_EVENT) if row.bytes.len() >= EVENT_BYTES => {
                RowHome::Database(row.bytes.get(EVENT_BYTES).copied().unwrap_or(0))
            }
            _ => RowHome::Task(None),
        },
        ColumnFamily::System => home_of_system_row(row),
    }
}

fn home_of_system_row(row: &RowKey) -> RowHome {
    let Some(kind) = SystemRow::of(row).map(SystemRow::kind) else {
        let covers_buckets =
            owned_by(RowOwner::Bucket).any(|of| of.kind().key.as_bytes().starts_with(&row.bytes));
        return if covers_buckets { RowHome::SomeBucket } else { RowHome::Database(0) };
    };
    match kind.owner {
        RowOwner::Deployment | RowOwner::Account => RowHome::Database(0),
        RowOwner::EachDatabase => RowHome::EachDatabase,
        RowOwner::Bucket => {
            let id = row.bytes[kind.key.len()..].get(..16);
            let id = id.and_then(|id| u64::from_str_radix(std::str::from_utf8(id).ok()?, 16).ok());
            id.map_or(RowHome::SomeBucket, |id| RowHome::Bucket(BucketId(id)))
        }
    }
}

/// Returns the prefix of each kind of row that is sorted by its bucket, except the counters.
pub(in crate::meta) fn prefixes_of(bucket: BucketId) -> impl Iterator<Item = RowKey> {
    let upload =
        |state| RowKey::from_parts(ColumnFamily::Upload, [&[state][..], &bucket.0.to_be_bytes()].concat());
    let rows = [
        super::objects(bucket),
        super::versions_from(bucket, ""),
        trash::entries_from(bucket, ""),
        trash::by_time(bucket),
        upload(OPEN),
        upload(ENDED),
    ];
    rows.into_iter()
        .chain(owned_by(RowOwner::Bucket).map(move |kind| kind.key(format_args!("{:016x}", bucket.0))))
}

/// Returns the key of the map from buckets to databases.
pub(in crate::meta) fn bucket_map() -> RowKey {
    SystemRow::BucketMap.row()
}

/// Returns the key of the outcome of a two-phase commit. Without an id, it is the prefix of all.
pub(in crate::meta) fn decision(id: &str) -> RowKey {
    SystemRow::Decision.key(id)
}

/// Returns the key of the list of rows that one commit has changed during a move. Without a commit, it is the prefix of all.
pub(in crate::meta) fn move_log(bucket_move: u64, commit: &str) -> RowKey {
    SystemRow::MoveLog.key(format_args!("{bucket_move}/{commit}"))
}

#[cfg(test)]
#[path = "home_tests.rs"]
mod tests;
