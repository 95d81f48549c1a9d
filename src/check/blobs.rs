//! Checks all blobs: merges references, queued work and the part files of all volumes in the order of blob
//! ids, one of 256 directories at a time.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::iter::Peekable;
use std::sync::Arc;

use super::files;
use super::files::Copy;
use super::files::Directory;
use super::findings::FindingKind;
use super::findings::Findings;
use super::report::VolumeSummary;
use super::rows::RowCheck;
use holdall_core::base::BlobId;
use holdall_core::base::BucketId;
use holdall_core::base::ErasureCode;
use holdall_core::base::Md5Digest;
use holdall_core::base::Timestamp;
use holdall_core::base::UploadId;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::clock::SystemClock;
use holdall_engines::meta;
use holdall_engines::meta::ColumnFamily;
use holdall_engines::meta::ParsedKey;
use holdall_engines::meta::RowKey;
use holdall_engines::meta::keys;
use holdall_engines::meta::records::BlobOwner;
use holdall_engines::meta::records::ReclaimTask;
use holdall_engines::meta::records::Record;
use holdall_engines::meta::records::RepairTask;
use holdall_engines::volume::Error;
use holdall_engines::volume::PartName;
use holdall_engines::volume::PartTail;
use holdall_engines::volume::Volume;

/// Bytes read at once when all blocks are verified.
const READ_BYTES: u64 = 1 << 20;

/// Data from the footer and the owner section of a valid copy.
pub(super) struct CopySummary {
    /// Length of the whole blob before compression.
    length: u64,
    /// Length of the payload in this file.
    stored: u64,
    md5: Md5Digest,
    created: Timestamp,
    /// Bucket and key of the object that the blob was written for, and the upload if it was a part of one.
    written_for: Option<(BucketId, String, Option<UploadId>)>,
}

/// Check of all blobs, with the results of the row check and the volumes.
pub(super) struct BlobCheck<'a, 'b> {
    pub(super) rows: &'b mut RowCheck<'a>,
    pub(super) volumes: &'b [Arc<Volume>],
    pub(super) summaries: &'b mut [VolumeSummary],
    /// Copies that each blob should have.
    pub(super) copies: usize,
}

/// Rows of the reclaim and repair queues for the blobs of one directory.
pub(super) struct Queued {
    pub(super) reclaim: BTreeSet<BlobId>,
    pub(super) repair: BTreeMap<BlobId, RepairTask>,
}

impl BlobCheck<'_, '_> {
    /// Checks all blobs.
    ///
    /// # Errors
    /// The metadata replica cannot be read completely.
    pub(super) fn run(&mut self) -> Result<(), meta::Error> {
        self.rows.progress.stage(if self.rows.deep { "part files, all blocks" } else { "part files" }, 256);
        for first in 0..=u8::MAX {
            let directory = self.read(first);
            self.record_directory(&directory, first);
            self.check_directory(first, &directory.copies)?;
            self.rows.progress.advance(1);
        }
        Ok(())
    }

    fn read(&self, first: u8) -> Directory<CopySummary> {
        let (deep, progress) = (self.rows.deep, self.rows.progress);
        let inspect =
            |volume: &Volume, name: PartName| inspect(volume, name, deep, &|bytes| progress.read(bytes));
        files::read_directory(self.volumes, first, deep, &inspect)
    }

    fn record_directory(&mut self, directory: &Directory<CopySummary>, first: u8) {
        let findings = &mut self.rows.findings;
        for (number, error) in &directory.unreadable {
            let path = self.volumes[*number].root().display();
            findings.add(FindingKind::VolumeUnreadable, || format!("{path}, directory {first:02x}: {error}"));
        }
        for (number, name) in &directory.unknown_files {
            let path = self.volumes[*number].root().join("blobs").join(name);
            findings.add(FindingKind::Stranger, || path.display().to_string());
        }
        for copy in &directory.copies {
            let volume = &mut self.summaries[copy.volume];
            volume.files += 1;
            match &copy.summary {
                Ok(summary) => {
                    volume.bytes += summary.stored;
                    self.rows.counts.verified_bytes += if self.rows.deep { summary.stored } else { 0 };
                }
                Err(_) => volume.bad += 1,
            }
        }
    }

