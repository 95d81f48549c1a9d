//! Logs that are kept after a flush, for replicas that were absent. RocksDB moves them to `archive/`. This
//! module deletes the oldest ones, because RocksDB only checks them every ten minutes, and a busy server
//! writes gigabytes in that time.

use std::path::PathBuf;

use super::Error;
use super::db::Database;
use crate::sys::disk::Disk;

/// Maximum size of the kept logs of a database: a few minutes of writes.
const KEPT_BYTES_MAX: u64 = 256 << 20;

/// On a small disk, this part of it is the maximum: one hundredth.
const KEPT_DIVISOR: u64 = 100;

/// Deletes the oldest logs until the rest is within the limit, unless another replica is being built from
/// this one.
pub(super) fn prune(disk: &dyn Disk, database: &Database) -> Result<(), Error> {
    let archive = database.path.join("archive");
    if database.retains_files() {
        return Ok(());
    }
    let logs = archived(disk, database);
    if logs.is_empty() {
        return Ok(());
    }
    let failed = |error: std::io::Error| Error::io("prune", &archive, &error);
    let total = disk.space(&archive).map_err(failed)?.total_bytes;
    let mut left = KEPT_BYTES_MAX.min(total / KEPT_DIVISOR);
    for (_, log) in logs.iter().rev() {
        let length = disk.stat(log).map_err(failed)?.length;
        match left.checked_sub(length) {
            Some(rest) => left = rest,
            None => {
                left = 0;
                disk.remove(log).map_err(failed)?;
            }
        }
    }
    Ok(())
}

/// Deletes all old logs but the newest, which can have a write that [`super::redo`] must complete.
pub(super) fn keep_newest(disk: &dyn Disk, database: &Database) -> Result<(), Error> {
    let mut logs = archived(disk, database);
    logs.pop();
    logs.iter().try_for_each(|(_, log)| disk.remove(log).map_err(|error| Error::io("prune", log, &error)))
}

/// Returns the old logs with their numbers, oldest first.
fn archived(disk: &dyn Disk, database: &Database) -> Vec<(u64, PathBuf)> {
    let archive = database.path.join("archive");
    let numbered = |name: &String| Some((name.strip_suffix(".log")?.parse().ok()?, archive.join(name)));
    let mut logs = Vec::from_iter(disk.list(&archive).unwrap_or_default().iter().filter_map(numbered));
    logs.sort_unstable();
    logs
}
