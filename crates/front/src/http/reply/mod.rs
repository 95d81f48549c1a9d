//! Reply to a request: status, headers and body.

pub mod stream;

use std::pin::Pin;

use actix_web::http::StatusCode;
use actix_web::http::header;
use actix_web::http::header::HeaderMap;
use actix_web::http::header::HeaderName;
use actix_web::http::header::HeaderValue;
use bytes::Bytes;
use futures_util::Stream;
use serde::Serialize;

use crate::base::VersionId;
use crate::gateway::request::latin1_bytes;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::store::ObjectReader;

/// Reply to a request.
pub struct Reply {
    /// HTTP status.
    pub status: StatusCode,
    /// Reply headers.
    pub headers: HeaderMap,
    /// Reply body.
    pub body: ReplyBody,
}

/// Body of a reply.
pub enum ReplyBody {
    /// No body.
    Empty,
    /// Small body in memory.
    Bytes(Vec<u8>),
    /// Data of an object.
    Object(ObjectReader),
    /// Stream, with its length if that is known. An error breaks off the reply.
    Stream(Option<u64>, Pin<Box<dyn Stream<Item = Result<Bytes, Error>>>>),
    /// No body, but the length that a GET would return: the reply to HEAD.
    Length(u64),
}

impl ReplyBody {
    /// Returns a body that keeps `reservation` until the client has taken most of the document.
    pub(crate) fn holding(document: Vec<u8>, reservation: impl Sized + 'static) -> Self {
        const PIECE_BYTES: usize = 64 << 10;
        let (length, mut rest) = (document.len() as u64, Bytes::from(document));
        let pieces = std::iter::from_fn(move || {
            let _held = &reservation;
            (!rest.is_empty()).then(|| Ok(rest.split_to(rest.len().min(PIECE_BYTES))))
        });
        Self::Stream(Some(length), Box::pin(futures_util::stream::iter(pieces)))
    }
}

impl Reply {
    /// Creates a reply without a body.
    pub fn empty(status: StatusCode) -> Self {
        // The reply to a deletion has few headers, and room for one header takes 240 bytes.
        let headers = if status == StatusCode::NO_CONTENT { 7 } else { 14 };
        Self { status, headers: HeaderMap::with_capacity(headers), body: ReplyBody::Empty }
    }

    /// Creates a 200 reply with a small body.
    #[doc(hidden)]
    pub fn bytes(content_type: &'static str, body: Vec<u8>) -> Self {
        let mut reply = Self::empty(StatusCode::OK);
        reply.headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
        reply.body = ReplyBody::Bytes(body);
        reply
    }

    /// Creates a 200 reply with an XML document.
    pub fn document(document: Vec<u8>) -> Self {
        Self::bytes("application/xml", document)
    }

    /// Creates a 200 reply with a JSON document.
    #[doc(hidden)]
    pub fn json(document: &impl Serialize) -> Self {
        // Serialization into memory fails only for types that cannot be serialized at all.
        Self::bytes("application/json", serde_json::to_vec(document).unwrap_or_default())
    }

    /// Creates a reply that has a `Location` header and no body.
    pub(crate) fn located(status: StatusCode, location: &str) -> Self {
        let mut reply = Self::empty(status);
        reply.set("location", location);
        reply
    }

    /// Sets the status of an error.
    pub(crate) fn with_error_status(self, status: u16) -> Self {
        Self { status: StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR), ..self }
    }

    /// Creates a reply without a body that has the status of an error code.
    pub(crate) fn of_error(code: ErrorCode) -> Self {
        Self::empty(StatusCode::OK).with_error_status(code.status())
    }

    /// Sets a header. The value is created by the server or was a header of a request, so it is valid.
    pub fn set(&mut self, name: &'static str, value: &str) {
        self.set_named(HeaderName::from_static(name), value);
    }

    /// Sets a header if there is a value.
    pub fn set_optional(&mut self, name: &'static str, value: Option<&str>) {
        if let Some(value) = value {
            self.set(name, value);
        }
    }

    /// Sets `x-amz-version-id` if the bucket has versions.
    #[must_use]
    pub fn of_version(mut self, version: Option<VersionId>) -> Self {
        if let Some(version) = version {
            self.set("x-amz-version-id", &version.to_string());
        }
        self
    }

    /// Sets a header by its parsed name. `value` has one `char` for each byte.
    pub fn set_named(&mut self, name: HeaderName, value: &str) {
        self.set_owned(name, latin1_bytes(value).into_owned());
    }

    /// Sets a header without copying its value.
    pub fn set_owned(&mut self, name: HeaderName, value: impl Into<Bytes>) {
        match HeaderValue::from_maybe_shared(value.into()) {
            Ok(value) => {
                self.headers.insert(name, value);
            }
            // `extract` checks all values, so this indicates a bug or a damaged row.
            Err(_) => {
                tracing::error!(%name, "a stored value is not a valid header value; the header was omitted")
            }
        }
    }
}
