//! Part files in the storage of another system: a bucket of an S3 server, or a pool of a Ceph cluster.
//!
//! ```text
//!   upload ─▶ buffers of 512 KiB ─▶ pieces of about 4 MiB ─▶ <blob>.0, <blob>.1, …
//!                                   last piece and tail   ─▶ <blob>, written last
//!
//!   download ◀─ verified blocks ◀─ one transfer for each piece, several ahead
//! ```
//!
//! Downloads from the archive use the same code ([`download`]). All requests pass [`health`], which notices outages.
//!
//! Invariants:
//! - The pieces in order are a part file, byte for byte. [`format`] describes the header of the last object.
//! - The last object is written when all others are durable. So a part without it is incomplete, and has no data.
//! - Each block is verified when it is read. Truncated, damaged or replaced objects are never returned as data.
//! - Pieces are numbered without gaps, and deleted from the last to the first. So an interrupted deletion can continue, and only the sweep lists names.
//! - Only pieces that are sent or deleted at the same time can be missing before an existing one.
//! - An upload that waits for a buffer holds none that could be sent.

mod ceph;
mod connection;
mod download;
#[cfg(test)]
mod download_tests;
mod format;
#[cfg(feature = "hdfs")]
mod hdfs;
mod health;
#[cfg(test)]
mod health_tests;
mod listing;
mod mark_object;
mod opening;
mod part;
mod part_files;
mod recent_parts;
mod sink;
#[cfg(test)]
pub(super) mod tests;
mod transfer;
mod watched;

pub use ceph::CephPool;
pub use ceph::CephStorage;
pub(super) use download::RemoteDownload;
pub(super) use format::ObjectRange;
#[cfg(feature = "hdfs")]
pub use hdfs::HdfsStorage;
pub use listing::PartListing;
pub(in crate::store) use listing::blob_of_name;
pub(super) use opening::PartLocation;
pub(super) use opening::PartOpener;
pub use part::RemotePart;
pub use part_files::RemotePartFiles;
pub use sink::RemoteSink;

pub use crate::client::storage::RemoteChunks;
pub use crate::client::storage::RemoteFuture;
pub use crate::client::storage::RemoteStorage;
