//! Outgoing HTTP: one client for all requests to other servers, and one S3 client on it.
//!
//! ```text
//!   S3Request ─▶ S3Client (signs) ─▶ HttpClient (keeps connections) ─▶ Dialer (proxy, TLS) ─▶ server
//! ```
//!
//! Invariants:
//! - A body that ends early is an error, never a shorter body.
//! - A [`ClientError`] tells whether another attempt can succeed.
//! - Redirects are not followed, because they could lead to a server that no administrator has named. The S3 client
//!   only changes to another region of the same server or provider.
//! - Errors contain no URL, because the URLs of webhooks and proxies contain secrets. Callers add the place.
//!
//! `ldap` is the client of a directory, and does not use HTTP.
//!
//! This module knows nothing about the store, or about the purpose of a request.

mod credentials;
mod dialer;
mod error;
mod http;
pub(crate) mod ldap;
mod message;
#[cfg(test)]
mod mock_tests;
mod proxy;
mod region;
mod released;
mod retry;
mod s3;
pub(crate) mod s3_documents;
mod s3_request;
pub(crate) mod smtp;
pub(crate) mod storage;
mod trace_transport;

pub(crate) use awc::http::StatusCode;
pub(crate) use awc::http::Uri;
pub(crate) use credentials::configured_credentials;
pub(crate) use credentials::uses_own_credentials;
pub(crate) use error::ClientError;
pub(crate) use error::ErrorReply;
pub(crate) use error::is_transient;
pub use http::HttpClient;
pub use message::BodyStream;
pub use message::BufferedResponse;
pub(crate) use message::HeaderList;
pub use message::OutgoingBody;
pub use message::OutgoingRequest;
pub use message::StreamedResponse;
pub(crate) use message::byte_range;
pub use message::header;
pub(crate) use message::text_header;
pub(crate) use retry::Retries;
pub(crate) use retry::within;
pub use s3::S3Client;
pub use s3::S3Endpoint;
pub use s3_request::S3Request;
pub(crate) use s3_request::UploadedPart;
pub use trace_transport::TraceTransport;
