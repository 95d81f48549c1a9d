//! Records the blobs of entries that an operator erases, so that the job `pack` of each site removes their content at once.
//!
//! The rows are committed before the entries are deleted. They expire when any garbage in a pack is overdue anyway.

use super::Trash;
use super::entries::TrashEntry;
use crate::base::BlobId;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys::SystemRow;
use crate::meta::records::ErasedAt;
use crate::store::Error;
use crate::store::blobs::packs::plan::GARBAGE_AGE_MAX;

/// Rows in one commit.
const PAGE: usize = 1024;

impl Trash<'_> {
    /// Records the blobs of these entries, if this site or its standby can have packs.
    pub(super) async fn record_erasures(self, entries: &[TrashEntry]) -> Result<(), Error> {
        if !self.store.local_volumes.may_have_packs() && !self.store.role().current().await?.has_standby() {
            return Ok(());
        }
        let mut blobs = Vec::new();
        for entry in entries {
            blobs.extend(self.store.objects().blobs_of(&entry.version.record).await?.unwrap_or_default());
        }
        for page in blobs.chunks(PAGE) {
            let (mut transaction, now) = (Transaction::new(), ErasedAt(self.store.clock.now()));
            page.iter().for_each(|blob| transaction.put(SystemRow::ErasedBlob.key(blob), &now));
            self.store.try_commit(transaction).await?;
        }
        Ok(())
    }

    /// Returns whether an operator has erased one of these blobs.
    pub(in crate::store) async fn has_erased(
        self,
        blobs: impl IntoIterator<Item = BlobId>,
    ) -> Result<bool, Error> {
        let keys = blobs.into_iter().map(|blob| SystemRow::ErasedBlob.key(blob)).collect();
        Ok(self.store.metadata.get_all::<ErasedAt>(keys).await?.iter().any(Option::is_some))
    }

    /// Returns whether an operator has erased any blob whose row has not expired.
    pub(in crate::store) async fn has_erasures(self) -> Result<bool, Error> {
        Ok(!self.store.metadata.scan::<ErasedAt>(SystemRow::ErasedBlob.row(), None, 1).await?.is_empty())
    }

    /// Deletes the expired rows among a page of erased blobs. Returns the row after which the next call continues.
    pub async fn expire_erasures(self, after: Option<RowKey>) -> Result<Option<RowKey>, Error> {
        let rows = self.store.metadata.scan::<ErasedAt>(SystemRow::ErasedBlob.row(), after, PAGE).await?;
        let (next, now) = (rows.get(PAGE - 1).map(|(key, _)| key.clone()), self.store.clock.now());
        let expired =
            Vec::from_iter(rows.into_iter().filter(|(_, row)| now.distance(row.record.0) >= GARBAGE_AGE_MAX));
        if !expired.is_empty() {
            let mut transaction = Transaction::new();
            for (key, row) in expired {
                transaction.expect_unchanged(key.clone(), Some(row.revision));
                transaction.delete(key);
            }
            self.store.try_commit(transaction).await?;
        }
        Ok(next)
    }
}
