//! Errors of the metadata, with the operation and the row.

use rocksdb::ErrorKind;

/// Error of a read, or the reason why commits are refused.
#[derive(Debug, Clone, thiserror::Error)]
pub struct Error {
    operation: &'static str,
    what: String,
    kind: MetadataErrorKind,
}

impl std::fmt::Display for Error {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { operation, what, kind } = self;
        match kind {
            MetadataErrorKind::Refused(_)
            | MetadataErrorKind::Trial
            | MetadataErrorKind::NotPrimary
            | MetadataErrorKind::NameConflict(_) => kind.fmt(f),
            MetadataErrorKind::Database(_) => write!(f, "cannot {operation} {what}: {kind}"),
            _ if what.is_empty() => write!(f, "metadata {operation}: {kind}"),
            _ => write!(f, "metadata {operation} {what}: {kind}"),
        }
    }
}

/// Cause of an error.
#[derive(Debug, Clone, thiserror::Error)]
pub(super) enum MetadataErrorKind {
    /// RocksDB returned an error.
    #[error("{0}")]
    RocksDb(rocksdb::Error),
    /// The disk returned an error.
    #[error("{0}")]
    Io(String),
    /// The data is corrupt.
    #[error("corrupt: {0}")]
    Corrupt(&'static str),
    /// Acknowledged writes are missing from a log.
    #[error(
        "acknowledged rows are damaged at byte {at}: another write begins after it, at byte {next}. Restore this file \
         from a good copy of the disk; a start without it would lose acknowledged rows"
    )]
    Lost {
        /// Offset of the damage.
        at: u64,
        /// Offset of the next write.
        next: u64,
    },
    /// The end of an older log is missing.
    #[error(
        "acknowledged rows are damaged at byte {at}, the end of this log: the next log does not continue where it ends. \
         Restore this file from a good copy of the disk; a start without it would lose acknowledged rows"
    )]
    LostEnd {
        /// Offset of the damage.
        at: u64,
    },
    /// The data was written by a later release.
    #[error("format {0} is newer than this release; start the release that wrote it")]
    Newer(u16),
    /// The metadata is stopped or stopping, so no commit is acknowledged.
    #[error("stopped: {0}")]
    Stopped(String),
    /// Too few replicas are present.
    #[error("{0}")]
    Quorum(String),
    /// The shared database does not answer or refuses.
    #[error("{0}")]
    Database(String),
    /// The shared database answers, but this server must not use it.
    #[error("{0}")]
    Refused(String),
    /// The shared database was opened read-only.
    #[error("this server is a read-only trial")]
    Trial,
    /// This site is a standby, or its standby has taken over.
    #[error("this site refuses changes, because another one is the primary")]
    NotPrimary,
    /// A name in a home or team folder would be both a file and a folder.
    #[error("{0}")]
    NameConflict(String),
    /// The replicas are being opened.
    #[error("the replicas are being opened")]
    Opening,
    /// The disk of the replica does not answer.
    #[error("no answer")]
    Silence,
    /// The volume of the replica is missing.
    #[error("its volume is missing")]
    Gone,
    /// The replica's history is not the beginning of the leader's history, or this cannot be proven.
    #[error("it cannot catch up: {0}")]
    Behind(&'static str),
    /// The replica is marked as damaged.
    #[error("it is marked as damaged, and will be rebuilt from another replica")]
    Marked,
}

/// Fault of the replica that an error came from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ReplicaFault {
    /// Its data is corrupt or missing. It must be rebuilt.
    Damage,
    /// The disk failed, which may be temporary.
    Io,
    /// The machine lacks space, memory or file descriptors, or the disk is mounted read-only. The data has no
    /// fault.
    Exhausted,
    /// The replica has no fault.
    None,
}

impl Error {
    /// Returns whether a later attempt may succeed: there is no leader right now, a disk failed, or no file
    /// descriptor is free.
    pub fn may_pass(&self) -> bool {
        if self.is_too_many_files() {
            return true;
        }
        matches!(self.fault(), ReplicaFault::None | ReplicaFault::Io | ReplicaFault::Exhausted)
            && !matches!(self.kind, MetadataErrorKind::Newer(_) | MetadataErrorKind::RocksDb(_))
    }

