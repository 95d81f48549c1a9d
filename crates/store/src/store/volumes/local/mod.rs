//! Storage engine for one machine: metadata in RocksDB, part files on local volumes.
//!
//! The store reaches RocksDB and part files only through this module. Data in memory is returned on the
//! calling thread. Work that may wait for a disk runs on the thread pool of the volume or metadata replica.

mod copies;
mod create;
mod create_shards;
mod free_space;
mod lag;
mod latency;
mod locations;
mod metadata;
mod open_blob;
mod open_part;
mod open_shards;
mod parts;
mod pool;
mod recode;
mod repair;
mod scrub;
mod shard_reads;
mod sink;
mod slot;
mod volume_map;

pub use locations::BlobFiles;
pub(in crate::store) use locations::files_at;
pub(in crate::store) use metadata::LocalMetadata;
pub(in crate::store) use open_blob::OpenBlob;
pub(in crate::store) use parts::AT_ONCE_BYTES;
pub(in crate::store) use parts::LocalPartFiles;
pub(in crate::store) use pool::VolumePool;
pub use recode::RecodeOutcome;
pub(in crate::store) use repair::RepairRequest;
pub(in crate::store) use repair::temporary_id;
pub(in crate::store) use scrub::FileVerdict;
pub(in crate::store) use sink::Sink;
pub(in crate::store) use sink::Writes;
pub(in crate::store) use sink::Written;
#[cfg(test)]
pub(in crate::store) use slot::LAG_MAX;
pub(in crate::store) use slot::VolumeSlot;
pub(in crate::store) use volume_map::PlacementRules;
pub(in crate::store) use volume_map::VolumeMap;
