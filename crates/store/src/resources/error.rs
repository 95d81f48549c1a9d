//! Errors of the store, grouped by the reaction that the caller needs.

use crate::base::BlobId;
use crate::s3;
use crate::s3::error_code::ErrorCode;

/// Error of a store operation.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Fewer volumes than the quorum respond, or metadata accepts no commits. The client can try again later.
    #[error("unavailable: {reason}")]
    Unavailable {
        /// The missing resource, for the log and the operator.
        reason: String,
    },
    /// A bounded queue is full. The client must slow down.
    #[error("too much work is waiting")]
    Overloaded,
    /// Only the disk space that is reserved for metadata and deletes is left.
    #[error("no space left below the reserve")]
    NoSpace,
    /// No valid copy of the blob is left.
    #[error("blob {blob} has no good copy: {reason}")]
    Damaged {
        /// Id of the blob.
        blob: BlobId,
        /// Error of the last copy that was read.
        reason: String,
    },
    /// Metadata could not be read.
    #[error(transparent)]
    Metadata(#[from] crate::meta::Error),
    /// A bug in the server, or a fault of the machine.
    #[error("{operation}: {reason}")]
    Internal {
        /// Name of the failed operation.
        operation: &'static str,
        /// Description of the failure.
        reason: String,
    },
}

impl Error {
    #[doc(hidden)]
    pub fn internal(operation: &'static str, reason: impl Into<String>) -> Self {
        Self::Internal { operation, reason: reason.into() }
    }

    pub(crate) fn unavailable(reason: impl Into<String>) -> Self {
        Self::Unavailable { reason: reason.into() }
    }
}

/// Logs the cause. The client receives only the code.
impl From<Error> for s3::error::Error {
    fn from(error: Error) -> Self {
        let code = match &error {
            Error::Metadata(error) if error.is_trial() => {
                return Self::with(ErrorCode::AccessDenied, "This server is a read-only trial");
            }
            Error::Metadata(error) if error.is_not_primary() => {
                let message = "This site serves only reads, because another site is the primary";
                return Self::with(ErrorCode::AccessDenied, message);
            }
            Error::Metadata(error) if error.is_name_conflict() => {
                let message =
                    format!("A name in a home or team folder is either a file or a folder, and {error}.");
                return Self::with(ErrorCode::InvalidRequest, message);
            }
            Error::Unavailable { .. } => ErrorCode::ServiceUnavailable,
            Error::Metadata(error) if error.may_pass() => ErrorCode::ServiceUnavailable,
            Error::Overloaded => ErrorCode::SlowDown,
            Error::NoSpace => ErrorCode::InsufficientStorage,
            Error::Damaged { .. } | Error::Metadata(_) | Error::Internal { .. } => ErrorCode::InternalError,
        };
        tracing::error!(code = code.as_str(), %error, "the store failed");
        Self::new(code)
    }
}

#[cfg(test)]
#[path = "error_tests.rs"]
mod tests;
