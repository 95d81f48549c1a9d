//! Request body before it is read.

use actix_web::dev;

use super::DecodedBody;
use super::document;
use super::headers;
use super::headers::BodyHeaders;
use crate::auth;
use crate::gateway::Admitted;
use crate::gateway::request::Request;
use crate::gateway::revocation_check::RevocationCheck;
use crate::http::guard::SocketBody;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

/// Unread body of a request. It is read only after the request is authenticated and authorized.
pub struct RequestBody {
    payload: Option<dev::Payload>,
    /// Reader of the same body without a buffer in between.
    socket: Option<SocketBody>,
    body: Option<DecodedBody>,
    /// Progress of a POST form, which is read by `post_object`: bytes of its file, and whether the form was
    /// read to its end.
    form: Option<(u64, bool)>,
    revocation_check: RevocationCheck,
}

impl RequestBody {
    /// Creates the body from the payload of actix.
    pub const fn new(payload: dev::Payload) -> Self {
        Self {
            payload: Some(payload),
            socket: None,
            body: None,
            form: None,
            revocation_check: RevocationCheck::Done,
        }
    }

    /// Lets the end of the body fail if the credentials of the request are revoked until then.
    pub(crate) fn sent_by(&mut self, admitted: &Admitted<'_>) {
        self.revocation_check = admitted.revocation_check();
    }

    /// Reads large pieces of the body from the socket, without a buffer in between.
    #[must_use]
    pub fn with_socket(self, socket: Option<SocketBody>) -> Self {
        Self { socket, ..self }
    }

    /// Returns the raw payload of a POST form, whose signature is in its fields.
    pub fn take_raw(&mut self) -> Result<dev::Payload, Error> {
        self.payload.take().ok_or_else(|| Error::new(ErrorCode::InternalError))
    }

    /// Returns the decoded body of an object or part. The request must contain its length or be sent in
    /// chunks.
    pub fn decode(
        &mut self,
        request: &Request<'_>,
        payload: auth::PayloadVerification,
    ) -> Result<&mut DecodedBody, Error> {
        if !headers::has_body(request) {
            return Err(Error::new(ErrorCode::MissingContentLength));
        }
        self.open(headers::parse_body_headers(request, payload)?)
    }

    /// Reads a document of at most `max` bytes. The document is empty if there is no body.
    pub async fn document(
        &mut self,
        request: &Request<'_>,
        payload: auth::PayloadVerification,
        max: usize,
    ) -> Result<Vec<u8>, Error> {
        document::read(self.open(headers::parse_body_headers(request, payload)?)?, max).await
    }

    /// The same for a document that is not XML.
    pub(crate) async fn text_document(
        &mut self,
        request: &Request<'_>,
        payload: auth::PayloadVerification,
        max: usize,
    ) -> Result<Vec<u8>, Error> {
        self.document(request, payload, max).await.map_err(|error| match error.code {
            ErrorCode::MalformedXML => Error { code: ErrorCode::InvalidRequest, ..error },
            _ => error,
        })
    }

    /// Reads the document of CompleteMultipartUpload. A checksum in the headers is that of the object.
    pub async fn list_of_parts(
        &mut self,
        request: &Request<'_>,
        payload: auth::PayloadVerification,
    ) -> Result<Vec<u8>, Error> {
        let headers = headers::parse_completion_headers(request, payload)?;
        document::read(self.open(headers)?, document::LIST_BYTES_MAX).await
    }

    /// Returns the decoded body that these headers describe.
    #[doc(hidden)]
    pub fn open(&mut self, headers: BodyHeaders) -> Result<&mut DecodedBody, Error> {
        let mut body = DecodedBody::new(self.take_raw()?, headers).with_socket(self.socket.take());
        body.revocation_check = std::mem::take(&mut self.revocation_check);
        Ok(self.body.insert(body))
    }

    /// Sets the progress of a POST form: bytes of its file, and whether the form was read to its end.
    pub const fn set_form_progress(&mut self, received: u64, has_ended: bool) {
        self.form = Some((received, has_ended));
    }

    /// Returns the number of body bytes that were read.
    pub fn received(&self) -> u64 {
        self.form.map_or(0, |(received, _)| received) + self.body.as_ref().map_or(0, DecodedBody::received)
    }

    /// Returns whether the body was read to its end, so that the next request on the connection can follow.
    pub fn is_fully_read(&self, request: &Request<'_>) -> bool {
        let has_none = !request.has("transfer-encoding")
            && request.bytes("content-length").is_none_or(|length| length == b"0");
        has_none
            || self.body.as_ref().is_some_and(DecodedBody::has_ended)
            || self.form.is_some_and(|(_, has_ended)| has_ended)
    }
}
