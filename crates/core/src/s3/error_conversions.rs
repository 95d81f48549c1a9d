//! Frequent errors of S3 operations, and the conversion of invalid documents into S3 error codes.

use super::error::Error;
use crate::base::VersionId;
use crate::s3::acl::InvalidAcl;
use crate::s3::condition::WriteConditionError;
use crate::s3::cors::InvalidCors;
use crate::s3::error_code::ErrorCode;
use crate::s3::lifecycle::InvalidLifecycle;
use crate::s3::notification::InvalidNotifications;
use crate::s3::object_lock::InvalidObjectLock;
use crate::s3::replication::InvalidReplication;
use crate::s3::tagging::InvalidTags;
use crate::s3::website::InvalidWebsite;
use crate::s3::xml::read::Malformed;

impl Error {
    /// The request has a header, element or operation that is not supported. SDKs only show the message, so it has the
    /// name, too.
    pub fn not_implemented(kind: &'static str, name: &str) -> Self {
        let message = ErrorCode::NotImplemented.message().trim_end_matches('.');
        Self::with(ErrorCode::NotImplemented, format!("{message}: {kind} {name}.")).element(kind, name)
    }

    #[doc(hidden)]
    pub fn no_such_bucket(name: &str) -> Self {
        Self::new(ErrorCode::NoSuchBucket).element("BucketName", name)
    }

    #[doc(hidden)]
    pub fn no_such_key(key: &str) -> Self {
        Self::new(ErrorCode::NoSuchKey).element("Key", key)
    }

    #[doc(hidden)]
    pub fn no_such_version(key: &str, version: VersionId) -> Self {
        Self::new(ErrorCode::NoSuchVersion).element("Key", key).element("VersionId", version.to_string())
    }

    #[doc(hidden)]
    pub fn no_such_upload(id: &str) -> Self {
        Self::new(ErrorCode::NoSuchUpload).element("UploadId", id)
    }

    #[doc(hidden)]
    pub fn precondition(condition: &'static str) -> Self {
        Self::new(ErrorCode::PreconditionFailed).element("Condition", condition)
    }

    #[doc(hidden)]
    pub fn write_refusal(refusal: WriteConditionError, key: &str) -> Self {
        match refusal {
            WriteConditionError::Failed(condition) => Self::precondition(condition),
            WriteConditionError::NoSuchKey => Self::no_such_key(key),
        }
    }
}

impl From<InvalidTags> for Error {
    fn from(error: InvalidTags) -> Self {
        let code = match error {
            InvalidTags::Encoding => ErrorCode::InvalidArgument,
            InvalidTags::Document => ErrorCode::MalformedXML,
            InvalidTags::TooMany(_)
            | InvalidTags::Duplicate
            | InvalidTags::Key
            | InvalidTags::Value
            | InvalidTags::System => ErrorCode::InvalidTag,
        };
        Self::with(code, error.to_string())
    }
}

impl From<InvalidObjectLock> for Error {
    fn from(error: InvalidObjectLock) -> Self {
        match error {
            InvalidObjectLock::Malformed(error) => error.into(),
            InvalidObjectLock::Period => Self::new(ErrorCode::InvalidRetentionPeriod),
            InvalidObjectLock::Unsupported(ref element) => {
                Self::with(ErrorCode::NotImplemented, error.to_string()).element("Element", element.as_str())
            }
        }
    }
}

impl From<InvalidLifecycle> for Error {
    fn from(error: InvalidLifecycle) -> Self {
        match error {
            InvalidLifecycle::Malformed(error) => error.into(),
            InvalidLifecycle::Argument(message) => Self::with(ErrorCode::InvalidArgument, message),
            InvalidLifecycle::Request(message) => Self::with(ErrorCode::InvalidRequest, message),
        }
    }
}

impl From<InvalidReplication> for Error {
    fn from(error: InvalidReplication) -> Self {
        match error {
            InvalidReplication::Document(error) => error.into(),
            InvalidReplication::Request(message) => Self::with(ErrorCode::InvalidRequest, message),
            InvalidReplication::NotImplemented(message) => Self::with(ErrorCode::NotImplemented, message),
        }
    }
}

impl From<InvalidAcl> for Error {
    fn from(error: InvalidAcl) -> Self {
        let message = error.to_string();
        match error {
            InvalidAcl::Document => Self::new(ErrorCode::MalformedACLError),
            InvalidAcl::Group(uri) => Self::invalid_argument("Group/URI", &uri, message),
            InvalidAcl::Header(text) => Self::invalid_argument("x-amz-grant", &text, message),
        }
    }
}

impl From<InvalidCors> for Error {
    fn from(error: InvalidCors) -> Self {
        match error {
            InvalidCors::Document(malformed) => malformed.into(),
            _ => Self::with(ErrorCode::InvalidRequest, error.to_string()),
        }
    }
}

impl From<InvalidNotifications> for Error {
    fn from(error: InvalidNotifications) -> Self {
        use InvalidNotifications as Invalid;
        let message = error.to_string();
        let argument = |name, value: &str| Self::invalid_argument(name, value, message.clone());
        match &error {
            Invalid::Document(malformed) => (*malformed).into(),
            Invalid::Arn(receiver, arn) => argument(receiver.elements().1, arn),
            Invalid::Event(event) => argument("Event", event),
            Invalid::FilterName(name) => argument("FilterRule.Name", name),
            Invalid::FilterTwice(name) => argument("FilterRule.Name", name),
            Invalid::SameId(id) => argument("Id", id),
            Invalid::Overlap => Self::with(ErrorCode::InvalidArgument, message),
        }
    }
}

impl From<InvalidWebsite> for Error {
    fn from(error: InvalidWebsite) -> Self {
        match error {
            InvalidWebsite::Document(malformed) => malformed.into(),
            InvalidWebsite::Argument(name, value, message) => Self::invalid_argument(name, &value, message),
            InvalidWebsite::RoutingRule(message) => Self::with(ErrorCode::InvalidRequest, message),
        }
    }
}

impl From<Malformed> for Error {
    fn from(_: Malformed) -> Self {
        Self::new(ErrorCode::MalformedXML)
    }
}
