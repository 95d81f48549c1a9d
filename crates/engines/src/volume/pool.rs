//! Keeps a volume on a pool of disks from being used while the pool shows only a part of its files. Writing there would mix two states.

use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;

use parking_lot::Mutex;

use super::Volume;
use super::VolumeIdentity;
use super::identity;
use crate::base::BlobId;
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

impl Volume {
    /// Returns why a directory on a pool must not be used. Nothing is written.
    #[doc(hidden)]
    pub fn pool_problem(disk: &dyn Disk, root: &Path) -> Option<String> {
        let ledger = PoolLedger::of(&root.join(identity::NAME));
        unmounted_branch(root).or_else(|| match ledger {
            Some(ledger) if ledger.is_confirmed() => None,
            ledger => ledger.and_then(|ledger| ledger.problem()).or_else(|| missing_directories(disk, root)),
        })
    }

    /// Begins to record the disks of the volume's pool, if it is on one.
    pub(super) fn watch_pool(&mut self) {
        let Some(ledger) = PoolLedger::of(&self.root.join(identity::NAME)) else { return };
        // The disk that an operator has given up may have had the only copy of a directory.
        for number in (0..=u8::MAX).filter(|_| ledger.is_confirmed()) {
            if let Err(error) = self.disk.create_dirs(&self.shard(number)) {
                tracing::warn!(volume = %self.root.display(), %error, "a directory for part files cannot be created");
            }
        }
        self.pool = Some(WatchedPool { ledger: Mutex::new(ledger), is_unrecorded: AtomicBool::new(false) });
        // A problem persists, and is reported by the next check.
        let _ = self.check_pool(None);
    }

    /// Fails if the pool has lost a disk, and otherwise records its disks. `written` is the blob of a file that was just created.
    #[doc(hidden)]
    pub fn check_pool(&self, written: Option<BlobId>) -> Result<(), String> {
        let Some(pool) = &self.pool else { return Ok(()) };
        let directory = written.map(|blob| format!("blobs/{:02x}", blob.as_bytes()[0]));
        let updated = pool.ledger.lock().update("blobs", directory.as_deref());
        pool.is_unrecorded.store(matches!(updated, Err(LedgerError::Unrecorded)), Ordering::Relaxed);
        match updated {
            Err(LedgerError::Incomplete(problem)) => Err(problem),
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
    let found = is_formatted.then(|| disk.list(&root.join("blobs")).unwrap_or_default())?;
    let missing = (0..=u8::MAX).filter(|number| !found.contains(&format!("{number:02x}"))).count();
    (missing > 0).then(|| {
        format!(
            "{missing} of the directories blobs/00 to blobs/ff are missing; mount all disks of its pool, or create them if they are lost"
        )
    })
}
