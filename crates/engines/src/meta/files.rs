//! Directories of a replica: its own, and those that a rebuild creates beside it.
//!
//! `meta.new` is a replica that is being built, `meta.old` a replaced one, and `meta.checkpoint-…` contains
//! hard links to the files of this replica while another one is built from them. Only a complete replica is
//! renamed from `meta.new` to `meta`. So after any crash, either `meta` or `meta.old` is a complete replica.

use std::io;
use std::path::Path;
use std::path::PathBuf;

use super::Error;
use super::ReplicaPlace;
use crate::base::VolumeId;
use crate::sys::disk::Disk;
use crate::sys::disk::NewFile;
use crate::sys::disk::PoolLedger;
use crate::sys::disk::read_file;
use crate::sys::disk::remove_tree;
use crate::sys::failpoint::failpoint;

/// Bytes that must be writable before a database is opened again. This is more than RocksDB writes when it
/// opens one.
const PROBE_BYTES: usize = 1 << 20;

/// Name of the identity file of the volume, beside the replica. If it is missing, the directory is not the
/// volume, but for example the mount point of a missing disk. Then nothing may be written.
const IDENTITY: &str = "holdall-volume.json";

/// Suffixes of files that contain rows: tables, blob files, logs.
const ROWS: [&str; 3] = [".sst", ".blob", ".log"];

/// Returns whether the volume is on a pool that has lost a disk.
pub(super) fn is_on_incomplete_pool(replica: &Path) -> bool {
    PoolLedger::of(&replica.with_file_name(IDENTITY)).is_some_and(|ledger| ledger.problem().is_some())
}

/// Returns what identifies the volume: its id, or all of an identity file that has none. The rest of the file changes with the
/// format. Returns `None` if the file does not exist.
///
/// # Errors
/// Fails if the disk returns an error. The identity is unknown then.
pub(super) fn identity(disk: &dyn Disk, replica: &Path) -> io::Result<Option<Vec<u8>>> {
    match read_file(disk, &replica.with_file_name(IDENTITY)) {
        Err(error) if is_absent(&error) => Ok(None),
        read => read.map(|file| Some(volume_id(&file).unwrap_or(file))),
    }
}

/// Returns the [`identity`] that the volume of a new learner must have, if it is named after one. Its disk can be changed before it
/// opens, and it would be built on any other.
pub(super) fn expected_identity(place: &ReplicaPlace, is_voter: bool) -> Option<Vec<u8>> {
    (!is_voter && place.name.parse::<VolumeId>().is_ok()).then(|| place.name.as_str().into())
}

fn volume_id(identity_file: &[u8]) -> Option<Vec<u8>> {
    let document: serde_json::Value = serde_json::from_slice(identity_file).ok()?;
    Some(document["volume_id"].as_str()?.into())
}

/// Returns whether a database exists. After an error of the disk, it is assumed to exist.
pub(super) fn holds_database(disk: &dyn Disk, replica: &Path) -> bool {
    disk.stat(&replica.join("CURRENT")).map_or_else(|error| !is_absent(&error), |_| true)
}

/// Returns whether a directory has neither a database nor remains of one, so that opening it would create an empty one.
pub fn is_blank_replica(disk: &dyn Disk, replica: &Path) -> bool {
    !holds_database(disk, replica) && has_row_files(disk, replica).is_ok_and(|has_rows| !has_rows)
}

/// Returns whether the directory has ever contained rows. RocksDB writes rows only after it has created
/// `CURRENT`, and a replica only promises an epoch if it has rows.
pub(super) fn has_row_files(disk: &dyn Disk, replica: &Path) -> Result<bool, Error> {
    let names = match disk.list(replica) {
        Err(error) if is_absent(&error) => return Ok(false),
        listed => listed.map_err(|error| Error::io("open", replica, &error))?,
    };
    let of_rows = |name: &String| ROWS.iter().any(|end| name.ends_with(end)) || name == super::vote::PROMISE;
    Ok(names.iter().any(of_rows))
}

