//! Rebuilds the rows of the blobs in packs. A blob can be in several, because old files are deleted after new ones are written.

use std::cmp::Reverse;
use std::sync::Arc;

use super::Rebuilt;
use super::RowBatch;
use super::batch::commit;
use super::scan::FoundBlob;
use super::scan::FoundPack;
use crate::check::ProgressReporter;
use crate::check::pack_reader::OfflinePack;
use crate::server::Error;
use holdall_core::base::BlobId;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::clock::SystemClock;
use holdall_engines::meta::MetadataStore;
use holdall_engines::meta::RowKey;
use holdall_engines::meta::Transaction;
use holdall_engines::meta::keys;
use holdall_engines::meta::records::Empty;
use holdall_engines::meta::records::Pack;
use holdall_engines::meta::records::PackState;
use holdall_engines::meta::records::PackedBlob;
use holdall_engines::meta::records::ReclaimTask;
use holdall_engines::volume::PackEntry;
use holdall_engines::volume::Volume;
use holdall_store::store::place_of;

/// Adds the members of all packs, after the blobs with files of their own. Each gets the best protected pack that has it.
pub(super) fn run(
    batch: &mut RowBatch<'_>,
    volumes: &[Arc<Volume>],
    mut packs: Vec<FoundPack>,
    progress: &dyn ProgressReporter,
    rebuilt: &mut Rebuilt,
) -> Result<(), Error> {
    if packs.is_empty() {
        return Ok(());
    }
    progress.stage("packs", packs.len() as u64);
    packs.sort_by_key(|pack| Reverse((pack.copies, pack.created)));
    for pack in packs {
        add_pack(batch, volumes, &pack, rebuilt)?;
        progress.advance(1);
    }
    Ok(())
}

fn add_pack(
    batch: &mut RowBatch<'_>,
    volumes: &[Arc<Volume>],
    pack: &FoundPack,
    rebuilt: &mut Rebuilt,
) -> Result<(), Error> {
    let reader = OfflinePack::open(volumes, pack.files.iter().copied());
    let Some((entries, mut reader)) = reader.and_then(|mut reader| Some((reader.entries()?, reader))) else {
        rebuilt.unknown_blobs += 1;
        rebuilt.leave_out(|| format!("the pack {} and all objects in it: its index cannot be read", pack.id));
        return Ok(());
    };
    let (mut places, mut new) = (Vec::new(), Vec::new());
    for entry in &entries {
        let blob = entry.blob;
        if has_row(batch.meta, &keys::packs::packed(blob))? {
            continue;
        }
        let has_files = has_row(batch.meta, &keys::blobrefs(blob))?;
        // Files of its own are deleted then, so the pack must be at least as good as they can be.
        if has_files && !(pack.copies > 0 && reader.has_payload(entry)) {
            continue;
        }
        let tail = reader.tail_of(entry);
        let Some((found, tail)) = tail.and_then(|tail| Some((FoundBlob::of_tail(blob, &tail)?, tail))) else {
            rebuilt.unknown_blobs += 1;
            rebuilt.leave_out(|| format!("{blob} in the pack {} has no readable owner section", pack.id));
            continue;
        };
        places.push((blob, PackedBlob { has_files, ..place_of(pack.id, entry, tail.frames().is_some()) }));
        // The repair row is that of the pack.
        new.extend((!has_files).then_some(FoundBlob { copies: batch.copies, ..found }));
    }
    batch.add(new, rebuilt)?;
    commit_places(batch, pack, entries.iter().map(PackEntry::bytes).sum(), &places)
}

/// Writes the rows of a pack with `bytes` of members, and of those members that have got a reference.
fn commit_places(
    batch: &RowBatch<'_>,
    pack: &FoundPack,
    bytes: u64,
    places: &[(BlobId, PackedBlob)],
) -> Result<(), Error> {
    let (mut transaction, now) = (Transaction::new(), SystemClock.now());
    let state = if pack.location.is_some() { PackState::Merged } else { PackState::Batch };
    let mut row =
        Pack { state, bytes, live_bytes: 0, live_members: 0, garbage_since: None, has_erased: false };
    for (blob, place) in places {
        if !has_row(batch.meta, &keys::blobrefs(*blob))? {
            continue;
        }
        transaction.put(keys::packs::packed(*blob), place);
        transaction.put_empty(keys::packs::member(pack.id, *blob));
        if place.has_files {
            transaction.delete(keys::repair(*blob));
            transaction.put(keys::reclaim(*blob), &ReclaimTask { blob: *blob, at: now });
        }
        (row.live_bytes, row.live_members) = (row.live_bytes + place.bytes(), row.live_members + 1);
    }
    if row.live_members == 0 {
        return Ok(());
    }
    row.garbage_since = (row.garbage_bytes() > 0).then_some(now);
    transaction.put(keys::packs::pack(pack.id), &row);
    batch.add_files(&mut transaction, pack.id, pack.copies, pack.location.as_ref());
    commit(batch.meta, transaction)
}

/// Returns whether the key of any row begins like this.
fn has_row(meta: &MetadataStore, prefix: &RowKey) -> Result<bool, Error> {
    Ok(!meta.scan::<Empty>(prefix, None, 1)?.is_empty())
}
