//! Errors of MinIO's admin API. Its clients compare the codes, and print the messages.

use crate::base::RequestId;
use crate::http::reply::Reply;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

/// Code of an error about a user that does not exist.
pub(super) const NO_SUCH_USER: &str = "XMinioAdminNoSuchUser";
/// Code of an error about a group that does not exist.
pub(super) const NO_SUCH_GROUP: &str = "XMinioAdminNoSuchGroup";
/// Code of an error about a group with users, which cannot be removed.
pub(super) const GROUP_NOT_EMPTY: &str = "XMinioAdminGroupNotEmpty";
/// Code of an error about a policy that does not exist.
pub(super) const NO_SUCH_POLICY: &str = "XMinioAdminNoSuchPolicy";
/// Code of an error about an access key that does not exist.
pub(super) const NO_SUCH_ACCESS_KEY: &str = "XMinioInvalidIAMCredentials";
/// Code for a policy that is already attached, or not attached. `mc` reports it as success.
pub(super) const NO_CHANGE: &str = "XMinioAdminPolicyChangeAlreadyApplied";

/// Error of a call, with the code of MinIO.
#[derive(Debug)]
pub(super) struct CallError {
    pub error: Error,
    code: &'static str,
}

impl From<Error> for CallError {
    fn from(error: Error) -> Self {
        Self { code: error.code.as_str(), error }
    }
}

impl CallError {
    pub fn new(code: &'static str, kind: ErrorCode, message: impl Into<String>) -> Self {
        Self { error: Error::with(kind, message.into()), code }
    }

    pub fn invalid(message: impl Into<String>) -> Self {
        Error::with(ErrorCode::InvalidRequest, message.into()).into()
    }

    /// Builds the reply.
    pub fn reply(&self, id: RequestId) -> Reply {
        let Error { code, message, .. } = &self.error;
        let document =
            serde_json::json!({ "Code": self.code, "Message": message, "RequestId": id.to_string() });
        Reply::json(&document).with_error_status(code.status())
    }
}

/// Returns a function that gives the error about a missing entity this code.
pub(super) fn missing(code: &'static str) -> impl Fn(Error) -> CallError {
    move |error| match error.code {
        ErrorCode::NoSuchEntity => CallError { error, code },
        _ => error.into(),
    }
}
