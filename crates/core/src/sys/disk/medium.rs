//! Identifies the storage below a directory, to tell whether copies would be lost together, and whether a disk was replaced.

use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::time::UNIX_EPOCH;

use serde::Deserialize;
use serde::Serialize;

use super::file_system::XFS;
use super::file_system::disk_of;
use super::file_system::mount_point_of;
use super::is_in_memory;
use super::pool::pool_around;
use super::resolve_links;
use crate::sys::machine::is_on_fuse;

/// The hardware that keeps the files of a directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Medium {
    /// A restart of the machine empties it.
    Memory,
    /// The disk with this name, or a file system whose disks are unknown.
    Disk(String),
}

impl Medium {
    /// Returns the media of a path: one, several for a pool, and none if the path cannot be read.
    pub fn all_of(path: &Path) -> Vec<Self> {
        let path = resolve_links(path).unwrap_or_else(|| path.to_owned());
        let branches = pool_around(&path).map(|(_, branches)| branches).unwrap_or_default();
        [&path].into_iter().chain(&branches).filter_map(|path| Self::of(path)).collect()
    }

    fn of(path: &Path) -> Option<Self> {
        let device = std::fs::metadata(path).ok()?.dev();
        Some(if is_in_memory(path) { Self::Memory } else { Self::Disk(disk_of(device)) })
    }
}

/// A property of a medium that makes a copy on it worthless.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StorageHazard {
    /// A restart of the machine empties it.
    InMemory,
    /// Its disk has another copy too.
    SharedDisk,
}

impl StorageHazard {
    /// Returns the worst hazard of a copy on some media. `others` has those of each other copy.
    pub fn of(media: &[Medium], others: &[Vec<Medium>]) -> Option<Self> {
        let hazard = |medium: &Medium| match medium {
            Medium::Memory => Some(Self::InMemory),
            Medium::Disk(_) => others.iter().any(|other| other.contains(medium)).then_some(Self::SharedDisk),
        };
        media.iter().filter_map(hazard).min()
    }

    /// Returns the worst hazard of several copies.
    pub fn among(copies: &[Vec<Medium>]) -> Option<Self> {
        copies.iter().enumerate().filter_map(|(place, media)| Self::of(media, &copies[..place])).min()
    }
}

/// The identity that tells a file system from one that replaces it at the same path.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FileSystemId {
    /// The id of `statvfs(3)`, or 0 on XFS, where it changes with the device number; and the creation time of its top directory in seconds.
    Known(u64, u64),
    /// FUSE passes on neither.
    Unknown,
}

impl FileSystemId {
    /// Identifies the file system on which a path is or would be created. `None` in memory, which each boot replaces.
    pub fn of(path: &Path) -> Option<Self> {
        let top = &path.ancestors().find_map(mount_point_of).filter(|top| !is_in_memory(top))?;
        let created = top.metadata().and_then(|top| top.created()).ok();
        let seconds =
            created.and_then(|time| time.duration_since(UNIX_EPOCH).ok()).map_or(0, |time| time.as_secs());
        let is_xfs = rustix::fs::statfs(top).is_ok_and(|system| system.f_type as u64 == XFS);
        Some(match rustix::fs::statvfs(top).ok().filter(|_| !is_xfs).map_or(0, |system| system.f_fsid) {
            id if (id, seconds) == (0, 0) || is_on_fuse(top) => Self::Unknown,
            id => Self::Known(id, seconds),
        })
    }

    /// Returns whether a path certainly has the file system that it had earlier.
    pub fn is_same_as(self, now: Option<Self>) -> bool {
        self != Self::Unknown && Some(self) == now
    }
}

#[cfg(test)]
#[path = "medium_tests.rs"]
mod tests;
