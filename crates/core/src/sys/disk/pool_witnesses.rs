//! Recognizes the disks that have the files of a folder on a pool, also from a container, which cannot examine the branches.
//!
//! The witnesses of a branch are some directories that it has, and that its bare mount point or another disk would lack. A write
//! creates its directory on whichever branch it reaches, so the witnesses must be checked before each write, and extended after it.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::path::Path;

use serde::Deserialize;
use serde::Serialize;

use super::Disk as _;
use super::FileSystemId;
use super::RealDisk;
use super::pool::branch_copies;

/// Number of directories by which a branch is recognized.
const WITNESSES_MAX: usize = 4;

/// The witnesses of each branch that has a folder, by the path of the folder there.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PoolWitnesses(BTreeMap<String, BranchWitnesses>);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct BranchWitnesses {
    /// Set if a server could examine the branch.
    file_system: Option<FileSystemId>,
    /// Paths below the folder. The server never deletes these directories.
    directories: BTreeSet<String>,
}

impl PoolWitnesses {
    /// Returns the path of the folder on the first branch that no longer has its disk.
    pub fn changed_branch(&self, folder: &Path) -> Option<&str> {
        let mut copies = BTreeMap::new();
        let mut has = |branch: &str, directory: &str| {
            let found =
                copies.entry(directory.to_owned()).or_insert_with(|| branch_copies(&folder.join(directory)));
            has_copy(found, branch, directory)
        };
        let is_changed = |(branch, known): &(&String, &BranchWitnesses)| {
            let now = FileSystemId::of(Path::new(branch));
            // On the same disk, a script may have moved the files to another branch.
            if known.file_system.is_some_and(|id| id.is_same_as(now)) {
                return false;
            }
            // Another file system is no loss if the folder was copied to it. Some also get a new id at each boot.
            let is_replaced =
                known.file_system.is_some() && known.file_system != now && Path::new(branch).exists();
            is_replaced && known.directories.is_empty()
                || !has(branch, "")
                || !known.directories.iter().all(|directory| has(branch, directory))
        };
        self.0.iter().find(is_changed).map(|(branch, _)| branch.as_str())
    }

    /// Adds the branches that have the folder now. Their witnesses are the directory of a new file, and the directories in `parent`.
    pub fn extend(&mut self, folder: &Path, parent: &str, written: Option<&str>) {
        let (known, mut directories) = (self.0.len(), Vec::from_iter(written.map(str::to_owned)));
        for copy in branch_copies(folder) {
            let id = Path::new(&copy).exists().then(|| FileSystemId::of(Path::new(&copy))).flatten();
            let branch = self.0.entry(copy).or_default();
            branch.file_system = id.or(branch.file_system);
        }
        if self.0.len() > known {
            let names = RealDisk.list(&folder.join(parent)).unwrap_or_default();
            // A NAS adds directories of its own, and removes them.
            let is_own = |name: &&String| name.bytes().all(|byte| byte.is_ascii_hexdigit());
            directories.extend(names.iter().filter(is_own).map(|name| format!("{parent}/{name}")));
        }
        for directory in directories {
            let wanting = self.0.iter_mut().filter(|(_, known)| known.directories.len() < WITNESSES_MAX);
            let mut copies = None;
            for (branch, known) in wanting {
                if has_copy(
                    copies.get_or_insert_with(|| branch_copies(&folder.join(&directory))),
                    branch,
                    &directory,
                ) {
                    known.directories.insert(directory.clone());
                }
            }
        }
    }

    /// Returns whether no branch is known.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

fn has_copy(copies: &[String], branch: &str, directory: &str) -> bool {
    copies.iter().any(|copy| Path::new(copy) == Path::new(branch).join(directory))
}
