//! Reads the part files of all volumes, one of 256 directories at a time.
//!
//! Blob ids are random, so a directory contains about a 256th of all blobs. This limits the memory.

use std::sync::Arc;

use holdall_core::base::BlobId;
use holdall_engines::volume::Error;
use holdall_engines::volume::PartName;
use holdall_engines::volume::ShardId;
use holdall_engines::volume::Volume;
use holdall_store::store::BlobFiles;

/// Part files of one volume that are opened in parallel. A disk answers several small reads in the time of
/// one.
const READERS: usize = 4;

/// A copy or a shard of a blob.
pub(super) struct Copy<T> {
    pub(super) blob: BlobId,
    /// `None` for a copy.
    pub(super) shard: Option<ShardId>,
    /// Index of its volume.
    pub(super) volume: usize,
    /// Data from the part file, or the reason why the copy is not valid.
    pub(super) summary: Result<T, String>,
}

impl<T> Copy<T> {
    /// Returns the name of the file.
    pub(super) const fn name(&self) -> PartName {
        PartName { blob: self.blob, shard: self.shard }
    }
}

/// Returns the valid ones among the files of one blob.
pub(super) fn valid_files<T>(volumes: &[Arc<Volume>], copies: &[Copy<T>]) -> BlobFiles {
    let valid = copies.iter().filter(|copy| copy.summary.is_ok());
    BlobFiles(valid.map(|copy| (volumes[copy.volume].id(), copy.name())).collect())
}

/// Part files of one directory on all volumes.
pub(super) struct Directory<T> {
    /// Copies, ordered by blob and then by volume.
    pub(super) copies: Vec<Copy<T>>,
    /// Indexes of volumes whose directory cannot be read, with the error.
    pub(super) unreadable: Vec<(usize, Error)>,
    /// Files that are not part files, with the index of their volume.
    pub(super) unknown_files: Vec<(usize, String)>,
}

/// Function that reads the required data of a part file.
pub(super) type Inspect<'a, T> = &'a (dyn Fn(&Volume, PartName) -> Result<T, Error> + Sync);

/// Reads the part files of the directory `first`. With `one_by_one`, it reads them in the order of their
/// names, which is faster if all blocks are read.
pub(super) fn read_directory<T: Send>(
    volumes: &[Arc<Volume>],
    first: u8,
    one_by_one: bool,
    inspect: Inspect<'_, T>,
) -> Directory<T> {
    let mut directory = Directory { copies: Vec::new(), unreadable: Vec::new(), unknown_files: Vec::new() };
    let mut listed = Vec::with_capacity(volumes.len());
    for (number, volume) in volumes.iter().enumerate() {
        let names = volume.names(first).unwrap_or_else(|error| {
            directory.unreadable.push((number, error));
            Vec::new()
        });
        let mut blobs = Vec::with_capacity(names.len());
        for name in names {
            match PartName::parse(&name) {
                Some(name) if name.blob.as_bytes()[0] == first => blobs.push(name),
                _ => directory.unknown_files.push((number, format!("{first:02x}/{name}"))),
            }
        }
        blobs.sort_unstable();
        listed.push(blobs);
    }
    directory.copies = inspect_all(volumes, &listed, if one_by_one { 1 } else { READERS }, inspect);
    directory.copies.sort_unstable_by_key(|copy| (copy.blob, copy.volume));
    directory
}

fn inspect_all<T: Send>(
    volumes: &[Arc<Volume>],
    listed: &[Vec<PartName>],
    readers: usize,
    inspect: Inspect<'_, T>,
) -> Vec<Copy<T>> {
    let read = |number: usize, blobs: &[PartName]| -> Vec<Copy<T>> {
        let volume = &volumes[number];
        let copy = |name: &PartName| {
            let summary = inspect(volume, *name).map_err(|error| error.to_string());
            Copy { blob: name.blob, shard: name.shard, volume: number, summary }
        };
        blobs.iter().map(copy).collect()
    };
    let read = &read;
    std::thread::scope(|scope| {
        let mut running = Vec::new();
        for (number, blobs) in listed.iter().enumerate() {
            for share in blobs.chunks(blobs.len().div_ceil(readers).max(1)) {
                running.push(scope.spawn(move || read(number, share)));
            }
        }
        running.into_iter().flat_map(|thread| thread.join().unwrap_or_default()).collect()
    })
}

/// Returns the path of a part file.
pub(super) fn path_of<T>(volumes: &[Arc<Volume>], copy: &Copy<T>) -> String {
    volumes[copy.volume].path(copy.name()).display().to_string()
}
