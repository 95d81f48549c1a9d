//! Checks packs and their members. The content of a member is checked with its pack, so that each pack is opened once.

use std::collections::BTreeMap;

use super::blobs::BlobCheck;
use super::blobs::CopySummary;
use super::blobs::Queued;
use super::blobs::ReferenceSummary;
use super::blobs::written_for;
use super::files::Copy;
use super::findings::FindingKind;
use super::pack_reader::OfflinePack;
use holdall_core::base::BlobId;
use holdall_engines::meta::Error;
use holdall_engines::meta::ParsedKey;
use holdall_engines::meta::keys;
use holdall_engines::meta::keys::SystemRow;
use holdall_engines::meta::keys::packs;
use holdall_engines::meta::records::Empty;
use holdall_engines::meta::records::PackedBlob;
use holdall_engines::meta::records::Record;
use holdall_engines::volume::PackEntry;
use holdall_store::store::entry_of;

/// The packs and the packed blobs of one directory that are not checked yet.
pub(super) struct PackRows {
    packs: BTreeMap<BlobId, Empty>,
    places: BTreeMap<BlobId, PackedBlob>,
}

impl PackRows {
    /// Returns those that neither a reference nor a file has led to.
    pub(super) fn remaining(&self) -> Vec<BlobId> {
        self.packs.keys().chain(self.places.keys()).copied().collect()
    }
}

impl BlobCheck<'_, '_> {
    pub(super) fn pack_rows(&self, first: u8) -> Result<PackRows, Error> {
        Ok(PackRows {
            packs: self.by_blob(SystemRow::Pack, first)?,
            places: self.by_blob(SystemRow::Packed, first)?,
        })
    }

    /// Reads the rows of a kind in one directory. The check of the rows has reported the damaged ones.
    fn by_blob<R: Record>(&self, kind: SystemRow, first: u8) -> Result<BTreeMap<BlobId, R>, Error> {
        let (mut rows, mut found) =
            (self.rows.meta.rows(&packs::in_directory(kind, first))?, BTreeMap::new());
        while let Some(row) = rows.next_row()? {
            found.extend(keys::blob_of_system_row(&row.key).zip(row.decode().ok().map(|row| row.record)));
        }
        Ok(found)
    }

    /// Checks a blob if it is a pack, or in one. Returns `false` for any other.
    pub(super) fn check_with_packs(
        &mut self,
        blob: BlobId,
        references: &ReferenceSummary,
        copies: &[Copy<CopySummary>],
        rows: &mut PackRows,
        queued: &mut Queued,
    ) -> Result<bool, Error> {
        if rows.packs.remove(&blob).is_some() {
            return self.check_pack(blob, copies, queued).map(|()| true);
        }
        let Some(place) = rows.places.remove(&blob) else { return Ok(false) };
        if references.count == 0 || !copies.is_empty() {
            self.check_unreferenced(blob, copies, queued);
        }
        if references.count == 0 && !queued.reclaim.contains(&blob) {
            self.rows
                .findings
                .add(FindingKind::ReferenceStray, || format!("{blob} in the pack {}", place.pack));
        }
        for row in [packs::pack(place.pack), packs::member(place.pack, blob)] {
            if references.count > 0 && !self.rows.meta.contains(&row)? {
                let owner = self.rows.owner_name(blob);
                self.rows
                    .findings
                    .add(FindingKind::ReferenceMissing, || format!("the pack {} of {owner}", place.pack));
                break;
            }
        }
        Ok(true)
    }

    fn check_pack(
        &mut self,
        pack: BlobId,
        copies: &[Copy<CopySummary>],
        queued: &mut Queued,
    ) -> Result<(), Error> {
        let entries = self.members_of(pack)?;
        let short = if queued.repair.contains_key(&pack) {
            FindingKind::BlobShort
        } else {
            FindingKind::BlobShortUnknown
        };
        let mut unprotected = 0;
        let strength = self.check_files(pack, copies, queued, &|_| format!("{} packed blobs", entries.len()));
        let mut reader =
            OfflinePack::open(self.volumes, copies.iter().map(|copy| (copy.volume, copy.name())));
        for entry in &entries {
            let tail = reader.as_mut().and_then(|reader| reader.tail_of(entry));
            let (blob, written_for) = (entry.blob, tail.as_ref().and_then(written_for));
            let (mut rows, mut references) =
                (self.rows.meta.rows(&keys::blobrefs(blob))?, ReferenceSummary::default());
            while let Some(row) = rows.next_row()? {
                if let Some(ParsedKey::BlobRef(_, owner)) = row.parse() {
                    references.add(&owner, written_for.as_ref());
                }
            }
            if references.count == 0 {
                continue;
            }
            // A pack with too few intact files can still have all blocks of some members.
            let tail = tail
                .filter(|_| strength > 0 || reader.as_mut().is_some_and(|reader| reader.has_payload(entry)));
            self.count_blob(if tail.is_some() { strength.max(1) } else { 0 });
            let Some(tail) = tail else {
                let owner = self.rows.owner_name(blob);
                self.rows
                    .findings
                    .add(FindingKind::BlobLost, || format!("{blob} of {owner}, in the pack {pack}"));
                continue;
            };
            unprotected += u64::from(strength == 0);
            self.rows.contents.subtract(blob, (tail.content_length(), tail.footer().md5), references.count);
            self.rows.counts.named_by_copies_alone +=
                u64::from(written_for.is_some() && !references.include_first_owner);
        }
        if unprotected > 0 {
            self.rows
                .findings
                .add(short, || format!("{pack}: too few shards to protect {unprotected} packed blobs"));
        }
        Ok(())
    }

    /// Returns the blobs whose position is in a pack, in the order of their bytes.
    fn members_of(&self, pack: BlobId) -> Result<Vec<PackEntry>, Error> {
        let (mut rows, mut entries) = (self.rows.meta.rows(&packs::members(pack))?, Vec::new());
        while let Some(row) = rows.next_row()? {
            let Some((_, blob)) = packs::pack_and_blob(&row.key) else { continue };
            let place = self.rows.meta.get::<PackedBlob>(&packs::packed(blob)).ok().flatten();
            entries.extend(
                place.filter(|place| place.record.pack == pack).map(|place| entry_of(blob, &place.record)),
            );
        }
        entries.sort_unstable_by_key(|entry| entry.offset);
        Ok(entries)
    }
}
