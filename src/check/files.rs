//! Reads the part files of all volumes, one of 256 directories at a time.
//!
//! Blob ids are random, so a directory contains about a 256th of all blobs. This limits the memory.

use std::sync::Arc;

use crate::base::BlobId;
use crate::volume::Error;
use crate::volume::Volume;

/// Part files of one volume that are opened in parallel. A disk answers several small reads in the time of
/// one.
const READERS: usize = 4;

/// A copy of a blob.
pub(super) struct Copy<T> {
    pub(super) blob: BlobId,
    /// Index of its volume.
    pub(super) volume: usize,
    /// Data from the part file, or the reason why the copy is not valid.
    pub(super) summary: Result<T, String>,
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
pub(super) type Inspect<'a, T> = &'a (dyn Fn(&Volume, BlobId) -> Result<T, Error> + Sync);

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
            match name.parse::<BlobId>() {
                Ok(blob) if blob.as_bytes()[0] == first && blob.to_string() == name => blobs.push(blob),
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
    listed: &[Vec<BlobId>],
    readers: usize,
    inspect: Inspect<'_, T>,
) -> Vec<Copy<T>> {
    let read = |number: usize, blobs: &[BlobId]| -> Vec<Copy<T>> {
        let volume = &volumes[number];
        let copy = |blob: &BlobId| {
            let summary = inspect(volume, *blob).map_err(|error| error.to_string());
            Copy { blob: *blob, volume: number, summary }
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

/// Returns the path of a copy.
pub(super) fn path_of(volume: &Volume, blob: BlobId) -> String {
    let shard = format!("{:02x}", blob.as_bytes()[0]);
    volume.root().join("blobs").join(shard).join(blob.to_string()).display().to_string()
}
