//! Errors that prevent the start of the server, with advice for the operator.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

use super::plan_error::PlanError;
use holdall_core::sys::disk::advice_on_hidden_files;

/// Reason why the server cannot start.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A listener cannot use its address.
    #[error("the {which} listener cannot use {address}: {error}{}", hint(error))]
    Listener {
        /// Name of the listener: S3, admin, website or console.
        which: &'static str,
        /// The address.
        address: SocketAddr,
        /// Error of the operating system.
        error: io::Error,
    },
    /// Another process has locked a volume.
    #[error("{} is in use by another process; check whether a server is already running on it", .0.display())]
    Locked(PathBuf),
    /// The directory of a volume cannot be read or created.
    #[error("the volume {} cannot be used: {error}{}", path.display(), directory_hint(error))]
    Directory {
        /// Directory of the volume.
        path: PathBuf,
        /// Error of the operating system.
        error: io::Error,
    },
    /// The given volumes cannot be used together.
    #[error(transparent)]
    Volumes(#[from] PlanError),
    /// A volume cannot be opened or formatted.
    #[error("volume: {0}")]
    Volume(#[from] holdall_engines::volume::Error),
    /// A certificate or a key cannot be used.
    #[error(transparent)]
    Tls(#[from] holdall_core::tls::Error),
    /// The metadata cannot be opened.
    #[error(transparent)]
    Metadata(#[from] holdall_engines::meta::Error),
    /// The store cannot be opened.
    #[error(transparent)]
    Store(#[from] holdall_store::store::Error),
    /// The credentials file cannot be used.
    #[error("the root credentials in {} cannot be used: {reason}", path.display())]
    Credentials {
        /// Path of the file.
        path: PathBuf,
        /// Reason.
        reason: String,
    },
    /// Another error, for example a thread that cannot be started.
    #[error("{0}")]
    Other(String),
}

impl Error {
    /// Adds the remedies to an error that damaged metadata may have caused.
    pub(crate) fn with_remedy(self, volumes: &[PathBuf]) -> Self {
        match &self {
            Self::Metadata(error) | Self::Store(holdall_store::store::Error::Metadata(error))
                if error.may_need_recovery() =>
            {
                Self::Other(format!(
                    "{self}. {}`holdall check` shows the state of the metadata. If it is damaged, restore a backup (docs/guides/backup.md), \
                     or see docs/guides/recovery.md",
                    advice_on_hidden_files(volumes)
                ))
            }
            _ => self,
        }
    }
}

/// Returns advice for errors of a volume's directory.
fn directory_hint(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::PermissionDenied => "; change its owner to the user that runs the server",
        io::ErrorKind::ReadOnlyFilesystem => "; its file system is mounted read-only",
        io::ErrorKind::NotADirectory => "; a part of this path is a file, not a directory",
        _ => "",
    }
}

/// Returns advice for errors of a listener.
fn hint(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::AddrInUse => {
            "; stop the program that uses it, or choose another address with --address, --admin-address or --console-address"
        }
        io::ErrorKind::AddrNotAvailable => "; this machine does not have that address",
        io::ErrorKind::PermissionDenied => "; ports below 1024 need the capability CAP_NET_BIND_SERVICE",
        _ => "",
    }
}

#[cfg(test)]
#[path = "error_tests.rs"]
mod tests;
