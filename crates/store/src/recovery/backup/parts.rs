//! The part files in a backup. Each slice is a file, `parts/xx/<blob>-<number>-<count>`, so a listing shows what is complete.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::collections::HashMap;

use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use futures_util::stream;

use super::repository::damaged;
use super::target::TargetFiles;
use crate::base::BlobId;
use crate::meta::Row;
use crate::meta::keys;
use crate::recovery::RecoveryError;
use crate::recovery::backup::repository::Repository;
use crate::recovery::copier::rewrite::BlobSource;
use crate::store::Error;
use crate::store::Store;
use crate::store::Throttle;
use crate::store::archive::slices::SliceSource;
use crate::store::transfer::blob::BlobSlice;
use crate::store::transfer::blob::slice_count;
use crate::sys::timer;

/// The folder that has the folders of parts.
pub(super) const PARTS: &str = "parts";

/// Number of parts that are copied at the same time. Each has up to three copies of a slice in memory.
pub(in crate::recovery) const PARALLEL: usize = 4;

/// Copies parts to a repository. The listing of one folder is in memory, so blobs must come in the order of their ids.
pub(super) struct PartCopier<'a> {
    store: &'a Store,
    repository: &'a Repository,
    listed: Option<(u8, PartFolder)>,
    /// `true` after the archive has stopped answering. Its other parts are omitted without a request.
    is_archive_down: Cell<bool>,
}

/// The slices in one folder: for each blob their number, and those that exist.
#[derive(Default)]
pub(in crate::recovery) struct PartFolder(HashMap<BlobId, (u32, BTreeSet<u32>)>);

/// A part file in a backup.
pub(in crate::recovery) struct BackedUpPart<'a> {
    pub(in crate::recovery) repository: &'a Repository,
    pub(in crate::recovery) slices: &'a PartFolder,
    pub(in crate::recovery) blob: BlobId,
}

impl BlobSource for BackedUpPart<'_> {
    async fn slice(&self, number: u32) -> Result<BlobSlice, RecoveryError> {
        let (repository, count) = (self.repository, self.slices.count(self.blob)?);
        repository.recording_damage(repository.slice(self.blob, number, count)).await
    }
}

/// Returns the folder of the blobs whose ids begin with a byte.
pub(super) fn folder(first: u8) -> String {
    format!("{PARTS}/{first:02x}")
}

fn slice_name(blob: BlobId, number: u32, count: u32) -> String {
    format!("{}/{blob}-{number}-{count}", folder(blob.as_bytes()[0]))
}

/// Returns the blob, the number and the count in the name of a slice.
pub(super) fn parse_name(name: &str) -> Option<(BlobId, u32, u32)> {
    let mut fields = name.splitn(3, '-');
    Some((fields.next()?.parse().ok()?, fields.next()?.parse().ok()?, fields.next()?.parse().ok()?))
}

impl TargetFiles {
    /// Returns whether the target has a slice of any part.
    pub(super) async fn has_slices(&self) -> Result<bool, Error> {
        // A bucket lists the slices with their folders, and a file system only the folders.
        let names = self.list("parts").await?;
        for folder in (0..=u8::MAX).map(folder) {
            let is_listed = names.iter().any(|name| name.split('/').next() == folder.strip_prefix("parts/"));
            if is_listed && self.list(&folder).await?.iter().any(|name| parse_name(name).is_some()) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

impl PartFolder {
    pub(in crate::recovery) fn is_complete(&self, blob: BlobId) -> bool {
        self.0.get(&blob).is_some_and(|(count, present)| (0..*count).all(|number| present.contains(&number)))
    }

    /// Returns the number of slices of a blob.
    pub(super) fn count(&self, blob: BlobId) -> Result<u32, RecoveryError> {
        let name = format!("{}/{blob}-*", folder(blob.as_bytes()[0]));
        self.0
            .get(&blob)
            .map(|(count, _)| *count)
            .ok_or(RecoveryError::Damaged { name, reason: "is missing" })
    }
}

impl Repository {
    /// Returns the folder of a blob. `listed` keeps it for the next blob.
    pub(in crate::recovery) async fn part_folder<'f>(
        &self,
        listed: &'f mut Option<(u8, PartFolder)>,
        blob: BlobId,
    ) -> Result<&'f mut PartFolder, RecoveryError> {
        let first = blob.as_bytes()[0];
        if listed.as_ref().is_none_or(|(known, _)| *known != first) {
            let mut slices = PartFolder::default();
            for (blob, number, count) in
                self.files.list(&folder(first)).await?.iter().filter_map(|name| parse_name(name))
            {
                slices.0.entry(blob).or_insert_with(|| (count, BTreeSet::new())).1.insert(number);
            }
            *listed = Some((first, slices));
        }
        Ok(&mut listed.get_or_insert_with(|| (first, PartFolder::default())).1)
    }

    /// Reads a slice of a blob that has `count` of them.
    pub(super) async fn slice(
        &self,
        blob: BlobId,
        number: u32,
        count: u32,
    ) -> Result<BlobSlice, RecoveryError> {
        let name = slice_name(blob, number, count);
        let slice: BlobSlice = self.get(&name).await?;
        let has_count = || slice.part_tail().is_ok_and(|tail| slice_count(tail.footer().length) == count);
        if number > 0 || has_count() { Ok(slice) } else { Err(damaged(&name)) }
    }
}

/// Splits blobs in the order of their ids into those of one folder each.
pub(in crate::recovery) fn by_folder(blobs: &[BlobId]) -> impl Iterator<Item = &[BlobId]> {
    blobs.chunk_by(|one, other| one.as_bytes()[0] == other.as_bytes()[0])
}

/// Returns the blobs that rows reference, without repetitions. The rows are in the order of their keys.
pub(super) fn referenced_by(rows: &[Row]) -> Vec<BlobId> {
    let mut blobs: Vec<BlobId> = rows.iter().filter_map(|row| keys::blob_of_reference(&row.key)).collect();
    blobs.dedup();
    blobs
}

impl<'a> PartCopier<'a> {
    pub(super) const fn new(store: &'a Store, repository: &'a Repository) -> Self {
        Self { store, repository, listed: None, is_archive_down: Cell::new(false) }
    }

