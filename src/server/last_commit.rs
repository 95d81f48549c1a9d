//! The file `commits.json`: the number of the newest commit of each volume at the last start or stop of its server.
//!
//! The file is outside the volumes, so a lower number at a start shows that they were rolled back to a snapshot. Sync clients are then
//! told to keep their newer files. A server without the file starts all the same.

use std::io;
use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;

use super::Error;
use super::remembered;
use super::remembered::RememberedVolume;
use super::storage::OpenedStorage;
use super::storage::runtime;
use super::volumes::state_directories;
use holdall_core::config::Config;
use holdall_core::sys::disk::Disk;
use holdall_core::sys::disk::read_file;
use holdall_core::sys::disk::replace_file;
use holdall_store::store::Store;

/// Name of the file in the state directory.
const NAME: &str = "commits.json";

/// The place in which a running server records its newest commit.
pub(super) struct LastCommit {
    disk: Arc<dyn Disk>,
    directories: Vec<PathBuf>,
    volumes: Vec<RememberedVolume>,
}

impl LastCommit {
    /// Changes the fingerprint for sync clients if the volumes have gone back in time. Returns `None` if the file must stay as it is.
    pub(super) fn check(
        config: &Config,
        opened: &OpenedStorage,
        store: &Store,
    ) -> Result<Option<Self>, Error> {
        let (OpenedStorage::Volumes(opened), false) = (opened, store.health().is_trial()) else {
            return Ok(None);
        };
        let (disk, directories) = (Arc::clone(&opened.disk), state_directories(config));
        let (last, newest) =
            (Self { disk, directories, volumes: opened.used_volumes() }, store.newest_commit());
        let is_later = |(known, commit): (RememberedVolume, u64)| {
            commit > newest
                && last.volumes.iter().any(|used| used.path == known.path && used.volume == known.volume)
        };
        if last.directories.iter().flat_map(|directory| last.read(directory)).any(is_later) {
            tracing::warn!(
                "the volumes are older than at the last run, so sync clients are told to keep their newer files"
            );
            // A server with full disks must start. The next start tries again.
            if let Err(error) = runtime()?.block_on(store.folders().begin_history()) {
                tracing::error!(%error, "sync clients could not be told; change webdav.fingerprint and restart the server");
                return Ok(None);
            }
        }
        last.record(store.newest_commit());
        Ok(Some(last))
    }

    /// Writes the number into the first state directory that can be written to. A server without one has said so at its start.
    pub(super) fn record(&self, commit: u64) {
        let mut reasons = Vec::new();
        for directory in &self.directories {
            match self.write(directory, commit) {
                Ok(()) => return,
                Err(error) => reasons.push(format!("{}: {error}", directory.join(NAME).display())),
            }
        }
        if !remembered::read(self.disk.as_ref(), &self.directories).is_empty() {
            tracing::warn!(
                reasons = reasons.join("; "),
                "the newest commit cannot be recorded, so the next start may miss a rollback of the volumes; after one, change webdav.fingerprint"
            );
        }
    }

    fn write(&self, directory: &Path, commit: u64) -> io::Result<()> {
        let _lock = remembered::lock(self.disk.as_ref(), &directory.join(remembered::LOCK))?;
        let mut known = self.read(directory);
        known.retain(|(volume, _)| self.volumes.iter().all(|used| used.path != volume.path));
        known.extend(self.volumes.iter().map(|used| (used.clone(), commit)));
        known.drain(..known.len().saturating_sub(remembered::VOLUMES_MAX));
        replace_file(self.disk.as_ref(), &directory.join(NAME), &serde_json::to_vec(&known)?)
    }

    fn read(&self, directory: &Path) -> Vec<(RememberedVolume, u64)> {
        let bytes = read_file(self.disk.as_ref(), &directory.join(NAME)).ok();
        bytes.and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default()
    }
}