    /// Returns whether a file could not be opened because no file descriptor is free.
    #[doc(hidden)]
    pub fn is_too_many_files(&self) -> bool {
        match &self.kind {
            MetadataErrorKind::RocksDb(error) => error.as_ref().contains(TOO_MANY_FILES),
            MetadataErrorKind::Io(error) => error.contains(TOO_MANY_FILES),
            _ => false,
        }
    }

    pub(super) fn new(operation: &'static str, what: impl Into<String>, kind: MetadataErrorKind) -> Self {
        Self { operation, what: what.into(), kind }
    }

    pub(super) fn rocksdb(operation: &'static str, what: impl Into<String>, error: &rocksdb::Error) -> Self {
        Self::new(operation, what, MetadataErrorKind::RocksDb(error.clone()))
    }

    #[doc(hidden)]
    pub fn io(operation: &'static str, path: &std::path::Path, error: &std::io::Error) -> Self {
        Self::new(operation, path.display().to_string(), MetadataErrorKind::Io(error.to_string()))
    }

    #[doc(hidden)]
    pub fn corrupt(what: impl Into<String>, why: &'static str) -> Self {
        Self::new("read", what, MetadataErrorKind::Corrupt(why))
    }

    /// Returns whether a row was read, but cannot be decoded.
    #[doc(hidden)]
    pub const fn is_undecodable(&self) -> bool {
        matches!(self.kind, MetadataErrorKind::Corrupt(_) | MetadataErrorKind::Newer(_))
    }

    /// Returns whether a replica is damaged, or too few of them can be opened.
    #[doc(hidden)]
    pub fn may_need_recovery(&self) -> bool {
        self.fault() == ReplicaFault::Damage || self.is_quorum()
    }

    /// Returns the fault of the replica.
    pub(super) fn fault(&self) -> ReplicaFault {
        match &self.kind {
            MetadataErrorKind::RocksDb(error) => match error.kind() {
                _ if is_exhausted(error.as_ref()) => ReplicaFault::Exhausted,
                ErrorKind::Corruption => ReplicaFault::Damage,
                ErrorKind::IOError if error.to_string().contains("No such file") => ReplicaFault::Damage,
                ErrorKind::IOError => ReplicaFault::Io,
                _ => ReplicaFault::None,
            },
            MetadataErrorKind::Corrupt(_)
            | MetadataErrorKind::Lost { .. }
            | MetadataErrorKind::LostEnd { .. }
            | MetadataErrorKind::Marked
            | MetadataErrorKind::Behind(_) => ReplicaFault::Damage,
            MetadataErrorKind::Io(error) if is_exhausted(error) => ReplicaFault::Exhausted,
            MetadataErrorKind::Io(_) | MetadataErrorKind::Gone => ReplicaFault::Io,
            MetadataErrorKind::Newer(_)
            | MetadataErrorKind::Stopped(_)
            | MetadataErrorKind::Quorum(_)
            | MetadataErrorKind::Database(_)
            | MetadataErrorKind::Refused(_)
            | MetadataErrorKind::Trial
            | MetadataErrorKind::NotPrimary
            | MetadataErrorKind::NameConflict(_)
            | MetadataErrorKind::Opening
            | MetadataErrorKind::Silence => ReplicaFault::None,
        }
    }

    /// Returns whether the file system is read-only.
    pub(super) fn is_read_only(&self) -> bool {
        self.to_string().contains(READ_ONLY)
    }

    /// Returns whether this error is newly found damage in the data of the replica.
    pub(super) fn is_new_damage(&self) -> bool {
        self.fault() == ReplicaFault::Damage
            && !matches!(self.kind, MetadataErrorKind::Marked | MetadataErrorKind::Behind(_))
    }

    pub(super) fn quorum(why: String) -> Self {
        Self::new("commit", "", MetadataErrorKind::Quorum(why))
    }

    pub(super) fn database(operation: &'static str, what: &str, why: &str) -> Self {
        Self::new(operation, what, MetadataErrorKind::Database(why.to_owned()))
    }

    pub(super) fn refused(why: String) -> Self {
        Self::new("open", "", MetadataErrorKind::Refused(why))
    }

    /// Returns whether this server must not use the shared database.
    pub(super) const fn is_refusal(&self) -> bool {
        matches!(self.kind, MetadataErrorKind::Refused(_) | MetadataErrorKind::Newer(_))
    }

    #[doc(hidden)]
    pub fn trial() -> Self {
        Self::new("commit", "", MetadataErrorKind::Trial)
    }