    /// Copies the slices that the repository lacks. Returns the blobs that cannot be read, each with its error.
    /// `archived` has the ids of their versions in the archive.
    pub(super) async fn copy<P: Throttle>(
        &mut self,
        blobs: &[BlobId],
        archived: &HashMap<BlobId, BlobId>,
        throttle: &P,
    ) -> Result<Vec<(BlobId, Error)>, RecoveryError> {
        let (store, repository, mut unread) = (self.store, self.repository, Vec::new());
        for blobs in by_folder(blobs) {
            let slices = repository.part_folder(&mut self.listed, blobs[0]).await?;
            let is_archive_down = &self.is_archive_down;
            let copy = async |blob: BlobId| {
                let from = async |id| copy_blob((store, repository), (blob, id, slices), throttle).await;
                let copied = match (from(None).await?, archived.get(&blob)) {
                    (Err(_), Some(id)) if !is_archive_down.get() => {
                        let copied = from(Some(*id)).await?;
                        if copied.is_err()
                            && let Err(error) = store.archive_queue().check().await
                        {
                            tracing::warn!(%error, "a backup omits archived content");
                            is_archive_down.set(true);
                        }
                        copied
                    }
                    (Err(error), None) if !matches!(error, Error::Damaged { .. }) => {
                        return Err(RecoveryError::Store(error));
                    }
                    (copied, _) => copied,
                };
                Ok((blob, copied))
            };
            let missing = blobs.iter().copied().filter(|blob| !slices.is_complete(*blob));
            let copied: Vec<_> =
                stream::iter(missing).map(copy).buffer_unordered(PARALLEL).try_collect().await?;
            for (blob, count) in copied {
                match count {
                    Ok(count) => drop(slices.0.insert(blob, (count, (0..count).collect()))),
                    Err(error) => unread.push((blob, error)),
                }
            }
        }
        Ok(unread)
    }
}

/// Copies the slices of a blob that its folder lacks, and returns the number of all. The inner error is that of the source.
async fn copy_blob<P: Throttle>(
    (store, repository): (&Store, &Repository),
    (blob, archived, slices): (BlobId, Option<BlobId>, &PartFolder),
    throttle: &P,
) -> Result<Result<u32, Error>, RecoveryError> {
    let mut reader = match SliceSource::open(store, archived, blob).await {
        Ok(reader) => reader,
        Err(error) => return Ok(Err(error)),
    };
    let (count, present) = (reader.count(), slices.0.get(&blob).map(|(_, present)| present));
    for number in (0..count).filter(|number| present.is_none_or(|present| !present.contains(number))) {
        let begun = timer::now();
        let slice = match reader.read(number).await {
            Ok(slice) => slice,
            Err(error) => return Ok(Err(error)),
        };
        let bytes = slice.payload.0.len() as u64;
        repository.put(&slice_name(blob, number, count), slice).await?;
        throttle.spent(bytes, timer::since(begun)).await;
    }
    Ok(Ok(count))
}
