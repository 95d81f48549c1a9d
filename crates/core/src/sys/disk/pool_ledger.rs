//! The disks that the pool of a volume has had, so that the volume is never used without one of them.
//!
//! The ledger is an extended attribute of the volume's identity file. A file of its own could be on the missing disk, whereas a volume
//! whose identity file is missing is not used at all.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use std::path::PathBuf;

use serde::Deserialize;
use serde::Serialize;

use super::Disk as _;
use super::PoolDisks;
use super::PoolWitnesses;
use super::RealDisk;
use super::pool::attribute;
use super::pool::is_on_pool;

const ATTRIBUTE: &str = "user.holdall.pool";

/// The file in a volume by which an operator accepts its pool as it is now.
const CONFIRMATION: &str = "confirm-disks";

/// The ledger of one volume.
#[derive(Debug)]
pub struct PoolLedger {
    root: PathBuf,
    identity: PathBuf,
}

/// The reason why a ledger was not brought up to date.
#[derive(Debug)]
pub enum LedgerError {
    /// The volume must not be used, for this reason.
    Incomplete(String),
    /// The pool hides its branches, or does not store the attribute.
    Unrecorded,
}

/// The content of a ledger, as JSON. Only a confirmation removes entries.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct LedgerEntries {
    /// The mount points that a server could examine, also those without files of the volume.
    mounts: BTreeSet<String>,
    witnesses: PoolWitnesses,
    /// The disk that has left the pool while a server was using the volume.
    interrupted: Option<String>,
}

impl PoolLedger {
    /// Returns the ledger of the volume with this identity file, if it is on a pool.
    pub fn of(identity: &Path) -> Option<Self> {
        let root = identity.parent().filter(|root| is_on_pool(root))?;
        Some(Self { root: root.to_owned(), identity: identity.to_owned() })
    }

    /// Returns whether an operator has accepted the pool as it is now.
    pub fn is_confirmed(&self) -> bool {
        self.confirmation().exists()
    }

    /// Returns why the volume must not be used. Nothing is written.
    pub fn problem(&self) -> Option<String> {
        match self.read(self.is_confirmed()) {
            Ok(entries) => self.describe(self.lost_disk(&entries, &self.mounts()), entries.interrupted),
            Err(problem) => Some(problem),
        }
    }

    /// Checks the disks, and adds new ones. `parent` and `written` are those of [`PoolWitnesses::extend`]. Calls must not overlap.
    pub fn update(&self, parent: &str, written: Option<&str>) -> Result<(), LedgerError> {
        let (is_confirmed, mounts) = (self.is_confirmed(), self.mounts());
        let before = self.read(is_confirmed).map_err(LedgerError::Incomplete)?;
        let (lost, mut entries) = (self.lost_disk(&before, &mounts), before.clone());
        entries.interrupted = entries.interrupted.or_else(|| lost.clone());
        if entries.interrupted.is_none() {
            entries.mounts.extend(mounts);
            entries.witnesses.extend(&self.root, parent, written);
        }
        let is_stored = entries == before || self.write(&entries).is_ok();
        let is_consumed = !is_confirmed || RealDisk.remove(&self.confirmation()).is_ok();
        match self.describe(lost, entries.interrupted) {
            Some(problem) => Err(LedgerError::Incomplete(problem)),
            None if is_stored && is_consumed && !entries.witnesses.is_empty() => Ok(()),
            None if self.identity.try_exists().is_ok_and(|exists| !exists) => {
                Err(LedgerError::Incomplete("its identity file is gone: is its disk mounted?".to_owned()))
            }
            None => Err(LedgerError::Unrecorded),
        }
    }

    fn confirmation(&self) -> PathBuf {
        self.root.join(CONFIRMATION)
    }

    fn mounts(&self) -> BTreeSet<String> {
        PoolDisks::of(&self.root).mounts.into_iter().map(|(mount, _)| mount).collect()
    }

    /// Returns the first disk of the entries that the pool lacks. A container has no `mounts`.
    fn lost_disk(&self, entries: &LedgerEntries, mounts: &BTreeSet<String>) -> Option<String> {
        let unmounted = entries.mounts.difference(mounts).next().filter(|_| !mounts.is_empty());
        unmounted.cloned().or_else(|| entries.witnesses.changed_branch(&self.root).map(str::to_owned))
    }

    fn describe(&self, lost: Option<String>, interrupted: Option<String>) -> Option<String> {
        let confirm = format!("create the file {}", self.confirmation().display());
        let for_good =
            format!("If it has left the pool for good, {confirm}, and run `holdall job start scrub`");
        Some(match (lost, interrupted) {
            (None, None) => return None,
            (Some(disk), None) => format!(
                "its pool lacks the disk that it had at {disk}; mount that disk, and then the pool. If a disk was mounted over files of the \
                 volume, unmount it, and move them onto it. {for_good}"
            ),
            (_, Some(disk)) => format!(
                "the disk at {disk} changed while the server was running, so its mount point may have files of the volume. Stop the server, \
                 unmount the disk if it is mounted, and move any such files onto it. Then mount it, and {confirm}. {for_good}"
            ),
        })
    }

    /// Returns the entries, of which a confirmation leaves none.
    fn read(&self, is_confirmed: bool) -> Result<LedgerEntries, String> {
        let Some(text) = attribute(&self.identity, ATTRIBUTE).filter(|_| !is_confirmed) else {
            return Ok(LedgerEntries::default());
        };
        serde_json::from_str(&text).map_err(|_| {
            let confirmation = self.confirmation();
            format!(
                "the record of its pool is damaged; check that all disks are mounted, and create the file {}",
                confirmation.display()
            )
        })
    }

    fn write(&self, entries: &LedgerEntries) -> io::Result<()> {
        rustix::fs::setxattr(
            &self.identity,
            ATTRIBUTE,
            &serde_json::to_vec(entries)?,
            rustix::fs::XattrFlags::empty(),
        )?;
        RealDisk.open(&self.identity)?.sync()
    }
}
