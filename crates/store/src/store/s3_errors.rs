//! Converts the failures of uploads, commits and reads into S3 error codes.

use std::convert::Infallible;

use super::BodyError;
use super::OpenError;
use super::StageError;
use super::UpdateError;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

impl From<BodyError> for Error {
    fn from(error: BodyError) -> Self {
        Self { code: error.code, message: error.message, extra: error.extra, headers: Vec::new() }
    }
}

impl From<StageError> for Error {
    fn from(error: StageError) -> Self {
        match error {
            StageError::Source(error) => error.into(),
            StageError::TooLarge { max_bytes } => {
                Self::new(ErrorCode::EntityTooLarge).element("MaxSizeAllowed", max_bytes.to_string())
            }
            StageError::Md5Mismatch => Self::with(
                ErrorCode::BadDigest,
                "The Content-MD5 you specified did not match what we received.",
            ),
            StageError::Sha256Mismatch => Self::new(ErrorCode::XAmzContentSHA256Mismatch),
            StageError::ChecksumMismatch { algorithm } => Self::with(
                ErrorCode::BadDigest,
                format!("The {} you specified did not match the calculated checksum.", algorithm.name()),
            ),
            StageError::Store(error) => error.into(),
        }
    }
}

/// Converts the error of a commit. `refused` converts the reason that the caller's own check gave.
fn of_update<R>(error: UpdateError<R>, refused: impl FnOnce(R) -> Error) -> Error {
    match error {
        UpdateError::Refused(reason) => refused(reason),
        UpdateError::NoSuchBucket => Error::new(ErrorCode::NoSuchBucket),
        UpdateError::OverQuota => Error::new(ErrorCode::QuotaExceeded),
        UpdateError::CannotReplicate(reason) => {
            Error::with(ErrorCode::InvalidBucketState, format!("The version cannot be copied: {reason}."))
        }
        UpdateError::Store(error) => error.into(),
    }
}

impl From<UpdateError<Error>> for Error {
    fn from(error: UpdateError<Error>) -> Self {
        of_update(error, |error| error)
    }
}

impl From<UpdateError<Infallible>> for Error {
    fn from(error: UpdateError<Infallible>) -> Self {
        of_update(error, |never| match never {})
    }
}

/// The object changes faster than it can be opened. The client must try again.
impl From<OpenError> for Error {
    fn from(error: OpenError) -> Self {
        match error {
            OpenError::Changed => Self::new(ErrorCode::SlowDown),
            OpenError::Store(error) => error.into(),
        }
    }
}

#[cfg(test)]
#[path = "s3_errors_tests.rs"]
mod tests;
