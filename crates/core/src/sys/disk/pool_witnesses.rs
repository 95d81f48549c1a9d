//! Recognizes the disks that have the files of a folder on a pool, also from a container, which cannot examine the branches.
//!
//! The witnesses of a branch are what its bare mount point or another disk would lack:
//! - An empty file with a random name. It can be placed only on a branch that receives writes.
//! - Some directories. A write creates its directory on whichever branch it reaches, so they must be checked before each write.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use serde::Deserialize;
use serde::Serialize;

use super::Disk as _;
use super::FileSystemId;
use super::NewFile;
use super::RealDisk;
use super::pool::branch_copies;
use crate::sys::entropy::SystemEntropy;
use crate::sys::entropy::random_text;

/// Beginning of the name of a witness file.
pub(super) const WITNESS: &str = ".holdall-disk-";

/// Number of directories by which a branch is recognized.
const DIRECTORIES_MAX: usize = 4;

/// Number of attempts to get a new file onto a certain branch. Some policies choose one at random.
const PLACEMENTS_MAX: usize = 16;

/// The witnesses of each branch that has a folder, by the path of the folder there.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PoolWitnesses(BTreeMap<String, BranchWitnesses>);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct BranchWitnesses {
    /// Set if a server could examine the branch.
    file_system: Option<FileSystemId>,
    /// The name of the file, which is directly in the folder. If a script moves it to another branch, the next write replaces it.
    file: Option<String>,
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
            // On the same disk, a script may have deleted empty directories.
            if known.file_system.is_some_and(|id| id.is_same_as(now)) {
                return false;
            }
            // Another file system is no loss if the folder was copied to it. Some also get a new id at each boot.
            let is_replaced =
                known.file_system.is_some() && known.file_system != now && Path::new(branch).exists();
            is_replaced && known.directories.is_empty()
                || known.file.as_ref().is_some_and(|file| branch_copies(&folder.join(file)).is_empty())
                || !has(branch, "")
                || !known.directories.iter().all(|directory| has(branch, directory))
        };
        self.0.iter().find(is_changed).map(|(branch, _)| branch.as_str())
    }

    /// Returns the paths of the folder on the branches that have no entry.
    pub(super) fn unknown_branches(&self, folder: &Path) -> Vec<String> {
        branch_copies(folder).into_iter().filter(|branch| !self.0.contains_key(branch)).collect()
    }

    /// Adds the branches that have the folder now, and their witnesses. `parent` is the subfolder whose directories have hexadecimal
    /// names, and `written` the path of a new file below the folder.
    pub fn extend(&mut self, folder: &Path, parent: &str, written: Option<&str>) {
        let known = self.0.len();
        for copy in branch_copies(folder) {
            let id = Path::new(&copy).exists().then(|| FileSystemId::of(Path::new(&copy))).flatten();
            let branch = self.0.entry(copy).or_default();
            branch.file_system = id.or(branch.file_system);
        }
        if self.0.len() > known {
            let names = |path: &Path| RealDisk.list(path).unwrap_or_default().into_iter();
            for file in names(folder).filter(|name| name.starts_with(WITNESS)) {
                if let Some(known) = self.branch_without_file(folder, &file) {
                    known.file = Some(file);
                }
            }
            // A NAS adds directories of its own, and removes them.
            for name in
                names(&folder.join(parent)).filter(|name| name.bytes().all(|byte| byte.is_ascii_hexdigit()))
            {
                self.add_directory(folder, &format!("{parent}/{name}"));
            }
        }
        if let Some((written, (directory, _))) = written.and_then(|path| Some((path, path.rsplit_once('/')?)))
        {
            self.add_directory(folder, directory);
            self.cover(folder, written);
        }
    }

    /// Tries to create a witness file on the branches that have this path, and none yet. The empty path is that of the folder.
    pub(super) fn cover(&mut self, folder: &Path, path: &str) {
        if let Err(error) = self.place_file(folder, path) {
            tracing::debug!(folder = %folder.display(), %error, "the witness of a branch cannot be created; the next write tries again");
        }
    }

    /// Deletes the witness files that were replaced. These witnesses must be the stored ones, and the pool complete.
    pub fn remove_replaced(&self, folder: &Path) {
        let is_replaced = |name: &&String| {
            name.starts_with(WITNESS) && self.0.values().all(|known| known.file.as_ref() != Some(name))
        };
        for name in RealDisk.list(folder).unwrap_or_default().iter().filter(is_replaced) {
            // Such a file is empty, and the next call tries again.
            let _ = RealDisk.remove(&folder.join(name));
        }
    }

    /// Returns whether no branch is known.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the name of the witness file of a branch.
    pub fn file_of(&self, branch: &str) -> Option<&str> {
        self.0.get(branch)?.file.as_deref()
    }

    fn add_directory(&mut self, folder: &Path, directory: &str) {
        let mut copies = None;
        for (branch, known) in
            self.0.iter_mut().filter(|(_, known)| known.directories.len() < DIRECTORIES_MAX)
        {
            if has_copy(
                copies.get_or_insert_with(|| branch_copies(&folder.join(directory))),
                branch,
                directory,
            ) {
                known.directories.insert(directory.to_owned());
            }
        }
    }

    /// Creates a witness file if the branch of a new file has none. Beside that file, the pool is most likely to choose the same branch,
    /// and a rename keeps it there.
    fn place_file(&mut self, folder: &Path, written: &str) -> io::Result<()> {
        for _ in 0..PLACEMENTS_MAX {
            if self.branch_without_file(folder, written).is_none() {
                break;
            }
            let name = format!("{WITNESS}{}", random_text(&SystemEntropy, b"0123456789abcdef", 12));
            let beside = format!("{}{name}", written.trim_end_matches(|letter| letter != '/'));
            let path = folder.join(&beside);
            let file = RealDisk.create(&path, NewFile::default())?;
            let Some(known) = self.branch_without_file(folder, &beside) else {
                RealDisk.remove(&path)?;
                continue;
            };
            RealDisk.rename(&path, &folder.join(&name)).inspect_err(|_| drop(RealDisk.remove(&path)))?;
            file.sync()?;
            known.file = Some(name);
        }
        Ok(())
    }

    /// Returns a branch that has this path, but not its witness file. A file that is missing altogether stays, as the proof of a loss.
    fn branch_without_file(&mut self, folder: &Path, path: &str) -> Option<&mut BranchWitnesses> {
        let copies = branch_copies(&folder.join(path));
        let has_moved = |branch: &str, file: &str| {
            let copies = branch_copies(&folder.join(file));
            !copies.is_empty() && !has_copy(&copies, branch, file)
        };
        let found = self.0.iter_mut().find(|(branch, known)| {
            has_copy(&copies, branch, path) && known.file.as_ref().is_none_or(|file| has_moved(branch, file))
        });
        found.map(|(_, known)| known)
    }
}

pub(super) fn has_copy(copies: &[String], branch: &str, path: &str) -> bool {
    copies.iter().any(|copy| Path::new(copy) == Path::new(branch).join(path))
}
