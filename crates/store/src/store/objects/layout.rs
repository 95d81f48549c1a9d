//! Layout of objects: how rows reference blobs, share them with copies, and release them.

use bytes::Bytes;

use crate::base::BlobId;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::Layout;
use crate::meta::records::PartBody;
use crate::meta::records::PartEntry;
use crate::meta::records::ReclaimTask;
use crate::meta::records::RepairTask;
use crate::store::Error;
use crate::store::ObjectIndex;
use crate::store::Outbox;

/// Layout of an object, its parts, and the inline bodies to write with it.
pub(in crate::store) type SharedLayout = (Layout, Vec<PartEntry>, Vec<(BlobId, Bytes)>);

impl<'a> ObjectIndex<'a> {
    /// Returns the layout of a copy: it references the same blobs and has new ids for inline bodies. Returns
    /// `None` if the source was deleted. The source must not be archived.
    pub(in crate::store) async fn shared_layout(
        self,
        source: &records::Object,
    ) -> Result<Option<SharedLayout>, Error> {
        if source.body.archived.is_some() {
            return Err(Error::internal("share blobs", "an archived object cannot be copied by reference"));
        }
        self.layout_within_key(source).await
    }

    /// The same for another row of the same key, which may also share archived files.
    pub(in crate::store) async fn layout_within_key(
        self,
        source: &records::Object,
    ) -> Result<Option<SharedLayout>, Error> {
        let mut inline = Vec::new();
        let (layout, parts) = match &source.body.layout {
            Layout::Empty => (Layout::Empty, Vec::new()),
            Layout::Blob(id) => (Layout::Blob(*id), Vec::new()),
            Layout::Inline(id) => match self.copy_inline(*id, &mut inline).await? {
                Some(id) => (Layout::Inline(id), Vec::new()),
                None => return Ok(None),
            },
            layout @ (Layout::Parts(_) | Layout::Manifest { .. }) => {
                let Some(mut parts) = self.part_entries(layout).await? else {
                    return Ok(None);
                };
                for part in &mut parts {
                    if let PartBody::Inline(id) = part.body {
                        let Some(id) = self.copy_inline(id, &mut inline).await? else {
                            return Ok(None);
                        };
                        part.body = PartBody::Inline(id);
                    }
                }
                (self.layout_of(&parts, &mut inline), parts)
            }
        };
        Ok(Some((layout, parts, inline)))
    }

    /// Adds a copy of an inline body to `inline`, and returns its new id. Returns `None` if the body was
    /// deleted.
    async fn copy_inline(
        self,
        id: BlobId,
        inline: &mut Vec<(BlobId, Bytes)>,
    ) -> Result<Option<BlobId>, Error> {
        let Some(bytes) = self.store.metadata.inline(None, id).await? else {
            return Ok(None);
        };
        let id = self.store.new_inline_id();
        inline.push((id, bytes));
        Ok(Some(id))
    }

    /// Returns the layout for these parts. A few parts are stored in the row itself. Larger lists go to an
    /// inline manifest, so listings do not read ten thousand parts of an object.
    pub(in crate::store) fn layout_of(
        self,
        parts: &[PartEntry],
        inline: &mut Vec<(BlobId, Bytes)>,
    ) -> Layout {
        if parts.len() <= records::PARTS_IN_ROW_MAX {
            return Layout::Parts(parts.to_vec());
        }
        let id = self.store.new_inline_id();
        inline.push((id, records::encode_manifest(parts)));
        Layout::Manifest { id, count: parts.len() as u16 }
    }

    /// Returns the parts of a multipart object, in order. Returns `None` if the manifest was deleted because
    /// the object was overwritten.
    pub(in crate::store) async fn part_entries(
        self,
        layout: &Layout,
    ) -> Result<Option<Vec<PartEntry>>, Error> {
        match layout {
            Layout::Parts(parts) => Ok(Some(parts.clone())),
            Layout::Manifest { id, .. } => match self.store.metadata.inline(None, *id).await? {
                Some(manifest) => Ok(Some(records::decode_manifest(&manifest)?)),
                None => Ok(None),
            },
            Layout::Empty | Layout::Inline(_) | Layout::Blob(_) => Ok(Some(Vec::new())),
        }
    }

