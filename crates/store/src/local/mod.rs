//! The local volumes of one machine: metadata in RocksDB, part files, and the membership of the volumes.
//!
//! The store reaches RocksDB and part files only through this module. Data in memory is returned on the
//! calling thread. Work that may wait for a disk runs on the thread pool of the volume or metadata replica.

mod copies;
mod create;
mod create_shards;
pub(crate) mod deployment;
mod free_space;
mod lag;
mod latency;
mod locations;
pub(crate) mod membership;
mod metadata;
mod new_blob;
mod open_blob;
mod open_part;
mod open_shards;
mod packs;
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
pub(crate) use locations::files_at;
pub(crate) use metadata::LocalMetadata;
pub(crate) use new_blob::NewBlob;
pub(crate) use new_blob::StoredLength;
pub(crate) use packs::Extracted;
pub(crate) use packs::OpenContent;
pub(crate) use packs::PackReader;
pub use packs::entry_of;
pub use packs::place_of;
pub(crate) use parts::AT_ONCE_BYTES;
pub(crate) use parts::LocalPartFiles;
pub(crate) use pool::VolumePool;
pub use recode::RecodeOutcome;
pub(crate) use repair::RepairRequest;
pub use repair::outcome::RepairOutcome;
pub use repair::outcome::RepairSummary;
pub(crate) use repair::temporary_id;
pub(crate) use scrub::FileVerdict;
pub(crate) use sink::Sink;
pub(crate) use sink::Writes;
pub(crate) use sink::Written;
pub(crate) use slot::LAG_MAX;
pub(crate) use slot::VolumeSlot;
pub(crate) use volume_map::PlacementRules;
pub(crate) use volume_map::VolumeMap;
