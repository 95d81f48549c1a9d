//! Finds the branches of a mergerfs pool whose disks are not mounted, and the files that one branch hides on another.
//!
//! Without a disk, mergerfs lacks some files, and creates new ones in the bare mount point, where the disk hides them later.

use std::io;
use std::path::Path;
use std::path::PathBuf;
use std::time::Duration;

use super::FileSystemId;
use super::RealDisk;
use super::file_system::mount_point_of;
use super::read_file;
use super::resolve_links;
use crate::sys::machine::file_system_of;
use crate::sys::machine::is_on_fuse;
use crate::sys::timer;

/// The file at the top of a pool whose extended attributes are its settings.
const CONTROL_FILE: &str = ".mergerfs";

/// The kernel's list of mounts. The second field of a line is the mount point.
const MOUNTS: &str = "/proc/self/mounts";

/// The file by which mergerfs itself recognizes a branch that needs no mount.
const BRANCH_FILE: &str = ".mergerfs.branch";

/// Pauses between the attempts of [`create_patiently`].
const CLONE_PAUSES: [Duration; 3] =
    [Duration::from_millis(5), Duration::from_millis(50), Duration::from_millis(500)];

/// Describes the first branch that looks unmounted, of the pool that contains a path. This needs no history.
/// A container sees no branches.
pub fn unmounted_branch(path: &Path) -> Option<String> {
    let path = resolve_links(path).unwrap_or_else(|| path.to_owned());
    let (pool, branches) = pool_around(&path)?;
    // Disks are mounted side by side, so a bare mount point is on the file system that has those of the others.
    let below = |branch: &PathBuf| file_system_of(mount_point_of(branch)?.parent()?).ok();
    let bare = Vec::from_iter(branches.iter().filter_map(below));
    let is_bare = |branch: &Path| match file_system_of(branch) {
        Ok(system) => bare.contains(&system),
        // mergerfs runs as root and outside a container, so it can use a branch that this process cannot reach.
        Err(error) => {
            let exists = branch_copies(&pool).iter().any(|copy| Path::new(copy) == branch);
            error.kind() == io::ErrorKind::NotFound && !bare.is_empty() && !exists
        }
    };
    // A branch that already has a part of the directory was in use before.
    let inside = path.strip_prefix(&pool).ok().filter(|inside| !inside.as_os_str().is_empty());
    let is_meant = |branch: &Path| {
        inside.into_iter().chain([Path::new(BRANCH_FILE)]).any(|name| branch.join(name).exists())
    };
    let branch = branches.iter().find(|branch| is_bare(branch) && !is_meant(branch))?;
    Some(format!(
        "no disk is mounted at {}, a branch of its pool; mount it, remove the branch from the pool, or create {BRANCH_FILE} there if it needs no disk",
        branch.display()
    ))
}

/// Returns the sentence that must precede any advice about missing metadata if a volume is on a pool, and otherwise nothing.
pub fn advice_on_hidden_files(volumes: &[PathBuf]) -> &'static str {
    match volumes.iter().any(|volume| is_on_pool(volume)) {
        true => {
            "On a pool, first unmount each disk and look into its mount point: missing files may be hidden there, and must be moved onto \
             the disk. They can also be in a directory that you have renamed on a disk that has returned (docs/reference/volumes.md). "
        }
        false => "",
    }
}

/// The disks of the pool that contains a folder.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct PoolDisks {
    /// The mount point and the file system of each branch that this process can examine.
    pub mounts: Vec<(String, Option<FileSystemId>)>,
    /// The paths of the folder on the other branches that have it. A container has only these.
    pub unseen: Vec<String>,
}

impl PoolDisks {
    /// Returns none for a folder that is on no pool.
    pub fn of(folder: &Path) -> Self {
        let branches =
            resolve_links(folder).and_then(|path| pool_around(&path)).map(|(_, branches)| branches);
        let identified = |branch: &PathBuf| {
            let mount = mount_point_of(branch)?;
            Some((mount.to_str()?.to_owned(), FileSystemId::of(&mount)))
        };
        let unseen = branch_copies(folder).into_iter().filter(|copy| !Path::new(copy).exists()).collect();
        Self { mounts: branches.iter().flatten().filter_map(identified).collect(), unseen }
    }

