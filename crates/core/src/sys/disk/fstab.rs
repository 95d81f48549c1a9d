//! Finds the bare mount point of a disk that the system expects. Files that are created there vanish when the disk is mounted.

use std::path::Path;
use std::path::PathBuf;

use super::is_mount_point;
use super::resolve_links;

/// The file systems that the system expects. The second field of a line is the mount point.
const FSTAB: &str = "/etc/fstab";

/// Describes the mount point at or above the directory for a new volume or backup target, if its disk is not mounted.
pub fn unmounted_disk(path: &Path) -> Option<String> {
    let point = bare_mount_point(&std::fs::read_to_string(FSTAB).ok()?, path)?;
    Some(format!("no disk is mounted at {}; mount it, or remove its line from {FSTAB}", point.display()))
}

fn bare_mount_point(fstab: &str, path: &Path) -> Option<PathBuf> {
    let real = |path: &Path| resolve_links(path).unwrap_or_else(|| path.to_owned());
    let entries = fstab.lines().filter(|line| !line.trim_start().starts_with('#'));
    let points =
        entries.filter_map(|line| Some(PathBuf::from(line.split_whitespace().nth(1)?.replace("\\040", " "))));
    let (given, path) = (path, real(path));
    // The disk of another mount point may hang, so only the links above that are resolved.
    let above_path = |point: PathBuf| match given.starts_with(&point) {
        true => Some(real(&point)),
        false => Some(real(point.parent()?).join(point.file_name()?)).filter(|point| path.starts_with(point)),
    };
    // A directory with files is in use as it is, as in a container that was made from the image of a machine.
    let is_unused = |point: &Path| {
        let is_empty =
            |entry: &Path| std::fs::read_dir(entry).is_ok_and(|mut inside| inside.next().is_none());
        let mut entries = std::fs::read_dir(point).into_iter().flatten().flatten().map(|entry| entry.path());
        entries.all(|entry| path.starts_with(&entry) || is_empty(&entry))
    };
    let is_bare = |point: &PathBuf| !(point.exists() && is_mount_point(point)) && is_unused(point);
    points.filter(|point| point.is_absolute()).filter_map(above_path).find(is_bare)
}

#[cfg(test)]
#[path = "fstab_tests.rs"]
mod tests;
