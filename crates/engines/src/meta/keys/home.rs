//! Says in which database a row is, if the metadata is in several. Also has the keys of the rows that join the databases.

use super::ColumnFamily;
use super::DataRow;
use super::ParsedKey;
use super::RowKey;
use super::SystemRow;
use super::catalogue::RowOwner;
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
    let Some(kind) = DataRow::of(row) else {
        return match row.family {
            ColumnFamily::System => home_of_system_row(row),
            ColumnFamily::Identity => RowHome::Database(0),
            ColumnFamily::Outbox => RowHome::Task(None),
            _ => RowHome::SomeBucket,
        };
    };
    match (kind, kind.kind().owner) {
        (DataRow::Reference, _) => match row.parse() {
            Some(ParsedKey::BlobRef(_, owner)) => home_of(&owner),
            _ => RowHome::SomeBucket,
        },
        (DataRow::Event, _) if row.bytes.len() >= EVENT_BYTES => {
            RowHome::Database(row.bytes.get(EVENT_BYTES).copied().unwrap_or(0))
        }
        (DataRow::LifecycleTask, _) => RowHome::Task(id_at(8)),
        (_, owner) => home_by_owner(owner, || id_at(kind.prefix_length())),
    }
}

fn home_by_owner(owner: RowOwner, bucket: impl FnOnce() -> Option<BucketId>) -> RowHome {
    match owner {
        RowOwner::Deployment | RowOwner::Account => RowHome::Database(0),
        RowOwner::Bucket => bucket().map_or(RowHome::SomeBucket, RowHome::Bucket),
        RowOwner::Object => RowHome::SomeBucket,
        RowOwner::Job => RowHome::Task(None),
        RowOwner::EachDatabase => RowHome::EachDatabase,
    }
}

fn home_of_system_row(row: &RowKey) -> RowHome {
    let Some(kind) = SystemRow::of(row).map(SystemRow::kind) else {
        let covers_buckets =
            SystemRow::owned_by(RowOwner::Bucket).any(|of| of.kind().key.as_bytes().starts_with(&row.bytes));
        return if covers_buckets { RowHome::SomeBucket } else { RowHome::Database(0) };
    };
    home_by_owner(kind.owner, || {
        let id = std::str::from_utf8(row.bytes[kind.key.len()..].get(..16)?).ok()?;
        u64::from_str_radix(id, 16).ok().map(BucketId)
    })
}

/// Returns the prefix of each kind of row that is sorted by its bucket, except the counters.
pub(in crate::meta) fn prefixes_of(bucket: BucketId) -> impl Iterator<Item = RowKey> {
    let data = DataRow::all().filter(|row| row.kind().owner == RowOwner::Bucket && *row != DataRow::Counters);
    let system =
        SystemRow::owned_by(RowOwner::Bucket).map(move |kind| kind.key(format_args!("{:016x}", bucket.0)));
    data.map(move |row| row.rows_of(bucket)).chain(system)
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
