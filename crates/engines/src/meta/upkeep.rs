//! Periodic work on the files of an open replica: old logs, tombstones, deleted bodies and the reserve.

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
use crate::sys::timer;

/// State of this work since the database was opened.
#[derive(Default)]
pub(super) struct FileUpkeep {
    garbage: BlobGarbageCollection,
    tombstones: TombstoneRemoval,
}

impl FileUpkeep {
    /// Does one round. Returns whether the disk space for a start on a full disk is reserved.
    pub(super) fn run(
        &mut self,
        database: &Database,
        setup: &Setup,
        set: &ReplicaSet,
    ) -> Result<bool, Error> {
        logs::prune(&RealDisk, database)?;
        self.garbage.update(database)?;
        database.flush_if_room(setup)?;
        let has_reserve = space::keep_reserve(&RealDisk, &database.path)
            .map_err(|error| Error::io("reserve", &database.path, &error))?;
        let needs_logs = set.replicas().iter().any(|replica| *replica.activity.lock() != Activity::Follows);
        self.tombstones.update(database, timer::now(), needs_logs)?;
        Ok(has_reserve)
    }
}