    /// Returns both lists as one.
    pub fn all(self) -> Vec<(String, Option<FileSystemId>)> {
        self.mounts.into_iter().chain(self.unseen.into_iter().map(|copy| (copy, None))).collect()
    }
}

/// Returns the paths of a file or folder on the branches of its pool. A container gets them too, but cannot open them.
pub fn branch_copies(path: &Path) -> Vec<String> {
    let list = text_attribute(path, "user.mergerfs.allpaths").unwrap_or_default();
    list.split('\0').filter(|copy| !copy.is_empty()).map(str::to_owned).collect()
}

/// Returns the copies of a file on the branches of its pool, unless they are known to be equal. The pool shows only one of them, and
/// deletes all.
pub fn conflicting_copies(path: &Path) -> Option<Vec<String>> {
    let copies = branch_copies(path);
    let content = |copy: &String| read_file(&RealDisk, Path::new(copy)).ok();
    let are_equal = |pair: &[String]| content(&pair[0]).is_some_and(|first| Some(first) == content(&pair[1]));
    (!copies.windows(2).all(are_equal)).then_some(copies)
}

/// Returns whether a path is on a pool. This needs neither its branches nor its extended attributes.
pub fn is_on_pool(path: &Path) -> bool {
    !pool_mount_points(path).is_empty()
}

/// Creates a file or a directory, and tries again if a pool refuses that. When mergerfs copies a directory to another branch, the copy
/// belongs to root for a moment.
pub(super) fn create_patiently<T>(path: &Path, mut create: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    for pause in CLONE_PAUSES {
        match create() {
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied && is_on_pool(path) => {
                timer::block_for(pause)
            }
            result => return result,
        }
    }
    create()
}

/// Returns the places at which the pool that contains a path is mounted.
fn pool_mount_points(path: &Path) -> Vec<PathBuf> {
    let Some(existing) = path.ancestors().find(|path| path.exists()).filter(|path| is_on_fuse(path)) else {
        return Vec::new();
    };
    let (device, mounts) =
        (file_system_of(existing).ok(), std::fs::read_to_string(MOUNTS).unwrap_or_default());
    let pools = mounts.lines().filter(|line| line.contains(" fuse.mergerfs "));
    let pools = pools.filter_map(|line| Some(PathBuf::from(line.split(' ').nth(1)?.replace("\\040", " "))));
    pools.filter(|top| file_system_of(top).ok() == device).collect()
}

/// Returns the top of the pool that contains a path, and its branches. After a bind mount, the top is no ancestor of the path.
pub(super) fn pool_around(path: &Path) -> Option<(PathBuf, Vec<PathBuf>)> {
    let existing = path.ancestors().find(|path| path.exists()).filter(|path| is_on_fuse(path))?;
    let mut tops = mount_point_of(existing).into_iter().chain(pool_mount_points(existing));
    tops.find_map(|top| branches_of(&top).map(|branches| (top, branches)))
}

/// Reads a list such as `/a=RW:/b=RO`.
fn branches_of(pool: &Path) -> Option<Vec<PathBuf>> {
    let list = text_attribute(&pool.join(CONTROL_FILE), "user.mergerfs.branches")?;
    let branches = list.split(':');
    Some(branches.map(|branch| branch.rsplit_once('=').map_or(branch, |(path, _mode)| path).into()).collect())
}

fn text_attribute(path: &Path, name: &str) -> Option<String> {
    Some(String::from_utf8_lossy(&attribute(path, name)?).into_owned())
}

pub(super) fn attribute(path: &Path, name: &str) -> Option<Vec<u8>> {
    let mut value = vec![0; 64 << 10];
    let length = rustix::fs::getxattr(path, name, &mut value[..]).ok()?;
    value.truncate(length);
    Some(value)
}
