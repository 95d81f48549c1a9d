//! The error of restores, backups and changes of sites.

use crate::store::Error;
use crate::store::UpdateError;

/// Error of a restore, a backup or a change of sites.
#[derive(Debug, thiserror::Error)]
pub enum RecoveryError {
    /// The request names something that does not exist.
    #[error("{0}")]
    Unknown(String),
    /// The request cannot be done in this state. Another attempt would fail too.
    #[error("{0}")]
    Refused(String),
    /// A file of a backup is missing or damaged.
    #[error("the file {name} of the backup {reason}")]
    Damaged { name: String, reason: &'static str },
    /// An engine or the other side has failed. Another attempt may succeed.
    #[error(transparent)]
    Store(#[from] Error),
}

impl From<crate::meta::Error> for RecoveryError {
    fn from(error: crate::meta::Error) -> Self {
        Self::Store(error.into())
    }
}

impl From<String> for RecoveryError {
    fn from(reason: String) -> Self {
        Self::Refused(reason)
    }
}

impl<R: Into<Self>> From<UpdateError<R>> for RecoveryError {
    fn from(error: UpdateError<R>) -> Self {
        match error {
            UpdateError::Store(error) => Self::Store(error),
            UpdateError::Refused(reason) => reason.into(),
            UpdateError::NoSuchBucket => Self::Refused("the bucket was deleted meanwhile".to_owned()),
            UpdateError::OverQuota => Self::Refused("the quota of the bucket is exceeded".to_owned()),
            UpdateError::CannotReplicate(reason) => Self::Refused(reason.to_owned()),
        }
    }
}

impl From<RecoveryError> for Error {
    fn from(error: RecoveryError) -> Self {
        match error {
            RecoveryError::Store(error) => error,
            other => Self::unavailable(other.to_string()),
        }
    }
}

/// Returns the error for a request that cannot be done.
pub(in crate::recovery) fn refuse<T>(reason: impl Into<String>) -> Result<T, RecoveryError> {
    Err(RecoveryError::Refused(reason.into()))
}
