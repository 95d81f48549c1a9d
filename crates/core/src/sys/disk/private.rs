//! Files that only their owner can read, for secrets.

use std::fs::File;
use std::fs::OpenOptions;
use std::io;
use std::io::Read as _;
use std::io::Write as _;
use std::os::unix::fs::MetadataExt as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::path::PathBuf;

use zeroize::Zeroizing;

use super::Disk as _;
use super::RealDisk;
use super::is_temporary;
use super::text::text_of_file;

/// Creates a durable file that only its owner can read. After a crash, the file is complete or does not
/// exist. Fails if the file already exists.
#[expect(clippy::disallowed_methods, reason = "this is the only module that calls the file system")]
pub fn create_private_file(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let temporary = write_temporary(path, bytes)?;
    // Unlike a rename, a hard link does not replace an existing file.
    let linked = std::fs::hard_link(&temporary, path);
    // The temporary file is removed even if the link failed, so that no second copy of a secret remains.
    std::fs::remove_file(&temporary)?;
    linked.map_err(|error| match error.kind() {
        io::ErrorKind::PermissionDenied | io::ErrorKind::Unsupported => io::Error::other(format!(
            "its file system has no hard links, as FAT and exFAT have none: {error}"
        )),
        _ => error,
    })?;
    sync_parent(path)
}

/// Creates or replaces a durable file that only its owner can read.
#[expect(clippy::disallowed_methods, reason = "this is the only module that calls the file system")]
pub fn replace_private_file(path: &Path, bytes: &[u8]) -> io::Result<()> {
    std::fs::rename(write_temporary(path, bytes)?, path)?;
    sync_parent(path)
}

#[expect(clippy::disallowed_methods, reason = "this is the only module that calls the file system")]
fn write_temporary(path: &Path, bytes: &[u8]) -> io::Result<PathBuf> {
    let temporary = path.with_extension("new");
    match std::fs::remove_file(&temporary) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&temporary)?;
    file.write_all(bytes)?;
    if !is_temporary(path) {
        file.sync_all()?;
    }
    Ok(temporary)
}

fn sync_parent(path: &Path) -> io::Result<()> {
    RealDisk.sync_dir(path.parent().unwrap_or_else(|| Path::new(".")))
}

/// Returns whether this process is root, and a file belongs to another user, who could not read the private files that it creates.
pub fn would_lock_out_owner(path: &Path) -> bool {
    rustix::process::geteuid().is_root() && std::fs::metadata(path).is_ok_and(|metadata| metadata.uid() != 0)
}

/// Returns whether users other than its owner can read or change a file. The group of a file that belongs to root can read it:
/// this is how packages and Kubernetes give a secret to a service.
pub fn is_readable_by_others(path: &Path) -> io::Result<bool> {
    let metadata = std::fs::metadata(path)?;
    let others = if metadata.uid() == 0 { 0o037 } else { 0o077 };
    Ok(metadata.permissions().mode() & others != 0)
}

/// Returns whether other users can read each new file in a directory, whatever its mode is. Mounts of SMB, NTFS and FUSE can do that.
#[expect(clippy::disallowed_methods, reason = "this is the only module that calls the file system")]
pub fn lacks_modes(directory: &Path) -> bool {
    let path = directory.join(format!(".holdall-mode-{}.probe", std::process::id()));
    // A killed process can have had the same id.
    let _ = std::fs::remove_file(&path);
    let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&path);
    let mode = file.and_then(|file| file.metadata()).map(|metadata| metadata.permissions().mode());
    let _ = std::fs::remove_file(&path);
    mode.is_ok_and(|mode| mode & 0o077 != 0)
}

/// Reads a complete small text file; `None` if it does not exist. Fails with `PermissionDenied` if other users can
/// read or change it.
pub fn read_private_file(path: &Path) -> io::Result<Option<String>> {
    read_unless_open(path, || false)
}

/// The same for a file that the server keeps in a volume. It is accepted on a file system without modes, which the status reports.
pub fn read_volume_secret(path: &Path) -> io::Result<Option<String>> {
    read_unless_open(path, || path.parent().is_some_and(lacks_modes))
}

fn read_unless_open(path: &Path, may_be_open: impl FnOnce() -> bool) -> io::Result<Option<String>> {
    let mut file = match File::open(path) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error),
    };
    let mode = file.metadata()?.permissions().mode();
    if mode & 0o077 != 0 && !may_be_open() {
        let message = format!("others than its owner may use it (mode {:04o})", mode & 0o7777);
        return Err(io::Error::new(io::ErrorKind::PermissionDenied, message));
    }
    let mut bytes = Zeroizing::new(Vec::new());
    file.read_to_end(&mut bytes)?;
    text_of_file(bytes).map(Some)
}
