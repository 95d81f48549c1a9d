//! Errors of the admin API: a status, a code for programs, and a message for operators.

use actix_web::http::StatusCode;

use super::wire;
use crate::auth::AuthError;
use crate::gateway::rate_limit::RETRY_AFTER;
use crate::ops;
use crate::store;

/// An error reply of the admin API.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AdminError {
    pub(super) kind: AdminErrorKind,
    /// The S3 error code if S3 has one for this error, otherwise the code of the kind.
    code: &'static str,
    message: String,
    /// Seconds after which a request that exceeded a limit may be repeated.
    pub(super) retry_after: Option<String>,
}

/// Kinds of errors. Each has an HTTP status.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AdminErrorKind {
    /// The request is invalid.
    Invalid,
    /// The request is not signed.
    Unsigned,
    /// The signature is wrong, or the caller is not the root user.
    Forbidden,
    /// The resource does not exist.
    Unknown,
    /// The path does not support this method.
    WrongMethod,
    /// The body did not arrive in time.
    Timeout,
    /// The current state of the data or of a volume does not allow the change.
    Conflict,
    /// The body is too long.
    TooLarge,
    /// The `Content-Type` of the body is not JSON.
    MediaType,
    /// The server has a defect.
    Internal,
    /// This release does not support the operation.
    NotImplemented,
    /// The server cannot do this now; a later attempt may succeed.
    Unavailable,
}

impl AdminErrorKind {
    const fn code(self) -> (u16, &'static str) {
        match self {
            Self::Invalid => (400, "InvalidRequest"),
            Self::Unsigned => (401, "AccessDenied"),
            Self::Forbidden => (403, "AccessDenied"),
            Self::Unknown => (404, "NotFound"),
            Self::WrongMethod => (405, "MethodNotAllowed"),
            Self::Timeout => (408, "RequestTimeout"),
            Self::Conflict => (409, "Conflict"),
            Self::TooLarge => (413, "EntityTooLarge"),
            Self::MediaType => (415, "UnsupportedMediaType"),
            Self::Internal => (500, "InternalError"),
            Self::NotImplemented => (501, "NotImplemented"),
            Self::Unavailable => (503, "ServiceUnavailable"),
        }
    }
}

impl AdminError {
    /// Creates an error with the code of its kind.
    pub fn new(kind: AdminErrorKind, message: impl Into<String>) -> Self {
        Self { kind, code: kind.code().1, message: message.into(), retry_after: None }
    }

    /// Creates an error for a resource that does not exist.
    pub fn unknown(message: impl Into<String>) -> Self {
        Self::new(AdminErrorKind::Unknown, message)
    }

    /// Creates an error for an invalid request.
    pub fn invalid(message: impl Into<String>) -> Self {
        Self::new(AdminErrorKind::Invalid, message)
    }

    /// Creates the error for a request without a signature.
    pub(super) fn unsigned() -> Self {
        Self::new(AdminErrorKind::Unsigned, "the request is not signed")
    }

    /// Returns the kind.
    pub const fn kind(&self) -> AdminErrorKind {
        self.kind
    }

    /// Returns the message for operators.
    pub fn message(&self) -> &str {
        &self.message
    }

    /// Returns the HTTP status.
    pub(super) fn status(&self) -> StatusCode {
        StatusCode::from_u16(self.kind.code().0).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }

    /// Returns the body of the error reply.
    pub(super) fn document(&self) -> wire::Error {
        wire::Error { code: self.code.to_owned(), message: self.message.clone() }
    }
}

/// Authentication errors keep their S3 error codes, which clients know.
impl From<AuthError> for AdminError {
    fn from(error: AuthError) -> Self {
        let kind =
            if error.code.status() == 403 { AdminErrorKind::Forbidden } else { AdminErrorKind::Invalid };
        Self { kind, code: error.code.as_str(), message: error.message.into_owned(), retry_after: None }
    }
}

impl From<store::Error> for AdminError {
    fn from(error: store::Error) -> Self {
        use store::Error as E;
        let kind = match &error {
            E::Unavailable { .. } | E::Overloaded | E::NoSpace => AdminErrorKind::Unavailable,
            E::Metadata(error) if error.is_not_primary() || error.is_trial() => AdminErrorKind::Conflict,
            E::Metadata(error) if error.may_pass() => AdminErrorKind::Unavailable,
            _ => AdminErrorKind::Internal,
        };
        Self::new(kind, error.to_string())
    }
}

/// Errors of S3 and IAM operations keep their error codes.
impl From<ops::Error> for AdminError {
    fn from(error: ops::Error) -> Self {
        let kind = match error.code.status() {
            403 => AdminErrorKind::Forbidden,
            404 => AdminErrorKind::Unknown,
            409 => AdminErrorKind::Conflict,
            501 => AdminErrorKind::NotImplemented,
            503 | 507 => AdminErrorKind::Unavailable,
            500.. => AdminErrorKind::Internal,
            _ => AdminErrorKind::Invalid,
        };
        let retry_after = error.element_value(RETRY_AFTER).map(str::to_owned);
        Self { kind, code: error.code.as_str(), message: error.message.into_owned(), retry_after }
    }
}

impl std::fmt::Display for AdminError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.code, self.message)
    }
}