    /// Checks all blobs of one directory: those that rows reference, and those that have part files.
    fn check_directory(&mut self, first: u8, copies: &[Copy<CopySummary>]) -> Result<(), meta::Error> {
        let (mut queued, mut packs) = (self.queued(first)?, self.pack_rows(first)?);
        let unknown_rows = RefCell::new(self.rows.findings.new_empty());
        let rows = self.rows.meta.rows(&keys::of_blobs(&keys::all(ColumnFamily::BlobRef), &[first]))?;
        let mut blobs = MergedBlobs::new(references(rows, &unknown_rows), copies);
        while let Some((blob, copies)) = blobs.next_blob()? {
            let written_for = copies.iter().find_map(|copy| copy.summary.as_ref().ok()?.written_for.as_ref());
            let mut references = ReferenceSummary::default();
            while let Some(owner) = blobs.next_reference(blob)? {
                self.rows.references.subtract(blob, &owner, 1);
                references.add(&owner, written_for);
            }
            match references.count {
                _ if self.check_with_packs(blob, &references, copies, &mut packs, &mut queued)? => {}
                0 => self.check_unreferenced(blob, copies, &mut queued),
                _ => self.check_referenced(blob, &references, copies, &mut queued),
            }
        }
        drop(blobs);
        for blob in packs.remaining() {
            self.check_with_packs(blob, &ReferenceSummary::default(), &[], &mut packs, &mut queued)?;
        }
        self.rows.findings.merge(unknown_rows.into_inner());
        for blob in queued.repair.into_keys() {
            self.rows.findings.add(FindingKind::RepairStale, || format!("{blob}: no row references it"));
        }
        Ok(())
    }

    fn queued(&mut self, first: u8) -> Result<Queued, meta::Error> {
        let reclaim = self.work::<ReclaimTask>(&keys::reclaims(), first)?.into_keys().collect();
        Ok(Queued { reclaim, repair: self.work(&keys::repairs(), first)? })
    }

    fn work<R: Record>(&mut self, kind: &RowKey, first: u8) -> Result<BTreeMap<BlobId, R>, meta::Error> {
        let mut queued = BTreeMap::new();
        let mut rows = self.rows.meta.rows(&keys::of_blobs(kind, &[first]))?;
        while let Some(row) = rows.next_row()? {
            match (row.parse(), row.decode::<R>()) {
                (Some(ParsedKey::Reclaim(blob) | ParsedKey::Repair(blob)), Ok(work)) => {
                    queued.insert(blob, work.record);
                }
                (_, Err(error)) => self.rows.findings.add(FindingKind::RowDamaged, || error.to_string()),
                (_, Ok(_)) => self.rows.findings.add(FindingKind::RowUnknown, || row.key.describe()),
            }
        }
        Ok(queued)
    }

    /// Checks a blob that rows reference.
    fn check_referenced(
        &mut self,
        blob: BlobId,
        references: &ReferenceSummary,
        copies: &[Copy<CopySummary>],
        queued: &mut Queued,
    ) {
        let strength = self.check_files(blob, copies, queued, &|rows| rows.owner_name(blob));
        self.count_blob(strength);
        let mut valid = copies.iter().filter_map(|copy| Some((copy.summary.as_ref().ok()?, copy)));
        let has_owner = valid.clone().any(|(copy, _)| copy.written_for.is_some());
        let Some((first, file)) = valid.next().filter(|_| strength > 0) else {
            let owner = self.rows.owner_name(blob);
            self.rows.findings.add(FindingKind::BlobLost, || format!("{blob} of {owner}"));
            return;
        };
        self.rows.contents.subtract(blob, (first.length, first.md5), references.count);
        if !has_owner {
            self.rows.findings.add(FindingKind::OwnerUnreadable, || files::path_of(self.volumes, file));
        }
        self.rows.counts.named_by_copies_alone += u64::from(has_owner && !references.include_first_owner);
    }

    /// Counts a referenced blob whose files protect it like this number of copies.
    pub(super) fn count_blob(&mut self, strength: usize) {
        self.rows.counts.blobs += 1;
        *self.rows.counts.blobs_by_copies.entry(strength).or_default() += 1;
    }

