//! Error documents of IAM and STS, and error codes that differ from those of S3
//! (<https://docs.aws.amazon.com/IAM/latest/APIReference/CommonErrors.html>).

use crate::base::RequestId;
use crate::http::reply::Reply;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::xml::write::Writer;

/// Returns the reply for an error.
pub fn reply(error: &Error, request: RequestId) -> Reply {
    let (status, document) = document(error, request);
    Reply::document(document).with_error_status(status)
}

fn document(error: &Error, request: RequestId) -> (u16, Vec<u8>) {
    let (code, status) = named(error.code);
    let mut writer = Writer::bare(512);
    writer.open_with("ErrorResponse", super::QueryApi::Iam.namespace()).open("Error");
    writer.text("Type", if status < 500 { "Sender" } else { "Receiver" });
    writer.text("Code", code).text("Message", &error.message).close("Error");
    writer.text("RequestId", &request.to_string());
    (status, writer.finish("ErrorResponse"))
}

/// Returns the error code and the HTTP status of IAM and STS.
const fn named(code: ErrorCode) -> (&'static str, u16) {
    match code {
        ErrorCode::InvalidAccessKeyId | ErrorCode::InvalidToken => ("InvalidClientTokenId", 403),
        ErrorCode::ExpiredToken => ("ExpiredToken", 403),
        ErrorCode::AuthorizationHeaderMalformed | ErrorCode::AuthorizationQueryParametersError => {
            ("IncompleteSignature", 400)
        }
        ErrorCode::InternalError => ("ServiceFailure", 500),
        ErrorCode::InvalidURI => ("MalformedQueryString", 400),
        ErrorCode::SlowDown => ("Throttling", 503),
        code => (code.as_str(), code.status()),
    }
}

#[cfg(test)]
#[path = "error_tests.rs"]
mod tests;
