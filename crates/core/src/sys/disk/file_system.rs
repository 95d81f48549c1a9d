//! Properties of a file system and of single files. Nothing is written.

use std::fs::OpenOptions;
use std::os::unix::fs::MetadataExt as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use std::path::PathBuf;

use rustix::fs::Access;
use rustix::io::Errno;

use crate::sys::machine::file_system_of;
use crate::sys::os;

/// Type of the file systems that keep files in memory only (`statfs(2)`): tmpfs and ramfs.
const IN_MEMORY: [u64; 2] = [0x0102_1994, 0x8584_58f6];

/// Type of XFS (`statfs(2)`).
pub(super) const XFS: u64 = 0x5846_5342;

/// A mounted file system.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileSystem {
    /// Device number. Directories of one file system have the same.
    pub device: u64,
    /// Disk that contains it. File systems on several partitions of one disk have the same.
    pub disk: String,
    /// Number of files and directories that it can have; 0 if there is no limit.
    pub inodes: u64,
    /// Number of files and directories that can still be created.
    pub free_inodes: u64,
    /// `true` if its files are lost at a restart of the machine.
    pub is_in_memory: bool,
    /// `true` if files can be read and written past the page cache; `None` if this is unknown.
    pub has_direct_io: Option<bool>,
}

impl FileSystem {
    /// Looks at the file system of a directory. If it does not exist, its nearest existing ancestor counts.
    pub fn observe(directory: &Path) -> std::io::Result<Self> {
        let existing = nearest_existing(directory);
        let space = rustix::fs::statvfs(existing)?;
        let device = std::fs::metadata(existing)?.dev();
        Ok(Self {
            device,
            disk: disk_of(device),
            inodes: space.f_files,
            free_inodes: space.f_favail,
            is_in_memory: is_in_memory(existing),
            has_direct_io: has_direct_io(directory),
        })
    }
}

/// Returns whether a path is on a file system whose files are lost at a restart of the machine.
pub fn is_in_memory(path: &Path) -> bool {
    rustix::fs::statfs(path).is_ok_and(|system| IN_MEMORY.contains(&(system.f_type as u64 & 0xffff_ffff)))
}

/// Returns whether a file system is mounted at a directory, or at the target of a symbolic link.
pub fn is_mount_point(path: &Path) -> bool {
    os::is_mount_root(path) || file_system_of(path).ok() != file_system_of(&path.join("..")).ok()
}

/// Returns the highest ancestor of an existing path on the same file system.
pub(super) fn mount_point_of(path: &Path) -> Option<PathBuf> {
    let (path, device) = (path.canonicalize().ok()?, file_system_of(path).ok());
    path.ancestors().take_while(|path| file_system_of(path).ok() == device).last().map(Path::to_owned)
}

/// Returns the name of the disk with this device number. A partition belongs to the disk above it.
pub(super) fn disk_of(device: u64) -> String {
    let (major, minor) = (rustix::fs::major(device as _), rustix::fs::minor(device as _));
    let number = format!("{major}:{minor}");
    let Ok(path) = std::fs::canonicalize(Path::new("/sys/dev/block").join(&number)) else { return number };
    let disk = if path.join("partition").exists() { path.parent() } else { Some(path.as_path()) };
    let name = disk.and_then(Path::file_name).map(|name| name.to_string_lossy().into_owned());
    name.unwrap_or(number)
}

/// Returns whether the directory is on XFS, or on ext4 with a journal. Both create a file and its directory entry in one
/// transaction of their journal, so the file cannot become durable without the entry.
pub(super) fn journals_new_entries(directory: &Path) -> std::io::Result<bool> {
    if rustix::fs::statfs(directory)?.f_type as u64 == XFS {
        return Ok(true);
    }
    let device = std::fs::metadata(directory)?.dev();
    let (major, minor) = (rustix::fs::major(device as _), rustix::fs::minor(device as _));
    let device = std::fs::read_link(format!("/sys/dev/block/{major}:{minor}"))?;
    let properties = Path::new("/sys/fs/ext4").join(device.file_name().unwrap_or_default());
    // The file has a process id, or "<none>".
    Ok(std::fs::read_to_string(properties.join("journal_task"))?.trim().parse::<u32>().is_ok())
}

/// Opens a file of the directory for reading without the page cache.
fn has_direct_io(directory: &Path) -> Option<bool> {
    let flags = os::DIRECT_IO?.bits().cast_signed();
    let mut files = std::fs::read_dir(directory).ok()?.flatten();
    let file: PathBuf = files.find(|entry| entry.file_type().is_ok_and(|kind| kind.is_file()))?.path();
    match OpenOptions::new().read(true).custom_flags(flags).open(file) {
        Ok(_) => Some(true),
        Err(error) if error.raw_os_error() == Some(Errno::INVAL.raw_os_error()) => Some(false),
        Err(_) => None,
    }
}

/// Checks that this process can create files in a directory. If it does not exist, its nearest existing ancestor
/// counts.
pub fn check_writable(directory: &Path) -> std::io::Result<()> {
    for path in
        directory.ancestors().map(|path| if path.as_os_str().is_empty() { Path::new(".") } else { path })
    {
        match std::fs::symlink_metadata(path) {
            // It is unknown where `..` leads from a directory that does not exist.
            Err(error) if error.kind() == std::io::ErrorKind::NotFound && path.file_name().is_some() => {}
            // With the dot, anything but a directory fails.
            _ => return Ok(rustix::fs::access(path.join("."), Access::WRITE_OK | Access::EXEC_OK)?),
        }
    }
    Err(std::io::ErrorKind::NotFound.into())
}

fn nearest_existing(path: &Path) -> &Path {
    path.ancestors().find(|path| path.exists()).unwrap_or_else(|| Path::new("/"))
}

/// Returns the permissions of a file, such as `0o640`; `None` if there is none or it cannot be looked at.
pub fn mode_of(path: &Path) -> Option<u32> {
    std::fs::metadata(path).ok().map(|metadata| metadata.mode() & 0o7777)
}