    /// Checks that the files of a blob are valid, equal and complete. Returns the number of copies that would protect it as
    /// well; 0 if it is lost, which the caller must report.
    pub(super) fn check_files(
        &mut self,
        blob: BlobId,
        copies: &[Copy<CopySummary>],
        queued: &mut Queued,
        owner: &dyn Fn(&RowCheck<'_>) -> String,
    ) -> usize {
        let valid: Vec<_> =
            copies.iter().filter_map(|copy| Some((copy.summary.as_ref().ok()?, copy))).collect();
        let files = files::valid_files(self.volumes, copies);
        let code = files.strongest_code();
        let repair = queued.repair.remove(&blob);
        let damaged = self.record_damaged(copies);
        let Some(((first, file), others)) = valid.split_first().filter(|_| files.strength(code) > 0) else {
            return 0;
        };
        let path = |copy| files::path_of(self.volumes, copy);
        for (other, other_file) in others {
            if (other.length, other.md5) != (first.length, first.md5) {
                let paths = format!("{} and {}", path(*file), path(*other_file));
                self.rows.findings.add(FindingKind::CopiesDiffer, || paths);
            }
        }
        let (existing, required) = (files.holders(code).len(), code.map_or(self.copies, ErasureCode::width));
        let copies = format!("{existing} of {required} {}", if code.is_some() { "shards" } else { "copies" });
        if existing < required {
            let kind = if repair.is_some() { FindingKind::BlobShort } else { FindingKind::BlobShortUnknown };
            let owner = owner(self.rows);
            self.rows.findings.add(kind, || format!("{blob} of {owner}: {copies}"));
        } else if repair.is_some() && damaged == 0 {
            self.rows.findings.add(FindingKind::RepairStale, || format!("{blob}: {copies}"));
        } else if valid.len() > required {
            self.rows.findings.add(FindingKind::CopySurplus, || {
                format!("{blob}: {} files instead of {required}", valid.len())
            });
        }
        files.strength(code)
    }

    /// Checks a blob that no row references.
    pub(super) fn check_unreferenced(
        &mut self,
        blob: BlobId,
        copies: &[Copy<CopySummary>],
        queued: &mut Queued,
    ) {
        if queued.reclaim.contains(&blob) {
            self.rows.counts.awaiting_reclaim += 1;
            // Reclaiming the blob also deletes its repair row.
            queued.repair.remove(&blob);
            return;
        }
        for copy in copies {
            let volume = &self.volumes[copy.volume];
            self.rows.findings.add(FindingKind::Orphan, || {
                let stat = volume.stat_file(copy.name()).ok().flatten();
                let modified = stat.map(|stat| stat.modified);
                let created = copy.summary.as_ref().map(|summary| summary.created).ok();
                let age = created.or(modified).map(|at| SystemClock.now().since(at).as_secs());
                let age =
                    age.map_or_else(|| "age unknown".to_owned(), |age| format!("{} old", format_age(age)));
                let bytes = stat.map_or(0, |stat| stat.length);
                format!("{}: {age}, {bytes} bytes", files::path_of(self.volumes, copy))
            });
        }
    }

    /// Reports the copies that are not valid, and returns their number.
    fn record_damaged(&mut self, copies: &[Copy<CopySummary>]) -> usize {
        let errors = copies.iter().filter_map(|copy| copy.summary.as_ref().err());
        errors.inspect(|error| self.rows.findings.add(FindingKind::CopyBad, || (*error).clone())).count()
    }
}

/// Returns blob and owner of each reference, in the order of the blobs. Other rows are added to `unknown`.
fn references(
    mut rows: meta::Rows<'_>,
    unknown: &RefCell<Findings>,
) -> impl Iterator<Item = Result<(BlobId, RowKey), meta::Error>> {
    std::iter::from_fn(move || {
        loop {
            let row = match rows.next_row().transpose()? {
                Ok(row) => row,
                Err(error) => return Some(Err(error)),
            };
            match row.parse() {
                Some(ParsedKey::BlobRef(blob, owner)) => return Some(Ok((blob, owner))),
                _ => unknown.borrow_mut().add(FindingKind::RowUnknown, || row.key.describe()),
            }
        }
    })
}

/// A blob with all its copies.
type BlobCopies<'a, T> = (BlobId, &'a [Copy<T>]);

