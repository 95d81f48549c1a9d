//! Reads the owner sections of all part files, one directory at a time on all volumes in parallel.

use std::sync::Arc;
use std::sync::mpsc::SyncSender;

use crate::check::files;
use crate::check::files::Copy;
use holdall_core::base::BlobId;
use holdall_core::base::Md5Digest;
use holdall_core::base::Timestamp;
use holdall_core::crypto::opened_bytes;
use holdall_engines::meta::records::BlobLocation;
use holdall_engines::meta::records::BlobOwner;
use holdall_engines::volume::Error;
use holdall_engines::volume::PartName;
use holdall_engines::volume::PartTail;
use holdall_engines::volume::Volume;

/// A blob with a valid copy and a readable owner section.
pub(super) struct FoundBlob {
    pub(super) blob: BlobId,
    /// Length of the content that the client sent.
    pub(super) length: u64,
    pub(super) md5: Md5Digest,
    pub(super) created: Timestamp,
    pub(super) owner: BlobOwner,
    /// Number of valid copies, or of the copies that would protect the blob as well as its shards do.
    pub(super) copies: usize,
    /// Volumes of the shards, if the blob has any.
    pub(super) location: Option<BlobLocation>,
}

/// A pack with a valid file.
pub(super) struct FoundPack {
    pub(super) id: BlobId,
    pub(super) created: Timestamp,
    /// The valid files, each with the index of its volume.
    pub(super) files: Vec<(usize, PartName)>,
    /// As in [`FoundBlob`].
    pub(super) copies: usize,
    pub(super) location: Option<BlobLocation>,
}

/// The content of a valid file.
enum FoundFile {
    Blob(Box<FoundBlob>),
    /// A pack that was written at this time.
    Pack(Timestamp),
}

/// Part files of one directory.
#[derive(Default)]
pub(super) struct Shard {
    pub(super) files: u64,
    pub(super) blobs: Vec<FoundBlob>,
    pub(super) packs: Vec<FoundPack>,
    /// Damaged or unreadable part files and directories.
    pub(super) bad: Vec<String>,
    /// Blobs without a readable owner section in any copy.
    pub(super) unknown: Vec<String>,
}

impl FoundBlob {
    /// Returns the blob that a tail describes, without copies. Returns `None` if its owner section is unreadable.
    pub(super) fn of_tail(blob: BlobId, tail: &PartTail) -> Option<Self> {
        let (footer, owner, stored) =
            (tail.footer(), BlobOwner::decode(tail.blob_owner())?, tail.content_length());
        let length = if owner.encryption.is_some() { opened_bytes(stored) } else { stored };
        Some(Self {
            blob,
            length,
            md5: footer.md5,
            created: footer.created,
            owner,
            copies: 0,
            location: None,
        })
    }
}

/// Reads all directories in order. Stops if the receiver is closed.
pub(super) fn run(volumes: &[Arc<Volume>], shards: SyncSender<Shard>) {
    for first in 0..=u8::MAX {
        if shards.send(read(volumes, first)).is_err() {
            return;
        }
    }
}

fn read(volumes: &[Arc<Volume>], first: u8) -> Shard {
    let directory = files::read_directory(volumes, first, false, &inspect);
    let mut shard = Shard { files: directory.copies.len() as u64, ..Shard::default() };
    shard.bad.extend(directory.unreadable.iter().map(|(_, error)| error.to_string()));
    let mut copies = directory.copies.into_iter().peekable();
    while let Some(copy) = copies.next() {
        let blob = copy.blob;
        let mut of_blob = vec![copy];
        while let Some(next) = copies.next_if(|next| next.blob == blob) {
            of_blob.push(next);
        }
        shard.add(volumes, of_blob);
    }
    shard
}

impl Shard {
    fn add(&mut self, volumes: &[Arc<Volume>], copies: Vec<Copy<Option<FoundFile>>>) {
        let files = files::valid_files(volumes, &copies);
        let Some(path) = copies.first().map(|copy| files::path_of(volumes, copy)) else { return };
        let (mut valid, mut names) = (Vec::with_capacity(copies.len()), Vec::new());
        for copy in copies {
            names.extend(copy.summary.is_ok().then_some((copy.volume, copy.name())));
            match copy.summary {
                Ok(summary) => valid.push(summary),
                Err(why) => self.bad.push(why),
            }
        }
        if valid.is_empty() {
            return;
        }
        // A blob with too few shards gets its row too, because the others may be on absent volumes.
        let code = files.strongest_code();
        let (copies, location) = (files.strength(code), code.map(|_| files.location(code, None)));
        match valid.into_iter().flatten().next() {
            Some(FoundFile::Blob(found)) => self.blobs.push(FoundBlob { copies, location, ..*found }),
            Some(FoundFile::Pack(created)) => {
                self.packs.push(FoundPack { id: names[0].1.blob, created, files: names, copies, location });
            }
            None => self.unknown.push(format!("{path} has no readable owner section")),
        }
    }
}

fn inspect(volume: &Volume, name: PartName) -> Result<Option<FoundFile>, Error> {
    let tail = volume.open_file(name)?.blob_tail()?;
    Ok(match tail.pack_index() {
        Some(_) => Some(FoundFile::Pack(tail.footer().created)),
        None => FoundBlob::of_tail(name.blob, &tail).map(|found| FoundFile::Blob(Box::new(found))),
    })
}
