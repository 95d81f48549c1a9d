//! Finds orphans in a part store: parts that have neither a reference nor a reclaim row, as after a restore.
//!
//! A complete orphan gets a reclaim row, so it is deleted after the same delay and with the same checks as every other part.

use std::collections::BTreeMap;

use crate::base::BlobId;
use crate::meta::Garbage;
use crate::meta::keys;
use crate::meta::records::ReclaimTask;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::store::remote::PartListing;
use crate::store::remote::blob_of_name;

/// A part without a row, and those of its objects that one page of a listing names.
pub struct Orphan {
    blob: BlobId,
    names: Vec<String>,
}

impl Orphan {
    /// Returns whether the page names the last object, which each complete part has once.
    pub fn has_last_object(&self) -> bool {
        self.names.contains(&self.blob.to_string())
    }
}

impl BlobMaintenance<'_> {
    /// Starts to list the part store. Returns `None` on volumes.
    #[doc(hidden)]
    pub fn list_parts(self) -> Option<PartListing> {
        self.store.shared_mode.as_ref()?.incomplete_orphans.lock().begin_listing();
        self.store.engines().shared_engines().map(|(_, parts)| parts.list())
    }

    /// Returns the orphans among some objects of the part store. Objects with other names are left alone.
    #[doc(hidden)]
    pub async fn orphans_among(self, names: Vec<String>) -> Result<Vec<Orphan>, Error> {
        let Some(database) = self.store.engines().databases() else { return Ok(Vec::new()) };
        let mut listed: BTreeMap<BlobId, Vec<String>> = BTreeMap::new();
        for name in names {
            if let Some(blob) = blob_of_name(&name) {
                listed.entry(blob).or_default().push(name);
            }
        }
        let mut candidates = Vec::new();
        for blob in database.unreferenced(&Vec::from_iter(listed.keys().copied())).await? {
            if !self.awaits_reclaim(blob).await? {
                candidates.push(blob);
            }
        }
        if candidates.is_empty() {
            return Ok(Vec::new());
        }
        // A commit may have replaced the reclaim row with a reference between the two reads.
        let orphans = database.unreferenced(&candidates).await?.into_iter();
        Ok(orphans.map(|blob| Orphan { blob, names: listed.remove(&blob).unwrap_or_default() }).collect())
    }

    /// Hands the orphans among some objects to the reclaim job, and returns their number.
    #[doc(hidden)]
    pub async fn sweep_parts(self, names: Vec<String>) -> Result<usize, Error> {
        let Some((_, parts)) = self.store.engines().shared_engines() else { return Ok(0) };
        let orphans = self.orphans_among(names).await?;
        if orphans.is_empty() || !self.store.engines().may_delete(Garbage::Orphans).await? {
            return Ok(0);
        }
        for orphan in &orphans {
            if !orphan.has_last_object() && !parts.is_complete(orphan.blob).await? {
                if self.has_outlasted_delay(orphan.blob) {
                    parts.remove_objects(orphan.names.clone()).await?;
                }
                continue;
            }
            let task = ReclaimTask { blob: orphan.blob, at: self.store.shared_time() };
            // After a conflict, the part has a reclaim row.
            self.store.replace_row(keys::reclaim(orphan.blob), None, &task).await?;
        }
        Ok(orphans.len())
    }

    /// Returns whether an incomplete orphan has been listed for the whole reclaim delay.
    fn has_outlasted_delay(self, blob: BlobId) -> bool {
        let (Some(shared_mode), Some(databases)) =
            (&self.store.shared_mode, self.store.engines().databases())
        else {
            return false;
        };
        let since =
            shared_mode.incomplete_orphans.lock().listed_since(blob, databases.first().newest_commit());
        since < shared_mode.cutoff(databases.settled_time())
    }
}
