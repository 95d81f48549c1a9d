//! Restores the rows of archived objects from the tails of their part files. The content stays in the archive.
//!
//! An object of several parts can lack a small one, which was in the metadata. Archived parts cannot be an open upload, so such an
//! object is set aside unless the operator has chosen `--include-uploads`.

use std::collections::BTreeSet;

use futures_util::StreamExt as _;
use futures_util::stream;

use super::FoundBlob;
use super::RebuildOptions;
use super::Rebuilt;
use super::RowBatch;
use super::batch::commit;
use super::batch::is_usable;
use super::batch::object_of;
use super::finish::join_parts;
use crate::check::ProgressReporter;
use crate::server::Error;
use crate::server::services;
use crate::server::system_machine;
use holdall_core::base::BlobId;
use holdall_core::base::printable;
use holdall_core::config::Config;
use holdall_core::sys::entropy::SystemEntropy;
use holdall_engines::meta::ReadLevel;
use holdall_engines::meta::Transaction;
use holdall_engines::meta::keys;
use holdall_engines::meta::keys::SystemRow;
use holdall_engines::meta::records::Archived;
use holdall_engines::meta::records::BlobOwner;
use holdall_engines::meta::records::HoldCause;
use holdall_engines::meta::records::JobHold;
use holdall_engines::meta::records::JobHolds;
use holdall_engines::meta::records::PartBody;
use holdall_engines::meta::records::PartEntry;
use holdall_engines::meta::records::Upload;
use holdall_store::store;
use holdall_store::store::ArchiveTier;

/// Objects whose tails are requested at the same time.
const PARALLEL: usize = 16;

/// Adds the objects of the archive, if the settings name one. The objects of the volumes must have their rows.
pub(super) fn run(
    batch: &mut RowBatch<'_>,
    options: RebuildOptions,
    config: &Config,
    progress: &dyn ProgressReporter,
    rebuilt: &mut Rebuilt,
) -> Result<(), Error> {
    let Some(tier) = &services::archive(&config.archive, None, &system_machine()?) else { return Ok(()) };
    let unreachable = |error| {
        Error::Other(format!(
            "{error}. To rebuild without the archived objects, remove the `archive.*` settings"
        ))
    };
    // The client of S3 needs this kind of runtime.
    let runtime = actix_rt::Runtime::new()
        .map_err(|error| Error::Other(format!("a runtime cannot be started: {error}")))?;
    let objects = runtime.block_on(tier.inventory()).map_err(unreachable)?;
    progress.stage("archived objects", objects.len() as u64);
    if !objects.is_empty() {
        commit(batch.meta, hold_archive())?;
    }
    let mut found = stream::iter(objects)
        .map(async |(id, blobs)| (id, read_parts(tier, id, blobs).await))
        .buffered(PARALLEL);
    let mut rows = ArchivedRows { batch, options, tier, rebuilt };
    while let Some((id, parts)) = runtime.block_on(found.next()) {
        rows.add(id, parts.map_err(unreachable)?)?;
        progress.advance(1);
    }
    Ok(())
}

/// Returns the transaction that keeps the server from deleting in the archive until an operator agrees.
fn hold_archive() -> Transaction {
    let (hold, mut transaction) =
        (JobHold { cause: HoldCause::Rebuilt, jobs: vec!["archive".to_owned()] }, Transaction::new());
    transaction.put(SystemRow::Holds.row(), &JobHolds(vec![hold]));
    transaction
}

/// The part files of an archived object.
#[derive(Default)]
struct ArchivedParts {
    /// Those with a sound tail, in their order: the parts of the upload, and then the appends.
    parts: Vec<FoundBlob>,
    /// A sentence for each other one.
    damage: Vec<String>,
}

async fn read_parts(
    tier: &ArchiveTier,
    id: BlobId,
    blobs: BTreeSet<BlobId>,
) -> Result<ArchivedParts, store::Error> {
    let mut found = ArchivedParts::default();
    for blob in blobs {
        match tier.tail(id, blob).await.map(|tail| FoundBlob::of_tail(blob, &tail)) {
            Ok(Some(part)) if is_usable(&part.owner) => found.parts.push(part),
            Ok(_) => found.damage.push(format!("{id}/{blob} in the archive has no readable owner section")),
            Err(store::Error::Damaged { reason, .. }) => found.damage.push(reason),
            Err(error) => return Err(error),
        }
    }
    found.parts.sort_by_key(|part| (number_in_upload(part).unwrap_or(u16::MAX), part.created));
    Ok(found)
}

