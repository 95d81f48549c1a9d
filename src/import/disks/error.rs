//! Errors of reading the disks.

use std::fmt;
use std::io;
use std::path::PathBuf;

/// Reason why something on the disks cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum DiskError {
    /// A file or folder cannot be read.
    #[error("cannot {operation} {}: {source}", path.display())]
    Io {
        /// Operation that failed, such as "read".
        operation: &'static str,
        /// File or folder.
        path: PathBuf,
        /// Error of the operating system.
        source: io::Error,
    },
    /// None of the folders is a disk of a MinIO server.
    #[error(
        "{} is not a disk of a MinIO server: it has no readable .minio.sys/format.json ({reason})",
        folder.display()
    )]
    NoDisk {
        /// First of the folders.
        folder: PathBuf,
        /// Problem with its `format.json`.
        reason: String,
    },
    /// A folder was written by a MinIO that stored objects as plain files.
    #[error("{} was written in the mode \"{format}\" of MinIO, which is not supported", folder.display())]
    OtherFormat {
        /// The folder.
        folder: PathBuf,
        /// Name of the format.
        format: String,
    },
    /// The folders belong to two deployments.
    #[error("{} and {} are disks of different MinIO deployments", first.display(), second.display())]
    DifferentDeployments {
        /// A folder of the first deployment.
        first: PathBuf,
        /// A folder of the second deployment.
        second: PathBuf,
    },
    /// Two folders are the same disk, or one is a copy of the other.
    #[error("{} and {} are the same disk of the MinIO server", first.display(), second.display())]
    SameDisk {
        /// The first folder.
        first: PathBuf,
        /// The second folder.
        second: PathBuf,
    },
    /// More disks are missing than erasure coding can replace.
    #[error(
        "erasure set {set} of {sets} has {present} of its {total} disks; at least {needed} are necessary"
    )]
    TooFewDisks {
        /// Number of the erasure set, from 1.
        set: usize,
        /// Number of all erasure sets.
        sets: usize,
        /// Disks that were found.
        present: usize,
        /// All disks of the set.
        total: usize,
        /// Minimum.
        needed: usize,
    },
    /// The key of the server does not have the form of its setting.
    #[error("the KMS key must have the form NAME:KEY, with a key of 32 bytes in Base64")]
    InvalidKey,
    /// The version does not exist.
    #[error("{0} is not on the disks")]
    NoVersion(VersionName),
    /// Too many shards of a version are missing or damaged.
    #[error(
        "{version} cannot be reconstructed: {intact} of its {total} shards are intact, and {needed} are \
         necessary"
    )]
    TooFewShards {
        /// The version.
        version: VersionName,
        /// Shards that are present and have the right checksum.
        intact: usize,
        /// All shards.
        total: usize,
        /// Minimum.
        needed: usize,
    },
    /// This program cannot read the version.
    #[error("{version} cannot be read: {reason}")]
    Unreadable {
        /// The version.
        version: VersionName,
        /// The reason.
        reason: String,
    },
}

/// A version in messages.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VersionName {
    /// Name of the bucket.
    pub bucket: String,
    /// Key of the object.
    pub key: String,
    /// Version id.
    pub id: String,
}

impl fmt::Display for VersionName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "version {} of {}/{}", self.id, self.bucket, self.key)
    }
}
