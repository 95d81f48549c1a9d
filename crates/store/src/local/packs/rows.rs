//! The rows that say which blobs are packs, and which blobs they contain.

use std::sync::atomic::Ordering;

use crate::base::BlobId;
use crate::local::LocalMetadata;
use crate::local::LocalPartFiles;
use crate::meta::MetadataStore;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys::SystemRow;
use crate::meta::keys::packs;
use crate::meta::records::Empty;
use crate::meta::records::MemberLength;
use crate::meta::records::Pack;
use crate::meta::records::PackedBlob;
use crate::resources::Error;

/// Returns whether metadata has a pack, or a blob that waits for one.
pub(crate) fn has_pack_rows(rows: &MetadataStore) -> Result<bool, Error> {
    for kind in [SystemRow::Pack, SystemRow::Packed, SystemRow::PackQueue] {
        if !rows.scan::<Empty>(&kind.row(), None, 1)?.is_empty() {
            return Ok(true);
        }
    }
    Ok(false)
}

impl LocalPartFiles {
    /// Returns whether there may be rows about packs. Until then, nothing looks for them.
    pub(crate) fn may_have_packs(&self) -> bool {
        self.has_packs.load(Ordering::Acquire)
    }

    fn pack_rows(&self) -> Option<&LocalMetadata> {
        self.metadata.as_ref().filter(|_| self.may_have_packs())
    }

    /// Reads the position of a blob in its pack. `None` if it has files of its own.
    pub(crate) async fn packed(&self, blob: BlobId) -> Result<Option<Stored<PackedBlob>>, Error> {
        let Some(metadata) = self.pack_rows() else { return Ok(None) };
        Box::pin(metadata.get(&packs::packed(blob))).await
    }

    /// Reads the row of a pack. `None` for any other blob.
    pub(crate) async fn pack(&self, blob: BlobId) -> Result<Option<Stored<Pack>>, Error> {
        let Some(metadata) = self.pack_rows() else { return Ok(None) };
        Box::pin(metadata.get(&packs::pack(blob))).await
    }

    /// Returns the blob whose files contain this one: its pack, or itself.
    pub(crate) async fn container_of(&self, blob: BlobId) -> Result<BlobId, Error> {
        Ok(self.packed(blob).await?.map_or(blob, |row| row.record.pack))
    }

    /// Returns the members of a pack, in the order of their ids.
    pub(crate) async fn pack_members(&self, pack: BlobId) -> Result<Vec<BlobId>, Error> {
        let Some(metadata) = self.pack_rows() else { return Ok(Vec::new()) };
        let rows = metadata.scan::<Empty>(packs::members(pack), None, usize::MAX).await?;
        Ok(rows.iter().filter_map(|(key, _)| Some(packs::pack_and_blob(key)?.1)).collect())
    }

    /// Returns the blobs that the files of this one contain: the members of a pack, or the blob itself.
    pub(crate) async fn contents_of(&self, blob: BlobId) -> Result<Vec<BlobId>, Error> {
        match self.pack(blob).await? {
            Some(_) => self.pack_members(blob).await,
            None => Ok(vec![blob]),
        }
    }

    /// Adds the row of a pack to a transaction.
    pub(crate) fn put_pack(&self, transaction: &mut Transaction, id: BlobId, pack: &Pack) {
        self.has_packs.store(true, Ordering::Release);
        transaction.put(packs::pack(id), pack);
    }

    /// Makes a blob a member of a pack.
    pub(crate) fn put_member(&self, transaction: &mut Transaction, blob: BlobId, place: &PackedBlob) {
        self.has_packs.store(true, Ordering::Release);
        transaction.put(packs::packed(blob), place);
        transaction.put_empty(packs::member(place.pack, blob));
    }

    /// Takes a blob out of its pack, where its bytes become garbage. The caller must have locked the blob.
    pub(crate) fn remove_member(
        &self,
        transaction: &mut Transaction,
        blob: BlobId,
        row: &Stored<PackedBlob>,
    ) {
        transaction.expect_unchanged(packs::packed(blob), Some(row.revision));
        transaction.delete(packs::packed(blob));
        transaction.delete(packs::member(row.record.pack, blob));
        transaction.put(packs::garbage(row.record.pack, blob), &MemberLength(row.record.bytes()));
    }

    /// Adds a blob to the queue for packs, with the length of its part file. `None` takes it out.
    pub(crate) fn put_queued(&self, transaction: &mut Transaction, blob: BlobId, bytes: Option<u64>) {
        if let Some(bytes) = bytes {
            self.has_packs.store(true, Ordering::Release);
            transaction.put(packs::queued(blob), &MemberLength(bytes));
        } else if self.may_have_packs() {
            transaction.delete(packs::queued(blob));
        }
    }
}