    /// Returns the blobs of an object without duplicates, or `None` if the object has changed.
    pub(crate) async fn blobs_of(self, object: &records::Object) -> Result<Option<Vec<BlobId>>, Error> {
        if let Layout::Blob(id) = object.body.layout {
            return Ok(Some(vec![id]));
        }
        let Some(parts) = self.part_entries(&object.body.layout).await? else { return Ok(None) };
        let blob = |body: PartBody| if let PartBody::Blob(id) = body { Some(id) } else { None };
        let mut blobs: Vec<BlobId> = parts.iter().filter_map(|part| blob(part.body)).collect();
        blobs.sort_unstable();
        blobs.dedup();
        Ok(Some(blobs))
    }

    /// Returns the blobs that have a reference from an object. An object that is only in the archive has none.
    pub(crate) async fn referenced_blobs(self, object: &records::Object) -> Result<Vec<BlobId>, Error> {
        match object.body.is_on_volumes() {
            true => Ok(self.blobs_of(object).await?.unwrap_or_default()),
            false => Ok(Vec::new()),
        }
    }

    /// Deletes the inline bodies of an object, and leaves its blobs to the reclaimer. `owner` returns the key in their references.
    /// Returns whether the object has part files.
    pub(in crate::store) async fn release_content(
        self,
        transaction: &mut Transaction,
        owner: impl Fn() -> RowKey,
        object: &records::Object,
    ) -> Result<bool, Error> {
        let (is_on_volumes, mut has_files) = (object.body.is_on_volumes(), false);
        match &object.body.layout {
            Layout::Empty => {}
            Layout::Inline(id) => transaction.delete(keys::inline(*id)),
            Layout::Blob(id) => {
                has_files = true;
                if is_on_volumes {
                    self.store.outbox().drop_reference(transaction, *id, &owner());
                }
            }
            layout @ (Layout::Parts(_) | Layout::Manifest { .. }) => {
                let parts = Box::pin(self.part_entries(layout)).await?.unwrap_or_default();
                let owner = &owner();
                for part in parts {
                    let is_file = matches!(part.body, PartBody::Blob(_));
                    has_files |= is_file;
                    if is_on_volumes || !is_file {
                        self.release_part(transaction, &part.body, owner);
                    }
                }
                if let Layout::Manifest { id, .. } = layout {
                    transaction.delete(keys::inline(*id));
                }
            }
        }
        Ok(has_files)
    }

    pub(in crate::store) fn release_part(
        self,
        transaction: &mut Transaction,
        body: &PartBody,
        owner: &RowKey,
    ) {
        match body {
            PartBody::Empty => {}
            PartBody::Inline(id) => transaction.delete(keys::inline(*id)),
            PartBody::Blob(id) => self.store.outbox().drop_reference(transaction, *id, owner),
        }
    }
}

impl<'a> Outbox<'a> {
    pub(in crate::store) fn drop_reference(
        self,
        transaction: &mut Transaction,
        blob: BlobId,
        owner: &RowKey,
    ) {
        transaction.delete(keys::blobref(blob, owner));
        self.enqueue_reclaim(transaction, blob);
    }

    /// Has the reclaim job delete the files of a blob, unless rows still need them.
    pub(in crate::store) fn enqueue_reclaim(self, transaction: &mut Transaction, blob: BlobId) {
        transaction.put(keys::reclaim(blob), &ReclaimTask { blob, at: self.store.clock.now() });
    }

    pub(in crate::store) fn enqueue_repair(
        self,
        transaction: &mut Transaction,
        blob: BlobId,
        missing: usize,
    ) {
        let missing = u8::try_from(missing).unwrap_or(u8::MAX);
        transaction.put(keys::repair(blob), &RepairTask { blob, missing, at: self.store.clock.now() });
    }
}
