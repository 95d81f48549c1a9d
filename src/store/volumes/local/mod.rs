//! Storage engine for one machine: metadata in RocksDB, part files on local volumes.
//!
//! The store reaches RocksDB and part files only through this module. Data in memory is returned on the
//! calling thread. Work that may wait for a disk runs on the thread pool of the volume or metadata replica.

mod copies;
mod create;
mod free_space;
mod lag;
mod latency;
mod metadata;
mod open_part;
mod parts;
mod sink;
mod slot;
mod volume_map;

pub(in crate::store) use copies::CopyState;
pub(in crate::store) use copies::NewCopy;
pub(in crate::store) use metadata::LocalMetadata;
pub(in crate::store) use open_part::OpenPart;
pub(in crate::store) use parts::AT_ONCE_BYTES;
pub(in crate::store) use parts::LocalPartFiles;
pub(in crate::store) use sink::Sink;
pub(in crate::store) use sink::Writes;
pub(in crate::store) use slot::VolumeFailure;
pub(in crate::store) use slot::VolumeSlot;
pub(in crate::store) use volume_map::VolumeMap;
