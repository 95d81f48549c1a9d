//! Types of the S3 protocol: names, operations, error codes, checksums, ranges, conditions, access control
//! lists, tags and XML documents.
//!
//! The module contains only values and pure functions. It does no I/O, and does not depend on HTTP types or
//! storage. Every value is valid: a [`name::BucketName`] cannot contain a name that S3 would reject.

pub mod access_log;
pub mod acl;
pub mod checksum;
pub mod condition;
pub mod configuration;
pub mod continuation_token;
pub mod cors;
mod crc;
pub mod date;
pub mod document;
pub mod encoded_word;
pub mod encryption;
pub mod error;
pub mod error_code;
mod error_conversions;
pub mod etag;
pub mod event;
pub mod event_match;
pub mod host;
pub mod inventory;
pub mod lifecycle;
pub mod logging;
pub mod name;
pub mod notification;
pub mod object_lock;
pub mod operation;
mod outline;
pub mod ownership;
pub mod public_access;
pub mod range;
pub mod replication;
pub mod schema;
mod stored;
pub mod tagging;
pub mod target;
pub mod version_list;
pub mod versioning;
pub mod website;
pub mod xml;

/// Value of `x-amz-id-2` and `HostId`, which identify the server.
pub const HOST_ID: &str = "holdall";

/// `User-Agent` of the requests that this server sends.
pub const USER_AGENT: &str = "Holdall";

/// Returns whether a `User-Agent` is that of `mc` or of one of MinIO's libraries.
pub fn is_minio_client(user_agent: &str) -> bool {
    user_agent.starts_with("MinIO (")
}
