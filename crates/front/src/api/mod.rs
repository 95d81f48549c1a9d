//! The APIs of the server, one folder for each: S3, IAM and STS, WebDAV, the admin calls of MinIO, and the admin API.
//!
//! An API reads the inputs of a request, calls `ops` or `iam`, and writes the reply. `server` gives each API its
//! listener. No API knows how objects are stored.

pub mod admin;
pub mod iam;
pub mod minio;
pub mod s3;
pub mod webdav;

#[cfg(test)]
mod tests;
