//! Moves the data of another server here: settings, identities, and all versions of all objects.
//!
//! A source is a running S3 server or the disks of a MinIO server. `source` has the types that describe its data.

pub mod bucket;
mod checksum;
pub mod compare;
pub mod copy;
pub mod disk_source;
pub mod disks;
mod hidden_keys;
pub mod identities;
pub(crate) mod identity_entries;
pub mod identity_plan;
pub mod key_versions;
mod listing;
pub(crate) mod minio_deployment;
pub mod pass;
mod s3_settings;
pub mod s3_source;
pub mod server;
mod setting_documents;
pub mod source;
pub mod sources;
pub(crate) mod space;