/// Returns `None` for an append, and 1 for an object that was written in one piece.
fn number_in_upload(part: &FoundBlob) -> Option<u16> {
    part.owner.part.map_or(Some(1), |(upload, number)| (!BlobOwner::is_append(upload)).then_some(number))
}

struct ArchivedRows<'a, 'b> {
    batch: &'a mut RowBatch<'b>,
    options: RebuildOptions,
    tier: &'a ArchiveTier,
    rebuilt: &'a mut Rebuilt,
}

impl ArchivedRows<'_, '_> {
    fn add(&mut self, id: BlobId, ArchivedParts { parts, damage }: ArchivedParts) -> Result<(), Error> {
        let is_whole = damage.is_empty() && matches!(parts.as_slice(), [only] if only.owner.part.is_none());
        let may_have_key = is_whole
            || damage.is_empty() && self.options.include_uploads && self.is_upload_without_gap(&parts)?;
        self.rebuilt.bad_files += damage.len() as u64;
        damage.into_iter().for_each(|reason| {
            self.rebuilt.leave_out(|| format!("{reason}; its key may have an older version"))
        });
        let entries =
            Vec::from_iter(parts.iter().zip(1..=u16::MAX).map(|(part, number)| entry_of(part, number)));
        let modified = parts.iter().map(|part| part.created).max().unwrap_or_default();
        let Some(first) = parts.into_iter().next() else { return Ok(()) };
        let (owner, mut object, mut transaction) =
            (first.owner.clone(), object_of(first), Transaction::new());
        (object.head.modified, object.body.archived) =
            (modified, Some(Box::new(Archived { id, restoration: None })));
        // A part file has the class of its upload, and not that of a later transition.
        if !self.tier.storage_classes.contains(&object.head.storage_class) {
            object.head.storage_class = self.tier.storage_classes.first().cloned().unwrap_or_default();
        }
        if !is_whole {
            join_parts(&mut transaction, &mut object, &entries, &SystemEntropy);
            let (bucket, key, head) = (&owner.bucket_name, printable(&owner.key), &object.head);
            let place = if may_have_key { "" } else { ", set aside; its key may have an older version" };
            self.rebuilt.assume(|| {
                format!("{bucket}/{key}: {} archived bytes, ETag {}{place}", head.size, head.etag)
            });
        }
        self.rebuilt.files += entries.len() as u64;
        self.batch.record_bucket(&owner);
        match may_have_key {
            true => self.batch.put_object(&mut transaction, &owner, &object, self.rebuilt)?,
            false => self.batch.recovered.keep(
                &mut transaction,
                &owner.bucket_name,
                &keys::current(owner.bucket, &owner.key),
                &object,
            ),
        }
        commit(self.batch.meta, transaction)
    }

    /// Returns whether parts are numbered from 1 on. If the volumes have the upload too, its move may have been interrupted.
    fn is_upload_without_gap(&self, parts: &[FoundBlob]) -> Result<bool, Error> {
        let Some(BlobOwner { bucket, key, part: Some((upload, _)), .. }) =
            parts.first().map(|first| &first.owner)
        else {
            return Ok(false);
        };
        let local =
            self.batch.meta.get::<Upload>(&keys::open_upload(*bucket, key, upload), ReadLevel::Any)?;
        Ok(local.into_option().is_none()
            && parts
                .iter()
                .zip(1..=u16::MAX)
                .all(|(part, number)| part.owner.part == Some((*upload, number))))
    }
}

fn entry_of(part: &FoundBlob, number: u16) -> PartEntry {
    PartEntry {
        number,
        size: part.length,
        md5: part.md5,
        checksum: part.owner.checksum.clone(),
        body: PartBody::Blob(part.blob),
    }
}
