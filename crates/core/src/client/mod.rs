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

pub mod acme;
mod credentials;
mod dialer;
mod error;
mod http;
pub mod ldap;
mod message;
#[cfg(test)]
mod mock_tests;
mod proxy;
mod region;
mod released;
mod retry;
mod s3;
pub mod s3_documents;
mod s3_request;
pub mod smtp;
pub mod storage;
mod trace_transport;

pub use awc::http::StatusCode;
pub use awc::http::Uri;
pub use credentials::configured_credentials;
pub use credentials::uses_own_credentials;
pub use error::ClientError;
pub use error::ErrorReply;
pub use error::is_transient;
pub use http::HttpClient;
pub use message::BodyStream;
pub use message::BufferedResponse;
pub use message::HeaderList;
pub use message::OutgoingBody;
pub use message::OutgoingRequest;
pub use message::StreamedResponse;
pub use message::byte_range;
pub use message::header;
pub use message::text_header;
pub use retry::Retries;
pub use retry::within;
pub use s3::S3Client;
pub use s3::S3Endpoint;
pub use s3_request::S3Request;
pub use s3_request::UploadedPart;
pub use trace_transport::TraceTransport;