/// Merges references and copies, both in the order of their blobs. References are read one at a time, because
/// a blob may have any number of them.
struct MergedBlobs<'a, R: Iterator, T> {
    references: Peekable<R>,
    copies: &'a [Copy<T>],
}

impl<'a, R: Iterator<Item = Result<(BlobId, O), E>>, O, E, T> MergedBlobs<'a, R, T> {
    fn new(references: R, copies: &'a [Copy<T>]) -> Self {
        Self { references: references.peekable(), copies }
    }

    /// Returns the next blob that has a reference or a copy, with all its copies. The caller must first have
    /// read all references of the blob before it.
    fn next_blob(&mut self) -> Result<Option<BlobCopies<'a, T>>, E> {
        let referenced = match self.references.next_if(Result::is_err) {
            Some(Err(error)) => return Err(error),
            _ => self.references.peek().and_then(|reference| reference.as_ref().ok()).map(|(blob, _)| *blob),
        };
        let stored = self.copies.first().map(|copy| copy.blob);
        let Some(blob) = referenced.into_iter().chain(stored).min() else { return Ok(None) };
        let (copies, rest) = self.copies.split_at(self.copies.partition_point(|copy| copy.blob == blob));
        self.copies = rest;
        Ok(Some((blob, copies)))
    }

    /// Returns the owner of the next reference to this blob, or `None` after the last one.
    fn next_reference(&mut self, blob: BlobId) -> Result<Option<O>, E> {
        let is_next = |reference: &Result<(BlobId, O), E>| match reference {
            Ok((next, _)) => *next == blob,
            Err(_) => true,
        };
        Ok(self.references.next_if(is_next).transpose()?.map(|(_, owner)| owner))
    }
}

/// Summary of the references to one blob.
#[derive(Default)]
pub(super) struct ReferenceSummary {
    pub(super) count: u64,
    /// True if one of them is the row that the blob was written for.
    pub(super) include_first_owner: bool,
}

impl ReferenceSummary {
    pub(super) fn add(&mut self, owner: &RowKey, written_for: Option<&(BucketId, String, Option<UploadId>)>) {
        self.count += 1;
        let Some((bucket, key, upload)) = written_for else { return };
        self.include_first_owner |= match owner.parse() {
            Some(ParsedKey::Current(of, named) | ParsedKey::Version(of, named, _)) => {
                (of, &named) == (*bucket, key)
            }
            Some(ParsedKey::Part(id, _)) => Some(id) == *upload,
            _ => false,
        };
    }
}

/// Opens a copy or a shard. If `deep` is set, reads it completely.
fn inspect(volume: &Volume, name: PartName, deep: bool, read: &dyn Fn(u64)) -> Result<CopySummary, Error> {
    let part = volume.open_file(name)?;
    let tail = part.blob_tail()?;
    let footer = part.footer();
    if deep {
        let mut chunk = Vec::new();
        let mut at = 0;
        while at < footer.length {
            let end = footer.length.min(at + READ_BYTES);
            chunk.clear();
            part.read_verified(at..end, &mut chunk)?;
            read(end - at);
            at = end;
        }
    }
    Ok(CopySummary {
        length: tail.content_length(),
        stored: footer.length,
        md5: footer.md5,
        created: footer.created,
        written_for: written_for(&tail),
    })
}

/// Returns bucket and key of the object that a blob was written for, and the upload if it was a part of one.
pub(super) fn written_for(tail: &PartTail) -> Option<(BucketId, String, Option<UploadId>)> {
    BlobOwner::decode(tail.blob_owner())
        .map(|owner| (owner.bucket, owner.key, owner.part.map(|(upload, _)| upload)))
}

fn format_age(seconds: u64) -> String {
    match seconds {
        0..=119 => format!("{seconds} s"),
        120..=7_199 => format!("{} min", seconds / 60),
        7_200..=172_799 => format!("{} h", seconds / 3_600),
        _ => format!("{} d", seconds / 86_400),
    }
}

#[cfg(test)]
#[path = "blobs_tests.rs"]
mod tests;
