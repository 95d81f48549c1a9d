//! One disk: a folder whose files are read, and never changed.
//!
//! Paths are relative to the folder. The kernel resolves them below it and follows no symbolic links, so neither a name on the disk nor
//! a key of a caller can lead out of the folder.

use std::fs::File;
use std::io;
use std::os::fd::OwnedFd;
use std::path::Path;
use std::path::PathBuf;

use rustix::fs::Dir;
use rustix::fs::FileType;
use rustix::fs::Mode;
use rustix::fs::OFlags;
use rustix::io::Errno;

use super::error::DiskError;
use holdall_core::sys::os;

/// An open folder.
#[derive(Debug)]
pub struct Disk {
    folder: PathBuf,
    root: OwnedFd,
}

impl Disk {
    /// Opens the folder.
    pub fn open(folder: &Path) -> io::Result<Self> {
        let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC;
        let root = rustix::fs::open(folder, flags, Mode::empty())?;
        Ok(Self { folder: folder.to_path_buf(), root })
    }

    /// Returns the folder as the operator named it.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Opens a file for reading.
    pub fn file(&self, path: &str) -> io::Result<File> {
        self.resolve(path, OFlags::empty()).map(File::from)
    }

    /// Returns the names of the folders in a folder, without order. Symbolic links and names that are not UTF-8 are left out: MinIO
    /// writes neither.
    pub fn folders(&self, path: &str) -> Result<Vec<String>, DiskError> {
        self.entries(path, FileType::Directory)
    }

    /// Returns the names of the symbolic links in a folder.
    pub fn links(&self, path: &str) -> Result<Vec<String>, DiskError> {
        self.entries(path, FileType::Symlink)
    }

    fn entries(&self, path: &str, kind: FileType) -> Result<Vec<String>, DiskError> {
        let listed = self.resolve(path, OFlags::DIRECTORY).and_then(|folder| read_names(&folder, kind));
        match listed {
            Ok(names) => Ok(names),
            Err(error) if is_absent(&error) => Ok(Vec::new()),
            Err(source) => Err(DiskError::Io { operation: "list", path: self.folder.join(path), source }),
        }
    }

    fn resolve(&self, path: &str, flags: OFlags) -> io::Result<OwnedFd> {
        let flags = flags | OFlags::RDONLY | OFlags::CLOEXEC | OFlags::NONBLOCK;
        os::open_beneath(&self.root, path, flags).unwrap_or_else(|| self.resolve_stepwise(path, flags))
    }

    /// Opens each folder of the path in turn.
    fn resolve_stepwise(&self, path: &str, flags: OFlags) -> io::Result<OwnedFd> {
        if path.split('/').any(|step| step == "..") {
            return Err(io::ErrorKind::InvalidInput.into());
        }
        let step = |folder: &OwnedFd, name: &str, flags: OFlags| {
            rustix::fs::openat(folder, name, flags | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())
        };
        let (folders, name) = path.rsplit_once('/').unwrap_or(("", path));
        let mut folder = self.root.try_clone()?;
        for name in folders.split('/').filter(|name| !name.is_empty()) {
            folder = step(&folder, name, OFlags::DIRECTORY)?;
        }
        Ok(step(&folder, name, flags)?)
    }
}

/// Returns whether the error says that the disk answers, and has no such file. A symbolic link is none.
pub fn is_absent(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory)
        || Errno::from_io_error(error) == Some(Errno::LOOP)
}

fn read_names(folder: &OwnedFd, wanted: FileType) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in Dir::read_from(folder)? {
        let entry = entry?;
        let mut kind = entry.file_type();
        if kind == FileType::Unknown {
            let flags = rustix::fs::AtFlags::SYMLINK_NOFOLLOW;
            kind = FileType::from_raw_mode(rustix::fs::statat(folder, entry.file_name(), flags)?.st_mode);
        }
        let name = entry.file_name().to_bytes();
        if kind == wanted && name != b"." && name != b".." {
            names.extend(String::from_utf8(name.to_vec()));
        }
    }
    Ok(names)
}
