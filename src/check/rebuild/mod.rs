//! `holdall check --rebuild-metadata`: the last resort when no metadata replica is left. Creates new rows
//! from the owner sections of the part files.
//!
//! The rebuild restores every object in a part file or in a pack, with bucket, key, length, ETag, headers, user
//! metadata, storage class, owner, date and checksum. It also restores every part of a multipart upload, as a
//! part of an open upload. [`MISSING`] and `MISSING_SETTINGS` list what part files do not contain.
//!
//! Invariants:
//! - No part file is changed, and no metadata is deleted. Old metadata is moved to `meta.lost-<n>` after the new rows are complete and durable. If the rebuild is interrupted before that, nothing has changed and it can run again.
//! - If several part files have the same key, the newest one gets it, and the others go to a bucket of their own. Part files do not record deletions, so recently deleted objects may come back.
//! - Transactions write all rows, including references, counters, and repair rows for blobs with missing copies.

mod archive;
mod batch;
mod finish;
mod packs;
mod place;
mod recovered;
mod scan;

use serde::Serialize;

use super::ProgressReporter;
use super::findings::Findings;
use super::open;
use super::replicas;
use crate::server::Error;
use holdall_core::config::Config;
use holdall_core::sys::entropy::SystemEntropy;

use batch::RowBatch;
use place::Database;
use scan::FoundBlob;

pub use place::Plan;

/// Data that part files do not contain, so a rebuild cannot restore it.
pub const MISSING: [&str; 7] = [
    "objects and last parts up to the inline limit (storage.inline_limit, by default 64 KiB, or 4 KiB with a parity): they were only in the \
     metadata, and their number is unknown",
    "buckets without an object in its own part file, the configuration of all buckets, and their regions",
    "objects that were copied on the server: their content comes back under the key that it was first written for, even \
     if that object was deleted",
    "which uploads were completed, with which parts: parts come back as open uploads, or with --include-uploads as objects \
     of all parts that are numbered without a gap; the last parts may be missing",
    "deletions: an object that was deleted or overwritten recently may come back, if its part file or its pack still exists",
    "settings, cursors and queues of jobs",
    "checksums of objects that the first release wrote",
];

/// Versions and settings that a rebuild cannot restore either. They are apart, because the length of [`MISSING`] is public.
pub(crate) const MISSING_SETTINGS: [&str; 10] = [
    "archived objects, unless this command has the `archive.*` settings of the server",
    "appends up to the inline limit: the object ends before the first of them. Of an append from before format 14, only the \
     appended bytes come back, as if they were the object",
    "renames: an object comes back under the key that it was written for",
    "object locks: no object keeps its retention or its legal hold, so clients can delete it",
    "the trash: the objects in it come back into their buckets, unless a newer part file has the same key",
    "with a parity, the refusal of a small upload by a condition or quota: it can come back as the newest part file of its key",
    "tags and ACLs of objects, the schedules of backups, and the standby",
    "versions: each key gets only its newest part file, without a version id, even if a delete marker of any age hid it; the \
     older ones go to a new bucket recovered-…",
    "users, groups, roles, policies and access keys",
    "the compression setting of each bucket: set it again with `holdall bucket compression`; compressed objects stay readable",
];

/// Options of a rebuild.
#[derive(Debug, Clone, Copy, Default)]
pub struct RebuildOptions {
    /// Create objects from uploads whose parts are numbered from 1 without a gap, if no other object has the
    /// key.
    pub include_uploads: bool,
}

