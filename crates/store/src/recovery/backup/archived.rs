//! Archived content in backups. Its part files are saved like all others.
//!
//! An archived version has no references to its blobs, so the backup gets references of its own. Verification and retention treat them
//! like the others. Their value is the id of the version in the archive, and a restore leaves them out.

use crate::base::BlobId;
use crate::meta::ColumnFamily;
use crate::meta::Row;
use crate::meta::RowKey;
use crate::meta::RowPage;
use crate::meta::keys;
use crate::meta::keys::trash::TrashKey;
use crate::meta::records;
use crate::meta::records::Cursor;
use crate::meta::records::Layout;
use crate::meta::records::PartBody;
use crate::recovery::RecoveryError;
use crate::recovery::copier::snapshot::Snapshot;
use crate::recovery::refuse;
use crate::store::Store;

/// References that one pass over all versions collects. Twice as many are in memory, about 60 MiB.
const WINDOW: usize = if cfg!(test) { 5 } else { 200_000 };

/// References that are added to one page.
const PAGE: usize = if cfg!(test) { 2 } else { 1000 };

/// The rows of a backup: those of a snapshot, and the references to archived content in their order.
pub(super) struct SavedRows {
    pub(super) snapshot: Snapshot,
    references: RowPage,
}

impl SavedRows {
    pub(super) const fn new(snapshot: Snapshot, includes_archived: bool) -> Self {
        Self { snapshot, references: RowPage { rows: Vec::new(), is_last: !includes_archived } }
    }

    /// Returns the next rows of the column family of `after`, which must not go back.
    pub(super) async fn rows_after(&mut self, after: &RowKey) -> Result<RowPage, RecoveryError> {
        let mut page = self.snapshot.rows_after(after).await?;
        if after.family() != ColumnFamily::BlobRef {
            return Ok(page);
        }
        let is_done = |row: &Row| row.key.order(after).is_le();
        if !self.references.is_last && self.references.rows.last().is_none_or(is_done) {
            self.references = references_after(&self.snapshot, after).await?;
        }
        let rest = &self.references.rows[self.references.rows.partition_point(is_done)..];
        let added = &rest[..rest.len().min(PAGE)];
        // Behind the end of either list, rows of the next page could come between.
        let ends = [
            page.rows.last().filter(|_| !page.is_last),
            added.last().filter(|_| rest.len() > PAGE || !self.references.is_last),
        ];
        let end = ends.into_iter().flatten().map(|row| row.key.clone()).min_by(RowKey::order);
        page.rows.extend_from_slice(added);
        sort(&mut page.rows);
        page.rows.retain(|row| end.as_ref().is_none_or(|end| row.key.order(end).is_le()));
        Ok(RowPage { rows: page.rows, is_last: end.is_none() })
    }
}

/// The blobs of the archived versions of a store, in the order of their ids.
pub(super) struct ArchivedBlobs<'a> {
    store: &'a Store,
    /// The last reference that was read, or `None` after the last of all.
    after: Option<RowKey>,
}

impl<'a> ArchivedBlobs<'a> {
    /// Without `are_needed`, it finds none, and reads nothing.
    pub(super) fn new(store: &'a Store, are_needed: bool) -> Self {
        Self { store, after: are_needed.then(|| keys::all(ColumnFamily::BlobRef)) }
    }

    /// Returns the next blobs, which include all whose ids begin with a byte up to `first`.
    pub(super) async fn up_to(&mut self, first: u8) -> Result<Vec<BlobId>, RecoveryError> {
        let is_due = |after: &mut RowKey| {
            keys::blob_of_reference(after).is_none_or(|blob| blob.as_bytes()[0] <= first)
        };
        let mut blobs = Vec::new();
        while let Some(start) = self.after.take_if(is_due) {
            let window = references_after(&Snapshot::of(self.store).await?, &start).await?;
            self.after = window.rows.last().filter(|_| !window.is_last).map(|last| last.key.clone());
            blobs.extend(window.rows.iter().filter_map(|row| keys::blob_of_reference(&row.key)));
        }
        Ok(blobs)
    }
}

/// Sorts rows. Of those with the same key, the first stays.
fn sort(rows: &mut Vec<Row>) {
    rows.sort_by(|one, other| one.key.order(&other.key));
    rows.dedup_by(|one, other| one.key == other.key);
}

/// Returns the first references to archived content that follow a key.
pub(super) async fn references_after(snapshot: &Snapshot, after: &RowKey) -> Result<RowPage, RecoveryError> {
    let mut rows = Vec::new();
    for family in [ColumnFamily::Current, ColumnFamily::Version] {
        let mut next = Some(keys::all(family));
        while let Some(start) = next {
            let page = snapshot.rows_after(&start).await?;
            next = page.rows.last().filter(|_| !page.is_last).map(|last| last.key.clone());
            for version in &page.rows {
                let get = async |key: RowKey| Ok(snapshot.rows(vec![key.clone()]).await?.remove(&key));
                rows.extend(
                    references_of(version, get).await?.into_iter().filter(|row| row.key.order(after).is_gt()),
                );
                if rows.len() > 2 * WINDOW {
                    sort(&mut rows);
                    rows.truncate(WINDOW);
                }
            }
        }
    }
    let is_last = rows.len() < WINDOW;
    sort(&mut rows);
    rows.truncate(WINDOW);
    Ok(RowPage { rows, is_last })
}

/// Returns the id in the archive of a version, or of an entry of the trash that has content.
pub(in crate::recovery) fn archived_id(row: &RowKey, version: &records::Object) -> Option<BlobId> {
    let id = version.body.archived.as_ref()?.id;
    TrashKey::of_entry(row).is_none_or(|entry| entry.id.kind.has_content()).then_some(id)
}

/// Returns the references of an archived version. `get` reads the row with its list of parts.
pub(super) async fn references_of(
    version: &Row,
    get: impl AsyncFnOnce(RowKey) -> Result<Option<Row>, RecoveryError>,
) -> Result<Vec<Row>, RecoveryError> {
    let object = version.decode::<records::Object>()?.record;
    let Some(archived) = archived_id(&version.key, &object) else {
        return Ok(Vec::new());
    };
    let reference =
        |blob| Row::of(keys::blobref(blob, &version.key), &Cursor { position: archived.as_bytes().to_vec() });
    let parts = match object.body.layout {
        Layout::Empty | Layout::Inline(_) => Vec::new(),
        Layout::Blob(blob) => return Ok(vec![reference(blob)]),
        Layout::Parts(parts) => parts,
        Layout::Manifest { id, .. } => match get(keys::inline(id)).await? {
            Some(manifest) => records::decode_manifest(&manifest.inline()?)?,
            None => return refuse(format!("the row {} lacks its list of parts", version.key.describe())),
        },
    };
    Ok(parts
        .iter()
        .filter_map(|part| if let PartBody::Blob(blob) = part.body { Some(reference(blob)) } else { None })
        .collect())
}

/// Returns the blob of a reference to archived content, and the id of its version in the archive. `None` for any other row.
pub(super) fn archived_blob(row: &Row) -> Option<(BlobId, BlobId)> {
    let blob = keys::blob_of_reference(&row.key)?;
    Some((blob, BlobId::from_bytes(row.decode::<Cursor>().ok()?.record.position.try_into().ok()?)))
}
