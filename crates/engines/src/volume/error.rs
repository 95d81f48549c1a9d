//! Errors of volumes, with the operation and the path.

use std::io;
use std::path::Path;
use std::path::PathBuf;

/// A failed operation on a volume.
#[derive(Debug, thiserror::Error)]
#[error("{operation} {}: {kind}", path.display())]
pub struct Error {
    operation: &'static str,
    path: PathBuf,
    kind: VolumeErrorKind,
}

/// Cause of an error.
#[derive(Debug, thiserror::Error)]
pub enum VolumeErrorKind {
    /// The part file does not exist. Try the next volume.
    #[error("the part file does not exist")]
    NotFound,
    /// The data is corrupt. Use another copy, and replace this one.
    #[error("corrupt: {0}")]
    Corrupt(&'static str),
    /// The data was written by a later release.
    #[error("format {0} is newer than this release")]
    Newer(u16),
    /// Less than the reserve would stay free. The volume takes no new part files for now.
    #[error("the free space has reached the reserve")]
    NoSpace,
    /// The file system is read-only. Its files can still be read.
    #[error("the file system is read-only")]
    ReadOnly,
    /// The directory contains files of other programs.
    #[error("the directory contains other files and is not a volume")]
    Foreign,
    /// The identity file does not exist: the disk is not mounted, or the directory was never a volume.
    #[error("the identity file is missing; is the disk mounted?")]
    Missing,
    /// The process has reached its limit of open files. This is no fault of the disk or the copy.
    #[error("too many files are open")]
    TooManyFiles,
    /// The disk failed.
    #[error(transparent)]
    Io(io::Error),
}

/// Error numbers for a full file system and an exceeded quota.
const ENOSPC: i32 = 28;
const EDQUOT: i32 = 122;
/// Error numbers for the limits of open files of the process and of the machine.
const EMFILE: i32 = 24;
const ENFILE: i32 = 23;
/// Error number for a read-only file system. Some file systems become read-only after an error.
const EROFS: i32 = 30;

impl Error {
    pub(super) fn new(operation: &'static str, path: &Path, kind: VolumeErrorKind) -> Self {
        Self { operation, path: path.to_owned(), kind }
    }

    pub(super) fn io(operation: &'static str, path: &Path, error: io::Error) -> Self {
        let kind = match error.raw_os_error() {
            Some(ENOSPC | EDQUOT) => VolumeErrorKind::NoSpace,
            Some(EROFS) => VolumeErrorKind::ReadOnly,
            Some(EMFILE | ENFILE) => VolumeErrorKind::TooManyFiles,
            _ if error.kind() == io::ErrorKind::NotFound => VolumeErrorKind::NotFound,
            _ if error.kind() == io::ErrorKind::UnexpectedEof => {
                VolumeErrorKind::Corrupt("the file is too short")
            }
            _ => VolumeErrorKind::Io(error),
        };
        Self::new(operation, path, kind)
    }

    /// Returns the cause.
    pub const fn kind(&self) -> &VolumeErrorKind {
        &self.kind
    }

    /// Returns whether the part file does not exist.
    pub const fn is_not_found(&self) -> bool {
        matches!(self.kind, VolumeErrorKind::NotFound)
    }

    /// Returns whether the volume is full.
    pub const fn is_no_space(&self) -> bool {
        matches!(self.kind, VolumeErrorKind::NoSpace)
    }
}
