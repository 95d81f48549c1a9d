//! The disks that the pool of a volume has had, so that the volume is never used without one of them.
//!
//! The ledger is an extended attribute of the volume's identity file. A file of its own could be on the missing disk, whereas a volume
//! whose identity file is missing is not used at all. If that disk leaves under a running server, the other files of the volume's directory
//! take the attribute, so that the next start knows of the interruption.

use std::collections::BTreeSet;
use std::io;
use std::io::Read as _;
use std::io::Write as _;
use std::path::Path;
use std::path::PathBuf;

use flate2::Compression;
use flate2::read::ZlibDecoder;
use flate2::write::ZlibEncoder;
use serde::Deserialize;
use serde::Serialize;

use super::Disk as _;
use super::PoolDisks;
use super::PoolWitnesses;
use super::RealDisk;
use super::pool::attribute;
use super::pool::conflicting_copies;
use super::pool::is_on_pool;
use super::pool_returns::FileTime;
use super::pool_returns::has_outdated_files;
use super::pool_returns::modified;
use super::pool_witnesses::WITNESS;

const ATTRIBUTE: &str = "user.holdall.pool";

/// Beginning of the name of the file in a volume by which an operator accepts its pool as it is now.
const CONFIRMATION: &str = "confirm-disks-";

/// Subdirectory of a volume with the part files.
const PARTS: &str = "blobs";

/// Largest size of a ledger after decompression.
const PLAIN_BYTES_MAX: u64 = 1 << 20;

/// The ledger of one volume.
#[derive(Debug)]
pub struct PoolLedger {
    root: PathBuf,
    identity: PathBuf,
    /// The entries after the last change. They outlast the disk of the identity file.
    current: Option<LedgerEntries>,
}

/// The reason why a ledger was not brought up to date.
#[derive(Debug)]
pub enum LedgerError {
    /// The volume must not be used, for this reason.
    Unusable(String),
    /// The pool hides its branches, or does not store the attribute.
    Unrecorded,
}

/// The content of a ledger. Only a confirmation removes entries. It is compressed, because ext4 stores only 4 KiB of attributes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct LedgerEntries {
    /// End of the name of the next confirmation. It grows at each start, so that a file which a disk has hidden confirms no later loss.
    generation: u64,
    /// The time of the last confirmation, or else of the identity file. All files of a disk that was given up are older.
    since: FileTime,
    /// The mount points that a server could examine, also those without files of the volume.
    mounts: BTreeSet<String>,
    witnesses: PoolWitnesses,
    /// The disk that has left the pool while a server was using the volume.
    interrupted: Option<String>,
}

impl LedgerEntries {
    fn add_witnesses(&mut self, root: &Path, written: Option<&str>) {
        let has_new_branch = !self.witnesses.unknown_branches(root).is_empty();
        self.witnesses.extend(root, PARTS, written);
        // A branch may receive only metadata.
        if has_new_branch {
            self.witnesses.cover(root, "");
        }
    }
}

impl PoolLedger {
    /// Returns the ledger of the volume with this identity file, if it is on a pool.
    pub fn of(identity: &Path) -> Option<Self> {
        let root = identity.parent().filter(|root| is_on_pool(root))?;
        Some(Self { root: root.to_owned(), identity: identity.to_owned(), current: None })
    }

    /// Returns whether an operator has accepted the pool as it is now.
    pub fn is_confirmed(&self) -> bool {
        self.confirmation(read(&self.identity).map_or(0, |entries| entries.generation)).exists()
    }

    /// Returns why the volume must not be used. Nothing is written.
    pub fn problem(&self) -> Option<String> {
        match self.effective() {
            Ok((entries, _)) => self
                .second_state(&entries)
                .or_else(|| self.describe(&entries, self.lost_disk(&entries, &self.mounts()))),
            Err(problem) => Some(problem),
        }
    }

    /// Like [`Self::update`], when a server begins to use the volume.
    pub fn begin(&mut self) -> Result<(), LedgerError> {
        self.change(|entries, root| {
            entries.generation = entries.generation.wrapping_add(1);
            entries.add_witnesses(root, None);
        })?;
        self.current.iter().for_each(|entries| entries.witnesses.remove_replaced(&self.root));
        Ok(())
    }

    /// Checks the disks, and adds new ones. `written` is the path of a new part file in the volume.
    pub fn update(&mut self, written: Option<&str>) -> Result<(), LedgerError> {
        self.change(|entries, root| entries.add_witnesses(root, written))
    }

    /// Applies `extend` if the pool is complete, and otherwise records the loss.
    fn change(&mut self, extend: impl FnOnce(&mut LedgerEntries, &Path)) -> Result<(), LedgerError> {
        let ((mut entries, confirmation), mounts) =
            (self.effective().map_err(LedgerError::Unusable)?, self.mounts());
        if let Some(problem) = self.second_state(&entries) {
            return Err(LedgerError::Unusable(problem));
        }
        if entries.interrupted.is_none() {
            entries.interrupted = self.lost_disk(&entries, &mounts);
        }
        if entries.interrupted.is_none() {
            entries.mounts.extend(mounts);
            extend(&mut entries, &self.root);
        }
        let store = |path: &Path| read(path).as_ref() == Some(&entries) || write(path, &entries).is_ok();
        let is_stored = store(&self.identity);
        if !is_stored && entries.interrupted.is_some() {
            // One is enough, but some may be in the bare mount point.
            self.neighbours().for_each(|path| _ = store(&path));
        }
        if let Some(confirmation) = confirmation.filter(|_| is_stored) {
            // If it stays, the new generation makes it void.
            let _ = RealDisk.remove(&confirmation);
        }
        let result = match self.describe(&entries, None) {
            Some(problem) => Err(LedgerError::Unusable(problem)),
            None if is_stored && !entries.witnesses.is_empty() => Ok(()),
            None => Err(LedgerError::Unrecorded),
        };
        self.current = Some(entries);
        result
    }

