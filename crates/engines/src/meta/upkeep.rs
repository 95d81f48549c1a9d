//! Periodic work on the files of an open replica: old logs and tables, tombstones, deleted bodies and the reserve.

use std::time::Duration;
use std::time::Instant;

use super::Error;
use super::blob_gc::BlobGarbageCollection;
use super::db::Database;
use super::db::Setup;
use super::logs;
use super::replica::Activity;
use super::replica_set::ReplicaSet;
use super::space;
use super::tombstones::TombstoneRemoval;
use crate::sys::disk::RealDisk;

/// Time for which a failure is not reported. A single round can lose a race for a file with RocksDB.
const FAILURE_GRACE: Duration = Duration::from_secs(30);

/// State of this work since the database was opened.
#[derive(Default)]
pub(super) struct FileUpkeep {
    garbage: BlobGarbageCollection,
    tombstones: TombstoneRemoval,
    /// The time since which all rounds have failed, and the last error.
    failure: Option<(Instant, Error)>,
}

impl FileUpkeep {
    /// Does one round, in which a task that fails stops no other. Returns whether the disk space for a start on a full disk is reserved.
    pub(super) fn run(&mut self, database: &Database, setup: &Setup, set: &ReplicaSet, now: Instant) -> bool {
        let outcome = logs::prune(&RealDisk, database)
            .and(database.delete_obsolete_files())
            .and(self.garbage.update(database))
            .and(database.flush_if_room(setup));
        let reserved = space::keep_reserve(&RealDisk, &database.path)
            .map_err(|error| Error::io("reserve", &database.path, &error));
        let has_reserve = !matches!(reserved, Ok(false));
        let needs_logs = set.replicas().iter().any(|replica| *replica.activity.lock() != Activity::Follows);
        let outcome = outcome.and(reserved).and(self.tombstones.update(database, now, needs_logs));
        let since = self.failure.take().map_or(now, |(since, _)| since);
        self.failure = outcome.err().map(|error| (since, error));
        has_reserve
    }

    /// Returns the last error, if all recent rounds have failed.
    pub(super) fn lasting_failure(&self, now: Instant) -> Option<String> {
        let (since, error) = self.failure.as_ref()?;
        (now.duration_since(*since) >= FAILURE_GRACE).then(|| error.to_string())
    }
}
