//! Blobs: the content of objects in part files. These modules stage, read, verify, repair and delete blobs.
//!
//! Requests use [`BlobStore`], and background jobs use [`BlobMaintenance`].

pub(super) mod active_reads;
mod balance;
pub(super) mod blob_locks;
pub(super) mod byte_source;
pub(super) mod census;
mod census_rows;
mod compressed_read;
mod damage_report;
pub(super) mod damaged;
pub(super) mod digest;
pub(super) mod downloads;
pub(super) mod encryption;
pub(super) mod frame_decoder;
pub(super) mod frame_encoder;
mod hash_backlog;
pub(super) mod hashers;
pub(super) mod incomplete_orphans;
mod inline_read;
pub(super) mod md5;
pub(super) mod packs;
pub(super) mod part_scrub;
pub(super) mod part_sweep;
pub(super) mod protection;
pub(super) mod read;
pub(super) mod reclaim;
pub(super) mod recode;
pub(super) mod redundancy;
pub(super) mod repair;
pub(super) mod reply;
pub(super) mod row_check;
pub(super) mod scrub;
pub(super) mod stage;
mod stage_inline;
pub(super) mod suspect_blobs;
mod sweep;
pub(crate) mod uncommitted_blobs;
mod upload_compression;

use crate::store::Store;

/// Maintenance of blobs for background jobs: reclaim, sweep, scrub, census and repair.
#[derive(Clone, Copy)]
pub struct BlobMaintenance<'a> {
    pub(in crate::store) store: &'a Store,
}

/// Content of objects: stages request bodies and opens objects for reading.
#[derive(Clone, Copy)]
pub struct BlobStore<'a> {
    pub(in crate::store) store: &'a Store,
}
