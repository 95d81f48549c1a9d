//! Finds the items behind the differences of the tallies: reads all rows again, and looks up each item whose
//! cell differs.

use std::sync::Arc;

use super::findings::FindingKind;
use super::pack_reader::OfflinePack;
use super::references;
use super::references::ReferencedBytes;
use super::references::RowReferences;
use super::references::md5_of;
use super::rows::RowCheck;
use super::tally::DifferingCells;
use holdall_engines::meta::ColumnFamily;
use holdall_engines::meta::Error;
use holdall_engines::meta::OfflineDatabase;
use holdall_engines::meta::ParsedKey;
use holdall_engines::meta::RowKey;
use holdall_engines::meta::keys;
use holdall_engines::meta::records::PackedBlob;
use holdall_engines::volume::Volume;
use holdall_store::store::entry_of;

/// Cells in which the tallies differ.
struct Differences {
    references: DifferingCells,
    contents: DifferingCells,
    inline: DifferingCells,
}

/// Looks up all differences. Returns at once if there are none.
///
/// # Errors
/// The metadata replica cannot be read completely.
pub(super) fn run(rows: &mut RowCheck<'_>, volumes: &[Arc<Volume>]) -> Result<(), Error> {
    let differences = Differences {
        references: rows.references.differing_cells(),
        contents: rows.contents.differing_cells(),
        inline: rows.inline.differing_cells(),
    };
    let (references, contents) = (&differences.references, &differences.contents);
    if references.is_empty() && contents.is_empty() && differences.inline.is_empty() {
        return Ok(());
    }
    let meta = rows.meta;
    rows.progress
        .stage("differences", meta.estimate(ColumnFamily::Current) + meta.estimate(ColumnFamily::Part));
    references::each(meta, |owner, references| {
        rows.progress.advance(1);
        check_row(rows, &differences, volumes, owner, &references);
    })?;
    let lost = rows.findings.count(FindingKind::InlineLost) as i64;
    let strays = (lost - rows.inline.surplus()).max(0);
    rows.findings.add_unnamed(FindingKind::InlineStray, strays as u64);
    check_references(rows, &differences.references)
}

/// Checks whether the content that a row references exists.
fn check_row(
    rows: &mut RowCheck<'_>,
    differences: &Differences,
    volumes: &[Arc<Volume>],
    owner: &RowKey,
    references: &RowReferences,
) {
    let name = rows.row_name(owner);
    for bytes in &references.blobs {
        let id = bytes.id;
        if differences.references.contains(id)
            && matches!(rows.meta.contains(&keys::blobref(id, owner)), Ok(false))
        {
            rows.findings.add(FindingKind::ReferenceMissing, || format!("{id} of {name}"));
        }
        if differences.contents.contains(id)
            && let Some(difference) = content_difference(rows.meta, volumes, bytes)
        {
            rows.findings.add(FindingKind::BlobOther, || format!("{id} of {name}: {difference}"));
        }
    }
    for bytes in references.inline.iter().filter(|bytes| differences.inline.contains(bytes.id)) {
        let id = bytes.id;
        match rows.meta.inline(id) {
            Ok(Some(body)) if has_content(bytes, &body) => {}
            Ok(Some(body)) => {
                let (length, expected) = (body.len(), bytes.size);
                rows.findings.add(FindingKind::InlineOther, || {
                    format!("{id} of {name}: {length} bytes instead of {expected}, or another MD5")
                });
            }
            Ok(None) => rows.findings.add(FindingKind::InlineLost, || format!("{id} of {name}")),
            Err(error) => rows.findings.add(FindingKind::InlineDamaged, || format!("{name}: {error}")),
        }
    }
}

fn has_content(bytes: &ReferencedBytes, body: &[u8]) -> bool {
    body.len() as u64 == bytes.size && bytes.md5.is_none_or(|md5| md5 == md5_of(body))
}

/// Returns how the first valid copy of a blob differs from its row. Returns `None` if they agree, or if no
/// copy is valid, which is already reported.
fn content_difference(
    meta: &OfflineDatabase,
    volumes: &[Arc<Volume>],
    bytes: &ReferencedBytes,
) -> Option<String> {
    let open = |volume: &Arc<Volume>| {
        let of_shard = || volume.open_file(*volume.files_of(bytes.id).ok()?.first()?).ok();
        volume.open_part(bytes.id).ok().or_else(of_shard)?.blob_tail().ok()
    };
    let tail = match meta.get::<PackedBlob>(&keys::packs::packed(bytes.id)).ok()? {
        Some(place) => {
            OfflinePack::find(volumes, place.record.pack)?.tail_of(&entry_of(bytes.id, &place.record))?
        }
        None => volumes.iter().find_map(open)?,
    };
    let (footer, length) = (tail.footer(), tail.content_length());
    if length != bytes.size {
        return Some(format!("it has {length} bytes instead of {}", bytes.size));
    }
    (Some(footer.md5) != bytes.md5).then(|| "its MD5 differs from the one in the row".to_owned())
}

/// Finds references whose row does not reference the blob.
fn check_references(rows: &mut RowCheck<'_>, cells: &DifferingCells) -> Result<(), Error> {
    for prefix in cells.prefixes() {
        let mut references = rows.meta.rows(&keys::of_blobs(&keys::all(ColumnFamily::BlobRef), &prefix))?;
        while let Some(row) = references.next_row()? {
            let Some(ParsedKey::BlobRef(blob, owner)) = row.parse() else { continue };
            if matches!(RowReferences::of_owner(rows.meta, &owner), Ok(references) if !references.blobs.iter().any(|bytes| bytes.id == blob))
            {
                let name = rows.row_name(&owner);
                rows.findings.add(FindingKind::ReferenceStray, || format!("{blob} of {name}"));
            }
        }
    }
    Ok(())
}
