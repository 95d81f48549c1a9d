//! Errors of authentication.

use std::borrow::Cow;

use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

/// An authentication error, with all elements of the error document that AWS sends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AuthError {
    /// The S3 error code.
    pub code: ErrorCode,
    /// Message for the client.
    pub message: Cow<'static, str>,
    /// Additional elements of the error document, in order: name and text.
    pub extra: Vec<(&'static str, String)>,
}

impl AuthError {
    /// Returns an error with its own message.
    #[doc(hidden)]
    pub fn new(code: ErrorCode, message: impl Into<Cow<'static, str>>) -> Self {
        Self { code, message: message.into(), extra: Vec::new() }
    }

    /// Returns an error with the standard message of its code.
    #[doc(hidden)]
    pub fn of(code: ErrorCode) -> Self {
        Self::new(code, code.message())
    }

    /// Adds a sentence to the message of a signature that does not match. Other errors stay unchanged.
    #[doc(hidden)]
    pub fn advising(mut self, advice: &str) -> Self {
        if self.code == ErrorCode::SignatureDoesNotMatch {
            self.message = format!("{} {advice}", self.message).into();
        }
        self
    }

    /// Adds an element to the error document.
    #[doc(hidden)]
    pub fn with(mut self, element: &'static str, text: impl Into<String>) -> Self {
        self.extra.push((element, text.into()));
        self
    }
}

impl std::fmt::Display for AuthError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.code.as_str(), self.message)
    }
}

impl std::error::Error for AuthError {}

impl From<AuthError> for Error {
    fn from(error: AuthError) -> Self {
        Self { code: error.code, message: error.message, extra: error.extra, headers: Vec::new() }
    }
}