fn is_absent(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory)
}

/// Returns the path of a directory beside the replica.
pub(super) fn beside(replica: &Path, what: &str) -> PathBuf {
    let name = replica.file_name().unwrap_or_default().to_string_lossy();
    replica.with_file_name(format!("{name}.{what}"))
}

fn parent(replica: &Path) -> &Path {
    replica.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

fn exists(disk: &dyn Disk, path: &Path) -> bool {
    disk.list(path).is_ok()
}

/// Deletes the directories of an interrupted rebuild, and restores a replica that was being replaced.
pub(super) fn clean_up(disk: &dyn Disk, replica: &Path) -> Result<(), Error> {
    let (new, old) = (beside(replica, "new"), beside(replica, "old"));
    let parent = parent(replica);
    let names = match disk.list(parent) {
        Ok(names) => names,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(Error::io("open", parent, &error)),
    };
    if !exists(disk, replica) && exists(disk, &old) {
        rename(disk, &old, replica)?;
    }
    let checkpoints = beside(replica, "checkpoint-");
    let checkpoints = checkpoints.file_name().unwrap_or_default().to_string_lossy();
    let left = names.iter().filter(|name| name.starts_with(&*checkpoints)).map(|name| parent.join(name));
    for path in left.chain([new, old]) {
        remove(&path)?;
    }
    Ok(())
}

/// Replaces the replica with `meta.new`. Both must be closed.
pub(super) fn swap(disk: &dyn Disk, replica: &Path) -> Result<(), Error> {
    let (new, old) = (beside(replica, "new"), beside(replica, "old"));
    if exists(disk, replica) {
        remove(&old)?;
        rename(disk, replica, &old)?;
    }
    failpoint!("meta::replica::between_renames");
    rename(disk, &new, replica)?;
    failpoint!("meta::replica::after_renames");
    remove(&old)
}

/// Checks that a file can be written and synced beside the replica.
pub(super) fn probe(disk: &dyn Disk, replica: &Path) -> Result<(), Error> {
    let path = beside(replica, "probe");
    // A crash may have left this file.
    let _ = disk.remove(&path);
    let write = || {
        let file = disk.create(&path, NewFile::default())?;
        file.write_at(&vec![0; PROBE_BYTES], 0)?;
        file.sync()
    };
    let written = write();
    let _ = disk.remove(&path);
    written.map_err(|error| Error::io("probe", &path, &error))
}

/// The smallest block that RocksDB reads and writes with direct I/O, unless the device tells it another size.
#[repr(align(4096))]
struct DirectBlock([u8; 4096]);

/// Returns whether the disk of a replica supports direct I/O with blocks of 4 KiB. Creates the replica's directory.
pub(super) fn supports_direct_io(disk: &dyn Disk, replica: &Path) -> Result<bool, Error> {
    let path = replica.join("direct-io.probe");
    let try_it = || {
        disk.create_dirs(replica)?;
        // A crash may have left this file.
        let _ = disk.remove(&path);
        let file = disk.create(&path, NewFile { direct: true, reserve_bytes: 0 })?;
        // A disk that needs larger blocks ends the direct I/O of this file. A full disk must not stop the start.
        let _ = file.write_at(&DirectBlock([0; 4096]).0, 0);
        disk.remove(&path)?;
        Ok(file.is_direct())
    };
    try_it().map_err(|error| Error::io("open", replica, &error))
}

pub(super) fn remove(path: &Path) -> Result<(), Error> {
    remove_tree(path).map_err(|error| Error::io("remove", path, &error))
}

fn rename(disk: &dyn Disk, from: &Path, to: &Path) -> Result<(), Error> {
    let renamed = disk.rename(from, to).and_then(|()| disk.sync_dir(parent(to)));
    renamed.map_err(|error| Error::io("rename", from, &error))
}

#[cfg(test)]
#[path = "files_tests.rs"]
mod tests;
