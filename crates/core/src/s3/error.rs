//! Error of an operation, as clients receive it.

use std::borrow::Cow;

use crate::s3::error_code::ErrorCode;

/// Name of the additional element that replaces the code in the error document.
const EXACT_CODE: &str = "Code";

/// Error of an operation, as clients receive it.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{code:?}: {message}")]
pub struct Error {
    /// Error code. It determines the HTTP status.
    pub code: ErrorCode,
    /// Message for the client.
    pub message: Cow<'static, str>,
    /// Additional elements of the error document.
    pub extra: Vec<(&'static str, String)>,
    /// Additional headers of the reply.
    pub headers: Vec<(&'static str, String)>,
}

impl Error {
    /// Creates an error with the default message of its code.
    pub const fn new(code: ErrorCode) -> Self {
        Self { code, message: Cow::Borrowed(code.message()), extra: Vec::new(), headers: Vec::new() }
    }

    /// Creates an error with its own message.
    pub fn with(code: ErrorCode, message: impl Into<Cow<'static, str>>) -> Self {
        Self { code, message: message.into(), extra: Vec::new(), headers: Vec::new() }
    }

    /// Adds an element to the error document.
    #[must_use]
    pub fn element(mut self, name: &'static str, value: impl Into<String>) -> Self {
        self.extra.push((name, value.into()));
        self
    }

    /// Adds a header to the reply.
    #[must_use]
    pub fn header(mut self, name: &'static str, value: impl Into<String>) -> Self {
        self.headers.push((name, value.into()));
        self
    }

    /// Gives the error a code of AWS that [`ErrorCode`] lacks. The status stays.
    #[must_use]
    #[doc(hidden)]
    pub fn with_exact_code(self, code: &'static str) -> Self {
        self.element(EXACT_CODE, code)
    }

    /// Iterates over the elements of the error document, beginning with code and message.
    #[doc(hidden)]
    pub fn elements(&self) -> impl Iterator<Item = (&'static str, &str)> {
        let code = self.element_value(EXACT_CODE).unwrap_or(self.code.as_str());
        let extra = self.extra.iter().filter(|(name, _)| *name != EXACT_CODE);
        [("Code", code), ("Message", &self.message)]
            .into_iter()
            .chain(extra.map(|(name, text)| (*name, text.as_str())))
    }

    /// Returns the value of an additional element.
    pub fn element_value(&self, name: &str) -> Option<&str> {
        self.extra.iter().find(|(given, _)| *given == name).map(|(_, value)| value.as_str())
    }

    /// Creates the error for an argument that is invalid or out of range.
    pub fn invalid_argument(name: &str, value: &str, message: impl Into<Cow<'static, str>>) -> Self {
        Self::with(ErrorCode::InvalidArgument, message)
            .element("ArgumentName", name)
            .element("ArgumentValue", value)
    }
}

/// Converts the error about a missing entity to `None`.
pub fn existing<T>(result: Result<T, Error>) -> Result<Option<T>, Error> {
    match result {
        Err(error) if error.code == ErrorCode::NoSuchEntity => Ok(None),
        result => result.map(Some),
    }
}