    fn confirmation(&self, generation: u64) -> PathBuf {
        self.root.join(format!("{CONFIRMATION}{generation}"))
    }

    fn mounts(&self) -> BTreeSet<String> {
        PoolDisks::of(&self.root).mounts.into_iter().map(|(mount, _)| mount).collect()
    }

    /// Returns the first disk of the entries that the pool lacks. A container has no `mounts`.
    fn lost_disk(&self, entries: &LedgerEntries, mounts: &BTreeSet<String>) -> Option<String> {
        let unmounted = entries.mounts.difference(mounts).next().filter(|_| !mounts.is_empty());
        entries.witnesses.changed_branch(&self.root).map(str::to_owned).or_else(|| unmounted.cloned())
    }

    /// Describes the files of a disk that has returned after it was given up. The pool would merge them with the current ones, and may
    /// show the outdated identity file and its ledger.
    fn second_state(&self, entries: &LedgerEntries) -> Option<String> {
        let rename = "If a disk has returned to the pool after it was given up, stop the server, copy any files that the disk has received since \
                      its return to another one, and rename the volume's directory on it (docs/reference/volumes.md)";
        if let Some(copies) = conflicting_copies(&self.identity) {
            let copies = copies.join(" and ");
            return Some(format!(
                "its pool has several identity files, {copies}. {rename}. If a script has duplicated files, delete the duplicates"
            ));
        }
        let mut unknown = entries
            .witnesses
            .unknown_branches(&self.root)
            .into_iter()
            .filter(|_| !entries.witnesses.is_empty());
        let branch = unknown.find(|branch| has_outdated_files(&self.root, branch, PARTS, entries.since))?;
        Some(format!(
            "{branch} has files that the record of its pool does not know. If a mount point or the volume was renamed, or a script has \
             moved files there, create the file {}. {rename}; but if the volume needs its files, and was neither replaced nor restored, create that \
             file instead",
            self.confirmation(entries.generation).display()
        ))
    }

    fn describe(&self, entries: &LedgerEntries, lost: Option<String>) -> Option<String> {
        let confirm = format!("create the file {}", self.confirmation(entries.generation).display());
        let for_good = format!(
            "If it has left the pool for good, {confirm}, and run `holdall job start scrub`; if it had metadata, replace the volume or \
             restore a backup instead (docs/reference/volumes.md)"
        );
        Some(match (lost, &entries.interrupted) {
            (None, None) => return None,
            (Some(disk), None) => format!(
                "its pool lacks the disk that it had at {disk}; mount that disk, and then the pool. If a disk was mounted over files of the \
                 volume, unmount it, and move them all onto it, hidden ones too. {for_good}"
            ),
            (_, Some(disk)) => format!(
                "the disk at {disk} changed while the server was running, so its mount point may have files of the volume. Stop the server, \
                 unmount the disk if it is mounted, and move all such files onto it, replacing those of the same name. Then mount it, and {confirm}. {for_good}"
            ),
        })
    }

    /// Returns the entries that apply, and the confirmation that has removed the stored ones.
    fn effective(&self) -> Result<(LedgerEntries, Option<PathBuf>), String> {
        let stored = self.current.clone().or_else(|| self.stored());
        let generation = stored.as_ref().map_or(0, |entries| entries.generation);
        let confirmation = self.confirmation(generation);
        match (stored, confirmation.exists()) {
            (_, true) => Ok((
                LedgerEntries { generation: generation.wrapping_add(1), ..empty_since(&confirmation) },
                Some(confirmation),
            )),
            (Some(entries), false) => Ok((entries, None)),
            (None, false) => Err(format!(
                "the record of its pool is damaged; check that all disks are mounted, and create the file {}",
                confirmation.display()
            )),
        }
    }

    /// Returns the entries of the identity file, or the same generation with an interruption that only its neighbours know.
    fn stored(&self) -> Option<LedgerEntries> {
        let entries = read(&self.identity)?;
        let is_later =
            |other: &LedgerEntries| other.generation == entries.generation && other.interrupted.is_some();
        Some(self.neighbours().filter_map(|path| read(&path)).find(is_later).unwrap_or(entries))
    }

    fn neighbours(&self) -> impl Iterator<Item = PathBuf> {
        RealDisk.list(&self.root).unwrap_or_default().into_iter().map(|name| self.root.join(name))
    }
}

/// Returns entries that begin at the time of a file.
fn empty_since(file: &Path) -> LedgerEntries {
    LedgerEntries { since: modified(file).unwrap_or_default(), ..LedgerEntries::default() }
}

/// Returns `None` if the attribute is damaged.
fn read(path: &Path) -> Option<LedgerEntries> {
    let Some(value) = attribute(path, ATTRIBUTE) else { return Some(empty_since(path)) };
    let mut plain = Vec::new();
    ZlibDecoder::new(value.as_slice()).take(PLAIN_BYTES_MAX).read_to_end(&mut plain).ok()?;
    serde_json::from_slice(&plain).ok()
}

fn write(path: &Path, entries: &LedgerEntries) -> io::Result<()> {
    let mut encoder = ZlibEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(&serde_json::to_vec(entries)?)?;
    rustix::fs::setxattr(path, ATTRIBUTE, &encoder.finish()?, rustix::fs::XattrFlags::empty())?;
    RealDisk.open(path)?.sync()
}

/// Returns whether a name in a volume is that of a witness or of a confirmation.
pub fn is_pool_marker(name: &str) -> bool {
    name.starts_with(WITNESS) || name.starts_with(CONFIRMATION)
}
