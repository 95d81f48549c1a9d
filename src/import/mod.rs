//! Moves the data of another server here: settings, identities, and all versions of all objects.
//!
//! A source is a running S3 server or the disks of a MinIO server. `source` has the types that describe its data.

pub mod bucket;
pub mod compare;
pub mod copy;
pub mod disk_source;
pub mod disks;
pub mod identities;
pub(crate) mod identity_entries;
pub mod identity_plan;
pub mod key_versions;
pub mod pass;
pub mod s3_source;
pub mod server;
pub mod source;
pub mod sources;
