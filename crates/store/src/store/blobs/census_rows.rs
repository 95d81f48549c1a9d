//! The rows that the census reads about the blobs of one directory.

use std::collections::HashMap;

use crate::base::BlobId;
use crate::meta::RowKey;
use crate::meta::keys;
use crate::meta::keys::SystemRow;
use crate::meta::records::BlobLocation;
use crate::meta::records::Empty;
use crate::meta::records::PackedBlob;
use crate::meta::records::ReclaimTask;
use crate::meta::records::Record;
use crate::meta::records::RepairTask;
use crate::store::BlobMaintenance;
use crate::store::Error;

/// Rows read at once.
const BATCH: usize = 4096;

impl BlobMaintenance<'_> {
    /// Returns the blobs whose files rows need, in order, and the number of others whose files wait for their deletion.
    pub(super) async fn blobs_with_files(self, directory: u8) -> Result<(Vec<BlobId>, u64), Error> {
        let mut blobs =
            self.collect(keys::blobrefs_in(directory), |key, Empty| keys::blob_of_reference(key)).await?;
        let mut packed = HashMap::new();
        if self.store.local_volumes.may_have_packs() {
            let prefix = |kind| keys::packs::in_directory(kind, directory);
            blobs.extend(
                self.collect(prefix(SystemRow::Pack), |key, Empty| keys::blob_of_system_row(key)).await?,
            );
            let has_files =
                |key: &RowKey, place: PackedBlob| Some((keys::blob_of_system_row(key)?, place.has_files));
            packed.extend(self.collect(prefix(SystemRow::Packed), has_files).await?);
            blobs.retain(|blob| !packed.contains_key(blob));
            blobs.sort_unstable();
        }
        blobs.dedup();
        let loses_files = |_: &RowKey, ReclaimTask { blob, .. }| {
            (blobs.binary_search(&blob).is_err() && packed.get(&blob) != Some(&false)).then_some(())
        };
        let unreferenced =
            self.collect(keys::of_blobs(&keys::reclaims(), &[directory]), loses_files).await?.len();
        Ok((blobs, unreferenced as u64))
    }

    /// Returns the locations of the blobs.
    pub(super) async fn locations(self, directory: u8) -> Result<HashMap<BlobId, BlobLocation>, Error> {
        let of_blob = |key: &RowKey, location| Some((keys::blob_of_system_row(key)?, location));
        Ok(HashMap::from_iter(self.collect(keys::locations_in(directory), of_blob).await?))
    }

    /// Returns the blobs in the repair queue, with their number of missing copies.
    pub(super) async fn queued_repairs(self, directory: u8) -> Result<HashMap<BlobId, u8>, Error> {
        let of_blob = |_: &RowKey, task: RepairTask| Some((task.blob, task.missing));
        Ok(HashMap::from_iter(self.collect(keys::repairs_in(directory), of_blob).await?))
    }

    /// Returns what `pick` takes from each row with a prefix.
    async fn collect<R: Record, T>(
        self,
        prefix: RowKey,
        pick: impl Fn(&RowKey, R) -> Option<T>,
    ) -> Result<Vec<T>, Error> {
        let (mut picked, mut after) = (Vec::new(), None);
        loop {
            let rows = self.store.metadata.scan::<R>(prefix.clone(), after, BATCH).await?;
            after = rows.get(BATCH - 1).map(|(key, _)| key.clone());
            picked.extend(rows.into_iter().filter_map(|(key, row)| pick(&key, row.record)));
            if after.is_none() {
                return Ok(picked);
            }
        }
    }
}
