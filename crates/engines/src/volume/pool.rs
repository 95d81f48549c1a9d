//! Keeps a volume on a pool of disks from being used while the pool shows only a part of its files. Writing there would mix two states.

use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;

use parking_lot::Mutex;

use super::PartName;
use super::Volume;
use super::VolumeIdentity;
use super::directories;
use super::identity;
use crate::sys::disk::Disk;
use crate::sys::disk::LedgerError;
use crate::sys::disk::PoolLedger;
use crate::sys::disk::is_temporary;
use crate::sys::disk::unmounted_branch;
use crate::sys::machine::is_on_fuse;

/// The pool of a volume that this process has locked.
pub(super) struct WatchedPool {
    ledger: Mutex<PoolLedger>,
    /// `true` if the last update of the ledger has failed.
    is_unrecorded: AtomicBool,
}

impl Drop for WatchedPool {
    /// Records a loss that no check has seen yet. The metadata writes files until it is closed, and may have put some into the mount point.
    fn drop(&mut self) {
        let _ = self.ledger.get_mut().update(None);
    }
}

impl Volume {
    /// Returns why a directory on a pool must not be used. Nothing is written.
    #[doc(hidden)]
    pub fn pool_problem(disk: &dyn Disk, root: &Path) -> Option<String> {
        let ledger = PoolLedger::of(&root.join(identity::NAME));
        let is_confirmed = ledger.as_ref().is_some_and(PoolLedger::is_confirmed);
        unmounted_branch(root)
            .or_else(|| ledger?.problem())
            .or_else(|| missing_directories(disk, root).filter(|_| !is_confirmed))
    }

    /// Begins to record the disks of the volume's pool, if it is on one.
    pub(super) fn watch_pool(&mut self) {
        let Some(mut ledger) = PoolLedger::of(&self.root.join(identity::NAME)) else { return };
        // The disk that an operator has given up may have had the only copy of a directory.
        if ledger.is_confirmed()
            && let Err(error) = directories::create_all(self.disk.as_ref(), &self.root)
        {
            tracing::warn!(volume = %self.root.display(), %error, "a directory for part files cannot be created");
        }
        // A loss persists, and is reported by the next check.
        let is_unrecorded = AtomicBool::new(matches!(ledger.begin(), Err(LedgerError::Unrecorded)));
        self.pool = Some(WatchedPool { ledger: Mutex::new(ledger), is_unrecorded });
    }

    /// Fails if the pool has lost a disk, and otherwise records its disks. `written` is a part file that was just created.
    #[doc(hidden)]
    pub fn check_pool(&self, written: Option<PartName>) -> Result<(), String> {
        let Some(pool) = &self.pool else { return Ok(()) };
        let path = written.map(|name| self.path(name));
        let written = path.as_ref().and_then(|path| path.strip_prefix(&self.root).ok()?.to_str());
        let updated = pool.ledger.lock().update(written);
        pool.is_unrecorded.store(matches!(updated, Err(LedgerError::Unrecorded)), Ordering::Relaxed);
        match updated {
            Err(LedgerError::Unusable(problem)) => Err(problem),
            Ok(()) | Err(LedgerError::Unrecorded) => Ok(()),
        }
    }

    /// Returns whether the volume is on a pool whose disks cannot be recorded, so that the loss of one could go unnoticed.
    #[doc(hidden)]
    pub fn has_unrecorded_pool(&self) -> bool {
        self.pool.as_ref().is_some_and(|pool| pool.is_unrecorded.load(Ordering::Relaxed))
    }
}

/// Describes the directories for part files that a volume on FUSE lacks. This needs no ledger, and applies to any union file system.
fn missing_directories(disk: &dyn Disk, root: &Path) -> Option<String> {
    let is_formatted = is_on_fuse(root) && !is_temporary(root) && VolumeIdentity::read(disk, root).is_ok();
    let missing = is_formatted.then(|| directories::ALL - directories::count(disk, root).unwrap_or(0))?;
    (missing > 0).then(|| {
        format!(
            "{missing} of the directories blobs/00 to blobs/ff are missing; mount all disks of its pool, or create them if they are lost"
        )
    })
}
