//! The answers in which AWS and MinIO differ, and on which programs for each of them rely. Operations keep what a client has
//! sent with full precision; the dialect of AWS converts it at the edge.

use actix_web::http::header::HeaderName;

use crate::base::AccountId;
use crate::base::Timestamp;
use crate::gateway::request::Request;
use crate::gateway::request::latin1_bytes;
use crate::http::reply::Reply;
use crate::s3::USER_AGENT;
use crate::s3::encoded_word;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::is_minio_client;
use crate::s3::operation::Operation;

/// Header with the id of the key of SSE-KMS.
pub(super) const KEY_ID: HeaderName = HeaderName::from_static("x-amz-server-side-encryption-aws-kms-key-id");

/// The server whose answers a client gets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Dialect {
    Aws,
    /// For all clients of a server that replaces MinIO, for MinIO's own clients, and for another Holdall, which copies exactly.
    Minio,
}

impl Dialect {
    pub(super) fn of(request: &Request<'_>, is_like_minio: bool) -> Self {
        let agent =
            request.bytes("user-agent").and_then(|agent| std::str::from_utf8(agent).ok()).unwrap_or_default();
        if is_like_minio || is_minio_client(agent) || agent == USER_AGENT { Self::Minio } else { Self::Aws }
    }

    /// Converts the date of a listed object. AWS lists whole seconds, as in the header `Last-Modified`.
    pub(super) const fn listed_date(self, date: Timestamp) -> Timestamp {
        match self {
            Self::Aws => Timestamp::from_secs(date.as_secs()),
            Self::Minio => date,
        }
    }

    /// Returns the common prefix that a listing skips because its marker lies inside it. MinIO lists that prefix again.
    pub(super) fn skipped_prefix(
        self,
        marker: &str,
        prefix: &str,
        delimiter: Option<&str>,
    ) -> Option<String> {
        let delimiter = delimiter.filter(|_| self == Self::Aws)?;
        let (folder, rest) = marker.strip_prefix(prefix)?.split_once(delimiter)?;
        (!rest.is_empty()).then(|| [prefix, folder, delimiter].concat())
    }

    /// Converts the user metadata of a new object. AWS stores text that is not ASCII as an encoded word. Values for which
    /// `is_text` holds come from a form or a query; the others come from headers, whose bytes stay unless they are such a word.
    pub(super) fn convert_metadata(self, metadata: &mut [(String, String)], is_text: impl Fn(&str) -> bool) {
        for (name, value) in metadata.iter_mut().filter(|_| self == Self::Aws) {
            let text = if is_text(name) {
                String::from_utf8(latin1_bytes(value).into_owned()).ok()
            } else {
                // A header cannot carry outer spaces.
                encoded_word::decode(value).filter(|text| text.trim_ascii() == text)
            };
            if let Some(text) = text {
                *value = encoded_word::encode(&text).into_owned();
            }
        }
    }

    /// Converts the id of a key in a reply. AWS returns an ARN, which names the same key in a request.
    pub(super) fn convert_key_id(self, reply: &mut Reply, region: &str) {
        let id = reply.headers.get(KEY_ID).and_then(|id| id.to_str().ok());
        if let Some(id) = id.filter(|id| self == Self::Aws && !id.starts_with("arn:")) {
            let kind = if id.starts_with("alias/") { "" } else { "key/" };
            let arn = format!("arn:aws:kms:{region}:{}:{kind}{id}", AccountId::MAIN);
            reply.set_named(KEY_ID, &arn);
        }
    }

    /// Converts the error of an operation.
    pub(super) fn convert_error(self, request: &Request<'_>, operation: Operation, error: Error) -> Error {
        use Operation as O;
        let is_marker =
            || error.headers.iter().any(|(name, value)| *name == "x-amz-delete-marker" && value == "true");
        match (operation, error.code) {
            _ if self == Self::Minio => error,
            (
                O::GetObjectTagging | O::PutObjectTagging | O::DeleteObjectTagging | O::PutObjectAcl,
                ErrorCode::NoSuchKey,
            ) if is_marker() => {
                let refusal = Error::new(ErrorCode::MethodNotAllowed)
                    .element("Method", request.method)
                    .element("ResourceType", "DeleteMarker");
                Error { headers: error.headers, ..refusal }.header("allow", "DELETE")
            }
            // AWS refuses every write with both conditions. Here it is made if both hold.
            (
                O::PutObject | O::CopyObject | O::CompleteMultipartUpload,
                ErrorCode::NoSuchKey | ErrorCode::PreconditionFailed,
            ) if request.has("if-match") && request.has("if-none-match") => {
                Error::not_implemented("Header", "If-Match,If-None-Match")
            }
            _ => error,
        }
    }
}
