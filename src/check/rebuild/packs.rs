//! Rebuilds the rows of the blobs in packs. A blob can be in several, because old files are deleted after new ones are written.

use std::cmp::Reverse;
use std::collections::BTreeMap;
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
use holdall_engines::meta::Stored;
use holdall_engines::meta::Transaction;
use holdall_engines::meta::keys;
use holdall_engines::meta::records::Empty;
use holdall_engines::meta::records::MemberLength;
use holdall_engines::meta::records::Pack;
use holdall_engines::meta::records::PackState;
use holdall_engines::meta::records::PackedBlob;
use holdall_engines::meta::records::ReclaimTask;
use holdall_engines::volume::PackEntry;
use holdall_engines::volume::Volume;
use holdall_store::store::entry_of;
use holdall_store::store::place_of;

/// Reads members from the packs in which they have got their places. The members of one pack mostly follow each other.
struct EarlierPacks<'a> {
    volumes: &'a [Arc<Volume>],
    last: Option<(BlobId, Option<OfflinePack>)>,
}

impl EarlierPacks<'_> {
    fn has_payload(&mut self, blob: BlobId, place: &PackedBlob) -> bool {
        self.last.take_if(|(pack, _)| *pack != place.pack);
        let (_, reader) =
            self.last.get_or_insert_with(|| (place.pack, OfflinePack::find(self.volumes, place.pack)));
        reader.as_mut().is_some_and(|reader| reader.has_payload(&entry_of(blob, place)))
    }
}

/// Adds the members of all packs, after the blobs with files of their own. Each gets the best protected pack that has it intact.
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
    let mut ownerless = BTreeMap::new();
    for pack in packs {
        ownerless.extend(add_pack(batch, volumes, &pack, rebuilt)?.into_iter().map(|blob| (blob, pack.id)));
        progress.advance(1);
    }
    for (blob, pack) in ownerless {
        if !has_row(batch.meta, &keys::blobrefs(blob))? {
            rebuilt.unknown_blobs += 1;
            rebuilt.leave_out(|| format!("{blob} in the pack {pack} has no readable owner section"));
        }
    }
    Ok(())
}

/// Returns the members whose owner sections cannot be read. Another pack may have them.
fn add_pack(
    batch: &mut RowBatch<'_>,
    volumes: &[Arc<Volume>],
    pack: &FoundPack,
    rebuilt: &mut Rebuilt,
) -> Result<Vec<BlobId>, Error> {
    let reader = OfflinePack::open(volumes, pack.files.iter().copied());
    let Some((entries, mut reader)) = reader.and_then(|mut reader| Some((reader.entries()?, reader))) else {
        rebuilt.unknown_blobs += 1;
        rebuilt.leave_out(|| format!("the pack {} and all objects in it: its index cannot be read", pack.id));
        return Ok(Vec::new());
    };
    let (mut places, mut new, mut ownerless) = (Vec::new(), Vec::new(), Vec::new());
    let mut earlier = EarlierPacks { volumes, last: None };
    for entry in &entries {
        let blob = entry.blob;
        if let Some((_, Stored { record: old, .. })) =
            batch.meta.scan(&keys::packs::packed(blob), None, 1)?.pop()
        {
            if !earlier.has_payload(blob, &old)
                && reader.has_payload(entry)
                && let Some(tail) = reader.tail_of(entry)
            {
                places.push((blob, place_of(pack.id, entry, tail.frames().is_some()), Some(old)));
            }
            continue;
        }
        let has_files = has_row(batch.meta, &keys::blobrefs(blob))?;
        // Files of its own are deleted then, so the pack must be at least as good as they can be.
        if has_files && !(pack.copies > 0 && reader.has_payload(entry)) {
            continue;
        }
        let tail = reader.tail_of(entry);
        let Some((found, tail)) = tail.and_then(|tail| Some((FoundBlob::of_tail(blob, &tail)?, tail))) else {
            ownerless.push(blob);
            continue;
        };
        let place = PackedBlob { has_files, ..place_of(pack.id, entry, tail.frames().is_some()) };
        places.push((blob, place, None));
        // The repair row is that of the pack.
        new.extend((!has_files).then_some(FoundBlob { copies: batch.copies, ..found }));
    }
    batch.add(new, rebuilt)?;
    commit_places(batch, pack, entries.iter().map(PackEntry::bytes).sum(), &places)?;
    Ok(ownerless)
}

/// Writes the rows of a pack with `bytes` of members, and of those members that have got a reference. A member with a second place
/// becomes garbage there.
fn commit_places(
    batch: &RowBatch<'_>,
    pack: &FoundPack,
    bytes: u64,
    places: &[(BlobId, PackedBlob, Option<PackedBlob>)],
) -> Result<(), Error> {
    let (mut transaction, now) = (Transaction::new(), SystemClock.now());
    let state = if pack.location.is_some() { PackState::Merged } else { PackState::Batch };
    let mut row =
        Pack { state, bytes, live_bytes: 0, live_members: 0, garbage_since: None, has_erased: false };
    for (blob, place, damaged) in places {
        if !has_row(batch.meta, &keys::blobrefs(*blob))? {
            continue;
        }
        transaction.put(keys::packs::packed(*blob), place);
        transaction.put_empty(keys::packs::member(pack.id, *blob));
        if let Some(old) = damaged {
            transaction.delete(keys::packs::member(old.pack, *blob));
            transaction.put(keys::packs::garbage(old.pack, *blob), &MemberLength(old.bytes()));
        }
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