    /// Returns whether a change was refused because the server is a read-only trial.
    #[doc(hidden)]
    pub const fn is_trial(&self) -> bool {
        matches!(self.kind, MetadataErrorKind::Trial)
    }

    #[doc(hidden)]
    pub fn not_primary() -> Self {
        Self::new("commit", "", MetadataErrorKind::NotPrimary)
    }

    /// Returns whether a change was refused because another site is the primary.
    #[doc(hidden)]
    pub const fn is_not_primary(&self) -> bool {
        matches!(self.kind, MetadataErrorKind::NotPrimary)
    }

    #[doc(hidden)]
    pub fn name_conflict(reason: String) -> Self {
        Self::new("commit", "", MetadataErrorKind::NameConflict(reason))
    }

    /// Returns whether a change was refused because a name would be both a file and a folder.
    #[doc(hidden)]
    pub const fn is_name_conflict(&self) -> bool {
        matches!(self.kind, MetadataErrorKind::NameConflict(_))
    }

    pub(super) fn opening() -> Self {
        Self::new("open", "", MetadataErrorKind::Opening)
    }

    pub(super) fn silence(what: impl Into<String>) -> Self {
        Self::new("read", what, MetadataErrorKind::Silence)
    }

    pub(super) fn is_silence(&self) -> bool {
        matches!(self.kind, MetadataErrorKind::Silence)
    }

    /// Returns whether the only cause is that too few replicas are present, or not yet.
    pub(super) fn is_quorum(&self) -> bool {
        matches!(self.kind, MetadataErrorKind::Quorum(_) | MetadataErrorKind::Opening)
    }

    pub(super) fn gone(what: impl Into<String>) -> Self {
        Self::new("find", what, MetadataErrorKind::Gone)
    }

    pub(super) fn behind(what: impl Into<String>, why: &'static str) -> Self {
        Self::new("catch up", what, MetadataErrorKind::Behind(why))
    }

    pub(super) fn moving() -> Self {
        Self::stopped("the data is moving to other engines; try again in a few seconds")
    }

    pub(super) fn stopped(why: impl Into<String>) -> Self {
        Self::new("commit", "", MetadataErrorKind::Stopped(why.into()))
    }
}

/// Messages of `strerror` for ENOSPC, EDQUOT, EMFILE, ENFILE, ENOMEM and EROFS. RocksDB passes on only the message.
const EXHAUSTED: [&str; 5] =
    ["No space left on device", "Disk quota exceeded", TOO_MANY_FILES, "Cannot allocate memory", READ_ONLY];

/// Beginning of the messages of `strerror` for EMFILE and ENFILE.
const TOO_MANY_FILES: &str = "Too many open files";

/// Message of `strerror` for EROFS.
const READ_ONLY: &str = "Read-only file system";

fn is_exhausted(message: &str) -> bool {
    EXHAUSTED.iter().any(|cause| message.contains(cause))
}

/// Reason why a transaction was not committed.
#[derive(Debug, thiserror::Error)]
pub enum CommitError {
    /// An expectation was not met. Nothing was changed.
    #[error("expectation {which} is not met")]
    Conflict {
        /// Index of the expectation in the transaction.
        which: usize,
    },
    /// The queue is full. Nothing was changed.
    #[error("too many commits are queued")]
    Overloaded,
    /// The write failed, or an earlier one did. The transaction may be durable or not.
    #[error(transparent)]
    Unavailable(Error),
}

impl Error {
    /// Adds the name of one of several databases, unless the error has it.
    pub(super) fn in_database(self, name: &str) -> Self {
        let refused = format!("the database {name} is refused: ");
        match &self.kind {
            MetadataErrorKind::Refused(why) if !why.starts_with(&refused) => Self::refused(refused + why),
            MetadataErrorKind::Database(_) if self.what.ends_with("the database") => {
                Self { what: format!("{} {name}", self.what), ..self }
            }
            _ => self,
        }
    }
}

impl CommitError {
    /// Converts the error for a caller that cannot act on a conflict.
    pub(super) fn into_error(self) -> Error {
        match self {
            Self::Unavailable(error) => error,
            other => Error::database("commit", "to the database", &other.to_string()),
        }
    }
}

#[cfg(test)]
#[path = "error_tests.rs"]
mod tests;