/// Result of a rebuild.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Rebuilt {
    /// Part files that were read.
    pub files: u64,
    /// Part files that are damaged or unreadable.
    pub bad_files: u64,
    /// Blobs without a readable owner section in any copy.
    pub unknown_blobs: u64,
    /// Buckets.
    pub buckets: u64,
    /// Objects.
    pub objects: u64,
    /// Total size of the objects in bytes.
    pub bytes: u64,
    /// Blobs that were replaced by a newer one with the same key.
    pub superseded: u64,
    /// Objects that were set aside because their bucket was deleted and created again later.
    pub in_deleted_buckets: u64,
    /// Uploads that are open again.
    pub open_uploads: u64,
    /// Open uploads with a gap in the part numbers: the missing parts were small, or never uploaded.
    pub uploads_with_gaps: u64,
    /// Uploads that became objects.
    pub uploads_as_objects: u64,
    /// Blobs in the repair queue.
    pub short_of_copies: u64,
    /// Examples of uploads that became objects. They may have fewer parts than the original, or may never
    /// have been completed.
    pub assumed: Vec<String>,
    /// Examples of skipped data.
    pub left_out: Vec<String>,
    /// Old metadata that was moved aside, with its new path.
    pub moved: Vec<(std::path::PathBuf, std::path::PathBuf)>,
}

/// Maximum number of examples in [`Rebuilt::left_out`].
const LEFT_OUT_MAX: usize = 100;
/// Maximum number of examples in [`Rebuilt::assumed`].
const ASSUMED_MAX: usize = 1000;

impl Rebuilt {
    fn assume(&mut self, what: impl FnOnce() -> String) {
        if self.assumed.len() < ASSUMED_MAX {
            self.assumed.push(what());
        }
    }

    fn leave_out(&mut self, what: impl FnOnce() -> String) {
        if self.left_out.len() < LEFT_OUT_MAX {
            self.left_out.push(what());
        }
    }
}

/// Returns what a rebuild would do. Changes nothing.
///
/// # Errors
/// A server is running, or no volume is present.
pub fn plan(config: &Config) -> Result<Plan, Error> {
    let opened = open::open(&config.storage.volumes)?;
    let mut ignored = Findings::new(0);
    let cache_bytes = config.memory.cache_bytes();
    let (usable, _) = replicas::open(&opened.replicas, opened.deployment, cache_bytes, &mut ignored);
    let usable = usable.into_iter().map(|replica| (replica.path, replica.commit.number)).collect();
    Ok(Plan { usable, ..Plan::of(&opened) })
}

/// Rebuilds the metadata.
///
/// # Errors
/// A server is running, no volume is present, or the new metadata cannot be written. In all these cases the
/// old metadata is unchanged.
pub fn run(
    config: &Config,
    options: RebuildOptions,
    progress: &dyn ProgressReporter,
) -> Result<Rebuilt, Error> {
    let mut opened = open::open_for_change(&config.storage.volumes)?;
    let plan = Plan::of(&opened);
    let database = Database::create(&plan, config)?;
    let mut rebuilt = Rebuilt::default();
    let mut batch = RowBatch::new(&database.meta, opened.copies(config.storage.copies()));
    progress.stage("part files", 256);
    let (send, receive) = std::sync::mpsc::sync_channel::<scan::Shard>(1);
    let mut found_packs = Vec::new();
    std::thread::scope(|scope| {
        // A second thread reads the next directory while this one writes rows.
        scope.spawn(|| scan::run(&opened.volumes, send));
        for shard in receive {
            rebuilt.files += shard.files;
            rebuilt.bad_files += shard.bad.len() as u64;
            rebuilt.unknown_blobs += shard.unknown.len() as u64;
            for what in shard.bad.into_iter().chain(shard.unknown) {
                rebuilt.leave_out(|| what);
            }
            batch.add(shard.blobs, &mut rebuilt)?;
            found_packs.extend(shard.packs);
            progress.advance(1);
        }
        Ok::<(), Error>(())
    })?;
    packs::run(&mut batch, &opened.volumes, found_packs, progress, &mut rebuilt)?;
    archive::run(&mut batch, options, config, progress, &mut rebuilt)?;
    finish::run(batch, options, config, &SystemEntropy, progress, &mut rebuilt)?;
    let complete = database.close(opened.deployment, &mut rebuilt)?;
    rebuilt.moved = place::put_in_place(&mut opened, &plan, &complete)?;
    Ok(rebuilt)
}
