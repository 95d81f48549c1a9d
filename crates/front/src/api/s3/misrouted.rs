//! Requests that contradict their route. Their client has put the bucket into a host name that the server does not know as one,
//! so the path has a segment too few, and the request would be served as another operation.

use crate::gateway::request::Request;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;
use crate::s3::target::Route;

/// Advice for the sender of such a request.
pub(in crate::api::s3) const ADVICE: &str = "If the host name contains the bucket, switch the client to path-style addresses, or add the domain to the setting s3.domains.";

/// Values of `x-id` that name an operation on an object. SDKs add this parameter to say which operation they mean.
const OBJECT_OPERATIONS: [&str; 9] = [
    "AbortMultipartUpload",
    "CopyObject",
    "DeleteObject",
    "GetObject",
    "ListParts",
    "PutObject",
    "RenameObject",
    "UploadPart",
    "UploadPartCopy",
];

/// Refuses a request without a key that has a header or parameter of an operation further down the path.
pub(super) fn refuse(request: &Request<'_>, route: &Route) -> Result<(), Error> {
    let (parameters, headers): (&[&str], &[&str]) = match route.operation {
        Operation::ListBuckets => (&["list-type", "start-after", "fetch-owner"], &[]),
        Operation::CreateBucket => {
            (&["partNumber"], &["x-amz-copy-source", "x-amz-rename-source", "x-amz-write-offset-bytes"])
        }
        Operation::DeleteBucket => (&["versionId", "partNumber"], &[]),
        Operation::ListObjects => (&["versionId", "partNumber"], &[]),
        _ => return Ok(()),
    };
    let parameter = parameters
        .iter()
        .copied()
        .find(|name| request.query.peek(name).is_some_and(|value| !value.is_empty()));
    let header = || request.names().find(|name| headers.contains(name));
    let named = || request.query.peek("x-id").filter(|name| OBJECT_OPERATIONS.contains(name));
    let Some(sign) = parameter.or_else(header).or_else(named) else { return Ok(()) };
    let message = format!(
        "The path of this request is that of {}, which contradicts {sign}. {ADVICE}",
        route.operation.name()
    );
    Err(Error::with(ErrorCode::InvalidRequest, message))
}
