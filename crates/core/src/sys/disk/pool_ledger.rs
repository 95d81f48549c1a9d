//! The disks that the pool of a volume has had, so that the volume is never used without one of them.
//!
//! The ledger is an extended attribute of the volume's identity file. A file of its own could be on the missing disk, whereas a volume
//! whose identity file is missing is not used at all. A container cannot examine the branches, so it recognizes each disk by some
//! directories that it has and that its bare mount point lacks.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use std::path::PathBuf;

use serde::Deserialize;
use serde::Serialize;

use super::FileSystemId;
use super::PoolDisks;
use super::pool::attribute;
use super::pool::branch_copies;
use super::pool::is_on_pool;

const ATTRIBUTE: &str = "user.holdall.pool";

/// The file in a volume by which an operator accepts its pool as it is now.
const CONFIRMATION: &str = "confirm-disks";

/// Number of directories by which a branch is recognized. A write to a bare mount point creates one directory there.
const WITNESSES_MAX: usize = 4;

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
    /// The mount points that the server could examine.
    mounts: BTreeMap<String, Option<FileSystemId>>,
    /// The path of the volume on each other branch, with some of the directories below it.
    branches: BTreeMap<String, BTreeSet<String>>,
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
        self.root.join(CONFIRMATION).exists()
    }

    /// Returns why the volume must not be used. Nothing is written.
    pub fn problem(&self) -> Option<String> {
        let entries = if self.is_confirmed() { LedgerEntries::default() } else { self.read() };
        self.describe(self.lost_disk(&entries).as_deref(), entries.interrupted.as_deref())
    }

    /// Adds the present disks, and considers these directories of the volume as witnesses. Calls must not overlap.
    pub fn update(&self, directories: impl Iterator<Item = String>) -> Result<(), LedgerError> {
        let (stored, is_confirmed) = (self.read(), self.is_confirmed());
        let mut entries = if is_confirmed { LedgerEntries::default() } else { stored.clone() };
        let lost = self.lost_disk(&entries);
        entries.interrupted = entries.interrupted.or_else(|| lost.clone());
        if entries.interrupted.is_none() {
            self.add_present(&mut entries, directories);
        }
        let is_stored = entries == stored || self.write(&entries).is_ok();
        let is_consumed = !is_confirmed || std::fs::remove_file(self.root.join(CONFIRMATION)).is_ok();
        match self.describe(lost.as_deref(), entries.interrupted.as_deref()) {
            Some(problem) => Err(LedgerError::Incomplete(problem)),
            None if is_stored && is_consumed && entries != LedgerEntries::default() => Ok(()),
            None if self.identity.try_exists().is_ok_and(|exists| !exists) => {
                Err(LedgerError::Incomplete("its identity file is gone: is its disk mounted?".to_owned()))
            }
            None => Err(LedgerError::Unrecorded),
        }
    }

    fn add_present(&self, entries: &mut LedgerEntries, directories: impl Iterator<Item = String>) {
        let PoolDisks { mounts, unseen } = PoolDisks::of(&self.root);
        entries.mounts.extend(mounts);
        for branch in unseen {
            entries.branches.entry(branch).or_default();
        }
        for directory in directories {
            let mut wanting =
                entries.branches.iter_mut().filter(|(_, known)| known.len() < WITNESSES_MAX).peekable();
            if wanting.peek().is_none() {
                return;
            }
            let copies = branch_copies(&self.root.join(&directory));
            for (_, known) in wanting.filter(|(branch, _)| has_copy(&copies, branch, &directory)) {
                known.insert(directory.clone());
            }
        }
    }

    /// Returns the first disk of the entries that the pool lacks.
    fn lost_disk(&self, entries: &LedgerEntries) -> Option<String> {
        let (copies, mounts) =
            (branch_copies(&self.root), BTreeMap::from_iter(PoolDisks::of(&self.root).mounts));
        // Another file system is no loss if the volume was copied to it. Some also get a new id at each boot.
        let is_mounted = |mount: &String, id| {
            let has_volume = || copies.iter().any(|copy| Path::new(copy).starts_with(mount));
            mounts.is_empty() || mounts.get(mount).is_some_and(|now| now == id || has_volume())
        };
        let witnesses = BTreeSet::from_iter(entries.branches.values().flatten());
        let found = Vec::from_iter(witnesses.into_iter().flat_map(|it| branch_copies(&self.root.join(it))));
        let is_whole = |branch: &String, known: &BTreeSet<String>| {
            has_copy(&copies, branch, "") && known.iter().all(|directory| has_copy(&found, branch, directory))
        };
        let unmounted =
            entries.mounts.iter().find(|(mount, id)| !is_mounted(mount, *id)).map(|(mount, _)| mount);
        let changed = entries.branches.iter().find(|(branch, known)| !is_whole(branch, known));
        unmounted.or(changed.map(|(branch, _)| branch)).cloned()
    }

    fn describe(&self, lost: Option<&str>, interrupted: Option<&str>) -> Option<String> {
        let confirmation = self.root.join(CONFIRMATION);
        let confirmation = confirmation.display();
        let for_good = format!(
            "If it has left the pool for good, create the file {confirmation}, and then run `holdall job start scrub`"
        );
        Some(match (lost, interrupted) {
            (None, None) => return None,
            (Some(lost), None) => format!(
                "its pool lacks the disk that it had at {lost}; mount that disk, and then the pool. If a disk was mounted over files of the \
                 volume, unmount it, and move them onto it. {for_good}"
            ),
            (Some(lost), Some(_)) => format!(
                "its pool has lost the disk at {lost} while the server was running. If the bare mount point has files of the volume, move \
                 them onto that disk. Mount the disk, and then create the file {confirmation}. {for_good}"
            ),
            (None, Some(disk)) => format!(
                "its pool lacked the disk at {disk} while the server was running, so that disk may now hide files of the volume. Unmount \
                 it, move any such files onto it, and mount it again. Then create the file {confirmation}"
            ),
        })
    }

    fn read(&self) -> LedgerEntries {
        attribute(&self.identity, ATTRIBUTE)
            .and_then(|text| serde_json::from_str(&text).ok())
            .unwrap_or_default()
    }

    fn write(&self, entries: &LedgerEntries) -> io::Result<()> {
        let (file, value) = (std::fs::File::open(&self.identity)?, serde_json::to_vec(entries)?);
        rustix::fs::setxattr(&self.identity, ATTRIBUTE, &value, rustix::fs::XattrFlags::empty())?;
        file.sync_all()
    }
}

fn has_copy(copies: &[String], branch: &str, directory: &str) -> bool {
    copies.iter().any(|copy| Path::new(copy) == Path::new(branch).join(directory))
}
