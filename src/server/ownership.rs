//! Keeps commands that root runs from leaving files on volumes that the user of the server cannot read.

use std::path::Path;
use std::path::PathBuf;

use super::Error;
use super::observe::absolute_path;
use holdall_core::sys::disk::would_lock_out_owner;

/// Files that belong to the user of the server, the best evidence first. Each start replaces the first one, so it is also right
/// if a server now runs as root on the volumes of another user.
const FILES_OF_SERVER: [&str; 2] = ["meta/CURRENT", "holdall-volume.json"];

/// Name of the file that locks a volume.
const LOCK: &str = "lock";

/// Refuses root on the volumes of another user. Every command and a trial call this before they open volumes for writing; a server does not.
pub(crate) fn check_user(volumes: &[PathBuf]) -> Result<(), Error> {
    let evidence = evidence_of_user(volumes);
    let Some(path) = evidence.iter().find(|path| would_lock_out_owner(path)) else { return Ok(()) };
    let volumes = Vec::from_iter(volumes.iter().map(|volume| volume.display().to_string())).join(" ");
    Err(Error::Other(format!(
        "{} belongs to another user, whose server could not read the files that root creates. Nothing was written. Run the \
         command as that user, with `runuser -u USER -- holdall ...`. If the server runs as root, first run \
         `mkdir -p {volumes} && chown -R root {volumes}`",
        path.display()
    )))
}

/// Returns whether locking a volume would create a file that its server cannot open.
pub(crate) fn would_spoil_lock(volume: &Path) -> bool {
    !volume.join(LOCK).exists() && check_user(&[volume.to_owned()]).is_err()
}

/// Returns the paths whose owner is the user of the server. For new volumes, these are the directories that were prepared for them.
fn evidence_of_user(volumes: &[PathBuf]) -> Vec<PathBuf> {
    let existing = |name: &str| {
        Vec::from_iter(volumes.iter().map(|volume| volume.join(name)).filter(|path| path.exists()))
    };
    let directory =
        |volume: &PathBuf| absolute_path(volume).ancestors().find(|path| path.exists()).map(Path::to_owned);
    let files = FILES_OF_SERVER.into_iter().map(existing).find(|files| !files.is_empty());
    files.unwrap_or_else(|| volumes.iter().filter_map(directory).collect())
}

#[cfg(test)]
#[path = "ownership_tests.rs"]
mod tests;
