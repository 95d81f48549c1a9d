//! Rebuilds a replica from the leader, while the leader serves requests.
//!
//! A checkpoint of the leader (hard links beside it) is copied file by file to `meta.new`. The copy is
//! opened, caught up with the leader's log, and then replaces `meta`. The old data is deleted only after
//! that, because until then it may be the only good copy of some rows.

use std::path::Path;
use std::sync::Arc;

use rocksdb::checkpoint::Checkpoint;

use super::Error;
use super::catch_up::CatchUp;
use super::catch_up::catch_up;
use super::db::Database;
use super::db::Setup;
use super::error::ReplicaFault;
use super::event::ReplicaEvent;
use super::files;
use super::replica::Activity;
use super::replica::Replica;
use super::replica::hit;
use super::replica_set::ReplicaSet;
use super::verify;
use super::vote;
use crate::sys::disk::Disk as _;
use crate::sys::disk::NewFile;
use crate::sys::disk::RealDisk;
use crate::sys::failpoint::failpoint;

/// Bytes per read.
const BUFFER: usize = 1 << 20;

/// Rebuilds the replica, which must be closed.
pub(super) fn rebuild(replica: &Replica, set: &ReplicaSet, setup: &Setup) -> Result<(), Error> {
    let path = &replica.place.path;
    let leader = set.leader().filter(|leader| leader.slot != replica.slot);
    let leader = leader.ok_or_else(|| Error::stopped("no other replica leads"))?;
    files::clean_up(&RealDisk, path)?;
    let new = files::beside(path, "new");
    let failed_source = |error| report_failed_source(set, &leader, error);
    let source = RetainedFiles::new(&leader).map_err(failed_source)?;
    let copied = copy_checkpoint(&source, replica, set, &new).and_then(|()| {
        // Like its source, the copy must not be mistaken for a replica that has never taken part.
        let position = leader.position().map_err(failed_source)?;
        vote::promise(&RealDisk, &new, position.epoch.max(position.promise))
    });
    copied?;
    // RocksDB checks blocks only when they are read. The copy must be valid before the old data is deleted.
    verify::check_copy(&new).map_err(|error| report_damage(set, &leader, error))?;
    // The files were just copied, so any damage comes from the source.
    let opened = Database::open(&new, replica.slot, setup).and_then(|new| Ok((new.last_commit()?, new)));
    let (last, database) = opened.map_err(|error| report_damage(set, &leader, error))?;
    let goal = leader.last_commit().map_err(failed_source)?;
    let caught_up = catch_up(&leader, &database, (last, goal), &|commit| {
        replica.set_applied(commit.number);
        set.check_open(replica).and_then(|()| set.check_leads(leader.slot))
    })?;
    if let CatchUp::Impossible(why) = caught_up {
        return Err(Error::behind(new.display().to_string(), why));
    }
    drop(database);
    failpoint!("meta::replica::before_swap", error).map_err(|error| Error::io("rename", &new, &error))?;
    files::swap(&RealDisk, path)
}

/// Reports damage of the source, so that another replica becomes the leader and the next attempt uses that
/// one.
pub(super) fn report_damage(set: &ReplicaSet, source: &Database, error: Error) -> Error {
    if error.fault() == ReplicaFault::Damage {
        set.send(ReplicaEvent::Damaged(source.slot, error.clone()));
    }
    error
}

/// Reports any error of the source itself. A leader that takes commits but cannot be copied would otherwise fail every rebuild.
fn report_failed_source(set: &ReplicaSet, source: &Database, error: Error) -> Error {
    set.send(match error.fault() {
        ReplicaFault::Damage => ReplicaEvent::Damaged(source.slot, error.clone()),
        ReplicaFault::Io => {
            let damage = Error::corrupt(source.path.display().to_string(), "its files cannot be read");
            ReplicaEvent::Damaged(source.slot, damage)
        }
        ReplicaFault::Exhausted | ReplicaFault::None => ReplicaEvent::Silent(source.slot),
    });
    error
}

/// Keeps the logs and files of a database while another replica is built from it.
struct RetainedFiles<'a>(&'a Arc<Database>);

impl<'a> RetainedFiles<'a> {
    fn new(database: &'a Arc<Database>) -> Result<Self, Error> {
        database.retain_files()?;
        Ok(Self(database))
    }
}

impl Drop for RetainedFiles<'_> {
    fn drop(&mut self) {
        self.0.release_files();
    }
}

/// Copies a checkpoint of the leader to `new`, and syncs it.
fn copy_checkpoint(
    source: &RetainedFiles<'_>,
    replica: &Replica,
    set: &ReplicaSet,
    new: &Path,
) -> Result<(), Error> {
    let source = source.0;
    let links = files::beside(&source.path, &format!("checkpoint-{}", replica.slot));
    let failed_source = |error| report_failed_source(set, source, error);
    files::remove(&links).map_err(failed_source)?;
    Checkpoint::new(&source.db)
        .and_then(|checkpoint| checkpoint.create_checkpoint(&links))
        .map_err(|error| failed_source(Error::rocksdb("copy", source.path.display().to_string(), &error)))?;
    let copied = copy_files((&links, source.slot), new, replica, set).map_err(|failure| match failure {
        Failure::Source(error) => failed_source(error),
        Failure::Target(error) => error,
    });
    let removed = files::remove(&links).map_err(failed_source);
    copied.and(removed)
}

/// Error of the disk that is read, or of the disk that is written to.
enum Failure {
    Source(Error),
    Target(Error),
}

/// Copies the files in `from`, which are links to those of the replica in slot `leads`.
fn copy_files(
    (from, leads): (&Path, u64),
    to: &Path,
    replica: &Replica,
    set: &ReplicaSet,
) -> Result<(), Failure> {
    let read = |error: std::io::Error| Failure::Source(Error::io("copy", from, &error));
    let mut names = RealDisk.list(from).map_err(read)?;
    names.sort_unstable();
    let mut total_bytes = 0;
    for name in &names {
        total_bytes += RealDisk.stat(&from.join(name)).map_err(read)?.length;
    }
    let wrote = |error: std::io::Error| Failure::Target(Error::io("copy", to, &error));
    RealDisk.create_dirs(to).map_err(wrote)?;
    let (mut done_bytes, mut buffer) = (0, vec![0; BUFFER]);
    for name in &names {
        let source = RealDisk.open(&from.join(name)).map_err(read)?;
        let target = RealDisk.create(&to.join(name), NewFile::default()).map_err(wrote)?;
        let (length, mut offset) = (source.length().map_err(read)?, 0);
        while offset < length {
            set.check_open(replica).and_then(|()| set.check_leads(leads)).map_err(Failure::Target)?;
            let piece = &mut buffer[..(length - offset).min(BUFFER as u64) as usize];
            source.read_at(piece, offset).map_err(read)?;
            target.write_at(piece, offset).map_err(wrote)?;
            offset += piece.len() as u64;
            done_bytes += piece.len() as u64;
            replica.set_activity(Activity::Rebuilds { done_bytes, total_bytes });
        }
        hit("copying", replica).map_err(Failure::Target)?;
        target.sync().map_err(wrote)?;
    }
    RealDisk.sync_dir(to).map_err(wrote)
}
