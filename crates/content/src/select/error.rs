//! Errors of queries.

use std::borrow::Cow;

use crate::s3::error_code::ErrorCode;

/// Maximum number of characters that a message quotes from one name or value.
const EXCERPT_CHARS_MAX: usize = 200;

/// An S3 error code with a message.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{code:?}: {message}")]
pub struct Error {
    /// The error code. It also sets the HTTP status if the reply has not begun yet.
    pub code: ErrorCode,
    /// The message for the client.
    pub message: Cow<'static, str>,
}

impl Error {
    /// Returns an error with the default message of the code.
    pub const fn new(code: ErrorCode) -> Self {
        Self { code, message: Cow::Borrowed(code.message()) }
    }

    /// Returns an error with its own message.
    pub fn with(code: ErrorCode, message: impl Into<Cow<'static, str>>) -> Self {
        Self { code, message: message.into() }
    }
}

/// Returns the beginning of a text from a query or an object, for an error message.
pub fn excerpt(text: &str) -> String {
    match text.char_indices().nth(EXCERPT_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}
